import { type Definition, defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { placeReader } from "../../../../src/sequence/draws/locate-number.js";
import { numberRenderer } from "../../../../src/sequence/format/render.js";
import { type Misfit, type PlacedNumber, placeNumbers } from "../../../../src/tools/lists/match-numbers.js";
import { type ListOptions, readNumberList } from "../../../../src/tools/lists/number-lists/number-list.js";
import { ListError } from "../../../../src/tools/lists/spreadsheet/errors.js";

export const INV: Definition = {
  ...defaultDefinition("INV", 0),
  template: "{PREFIX}{YYYY}-{SEQ:4}",
  resetRule: "yearly",
};
export const DN: Definition = {
  ...defaultDefinition("DN", 0),
  template: "{PREFIX}-{SITE}-{YYYY}-{SEQ:4}",
  scope: "site",
  resetRule: "yearly",
};

const SCOPE = { site: "SITE", partition: "", documentType: "" };

/**
 * Parses a list as `folio import` does, and "places" each number: it works out its series and counter. Rows that don't
 * match the sequence's format are returned as `misfits`.
 */
export async function placed(definition: Definition, file: string | Buffer, options: Partial<ListOptions> = {}) {
  const read = placeReader(definition);
  const list = await readNumberList(Buffer.from(file), {
    fits: (text) => read(text) !== undefined,
    example: numberRenderer(definition, { year: 2025, month: 1, day: 1 }, SCOPE)(1),
    formats: [definition],
    named: {},
    countersNeedDates: definition.resetRule !== "never",
    ...options,
  });
  const numbers: PlacedNumber[] = [];
  const misfits: Misfit[] = [];
  placeNumbers(definition, list, {
    placed: (number) => numbers.push(number),
    misfit: (misfit) => misfits.push(misfit),
    empty: () => undefined,
  });
  return { ...list, numbers, misfits };
}

/** Lists the result as "number document". */
export function summary({ numbers }: { readonly numbers: readonly PlacedNumber[] }): readonly string[] {
  return numbers.map(({ fullNumber, documentRef }) => `${fullNumber} ${documentRef}`.trim());
}

/** The error that reading a list fails with; "" if it succeeds. */
export async function errorMessage(definition: Definition, file: string | Buffer, options: Partial<ListOptions> = {}) {
  try {
    await placed(definition, file, options);
  } catch (error) {
    if (error instanceof ListError) return error.message;
    throw error;
  }
  return "";
}
