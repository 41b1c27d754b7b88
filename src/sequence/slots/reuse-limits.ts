import type { CivilDate } from "../definition/civil-date.js";
import { type Closing, closingIn, type Days } from "../definition/closed-periods.js";
import { periodEndDays, periodStartDays } from "../definition/period.js";
import { reuseFloor, type Sequence } from "../state/ledger.js";
import { NO_FLOOR } from "../state/series.js";

/** From this level on, the pool knows its numbers' dates, and those of closed periods are not reused. */
const CLOSED_NUMBERS_LEVEL = 6;

/** Which released numbers of a series are not drawn again. */
export interface ReuseLimits {
  /** Counters up to this one (sequence/definition-checks/uniqueness.ts). */
  readonly floor: number;
  /** Numbers dated in these closed periods. */
  readonly closings: readonly Closing[];
  /** The series' period. */
  readonly days: Days;
  readonly level: number;
}

export const NO_REUSE_LIMITS: ReuseLimits = { floor: NO_FLOOR, closings: [], days: { first: 0, last: 0 }, level: 0 };

/** @param date any day of the series' period */
export function reuseLimits({ definition, ledger, closings }: Sequence, date: CivilDate, level: number): ReuseLimits {
  const days = { first: periodStartDays(date, definition), last: periodEndDays(date, definition) };
  const floor = reuseFloor(ledger, days.first);
  return { floor, closings: level < CLOSED_NUMBERS_LEVEL ? NO_REUSE_LIMITS.closings : closings, days, level };
}

/** @param day undefined: pooled at an earlier level, so it may be any day of the series' period */
export function isClosedDay({ closings, days }: ReuseLimits, day: number | undefined): boolean {
  return closings.length > 0 && closingIn(closings, day === undefined ? days : { first: day, last: day }) !== undefined;
}

/** Whether `isClosedDay` answers alike for both. Closings are replaced, never changed in place. */
export function closeSameDays(one: Pick<ReuseLimits, "closings" | "days">, other: ReuseLimits): boolean {
  return one.closings === other.closings && one.days.first === other.days.first && one.days.last === other.days.last;
}

/** The document date to store in the pool at this level. */
export function pooledDay(day: number | undefined, level: number): number | undefined {
  return level < CLOSED_NUMBERS_LEVEL ? undefined : day;
}
