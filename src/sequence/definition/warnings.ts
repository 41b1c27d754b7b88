import { type CivilDate, civilFromDays, daysFromCivil, formatCivilDate, parseCivilDate } from "./civil-date.js";
import type { Definition } from "./definition.js";
import { templateOf } from "./definition-template.js";
import { fiscalYear, periodEndDays, periodOf } from "./period.js";
import { type GrantedRanges, hasExpired, ungrantedParts } from "./ranges.js";
import { referenceLimit } from "./reference-length.js";
import { checksOf } from "./template/template.js";
import { localDate } from "./time-zone.js";

/** A month is enough time to set a zone, or to get the next range from an authority. */
const DAYS_BEFORE = 31;

/** The last day for which the definition allows numbers, wherever its counter stands; undefined if there is none. */
export function lastValidDay({ validUntil }: Definition): CivilDate | undefined {
  return validUntil === "" ? undefined : parseCivilDate(validUntil);
}

/**
 * Warns if the last valid day is near or past; otherwise "".
 * @param time ms since the epoch
 */
export function expiryWarning(definition: Definition, time: number): string {
  const { prefix, isActive, ranges, zoneTransitions } = definition;
  const last = isActive ? lastValidDay(definition) : undefined;
  if (last === undefined) return "";
  const days = daysFromCivil(last) - daysFromCivil(localDate(time, zoneTransitions));
  if (days >= DAYS_BEFORE) return "";
  const verb = days < 0 ? "was" : "is";
  const remedy = ranges.length > 0 ? "add its next range" : "set up its next number range, or change valid_until";
  return `${prefix} ${verb} only valid until ${formatCivilDate(last)}: ${remedy}`;
}

/**
 * Warns if a change added a range that had already expired; otherwise "". Imports need such ranges, so only the response
 * to that change has this warning.
 * @param before the definition before the change, if there was one
 */
export function expiredRangeWarning(definition: Definition, before: Definition | undefined): string {
  const { prefix, ranges, timeZone, updatedAt, zoneTransitions } = definition;
  const today = formatCivilDate(localDate(updatedAt, zoneTransitions));
  const known = before === undefined ? [] : listOf(before);
  const knownEnds = new Map(known.map(({ start, validUntil }) => [start, validUntil]));
  const expired = ranges.filter((range) => hasExpired(range, today) && knownEnds.get(range.start) !== range.validUntil);
  const [first] = expired;
  if (first === undefined) return "";
  const others = expired.length > 1 ? `. In all, ${expired.length} of the new ranges have expired` : "";
  return `the range ${first.start} to ${first.maximum} of ${prefix} has already expired: its last valid day was ${first.validUntil} (${timeZone})${others}`;
}

/** The definition's granted ranges. If it lists none, its own start, maximum and valid dates form a single range. */
function listOf(definition: Definition): GrantedRanges {
  return definition.ranges.length > 0 ? definition.ranges : [definition];
}

/**
 * Warns if a change removes granted numbers that could still be drawn; otherwise "". A change replaces the whole list, so
 * an outdated file drops every range that was added since.
 * @param counter where the sequence's counter stands
 */
export function droppedRangeWarning(definition: Definition, before: Definition, counter: number): string {
  const today = formatCivilDate(localDate(definition.updatedAt, definition.zoneTransitions));
  const [dropped, ...others] = before.ranges
    .filter((range) => !hasExpired(range, today))
    .flatMap(({ start, maximum }) =>
      ungrantedParts(listOf(definition), { first: Math.max(start, counter + 1), last: maximum }),
    );
  if (dropped === undefined) return "";
  const more = others.length === 0 ? "" : `, and ${others.length} more ${others.length === 1 ? "range" : "ranges"}`;
  return `this change removes the unused numbers ${dropped.first} to ${dropped.last} from ${definition.prefix}${more}: if you still need them, list them in its ranges`;
}

/** Warns if a change granted numbers that the counter had already passed; otherwise "". */
export function passedRangeWarning({ prefix }: Definition, passed: readonly { first: number; last: number }[]): string {
  const [range, ...others] = passed;
  if (range === undefined) return "";
  const more = others.length === 0 ? "" : ` and ${others.length} more ${others.length === 1 ? "range" : "ranges"}`;
  return `the counter of ${prefix} has already passed ${range.first} to ${range.last}${more}: these numbers will never be drawn, and stay gaps unless you import them`;
}

