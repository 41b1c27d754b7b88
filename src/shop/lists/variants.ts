import type { Row } from "../../tools/lists/spreadsheet/rows.js";
import { type FieldName, matches, type ProductColumn } from "./product-columns.js";

/** What Shopify writes as the option of a product that has no variants. */
const NO_OPTION = "Default Title";

/**
 * Reads the variants of a Shopify export, where each has a row. A product's rows share a handle, and only the first has
 * its title and vendor. Returns undefined for any other list.
 */
export function readVariants(names: readonly string[], rows: readonly Row[]) {
  const [handle] = matches(names, [/^(?:url)?handle$/]);
  const options = matches(names, [/^option\dvalue$/]);
  if (handle === undefined || options.length + matches(names, [/^variantsku$/]).length === 0) return undefined;
  const firstRows = new Map<string | undefined, Row>();
  for (const row of rows) {
    if (row.cells[handle] && !firstRows.has(row.cells[handle])) firstRows.set(row.cells[handle], row);
  }
  return {
    columns: [handle, ...options],
    /** The row from which a variant inherits a field that it lacks, if there is one. */
    sourceOf: ({ cells }: Row, field: FieldName, index: number) =>
      !cells[index] && (field === "name" || field === "supplier") ? firstRows.get(cells[handle]) : undefined,
    /** What tells the variant from the others on an invoice, such as " - M / Blue". */
    suffix: ({ cells }: Row): string => {
      const values = options.map((index) => cells[index]).filter((value) => value && value !== NO_OPTION);
      return values.length === 0 ? "" : ` - ${values.join(" / ")}`;
    },
  };
}

/** Returns a test for the rows of a WooCommerce export that only group others, and have no price or stock to sell. */
export function parentTest(names: readonly string[], columns: readonly ProductColumn[]): (row: Row) => boolean {
  const [type = -1] = matches(names, [/^type$/]);
  const [price, quantity = -1] = ["price", "available"].map(
    (name) => columns.find(({ field }) => field.name === name)?.index,
  );
  return ({ cells }) =>
    price !== undefined && /^(?:variable|grouped)\b/.test(cells[type] ?? "") && !cells[price] && !cells[quantity];
}

export type Variants = ReturnType<typeof readVariants>;
