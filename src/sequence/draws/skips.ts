import type { Definition } from "../definition/definition.js";
import { grantedParts, hasExpired, ungrantedParts } from "../definition/ranges.js";
import {
  type DrawSkip,
  type ListEnd,
  NO_FLOOR,
  type NumberRange,
  nextCounter,
  roomFrom,
  type Series,
  type SeriesReset,
} from "../state/series.js";
import type { Restore, SequenceState } from "../state/state.js";
import { endOf, openEnd } from "./list-ends.js";
import { distanceInSlots, todayOf } from "./ranges.js";

// A restore can only advance the series that it knows, under today's definitions. The lost data may have had others, or
// a higher maximum, so each of those series skips the safety distance at its next draw, until an administrator ends that.

/** The reasons in the audit record of a draw that skipped. They are hashed, so they must never change. */
const RESTORE_REASON = "safety distance of a restore: the lost data may have used these numbers";
export const IMPORT_REASON = "unfinished import: the previous system may have used these numbers";
const MOVE_REASON = "the counter moved on to the next range";

export function isSkipping(restore: Restore | undefined): restore is Restore {
  return restore !== undefined && restore.skips.length > 0;
}

/** How many slots a new series skips. Distances add up: one that began in the lost data began after the earlier distance. */
export function totalDistance({ skips }: Pick<Restore, "skips">): number {
  return skips.reduce((sum, { distance }) => sum + distance, 0);
}

/** Records that the series' counters from `first` on can't have been issued before the restore. */
export function markRestored(series: Series, first: number, index: number): void {
  series.wasRestored = true;
  series.firstAfterRestore = first;
  series.restoredIndex = index;
}

/** With force, the administrator has accepted that numbers repeat, and expects the next one to follow the new value. */
export function waiveSkipIfForced(state: SequenceState, series: Series, plan: SeriesReset, index: number): void {
  if (plan.newEpoch && !plan.isNewSeries && isSkipping(state.restore()))
    markRestored(series, series.current + 1, index);
}

/**
 * Without a list, the distance was skipped within the expired range. The lost data may have had this list and moved on to
 * its next range, so the series skips again.
 */
export function renewSkipForFirstList(state: SequenceState, before: Definition, next: Definition, time: number): void {
  const isFirstList = before.ranges.length === 0 && next.ranges.length > 0;
  if (!isFirstList || !isSkipping(state.restore()) || !hasExpired(before, todayOf(before, time))) return;
  const series = state.series(next.prefix, "", "");
  if (series !== undefined) state.putSeries(Object.assign(series, { restoredIndex: 0 }));
}

/** The slots that a series skips at its next draw. Until then, it reuses no released number. */
export interface PendingSkip {
  /** How many slots; 0 if the series is past the lost counters already. */
  readonly slots: number;
  /** The skipped slots that fit below the maximum. */
  readonly range: DrawSkip | undefined;
}

/**
 * What the restores have left to skip.
 * @param listed the end of an unfinished import, which the distance follows
 * @returns undefined if no restore concerns the series
 */
function pendingSkip(
  state: Pick<SequenceState, "restore">,
  definition: Definition,
  series: Series | undefined,
  floor: number,
  listed: number,
  time: number,
): PendingSkip | undefined {
  const restore = state.restore();
  if (restore === undefined) return undefined;
  let [distance, highest] = [0, NO_FLOOR];
  for (const skip of restore.skips) {
    if (skip.since <= (series?.restoredIndex ?? 0)) break;
    distance += skip.distance;
    highest = Math.max(highest, skip.lost.find((lost) => lost.prefix === definition.prefix)?.counter ?? NO_FLOOR);
  }
  if (distance === 0 && highest === NO_FLOOR) return undefined;
  return skipPast(
    definition,
    nextCounter(definition, series?.current, floor),
    Math.max(highest, listed),
    distance,
    time,
  );
}

/** Whether a restore lost data in which the series may have drawn after this entry, and has yet to skip for it. */
export function awaitsRestoreSkip(state: SequenceState, series: Series | undefined, index: number): boolean {
  const [newest] = state.restore()?.skips ?? [];
  return newest !== undefined && newest.since > Math.max(index, series?.restoredIndex ?? 0);
}

