import { type ImportPlan, summaryOf } from "../number-lists/import-plan.js";
import type { NumberList } from "../number-lists/number-list.js";
import type { SeriesList } from "../number-lists/series-lists.js";
import { shownOf } from "./handed-out.js";
import type { Counts } from "./import-packs.js";
import type { Listing } from "./output.js";

/** What a spreadsheet shows of the report. */
export const SERIES: Listing = {
  list: "series",
  columns: [],
  names: ["period", "scope_key", "count", "first_full_number", "last_full_number", "missing", "twice", "disputed"],
};

export interface Done {
  readonly isWritten: boolean;
  /** In a dry run, what would be imported; undefined if the cluster wasn't asked. */
  readonly counts: Counts | undefined;
  /** Periods. */
  readonly closed: readonly string[];
}

export function jsonOf(
  { series, misfits, scattered, emptyLines, similarScopes }: ImportPlan,
  { columns, examples, sheets, assumedEncoding, dateFault }: NumberList,
  { isWritten, counts, closed }: Done,
): object {
  const { takenOver = 0, repeated = 0 } = counts ?? {};
  return {
    written: isWritten,
    taken_over: isWritten ? takenOver : 0,
    repeated: isWritten ? repeated : 0,
    closed: isWritten ? closed : [],
    // What --write would do.
    dry_run: isWritten || counts === undefined ? null : { taken_over: takenOver, repeated, closed },
    columns,
    examples,
    sheets: sheets.map(({ name, isRead, isHidden }) => ({ name, read: isRead, hidden: isHidden })),
    assumed_encoding: assumedEncoding ?? null,
    date_fault: dateFault ?? null,
    series: series.map(({ period, scopeKey, numbers, twice, disputed, missing, missingCounters }) => ({
      period,
      scope_key: scopeKey,
      count: numbers.length,
      first_full_number: numbers[0]?.fullNumber,
      last_full_number: numbers.at(-1)?.fullNumber,
      twice: twice.map(repeatedOf),
      disputed: disputed.map(repeatedOf),
      missing,
      first_missing_counters: missingCounters,
    })),
    misfits,
    scattered_documents: scattered.map(({ documentRef, fullNumbers }) => ({
      document_ref: documentRef,
      full_numbers: fullNumbers,
    })),
    lines_without_number: emptyLines,
    similar_scopes: similarScopes,
  };
}

function repeatedOf({ fullNumber, lines }: SeriesList["twice"][number]): object {
  return { full_number: fullNumber, lines };
}

/** Of each kind of remark. */
const SHOWN_MAX = 10;

/** What people check before they take a list over. */
export function linesOf(
  { series, misfits, emptyLines, similarScopes }: ImportPlan,
  list: NumberList,
  withDocuments: boolean,
): readonly string[] {
  const lines = [...sourceLines(list)];
  if (withDocuments && list.columns.document !== undefined) {
    const effect = "A later draw for one of them returns its old number; --no-documents leaves them out.";
    lines.push(`documents: ${columnShown(list, "document")}. ${effect}`);
  }
  for (const one of series) {
    const { numbers, twice, disputed, missing, missingCounters } = one;
    lines.push(`${summaryOf(one)}: ${numbers[0]?.fullNumber} to ${numbers.at(-1)?.fullNumber}`);
    lines.push(...firstOf(twice, ({ fullNumber, lines: at }) => `  ${fullNumber} stands in lines ${shownOf(at)}`));
    lines.push(
      ...firstOf(
        disputed,
        ({ fullNumber, lines: at }) => `  ${fullNumber} has several documents: lines ${shownOf(at)}`,
      ),
    );
    if (missing > 0)
      lines.push(`  missing: ${missingCounters.join(", ")}${missing > missingCounters.length ? ", …" : ""}`);
  }
  for (const scopes of similarScopes) lines.push(`${scopes.join(" and ")} get numbers of their own: is it one?`);
  if (emptyLines.length > 0) lines.push(`without a number: lines ${shownOf(emptyLines)}`);
  lines.push(...firstOf(misfits, ({ line, text, reason }) => `line ${line}: ${text}: ${reason}`));
  return lines;
}

function firstOf<One>(all: readonly One[], show: (one: One) => string): readonly string[] {
  const shown = all.slice(0, SHOWN_MAX).map(show);
  return all.length > SHOWN_MAX ? [...shown, `  … and ${all.length - SHOWN_MAX} more: see -o json`] : shown;
}

/** Where the numbers come from. */
export function sourceLines(list: NumberList): readonly string[] {
  const { assumedEncoding, sheets, dateFault, hasCounters } = list;
  const lines = [`numbers: ${columnShown(list, hasCounters ? "counter" : "number")}`];
  if (assumedEncoding !== undefined) {
    lines.unshift(`Read as ${assumedEncoding}: name the --encoding if letters look wrong.`);
  }
  const read = sheets
    .filter(({ isRead }) => isRead)
    .map(({ name, isHidden }) => `${name}${isHidden ? " (hidden)" : ""}`);
  const others = sheets.filter(({ isRead }) => !isRead).map(({ name }) => name);
  if (read.length > 0) lines.push(`sheets: ${read.join(", ")}`);
  if (others.length > 0) lines.push(`sheets left out: ${others.join(", ")}; --sheet chooses`);
  if (dateFault !== undefined) lines.push(`dates are left out: ${dateFault}`);
  return lines;
}

/** "Invoice no. (INV2025-0001, INV2025-0002, INV2025-0003)" */
function columnShown({ columns, examples }: NumberList, role: keyof NumberList["columns"]): string {
  const { last: to } = columns;
  const range = role !== "document" && to !== undefined ? ` to ${to}` : "";
  return `column ${columns[role]}${range} (${examples[role]?.join(", ")})`;
}
