import { parseCivilDate } from "../definition/civil-date.js";
import type { Definition, DefinitionChange } from "../definition/definition.js";
import {
  type GrantedRange,
  type GrantedRanges,
  RANGES_MAX,
  rangeHolding,
  rangesWith,
  SPAN_SETTINGS,
  spanOf,
} from "../definition/ranges.js";
import { invalid, type Refused, refused } from "../refusal.js";
import { lastIssued } from "../slots/fills.js";
import { NO_FLOOR, type Series } from "../state/series.js";
import type { SequenceState } from "../state/state.js";
import { snakeCase } from "../text.js";

/** Checks the ranges on their own. */
export function rangesRefusal(ranges: GrantedRanges): Refused | undefined {
  if (ranges.length > RANGES_MAX) return invalid("ranges", "tooManyRanges", { max: RANGES_MAX });
  let before: GrantedRange | undefined;
  for (const range of ranges) {
    const { start, maximum, validFrom, validUntil } = range;
    if (!Number.isSafeInteger(start) || !Number.isSafeInteger(maximum) || start < 0 || start > maximum) {
      return invalid("ranges", "rangeReversed", { start, maximum });
    }
    const areDays = [validFrom, validUntil].every((day) => day === "" || parseCivilDate(day) !== undefined);
    if (!areDays || (validUntil !== "" && validFrom > validUntil)) {
      return invalid("ranges", "invalidRangeDays", { start, maximum });
    }
    if (before !== undefined && start <= before.maximum) {
      return invalid("ranges", "rangesOverlap", { start, maximum, otherStart: before.start, other: before.maximum });
    }
    before = range;
  }
  return undefined;
}

/**
 * For a definition with granted ranges, sets `start`, `maximum`, `validFrom` and `validUntil` to the span of all
 * ranges. Rejects other values for those four, and any step, reset rule or scope that ranges don't support.
 * @param base the definition before the change. Its values for the four are accepted too, since callers often send back
 *   the definition that they read.
 */
export function withSpan(base: Definition, next: Definition, change: DefinitionChange): Definition | Refused {
  const span = spanOf(next.ranges);
  if (span === undefined) return next;
  const changed = SPAN_SETTINGS.find((name) => next[name] !== base[name] && next[name] !== span[name]);
  if (changed !== undefined) return invalid(changed, "setByRanges", { name: snakeCase(changed), prefix: next.prefix });
  const needed = { step: 1, resetRule: "never", scope: "global" } as const;
  const other = (["step", "resetRule", "scope"] as const).find((name) => next[name] !== needed[name]);
  if (other !== undefined) return invalid(change[other] === undefined ? "ranges" : other, "rangesNeedOneCounter");
  // The order of the fields matters, because definitions are compared as JSON.
  const ranges = next.ranges.map(({ start, maximum, validFrom, validUntil }) => ({
    start,
    maximum,
    validFrom,
    validUntil,
  }));
  return { ...next, ...span, ranges };
}

/**
 * Rejects a change that removes the range that the counter is in, unless that range is used up. Its remaining numbers
 * would otherwise be reported as never granted.
 */
export function rangeInUseRefusal(current: Definition, next: Definition, counter: number): Refused | undefined {
  if (next.ranges.length === 0 || rangeHolding(next.ranges, counter) !== undefined) return undefined;
  const inUse = rangeHolding(current.ranges.length === 0 ? [current] : current.ranges, counter);
  if (inUse === undefined) return undefined;
  const { start, maximum } = inUse;
  if (counter === maximum && rangesWith(next.ranges, { first: start, last: maximum }).length === 0) return undefined;
  return refused("CONFLICT", "ranges", "rangeInUse", { prefix: next.prefix, counter, start });
}

/**
 * If the counter hasn't moved since a restore skipped it forward, returns the highest number that is known to be
 * issued; otherwise undefined. New ranges needn't include such a counter. For example, a restore moves an unused
 * sequence to 20, and the operator then enters its lost first range again, which was 501 to 600.
 */
export function issuedBelowDistance(state: SequenceState, series: Series | undefined): number | undefined {
  if (series?.firstAfterRestore === undefined) return undefined;
  const { current, guard, listEnd, firstAfterRestore } = series;
  const issued = lastIssued(state, series);
  // A restore's reset raises the guard to the counter. An operator's forward reset doesn't.
  const isRestored = current === guard && current >= firstAfterRestore && current > issued;
  return isRestored ? Math.max(issued, listEnd?.counter ?? NO_FLOOR) : undefined;
}
