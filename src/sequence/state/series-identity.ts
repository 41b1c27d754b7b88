import type { Message } from "../../lib/messages.js";
import type { Definition, NumberingScope } from "../definition/definition.js";
import { type FiscalStart, isCalendarYear, type PeriodRule } from "../definition/period.js";
import {
  type DateToken,
  EMPTY_SCOPE,
  type ScopeField,
  type ScopeValues,
  type Template,
} from "../definition/template/template.js";
import { phrase } from "../refusal.js";

/**
 * The settings that divide a sequence into series: the reset rule and the scope. A template must show both the period
 * and the scope's value, or two series would produce the same number.
 */
type Identity = PeriodRule & Pick<Definition, "scope">;

export const IDENTITY_SETTINGS = ["resetRule", "scope", "fiscalYearStart", "fiscalYearStartDay"] as const;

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

/** The fields that select the series: one or none. */
export function seriesFields(scope: NumberingScope): readonly ScopeField[] {
  return scope === "global" ? [] : [SCOPE_FIELDS[scope]];
}

/** "site=HQ", or "" if the scope is global. A site and a partition of the same name are different series. */
export function scopeKeyOf(scope: NumberingScope, values: ScopeValues): string {
  return scope === "global" ? "" : `${scope}=${values[SCOPE_FIELDS[scope]]}`;
}

/** The inverse of `scopeKeyOf`; undefined if the key belongs to another scope. */
export function scopeValuesOf(scope: NumberingScope, scopeKey: string): ScopeValues | undefined {
  if (scope === "global") return scopeKey === "" ? EMPTY_SCOPE : undefined;
  const keyStart = `${scope}=`;
  if (!scopeKey.startsWith(keyStart)) return undefined;
  return { ...EMPTY_SCOPE, [SCOPE_FIELDS[scope]]: scopeKey.slice(keyStart.length) };
}

/**
 * Describes how a definition divides its sequence into series. Two definitions divide it alike if these texts are
 * equal.
 */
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

/** Why the template cannot tell the series apart; undefined if it can. */
export function seriesRefusal(identity: Identity, template: Template): Message | undefined {
  if (!showsPeriod(identity, template.dateTokens)) return phrase(hiddenPeriod(identity));
  if (identity.scope === "global") return undefined;
  const field = SCOPE_FIELDS[identity.scope];
  if (!template.scopeFields.has(field)) {
    return phrase("hidesScope", { scope: identity.scope, token: SCOPE_TOKENS[field] });
  }
  return undefined;
}

const FISCAL_TOKENS: readonly DateToken[] = ["FY", "FYYY", "FYSTART", "FYSTARTYY"];

/** Whether the token depends on the start of the fiscal year. */
export function isFiscal(token: DateToken): boolean {
  return FISCAL_TOKENS.includes(token);
}

/**
 * Whether the date tokens determine the period. Two-digit years count as years, because such templates only accept
 * dates within one century (sequence/definition/template/date-tokens.ts). {WW} needs the ISO year, since a calendar
 * year can have two weeks numbered 1.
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

/** Whether the tokens determine the calendar year. */
function showsYear(rule: PeriodRule, tokens: ReadonlySet<DateToken>): boolean {
  if (hasAny(tokens, ["YYYY", "YY", "BBBB", "BB"])) return true;
  if (tokens.has("G") && hasAny(tokens, ["E", "EE"])) return true;
  if (!hasAny(tokens, FISCAL_TOKENS)) return false;
  if (isCalendarYear(rule)) return true;
  return tokens.has("MM") && (beginsMonth(rule) || (tokens.has("DD") && hasFixedStart(rule)));
}

/** Whether the fiscal year and {Q} determine the quarter. */
function showsQuarters(rule: FiscalStart, tokens: ReadonlySet<DateToken>): boolean {
  return hasAny(tokens, FISCAL_TOKENS) && beginsMonth(rule) && rule.fiscalYearStart % 3 === 1;
}

function hasAny(tokens: ReadonlySet<DateToken>, names: readonly DateToken[]): boolean {
  return names.some((name) => tokens.has(name));
}

function beginsMonth({ fiscalYearStartDay }: FiscalStart): boolean {
  return fiscalYearStartDay === 1;
}

/**
 * False if the fiscal year starts on the last of February, which moves in leap years: such a year can contain 28
 * February twice or not at all.
 */
function hasFixedStart({ fiscalYearStart, fiscalYearStartDay }: FiscalStart): boolean {
  return fiscalYearStart !== 2 || fiscalYearStartDay <= 28;
}

function hiddenPeriod(rule: PeriodRule) {
  const { resetRule } = rule;
  if (resetRule === "quarterly") return "hidesQuarters";
  if (resetRule === "monthly") return "hidesMonths";
  if (resetRule === "weekly") return "hidesWeeks";
  if (resetRule !== "yearly") return "hidesDays";
  if (isCalendarYear(rule)) return "hidesYears";
  return beginsMonth(rule) ? "hidesFiscalYears" : "hidesMidMonthYears";
}
