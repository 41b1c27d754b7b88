import type { CivilDate } from "../definition/civil-date.js";
import { type Closing, closingIn, type Days } from "../definition/closed-periods.js";
import { periodEndDays, periodStartDays } from "../definition/period.js";
import { rangeHolding } from "../definition/ranges.js";
import { firstWritable } from "../definition/template/counter.js";
import { reuseFloor, type Sequence } from "../state/ledger.js";
import { NO_FLOOR, type Series } from "../state/series.js";
import type { ChangePosition, LastChange, Pool, PoolRange } from "../state/slot-mark.js";
import { indexFrom, replaceAlignedSlots, type SlotRange, sizeOf } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { stretchesOf } from "./slots.js";

// A series' pool holds its reserved and released numbers as ranges. A range is free from the steady time `freeAt` on,
// and draws reuse the lowest free numbers first. A range with `stays` is never reused: it becomes a gap instead.

export type { Pool, PoolRange } from "../state/slot-mark.js";

/** The maximum number of ranges in a pool. Each draw may scan all of them. */
export const POOL_RANGES_MAX = 20_000;
/** The maximum number of pieces that one draw takes from the pool. The rest of a large batch gets new numbers. */
const PIECES_MAX = 1000;

interface Wanted {
  readonly count: number;
  readonly step: number;
  readonly steadyTime: number;
  readonly limits: ReuseLimits;
}

export interface Reuse {
  readonly ranges: readonly SlotRange[];
  readonly reused: readonly LastChange[];
  readonly count: number;
}

/** The lowest free numbers, up to the wanted count; undefined if there are none. Changes nothing. */
export function lowestFree(state: SequenceState, series: Series, wanted: Wanted): Reuse | undefined {
  if (series.pooled === 0) return undefined;
  const pool = state.pool(series);
  const ranges: SlotRange[] = [];
  const reused: LastChange[] = [];
  let left = wanted.count;
  for (const piece of freePieces(state, series, pool, wanted)) {
    // If the step has changed, each number becomes its own range.
    const max = piece.step === wanted.step ? left : Math.min(left, PIECES_MAX - ranges.length);
    const count = Math.min(max, sizeOf(piece));
    const { first, step, index, ordinal } = piece;
    const last = first + (count - 1) * step;
    reused.push({ first, last, index, ordinal });
    addRanges(ranges, { first, last, step }, wanted.step);
    left -= count;
    if (left === 0 || reused.length >= PIECES_MAX || ranges.length >= PIECES_MAX) break;
  }
  return reused.length === 0 ? undefined : { ranges, reused, count: wanted.count - left };
}

/**
 * The index of the first free range. Thousands of reserved ranges may come before it, so `pool.earliest` caches where
 * the search ended, and the next one starts there.
 */
function firstFree(pool: Pool, steadyTime: number, limits: ReuseLimits): number {
  const { ranges, earliest } = pool;
  const isPassed = earliest !== undefined && steadyTime < earliest.until && closeSameDays(earliest, limits);
  const begin = isPassed ? indexFrom(ranges, earliest.counter) : 0;
  let until = isPassed ? earliest.until : Number.POSITIVE_INFINITY;
  let place = begin;
  for (; place < ranges.length; place++) {
    const { stays, freeAt, day } = ranges[place] as PoolRange;
    if (stays || isClosedDay(limits, day)) continue;
    if (freeAt <= steadyTime) break;
    if (freeAt < until) until = freeAt;
  }
  pool.earliest = {
    counter: ranges[place]?.first ?? Number.POSITIVE_INFINITY,
    until,
    closings: limits.closings,
    days: limits.days,
  };
  return place;
}

/** How many numbers draws would take from the pool. */
export function countFree(state: SequenceState, series: Series, at: Pick<Wanted, "steadyTime" | "limits">): number {
  let count = 0;
  if (series.pooled > 0) for (const range of freeRanges(state.pool(series), at)) count += countSlots(range);
  return count;
}

function* freeRanges(
  pool: Pool,
  { steadyTime, limits }: Pick<Wanted, "steadyTime" | "limits">,
): Generator<SlotRange, void, undefined> {
  const { ranges } = pool;
  const { floor } = limits;
  // A chronological series may have thousands of free ranges below its floor.
  const begin = Math.max(firstFree(pool, steadyTime, limits), indexFrom(ranges, floor + 1));
  for (let place = begin; place < ranges.length; place++) {
    const range = ranges[place] as PoolRange;
    if (range.stays || range.freeAt > steadyTime || range.last <= floor || isClosedDay(limits, range.day)) continue;
    if (isTorn(range)) continue;
    const { step, last } = range;
    const passed = range.first > floor ? 0 : Math.floor((floor - range.first) / step) + 1;
    yield { first: range.first + passed * step, last, step };
  }
}

