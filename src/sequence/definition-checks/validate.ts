import type { Message } from "../../lib/messages.js";
import type { CommandContext } from "../apply-context.js";
import { parseCivilDate } from "../definition/civil-date.js";
import {
  DEFINITION_SETTINGS,
  type Definition,
  type DefinitionChange,
  type DefinitionSettings,
  defaultDefinition,
  SETTING_NAMES,
  type SettingName,
  type SettingValue,
  valueNeeds,
} from "../definition/definition.js";
import { readTemplate, templateOf } from "../definition/definition-template.js";
import { isCalendarYear } from "../definition/period.js";
import { readNotation } from "../definition/template/parser.js";
import { counterIn, type Template } from "../definition/template/template.js";
import { transitionsRefusal } from "../definition/time-zone.js";
import { NEWEST_RULES, type Rules, supports } from "../levels.js";
import { invalid, isRefused, phrase, type Refused, refused, refusedWith } from "../refusal.js";
import { emptyLedger, NO_CLOSINGS, type Sequence } from "../state/ledger.js";
import { seriesRefusal } from "../state/series-identity.js";
import { DEFAULT_SETTINGS } from "../state/settings.js";
import type { SequenceState } from "../state/state.js";
import { localName, tenantOf } from "../tenants.js";
import { isPrefix, isPrintable } from "../text.js";
import { lettersRefusal, maximumAfter } from "./letters.js";
import { rangesRefusal, withSpan } from "./ranges.js";

/**
 * The copy of a `perTenant` definition that a tenant starts with; undefined if the prefix has no tenant or no such
 * definition.
 */
export function tenantCopy(state: SequenceState, prefix: string, time: number): Definition | undefined {
  const shared = tenantOf(prefix) === "" ? undefined : state.sequence(localName(prefix))?.definition;
  if (shared?.perTenant !== true) return undefined;
  const overrides = { prefix, perTenant: false, tenantRequired: false };
  return { ...shared, ...overrides, version: 1, datedYears: 0, createdAt: time, updatedAt: time };
}

/** The sequence that a tenant's import, reset or close would create. It is only stored once the command succeeds. */
export function unusedCopy(
  state: SequenceState,
  prefix: string,
  context: Pick<CommandContext, "index" | "time">,
): Sequence | undefined {
  const copy = isPrefix(prefix) ? tenantCopy(state, prefix, context.time) : undefined;
  return copy && buildSequence(state, copy, context);
}

/** The definition that a new prefix starts from: its tenant's copy, or this cluster's default. */
export function initialDefinition(state: SequenceState, prefix: string, time: number): Definition {
  const copy = tenantCopy(state, prefix, time);
  if (copy !== undefined) return copy;
  const initial = defaultDefinition(prefix, time);
  const { timeZone, zoneTransitions } = state.settings() ?? DEFAULT_SETTINGS;
  return timeZone === "" ? initial : { ...initial, timeZone, zoneTransitions, hasChosenZone: true };
}

/**
 * Builds a new sequence. If one of its name was deleted, the new one continues its version numbers and epochs, so their
 * journal records stay apart.
 */
export function buildSequence(
  state: SequenceState,
  definition: Definition,
  { index }: Pick<CommandContext, "index">,
): Sequence {
  const { prefix } = definition;
  const former = state.formerSequence(prefix);
  const created = former === undefined ? definition : { ...definition, version: former.version + 1 };
  const template = templateOf(created);
  const ledger = emptyLedger(prefix, template.counter.width, former);
  // `hasEqualTexts` says that all document ids are stored normalized, so lookups needn't try other spellings. That
  // isn't certain if a sequence of this name was deleted: its documents are still stored, and may predate
  // normalization.
  const hasEqualTexts = former === undefined;
  return {
    definition: created,
    template,
    ledger: { ...ledger, hasEqualTexts, createdIndex: index },
    closings: NO_CLOSINGS,
    series: undefined,
  };
}

/**
 * Validates a change and returns the next version of the definition, or `current` itself if nothing changes.
 * uniqueness.ts checks it against the numbers already issued.
 * @param rules the cluster's rules; values and tokens that need a newer level are rejected
 * @param initial the defaults for a new sequence
 */
