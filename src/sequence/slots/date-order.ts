import type { CommandContext } from "../apply-context.js";
import { type CivilDate, daysFromCivil } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { BEFORE_ALL_DAYS, type Sequence } from "../state/ledger.js";
import { type DayCount, NO_DAYS, type NumberRange, type Series } from "../state/series.js";
import type { PoolRange } from "../state/slot-mark.js";
import { sizeOf, within } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { putIntoPool, type Reuse, type ReuseLimits, reuseLimits } from "./pool.js";
import { markSlots, runFrom, stretchesOf } from "./slots.js";

// Keeps the numbers of a chronological series in the order of their dates. The series rejects dates before `lastDay`,
// and counts the numbers of its latest dates in `recentDays`. So `lastDay` can go back when a date loses its numbers,
// and a draw can tell which released numbers fit its date. Days are counted from 1970-01-01.

/** How many of its latest document dates a chronological series counts the numbers of. */
const RECENT_DAYS_MAX = 62;

type Moment = Pick<CommandContext, "steadyTime">;

interface PlannedDraw {
  readonly sequence: Sequence;
  readonly place: { readonly day: number };
  readonly reuse: Reuse | undefined;
  readonly fresh: NumberRange | undefined;
}

/**
 * Prepares a chronological series for a draw, before any of its numbers change.
 * @returns the counter above which no number is dated before the draw; undefined if the series doesn't keep that
 */
export function beginDatedDraw(
  state: SequenceState,
  series: Series,
  { sequence, place: { day }, reuse, fresh }: PlannedDraw,
  now: Moment,
): number | undefined {
  if (!sequence.definition.chronological) return undefined;
  // Most draws add new numbers to the latest date, and needn't scan the pool.
  if (day !== series.lastDay || reuse !== undefined) forgetExpired(state, series, now);
  const first = reuse?.ranges[0]?.first ?? fresh?.first ?? 0;
  return Math.min(first - 1, orderFloor(state, series, day, now.steadyTime));
}

/**
 * Records the document date of a draw.
 * @param highestBefore the result of `beginDatedDraw`
 */
export function recordDay(
  series: Series,
  { chronological }: Definition,
  day: number,
  count: number,
  highestBefore: number | undefined,
): void {
  if (!chronological) {
    series.recentDays = NO_DAYS;
    series.lastDay = day;
    return;
  }
  if (series.recentDays.length === 0) {
    const isFirst = series.issued === count;
    series.recentDays = [{ day: series.lastDay ?? (isFirst ? BEFORE_ALL_DAYS : day), count: 0, highestBefore }];
  }
  recountDay(series, day, count);
  if (highestBefore === undefined) return;
  // The bound holds for earlier days too. It lowers theirs if the draw took their last numbers, or began a new epoch.
  const isLowered = (known: DayCount) =>
    highestBefore < (known.highestBefore ?? (known.day === BEFORE_ALL_DAYS ? -1 : Number.POSITIVE_INFINITY));
  if (!series.recentDays.some(isLowered)) return;
  series.recentDays = series.recentDays.map((known) => (isLowered(known) ? { ...known, highestBefore } : known));
}

/**
 * Changes how many numbers are dated on a day, and moves `lastDay` to the latest that has any. The first entry of
 * `recentDays` is a lower bound for all older numbers, so it is never recounted.
 */
export function recountDay(series: Series, day: number, change: number, voidChange = 0): void {
  const { recentDays } = series;
  if (day <= (recentDays[0]?.day ?? day)) return;
  // Every draw runs this, nearly always for the latest date, so search from the end.
  const place = recentDays.findLastIndex((other) => other.day < day) + 1;
  const known = recentDays[place]?.day === day ? recentDays[place] : undefined;
  const count = Math.max(0, (known?.count ?? 0) + change);
  const voids = Math.max(0, (known?.voids ?? 0) + voidChange);
  const recounted =
    count + voids > 0 ? [{ day, count, voids: voids || undefined, highestBefore: known?.highestBefore }] : [];
  const days = recentDays.toSpliced(place, known === undefined ? 0 : 1, ...recounted);
  if (days.length > RECENT_DAYS_MAX + 1) days.shift();
  series.recentDays = days;
  series.lastDay = days.at(-1)?.day;
}

/**
 * The counter above which `recentDays` has counted every number. Lower ones may be imported, or from before the
 * sequence became chronological, and subtracting them would then hide another number of the same date.
 */
export function countedAbove({ recentDays: [earliest] }: Series): number {
  return earliest?.highestBefore ?? (earliest?.day === BEFORE_ALL_DAYS ? -1 : Number.POSITIVE_INFINITY);
}

/** Notes that a number was corrected to this day, so that no draw for a later day reuses a number below it. */
export function noteEarlierNumber(series: Series, counter: number, day: number): void {
  const isPassed = (known: DayCount) => known.day > day && (known.highestBefore ?? counter) < counter;
  series.recentDays = series.recentDays.map((known) =>
    isPassed(known) ? { ...known, highestBefore: counter } : known,
  );
}

