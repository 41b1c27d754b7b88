import type { CivilDate } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { rangeHolding } from "../definition/ranges.js";
import type { ScopeValues } from "../definition/template/template.js";
import { lastAllowedCounter, profiledMaximum } from "../definition-checks/profiles.js";
import { countUsable, todayOf } from "./ranges.js";

/** Once less than this share of its numbers is left, a sequence warns. */
export const WARNING_SHARE = 0.1;

/** How much of its range a counter has used. */
export interface RangeUse {
  /** Numbers that can still be drawn. */
  readonly left: number;
  readonly all: number;
  /** The share of all numbers that is used, 0 to 1. */
  readonly usedShare: number;
  readonly isEnding: boolean;
  /** The profile's rules end the range before the maximum does. */
  readonly isLimitedByProfile: boolean;
}

/** What a number's text depends on, besides its counter. */
export interface Appearance {
  readonly date: CivilDate;
  readonly scope: ScopeValues;
}

/**
 * How many numbers are left after `last`, and of how many. Every status, warning and metric gets its figures here.
 * @param time decides which ranges have expired, ms
 * @param appearance undefined if it is unknown: then only the profile's fixed maximum counts, and not its length
 * @param countReusable how many released numbers are drawn first; only called if there is a limit
 * @returns undefined if the counter has no limit
 */
export function rangeUse(
  definition: Definition,
  last: number,
  time: number,
  appearance?: Appearance,
  countReusable?: () => number,
): RangeUse | undefined {
  const { start, maximum, ranges } = definition;
  // With ranges, a draw moves up to the first range on its own.
  const passed = ranges.length === 0 ? last : Math.max(last, start - 1);
  const end =
    appearance === undefined
      ? Math.min(maximum, profiledMaximum(definition))
      : lastAllowedCounter(definition, passed, appearance);
  if (end === Number.MAX_SAFE_INTEGER) return undefined;
  const { fresh, total } = countUpTo(definition, last, end, time);
  const left = Math.max(0, fresh) + (countReusable?.() ?? 0);
  const all = Math.max(1, total);
  const usedShare = Math.max(0, (all - left) / all);
  return { left, all, usedShare, isEnding: left < all * WARNING_SHARE, isLimitedByProfile: end < maximum };
}

/** Ranges that are used up don't count towards the total, or a sequence with many would always seem to be ending. */
function countUpTo(definition: Definition, last: number, end: number, time: number) {
  const { start, step, ranges } = definition;
  if (ranges.length === 0)
    return { fresh: Math.floor((end - last) / step), total: Math.floor((end - start) / step) + 1 };
  const today = todayOf(definition, time);
  const from = (first: number) => countUsable(ranges, first, today) - countUsable(ranges, end + 1, today);
  return { fresh: from(last + 1), total: from(rangeHolding(ranges, last + 1)?.start ?? last + 1) };
}

/** How many numbers are left after a draw up to `last`, if few enough to warn; otherwise undefined. */
export function fewLeft(
  definition: Definition,
  last: number,
  time: number,
  appearance: Appearance,
): number | undefined {
  // Every draw asks. A format only runs out where the counter gains a digit, so most draws needn't try it.
  const mayOutgrow = definition.profile !== "" && last + 1 >= (1 - WARNING_SHARE) * 10 ** String(last).length;
  const use = rangeUse(definition, last, time, mayOutgrow ? appearance : undefined);
  return use?.isEnding === true ? use.left : undefined;
}
