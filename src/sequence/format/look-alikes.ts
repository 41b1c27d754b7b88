import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { withChecks } from "../definition/template/check-digits.js";
import { writeCounter } from "../definition/template/counter.js";
import { checksOf, fixedWidth, type TemplateItem } from "../definition/template/template.js";
import { type PlacedCounter, placeReader } from "../draws/locate-number.js";

export type MeantNumber = PlacedCounter & { readonly fullNumber: string };
export type LookAlike = MeantNumber & { readonly hasWrongCheck: boolean };

/** With Japanese input, the hyphen key types the long vowel mark U+30FC. After kana, that is part of a word. */
const SEPARATORS = /(?:[\p{P}\p{Dash}\s]|(?<![\p{sc=Hiragana}\p{sc=Katakana}])\u30fc)+/gu;
/** Limits the backtracking over sites and other free text. */
const TEXT_LENGTH_MAX = 100;

/**
 * Returns a function that finds the number from which a text differs at most in letter case, character width, spaces,
 * punctuation, leading zeros and check digits.
 */
export function lookAlikeReader(format: Definition): (text: string) => LookAlike | undefined {
  const { items, scopeFields } = templateOf(format);
  const groups = items.map((item) => `(${itemPattern(item, scopeFields.size > 0)})`);
  const pattern = new RegExp(`^ ?${groups.join(" ?")} ?$`, "diu");
  const [read, checks] = [placeReader(format), checksOf(items)];
  return (given) => {
    if (given.length > TEXT_LENGTH_MAX) return undefined;
    // Each run of separators becomes one character, so that a site has the same position in both texts.
    const text = given.normalize("NFKC").replace(SEPARATORS, (run) => run.charAt(0));
    const spans = pattern.exec(text.replace(SEPARATORS, " "))?.indices;
    if (spans === undefined) return undefined;
    const pieces = items.map((item, index) => respell(item, text.slice(...(spans[index + 1] ?? []))));
    const fullNumber = withChecks(checks, pieces);
    const found = read(fullNumber);
    // Without its dash, {YYYY}-{SEQ} would turn the credit note 900001 into a number of the year 9000.
    if (found === undefined || !/^(?:19|20|$)/.test(found.place.date)) return undefined;
    return { ...found, fullNumber, hasWrongCheck: fullNumber !== pieces.join("") };
  };
}

/** @param needsSeparators the format has free text, which would match anything without them */
function itemPattern(item: TemplateItem, needsSeparators: boolean): string {
  if (item.kind === "scope") return ".+?";
  if (item.kind === "counter") return item.letters === undefined ? "\\d+" : `\\w{${item.width}}`;
  // A month or day without its zero is only clear between separators.
  if (item.kind === "date" && fixedWidth(item) === 2) return "\\w{2}|(?<= )\\d(?= )";
  if (item.kind !== "literal") return `\\w{${fixedWidth(item) ?? "1,2"}}`;
  const characters = [...item.text.normalize("NFKC").replace(SEPARATORS, needsSeparators ? " " : "")];
  return characters.map((character) => `\\u{${character.codePointAt(0)?.toString(16)}}`).join(" ?");
}

function respell(item: TemplateItem, piece: string): string {
  if (item.kind === "literal") return item.text;
  if (item.kind === "counter" && item.letters === undefined) return writeCounter(item, Number(piece));
  return item.kind === "scope" ? piece : piece.toUpperCase().padStart(fixedWidth(item) ?? 0, "0");
}
