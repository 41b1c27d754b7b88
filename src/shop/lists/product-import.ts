// Previews and imports a product list, for the command line and the console.

import { ListError } from "../../tools/lists/spreadsheet/errors.js";
import { abridge } from "../../tools/lists/spreadsheet/rows.js";
import { PRODUCT_FIELDS, type ProductResponse, sharesOnTop } from "../domain/inventory/product-fields.js";
import type { RowFault } from "./bad-rows.js";
import { type ColumnOptions, columnOption, type FieldName, fieldWord } from "./product-columns.js";
import { type ListedProduct, type ProductRow, withSuffix } from "./product-list.js";

const PRODUCTS_PER_CALL = 100;

/** What PUT /products did with a product. */
export interface ProductResult {
  readonly product_id: string;
  readonly result: "created" | "changed" | "kept" | "refused";
  readonly message?: string;
}

interface PlanOptions extends Pick<ColumnOptions, "optionOf"> {
  /** Existing products are changed, too. */
  readonly update: boolean;
  readonly isPreview: boolean;
  /** New products without a name are left out, instead of being sent and rejected. */
  readonly skipBadRows?: boolean;
}

interface ImportPlan {
  /** The products to send. */
  readonly products: readonly ListedProduct[];
  /** For a preview or an update: the result that each product would get. */
  readonly expected: readonly ProductResult[];
  readonly notes: readonly string[];
  /** The rows that are left out because they would create a wrong product. */
  readonly faults: readonly RowFault[];
  /** For a preview or an update: the products that it is based on. */
  readonly stored: Stored;
}

type Stored = ReadonlyMap<string, ProductResponse>;

/**
 * Decides what to send for each row.
 * @param existing all products, sorted by id; only read as far as necessary
 * @throws ListError if the list would create products, but seems to lack their prices
 */
export async function planImport(
  rows: readonly ProductRow[],
  existing: AsyncIterable<ProductResponse>,
  { update, isPreview, skipBadRows = false, optionOf = columnOption }: PlanOptions,
): Promise<ImportPlan> {
  const isDoubtful = (row: ProductRow) => row.prices === "missing" || faultIfNew(row) !== undefined;
  const needsAll = isPreview || update || skipBadRows || rows.some(isDoubtful);
  const stored: Stored =
    needsAll || rows.some((row) => row.mayBeMarked) ? await readStored(existing, needsAll) : new Map();
  const listed = new Set(rows.map(({ product }) => product.product_id));
  const withheld = new Set<FieldName>();
  const all = rows.map(({ product, forNew = {}, suffix = "", mayBeMarked }) => {
    const id = mayBeMarked ? matchId(product.product_id, stored, listed) : product.product_id;
    const whole = withSuffix({ ...forNew, ...product, product_id: id }, suffix);
    const before = stored.get(id);
    if (before === undefined) return whole;
    // A variant keeps its options in its name, but doesn't gain them.
    const change = withSuffix({ ...product, product_id: id }, before.name.endsWith(suffix) ? suffix : "");
    for (const name of differences(whole, { ...before, ...change })) withheld.add(name);
    return change;
  });
  const isNew = (index: number) => !stored.has(all[index]?.product_id ?? "");
  if (rows.some((row, index) => row.prices === "missing" && isNew(index) && all[index]?.name !== undefined)) {
    throw missingPricesError(optionOf);
  }
  // An import that would leave out every row must still fail.
  const skipsNameless = skipBadRows && all.some(({ name }, index) => name !== undefined || !isNew(index));
  const found = rows.map((row, index) => {
    if (!isNew(index)) return undefined;
    const { product_id: id = "", name } = all[index] ?? {};
    const nameless =
      skipsNameless && name === undefined ? { cause: "New product without a name", detail: id } : undefined;
    const fault = nameless ?? faultIfNew(row);
    return fault && { ...fault, line: row.line };
  });
  const products = all.filter((_, index) => found[index] === undefined);
  const faults = found.filter((fault) => fault !== undefined);
  const notes = [...withheld].map(
    (name) =>
      `Existing products keep their ${fieldWord(name)}, although the list differs. To change it, name its column with ${optionOf(name)}.`,
  );
  const expected =
    isPreview || update
      ? products.map((one) => ({ product_id: one.product_id, ...predict(one, stored.get(one.product_id), update) }))
      : [];
  return { products, expected, notes: update ? notes : [], faults, stored };
}

/** Why a row mustn't create a product, although it may update one. */
function faultIfNew({ product, forNew, prices, looksLikeTotal }: ProductRow): Omit<RowFault, "line"> | undefined {
  const { product_id: id, name, price } = { ...forNew, ...product };
  if (looksLikeTotal) {
    const detail = `${id} looks like a row of totals. If it is a product, create it in the console first`;
    return { cause: "Row of totals", detail };
  }
  // A row without a name can't create a product anyway.
  if (prices !== "listed" || price !== undefined || name === undefined) return undefined;
  const detail = `product ${id}: price: expected an amount, or 0 if it is free`;
  return { cause: "New product without a price", detail };
}

function missingPricesError(optionOf: typeof columnOption): ListError {
  const option = optionOf("price");
  const none = optionOf === columnOption ? `pass ${option} ''` : "choose “none”";
  return new ListError(
    "no prices were found, so the new products would be invoiced for 0. " +
      `Nothing was imported: choose their column with ${option}, or ${none} if the list has no prices`,
  );
}

/**
 * Imports what a preview showed, and nothing else. A product only changes if it still has the preview's version, so
 * repeating this never undoes a sale.
 * @param put sends products, and says whether existing ones may change
 */
