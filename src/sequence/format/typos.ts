import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { isSameFormat } from "../definition/overlap-index.js";
import type { ScopeValues } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import { localName } from "../tenants.js";
import { numberRenderer } from "./render.js";

/** Stands in for a draw's scope in a sample number. */
export const SOME_SCOPE: ScopeValues = { site: "SITE", partition: "PARTITION", documentType: "TYPE" };

/**
 * Warns if a new format has text that its author probably didn't mean to print; otherwise "". Such a format is valid, so
 * only the change that introduces it gets the warning.
 * @param nextNumber default: the first number of a new counter
 */
export function typoWarning(definition: Definition, before?: Definition, nextNumber?: string): string {
  const typos = before !== undefined && isSameFormat(before, definition) ? [] : likelyTypos(definition, before);
  if (typos.length === 0) return "";
  const { prefix, start, updatedAt, zoneTransitions } = definition;
  const first = nextNumber ?? numberRenderer(definition, localDate(updatedAt, zoneTransitions), SOME_SCOPE)(start);
  return `the numbers of ${prefix} will contain ${typos.join(" and ")}: the first is ${JSON.stringify(first)}`;
}

function likelyTypos(definition: Definition, before: Definition | undefined): readonly string[] {
  const { template, separator } = definition;
  const fixedText = fixedTextOf(definition);
  const year = typedYear(definition, before);
  const [placeholder] = /%[A-Za-z]|\bYY(?:YY)?(?:MM(?:DD)?)?\b/.exec(fixedText) ?? [];
  return [
    template !== template.trimStart() && "a leading space",
    template !== template.trimEnd() && "a trailing space",
    /["'`„‚\p{Pi}\p{Pf}]/u.test(fixedText) && "quotation marks",
    placeholder !== undefined && `the text ${placeholder} (dates are written with tokens such as {YYYY})`,
    year !== undefined && `the fixed year ${year} (if the year should change, write {YYYY} before the first draw)`,
    // Most YAML tools read ~ as null.
    template === "" && separator === "~" && 'the separator ~ (write "" for none)',
  ].filter((typo) => typo !== false);
}

function fixedTextOf(definition: Definition): string {
  return templateOf(definition)
    .items.map((item) => (item.kind === "literal" ? item.text : " "))
    .join("");
}

/** This year or the last, if the format has it as text. Once it has numbers, {YYYY} is rejected, as it could repeat them. */
function typedYear(definition: Definition, before: Definition | undefined): number | undefined {
  const { prefix, updatedAt, zoneTransitions } = definition;
  const { year } = localDate(updatedAt, zoneTransitions);
  const yearIn = (text: string) => [year, year - 1].find((one) => text.split(/\D+/).includes(String(one)));
  // A sequence for each year is deliberate, and so is typing the next year in place of the last.
  const isDeliberate = yearIn(`${localName(prefix)} ${before === undefined ? "" : fixedTextOf(before)}`) !== undefined;
  const showsYear = (["YYYY", "YY"] as const).some((token) => templateOf(definition).dateTokens.has(token));
  return isDeliberate || showsYear ? undefined : yearIn(fixedTextOf(definition));
}