function* freePieces(
  state: SequenceState,
  series: Series,
  pool: Pool,
  wanted: Wanted,
): Generator<SlotRange & ChangePosition, void, undefined> {
  for (const range of freeRanges(pool, wanted)) {
    for (const stretch of stretchesOf(state, series, range)) {
      const { index = 0, ordinal = 0 } = stretch.mark?.change ?? {};
      yield { first: stretch.first, last: stretch.last, step: range.step, index, ordinal };
    }
  }
}

/** Appends slots as ranges with the definition's step. */
function addRanges(ranges: SlotRange[], { first, last, step }: SlotRange, stepInForce: number): void {
  if (step !== stepInForce) {
    for (let counter = first; counter <= last; counter += step) {
      ranges.push({ first: counter, last: counter, step: stepInForce });
    }
    return;
  }
  const before = ranges.at(-1);
  if (before !== undefined && before.last + step === first) ranges[ranges.length - 1] = { ...before, last };
  else ranges.push({ first, last, step });
}

/** Adds slots that are not in the pool yet. */
export function putIntoPool(state: SequenceState, series: Series, range: PoolRange): void {
  changePool(state, series, range, range);
}

/** Removes slots from the pool, and returns how many were in it. */
export function takeFromPool(state: SequenceState, series: Series, range: SlotRange): number {
  if (series.pooled === 0) return 0;
  const taken = changePool(state, series, range, undefined);
  // The numbers leave the period of their old document date, so its report must find this command.
  for (const { day } of taken) state.dates.touch(day);
  return taken.reduce((count, item) => count + sizeOf(item), 0);
}

/** Removes `range` from the pool, and inserts `by` in its place if given. Returns the removed parts. */
function changePool(
  state: SequenceState,
  series: Series,
  range: SlotRange,
  by: PoolRange | undefined,
): readonly PoolRange[] {
  const pool = state.pool(series);
  if (!pool.isRepaired) dropRanges(state, series, pool, isTorn);
  pool.isRepaired = true;
  splitAround(pool.ranges, range.first);
  const taken = replaceAlignedSlots(pool.ranges, range, by, areAlike);
  const { earliest } = pool;
  if (by !== undefined && !by.stays && earliest !== undefined && by.first < earliest.counter) {
    pool.earliest = { ...earliest, until: Math.min(earliest.until, by.freeAt) };
  }
  putPool(state, series, pool);
  return taken;
}

/**
 * Whether the range is malformed because it doesn't end on one of its steps. Before level 7, cutting a
 * range between two steps could cause that. It is unknown which slots such a range holds, so they are never reused.
 */
function isTorn({ first, last, step }: SlotRange): boolean {
  return (last - first) % step !== 0;
}

/** Like `sizeOf`, but rounds up, because a malformed range (`isTorn`) has a fractional size. */
function countSlots(range: SlotRange): number {
  return Math.ceil(sizeOf(range));
}

/** If the counter falls between two steps of a range, such as 15 in 10, 20, 30, splits the range there. */
function splitAround(ranges: PoolRange[], counter: number): void {
  const index = indexFrom(ranges, counter);
  const range = ranges[index];
  if (range === undefined || range.first >= counter) return;
  const offset = (counter - range.first) % range.step;
  if (offset === 0) return;
  ranges.splice(index, 1, { ...range, last: counter - offset }, { ...range, first: counter - offset + range.step });
}

function putPool(state: SequenceState, series: Series, pool: Pool): void {
  series.pooled = pool.ranges.length;
  state.putPool(series, pool);
}

function areAlike(a: PoolRange, b: PoolRange): boolean {
  return a.freeAt === b.freeAt && a.stays === b.stays && a.day === b.day;
}

/**
 * Makes room in the pool by removing released numbers that won't be reused. They are counted in `series.gaps` instead.
 */
export function tidyPool(state: SequenceState, series: Series, steadyTime: number, limits: ReuseLimits): void {
  if (series.pooled === 0) return;
  dropRanges(state, series, state.pool(series), (range) => isGap(range, steadyTime, limits));
}

