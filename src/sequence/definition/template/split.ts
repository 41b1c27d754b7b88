import { isDigit } from "../../text.js";
import { type Stripping, strippingOrder } from "./ambiguity.js";
import { endsDigits, fixedWidth, isGrowing, type TemplateItem } from "./template.js";

/**
 * Splits a full number into one piece per template item, in the order that ambiguity.ts proved unique. The pieces'
 * contents are not checked. Returns undefined if the text is too short or lacks a delimiter.
 */
export function splitNumber(items: readonly TemplateItem[], fullNumber: string): readonly string[] | undefined {
  const order = strippingOrder(items);
  if ("problem" in order) return undefined;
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

/** How many digits stand between a counter and the next non-digit. */
function digitsBehind(items: readonly TemplateItem[]): number {
  let digits = 0;
  for (const item of items) {
    if (item.kind !== "literal") {
      if (endsDigits(item)) break;
      digits += widthOf(item);
      continue;
    }
    const characters = [...item.text];
    const own = digitsAtStart(characters);
    digits += own;
    if (own < characters.length) break;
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
