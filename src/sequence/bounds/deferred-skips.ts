import type { Definition } from "../definition/definition.js";
import { distanceInSlots } from "../draws/ranges.js";
import type { DeferredSkip, Series, SeriesRef } from "../state/series.js";
import type { SequenceState } from "../state/state.js";

// A restore moves no counter by its safety distance. It notes where the distance ends in each series that it knows, and
// the series' next draw skips to there (skips.ts). So a past year gets no gap until someone draws in it.
//
// With a backup that ends at 84 and a distance of 100, the skip ends at 184. An import of 85 and 86 during the pause
// moves that end to 186, and resuming with complete lists cancels it (pause.ts). The next number is 187 or 87.

/**
 * What the series has yet to skip.
 * @param series undefined if it doesn't exist yet
 */
export function deferredSkipOf(
  state: SequenceState,
  name: SeriesRef,
  series: Series | undefined,
): DeferredSkip | undefined {
  const skip = series === undefined ? state.restore() && state.pauses.deferredSkip(name) : series.deferredSkip;
  if (skip === undefined) return undefined;
  return skip.since > (state.sequence(name.prefix)?.ledger.completeIndex ?? 0) ? skip : undefined;
}

/** Stores a skip in the series' row, or in a separate one if the series doesn't exist yet. */
export function putDeferredSkip(
  state: SequenceState,
  name: SeriesRef,
  series: Series | undefined,
  deferredSkip: DeferredSkip,
): void {
  if (series === undefined) state.pauses.putDeferredSkip(name, deferredSkip);
  else state.putSeries(Object.assign(series, { deferredSkip }));
}

/**
 * The counter at which a distance ends that begins after `counter`. It may lie beyond the maximum, since the lost data
 * may have raised that.
 */
export function distanceEnd(definition: Definition, counter: number, distance: number, time: number): number {
  const { step } = definition;
  const end = counter + distanceInSlots(definition, counter + step, distance, time) * step;
  return Math.min(end, Number.MAX_SAFE_INTEGER);
}
