import { NEWEST_RULES, type Rule, type Rules } from "../../levels.js";
import { localName } from "../../tenants.js";
import { isPrintable } from "../../text.js";
import { PADDING_MAX } from "./counter.js";
import { literal, problem, type TemplateItem, type TemplateProblem } from "./template.js";
import { readToken, tokenNamed } from "./tokens.js";

// The two ways to write a template: printf style (`%s%06d`; of two `%d` the first is the year) and
// tokens (`{PREFIX}{YYYY}-{SEQ:6}`). One template uses one of them.

export const TEMPLATE_LENGTH_MAX = 200;

/** A piece of a template. It keeps its source text, so that the counter's width can be rewritten. */
interface Piece {
  readonly text: string;
  /** Usually one item; {FY:YY-YY} has two years and a separator. */
  readonly items: readonly TemplateItem[];
}

export interface Notation {
  readonly items: readonly TemplateItem[];
  /** Returns the template with a decimal counter of this width. */
  readonly withWidth: (width: number) => string;
}

type Pieces = readonly Piece[] | TemplateProblem;

const DIRECTIVE = /%(?:%|s|d|0([1-9]\d*)d)/;
const TOKEN = /\{[A-Z]+(?::[^{}]*)?\}/i;
const PRINTF_PIECE = /%%|%s|%\d*d|%.?|[^%]+/gu;
const TOKEN_PIECE = /\{[^{}]*\}|[{}]|[^{}]+/g;
const YEAR_WIDTH_MAX = 4;

/**
 * Parses a template in either notation.
 * @param rules the cluster's rules; tokens that need a newer level are rejected. Omit it for a stored template.
 */
export function readNotation(template: string, prefix: string, rules = NEWEST_RULES): Notation | TemplateProblem {
  if (template.length > TEMPLATE_LENGTH_MAX) return problem("templateTooLong", { max: TEMPLATE_LENGTH_MAX });
  if (!isPrintable(template)) return problem("templateUnprintable");
  const hasTokens = TOKEN.test(template);
  if (hasTokens && DIRECTIVE.test(template)) return problem("templateMixed");
  const name = localName(prefix);
  const pieces =
    hasTokens || !template.includes("%") ? tokenPieces(template, name, rules) : printfPieces(template, name);
  if ("problem" in pieces) return pieces;
  const counters = pieces.filter(isCounter).length;
  if (counters === 0) return problem("noCounter");
  if (counters > 1) return problem("severalCounters");
  const read = notation(pieces, hasTokens);
  return read.items.some(lacksRf) ? problem("checkNeedsRf") : read;
}

/** The check of ISO 11649 includes the letters RF, so without them no reference would be valid. */
function lacksRf(item: TemplateItem, index: number, items: readonly TemplateItem[]): boolean {
  if (item.kind !== "check" || item.algorithm !== "rf") return false;
  const before = items[index - 1];
  const isCounted = items.slice(index).some(({ kind }) => kind === "counter");
  return before?.kind !== "literal" || !before.text.endsWith("RF") || !isCounted;
}

/** The rules that introduced the template's tokens. */
export function templateNeeds(template: string): readonly Rule[] {
  const pieces = TOKEN.test(template) ? (template.match(TOKEN_PIECE) ?? []) : [];
  return pieces
    .filter((piece) => piece.startsWith("{"))
    .flatMap((piece) => tokenNamed(piece.slice(1, -1))?.needs ?? []);
}

function isCounter({ items }: Piece): boolean {
  return items[0]?.kind === "counter";
}

function notation(pieces: readonly Piece[], hasTokens: boolean): Notation {
  const written = (width: number): string => {
    if (hasTokens) return width === 0 ? "{SEQ}" : `{SEQ:${width}}`;
    return width === 0 ? "%d" : `%0${width}d`;
  };
  const items = mergeLiterals(pieces.flatMap((piece) => piece.items));
  return {
    items,
    withWidth: (width) => pieces.map((piece) => (isCounter(piece) ? written(width) : piece.text)).join(""),
  };
}

function tokenPieces(template: string, prefix: string, rules: Rules): Pieces {
  const pieces: Piece[] = [];
  for (const text of template.match(TOKEN_PIECE) ?? []) {
    if (text === "{" || text === "}") return problem("unmatchedBrace");
    const items = text.startsWith("{") ? readToken(text.slice(1, -1), prefix, rules) : [literal(text)];
    if ("problem" in items) return items;
    pieces.push({ text, items });
  }
  return pieces;
}

function printfPieces(template: string, prefix: string): Pieces {
  const texts = template.match(PRINTF_PIECE) ?? [];
  const numbers = texts.filter((text) => /^%\d*d$/.test(text)).length;
  if (numbers > 2) return problem("tooManyDirectives");
  const pieces: Piece[] = [];
  let yearIsDue = numbers === 2;
  for (const text of texts) {
    const item = text.startsWith("%") ? directiveItem(text, prefix, yearIsDue) : literal(text);
    if ("problem" in item) return item;
    if (item.kind === "date") yearIsDue = false;
    pieces.push({ text, items: [item] });
  }
  return pieces;
}

function directiveItem(text: string, prefix: string, isYear: boolean): TemplateItem | TemplateProblem {
  if (text === "%%") return literal("%");
  if (text === "%s") return literal(prefix);
  const match = DIRECTIVE.exec(text);
  if (match === null || match[0] !== text) return problem("unknownDirective", { text });
  const width = Number(match[1] ?? 0);
  if (isYear) {
    return width <= YEAR_WIDTH_MAX ? { kind: "date", token: "YYYY" } : problem("invalidYearWidth");
  }
  return width <= PADDING_MAX ? { kind: "counter", width } : problem("counterTooWide", { text, max: PADDING_MAX });
}

export function mergeLiterals(items: readonly TemplateItem[]): TemplateItem[] {
  const merged: TemplateItem[] = [];
  for (const item of items) {
    const last = merged.at(-1);
    if (item.kind !== "literal" || last?.kind !== "literal") merged.push(item);
    else merged[merged.length - 1] = literal(last.text + item.text);
  }
  return merged.filter((item) => item.kind !== "literal" || item.text !== "");
}
