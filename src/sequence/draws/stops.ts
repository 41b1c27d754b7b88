import { type CivilDate, daysFromCivil, formatCivilDate } from "../definition/civil-date.js";
import { dayText } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import { lastValidDay } from "../definition/warnings.js";
import type { Series } from "../state/series.js";
import type { Standing } from "./next-draw.js";
import { awaitedDay, lastCoveredDay } from "./ranges.js";
import { rangeUse, WARNING_SHARE } from "./remaining.js";
import { backdatingRefusal } from "./select-series.js";

// Finds the limits that will soon stop a sequence's draws: it runs out of numbers, or its validity ends. The alerts
// FolioNumbersRunOut and FolioValidityEnds have the same two thresholds.

const USED_SHARE_MAX = 1 - WARNING_SHARE;
const WARNING_DAYS = 14;

/** Something that ends a sequence's draws, however far away it is. */
export type Limit = RangeLimit | ValidityLimit;

export interface RangeLimit {
  readonly kind: "range";
  /**
   * - maximum: the definition's maximum.
   * - format: the profile's number format.
   * - belowStart: the counter is below its granted range, and an operator must reset it.
   * - tooEarly: the next granted range isn't valid yet.
   */
  readonly cause: "maximum" | "format" | "belowStart" | "tooEarly";
  /** With tooEarly: that range's first valid day. */
  readonly awaitedDay?: string;
  readonly definition: Definition;
  /** The counter's period, if that is in the future; "" for the current period. */
  readonly laterPeriod: string;
  /** "" if the sequence has no scope, or if the limit applies to scope values that haven't drawn yet. */
  readonly scopeKey: string;
  readonly left: number;
  readonly usedShare: number;
  /** Where the counter will stand once it has skipped what a restore or an unfinished import requires. */
  readonly reach: number;
}

export interface ValidityLimit {
  readonly kind: "validity";
  readonly definition: Definition;
  /** YYYY-MM-DD. */
  readonly lastDay: string;
  /** 0 on the last day, and negative after it. */
  readonly daysLeft: number;
}

/** A chronological series has a number with a future date, and rejects all earlier dates. */
export interface FutureDateLimit {
  readonly kind: "future_date";
  readonly definition: Definition;
  readonly scopeKey: string;
  /** YYYY-MM-DD. */
  readonly date: string;
}

/** Anything that stops draws. Only a `Limit` has a metric. */
export type Stop = Limit | FutureDateLimit;

/**
 * Whether the sequence is in use and has any limit. It only needs the definition, so scans use it as a cheap filter.
 */
export function mayStop(definition: Definition, today: CivilDate): boolean {
  const { isActive, tenantRequired, profile, start, step, ranges } = definition;
  // A shared sequence with `tenantRequired` never draws itself: only its tenants' copies do.
  if (!isActive || tenantRequired) return false;
  if (definition.chronological) return true;
  // Without ranges, `rangeUse` ignores the time, so the calls below can pass 0.
  if (ranges.length > 0) return true;
  if (lastValidDay(definition) !== undefined || rangeUse(definition, start - step, 0) !== undefined) return true;
  if (profile === "") return false;
  // A profile may limit the number's length, and a long site name then leaves fewer digits for the counter.
  if (templateOf(definition).scopeFields.size > 0) return true;
  return rangeUse(definition, start - step, 0, { date: today, scope: EMPTY_SCOPE }) !== undefined;
}

/** The limit on how many more numbers a series can draw; undefined if it has none. */
export function rangeLimit(
  definition: Definition,
  { use, reach, nextCounter, series: stored }: Standing,
  series: Pick<RangeLimit, "laterPeriod" | "scopeKey">,
  time: number,
): RangeLimit | undefined {
  if (use === undefined) return undefined;
  // Don't report a sequence that has never drawn and is just waiting for its first range to become valid.
  const day = stored === undefined || nextCounter === undefined ? undefined : awaitedDay(definition, nextCounter, time);
  if (day !== undefined) {
    return { kind: "range", cause: "tooEarly", awaitedDay: day, definition, ...series, left: 0, usedShare: 1, reach };
  }
  if (stored !== undefined && use.untilNextRange !== undefined) {
    const { day, left, usedShare } = use.untilNextRange;
    return { kind: "range", cause: "tooEarly", awaitedDay: day, definition, ...series, left, usedShare, reach };
  }
  const isBelow = definition.profile === "granted" && reach + definition.step < definition.start;
  const cause = !use.isLimitedByProfile ? "maximum" : isBelow ? "belowStart" : "format";
  return { kind: "range", cause, definition, ...series, left: use.left, usedShare: use.usedShare, reach };
}

/** The last day on which the sequence can draw; undefined if it has none. */
export function validityLimit(
  definition: Definition,
  { reach }: Standing,
  today: CivilDate,
): ValidityLimit | undefined {
  const last = definition.ranges.length === 0 ? lastValidDay(definition) : lastCoveredDay(definition, reach + 1, today);
  if (last === undefined) return undefined;
  const daysLeft = daysFromCivil(last) - daysFromCivil(today);
  return { kind: "validity", definition, lastDay: formatCivilDate(last), daysLeft };
}

/** @param series the one that today's draws use */
export function futureDateLimit(
  definition: Definition,
  series: Series | undefined,
  today: CivilDate,
): FutureDateLimit | undefined {
  if (series?.lastDay === undefined || !backdatingRefusal(definition, series, daysFromCivil(today))) return undefined;
  return { kind: "future_date", definition, scopeKey: series.scopeKey, date: dayText(series.lastDay) };
}

export function isNear(limit: Limit): boolean {
  return limit.kind === "range" ? limit.usedShare >= USED_SHARE_MAX : limit.daysLeft <= WARNING_DAYS;
}

/** Orders stops of all kinds: 1 or more if draws have stopped, 0 where the warning begins, and less before that. */
export function urgency(limit: Stop): number {
  if (limit.kind === "future_date") return 1;
  if (limit.kind === "validity") return (WARNING_DAYS - limit.daysLeft) / (WARNING_DAYS + 1);
  return limit.left === 0 ? 1 : (limit.usedShare - USED_SHARE_MAX) / WARNING_SHARE;
}
