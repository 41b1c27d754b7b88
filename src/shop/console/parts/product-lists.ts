import type { Connection } from "../../../tools/console/api/connection.js";
import { capitalised } from "../../../tools/console/format.js";
import { PRODUCT_FIELDS } from "../../domain/inventory/product-fields.js";
import { badRowsError, countBadRows, groupFaults, repeatedIdAdvice } from "../../lists/bad-rows.js";
import type { DecimalMark } from "../../lists/decimal-mark.js";
import { type FieldName, fieldWord } from "../../lists/product-columns.js";
import {
  countResults,
  describeRejected,
  missingNameAdvice,
  missingValueWarnings,
  type ProductResult,
  planImport,
  sendPreviewed,
  shareWarnings,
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
  readonly decimalMark: DecimalMark | undefined;
  readonly update: boolean;
  readonly skipBadRows: boolean;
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
export async function prepareProducts(connection: Connection, file: File, choices: ImportChoices) {
  const { update, skipBadRows } = choices;
  const labels = { optionOf, markOption: "“Decimal mark”", updateOption: "“Also update existing products”" };
  const list = await readProductList(await bytesOf(file), { ...choices, ...labels });
  const preview = { update, skipBadRows, optionOf, isPreview: true };
  const plan = await planImport(list.rows, eachProduct(connection), preview);
  const { products, expected, notes } = plan;
  const shares = shareWarnings(plan);
  const faults = [...list.faults, ...plan.faults];
  const error = badRowsError({ rows: products, faults }, skipBadRows, "tick “Leave out bad rows”", optionOf);
  const summarise = (results: readonly ProductResult[], isPreview: boolean): string => {
    const kept = results.filter(({ result }) => result === "kept").length;
    const others = [kept > 0 && `${kept} left unchanged`, faults.length > 0 && `${countBadRows(faults)} left out`];
    return [countResults(results, { update, isPreview }), ...others.filter(Boolean)].join(", ");
  };
  const write = async (reason: string | undefined) => {
    if (error !== undefined) throw error;
    const put = async (part: readonly ListedProduct[], mayChange: boolean) => {
      const body = { products: part, update: mayChange, reason };
      return (await connection.put<One<ProductResult[]>>("api/v1/products", body)).data;
    };
    const results = await sendPreviewed(plan, put);
    return { summary: summarise(results, false), rejected: describeRejected(results, false) };
  };
  return {
    summary:
      error === undefined
        ? summarise(expected, true)
        : `Nothing can be imported yet: the list has ${countBadRows(faults)}`,
    badRows: groupFaults(faults),
    examples: products.filter((_, index) => expected[index]?.result !== "kept").slice(0, EXAMPLES_MAX),
    warnings: [...list.warnings, ...missingValueWarnings(products, expected), ...notes, ...shares].concat(
      describeRejected(expected, true) ?? [],
      missingNameAdvice(products, expected, optionOf),
      repeatedIdAdvice(list, optionOf),
    ),
    notes: list.notes,
    hasShares: shares.length > 0,
    write,
  };
}

export type PreparedProducts = Awaited<ReturnType<typeof prepareProducts>>;
