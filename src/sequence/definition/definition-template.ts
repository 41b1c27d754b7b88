import { invariant } from "../../lib/assert.js";
import type { Definition } from "./definition.js";
import { readingOf } from "./template/ambiguity.js";
import { mergeLiterals, readNotation } from "./template/parser.js";
import { assembleTemplate, type Template, type TemplateItem, type TemplateProblem } from "./template/template.js";

/** What of a definition says how its numbers look. */
export type NumberLook = Pick<Definition, "prefix" | "template" | "padding" | "separator">;

/** The template in force: the written one, or prefix, separator and padded counter. */
export function readTemplate(look: NumberLook): Template | TemplateProblem {
  const items = itemsOf(look);
  if ("problem" in items) return items;
  const delimiters = readingOf(items);
  return "problem" in delimiters ? delimiters : assembleTemplate(items, delimiters);
}

/**
 * What all its numbers begin with, or a part of it: cheap enough to compute for thousands of sequences. A template with tokens takes %
 * as it is, and the other way round.
 */
export function numberHead({ prefix, template, separator }: NumberLook): string {
  if (template === "") return prefix + separator;
  if (template.includes("{") && template.includes("%")) return "";
  // Every template has a counter.
  const end = template.search(/[{}%]/);
  const [before, rest] = [template.slice(0, end), template.slice(end)];
  const token = ["{PREFIX}", "%s"].find((one) => rest.startsWith(one));
  if (token === undefined) return before;
  const [behind = ""] = rest.slice(token.length).split(/[{}%]/, 1);
  return before + prefix + behind;
}

/** Of a definition that was accepted. */
export function templateOf(definition: NumberLook): Template {
  const template = readTemplate(definition);
  invariant(!("problem" in template), () => `the template of ${definition.prefix} was accepted and stays readable`);
  return template;
}

function itemsOf(look: NumberLook): readonly TemplateItem[] | TemplateProblem {
  if (look.template === "") {
    return mergeLiterals([
      { kind: "literal", text: look.prefix + look.separator },
      { kind: "counter", width: look.padding },
    ]);
  }
  const notation = readNotation(look.template, look.prefix);
  return "problem" in notation ? notation : notation.items;
}
