import { reusesAsSample } from "../../../../sequence/public/definitions.js";
import { localName, withTenant } from "../../../../sequence/public/names.js";
import type { Definition } from "../../../api-calls/responses.js";
import type { Connection } from "../../api/connection.js";
import { loadLists } from "../../import/load-lists.js";

/**
 * The defaults of the settings that few sequences need. The form only sends such a setting if it differs from its
 * default or the user has edited it.
 */
export const RULE_DEFAULTS = {
  profile: "",
  step: 1,
  series_code: "",
  valid_from: "",
  valid_until: "",
  fiscal_year_start: 1,
  fiscal_year_start_day: 1,
  chronological: false,
  document_required: false,
  per_tenant: false,
  tenant_required: false,
};

/** The values in the form that creates or edits a sequence, under the API's field names. */
export interface Fields extends Partial<typeof RULE_DEFAULTS> {
  readonly prefix: string;
  readonly format_template: string;
  readonly reset_rule: Definition["reset_rule"];
  readonly scope: Definition["scope"];
  readonly time_zone: string;
  readonly gap_policy: Definition["gap_policy"];
  readonly description: string;
  /** `start` and `maximum` are kept as typed; "" means the default. */
  readonly start: string;
  readonly maximum: string;
  /**
   * The stored maximum of a counter with letters. It isn't sent back unless the user edits it, so that it can follow a
   * new format's last text.
   */
  readonly storedMaximum?: string;
  readonly is_active: boolean;
}

export const USUAL_FORMAT = "{PREFIX}{YYYY}-{SEQ:4}";

/** An unreachable maximum, which means no limit. */
const MAXIMUM = Number.MAX_SAFE_INTEGER;

export function hasLetters({ format_template: template }: Definition): boolean {
  return /\{SEQ:\w+\.\./.test(template);
}

export function initialFields(definition: Definition | undefined, tenant: string): Fields {
  const changedRules = Object.entries(RULE_DEFAULTS)
    .map(([name, preset]) => [name, Reflect.get(definition ?? {}, name) ?? preset, preset])
    .filter(([, value, preset]) => value !== preset);
  return {
    ...Object.fromEntries(changedRules),
    prefix: definition?.prefix ?? withTenant(tenant, ""),
    format_template: definition?.format_template ?? USUAL_FORMAT,
    reset_rule: definition?.reset_rule ?? "yearly",
    scope: definition?.scope ?? "global",
    time_zone: definition?.time_zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone,
    gap_policy: definition?.gap_policy ?? "keep",
    description: definition?.description ?? "",
    start: String(definition?.start ?? 1),
    maximum: definition === undefined || definition.maximum === MAXIMUM ? "" : String(definition.maximum),
    ...(definition && hasLetters(definition) && { storedMaximum: String(definition.maximum) }),
    is_active: definition?.is_active ?? true,
  };
}

/**
 * Applies an edit. The form always sends its gap policy, so the first edit of the sample's format switches that to
 * "keep", where the user can see it and switch it back.
 */
export function withEdit(definition: Definition | undefined, fields: Fields, change: Partial<Fields>): Fields {
  const { prefix, format_template: template, gap_policy: gapPolicy } = fields;
  const isFirstEdit = template === definition?.format_template && (change.format_template ?? template) !== template;
  const isSample = isFirstEdit && definition.gap_policy === "reuse" && reusesAsSample({ prefix, template, gapPolicy });
  return { ...fields, ...(isSample && { gap_policy: "keep" }), ...change };
}

/** Replaces a first or last number that was typed as text with its integer. @throws Error if it doesn't fit the format */
export async function withIntegers(connection: Connection, definition: Definition | undefined, fields: Fields) {
  const stored = initialFields(definition, "");
  const trimmed = { ...fields, start: fields.start.trim(), maximum: fields.maximum.trim() };
  // What the form filled in is an integer, even if it looks like a text.
  const [start, maximum] = (["start", "maximum"] as const).map((name) =>
    trimmed[name] === stored[name] ? undefined : trimmed[name] || undefined,
  );
  if (start === undefined && maximum === undefined) return { fields: trimmed, warnings: [] };
  const { resolveSettings } = await loadLists();
  const { value, warnings } = await resolveSettings(connection, fields.prefix, definition, {
    ...fields,
    start,
    maximum,
  });
  const integers = {
    start: String(value["start"] ?? trimmed.start),
    maximum: String(value["maximum"] ?? trimmed.maximum),
  };
  return { fields: { ...fields, ...integers }, warnings };
}

/** Converts the fields from `withIntegers` to the API's settings. */
export function toSettings({ start, maximum, storedMaximum, ...fields }: Fields) {
  // `tenant_required` only applies to a shared sequence. The form hides its checkbox otherwise, so clear it here.
  if (fields.per_tenant === false && fields.tenant_required) fields.tenant_required = false;
  const limit = maximum !== storedMaximum && { maximum: maximum === "" ? MAXIMUM : Number(maximum) };
  return { ...fields, start: start === "" ? 1 : Number(start), ...limit };
}

/** The fields that differ from `before`, with their new values. */
export function changedFields(before: Fields, after: Fields): Partial<Fields> {
  const old = { ...RULE_DEFAULTS, ...before };
  const all = Object.entries({ ...RULE_DEFAULTS, ...after });
  return Object.fromEntries(all.filter(([name, value]) => value !== Reflect.get(old, name)));
}

const COUNTER_TOKEN = /\{SEQ(:[^{}]*)?\}/;

/** Adds a token to a format. A format has only one counter, so a new one replaces it. */
export function withToken(format: string, token: string): string {
  const isReplaced = COUNTER_TOKEN.test(token) && COUNTER_TOKEN.test(format);
  return isReplaced ? format.replace(COUNTER_TOKEN, token) : format + token;
}

const PRINTF_DIRECTIVE = /%(?:%|s|d|0([1-9]\d*)d)/g;

/** A format for display. One in printf notation is shown with tokens: `%s%08d` of PO becomes `PO{SEQ:8}`. */
export function formatInTokens({ prefix, format_template: template }: Definition): string {
  const directives = [...template.matchAll(PRINTF_DIRECTIVE)];
  // Of two numbers, the first is the year.
  const counterAt = directives.findLast(([text]) => text.endsWith("d"))?.index;
  return template.replace(PRINTF_DIRECTIVE, (text: string, width: string | undefined, at: number) => {
    if (text === "%%") return "%";
    if (text === "%s") return localName(prefix);
    if (at !== counterAt) return "{YYYY}";
    return width === undefined ? "{SEQ}" : `{SEQ:${width}}`;
  });
}
