/** Formats and profiles as docs/reference describes them, for the tokens that the generator uses. */

import type { ScopeValues } from "../../../../src/sequence/command.js";
import type { DefinitionSettings as Settings } from "../../../../src/sequence/definition/definition.js";
import { addDays, dateTokens, fiscalStart, pad } from "./calendar.js";
import { LETTERED, lettersIn } from "./letters.js";

export const NO_SCOPE: ScopeValues = { site: "", partition: "", documentType: "" };
export const COUNTER_DIGITS_MAX = 16;

/** The prefix without its tenant. */
export function localName(prefix: string): string {
  return prefix.replace(/^.*:/, "");
}

/** The prefix's tenant with its colon, such as `acme:`; "" if it has none. */
export function tenantPart(prefix: string): string {
  return prefix.replace(/[^:]*$/, "");
}

export function scopeName({ scope }: Settings, { site, partition, documentType }: ScopeValues): string {
  const value = { global: "", site, partition, document_type: documentType }[scope];
  return scope === "global" ? "" : `${scope}=${value.trim()}`;
}

function scopeTokens({ site, partition, documentType }: ScopeValues) {
  return { SITE: site.trim(), PARTITION: partition.trim(), TYPE: documentType.trim() };
}

/** Whether the format shows a site, partition or type that the request doesn't name. */
export function lacksScope({ template }: Settings, scope: ScopeValues): boolean {
  return Object.entries(scopeTokens(scope)).some(([token, value]) => value === "" && template.includes(`{${token}}`));
}

/** Two digits of a year only name 1970 to 2069. */
export function lacksCentury({ template }: Settings, date: string): boolean {
  return template.includes("{YY}") && (date < "1970" || date >= "2070");
}

/** The part of a scope that its numbers show. */
export function shownScope({ template }: Settings, scope: ScopeValues): ScopeValues {
  const shown = (token: "SITE" | "PARTITION" | "TYPE") =>
    template.includes(`{${token}}`) ? scopeTokens(scope)[token] : "";
  return { site: shown("SITE"), partition: shown("PARTITION"), documentType: shown("TYPE") };
}

/** The template with its prefix filled in, and without the counter's width. */
export function spellingOf(prefix: string, { template, separator }: Settings): string {
  return (template || `{PREFIX}${separator}{SEQ}`)
    .replace("{PREFIX}", localName(prefix))
    .replace(/\{SEQ:\d+\}/, "{SEQ}");
}

export function numberFormat(
  prefix: string,
  settings: Settings,
  date: string,
  scope: ScopeValues,
): (counter: number) => string {
  const tokens: Record<string, string> = { ...dateTokens(date, settings), ...scopeTokens(scope) };
  const dated = spellingOf(prefix, settings).replace(/\{(\w+)\}/g, (token, name: string) => tokens[name] ?? token);
  const letters = lettersIn(settings.template);
  if (letters !== undefined) {
    return (counter) => fillCheck(dated.replace(LETTERED, letters.texts[counter - letters.first] ?? `#${counter}`));
  }
  return (counter) => fillCheck(dated.replace("{SEQ}", pad(counter, settings.padding)));
}

/** Computes the text's check token, if it has one. */
function fillCheck(text: string): string {
  const [before = "", check, after = ""] = text.split(/\{CHECK:(\w+)\}/);
  if (check === undefined) return text;
  const digits = before.replace(/\D/g, "");
  const weighted = [...digits].reverse().reduce((sum, digit, place) => sum + Number(digit) * (place % 2 ? 1 : 3), 0);
  const carry = [...digits].reduce((last, digit) => Number("0946827135"[(last + Number(digit)) % 10]), 0);
  const moved = `${after}RF00`
    .replace(/[^a-z\d]/gi, "")
    .replace(/[a-z]/gi, (letter) => `${Number.parseInt(letter, 36)}`);
  const values: Record<string, string> = {
    gs1: `${(1000 - weighted) % 10}`,
    qr: `${(10 - carry) % 10}`,
    ogm: pad(Number(BigInt(digits) % 97n) || 97, 2),
    rf: pad(98 - Number(BigInt(moved) % 97n), 2),
  };
  return before + values[check] + after;
}

