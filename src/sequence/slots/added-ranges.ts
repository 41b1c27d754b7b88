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

/** The numbers that became gaps because their range was added below the counter. */
export interface UnusedNumbers {
  readonly epoch: number;
  readonly ranges: readonly NumberRange[];
  /** The day that they count for, if a hard close moved it; YYYY-MM-DD. */
  readonly documentDate?: string | undefined;
}

/** Call it after the ranges have changed. It turns granted numbers below the counter into gaps, unless they are drawn or gaps already. */
export function recordUnused(
  state: SequenceState,
  sequence: Sequence,
  { index, ordinal, time, rules }: CommandContext,
): UnusedNumbers | undefined {
  const { prefix, ranges, start } = sequence.definition;
  const series = ranges.length === 0 ? undefined : state.series(prefix, "", "");
  if (series === undefined) return undefined;
  // Below a floor or a later epoch's first number, other series may have issued the same texts.
  const own = { first: sequence.ledger.floor.counter + 1, last: series.current };
  const range = { first: start - 1, last: start - 1 };
  const below = series.epoch > 0 ? undefined : holeAfter(state, { sequence, found: series, range }, rules);
  const unused = [...(below ? [below] : []), ...neverGranted(state, series)]
    .flatMap((counters) => within({ ...counters, step: 1 }, own) ?? [])
    .flatMap((counters) => grantedParts(ranges, counters))
    .flatMap((counters) => splitIntoParts(state, series, { ...counters, step: 1 }, rules).skipped);
  if (unused.length === 0) return undefined;
  const { day, ...moved } = openDay(sequence, ALL_DAYS, time);
  // Reports must not take the counters between the new range and the first number for a jump.
  if (below !== undefined) putSkippedDay(state, series, { ...below, day, isUngranted: true });
  for (const slots of unused) putSkippedDay(state, series, { ...slots, day, addedBy: { index, ordinal } });
  return { epoch: series.epoch, ranges: unused.map(({ first, last }) => ({ first, last })), ...moved };
}

function neverGranted(state: SequenceState, series: Series): readonly NumberRange[] {
  return state.dates.skipped(series).filter(({ isUngranted }) => isUngranted === true);
}
