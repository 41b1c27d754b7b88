import type { Definition } from "../definition/definition.js";
import { grantedParts, ungrantedParts } from "../definition/ranges.js";
import type { DrawSkip, ListEnd, NumberRange } from "../state/series.js";

// How the journal stores a draw's skip (skips.ts), and how the audit trail shows it.

/** The reasons in the audit record of a draw that skipped. They are hashed, so they must never change. */
export const SKIP_REASONS = {
  restore: "safety distance of a restore: the lost data may have used these numbers",
  import: "unfinished import: the previous system may have used these numbers",
  nextRange: "the counter moved on to the next range",
} as const;

/** A DrawSkip in a journal record, which has no field for the cause. */
interface RecordedSkip {
  readonly skipped: NumberRange | undefined;
  /** True if the cause is an import, otherwise undefined. Never false, which would change the stored bytes. */
  readonly isSkipListed?: boolean | undefined;
  readonly skippedEnd: ListEnd | undefined;
  readonly movedFrom?: number | undefined;
}

/** Adds the skip to a record that has none yet. */
export function withSkip<Record extends RecordedSkip>(skip: DrawSkip | undefined, record: Record): Record {
  if (skip === undefined) return record;
  const { first, last, cause, end, movedFrom } = skip;
  const isSkipListed = cause === "import" || undefined;
  return { ...record, skipped: { first, last }, isSkipListed, skippedEnd: end, movedFrom };
}

export function skipOf({ skipped, isSkipListed, skippedEnd: end, movedFrom }: RecordedSkip): DrawSkip | undefined {
  if (skipped === undefined) return undefined;
  const slots = { ...skipped, ...(movedFrom !== undefined && { movedFrom }) };
  if (isSkipListed) return { ...slots, cause: "import", ...(end && { end }) };
  return { ...slots, cause: movedFrom === skipped.first ? "nextRange" : "restore" };
}

/** The audit fields of a skip. */
export const SKIP_FIELDS = { skipped: "range", notGranted: "ranges", expired: "ranges", reason: "text" } as const;

const NO_SKIP = { skipped: undefined, notGranted: undefined, expired: undefined, reason: undefined };

/** @param definition the one in force when the draw skipped */
export function skipDetails(record: RecordedSkip, definition: () => Definition) {
  const skip = skipOf(record);
  if (skip === undefined) return NO_SKIP;
  const { movedFrom, last } = skip;
  const then = definition();
  const expired = movedFrom === undefined ? [] : grantedParts(then.ranges, { first: movedFrom, last });
  return {
    skipped: record.skipped,
    notGranted: notGrantedIn(skip, then),
    expired: expired.length === 0 ? undefined : expired,
    reason: reasonOf(skip),
  };
}

function reasonOf({ cause, end }: DrawSkip): string {
  const note = end?.note;
  // The text avoids "unfinished", because reports still show it for numbers that are missing after the import has
  // finished.
  if (note !== undefined)
    return `skipped for an import up to ${note.fullNumber}, noted by ${note.principal} in ${note.messageId}`;
  return SKIP_REASONS[cause];
}

/** The audit field that says which parts of a skip were never granted. */
export function notGrantedIn(skipped: NumberRange | undefined, { ranges }: Definition) {
  const parts = skipped === undefined ? [] : ungrantedParts(ranges, skipped);
  return parts.length === 0 ? undefined : parts;
}
