import { daysFromCivil, parseCivilDate } from "./civil-date.js";
import type { Definition } from "./definition.js";
import { templateOf } from "./definition-template.js";
import { fiscalYear, periodEndDays } from "./period.js";
import { localDate } from "./time-zone.js";

/** A month is enough time to set a zone, or to get the next range from an authority. */
const DAYS_BEFORE = 31;

/**
 * Warns if `validUntil` is near or past; otherwise "".
 * @param time ms since the epoch
 */
export function expiryWarning({ prefix, validUntil, isActive, zoneTransitions }: Definition, time: number): string {
  const last = validUntil === "" || !isActive ? undefined : parseCivilDate(validUntil);
  if (last === undefined) return "";
  const days = daysFromCivil(last) - daysFromCivil(localDate(time, zoneTransitions));
  if (days >= DAYS_BEFORE) return "";
  const took = days < 0 ? "took documents" : "takes documents";
  return `${prefix} ${took} until ${validUntil} only: have its next range ready, or change valid_until`;
}

/**
 * Warns when a year is about to end in the default time zone; otherwise "". Elsewhere the year begins hours earlier or
 * later, and documents of those hours would get numbers of the wrong year.
 * @param time ms since the epoch
 */
export function zoneWarning(definition: Definition, time: number): string {
  const { prefix, timeZone, hasChosenZone, resetRule, zoneTransitions } = definition;
  if (hasChosenZone || timeZone !== "UTC") return "";
  if (resetRule === "never" && templateOf(definition).dateTokens.size === 0) return "";
  const today = localDate(time, zoneTransitions);
  const yearly = { ...definition, resetRule: "yearly" } as const;
  if (periodEndDays(today, yearly) - daysFromCivil(today) >= DAYS_BEFORE) return "";
  const year = fiscalYear(today, definition);
  return `${prefix} ends its year ${year} at midnight in UTC, which is only the default: set time_zone to the one that your books use, or to UTC if you mean it`;
}

/** A warning about the definition for administrators, or "". */
export function definitionWarning(definition: Definition, time: number): string {
  return [zoneWarning(definition, time), expiryWarning(definition, time)].filter((text) => text !== "").join("; ");
}
