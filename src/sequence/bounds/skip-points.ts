import type { CommandContext } from "../apply-context.js";
import type { Definition } from "../definition/definition.js";
import { hasExpired, rangeHolding, rangeIndex } from "../definition/ranges.js";
import { localDate } from "../definition/time-zone.js";
import { nextGranted, nextRange, todayOf } from "../draws/ranges.js";
import { NO_FLOOR } from "../state/series.js";
import type { Restore, SequenceState } from "../state/state.js";
import { isSkipping, sinceRestore } from "./since-restore.js";

// A restore counts its safety distance within the granted ranges that are in the backup. But the lost entries may have
// changed the ranges, so that lost draws came from another range. If an operator changes the ranges before `folio
// end-skipping`, we must assume that this repeats such a lost change. So the start of each range that is new, or that
// the counter now reaches sooner, becomes a skip point: the draw that reaches it skips the whole distance again. With a
// distance of 20, and a counter that the restore moved from 3 to 23:
//
// | the backup's ranges | the change        | lost draws may have had | the next numbers  |
// | 1-23, 501-600       | 1-23 has expired  | 501-520                 | 521               |
// | 1-100               | 11-100 instead    | 11-30                   | 44                |
// | 1-25                | 501-600 is added  | 501-520                 | 24, 25, 521       |
// | 1-25, 501-600       | 1-26 instead      | nothing above 23        | 24, 25, 26, 501   |
//
// In the second row, the counter is past the point, so the distance begins at the counter. In the third, the lost data
// may have had only the new range.

const NO_POINTS: readonly number[] = [];

/** A sequence with ranges has only one series. */
function onlySeries({ prefix }: Definition) {
  return { prefix, period: "", scopeKey: "" };
}

/** The points that the counter has yet to skip at, ascending. */
export function skipPoints(state: SequenceState, definition: Definition): readonly number[] {
  return definition.ranges.length === 0 ? NO_POINTS : sinceRestore(state, onlySeries(definition)).skipPoints;
}

/**
 * The lowest point in or before the range that a draw would use today; undefined if there is none.
 * @param next the first counter that the draw wouldn't skip anyway
 */
export function reachedSkipPoint(
  state: SequenceState,
  definition: Definition,
  next: number,
  time: number,
): number | undefined {
  const [point] = skipPoints(state, definition);
  if (point === undefined) return undefined;
  const { maximum } = nextRange(definition, next, localDate(time, definition.zoneTransitions), time);
  return point <= maximum ? point : undefined;
}

/**
 * Removes all skip points up to `counter`, since one skip covers them all. If each needed its own skip, a row of ranges
 * that are shorter than the safety distance would all be skipped.
 */
export function passSkipPoints(state: SequenceState, definition: Definition, counter: number, index: number): void {
  const points = skipPoints(state, definition);
  const ahead = points.filter((point) => point > counter);
  if (ahead.length < points.length) putSkipPoints(state, definition, ahead, index);
}

/** Updates the skip points after a sequence's ranges have changed. Does nothing unless the cluster is skipping. */
export function addSkipPoints(
  state: SequenceState,
  before: Definition,
  next: Definition,
  { index, time }: CommandContext,
): void {
  const restore = state.restore();
  if (!isSkipping(restore)) return;
  // Each range keeps the highest of its earlier points. Say 501-600 was added, and is now widened to 1-600. The lost
  // entries may have made both changes and drawn 501 in between, so the point at 501 stays. A batch must not run across
  // a point, so the next draw in that range skips all the way to 521.
  const points = new Map(skipPoints(state, before).map((point) => [rangeHolding(next.ranges, point)?.start, point]));
  points.delete(undefined);
  const earlier = new Set(points.keys());
  // Judge expiry as of the restore, not today: a range that has expired since then was counted towards the distance.
  const formerEnds = precedingEnds(before, restore.time);
  const firstLost = firstLostCounter(state, restore, before);
  for (const [start, end] of precedingEnds(next, time)) {
    const formerEnd = formerEnds.get(start);
    const isSooner = formerEnd === undefined || end < formerEnd;
    if (isSooner && start > firstLost && !points.has(start)) points.set(start, start);
  }
  // A series that doesn't exist yet needs a point where it would have begun before the change. Say that was 501, and a
  // range that is new or no longer expired now lets it begin at 1. Its lost draws may still have begun at 501.
  const formerStart = nextGranted(before, before.start, localDate(restore.time, before.zoneTransitions), restore.time);
  const former = next.ranges[rangeIndex(next.ranges, formerStart)];
  if (former !== undefined && next.start < formerStart && state.series(next.prefix, "", "") === undefined) {
    // Drop the new points in lower ranges: the series' first skip covers those. A skip from one of them could also end
    // just beyond `formerStart`, and so remove the point there without skipping the whole distance after it.
    for (const start of points.keys()) if ((start ?? 0) < former.start && !earlier.has(start)) points.delete(start);
    points.set(former.start, Math.max(formerStart, points.get(former.start) ?? former.start));
  }
  const ascending = [...points.values()].sort((a, b) => a - b);
  putSkipPoints(state, next, ascending, index);
}

/** For the start of each range, the last unexpired number before it; NO_FLOOR if there is none. */
function precedingEnds(definition: Definition, time: number): ReadonlyMap<number, number> {
  const day = todayOf(definition, time);
  const ends = new Map<number, number>();
  let end = NO_FLOOR;
  for (const range of definition.ranges) {
    ends.set(range.start, end);
    if (!hasExpired(range, day)) end = range.maximum;
  }
  return ends;
}

/**
 * The first counter that a lost draw may have had, or a lower one if that is unknown. A range that starts at or below
 * it needs no skip point, because the lost draws can't have skipped forward to it.
 */
function firstLostCounter(state: SequenceState, { skips }: Restore, { prefix, start }: Definition): number {
  const series = state.series(prefix, "", "");
  if (series === undefined) return start;
  // `firstAfterRestore` describes only the latest restore, so it can't tell us where an earlier restore's loss began.
  if (skips.length > 1 || series.firstAfterRestore === undefined) return NO_FLOOR;
  // If the restore created the series, `firstAfterRestore` is 1 even for a start of 0 or 101. Use its first skipped
  // slot instead.
  return series.firstAfterRestore === 1 ? (state.dates.skipped(series)[0]?.first ?? 0) : series.firstAfterRestore;
}

function putSkipPoints(state: SequenceState, definition: Definition, points: readonly number[], index: number): void {
  const name = onlySeries(definition);
  state.putSinceRestore(name, { ...sinceRestore(state, name), index, skipPoints: points });
}
