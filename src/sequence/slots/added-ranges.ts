import type { CommandContext } from "../apply-context.js";
import { ALL_DAYS } from "../definition/closed-periods.js";
import { grantedParts } from "../definition/ranges.js";
import { holeAfter } from "../draws/import-rules.js";
import type { Sequence } from "../state/ledger.js";
import type { NumberRange, Series } from "../state/series.js";
import { within } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { splitIntoParts } from "./fills.js";
import { openDay, putSkippedDay } from "./slot-dates.js";

/** Numbers that became gaps because a granted range was added after the counter had already passed them. */
export interface UnusedNumbers {
  readonly epoch: number;
  readonly ranges: readonly NumberRange[];
  /** The day under which reports list them, YYYY-MM-DD. Only set if that isn't today, because today is hard-closed. */
  readonly documentDate?: string | undefined;
}

/**
 * Records the gaps that a change of the granted ranges has created. If the counter is at 520 and the range 101 to 200
 * is added, those numbers will never be drawn, so they become a gap. Numbers that are drawn or are already gaps don't
 * change.
 */
export function recordUnused(
  state: SequenceState,
  sequence: Sequence,
  { index, ordinal, time }: CommandContext,
): UnusedNumbers | undefined {
  const { prefix, ranges, start } = sequence.definition;
  const series = ranges.length === 0 ? undefined : state.series(prefix, "", "");
  if (series === undefined) return undefined;
  // Leave out counters below a floor, or below the first number of a later epoch: their texts may have been issued.
  const aboveFloor = { first: sequence.ledger.floor.counter + 1, last: series.current };
  // Also consider the counters from `start` up to the series' first slot. `holeAfter` finds them if we pretend that the
  // number just before `start` was imported.
  const range = { first: start - 1, last: start - 1 };
  const below = series.epoch > 0 ? undefined : holeAfter(state, { sequence, found: series, range });
  const unused = [...(below ? [below] : []), ...neverGranted(state, series)]
    .flatMap((counters) => within({ ...counters, step: 1 }, aboveFloor) ?? [])
    .flatMap((counters) => grantedParts(ranges, counters))
    .flatMap((counters) => splitIntoParts(state, series, { ...counters, step: 1 }).skipped);
  if (unused.length === 0) return undefined;
  const { day, ...moved } = openDay(sequence, ALL_DAYS, time);
  // Mark the counters below the series' first number as never granted, or reports would list them as a jump.
  if (below !== undefined) putSkippedDay(state, series, { ...below, day, isUngranted: true });
  for (const slots of unused) putSkippedDay(state, series, { ...slots, day, addedBy: { index, ordinal } });
  return { epoch: series.epoch, ranges: unused.map(({ first, last }) => ({ first, last })), ...moved };
}

function neverGranted(state: SequenceState, series: Series): readonly NumberRange[] {
  return state.dates.skipped(series).filter(({ isUngranted }) => isUngranted === true);
}
