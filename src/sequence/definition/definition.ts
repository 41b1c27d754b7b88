import type { Rule } from "../levels.js";
import { type GrantedRanges, NO_RANGES } from "./ranges.js";
import { PADDING_MAX } from "./template/counter.js";
import { templateNeeds } from "./template/parser.js";

/** The sets of numbering rules that a sequence can enforce (../definition-checks/profile-table.ts). */
export const PROFILE_NAMES = [
  "free",
  "mexico",
  "ordered",
  "italy",
  "gapless",
  "france",
  "spain",
  "india",
  "portugal",
  "turkey",
  "peru",
  "argentina",
  "brazil",
  "granted",
  "chained",
] as const;

export type ProfileName = (typeof PROFILE_NAMES)[number];

/**
 * The profile of this name; undefined for "" and for any other text. Before profiles were enforced, the setting was
 * free text, which old definitions may still hold.
 */
export function profileNamed(text: string): ProfileName | undefined {
  return PROFILE_NAMES.find((name) => name === text);
}

/**
 * The valid values of one setting. The kind "word" is an enum, and `initial` is the default.
 * sequence/definition-checks/validate.ts checks combinations.
 */
type SettingRule = {
  /** The description shown to callers. */
  readonly purpose: string;
  /** Its public name, if that isn't its own name in snake case. */
  readonly called?: string;
  /** The rule that introduced it (../levels.ts). */
  readonly needs?: Rule;
} & (
  | { readonly kind: "integer"; readonly initial: number; readonly least: number; readonly most: number }
  /** Printable characters. */
  | { readonly kind: "text"; readonly initial: string; readonly lengthMax: number }
  | {
      readonly kind: "word";
      readonly initial: string;
      readonly words: readonly string[];
      /** Values introduced at a later level than the setting. */
      readonly later?: Readonly<Record<string, Rule>>;
    }
  | { readonly kind: "flag"; readonly initial: boolean }
  /** Parsed by template/parser.ts. */
  | { readonly kind: "template"; readonly initial: string }
  | { readonly kind: "ranges"; readonly initial: GrantedRanges }
);

/**
 * Every setting of a definition: what it is for, its default, and what it may be. Types, checks, REST, gRPC, the options of the command
 * line and the documentation follow from this list (docs/adding-a-command.md).
 */
