import type { Message } from "../../lib/messages.js";
import {
  type CivilDate,
  daysFromCivil,
  formatCivilDate,
  isCivilDate,
  parseCivilDate,
} from "../definition/civil-date.js";
import { dayText } from "../definition/closed-periods.js";
import { DEFINITION_SETTINGS, type Definition } from "../definition/definition.js";
import { dayOfPeriod, periodOf } from "../definition/period.js";
import { isValidOn } from "../definition/ranges.js";
import { dateTextRefusal } from "../definition/template/date-tokens.js";
import type { ScopeField, ScopeValues, Template } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import { invalid, phrase, type Refused, refused, refusedWith } from "../refusal.js";
import type { Series } from "../state/series.js";
import { scopeKeyOf, scopeValuesOf } from "../state/series-identity.js";
import { isPrintable } from "../text.js";

/** Which series a draw is for. */
export interface DrawTarget {
  readonly date: CivilDate;
  /** The date in days since 1970-01-01. */
  readonly day: number;
  readonly period: string;
  readonly scopeKey: string;
}

const SCOPE_VALUE_LENGTH_MAX = 200;

/** @param time entry time, ms since the epoch */
export function resolveDrawTarget(
  definition: Definition,
  template: Template,
  draw: { readonly documentDate: string; readonly scope: ScopeValues },
  time: number,
): DrawTarget | Refused {
  const date = dateOf(definition, draw.documentDate, time);
  if (date === undefined) return invalid("documentDate", "invalidDate");
  const refusal = dateRefusal(definition, template, date) ?? scopeRefusal(template, draw.scope);
  if (refusal !== undefined) return refusal;
  return {
    date,
    day: daysFromCivil(date),
    period: periodOf(date, definition),
    scopeKey: scopeKeyOf(definition.scope, draw.scope),
  };
}

/** Rejects a document date far from today, which is usually a typo. Sequences for old documents can set `anyDate`. */
export function farDateRefusal(
  definition: Definition,
  documentDate: string,
  day: number,
  time: number,
): Refused | undefined {
  if (documentDate === "" || definition.anyDate) return undefined;
  const ahead = day - daysFromCivil(localDate(time, definition.zoneTransitions));
  const { daysAhead, daysBack } = definition;
  if (ahead <= daysAhead && ahead >= -daysBack) return undefined;
  const far = ahead > 0 ? describeLimit("daysAhead", daysAhead) : describeLimit("daysBack", daysBack);
  return invalid("documentDate", "farDate", { documentDate, far, prefix: definition.prefix });
}

/**
 * Rejects an import dated too far in the future, which is probably a typo. Imports may be dated any distance in the
 * past.
 */
export function futureRefusal(
  definition: Definition,
  documentDate: string,
  day: number,
  time: number,
): Refused | undefined {
  const isAhead = day > daysFromCivil(localDate(time, definition.zoneTransitions));
  return isAhead ? farDateRefusal(definition, documentDate, day, time) : undefined;
}

/** Rejects dates outside the sequence's validity, such as the days for which a range was granted. */
export function validityRefusal({ prefix, validFrom, validUntil }: Definition, date: CivilDate): Refused | undefined {
  if (validFrom === "" && validUntil === "") return undefined;
  const day = formatCivilDate(date);
  if (isValidOn({ validFrom, validUntil }, day)) return undefined;
  const id = validFrom === "" ? "validUntil" : validUntil === "" ? "validFrom" : "validBetween";
  return refused("CONFLICT", "documentDate", id, { prefix, validFrom, validUntil, day });
}

/**
 * Rejects a date before that of the series' last number, if the sequence is chronological. Before level 3,
 * a series didn't store that date, so the day of its last draw stands in for it.
 */
export function backdatingRefusal(
  definition: Definition,
  series: Pick<Series, "lastDay" | "lastGenerated"> | undefined,
  day: number,
): Refused | undefined {
  if (!definition.chronological || series?.lastGenerated === undefined) return undefined;
  const last = series.lastDay ?? daysFromCivil(localDate(series.lastGenerated, definition.zoneTransitions));
  if (day >= last) return undefined;
  const [date, lastDate] = [dayText(day), dayText(last)];
  return refused("CONFLICT", "documentDate", "notChronological", { prefix: definition.prefix, date, lastDate });
}

export function describeLimit(setting: "daysAhead" | "daysBack", days: number): Message {
  const isAhead = setting === "daysAhead";
  if (days === 0) return phrase(isAhead ? "afterToday" : "beforeToday");
  const counted = days === 1 ? phrase("oneDay") : phrase("days", { days });
  const span = days === DEFINITION_SETTINGS[setting].initial ? phrase(isAhead ? "aYear" : "tenYears") : counted;
  return phrase(isAhead ? "tooFarAhead" : "tooFarBack", { span });
}

/**
 * The document's date (YYYY-MM-DD), or today in the definition's time zone for ""; undefined if the text is not a date.
 */
export function dateOf(definition: Definition, documentDate: string, time: number): CivilDate | undefined {
  return documentDate === "" ? localDate(time, definition.zoneTransitions) : parseCivilDate(documentDate);
}

export function dateRefusal(definition: Definition, template: Template, date: CivilDate): Refused | undefined {
  if (!isCivilDate(date)) return refused("NOT_EXECUTED", "", "clockWrong", { year: date.year });
  const reason = dateTextRefusal(template.dateTokens, date, definition);
  return reason === undefined ? undefined : refusedWith("VALIDATION_ERROR", "documentDate", reason);
}

/**
 * Checks the scope values that the template shows, or those in `fields`: each must be present and must not contain its
 * delimiter.
 */
export function scopeRefusal(
  template: Template,
  scope: ScopeValues,
  fields: Iterable<ScopeField> = template.scopeFields,
): Refused | undefined {
  for (const field of fields) {
    const refusal = valueRefusal(template, field, scope[field]);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function valueRefusal(template: Template, field: ScopeField, value: string): Refused | undefined {
  const name = phrase(field);
  if (value === "") return invalid(field, "scopeMissing", { name });
  if (value.length > SCOPE_VALUE_LENGTH_MAX || !isPrintable(value)) {
    return invalid(field, "invalidScope", { name, max: SCOPE_VALUE_LENGTH_MAX });
  }
  const end = template.delimiters.find((delimiter) => delimiter.field === field && value.includes(delimiter.character));
  if (end === undefined) return undefined;
  return invalid(field, "scopeHasDelimiter", { name, character: end.character });
}

/** Whether the definition has a series with this period and scope. */
export function reaches(definition: Definition, period: string, scopeKey: string): boolean {
  const isPeriod =
    definition.resetRule === "never" ? period === "" : period !== "" && dayOfPeriod(period, definition) !== undefined;
  return isPeriod && scopeValuesOf(definition.scope, scopeKey) !== undefined;
}
