/** Dates, periods and formats as docs/numbering.md describes them. Dates are YYYY-MM-DD texts, which sort chronologically. */
import type { ScopeValues } from "../../../../src/sequence/command.js";
import type { DefinitionSettings as Settings } from "../../../../src/sequence/definition/definition.js";

export const DAY_MS = 86_400_000;
export const ZONE_OFFSETS_MS: Readonly<Record<string, number>> = { UTC: 0, "Etc/GMT-14": 14 * 3_600_000 };

export function dateAt(time: number, timeZone = "UTC"): string {
  return new Date(time + (ZONE_OFFSETS_MS[timeZone] ?? 0)).toISOString().slice(0, 10);
}

export function isDate(text: string): boolean {
  return !Number.isNaN(Date.parse(text)) && dateAt(Date.parse(text)) === text;
}

export function daysBetween(from: string, to: string): number {
  return (Date.parse(to) - Date.parse(from)) / DAY_MS;
}

export function datesFrom(first: string, last: string): string[] {
  return Array.from({ length: daysBetween(first, last) + 1 }, (_, days) => dateAt(Date.parse(first) + days * DAY_MS));
}

/** What each date token writes. */
function dateTokens(date: string, { fiscalYearStart, fiscalYearStartDay }: Settings) {
  const [YYYY = "", MM = "", DD = ""] = date.split("-");
  const fiscalStart = `${pad(fiscalYearStart, 2)}-${pad(fiscalYearStartDay, 2)}`;
  const FY = String(Number(YYYY) + (fiscalStart !== "01-01" && date.slice(5) >= fiscalStart ? 1 : 0));
  // An ISO week belongs to the year of its Thursday.
  const thursday = dateAt(Date.parse(date) + (3 - ((new Date(date).getUTCDay() + 6) % 7)) * DAY_MS);
  const IYYY = thursday.slice(0, 4);
  const WW = pad(Math.floor(daysBetween(`${IYYY}-01-01`, thursday) / 7) + 1, 2);
  return { YYYY, YY: YYYY.slice(2), MM, DD, Q: String(Math.ceil(Number(MM) / 3)), FY, IYYY, WW };
}

export function periodName(date: string, settings: Settings): string {
  const { YYYY, MM, Q, FY, IYYY, WW } = dateTokens(date, settings);
  const names = { yearly: FY, quarterly: `${YYYY}-Q${Q}`, monthly: `${YYYY}-${MM}`, weekly: `${IYYY}-W${WW}` };
  return { ...names, daily: date, never: "" }[settings.resetRule];
}

export function scopeName({ scope }: Settings, { site, partition, documentType }: ScopeValues): string {
  const value = { global: "", site, partition, document_type: documentType }[scope];
  return scope === "global" ? "" : `${scope}=${value.trim()}`;
}

/** Whether the format shows a site, partition or type that the request doesn't name. */
export function lacksScope({ template }: Settings, scope: ScopeValues): boolean {
  return Object.entries(scopeTokens(scope)).some(([token, value]) => value === "" && template.includes(`{${token}}`));
}

function scopeTokens({ site, partition, documentType }: ScopeValues) {
  return { SITE: site.trim(), PARTITION: partition.trim(), TYPE: documentType.trim() };
}

export function numberFormat(
  prefix: string,
  settings: Settings,
  date: string,
  scope: ScopeValues,
): (counter: number) => string {
  const tokens: Record<string, string> = { PREFIX: prefix, ...dateTokens(date, settings), ...scopeTokens(scope) };
  const template = settings.template || `{PREFIX}${settings.separator}{SEQ}`;
  const dated = template.replace(/\{(\w+)\}/g, (token, name: string) => tokens[name] ?? token);
  return (counter) => dated.replace(/\{SEQ(:\d+)?\}/, pad(counter, settings.padding));
}

function pad(value: number, digits: number): string {
  return String(value).padStart(digits, "0");
}