/** The last day for which the format prints the same date parts as for `date`; "" if the format shows no date. */
export function lastDayLike(settings: Settings, date: string): string {
  const textOn = (day: string) => numberFormat("", settings, day, NO_SCOPE)(0);
  const text = textOn(date);
  if (textOn(addDays(date, 512)) === text) return "";
  let last = date;
  for (let days = 256; days >= 1; days /= 2) if (textOn(addDays(last, days)) === text) last = addDays(last, days);
  return last;
}

/** Whether the format tells the counters of all periods and scopes apart. */
export function showsSeries(settings: Settings): boolean {
  const has = (...tokens: string[]) => tokens.every((token) => settings.template.includes(`{${token}}`));
  const isCalendarYear = fiscalStart(settings) === "01-01";
  const year = has("YYYY") || has("YY") || (has("FY") && isCalendarYear);
  const [month, day] = [year && has("MM"), year && has("MM", "DD")];
  const showsPeriod = {
    never: true,
    yearly: has("FY") || day || (year && isCalendarYear) || (month && settings.fiscalYearStartDay === 1),
    quarterly: month || (year && has("Q")),
    monthly: month,
    weekly: day || has("IYYY", "WW"),
    daily: day,
  };
  const showsScope = { global: true, site: has("SITE"), partition: has("PARTITION"), document_type: has("TYPE") };
  return showsPeriod[settings.resetRule] && showsScope[settings.scope];
}

/** The texts that a format can write: each item lists the characters of a position, or is a class of them. */
export type Pattern = readonly (string | { readonly of: "digit" | "any"; readonly times: "1" | "0 or 1" | "any" })[];

const TOKEN_DIGITS: Readonly<Record<string, number>> = {
  YYYY: 4,
  YY: 2,
  MM: 2,
  DD: 2,
  Q: 1,
  FY: 4,
  IYYY: 4,
  WW: 2,
  "CHECK:gs1": 1,
  "CHECK:qr": 1,
  "CHECK:ogm": 2,
  "CHECK:rf": 2,
};

/** The pattern of a template. It is approximate: date and check tokens match any digits. */
export function patternOf(spelling: string, digitsMin: number, digitsMax: number): Pattern {
  const digits = (min: number, max: number): Pattern =>
    Array.from({ length: max }, (_, index) => ({ of: "digit", times: index < min ? "1" : "0 or 1" }));
  return (spelling.match(/\{[^}]+\}|./g) ?? []).flatMap((item): Pattern => {
    if (item.length === 1) return [item];
    if (item === "{SEQ}") return digits(Math.max(1, digitsMin), digitsMax);
    const letters = lettersIn(item);
    if (letters !== undefined) return letters.positions;
    const width = TOKEN_DIGITS[item.slice(1, -1)];
    if (width !== undefined) return digits(width, width);
    return [
      { of: "any", times: "1" },
      { of: "any", times: "any" },
    ];
  });
}

/** Whether one text fits both patterns. */
export function shareText(left: Pattern, right: Pattern): boolean {
  type Item = Pattern[number];
  const times = (item: Item | undefined) => (typeof item === "object" ? item.times : "1");
  const fits = (a: Item, b: Item): boolean => {
    if (typeof a === "string")
      return typeof b === "string" ? [...a].some((one) => b.includes(one)) : b.of === "any" || /\d/.test(a);
    return typeof b !== "string" || fits(b, a);
  };
  const tried = new Set<number>();
  const matchesFrom = (i: number, j: number): boolean => {
    const [a, b] = [left[i], right[j]];
    if (a === undefined && b === undefined) return true;
    if (tried.has(i * 1000 + j)) return false;
    tried.add(i * 1000 + j);
    if ((times(a) !== "1" && matchesFrom(i + 1, j)) || (times(b) !== "1" && matchesFrom(i, j + 1))) return true;
    if (a === undefined || b === undefined || !fits(a, b)) return false;
    return matchesFrom(times(a) === "any" ? i : i + 1, times(b) === "any" ? j : j + 1);
  };
  return matchesFrom(0, 0);
}

