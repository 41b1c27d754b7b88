import type { Definition } from "../../sequence/definition/definition.js";
import { templateOf } from "../../sequence/definition/definition-template.js";
import { type PlacedCounter, placeReader } from "../../sequence/draws/locate-number.js";
import { numberRenderer } from "../../sequence/format/render.js";
import type { ListOptions } from "./number-list.js";

/**
 * What a list is searched for.
 *
 * @param forms the sequence's definitions, newest first
 */
export function listQuestion(
  forms: readonly Definition[],
): Pick<ListOptions, "fits" | "example" | "countersNeedDates" | "isChronological" | "prefix" | "showsType"> {
  const [definition] = forms;
  if (definition === undefined) throw new Error("a sequence has a definition");
  const readers = forms.map(placeReader);
  return {
    fits: (text) => readers.some((read) => isLikely(read(text))),
    prefix: definition.prefix,
    showsType: [...templateOf(definition).scopeFields].includes("documentType"),
    example: exampleOf(definition),
    countersNeedDates: templateOf(definition).dateTokens.size > 0,
    isChronological: definition.chronological,
  };
}

/** A year such as 0025 is one that a spreadsheet has damaged. */
function isLikely(number: PlacedCounter | undefined): boolean {
  return number !== undefined && (number.place.date === "" || number.place.date >= "1900");
}

function exampleOf(definition: Definition): string {
  const now = new Date();
  const today = { year: now.getUTCFullYear(), month: now.getUTCMonth() + 1, day: now.getUTCDate() };
  const scope = { site: "SITE", partition: "PARTITION", documentType: "TYPE" };
  return numberRenderer(definition, today, scope)(definition.start);
}
