import { invariant } from "../../lib/assert.js";
import type { Definition } from "../definition/definition.js";
import { distanceInSlots } from "../draws/ranges.js";
import {
  type DrawSkip,
  type ListEnd,
  NO_FLOOR,
  type NumberRange,
  nextCounter,
  roomFrom,
  type Series,
  type SeriesRef,
  type SeriesReset,
} from "../state/series.js";
import type { Restore, RestoreSkip, SequenceState } from "../state/state.js";
import { deferredSkipOf } from "./deferred-skips.js";
import { endOf, openEnd } from "./list-ends.js";
import { isSkipping } from "./since-restore.js";
import { passSkipPoints, reachedSkipPoint, skipPoints } from "./skip-points.js";

// Some numbers were issued although the state doesn't have them: by draws that a restore lost, or by a previous system
// whose list is only partly imported. A draw skips them first.
//
// The invariant (`assertSkipped`): a series only issues a number once it has made its deferred skip (deferred-skips.ts),
// and has passed the end of its unfinished import.
//
// Below level 18, a restore skipped at once: with a safety distance of 20, it moved a counter at 7 to 27. Until `folio
// end-skipping` empties `Restore.skips`, every series that it didn't move skips the distance at its next draw, and again
// at the points where its ranges have changed since (skip-points.ts). No restore is made that way now, but a cluster
// can be upgraded in that state.

/**
 * Distances add up. Take two restores, with distances of 100 and 50. A series that was created between them skipped to
 * 101, and the second restore lost it. Skipping only 100 would issue 101 again, so it skips 150.
 */
export function totalDistance({ skips }: Pick<Restore, "skips">): number {
  return skips.reduce((sum, { distance }) => sum + distance, 0);
}

/**
 * Records that the series has skipped for every restore so far.
 * @param first the first counter that the restored state didn't know
 */
function markRestored(series: Series, first: number, index: number): void {
  series.wasRestored = true;
  series.firstAfterRestore = first;
  series.restoredIndex = index;
}

/**
 * Cancels the skip that a series still owes for a restore, if the reset was forced. An administrator who forces a reset
 * to 0 has accepted that numbers repeat, and expects 1 next, not 21.
 */
export function waiveSkipIfForced(
  state: SequenceState,
  definition: Definition,
  series: Series,
  plan: SeriesReset,
  index: number,
): void {
  if (!plan.newEpoch || plan.isNewSeries || !isSkipping(state.restore())) return;
  markRestored(series, series.current + 1, index);
  passSkipPoints(state, definition, definition.maximum, index);
}

/** What a series skips at its next draw. Until then it reuses no released number, since a lost draw may have taken that. */
export interface PendingSkip {
  readonly cause: "restore" | "import";
  /** How many slots; 0 if the series is past the lost counters already. */
  readonly slots: number;
  /** The skipped slots that fit below the maximum. */
  readonly range: DrawSkip | undefined;
}

const NO_SKIPS: readonly RestoreSkip[] = [];

/** The restores that the series has yet to skip for, newest first. */
function owedSkips(state: SequenceState, series: Series | undefined): readonly RestoreSkip[] {
  const restore = state.restore();
  if (!isSkipping(restore)) return NO_SKIPS;
  if (series === undefined || wasRaised(state, series)) return restore.skips;
  return restore.skips.filter(({ since }) => since > series.restoredIndex);
}

/** Whether a change has raised the series' bounds during the skipping, and it hasn't skipped since (carry-over.ts). */
export function wasRaised(state: SequenceState, { prefix, floorGeneration }: Series): boolean {
  return isSkipping(state.restore()) && floorGeneration < (state.sequence(prefix)?.ledger.floor.skipGeneration ?? 0);
}

/** Whether the series has yet to skip past this list end for a restore. */
export function awaitsRestoreSkip(
  state: SequenceState,
  name: SeriesRef,
  series: Series | undefined,
  { since: index, counter }: ListEnd,
): boolean {
  if ((deferredSkipOf(state, name, series)?.last ?? NO_FLOOR) >= counter) return true;
  return (state.restore()?.skips ?? NO_SKIPS).some(({ since }) => since > Math.max(index, series?.restoredIndex ?? 0));
}

/**
 * Numbers that may have been issued without the state knowing: all up to `highest`, and `distance` more after those.
 */
interface Unknown {
  readonly highest: number;
  readonly distance: number;
}

const NOTHING_LOST: Unknown = { highest: NO_FLOOR, distance: 0 };

/** What these restores may have lost of a sequence; undefined if they lost nothing. */
function lostIn(skips: readonly RestoreSkip[], prefix: string): Unknown | undefined {
  if (skips.length === 0) return undefined;
  const highest = Math.max(...skips.map(({ lost }) => lost.find((one) => one.prefix === prefix)?.counter ?? NO_FLOOR));
  const distance = totalDistance({ skips });
  return distance === 0 && highest === NO_FLOOR ? undefined : { highest, distance };
}

