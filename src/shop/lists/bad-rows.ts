// Reports the rows of a product list that can't be imported.

import { ListError } from "../../tools/lists/spreadsheet/errors.js";
import type { Line } from "../../tools/lists/spreadsheet/rows.js";
import { columnOption } from "./product-columns.js";

/** One thing that is wrong with a row. A row can have several. */
export interface RowFault {
  readonly line: Line;
  /** The heading that it shares with similar faults. */
  readonly cause: string;
  /** Names the product and the value. */
  readonly detail: string;
}

export const REPEATED_ID = "Repeated id";

interface CheckedRows {
  readonly rows: readonly unknown[];
  readonly faults: readonly RowFault[];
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

/** Ids that repeat may come from the wrong column, and leaving their rows out would then lose products. */
export function repeatedIdAdvice({ rows, faults }: CheckedRows, optionOf = columnOption): readonly string[] {
  const repeated = faults.filter(({ cause }) => cause === REPEATED_ID).length;
  if (repeated === 0) return [];
  const total = rows.length + new Set(faults.map(({ line }) => line)).size;
  const found = `${repeated} of ${total} rows ${repeated === 1 ? "repeats" : "repeat"} an id`;
  return [`${found}: if another column identifies the products, choose it with ${optionOf("product_id")}`];
}

/**
 * Why nothing can be imported; undefined if the list's good rows can.
 * @param howToSkip completes "or ... to import the rest"
 */
export function badRowsError(
  list: CheckedRows,
  skipBadRows: boolean,
  howToSkip: string,
  optionOf = columnOption,
): ListError | undefined {
  const { rows, faults } = list;
  const [first] = faults;
  if (first === undefined || (skipBadRows && rows.length > 0)) return undefined;
  const rest = rows.length > 0 ? `, or ${howToSkip} to import the rest` : "";
  const outcome = `Nothing was imported: correct ${countBadRows(faults)}${rest}`;
  return new ListError([first.detail, ...repeatedIdAdvice(list, optionOf), outcome].join(". "), first.line);
}