interface Profile {
  /** Each order includes the rules of those before it. */
  readonly order?: "ascending" | "without gaps" | "by date";
  readonly allowsText?: (text: string, date: string) => boolean;
  readonly allowsSettings?: (settings: Settings) => boolean;
}

const matching = (pattern: RegExp) => (text: string) => pattern.test(text);
const neverRestarts = ({ resetRule }: Settings) => resetRule === "never";

/** The table in docs/reference/profiles.md. */
export const PROFILES: Readonly<Record<string, Profile>> = {
  free: {},
  mexico: { allowsText: matching(/^([a-z\d]{1,25}-)?[a-z\d]{1,40}$/i) },
  ordered: { order: "ascending" },
  italy: {
    order: "ascending",
    allowsText: (text) => text.length <= 20,
    allowsSettings: ({ resetRule }) => resetRule === "yearly" || resetRule === "never",
  },
  gapless: { order: "by date" },
  france: { order: "by date", allowsText: (text) => text.length <= 35 },
  spain: { order: "by date", allowsText: (text) => text.length <= 60 && !/["'<>=]/.test(text) },
  india: {
    order: "without gaps",
    allowsText: (text) => /^[a-z\d/-]{1,16}$/i.test(text) && !/^[0/-]/.test(text),
    allowsSettings: (settings) => settings.resetRule !== "yearly" || fiscalStart(settings) === "04-01",
  },
  portugal: {
    order: "without gaps",
    allowsText: matching(/^\S+ [^\s/]+\/\d+$/),
    allowsSettings: (settings) => neverRestarts(settings) && settings.scope === "global" && settings.seriesCode !== "",
  },
  turkey: {
    order: "without gaps",
    allowsText: (text, date) => new RegExp(`^[A-Z\\d]{3}(?=20)${date.slice(0, 4)}\\d{9}$`).test(text),
  },
  peru: { order: "without gaps", allowsText: matching(/^[FB][A-Z\d]{3}-(?!0)\d{1,8}$/), allowsSettings: neverRestarts },
  argentina: { order: "without gaps", allowsText: matching(/^\d{4,5}-\d{8}$/), allowsSettings: neverRestarts },
  brazil: {
    order: "without gaps",
    allowsText: matching(/^(0|(?!0)\d{1,3})\/(?!0)\d{1,9}$/),
    allowsSettings: neverRestarts,
  },
  granted: {
    order: "ascending",
    allowsSettings: (settings) =>
      neverRestarts(settings) && settings.maximum < Number.MAX_SAFE_INTEGER && settings.validUntil !== "",
  },
  chained: { order: "without gaps", allowsSettings: neverRestarts },
};

export function forbidsGaps({ profile }: Settings): boolean {
  return ["without gaps", "by date"].includes(PROFILES[profile]?.order ?? "");
}

export function profileAllowsNumbers(
  prefix: string,
  settings: Settings,
  { date, scope }: { readonly date: string; readonly scope: ScopeValues },
  counters: readonly number[],
): boolean {
  if (settings.profile === "") return true;
  if (settings.profile === "granted") return counters.every((counter) => counter >= settings.start);
  const { allowsText = () => true } = PROFILES[settings.profile] ?? {};
  return counters.map(numberFormat(prefix, settings, date, scope)).every((text) => allowsText(text, date));
}

/** A format that shows a scope is only checked when numbers are drawn. */
export function profileAllowsSettings(prefix: string, settings: Settings, today: string): boolean {
  const { order, allowsSettings = () => true } = PROFILES[settings.profile] ?? {};
  return (
    (order === undefined || (settings.step === 1 && (settings.gapPolicy === "keep" || order === "by date"))) &&
    (order !== "by date" || settings.chronological) &&
    allowsSettings(settings) &&
    (lacksScope(settings, NO_SCOPE) ||
      profileAllowsNumbers(prefix, settings, { date: today, scope: NO_SCOPE }, [settings.start]))
  );
}
