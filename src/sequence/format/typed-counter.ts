import type { Definition, SettingChange } from "../definition/definition.js";
import { lettersOf, readTemplate, templateOf } from "../definition/definition-template.js";
import { DIGITS, PADDING_MAX, writeCounter } from "../definition/template/counter.js";
import { readLetters } from "../definition/template/letters.js";
import { readNotation } from "../definition/template/parser.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import { withoutNull } from "./database-null.js";
import { type NumberSlot, readNumber, wrongCheckTest } from "./parse.js";
import { numberRenderer } from "./render.js";

// People give a counter as an integer (336), as its text (AC698), or as a full number (H-0150). Plain digits always
// mean the integer, because scripts rely on that.

/** The series that a full number must belong to. An absent field accepts any, and "" stands for all at once. */
export type TargetSeries = Partial<Pick<NumberSlot, "period" | "scopeKey">>;

export interface TypedCounter {
  readonly counter: number;
  /** Set if the digits are also the text of another counter. It gives both readings. */
  readonly warning?: string;
  /** Set if a full number was typed. */
  readonly slot?: NumberSlot;
}

/** `problem` continues a sentence that starts with the field's name. `period` is set for a number of another period. */
export type CounterReading = TypedCounter | { readonly problem: string; readonly period?: string };

/** The value of plain digits; undefined for any other text, and for digits that exceed every counter. */
export function plainCounter(text: string): number | undefined {
  return DIGITS.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : undefined;
}

/** @param definition may be a draft with an invalid format */
export function readTypedCounter(definition: Definition, text: string, target: TargetSeries): CounterReading {
  const counter = plainCounter(text);
  if (counter === undefined) return unlessNull(definition, text, readText(definition, text, target));
  // A value for all periods may have been copied from a number of any of them.
  const written = readText(definition, text, target.period ? { period: target.period } : {});
  // The highest integer stands for "no maximum".
  if ("problem" in written || written.counter === counter || counter === Number.MAX_SAFE_INTEGER) return { counter };
  const [taken, other] = [counter, written.counter].map((one) => `${one} (${counterText(definition, one)})`);
  const [keep, change] = [counter, written.counter].map((one) => unambiguousCounter(definition, one));
  const warning = `${text} is read as the counter ${taken}, but it is also the text of the counter ${other}. Write ${keep} for the first, or ${change} for the second`;
  return { counter, warning };
}

/** A script may pass on the result of an empty query, and NULL fits a counter with four letters. */
function unlessNull(definition: Definition, text: string, reading: CounterReading): CounterReading {
  if ("problem" in reading || withoutNull(text) !== "") return reading;
  const instead = unambiguousCounter(definition, reading.counter);
  return { problem: `is ${text}, which databases print for no value. If you mean that counter, write ${instead}` };
}

function readText(definition: Definition, text: string, target: TargetSeries): CounterReading {
  const { prefix, start, scope } = definition;
  if ("problem" in readTemplate(definition)) return { problem: `can't be read, because the format is invalid` };
  const letters = lettersOf(definition);
  const counter = letters && readLetters(letters, text);
  if (counter !== undefined) return { counter };
  const slot = readNumber(definition, text);
  if (slot === undefined) {
    if (wrongCheckTest(definition)(text)) return { problem: `is ${text}, whose check digits are wrong` };
    const format = definition.template || counterText(definition, start);
    const given = JSON.stringify(text.slice(0, 100));
    return {
      problem: `must be an integer from 0 to ${Number.MAX_SAFE_INTEGER}, or a number of ${prefix} (${format}), not ${given}`,
    };
  }
  const { period = slot.period, scopeKey = slot.scopeKey } = target;
  if (period !== slot.period) return { ...otherSeries(text, "period", slot.period, period), period: slot.period };
  const [shown = "", wanted = ""] = [slot.scopeKey, scopeKey].map((key) => key.slice(scope.length + 1).normalize());
  return shown === wanted ? { counter: slot.counter, slot } : otherSeries(text, scope.replace("_", " "), shown, wanted);
}