export async function sendPreviewed(
  { products, expected, stored }: ImportPlan,
  put: (part: readonly ListedProduct[], update: boolean) => Promise<readonly ProductResult[]>,
): Promise<readonly ProductResult[]> {
  const toBe = (result: ProductResult["result"]) => products.filter((_, index) => expected[index]?.result === result);
  const changes = toBe("changed").map((one) => ({ ...one, version: stored.get(one.product_id)?.version ?? 0 }));
  return [
    ...(await sendProducts(toBe("created"), (part) => put(part, false))),
    ...(await sendProducts(changes, (part) => put(part, true))),
    ...expected.filter(({ result }) => result === "kept" || result === "refused"),
  ];
}

/**
 * Reads all products if they are needed, or if any id starts with an apostrophe. Such ids sort before digits and
 * letters, so a short list doesn't have to read a large stock.
 */
async function readStored(existing: AsyncIterable<ProductResponse>, needsAll: boolean): Promise<Stored> {
  const stored = new Map<string, ProductResponse>();
  let hasMarks = false;
  for await (const product of existing) {
    hasMarks ||= product.product_id.startsWith("'");
    if (!needsAll && !hasMarks && product.product_id > "'") break;
    stored.set(product.product_id, product);
  }
  return stored;
}

/** Drops the apostrophe of '0042, unless the product was stored with it, or the list has both spellings. */
function matchId(id: string, stored: Stored, listed: ReadonlySet<string>): string {
  const isMarked = /^'[^']/.test(id);
  const other = isMarked ? id.slice(1) : `'${id}`;
  if (stored.has(id) || listed.has(other)) return id;
  return isMarked || stored.has(other) ? other : id;
}

function differences(product: ListedProduct, before: ListedProduct): readonly FieldName[] {
  return PRODUCT_FIELDS.map(({ name }) => name).filter((name) => name in product && product[name] !== before[name]);
}

function predict(
  product: ListedProduct,
  before: ProductResponse | undefined,
  update: boolean,
): Omit<ProductResult, "product_id"> {
  if (before === undefined) {
    return product.name === undefined
      ? { result: "refused", message: "a new product needs a name" }
      : { result: "created" };
  }
  if (!update || differences(product, before).length === 0) return { result: "kept" };
  const { version = before.version } = product;
  return version === before.version
    ? { result: "changed" }
    : { result: "refused", message: "it has changed since the list was exported" };
}

/** Sends the products in as many calls as it takes, and returns a result for each. */
export async function sendProducts(
  products: readonly ListedProduct[],
  put: (part: readonly ListedProduct[]) => Promise<readonly ProductResult[]>,
): Promise<readonly ProductResult[]> {
  const results: ProductResult[] = [];
  for (let first = 0; first < products.length; first += PRODUCTS_PER_CALL) {
    results.push(...(await put(products.slice(first, first + PRODUCTS_PER_CALL))));
  }
  return results;
}

/** Counts the results, such as "2 of 3 products created, 1 changed". */
export function countResults(results: readonly ProductResult[], { update, isPreview }: PlanOptions): string {
  const count = (wanted: ProductResult["result"]) => results.filter(({ result }) => result === wanted).length;
  const changed = update ? `, ${count("changed")} changed` : "";
  return `${count("created")} of ${results.length} products ${isPreview ? "would be " : ""}created${changed}`;
}

/** Names the rejected products with their reasons; undefined if there are none. */
export function describeRejected(results: readonly ProductResult[], isPreview: boolean): string | undefined {
  const rejected = results.filter(({ result }) => result === "refused");
  if (rejected.length === 0) return undefined;
  const why = abridge(rejected.map(({ product_id: id, message }) => `${id} (${message})`));
  return `${rejected.length} ${isPreview ? "would be" : "were"} rejected: ${why}`;
}

/** Says how to go on if products were rejected from a list that has no names at all. */
export function missingNameAdvice(
  products: readonly ListedProduct[],
  results: readonly ProductResult[],
  optionOf = columnOption,
): readonly string[] {
  if (products.some(({ name }) => name !== undefined) || results.every(({ result }) => result !== "refused")) return [];
  const [id, name] = [optionOf("product_id"), optionOf("name")];
  return [
    `The list has no names, so it can't create products. Choose the names with ${name}. To use the ids as names, set both ${id} and ${name} to their column.`,
  ];
}

/** Warns of new products that would be invoiced for nothing, or can't be sold. */
export function missingValueWarnings(products: readonly ListedProduct[], results: readonly ProductResult[]): string[] {
  const created = products.filter((_, index) => results[index]?.result === "created");
  return (["price", "available"] as const).flatMap((field) => {
    const ids = created.filter((product) => product[field] === undefined).map((product) => product.product_id);
    const subject = ids.length === 1 ? "1 new product has" : `${ids.length} new products have`;
    return ids.length === 0 ? [] : `Warning: ${subject} no ${fieldWord(field)}, so it is set to 0: ${abridge(ids)}`;
  });
}

/** Warns of changed quantities that the stores' shares would come on top of, as they do after a count. */
export function shareWarnings({ products, expected, stored }: ImportPlan): readonly string[] {
  const affected = products.flatMap(({ product_id: id, available }, index) => {
    const { set_aside: setAside = 0, available: before } = stored.get(id) ?? {};
    const isCounted = expected[index]?.result === "changed" && available !== undefined && available !== before;
    return isCounted && setAside > 0 ? `for ${id}, ${sharesOnTop(Number(available), setAside)}` : [];
  });
  return affected.length === 0 ? [] : [`Warning: ${abridge(affected)}`];
}