export function changeDefinition(
  prefix: string,
  current: Definition | undefined,
  change: DefinitionChange,
  time: number,
  rules = NEWEST_RULES,
  initial = defaultDefinition(prefix, time),
): Definition | Refused {
  const refusal = settingRefusal(change, rules);
  if (refusal !== undefined) return refusal;
  const base = current ?? initial;
  const format = reconcileWidth(base, change, rules);
  if (isRefused(format)) return format;
  const zoneTransitions = change.timeZone === undefined ? base.zoneTransitions : (change.zoneTransitions ?? []);
  const hasChosenZone = base.hasChosenZone || change.timeZone !== undefined;
  const settings = { ...givenSettings(change), zoneTransitions, hasChosenZone };
  // Granted ranges set the maximum themselves.
  const limit = (change.ranges ?? base.ranges).length === 0 && { maximum: maximumAfter(base, change) };
  const next = withSpan(base, { ...base, ...settings, ...format, ...limit, explicit: true }, change);
  if (isRefused(next)) return next;
  const conflict = wholeRefusal(next, change);
  if (conflict !== undefined) return conflict;
  if (current === undefined) return next;
  if (JSON.stringify(next) === JSON.stringify(current)) return current;
  return { ...next, version: current.version + 1, updatedAt: time };
}

/**
 * Checks optimistic locking.
 * @param expected undefined accepts any version; 0 expects no definition
 */
export function versionRefusal(prefix: string, inForce: number, expected: number | undefined): Refused | undefined {
  if (expected === undefined || expected === inForce) return undefined;
  if (inForce === 0) return refused("PRECONDITION_FAILED", "expectedVersion", "noVersion", { expected, prefix });
  return refused("PRECONDITION_FAILED", "expectedVersion", "otherVersion", { expected, inForce, prefix });
}

/** The settings in a change that has been validated. */
function givenSettings(change: DefinitionChange): Partial<DefinitionSettings> {
  const { zoneTransitions: _, ...settings } = change;
  return settings as Partial<DefinitionSettings>;
}

/**
 * The first error is stored in the journal, so all versions must check in the same order: numbers, then enums, then
 * texts.
 */
const VALIDATION_ORDER: readonly SettingName[] = ["integer", "word", "text"].flatMap((kind) =>
  SETTING_NAMES.filter((name) => DEFINITION_SETTINGS[name].kind === kind),
);

/** Checks each setting on its own. */
function settingRefusal(change: DefinitionChange, rules: Rules): Refused | undefined {
  for (const name of VALIDATION_ORDER) {
    const value = change[name];
    const refusal = value === undefined ? undefined : valueRefusal(name, value, rules);
    if (refusal !== undefined) return refusal;
  }
  return zoneRefusal(change) ?? rangesRefusal(change.ranges ?? []);
}

function valueRefusal(name: SettingName, value: SettingValue, rules: Rules): Refused | undefined {
  const rule = DEFINITION_SETTINGS[name];
  switch (rule.kind) {
    case "integer": {
      const isWithin = Number.isSafeInteger(value) && Number(value) >= rule.least && Number(value) <= rule.most;
      return isWithin ? undefined : invalid(name, "invalidInteger", { name, least: rule.least, most: rule.most });
    }
    case "word": {
      const words: readonly string[] = rule.words.filter((word) =>
        valueNeeds(name, word).every((needs) => supports(rules, needs)),
      );
      return words.includes(String(value)) ? undefined : invalid(name, "invalidWord", { name, words });
    }
    case "text": {
      const isText = typeof value === "string" && value.length <= rule.lengthMax && isPrintable(value);
      return isText ? undefined : invalid(name, "invalidText", { name, lengthMax: rule.lengthMax });
    }
    case "flag":
    case "template":
    case "ranges":
      return undefined;
  }
}

