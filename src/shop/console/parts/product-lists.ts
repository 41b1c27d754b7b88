import type { Connection } from "../../../console/api/connection.js";
import { capitalised } from "../../../console/format.js";
import { PRODUCT_FIELDS } from "../../domain/inventory/product-fields.js";
import { type FieldName, fieldWord } from "../../lists/product-columns.js";
import {
  countResults,
  describeRejected,
  missingValueWarnings,
  type ProductResult,
  planImport,
  sendProducts,
} from "../../lists/product-import.js";
import { type ListedProduct, readColumnNames, readProductList } from "../../lists/product-list.js";
import type { List, One, Product } from "../shop.js";

// Reads and imports product lists. This is a separate bundle, loaded when the user chooses a file.

/** Parsing keeps several copies of the file in the browser's memory. */
const MEGABYTES_MAX = 64;
const EXAMPLES_MAX = 3;

export interface ImportChoices {
  /** The chosen column by field. "" leaves a field out. */
  readonly named: Readonly<Record<string, string | undefined>>;
  readonly encoding: string | undefined;
  readonly update: boolean;
}

const labelOf = (field: FieldName) => `${capitalised(fieldWord(field))} column`;
const optionOf = (field: FieldName) => `“${labelOf(field)}”`;

async function bytesOf(file: File): Promise<Buffer> {
  if (file.size <= MEGABYTES_MAX * 1024 ** 2) return Buffer.from(await file.arrayBuffer());
  throw new Error(`${file.name} is larger than ${MEGABYTES_MAX} MB: import it with folio stock import`);
}

/** The fields, and the columns that the user can choose for them. */
export async function readChoices(file: File, encoding: string | undefined) {
  const fields = PRODUCT_FIELDS.map(({ name }) => ({ name, label: labelOf(name) }));
  return { fields, columns: await readColumnNames(await bytesOf(file), { encoding }) };
}

async function* eachProduct(connection: Connection): AsyncGenerator<Product> {
  for (let cursor: string | undefined = ""; cursor !== undefined; ) {
    const page: List<Product> = await connection.get("api/v1/products", { query: { page_size: 100, cursor } });
    yield* page.data;
    cursor = page.meta.next_cursor;
  }
}

/** Reads a list, and returns its preview with a function that imports it. */
export async function prepareProducts(connection: Connection, file: File, { update, ...options }: ImportChoices) {
  const list = await readProductList(await bytesOf(file), { ...options, optionOf });
  const preview = { update, optionOf, isPreview: true };
  const { products, expected, notes } = await planImport(list.rows, eachProduct(connection), preview);
  const write = async (reason: string | undefined): Promise<string> => {
    const mode = { update, isPreview: false };
    // Products may have been created since the preview.
    const plan = await planImport(list.rows, eachProduct(connection), mode);
    const put = async (part: readonly ListedProduct[]) =>
      (await connection.put<One<ProductResult[]>>("api/v1/products", { products: part, update, reason })).data;
    const results = await sendProducts(plan.products, put);
    const rejected = describeRejected(results, false);
    if (rejected !== undefined) throw new Error(`${countResults(results, mode)}. ${rejected}`);
    return countResults(results, mode);
  };
  const kept = expected.filter(({ result }) => result === "kept").length;
  return {
    summary: countResults(expected, preview) + (kept > 0 ? `, ${kept} left unchanged` : ""),
    examples: products.filter((_, index) => expected[index]?.result !== "kept").slice(0, EXAMPLES_MAX),
    warnings: [...missingValueWarnings(products, expected), ...notes].concat(describeRejected(expected, true) ?? []),
    notes: list.notes,
    write,
  };
}

export type PreparedProducts = Awaited<ReturnType<typeof prepareProducts>>;