/** Whether the series has yet to skip for a restore that may have lost some of its numbers. */
export function owesRestoreSkip(state: SequenceState, prefix: string, series: Series | undefined): boolean {
  return lostIn(owedSkips(state, series), prefix) !== undefined;
}

/** Whether the sequence must still skip at a skip point between the counters `first` and `last`. */
export function skipsWithin(state: SequenceState, definition: Definition, first: number, last: number): boolean {
  const hasPoint = skipPoints(state, definition).some((point) => point >= first && point <= last);
  return hasPoint && owesRestoreSkip(state, definition.prefix, undefined);
}

/** Plans the slots that the next draw skips: the rest of an unfinished import, a restore's safety distance, or both. */
export function skipBeforeDraw(
  state: SequenceState,
  definition: Definition,
  place: Pick<Series, "period" | "scopeKey">,
  series: Series | undefined,
  floor: number,
  time: number,
): PendingSkip | undefined {
  const { prefix, step } = definition;
  const end = openEnd(state, prefix, place, series);
  const restore = state.restore();
  const deferred = restore && deferredSkipOf(state, series ?? { ...place, prefix }, series);
  if (end === NO_FLOOR && deferred === undefined && !isSkipping(restore)) return undefined;
  const first = nextCounter(definition, series?.current, floor);
  // With a step of 10 and a list that ends at 15, the draw skips 20 and gets 30. Otherwise 10 and 20 could be recorded as
  // neighbouring slots, with no gap between them for the import to put 15 in.
  const listed = end === NO_FLOOR ? end : end + step - 1;
  // Plans a skip over everything up to `highest` or the list end, and then over the distance. The distance begins after
  // the list end because lost draws skipped the list too: if it ends at 500, the first of them got 501.
  const past = (cause: PendingSkip["cause"], { highest, distance }: Unknown) =>
    skipPast(cause, definition, first, { highest: Math.max(highest, listed), distance }, time);

  const lostBefore = lostIn(owedSkips(state, series), prefix);
  const owed = deferred === undefined ? lostBefore : { highest: deferred.last, distance: lostBefore?.distance ?? 0 };
  const skip = owed === undefined ? past("import", NOTHING_LOST) : past("restore", owed);
  const next = nextCounter(definition, skip.range?.last ?? series?.current, floor);
  const point = next === undefined ? undefined : reachedSkipPoint(state, definition, next, time);
  if (point !== undefined) {
    // Any of the restores may have lost the change of ranges, so use the distances of all. This skip replaces `skip`,
    // and goes at least as far.
    const lost = lostIn(restore?.skips ?? NO_SKIPS, prefix);
    if (lost !== undefined) return past("restore", { ...lost, highest: Math.max(lost.highest, point - 1) });
  }
  if (skip.cause === "restore") return skip;
  const noted = endOf(state, { ...place, prefix }, series);
  return skip.range && { ...skip, range: { ...skip.range, ...(noted?.note && { end: noted }) } };
}

/**
 * Plans a skip over all counters up to `highest`, and `distance` more.
 * @param first the series' next counter; undefined if it is at its maximum
 */
function skipPast(
  cause: PendingSkip["cause"],
  definition: Definition,
  first: number | undefined,
  { highest, distance }: Unknown,
  time: number,
): PendingSkip {
  if (first === undefined) return { cause, slots: distance, range: undefined };
  const { step } = definition;
  const known = Math.max(0, Math.floor((highest - first) / step) + 1);
  const slots = known + distanceInSlots(definition, first + known * step, distance, time);
  const fitting = Math.min(slots, roomFrom(definition, first));
  return { cause, slots, range: fitting === 0 ? undefined : { first, last: first + (fitting - 1) * step, cause } };
}

/**
 * Records that a draw has skipped for the restores.
 * @param skipped the first slot that it passed
 * @param drawn its first number
 */
export function recordRestoreSkip(
  state: SequenceState,
  definition: Definition,
  series: Series,
  { skipped, drawn, index }: { readonly skipped: number; readonly drawn: number; readonly index: number },
): void {
  // Only the first skip sets `firstAfterRestore`. Say that a draw skipped to 21, and a later one to 521. If an imported list
  // then has 21 too, that is a duplicate. Had the second skip moved the field, 21 would pass as drawn before the restore.
  const isFirst = deferredSkipOf(state, series, series) !== undefined || owesRestoreSkip(state, series.prefix, series);
  if (isFirst) markRestored(series, skipped, index);
  series.deferredSkip = undefined;
  passSkipPoints(state, definition, drawn, index);
}

/** Asserts the invariant at the top of this file, after a draw has skipped and before it takes the numbers `fresh`. */
export function assertSkipped(state: SequenceState, definition: Definition, series: Series, fresh: NumberRange): void {
  const { prefix } = series;
  const owesSkip = deferredSkipOf(state, series, series) !== undefined || owesRestoreSkip(state, prefix, series);
  invariant(!owesSkip, "a series must skip for a restore before it draws");
  invariant(!skipsWithin(state, definition, 0, fresh.first), "a draw must skip at each point that it has reached");
  invariant(fresh.first > openEnd(state, prefix, series, series), "a draw must pass the end of an unfinished import");
}
