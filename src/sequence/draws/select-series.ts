import { highestOfOtherSpellings } from "../compat/spellings.js";
import {
  type CivilDate,
  civilFromDays,
  daysFromCivil,
  formatCivilDate,
  isCivilDate,
  parseCivilDate,
} from "../definition/civil-date.js";
import { DEFINITION_SETTINGS, type Definition } from "../definition/definition.js";
import { periodOf, periodStartDays } from "../definition/period.js";
import { dateTextProblem } from "../definition/template/date-tokens.js";
import type { ScopeField, ScopeValues, Template } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import type { Rules } from "../levels.js";
import { invalid, type Refused, refused } from "../rejection.js";
import type { Sequence } from "../state/ledger.js";
import { floorFor } from "../state/ledger.js";
import type { NormalForms } from "../state/normalize.js";
import type { Series } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { isPrintable } from "../text.js";

/** Which series a draw is for. */
export interface DrawPlace {
  readonly date: CivilDate;
  /** The date in days since 1970-01-01. */
  readonly day: number;
  readonly period: string;
  readonly scopeKey: string;
}

const SCOPE_VALUE_LENGTH_MAX = 200;

/** @param time entry time, ms since the epoch */
export function drawPlace(
  definition: Definition,
  template: Template,
  draw: { readonly documentDate: string; readonly scope: ScopeValues },
  time: number,
): DrawPlace | Refused {
  const date = dateOf(definition, draw.documentDate, time);
  if (date === undefined) return invalid("documentDate", "the document date must be a day that exists, as YYYY-MM-DD");
  const problem = dateProblem(definition, template, date) ?? scopeProblem(template, draw.scope);
  if (problem !== undefined) return problem;
  return {
    date,
    day: daysFromCivil(date),
    period: periodOf(date, definition),
    scopeKey: scopeKeyOf(definition.scope, draw.scope),
  };
}

/** The counter that new numbers of a series must stay above, because other series may have issued the same texts. */
export function seriesFloor(
  state: Pick<SequenceState, "series">,
  { definition, ledger }: Sequence,
  { place, scope, found }: { place: Pick<DrawPlace, "date" | "period">; scope: ScopeValues; found: Series | undefined },
  given: NormalForms & { readonly scope: ScopeValues },
  rules: Rules,
): number {
  return Math.max(
    floorFor(ledger, found, periodStartDays(place.date, definition)),
    highestOfOtherSpellings(state, { definition, place, scope, found }, given, rules),
  );
}

/**
 * Refuses dates far from today. Most are typos, and one such number affects every period up to it. Sequences for old
 * documents can allow any date.
 */
export function farDateProblem(
  definition: Definition,
  documentDate: string,
  day: number,
  time: number,
): Refused | undefined {
  if (documentDate === "" || definition.anyDate) return undefined;
  const ahead = day - daysFromCivil(localDate(time, definition.zoneTransitions));
  const { daysAhead, daysBack } = definition;
  if (ahead <= daysAhead && ahead >= -daysBack) return undefined;
  const far =
    ahead > 0 ? describeDistance(daysAhead, "a year", "ahead") : describeDistance(daysBack, "ten years", "back");
  return invalid(
    "documentDate",
    `the document date ${documentDate} is ${far}: correct it, or let the sequence ${definition.prefix} take any date`,
  );
}

/** Refuses dates outside the sequence's validity, such as the days for which a range was granted. */
export function validityProblem({ prefix, validFrom, validUntil }: Definition, date: CivilDate): Refused | undefined {
  if (validFrom === "" && validUntil === "") return undefined;
  const day = formatCivilDate(date);
  if (day >= validFrom && (validUntil === "" || day <= validUntil)) return undefined;
  const days = [validFrom && `from ${validFrom}`, validUntil && `until ${validUntil}`].filter((text) => text !== "");
  return refused("CONFLICT", "documentDate", `${prefix} is valid ${days.join(" ")}, and not on ${day}`);
}

/**
 * Refuses a date before the series' last one, if the sequence is chronological. For numbers from before `dateRules`, only
 * the day of the draw is known.
 */
export function backdatingProblem(
  definition: Definition,
  series: Pick<Series, "lastDay" | "lastGenerated"> | undefined,
  day: number,
): Refused | undefined {
  if (!definition.chronological || series?.lastGenerated === undefined) return undefined;
  const last = series.lastDay ?? daysFromCivil(localDate(series.lastGenerated, definition.zoneTransitions));
  if (day >= last) return undefined;
  const [date, lastDate] = [day, last].map((one) => formatCivilDate(civilFromDays(one)));
  return refused(
    "CONFLICT",
    "documentDate",
    `${definition.prefix} numbers documents in the order of their dates: ${date} is earlier than ${lastDate}, the date of its last number`,
  );
}

/** Refusals are journalled, so the default limits keep the wording they had before they were configurable. */
function describeDistance(days: number, initial: string, way: "ahead" | "back"): string {
  const isInitial = days === DEFINITION_SETTINGS[way === "ahead" ? "daysAhead" : "daysBack"].initial;
  if (days === 0) return way === "ahead" ? "later than today" : "earlier than today";
  return `more than ${isInitial ? initial : days === 1 ? "one day" : `${days} days`} ${way}`;
}

/**
 * The document's date (YYYY-MM-DD), or today in the definition's time zone for ""; undefined if the text is not a date.
 */
export function dateOf(definition: Definition, documentDate: string, time: number): CivilDate | undefined {
  return documentDate === "" ? localDate(time, definition.zoneTransitions) : parseCivilDate(documentDate);
}

export function dateProblem(definition: Definition, template: Template, date: CivilDate): Refused | undefined {
  if (!isCivilDate(date))
    return refused("NOT_EXECUTED", "", `the cluster's clock is wrong: it is in the year ${date.year}`);
  const problem = dateTextProblem(template.dateTokens, date, definition);
  return problem === undefined ? undefined : invalid("documentDate", problem);
}

/**
 * Checks the scope values that the template shows, or those in `fields`: each must be present and must not contain its
 * delimiter.
 */
export function scopeProblem(
  template: Template,
  scope: ScopeValues,
  fields: Iterable<ScopeField> = template.scopeFields,
): Refused | undefined {
  for (const field of fields) {
    const problem = valueProblem(template, field, scope[field]);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function valueProblem(template: Template, field: ScopeField, value: string): Refused | undefined {
  const name = field === "documentType" ? "the document type" : `the ${field}`;
  if (value === "") return invalid(field, `${name} is missing: the sequence is numbered or written by it`);
  if (value.length > SCOPE_VALUE_LENGTH_MAX || !isPrintable(value)) {
    return invalid(field, `${name} must be 1 to ${SCOPE_VALUE_LENGTH_MAX} printable characters`);
  }
  const end = template.delimiters.find((delimiter) => delimiter.field === field && value.includes(delimiter.character));
  if (end === undefined) return undefined;
  return invalid(field, `${name} must not contain "${end.character}", which ends it in the template`);
}