export const DEFINITION_SETTINGS = {
  template: {
    purpose: "The format, such as {PREFIX}{YYYY}-{SEQ:4}",
    called: "format_template",
    kind: "template",
    initial: "",
  },
  padding: {
    purpose: "The minimum number of digits in the counter; used only if there is no template",
    called: "padding_length",
    kind: "integer",
    initial: 6,
    least: 0,
    most: PADDING_MAX,
  },
  separator: {
    purpose: "The text between the prefix and the counter; used only if there is no template",
    kind: "text",
    initial: "",
    lengthMax: 10,
  },
  start: {
    purpose: "The first number of each counter",
    kind: "integer",
    initial: 1,
    least: 0,
    most: Number.MAX_SAFE_INTEGER,
  },
  step: {
    purpose: "The increment between numbers",
    kind: "integer",
    initial: 1,
    least: 1,
    most: Number.MAX_SAFE_INTEGER,
  },
  maximum: {
    purpose: "The highest number allowed",
    kind: "integer",
    initial: Number.MAX_SAFE_INTEGER,
    least: 0,
    most: Number.MAX_SAFE_INTEGER,
  },
  resetRule: {
    purpose: "When the counter restarts",
    kind: "word",
    initial: "never",
    words: ["never", "daily", "weekly", "monthly", "quarterly", "yearly"],
  },
  timeZone: { purpose: "The time zone in which days and periods start", kind: "text", initial: "UTC", lengthMax: 64 },
  fiscalYearStart: {
    purpose: "The month in which the fiscal year starts",
    kind: "integer",
    initial: 1,
    least: 1,
    most: 12,
  },
  fiscalYearStartDay: {
    purpose: "The day of the month on which the fiscal year starts (the last day, if the month is shorter)",
    kind: "integer",
    initial: 1,
    least: 1,
    most: 31,
  },
  scope: {
    purpose: "Whether each site, partition or document type has its own counter",
    kind: "word",
    initial: "global",
    words: ["global", "site", "partition", "document_type"],
  },
  gapPolicy: {
    purpose: "Whether released numbers are left as gaps or reused",
    kind: "word",
    initial: "keep",
    words: ["keep", "reuse"],
  },
  profile: {
    purpose: "The numbering rules to enforce (empty for none)",
    kind: "text",
    initial: "",
    lengthMax: 50,
  },
  isActive: { purpose: "Whether numbers can be drawn", kind: "flag", initial: true },
  description: { purpose: "A note on what the sequence is for", kind: "text", initial: "", lengthMax: 1000 },
  anyDate: {
    purpose: "Allow document dates that are years in the past or future, by ignoring the limits on days ahead and back",
    kind: "flag",
    initial: false,
  },
  daysAhead: {
    purpose: "How many days in the future a document date may be",
    kind: "integer",
    initial: 366,
    least: 0,
    most: 36_525,
  },
  daysBack: {
    purpose: "How many days in the past a document date may be",
    kind: "integer",
    initial: 3653,
    least: 0,
    most: 36_525,
  },
  chronological: {
    purpose: "Reject a document whose date is earlier than the previous document's",
    kind: "flag",
    initial: false,
  },
  validFrom: {
    purpose: "The first valid document date, YYYY-MM-DD",
    kind: "text",
    initial: "",
    lengthMax: 10,
  },
  validUntil: {
    purpose: "The last valid document date, YYYY-MM-DD",
    kind: "text",
    initial: "",
    lengthMax: 10,
  },
  suppressedSeconds: {
    purpose: "How many seconds the multi-site API holds a `suppressed` number before releasing it (0 for no limit)",
    kind: "integer",
    initial: 1800,
    least: 0,
    most: 31_622_400,
  },
  seriesCode: {
    purpose: "The code that a tax authority assigned to the series",
    kind: "text",
    initial: "",
    lengthMax: 50,
  },
  documentRequired: {
    purpose: "Require a document reference on every draw, so that a retry never uses up a second number",
    kind: "flag",
    initial: false,
  },
  perTenant: {
    purpose: "Give each tenant its own copy of this definition, as TENANT:PREFIX",
    kind: "flag",
    initial: false,
  },
  tenantRequired: {
    purpose:
      "Reject draws without a tenant, and draws for a tenant that hasn't been added (requires per_tenant, and is turned on with it by default)",
    kind: "flag",
    initial: false,
  },
  ranges: {
    purpose:
      "The granted ranges of numbers, ascending. start, maximum, valid_from and valid_until then show their span",
    kind: "ranges",
    initial: NO_RANGES,
  },
} as const satisfies Readonly<Record<string, SettingRule>>;

/** Turns the type "resetRule" into "reset_rule". */
export type SnakeCase<Name extends string> = Name extends `${infer First}${infer Others}`
  ? `${First extends Lowercase<First> ? First : `_${Lowercase<First>}`}${SnakeCase<Others>}`
  : "";

/** A setting's public name. */
export type PublicSettingName<Name extends SettingName> = Table[Name] extends {
  readonly called: infer Called extends string;
}
  ? Called
  : SnakeCase<Name>;

