import { invariant } from "../../lib/assert.js";
import { localName } from "../tenants.js";
import type { Definition } from "./definition.js";
import { readingOf } from "./template/ambiguity.js";
import { type Letters, writeLetters } from "./template/letters.js";
import { mergeLiterals, readNotation } from "./template/parser.js";
import {
  assembleTemplate,
  counterIn,
  type Template,
  type TemplateItem,
  type TemplateProblem,
} from "./template/template.js";

/** The settings that determine a number's format. */
export type NumberFormat = Pick<Definition, "prefix" | "template" | "padding" | "separator">;

/** The template in force: the written one, or prefix, separator and padded counter. */
export function readTemplate(format: NumberFormat): Template | TemplateProblem {
  const items = itemsOf(format);
  if ("problem" in items) return items;
  // Checks that numbers of this template can be parsed back, and finds the characters that end a site or other free
  // text.
  const delimiters = readingOf(items);
  return "problem" in delimiters ? delimiters : assembleTemplate(items, delimiters);
}

/**
 * The format's head: a text that all its numbers start with, such as "INV-" for `{PREFIX}-{SEQ}`. It is computed
 * without parsing the template, so it is cheap enough for thousands of sequences. If the template has both { and %,
 * only the parser can tell which is a literal, so the head is "".
 */
export function numberHead({ prefix, template, separator }: NumberFormat): string {
  if (template === "") return localName(prefix) + separator;
  if (template.includes("{") && template.includes("%")) return "";
  // Every template has a counter.
  const end = template.search(/[{}%]/);
  const [before, rest] = [template.slice(0, end), template.slice(end)];
  const token = ["{PREFIX}", "%s"].find((candidate) => rest.startsWith(candidate));
  if (token === undefined) return before;
  const [behind = ""] = rest.slice(token.length).split(/[{}%]/, 1);
  return before + localName(prefix) + behind;
}

/** The template of a definition that has been validated. */
export function templateOf(definition: NumberFormat): Template {
  const template = readTemplate(definition);
  invariant(!("problem" in template), () => `the stored template of ${definition.prefix} must be valid`);
  return template;
}

/** The letters of a format's counter; undefined if it is decimal or the template is invalid. */
export function lettersOf(format: Pick<NumberFormat, "prefix" | "template">): Letters | undefined {
  // Most formats are decimal, and needn't be parsed.
  if (!format.template.includes("..")) return undefined;
  const notation = readNotation(format.template, format.prefix);
  return "problem" in notation ? undefined : counterIn(notation.items).letters;
}

function itemsOf(format: NumberFormat): readonly TemplateItem[] | TemplateProblem {
  if (format.template === "") {
    return mergeLiterals([
      { kind: "literal", text: localName(format.prefix) + format.separator },
      { kind: "counter", width: format.padding },
    ]);
  }
  const notation = readNotation(format.template, format.prefix);
  return "problem" in notation ? notation : notation.items;
}

/** A counter as people know it: 0014 for 20 in hexadecimal, and 20 if the counter has no letters. */
export function shownCounter(format: NumberFormat | undefined, counter: number): string {
  const letters = format && lettersOf(format);
  return letters === undefined ? String(counter) : writeLetters(letters, counter);
}