/** Warns that a change of reset rule or scope keeps new counters from starting over; "" if it doesn't. */
export function floorWarning(definition: Definition, floor?: { counter: number; latestDay: number }): string {
  const { prefix, start } = definition;
  if (floor === undefined || floor.counter < start) return "";
  const period = periodOf(civilFromDays(floor.latestDay), definition);
  const until = period === "" ? "" : ` up to and including ${period}`;
  return `counters of ${prefix}${until} won't start at ${start}: they continue above ${floor.counter}, so that no number is issued twice`;
}

/** Says that a change moves the next number, or leaves none; "" if it does neither. */
export function movedWarning(
  { prefix }: Definition,
  moved?: { from: string; to?: string; refusal?: string | undefined },
): string {
  if (moved === undefined) return "";
  const { from, to, refusal = "none is left" } = moved;
  if (to === undefined) return `after this change, ${prefix} can't issue ${from} or any other new number: ${refusal}`;
  return `this change moves the next number of ${prefix} from ${from} to ${to}`;
}

/** Says what a change of reset rule or scope does to a counter that a reset has moved; "" if there is none. */
export function resetWarning(definition: Definition, reset?: { counter: number; lastDay: number }): string {
  const { prefix, start } = definition;
  if (reset === undefined || reset.counter < start) return "";
  const moved = `a counter of ${prefix} was reset and stands at ${reset.counter}`;
  const period = periodOf(civilFromDays(reset.lastDay), definition);
  const until = period === "" ? "" : ` up to and including ${period}`;
  return `${moved}, so new counters${until} continue from there unless you reset them`;
}

/** Whether the sequence uses UTC only because no zone was chosen, for it or for the cluster. */
export function hasDefaultZone({ timeZone, hasChosenZone }: Definition): boolean {
  return timeZone === "UTC" && !hasChosenZone;
}

/**
 * Warns when a year is about to end in the default time zone; otherwise "". Elsewhere the year begins hours earlier or
 * later, and documents of those hours would get numbers of the wrong year.
 * @param time ms since the epoch
 */
export function zoneWarning(definition: Definition, time: number): string {
  const { prefix, resetRule, zoneTransitions } = definition;
  if (!hasDefaultZone(definition)) return "";
  if (resetRule === "never" && templateOf(definition).dateTokens.size === 0) return "";
  const today = localDate(time, zoneTransitions);
  const yearly = { ...definition, resetRule: "yearly" } as const;
  if (periodEndDays(today, yearly) - daysFromCivil(today) >= DAYS_BEFORE) return "";
  const year = fiscalYear(today, definition);
  return `${prefix} has no time zone set, so its year ${year} ends at midnight UTC: set time_zone to your accounting time zone, or to UTC to silence this warning`;
}

/** Warns of a check that can't detect a typo in the counter, because it only covers the text before it; otherwise "". */
function checkWarning(definition: Definition): string {
  if (!definition.template.includes("{CHECK:")) return "";
  const { items } = templateOf(definition);
  const checks = checksOf(items);
  const counterIndex = items.findIndex(({ kind }) => kind === "counter");
  if (checks.some((check, index) => check === "rf" || (check !== undefined && index > counterIndex))) return "";
  const token = `{CHECK:${checks.find((check) => check !== undefined)}}`;
  return `${token} in the format of ${definition.prefix} only covers the text before it, and not the counter: move it after the counter, or use RF{CHECK:rf} for an ISO 11649 reference`;
}

/** Warns of a maximum that lets the counter outgrow its reference; otherwise "". */
function lengthWarning(definition: Definition): string {
  const { prefix, maximum } = definition;
  const limit = maximum === Number.MAX_SAFE_INTEGER ? undefined : referenceLimit(definition);
  if (limit === undefined || maximum <= limit.maximum) return "";
  return `counters above ${limit.maximum} make the numbers of ${prefix} too long for a reference with ${limit.token}, but its maximum is ${maximum}: lower it to ${limit.maximum}`;
}

/**
 * A warning about the definition for administrators, or "".
 * @param ofChange a warning about the change that led to it
 */
export function definitionWarning(definition: Definition, time: number, ofChange = ""): string {
  return [
    ofChange,
    zoneWarning(definition, time),
    expiryWarning(definition, time),
    checkWarning(definition),
    lengthWarning(definition),
  ]
    .filter((text) => text !== "")
    .join("; ");
}
