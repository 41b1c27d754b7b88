import { invariant } from "../../lib/assert.js";
import type { Definition } from "../definition/definition.js";
import { hasExpired } from "../definition/ranges.js";
import { type DrawSkip, NO_FLOOR, nextCounter, roomFrom, type Series, type SeriesReset } from "../state/series.js";
import type { Restore, RestoreSkip, SequenceState } from "../state/state.js";
import { endOf, openEnd } from "./list-ends.js";
import { distanceInSlots, todayOf } from "./ranges.js";

// Some numbers were issued although the state doesn't have them: by draws that a restore lost, or by a previous system
// whose list is only partly imported. A draw skips them first.
//
// The invariant (`assertSkipped`): a series only issues a number once it has skipped for every restore in
// `Restore.skips`, and has passed the end of its unfinished import.
//
// A restore resets the series that it knows: with a safety distance of 20, a counter at 7 continues with 28. But the lost
// data may have begun another series, and drawn 1 to 3 there. So every series that the restore couldn't move by the whole
// distance skips it at its next draw, which gets 21 here. `folio end-skipping` ends that by emptying `Restore.skips`.

export function isSkipping(restore: Restore | undefined): restore is Restore {
  return restore !== undefined && restore.skips.length > 0;
}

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
export function markRestored(series: Series, first: number, index: number): void {
  series.wasRestored = true;
  series.firstAfterRestore = first;
  series.restoredIndex = index;
}

/** An administrator who forces a reset to 0 has accepted that numbers repeat, and expects 1 next, not 21. */
export function waiveSkipIfForced(state: SequenceState, series: Series, plan: SeriesReset, index: number): void {
  if (plan.newEpoch && !plan.isNewSeries && isSkipping(state.restore()))
    markRestored(series, series.current + 1, index);
}

/**
 * A sequence with the numbers 101 to 200 has expired at 110, and a restore skips to 130. The lost data added the range 501
 * to 600, and drew 501. Adding it again would repeat that, so the series skips once more.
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
  if (series !== undefined) state.putSeries(Object.assign(series, { restoredIndex: 0 }));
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
  return isSkipping(restore) ? restore.skips.filter(({ since }) => since > (series?.restoredIndex ?? 0)) : NO_SKIPS;
}

/** Whether the series has yet to skip for a restore that came after the entry `index`. */
export function awaitsRestoreSkip(state: SequenceState, series: Series | undefined, index: number): boolean {
  return owedSkips(state, series).some(({ since }) => since > index);
}

/** Numbers that may have been issued: all up to `highest`, and `distance` more after those. */
interface Unknown {
  readonly highest: number;
  readonly distance: number;
}

/** What these restores may have lost of a sequence; undefined if they lost nothing. */
function lostIn(skips: readonly RestoreSkip[], prefix: string): Unknown | undefined {
  if (skips.length === 0) return undefined;
  const highest = Math.max(...skips.map(({ lost }) => lost.find((one) => one.prefix === prefix)?.counter ?? NO_FLOOR));
  const distance = totalDistance({ skips });
  return distance === 0 && highest === NO_FLOOR ? undefined : { highest, distance };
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
  const lost = lostIn(owedSkips(state, series), prefix);
  if (lost === undefined && end === NO_FLOOR) return undefined;
  const first = nextCounter(definition, series?.current, floor);
  // With the slots 10, 20 and 30, a list that ends at 15 takes 20 too. Otherwise 10 and 20 could form a run that hides 15.
  const listed = end === NO_FLOOR ? end : end + step - 1;
  if (lost !== undefined) {
    // If a list ends at 500, a lost draw skipped to 501. So the distance begins there.
    return skipPast("restore", definition, first, { ...lost, highest: Math.max(lost.highest, listed) }, time);
  }
  const skip = skipPast("import", definition, first, { highest: listed, distance: 0 }, time);
  const noted = endOf(state, { ...place, prefix }, series);
  return skip.range && { ...skip, range: { ...skip.range, ...(noted?.note && { end: noted }) } };
}

/** @param first the series' next counter; undefined if it is at its maximum */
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

/** Checks the invariant for a draw that has done its skip, and whose new numbers begin at `first`. */
export function assertSkipped(state: SequenceState, series: Series, first: number): void {
  const { prefix } = series;
  invariant(lostIn(owedSkips(state, series), prefix) === undefined, "a series must skip for a restore before it draws");
  invariant(first > openEnd(state, prefix, series, series), "a draw must pass the end of an unfinished import");
}
