// Reports the rows of a product list that can't be imported.

import { ListError } from "../../imports/spreadsheet/errors.js";
import type { Line } from "../../imports/spreadsheet/rows.js";

/** One thing that is wrong with a row. A row can have several. */
export interface RowFault {
  readonly line: Line;
  /** The heading that it shares with similar faults. */
  readonly cause: string;
  /** Names the product and the value. */
  readonly detail: string;
}

/** Counts the rows, such as "3 bad rows". */
export function countBadRows(faults: readonly RowFault[]): string {
  const { size } = new Set(faults.map(({ line }) => line));
  return size === 1 ? "1 bad row" : `${size} bad rows`;
}

/** Lists every fault under its cause. */
export function groupFaults(faults: readonly RowFault[]) {
  const groups = new Map<string, string[]>();
  for (const { cause, line, detail } of faults) {
    const rows = groups.get(cause) ?? [];
    rows.push(`line ${line}: ${detail}`);
    groups.set(cause, rows);
  }
  return [...groups].map(([cause, rows]) => ({ title: `${cause} (${rows.length})`, rows }));
}

/**
 * Why nothing can be imported; undefined if the list's good rows can.
 * @param howToSkip completes "or ... to import the rest"
 */
export function badRowsError(
  { rows, faults }: { readonly rows: readonly unknown[]; readonly faults: readonly RowFault[] },
  skipBadRows: boolean,
  howToSkip: string,
): ListError | undefined {
  const [first] = faults;
  if (first === undefined || (skipBadRows && rows.length > 0)) return undefined;
  const rest = rows.length > 0 ? `, or ${howToSkip} to import the rest` : "";
  return new ListError(`${first.detail}. Nothing was imported: correct ${countBadRows(faults)}${rest}`, first.line);
}
