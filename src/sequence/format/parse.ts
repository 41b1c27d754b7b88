import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { type Stripping, strippingOrder } from "../definition/template/ambiguity.js";
import { withChecks } from "../definition/template/check-digits.js";
import { type CounterWidths, DIGITS, readCounter } from "../definition/template/counter.js";
import { type DateValues, periodShown, yearOfEra } from "../definition/template/date-tokens.js";
import {
  checksOf,
  type DateToken,
  EMPTY_SCOPE,
  endsDigits,
  fixedWidth,
  isGrowing,
  type ScopeField,
  type ScopeValues,
  type Template,
  type TemplateItem,
} from "../definition/template/template.js";
import type { Sequence } from "../state/ledger.js";
import { scopeKeyOf } from "../state/series-identity.js";
import { isDigit } from "../text.js";

/** A number's series and counter. */
export interface NumberSlot {
  readonly period: string;
  readonly scopeKey: string;
  readonly counter: number;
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
  const slots: NumberSlot[] = [];
  for (const form of [ledger.form, ...ledger.pastForms]) {
    const slot = readNumber(versionOf(definition.prefix, form.version), fullNumber, form);
    if (slot !== undefined && !slots.some((other) => isSameSlot(other, slot))) slots.push(slot);
  }
  return slots;
}

export function isSameSlot(a: NumberSlot, b: NumberSlot): boolean {
  return a.counter === b.counter && a.period === b.period && a.scopeKey === b.scopeKey;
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
  /** Where the counter is in the text. */
  readonly counterFrom: number;
  readonly counterTo: number;
}

/** Like `readNumber`, but also says where the number's parts are. */
export function numberReader(
  definition: Definition,
  widths?: CounterWidths,
): (fullNumber: string) => ReadNumber | undefined {
  const read = uncheckedReader(definition, widths);
  return (fullNumber) => {
    const number = read(fullNumber);
    return number?.isCheckRight ? number : undefined;
  };
}

/** Creates a test for texts that match the template in everything but their check digits, as most typos do. */
export function wrongCheckTest(definition: Definition, widths?: CounterWidths): (fullNumber: string) => boolean {
  const read = uncheckedReader(definition, widths);
  return (fullNumber) => read(fullNumber)?.isCheckRight === false;
}

/** What reading a definition's numbers needs from its template. */
interface Grammar {
  readonly template: Template;
  readonly checks: ReturnType<typeof checksOf>;
  readonly order: ReturnType<typeof strippingOrder>;
}

/** Every confirm reads a number, and parsing the template would cost more than that. */
const grammars = new WeakMap<Definition, Grammar>();

function grammarOf(definition: Definition): Grammar {
  const known = grammars.get(definition);
  if (known !== undefined) return known;
  const template = templateOf(definition);
  const grammar = { template, checks: checksOf(template.items), order: strippingOrder(template.items) };
  grammars.set(definition, grammar);
  return grammar;
}

function uncheckedReader(
  definition: Definition,
  widths?: CounterWidths,
): (fullNumber: string) => (ReadNumber & { readonly isCheckRight: boolean }) | undefined {
  const { template, checks, order } = grammarOf(definition);
  const { items } = template;
  return (fullNumber) => {
    const pieces = "problem" in order ? undefined : splitNumber(items, order, fullNumber);
    const values = pieces && valuesOf(items, pieces);
    if (pieces === undefined || values === undefined) return undefined;
    const counter = readCounter(template.counter, values.counter, widths);
    const period = periodShown(values.date, definition);
    if (counter === undefined || period === undefined) return undefined;
    const scope = { ...EMPTY_SCOPE, ...values.scope };
    const index = items.findIndex(({ kind }) => kind === "counter");
    const counterFrom = pieces.slice(0, index).join("").length;
    return {
      slot: { period, scopeKey: scopeKeyOf(definition.scope, scope), counter },
      date: values.date,
      scope,
      counterFrom,
      counterTo: counterFrom + values.counter.length,
      isCheckRight: withChecks(checks, pieces) === fullNumber,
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
  let counter = "";
  const date: Partial<Record<DateToken, string>> = {};
  const scope: Partial<Record<ScopeField, string>> = {};
  for (const [index, item] of items.entries()) {
    const piece = pieces[index] ?? "";
    if (!mayWrite(item, piece)) return undefined;
    if (item.kind === "counter") counter = piece;
    else if (item.kind === "date" && !agrees(date, item.token, piece)) return undefined;
    else if (item.kind === "scope" && !agrees(scope, item.field, piece)) return undefined;
  }
  return { counter, date, scope };
}

/** Whether the template item could have produced this piece of text. */
function mayWrite(item: TemplateItem, piece: string): boolean {
  switch (item.kind) {
    case "literal":
      return piece === item.text;
    case "scope":
      return piece !== "";
    case "counter":
      // `readCounter` checks it.
      return true;
    case "check":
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

/**
 * Splits a full number into one piece per template item, in the order that ambiguity.ts proved unique. The pieces'
 * contents are not checked. Returns undefined if the text is too short or lacks a delimiter.
 */
function splitNumber(
  items: readonly TemplateItem[],
  order: readonly Stripping[],
  fullNumber: string,
): readonly string[] | undefined {
  const left: string[] = [];
  const right: string[] = [];
  let rest = items;
  let text = [...fullNumber];
  for (const stripping of order) {
    const isLeft = stripping.side === "left";
    const length = isLeft
      ? lengthAtStart(rest, text, stripping)
      : lengthAtStart(mirrored(rest), [...text].reverse(), stripping);
    if (length < 1 || length > text.length) return undefined;
    if (isLeft) left.push(text.slice(0, length).join(""));
    else right.unshift(text.slice(-length).join(""));
    text = isLeft ? text.slice(length) : text.slice(0, -length);
    rest = isLeft ? rest.slice(1) : rest.slice(0, -1);
  }
  return [...left, text.join(""), ...right];
}

/** How many characters the first item has; below 1 if it cannot be there. */
function lengthAtStart(items: readonly TemplateItem[], text: readonly string[], { delimiter }: Stripping): number {
  const [first, next] = items;
  if (first === undefined) return 0;
  if (delimiter !== undefined && next?.kind === "literal") {
    return text.indexOf(delimiter.character) - [...next.text].indexOf(delimiter.character);
  }
  return isGrowing(first) ? digitsAtStart(text) - digitsBehind(items.slice(1)) : widthOf(first);
}

function digitsAtStart(text: readonly string[]): number {
  const end = text.findIndex((character) => !isDigit(character));
  return end === -1 ? text.length : end;
}

/** How many digits are between a counter and the next non-digit. */
function digitsBehind(items: readonly TemplateItem[]): number {
  let digits = 0;
  for (const item of items) {
    if (item.kind !== "literal") {
      if (endsDigits(item)) break;
      digits += widthOf(item);
      continue;
    }
    const characters = [...item.text];
    const leading = digitsAtStart(characters);
    digits += leading;
    if (leading < characters.length) break;
  }
  return digits;
}

/** In characters, not in code units. */
function widthOf(item: TemplateItem): number {
  return item.kind === "literal" ? [...item.text].length : (fixedWidth(item) ?? 0);
}

function mirrored(items: readonly TemplateItem[]): readonly TemplateItem[] {
  return items
    .map((item) => (item.kind === "literal" ? { ...item, text: [...item.text].reverse().join("") } : item))
    .reverse();
}