function dropRanges(state: SequenceState, series: Series, pool: Pool, isDropped: (range: PoolRange) => boolean): void {
  const kept: PoolRange[] = [];
  let gaps = 0;
  for (const range of pool.ranges) {
    if (isDropped(range)) gaps += countSlots(range);
    else kept.push(range);
  }
  if (gaps === 0) return;
  series.gaps += gaps;
  pool.ranges.splice(0, pool.ranges.length, ...kept);
  putPool(state, series, pool);
}

/** Turns the whole pool into gaps. After a recovery, the lost entries may have reused any of it. */
export function freezePool(state: SequenceState, series: Series, steadyTime: number): void {
  if (series.pooled === 0) return;
  const pool = state.pool(series);
  pool.ranges.forEach((range, index) => {
    pool.ranges[index] = { ...range, stays: true };
  });
  putPool(state, series, pool);
  tidyPool(state, series, steadyTime, NO_REUSE_LIMITS);
}

function isGap({ freeAt, stays, last, day }: PoolRange, steadyTime: number, limits: ReuseLimits): boolean {
  return freeAt <= steadyTime && (stays || last <= limits.floor || isClosedDay(limits, day));
}

/** Whether the pool has no room for another range, even after tidying. */
export function isPoolFull(
  state: Pick<SequenceState, "pool">,
  series: Series,
  steadyTime: number,
  limits: ReuseLimits,
): boolean {
  if (series.pooled < POOL_RANGES_MAX) return false;
  const { ranges } = state.pool(series);
  return ranges.filter((range) => !isGap(range, steadyTime, limits)).length >= POOL_RANGES_MAX;
}

export interface PoolCounts {
  readonly released: number;
  readonly reserved: number;
}

/** How many numbers of the series' epoch are released, and reserved, at this steady time. */
export function poolCounts(state: Pick<SequenceState, "pool">, series: Series, steadyTime: number): PoolCounts {
  let released = series.gaps;
  let reserved = 0;
  if (series.pooled === 0) return { released, reserved };
  for (const range of state.pool(series).ranges) {
    if (range.freeAt <= steadyTime) released += countSlots(range);
    else reserved += sizeOf(range);
  }
  return { released, reserved };
}

/** Which released numbers of a series are not drawn again. */
export interface ReuseLimits {
  /** Counters up to this one (sequence/definition-checks/uniqueness.ts and date-order.ts). */
  readonly floor: number;
  /** Numbers dated in these closed periods. */
  readonly closings: readonly Closing[];
  /** The series' period. */
  readonly days: Days;
}

/** No limits: every released number may be reused. */
export const NO_REUSE_LIMITS: ReuseLimits = {
  floor: NO_FLOOR,
  closings: [],
  days: { first: 0, last: 0 },
};

/** The opposite of NO_REUSE_LIMITS: no released number may be reused. */
export const NO_REUSE: ReuseLimits = { ...NO_REUSE_LIMITS, floor: Number.POSITIVE_INFINITY };

/** @param date any day of the series' period */
export function reuseLimits(
  { definition, template, ledger, closings }: Sequence,
  { current }: Pick<Series, "current">,
  date: CivilDate,
): ReuseLimits {
  const days = { first: periodStartDays(date, definition), last: periodEndDays(date, definition) };
  const { ranges } = definition;
  // Released numbers stay gaps once the counter has left their range.
  const left = ranges.length === 0 ? NO_FLOOR : (rangeHolding(ranges, current)?.start ?? current + 1) - 1;
  // An earlier format may have released counter 0, for which A..Z has no text.
  const floor = Math.max(reuseFloor(ledger, days.first), left, firstWritable(template.counter) - 1);
  return { floor, closings, days };
}

/**
 * Whether a released number's date is in a closed period.
 * @param day undefined if an old level didn't store the date; any closed day in the series' period then counts
 */
export function isClosedDay({ closings, days }: ReuseLimits, day: number | undefined): boolean {
  return closings.length > 0 && closingIn(closings, day === undefined ? days : { first: day, last: day }) !== undefined;
}

/**
 * Whether `isClosedDay` gives the same answers for both. Comparing by identity works because closings are immutable.
 */
function closeSameDays(a: Pick<ReuseLimits, "closings" | "days">, b: ReuseLimits): boolean {
  return a.closings === b.closings && a.days.first === b.days.first && a.days.last === b.days.last;
}