/**
 * Lowers `lastDay` to today when the series' last number loses its future date. This is the fallback for a series
 * without `recentDays`: the dates of its other numbers are unknown, so today is the best available bound.
 */
export function limitLastDay(series: Series, counter: number, today: number): void {
  const isLast = series.recentDays.length === 0 && counter === series.run?.last;
  if (isLast && series.lastDay !== undefined) series.lastDay = Math.min(series.lastDay, today);
}

/** The expired reservations that `recentDays` still counts, because no command runs when a reservation expires. */
function countedExpired(state: SequenceState, series: Series, { steadyTime }: Moment): readonly PoolRange[] {
  if (series.pooled === 0 || series.recentDays.length === 0) return [];
  const counted = { first: countedAbove(series) + 1, last: Number.MAX_SAFE_INTEGER };
  const expired: PoolRange[] = [];
  for (const range of state.pool(series).ranges) {
    const { step, freeAt, stays, day } = range;
    const part = freeAt > 0 && freeAt <= steadyTime ? within(range, counted) : undefined;
    if (part !== undefined) expired.push({ first: part.first, last: part.last, step, freeAt, stays, day });
  }
  return expired;
}

/** Recounts each day once, because every backdated draw does this, and thousands of reservations may have expired. */
function subtract(series: Series, ranges: readonly PoolRange[]): void {
  const counts = new Map<number, number>();
  for (const range of ranges) {
    if (range.day !== undefined) counts.set(range.day, (counts.get(range.day) ?? 0) + sizeOf(range));
  }
  for (const [day, count] of counts) recountDay(series, day, -count);
}

/** A copy of the series whose `lastDay` ignores expired reservations. Changes nothing. */
export function withoutExpired(state: SequenceState, series: Series | undefined, now: Moment): Series | undefined {
  if (series === undefined) return undefined;
  const copy = { ...series };
  subtract(copy, countedExpired(state, series, now));
  return copy;
}

/** Stops counting expired reservations. Their `freeAt` becomes 0, so that nothing subtracts them again. */
export function forgetExpired(state: SequenceState, series: Series, now: Moment): void {
  const expired = countedExpired(state, series, now);
  subtract(series, expired);
  for (const range of expired) {
    putIntoPool(state, series, { ...range, freeAt: 0 });
    for (const { mark, ...slots } of [...stretchesOf(state, series, range)]) {
      if (mark !== undefined) markSlots(state, series, { ...mark, ...slots, freeAt: 0 });
    }
  }
}

/**
 * The counter above which a draw for this day may reuse numbers, because none of those in use or void is dated earlier.
 *
 * Say 1 and 2 are dated Monday, and 3 to 6 Tuesday, and 1, 3, 5 and 6 are released. A draw for Tuesday may get anything
 * above 2, so it gets 3. A draw for Wednesday must stay above 4, so it gets 5.
 */
function orderFloor(state: SequenceState, series: Series, day: number, steadyTime: number): number {
  const known = series.recentDays.find((other) => other.day === day)?.highestBefore ?? Number.POSITIVE_INFINITY;
  return Math.min(known, firstOfReleasedEnd(state, series, steadyTime) - 1);
}

/** The lowest counter from which on all of the series' numbers are reusable; Infinity if its last one isn't. */
function firstOfReleasedEnd(state: SequenceState, series: Series, steadyTime: number): number {
  let first = Number.POSITIVE_INFINITY;
  if (series.pooled === 0) return first;
  const { ranges } = state.pool(series);
  for (let place = ranges.length - 1; place >= 0; place--) {
    const range = ranges[place] as PoolRange;
    if (range.stays || range.freeAt > steadyTime || slotAfter(state, series, range.last) < first) break;
    first = range.first;
  }
  return first;
}

/** The next counter that was drawn or imported; Infinity if there is none. */
function slotAfter(state: SequenceState, series: Series, counter: number): number {
  const run = runFrom(state, series, counter + 1);
  if (run === undefined) return Number.POSITIVE_INFINITY;
  return run.first > counter ? run.first : counter + run.step - ((counter - run.first) % run.step);
}

/** Adds the order of dates to the limits on reuse, if the sequence is chronological. */
export function limitsInOrder(
  state: SequenceState,
  { definition }: Sequence,
  series: Series,
  limits: ReuseLimits,
  { day, steadyTime }: { readonly day: number; readonly steadyTime: number },
): ReuseLimits {
  if (!definition.chronological || definition.gapPolicy !== "reuse") return limits;
  return { ...limits, floor: Math.max(limits.floor, orderFloor(state, series, day, steadyTime)) };
}

/** Which released numbers a draw for this date doesn't get. */
export function limitsOfDraw(
  state: SequenceState,
  sequence: Sequence,
  series: Series,
  date: CivilDate,
  { steadyTime }: Moment,
): ReuseLimits {
  const limits = reuseLimits(sequence, series, date);
  return limitsInOrder(state, sequence, series, limits, { day: daysFromCivil(date), steadyTime });
}
