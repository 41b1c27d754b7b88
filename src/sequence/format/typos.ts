import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { isSameFormat } from "../definition/overlap-index.js";
import type { ScopeValues } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import { numberRenderer } from "./render.js";

/** Stands in for a draw's scope in a sample number. */
export const SOME_SCOPE: ScopeValues = { site: "SITE", partition: "PARTITION", documentType: "TYPE" };

/**
 * Warns if a new format has text that its author probably didn't mean to print; otherwise "". Such a format is valid, so
 * only the change that introduces it gets the warning.
 * @param nextNumber default: the first number of a new counter
 */
export function typoWarning(definition: Definition, before?: Definition, nextNumber?: string): string {
  const typos = before !== undefined && isSameFormat(before, definition) ? [] : likelyTypos(definition);
  if (typos.length === 0) return "";
  const { prefix, start, updatedAt, zoneTransitions } = definition;
  const first = nextNumber ?? numberRenderer(definition, localDate(updatedAt, zoneTransitions), SOME_SCOPE)(start);
  return `the numbers of ${prefix} will contain ${typos.join(" and ")}: the first is ${JSON.stringify(first)}`;
}

function likelyTypos(definition: Definition): readonly string[] {
  const { template, separator } = definition;
  const fixedText = templateOf(definition)
    .items.map((item) => (item.kind === "literal" ? item.text : " "))
    .join("");
  const [placeholder] = /%[A-Za-z]|\bYY(?:YY)?(?:MM(?:DD)?)?\b/.exec(fixedText) ?? [];
  return [
    template !== template.trimStart() && "a leading space",
    template !== template.trimEnd() && "a trailing space",
    /["'`„‚\p{Pi}\p{Pf}]/u.test(fixedText) && "quotation marks",
    placeholder !== undefined && `the text ${placeholder} (dates are written with tokens such as {YYYY})`,
    // Most YAML tools read ~ as null.
    template === "" && separator === "~" && 'the separator ~ (write "" for none)',
  ].filter((typo) => typo !== false);
}
