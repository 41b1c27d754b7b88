import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { checkDigits } from "../definition/template/check-digits.js";
import { yearOfEra } from "../definition/template/date-tokens.js";
import { type DateValues, periodShown } from "../definition/template/period-tokens.js";
import { splitNumber } from "../definition/template/split.js";
import {
  type DateToken,
  EMPTY_SCOPE,
  type ScopeField,
  type ScopeValues,
  type TemplateItem,
} from "../definition/template/template.js";
import type { Sequence } from "../state/ledger.js";
import { scopeKeyOf } from "../state/series-identity.js";

/** A number's series and counter. */
export interface NumberSlot {
  readonly period: string;
  readonly scopeKey: string;
  readonly counter: number;
}

/** The counter's minimum width. It is a range because the padding may have changed. */
export interface CounterWidths {
  readonly widthLeast: number;
  readonly widthMost: number;
}

/**
 * Every slot that the full number can name, in any form that the sequence has used: usually one, and none for a text it
 * doesn't produce. Does not check whether the number was drawn.
 * @param versionOf reads any version of the definition
 */
export function slotsOfNumber(
  { definition, ledger }: Pick<Sequence, "definition" | "ledger">,
  versionOf: (prefix: string, version: number) => Definition,
  fullNumber: string,
): readonly NumberSlot[] {
  const slots = new Map<string, NumberSlot>();
  for (const form of [ledger.form, ...ledger.pastForms]) {
    const slot = readNumber(versionOf(definition.prefix, form.version), fullNumber, form);
    if (slot !== undefined) slots.set(JSON.stringify([slot.period, slot.scopeKey, slot.counter]), slot);
  }
  return [...slots.values()];
}

/** The slot that the full number names under this definition; undefined if it doesn't match the template. */
export function readNumber(definition: Definition, fullNumber: string, widths?: CounterWidths): NumberSlot | undefined {
  return numberReader(definition, widths)(fullNumber)?.slot;
}

export interface ReadNumber {
  readonly slot: NumberSlot;
  /** The text of its date tokens. */
  readonly date: DateValues;
  readonly scope: ScopeValues;
  /** Where the counter stands in the text. */
  readonly counterFrom: number;
  readonly counterTo: number;
}

/** Like `readNumber`, but parses the template only once. */
export function numberReader(
  definition: Definition,
  widths?: CounterWidths,
): (fullNumber: string) => ReadNumber | undefined {
  const { items, width } = templateOf(definition);
  const counterWidths = widths ?? { widthLeast: width, widthMost: width };
  return (fullNumber) => {
    const pieces = splitNumber(items, fullNumber);
    const values = pieces && valuesOf(items, pieces);
    if (pieces === undefined || values === undefined) return undefined;
    const counter = counterOf(values.counter, counterWidths);
    const period = periodShown(values.date, definition);
    if (counter === undefined || period === undefined) return undefined;
    const scope = { ...EMPTY_SCOPE, ...values.scope };
    const place = items.findIndex(({ kind }) => kind === "counter");
    const counterFrom = pieces.slice(0, place).join("").length;
    return {
      slot: { period, scopeKey: scopeKeyOf(definition.scope, scope), counter },
      date: values.date,
      scope,
      counterFrom,
      counterTo: counterFrom + values.counter.length,
    };
  };
}

interface Values {
  readonly counter: string;
  readonly date: DateValues;
  readonly scope: Partial<Record<ScopeField, string>>;
}

/** The values in the pieces; undefined if a piece doesn't match its item or two contradict each other. */
function valuesOf(items: readonly TemplateItem[], pieces: readonly string[]): Values | undefined {
  let before = "";
  let counter = "";
  const date: Partial<Record<DateToken, string>> = {};
  const scope: Partial<Record<ScopeField, string>> = {};
  for (const [place, item] of items.entries()) {
    const piece = pieces[place] ?? "";
    if (!mayWrite(item, piece, before)) return undefined;
    if (item.kind === "counter") counter = piece;
    else if (item.kind === "date" && !agrees(date, item.token, piece)) return undefined;
    else if (item.kind === "scope" && !agrees(scope, item.field, piece)) return undefined;
    before += piece;
  }
  return { counter, date, scope };
}

function mayWrite(item: TemplateItem, piece: string, before: string): boolean {
  switch (item.kind) {
    case "literal":
      return piece === item.text;
    case "check":
      return piece === checkDigits(item.algorithm, before);
    case "scope":
      return piece !== "";
    case "counter":
      return DIGITS.test(piece);
    case "date":
      return item.token === "G" ? yearOfEra(piece, 1) !== undefined : DIGITS.test(piece);
  }
}

/** Records the value. Returns false if the number showed a different one elsewhere. */
function agrees<Name extends string, Value>(shown: Partial<Record<Name, Value>>, name: Name, value: Value): boolean {
  shown[name] ??= value;
  return shown[name] === value;
}

const DIGITS = /^[0-9]+$/;

function counterOf(text: string, { widthLeast, widthMost }: CounterWidths): number | undefined {
  const counter = DIGITS.test(text) ? Number(text) : Number.NaN;
  if (!Number.isSafeInteger(counter) || text.length < widthLeast) return undefined;
  const isPadded = text.length > String(counter).length;
  return isPadded && text.length > widthMost ? undefined : counter;
}
