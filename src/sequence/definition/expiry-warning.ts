import { daysFromCivil, parseCivilDate } from "./civil-date.js";
import type { Definition } from "./definition.js";
import { localDate } from "./time-zone.js";
import { zoneWarning } from "./zone-warning.js";

/** Getting the next range from an authority takes time. */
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

/** A warning about the definition for administrators, or "". */
export function definitionWarning(definition: Definition, time: number): string {
  return [zoneWarning(definition, time), expiryWarning(definition, time)].filter((text) => text !== "").join("; ");
}