export function publicSettingName<Name extends SettingName>(name: Name): PublicSettingName<Name> {
  const { called = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`) }: SettingRule =
    DEFINITION_SETTINGS[name];
  return called as PublicSettingName<Name>;
}

export function settingNeeds(name: SettingName): Rule | undefined {
  const rule: SettingRule = DEFINITION_SETTINGS[name];
  return rule.needs;
}

/** The rules that a value needs. An enum value or template token can be newer than the setting itself. */
export function valueNeeds(name: SettingName, value: SettingValue): readonly (Rule | undefined)[] {
  const rule: SettingRule = DEFINITION_SETTINGS[name];
  if (rule.kind === "template") return templateNeeds(String(value));
  return rule.kind === "word" && rule.words.includes(String(value)) ? [rule.later?.[String(value)]] : [];
}

type Table = typeof DEFINITION_SETTINGS;
export type SettingName = keyof Table;
export const SETTING_NAMES = Object.keys(DEFINITION_SETTINGS) as readonly SettingName[];

type ValueOf<Setting extends SettingRule> = Setting extends { readonly words: readonly (infer Word)[] }
  ? Word
  : Setting["kind"] extends "integer"
    ? number
    : Setting["kind"] extends "flag"
      ? boolean
      : Setting["kind"] extends "ranges"
        ? GrantedRanges
        : string;

export type DefinitionSettings = { readonly [Name in SettingName]: ValueOf<Table[Name]> };
export type SettingValue = DefinitionSettings[SettingName];
export type ResetRule = DefinitionSettings["resetRule"];
export type NumberingScope = DefinitionSettings["scope"];

/** From `from` (ms since the epoch) on, local time is UTC + offsetSeconds. */
export interface ZoneTransition {
  readonly from: number;
  readonly offsetSeconds: number;
}

/** The settings that all series of a sequence share. Immutable: a change creates a new version. */
export interface Definition extends DefinitionSettings {
  /** 1 to 50 of A-Z a-z 0-9 . _ -, not starting with a dot; after its tenant, if it has one (../tenants.ts). */
  readonly prefix: string;
  /**
   * The zone's expanded transitions, ascending; empty for UTC. They are stored because apply must not use the
   * platform's time zone data, which can differ between nodes.
   */
  readonly zoneTransitions: readonly ZoneTransition[];
  /** 1 for the first version. */
  readonly version: number;
  /** True if it was defined or copied for a tenant, false if a draw created it with the defaults. */
  readonly explicit: boolean;
  /**
   * A time zone was set explicitly, for this sequence or for the whole cluster. False for a zone that was set before
   * level 3, which began to record this.
   */
  readonly hasChosenZone: boolean;
  /**
   * Yearly periods up to this year get a suffix, as in 2027-FY04, because the fiscal year's start was changed and
   * earlier series already use the plain names. Usually 0.
   */
  readonly datedYears: number;
  /** Entry time, ms. */
  readonly createdAt: number;
  readonly updatedAt: number;
}

/** Widens an enum to any string. Apply validates the value. */
type Given<Value> = Value extends string ? string : Value;

/** What a change may set; an absent field stays as it is. */
export type SettingChange = { readonly [Name in SettingName]?: Given<DefinitionSettings[Name]> };

export interface DefinitionChange extends SettingChange {
  /** Comes with `timeZone`. */
  readonly zoneTransitions?: readonly ZoneTransition[];
}

/** Compares two values of a setting, in the domain's form or the API's. */
export function isSameValue(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/** Whether this version knows all enum values of a stored definition. */
export function hasKnownWords<Stored extends Required<SettingChange>>(
  stored: Stored,
): stored is Stored & DefinitionSettings {
  return WORDS.every(([name, words]) => words.includes(stored[name]));
}

/** The valid values of each enum setting. */
const WORDS = SETTING_NAMES.flatMap((name) => {
  const rule: SettingRule = DEFINITION_SETTINGS[name];
  return rule.kind === "word" ? [[name, rule.words as readonly unknown[]] as const] : [];
});

const INITIAL_SETTINGS = Object.fromEntries(
  SETTING_NAMES.map((name) => [name, DEFINITION_SETTINGS[name].initial]),
) as DefinitionSettings;

/** The definition of a sequence created by a draw: PREFIX000001, PREFIX000002 and so on. */
export function defaultDefinition(prefix: string, time: number): Definition {
  return {
    prefix,
    ...INITIAL_SETTINGS,
    zoneTransitions: [],
    version: 1,
    explicit: false,
    hasChosenZone: false,
    datedYears: 0,
    createdAt: time,
    updatedAt: time,
  };
}
