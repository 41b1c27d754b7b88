import type { SeriesList } from "../../admin/import/group-by-series.js";
import type { ImportPlan } from "../../admin/import/plan.js";
import type { Finding } from "../../admin/import/reconcile.js";
import type { Counts } from "../../admin/import/send.js";
import type { NumberList } from "../../admin/number-lists/number-list.js";
import type { Listing } from "../output/output.js";

/** The part of the report that -o csv prints. */
export const SERIES: Listing = {
  list: "series",
  columns: [],
  names: ["period", "scope_key", "count", "first_full_number", "last_full_number", "missing", "twice", "disputed"],
};

export interface Outcome {
  readonly isWritten: boolean;
  /** In a dry run, what would be imported; undefined if the cluster wasn't asked. */
  readonly counts: Counts | undefined;
  readonly corrections: readonly Finding[];
  /** The names of the periods that are closed along with the import. */
  readonly closed: readonly string[];
}

export function summarize({ isWritten, counts, corrections, closed }: Outcome, voids: number): string {
  if (counts === undefined) {
    return "Nothing was written: --write takes the numbers over. With an operator's key in FOLIO_API_KEY, this command also checks whether the sequence accepts them.";
  }
  const { takenOver, repeated } = counts;
  const unless = (isNone: boolean, text: string) => (isNone ? "" : text);
  const dates = `${corrections.length} ${corrections.length === 1 ? "date" : "dates"}`;
  const parts = isWritten
    ? [
        `${takenOver} numbers were taken over${unless(repeated === 0, `; ${repeated} were there already`)}.`,
        unless(voids === 0, ` Void: ${voids}.`),
        unless(corrections.length === 0, ` Corrected: ${dates}.`),
        unless(closed.length === 0, ` Closed: ${closed.join(", ")}.`),
      ]
    : [
        `Nothing was written: --write takes ${takenOver} numbers over`,
        unless(voids === 0, ` and voids ${voids}`),
        unless(corrections.length === 0, ` and corrects ${dates}`),
        unless(repeated === 0, `; ${repeated} are there already`),
        `${unless(closed.length === 0, `, and closes ${closed.join(", ")}`)}.`,
      ];
  return parts.join("");
}

export function toJson(
  { series, voids, misfits, scattered, emptyLines, similarScopes }: ImportPlan,
  { columns, examples, alternatives, sheets, assumedEncoding, dateFault }: NumberList,
  { isWritten, counts, corrections, closed }: Outcome,
): object {
  const { takenOver = 0, repeated = 0 } = counts ?? {};
  return {
    written: isWritten,
    taken_over: isWritten ? takenOver : 0,
    repeated: isWritten ? repeated : 0,
    voided: isWritten ? voids.length : 0,
    corrected: isWritten ? corrections.length : 0,
    closed: isWritten ? closed : [],
    // What --write would do.
    dry_run:
      isWritten || counts === undefined
        ? null
        : { taken_over: takenOver, repeated, voided: voids.length, corrected: corrections.length, closed },
    columns,
    examples,
    alternatives,
    corrections: corrections.map(({ firstFullNumber, date, listedDates }) => ({
      full_number: firstFullNumber,
      old_document_date: date,
      document_date: listedDates[0],
    })),
    sheets: sheets.map(({ name, isRead, isHidden }) => ({ name, read: isRead, hidden: isHidden })),
    assumed_encoding: assumedEncoding ?? null,
    date_fault: dateFault ?? null,
    series: series.map(({ period, scopeKey, numbers, twice, disputed, dateConflicts, missing, missingCounters }) => ({
      period,
      scope_key: scopeKey,
      count: numbers.length,
      first_full_number: numbers[0]?.fullNumber,
      last_full_number: numbers.at(-1)?.fullNumber,
      twice: twice.map(repeatedToJson),
      disputed: disputed.map(repeatedToJson),
      date_conflicts: dateConflicts.map(repeatedToJson),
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

function repeatedToJson({ fullNumber, lines }: SeriesList["twice"][number]): object {
  return { full_number: fullNumber, lines };
}