/** Plans the slots that the next draw skips: a restore's safety distance, the rest of an unfinished import, or both. */
export function skipBeforeDraw(
  state: Pick<SequenceState, "restore" | "listEnd">,
  definition: Definition,
  place: Pick<Series, "period" | "scopeKey">,
  series: Series | undefined,
  floor: number,
  time: number,
): PendingSkip | undefined {
  const end = openEnd(state, definition.prefix, place, series);
  // An end between two steps also takes the slot after it, or it would lie between two consecutive numbers.
  const listed = end === NO_FLOOR ? end : end + definition.step - 1;
  const restored = pendingSkip(state, definition, series, floor, listed, time);
  if (restored !== undefined || listed === NO_FLOOR) return restored;
  const { slots, range } = skipPast(definition, nextCounter(definition, series?.current, floor), listed, 0, time);
  const noted = endOf(state, { ...place, prefix: definition.prefix }, series);
  return range && { slots, range: { ...range, isListed: true, ...(noted?.note && { end: noted }) } };
}

/** The slots from `first` up to `highest`, and the distance after them. */
function skipPast(
  definition: Definition,
  first: number | undefined,
  highest: number,
  distance: number,
  time: number,
): PendingSkip {
  if (first === undefined) return { slots: distance, range: undefined };
  const { step } = definition;
  const known = Math.max(0, Math.floor((highest - first) / step) + 1);
  const slots = known + distanceInSlots(definition, first + known * step, distance, time);
  const fitting = Math.min(slots, roomFrom(definition, first));
  return { slots, range: fitting === 0 ? undefined : { first, last: first + (fitting - 1) * step } };
}

/** How a journal record stores a DrawSkip. */
interface RecordedSkip {
  readonly skipped?: NumberRange | undefined;
  readonly isSkipListed?: boolean | undefined;
  readonly skippedEnd?: ListEnd | undefined;
  readonly movedFrom?: number | undefined;
}

export function skippedRange(skip: DrawSkip | undefined): NumberRange | undefined {
  return skip && { first: skip.first, last: skip.last };
}

export function skipOf({ skipped, isSkipListed, skippedEnd: end, movedFrom }: RecordedSkip): DrawSkip | undefined {
  if (skipped === undefined) return undefined;
  return {
    ...skipped,
    ...(isSkipListed && { isListed: true, ...(end && { end }) }),
    ...(movedFrom !== undefined && { movedFrom }),
  };
}

/** The audit fields of a skip. */
export const SKIP_FIELDS = { skipped: "range", notGranted: "ranges", expired: "ranges", reason: "text" } as const;

const NO_SKIP = { skipped: undefined, notGranted: undefined, expired: undefined, reason: undefined };

/** @param definition the one in force when the draw skipped */
export function skipDetails(record: RecordedSkip, definition: () => Definition) {
  const { skipped, movedFrom } = record;
  if (skipped === undefined) return NO_SKIP;
  const then = definition();
  const expired = movedFrom === undefined ? [] : grantedParts(then.ranges, { first: movedFrom, last: skipped.last });
  return {
    skipped,
    notGranted: notGrantedIn(skipped, then),
    expired: expired.length === 0 ? undefined : expired,
    reason: movedFrom === skipped.first ? MOVE_REASON : pendingReason(record),
  };
}

function pendingReason({ isSkipListed, skippedEnd }: RecordedSkip): string {
  const note = skippedEnd?.note;
  // Reports keep this reason for the holes of a finished list, so it doesn't call the import unfinished.
  if (note !== undefined)
    return `skipped for an import up to ${note.fullNumber}, noted by ${note.principal} in ${note.messageId}`;
  return isSkipListed ? IMPORT_REASON : RESTORE_REASON;
}

/** The audit field that says which parts of a skip were never granted. */
export function notGrantedIn(skipped: NumberRange | undefined, { ranges }: Definition) {
  const parts = skipped === undefined ? [] : ungrantedParts(ranges, skipped);
  return parts.length === 0 ? undefined : parts;
}
