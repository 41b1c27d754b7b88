import type { SeriesList } from "../../admin/import/group-by-series.js";
import type { ImportPlan } from "../../admin/import/plan.js";
import type { Counts } from "../../admin/import/send-batches.js";
import type { NumberList } from "../../admin/number-lists/number-list.js";
import type { Listing } from "../output/output.js";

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
  { series, voids, misfits, scattered, emptyLines, similarScopes }: ImportPlan,
  { columns, examples, sheets, assumedEncoding, dateFault }: NumberList,
  { isWritten, counts, closed }: Done,
): object {
  const { takenOver = 0, repeated = 0 } = counts ?? {};
  return {
    written: isWritten,
    taken_over: isWritten ? takenOver : 0,
    repeated: isWritten ? repeated : 0,
    voided: isWritten ? voids.length : 0,
    closed: isWritten ? closed : [],
    // What --write would do.
    dry_run:
      isWritten || counts === undefined ? null : { taken_over: takenOver, repeated, voided: voids.length, closed },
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
