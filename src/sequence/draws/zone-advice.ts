import { renderMessage } from "../../lib/messages.js";
import { daysFromCivil, formatCivilDate, parseCivilDate } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { localDate } from "../definition/time-zone.js";
import { MESSAGES } from "../messages.js";
import { describeLimit } from "./select-series.js";

/**
 * The error for a document date that misses a limit by one day, as it does if the caller is in another time zone than
 * the sequence; "" for any other date.
 * @param time ms since the epoch
 */
export function zoneAdvice(definition: Definition, documentDate: string, time: number): string {
  const { prefix, anyDate, daysAhead, daysBack, timeZone, zoneTransitions } = definition;
  const date = parseCivilDate(documentDate);
  if (date === undefined || anyDate) return "";
  const today = localDate(time, zoneTransitions);
  const ahead = daysFromCivil(date) - daysFromCivil(today);
  if (ahead !== daysAhead + 1 && ahead !== -daysBack - 1) return "";
  const limit = ahead > 0 ? describeLimit("daysAhead", daysAhead) : describeLimit("daysBack", daysBack);
  return (
    `the document date ${documentDate} is ${renderMessage(MESSAGES, limit)}: ` +
    `${prefix} uses the time zone ${timeZone}, where today is ${formatCivilDate(today)}. ` +
    `Correct the date, or change the sequence's time_zone or ${ahead > 0 ? "days_ahead" : "days_back"}`
  );
}
