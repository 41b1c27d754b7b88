import type { Definition, NumberingScope } from "../definition/definition.js";
import { type FiscalStart, isCalendarYear, type PeriodRule } from "../definition/period.js";
import {
  type DateToken,
  EMPTY_SCOPE,
  type ScopeField,
  type ScopeValues,
  type Template,
} from "../definition/template/template.js";

/**
 * What tells the series of a sequence apart: the period by the reset rule, and the value of what
 * the numbering scope names. A template must show both, or two series would write the same number.
 */
type Identity = PeriodRule & Pick<Definition, "scope">;

const SCOPE_FIELDS: Readonly<Record<Exclude<NumberingScope, "global">, ScopeField>> = {
  site: "site",
  partition: "partition",
  document_type: "documentType",
};
const SCOPE_TOKENS: Readonly<Record<ScopeField, string>> = {
  site: "{SITE}",
  partition: "{PARTITION}",
  documentType: "{TYPE}",
};

/** The values that choose the series: one, or none. */
export function seriesFields(scope: NumberingScope): readonly ScopeField[] {
  return scope === "global" ? [] : [SCOPE_FIELDS[scope]];
}

/** "" or what and which: "site=HQ". A site and a partition of one name are different series. */
export function scopeKeyOf(scope: NumberingScope, values: ScopeValues): string {
  return scope === "global" ? "" : `${scope}=${values[SCOPE_FIELDS[scope]]}`;
}

/** The values that choose that series under the numbering scope; undefined if they never do. */
export function scopeValuesOf(scope: NumberingScope, scopeKey: string): ScopeValues | undefined {
  if (scope === "global") return scopeKey === "" ? EMPTY_SCOPE : undefined;
  const what = `${scope}=`;
  if (!scopeKey.startsWith(what)) return undefined;
  return { ...EMPTY_SCOPE, [SCOPE_FIELDS[scope]]: scopeKey.slice(what.length) };
}

/** Two definitions with equal texts count in the same series. */
export function identityText(identity: Identity): string {
  return `${ruleText(identity)}, ${identity.scope}`;
}

function ruleText(rule: PeriodRule): string {
  if (rule.resetRule !== "yearly") return rule.resetRule;
  const { datedYears = 0 } = rule;
  return `yearly from ${firstOfFiscalYears(rule)}${datedYears === 0 ? "" : `, dated up to ${datedYears}`}`;
}

export function firstOfFiscalYears({ fiscalYearStart, fiscalYearStartDay }: FiscalStart): string {
  return `${fiscalYearStart}-${fiscalYearStartDay}`;
}

/** Why the template cannot tell the series apart, in a sentence; undefined if it can. */
export function seriesProblem(identity: Identity, template: Template): string | undefined {
  if (!showsPeriod(identity, template.dateTokens)) {
    return `the template cannot tell ${periodsOf(identity)} apart: it needs ${neededFor(identity)}`;
  }
  if (identity.scope === "global") return undefined;
  const field = SCOPE_FIELDS[identity.scope];
  if (!template.scopeFields.has(field)) {
    return `the template cannot tell the series of one ${identity.scope} from those of another: it needs ${SCOPE_TOKENS[field]}`;
  }
  return undefined;
}

const FISCAL_TOKENS: readonly DateToken[] = ["FY", "FYYY", "FYSTART", "FYSTARTYY"];

/** It writes a year that begins when the definition says. */
export function isFiscal(token: DateToken): boolean {
  return FISCAL_TOKENS.includes(token);
}

/**
 * Whether the date tokens determine the period. {YY} is as good as {YYYY}, because dates of a
 * template with {YY} are held to one hundred years (sequence/definition/template/date-tokens.ts), and so are all years of two digits.
 * {WW} needs the year of the week: a calendar year can have two weeks 1.
 */
function showsPeriod(rule: PeriodRule, tokens: ReadonlySet<DateToken>): boolean {
  const month = tokens.has("MM");
  const year = showsYear(rule, tokens);
  const day = year && (tokens.has("DOY") || (month && tokens.has("DD")));
  switch (rule.resetRule) {
    case "never":
      return true;
    case "yearly":
      return hasAny(tokens, FISCAL_TOKENS) || day || (year && (isCalendarYear(rule) || (month && beginsMonth(rule))));
    case "quarterly":
      return day || (year && month) || (tokens.has("Q") && (year || showsQuarters(rule, tokens)));
    case "monthly":
      return day || (year && month);
    case "weekly":
      return day || (hasAny(tokens, ["IYYY", "IY"]) && tokens.has("WW"));
    case "daily":
      return day;
  }
}

/** The calendar year. */
function showsYear(rule: PeriodRule, tokens: ReadonlySet<DateToken>): boolean {
  if (hasAny(tokens, ["YYYY", "YY", "BBBB", "BB"])) return true;
  if (tokens.has("G") && hasAny(tokens, ["E", "EE"])) return true;
  if (!hasAny(tokens, FISCAL_TOKENS)) return false;
  if (isCalendarYear(rule)) return true;
  return tokens.has("MM") && (beginsMonth(rule) || (tokens.has("DD") && isSteady(rule)));
}

/** By the fiscal year: each of its quarters has one name then. */
function showsQuarters(rule: FiscalStart, tokens: ReadonlySet<DateToken>): boolean {
  return hasAny(tokens, FISCAL_TOKENS) && beginsMonth(rule) && rule.fiscalYearStart % 3 === 1;
}

function hasAny(tokens: ReadonlySet<DateToken>, names: readonly DateToken[]): boolean {
  return names.some((name) => tokens.has(name));
}

function beginsMonth({ fiscalYearStartDay }: FiscalStart): boolean {
  return fiscalYearStartDay === 1;
}

/** The last of February is another day in leap years: between two such days lie two 28 Februaries, or none. */
function isSteady({ fiscalYearStart, fiscalYearStartDay }: FiscalStart): boolean {
  return fiscalYearStart !== 2 || fiscalYearStartDay <= 28;
}

function periodsOf(rule: PeriodRule): string {
  switch (rule.resetRule) {
    case "yearly":
      return isCalendarYear(rule) ? "years" : "fiscal years";
    case "quarterly":
      return "quarters";
    case "monthly":
      return "months";
    case "weekly":
      return "weeks";
    default:
      return "days";
  }
}

function neededFor(rule: PeriodRule): string {
  switch (rule.resetRule) {
    case "yearly":
      if (isCalendarYear(rule)) return "{YYYY}, {YY} or {FY}";
      return rule.fiscalYearStartDay === 1 ? "{FY}, or {YYYY} and {MM}" : "{FY}, or {YYYY}, {MM} and {DD}";
    case "quarterly":
      return "{YYYY} and {Q}, or {YYYY} and {MM}";
    case "monthly":
      return "{YYYY} and {MM}";
    case "weekly":
      return "{IYYY} and {WW}, or {YYYY}, {MM} and {DD}";
    default:
      return "{YYYY}, {MM} and {DD}, or {YYYY} and {DOY}";
  }
}