/** Checks the settings against each other. */
function wholeRefusal(next: Definition, change: DefinitionChange): Refused | undefined {
  if (next.start > next.maximum) {
    const field = change.start === undefined ? "maximum" : "start";
    return invalid(field, "startAfterMaximum", { field, start: next.start, maximum: next.maximum });
  }
  if (next.perTenant && tenantOf(next.prefix) !== "") {
    return invalid("perTenant", "tenantNotPerTenant", { name: localName(next.prefix) });
  }
  if (next.tenantRequired && !next.perTenant) {
    return invalid(change.tenantRequired === undefined ? "perTenant" : "tenantRequired", "requiredNeedsPerTenant");
  }
  const validity = validityRefusal(next, change);
  if (validity !== undefined) return validity;
  const template = readTemplate(next);
  if ("problem" in template) return templateRefusal(template.problem);
  const reason = seriesRefusal(next, template) ?? fiscalYearRefusal(next, template);
  return reason === undefined
    ? lettersRefusal(next, template)
    : refusedWith("VALIDATION_ERROR", blamedField(change), reason);
}

function validityRefusal({ validFrom, validUntil }: Definition, change: DefinitionChange): Refused | undefined {
  for (const [name, day] of Object.entries({ validFrom, validUntil })) {
    if (day !== "" && parseCivilDate(day) === undefined) return invalid(name, "invalidDay", { name });
  }
  if (validFrom === "" || validUntil === "" || validFrom <= validUntil) return undefined;
  const field = change.validUntil === undefined ? "validFrom" : "validUntil";
  return invalid(field, "validityReversed", { validFrom, validUntil });
}

/**
 * Rejects a template that shows both years of a fiscal year, as in 26-27, if that year starts on 1 January: it would
 * show 26-26.
 */
function fiscalYearRefusal(next: Definition, { dateTokens }: Template): Message | undefined {
  const showsBegin = dateTokens.has("FYSTART") || dateTokens.has("FYSTARTYY");
  const showsEnd = dateTokens.has("FY") || dateTokens.has("FYYY");
  if (!showsBegin || !showsEnd || !isCalendarYear(next)) return undefined;
  return phrase("bothYearsInCalendarYear");
}

/** The field that a rejection names when the template can't tell the series apart. */
function blamedField(change: DefinitionChange): string {
  if (change.template !== undefined) return "template";
  if (change.resetRule !== undefined) return "resetRule";
  if (change.scope !== undefined) return "scope";
  if (change.fiscalYearStart !== undefined) return "fiscalYearStart";
  return change.fiscalYearStartDay === undefined ? "template" : "fiscalYearStartDay";
}

/**
 * Keeps `padding` equal to the width of the template's counter. Padding alone rewrites the template, a template alone
 * sets the padding, and if both are given they must agree. The width of a counter with letters is fixed.
 */
function reconcileWidth(
  base: Definition,
  change: DefinitionChange,
  rules: Rules,
): Pick<Definition, "template" | "padding"> | Refused {
  const template = change.template ?? base.template;
  if (template === "") return { template, padding: change.padding ?? base.padding };
  const notation = readNotation(template, base.prefix, rules);
  if ("problem" in notation) return templateRefusal(notation.problem);
  const { width: written, letters } = counterIn(notation.items);
  if (change.padding === undefined) return { template, padding: written };
  const isFixed = letters !== undefined || (change.template !== undefined && written > 0);
  if (isFixed && written !== change.padding) {
    return invalid("padding", "paddingContradicts", { padding: change.padding, written });
  }
  return { template: isFixed ? template : notation.withWidth(change.padding), padding: change.padding };
}

function templateRefusal(problem: Message): Refused {
  return invalid("template", "invalidTemplate", { problem });
}

function zoneRefusal(change: DefinitionChange): Refused | undefined {
  const { timeZone, zoneTransitions } = change;
  if (timeZone === undefined) {
    return zoneTransitions === undefined ? undefined : invalid("timeZone", "transitionsWithoutZone");
  }
  if (timeZone === "") return invalid("timeZone", "zoneWithoutName");
  if (zoneTransitions === undefined) {
    return timeZone === "UTC" ? undefined : invalid("timeZone", "zoneWithoutTransitions");
  }
  const reason = transitionsRefusal(zoneTransitions);
  return reason === undefined ? undefined : refusedWith("VALIDATION_ERROR", "timeZone", reason);
}