function otherSeries(text: string, kind: string, shown: string, wanted: string) {
  const why = wanted === "" ? `but it applies to every ${kind}: give only the counter` : `not to ${wanted}`;
  return { problem: `is ${text}, which belongs to the ${kind} ${shown}, ${why}` };
}

/** The counter's full number, or only its own part if the rest depends on a date or a scope. */
export function counterText(definition: Definition, value: number): string {
  const { counter, dateTokens, scopeFields } = templateOf(definition);
  if (dateTokens.size > 0 || scopeFields.size > 0) return writeCounter(counter, value);
  return numberRenderer(definition, { year: 2000, month: 1, day: 1 }, EMPTY_SCOPE)(value);
}

/** A way to type the counter that has only one reading. */
export function unambiguousCounter(definition: Definition, counter: number): string {
  const readAsText = (text: string) => {
    const read = readText(definition, text, {});
    return "problem" in read ? undefined : read.counter;
  };
  const text = withoutNull(counterText(definition, counter));
  if (lettersOf(definition) !== undefined && !DIGITS.test(text) && readAsText(text) === counter) return text;
  if (counter === Number.MAX_SAFE_INTEGER) return String(counter);
  // With enough leading zeros, digits are too long to be a text.
  let digits = String(counter);
  while ((readAsText(digits) ?? counter) !== counter) digits = `0${digits}`;
  return digits;
}

/** The definition that the counters in a change are read with. It isn't validated, since that needs those counters. */
export function draftDefinition(base: Definition, change: SettingChange): Definition {
  const { start, maximum, ranges } = base;
  const padding = Math.min(change.padding ?? base.padding, PADDING_MAX);
  const draft = { ...base, ...change, padding, start, maximum, ranges } as Definition;
  if (change.padding === undefined || lettersOf(draft) !== undefined) return draft;
  const notation = readNotation(draft.template, draft.prefix);
  return "problem" in notation ? draft : { ...draft, template: notation.withWidth(padding) };
}

type Settings = Readonly<Record<string, unknown>>;

/** The settings, and the fields of a range, that hold a counter. */
export const COUNTER_SETTINGS: readonly string[] = ["start", "maximum"];

/** Converts each counter that the settings give as a string, also those in `ranges`. */
export function mapCounters(settings: Settings, convert: (text: string, field: string) => number): Settings {
  const convertRange = (range: unknown, index: number) =>
    typeof range === "object" && range !== null && !Array.isArray(range)
      ? mapCounters({ ...range }, (text, field) => convert(text, `ranges.${index}.${field}`))
      : range;
  const entries = Object.entries(settings).map(([name, value]) => {
    if (name === "ranges" && Array.isArray(value)) return [name, value.map(convertRange)];
    return [name, COUNTER_SETTINGS.includes(name) && typeof value === "string" ? convert(value, name) : value];
  });
  return Object.fromEntries(entries);
}

/**
 * Replaces the typed counters among the settings with integers. They apply to every site, partition and type.
 * @param period the period that a full number may belong to; "" for none
 * @returns the first problem, or else the settings and their warnings
 */
export function readCounterSettings(draft: Definition, given: Settings, period: string) {
  const problems: { readonly field: string; readonly problem: string }[] = [];
  const warnings: { readonly field: string; readonly warning: string }[] = [];
  const settings = mapCounters(given, (text, field) => {
    const read = readTypedCounter(draft, text, { period, scopeKey: "" });
    if ("problem" in read) problems.push({ field, problem: read.problem });
    else if (read.warning) warnings.push({ field, warning: read.warning });
    return "problem" in read ? Number.NaN : read.counter;
  });
  return problems[0] ?? { settings, warnings };
}

/** The texts that `mapCounters` would convert. */
export function typedCounters(settings: Settings): readonly string[] {
  const texts: string[] = [];
  mapCounters(settings, (text) => texts.push(text));
  return texts;
}
