import { isSkipping } from "../bounds/bounds.js";
import { type Days, dayText } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import { hasExpired } from "../definition/ranges.js";
import { todayOf } from "../draws/ranges.js";
import { type Refused, refused } from "../refusal.js";
import { runOf } from "../slots/slots.js";
import type { NumberRange, Series } from "../state/series.js";
import type { SequenceState } from "../state/state.js";

/**
 * Whether earlier imports added all these numbers, in one run. Before the rule `fills`, only those could be listed
 * again.
 */
export function wereImported(state: SequenceState, series: Series, { first, last }: NumberRange): boolean {
  if (series.takenUntil === undefined || last > series.takenUntil) return false;
  const run = runOf(state, series, first);
  return run !== undefined && last <= run.last;
}

/** The rejection for reopening or resetting hard-closed days, as it was before the rule `hardCloseFreezes`. */
export function closedForGood(prefix: string, { first, last }: Days): Refused {
  return refused("CONFLICT", "period", "closedForGood", { prefix, first: dayText(first), last: dayText(last) });
}

/**
 * Before the rule `documentsKeepNumbers`, a retry for a document got this rejection if anything differed, even the
 * date.
 */
export function anyChangeMismatch(prefix: string): Refused {
  return refused("IDEMPOTENCY_MISMATCH", "documentRef", "documentChanged", { prefix });
}

/**
 * What a change of ranges did after a restore, before the rule `skipsAtChangedRanges`: the series only skipped the
 * safety distance again if the sequence's validity had ended and it now got its first ranges.
 */
export function renewSkipForFirstRanges(
  state: SequenceState,
  before: Definition,
  next: Definition,
  time: number,
): void {
  const areFirst = before.ranges.length === 0 && next.ranges.length > 0;
  if (!areFirst || !isSkipping(state.restore()) || !hasExpired(before, todayOf(before, time))) return;
  const series = state.series(next.prefix, "", "");
  // A `restoredIndex` of 0 says that the series has never skipped for a restore, so its next draw will.
  if (series !== undefined) state.putSeries(Object.assign(series, { restoredIndex: 0 }));
}
