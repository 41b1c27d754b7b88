import { daysFromCivil, parseCivilDate } from "./civil-date.js";
import type { Definition } from "./definition.js";
import { localDate } from "./time-zone.js";
import { zoneDoubt } from "./zone-warning.js";

/** The next range of an authority takes some time to get. */
const DAYS_BEFORE = 31;

/**
 * The last day that documents may have is near, or over. A sentence; "": there is nothing to say.
 * @param time ms since the epoch
 */
export function validityEnd({ prefix, validUntil, isActive, zoneTransitions }: Definition, time: number): string {
  const last = validUntil === "" || !isActive ? undefined : parseCivilDate(validUntil);
  if (last === undefined) return "";
  const days = daysFromCivil(last) - daysFromCivil(localDate(time, zoneTransitions));
  if (days >= DAYS_BEFORE) return "";
  const took = days < 0 ? "took documents" : "takes documents";
  return `${prefix} ${took} until ${validUntil} only: have its next range ready, or change valid_until`;
}

/** What an administrator should see to, in a sentence; "": nothing. */
export function definitionWarning(definition: Definition, time: number): string {
  return [zoneDoubt(definition, time), validityEnd(definition, time)].filter((text) => text !== "").join("; ");
}
