// Finds a product list's header, and decides which column holds which field.

import { plainName } from "../../tools/lists/number-lists/column-names.js";
import { findColumn } from "../../tools/lists/number-lists/table.js";
import { ListError } from "../../tools/lists/spreadsheet/errors.js";
import type { Row, Sheet } from "../../tools/lists/spreadsheet/rows.js";
import { PRODUCT_FIELDS, type ProductField, type ProductResponse } from "../domain/inventory/product-fields.js";

export type FieldName = Exclude<keyof ProductResponse, "updated_at">;
export type ListField = Pick<ProductField, "kind" | "lengthMax" | "columns" | "columnsForNew"> & {
  readonly name: FieldName;
};

/** The product fields that a list may have. */
const LIST_FIELDS: readonly ListField[] = [
  ...PRODUCT_FIELDS,
  { name: "version", kind: "count", columns: [/^version$/] },
  { name: "set_aside", kind: "count", columns: [/^setaside$/] },
];

const TITLE_ROWS_MAX = 30;

export interface ColumnOptions {
  /** The columns that the user chose, by name or position (3, or C). "" leaves a field out. */
  readonly named?: Readonly<Partial<Record<FieldName, string | undefined>>>;
  /** Says how to choose a field's column, for messages. Default: the command's option. */
  readonly optionOf?: (field: FieldName) => string;
}

export interface ProductColumn {
  readonly field: ListField;
  readonly index: number;
  /** The column doesn't change existing products, because neither the user nor its name alone has chosen it. */
  readonly isForNew: boolean;
}

const WORDS: Partial<Record<FieldName, string>> = { product_id: "id", available: "quantity" };

/** A field's name in notes and options. */
export function fieldWord(field: FieldName): string {
  return WORDS[field] ?? field.replaceAll("_", " ");
}

export function columnOption(field: FieldName): string {
  return `--${fieldWord(field).replaceAll(" ", "-")}-column`;
}

/** The rows that may be the header. */
export function topRows(sheet: Sheet): readonly Row[] {
  if (sheet.columnNames !== undefined) return [{ cells: sheet.columnNames, line: 0 }];
  const top: Row[] = [];
  sheet.each((cells, line) => top.push({ cells, line }), TITLE_ROWS_MAX);
  return top;
}

/** Finds the header: the first row that names product columns, below any titles and addresses. */
export function findHeader(sheet: Sheet, { named = {} }: ColumnOptions): Row | undefined {
  const candidates = topRows(sheet).flatMap((row) => {
    const fields = LIST_FIELDS.filter((field) => {
      const name = named[field.name];
      const isNamed = name && row.cells.some((cell) => plainName(cell) === plainName(name));
      return isNamed || matches(row.cells, patternsOf(field)).length > 0;
    });
    const hasId = fields.some(({ name }) => name === "product_id") || hasColumn(row.cells, named.product_id);
    return hasId ? [{ row, known: fields.length }] : [];
  });
  return (candidates.find(({ known }) => known > 1) ?? candidates.find(({ known }) => known > 0) ?? candidates[0])?.row;
}

function hasColumn(names: readonly string[], name: string | undefined): boolean {
  try {
    return Boolean(name) && findColumn({ names }, name ?? "") >= 0;
  } catch (error) {
    if (error instanceof ListError) return false;
    throw error;
  }
}

/** Two columns fit a field equally well. */
export interface Tie {
  readonly field: FieldName;
  readonly message: string;
}

/**
 * Chooses a column for each field that the list has.
 * @param filled the indexes of the columns that have a value in any row
 * @throws ListError if a named column is missing
 */
export function chooseColumns(
  header: Row,
  filled: ReadonlySet<number>,
  options: ColumnOptions,
): { readonly columns: readonly ProductColumn[]; readonly ties: readonly Tie[] } {
  const { named = {}, optionOf = columnOption } = options;
  const names = header.cells;
  const taken = Object.values(named).flatMap((name) => (name ? findColumn({ names }, name) : []));
  const usable = names.map((name, index) =>
    filled.has(index) && !taken.includes(index) && !isMisleading(name, names, filled) ? name : "",
  );
  const ties: Tie[] = [];
  const columns = LIST_FIELDS.flatMap((field) => {
    const name = named[field.name];
    if (name !== undefined) return name === "" ? [] : { field, index: findColumn({ names }, name), isForNew: false };
    const [index, other] = matches(usable, patternsOf(field));
    if (index === undefined) return [];
    const byNameAlone = matches(names, field.columns);
    if (other === undefined) {
      const isCertain = byNameAlone.length === 1 && byNameAlone[0] === index;
      return { field, index, isForNew: !isCertain };
    }
    // Columns that would only apply to new products never stop an import. They are listed as ignored.
    if (!byNameAlone.includes(index)) return [];
    const choice = PRODUCT_FIELDS.some((one) => one === field) ? `, or choose one with ${optionOf(field.name)}` : "";
    const message = `both ${names[index]} and ${names[other]} could be the ${field.name} column: rename one of them${choice}`;
    ties.push({ field: field.name, message });
    return [];
  });
  if (!columns.some(({ field, isForNew }) => field.name === "product_id" && isForNew)) return { columns, ties };
  // Ids from such a column may match existing products by chance, so only named columns change those.
  const forNew = columns.map((column) => ({
    ...column,
    isForNew: column.field.name !== "product_id" && !named[column.field.name],
  }));
  return { columns: forNew, ties };
}

function patternsOf({ columns, columnsForNew = [] }: ListField): readonly RegExp[] {
  return [...columns, ...columnsForNew];
}

/** The indexes of the names that match the first pattern that any of them matches. */
export function matches(names: readonly string[], patterns: readonly RegExp[]): readonly number[] {
  const plain = names.map(plainName);
  const best = patterns.find((pattern) => plain.some((name) => pattern.test(name)));
  return plain.flatMap((name, index) => (best?.test(name) ? index : []));
}

/** WooCommerce's "In stock?" is 1 for yes, and PrestaShop's "Unit price" is the price of a kilogram or a litre. */
export function isMisleading(name: string, names: readonly string[], filled: ReadonlySet<number>): boolean {
  if (plainName(name) === "instock") return name.endsWith("?");
  return (
    plainName(name) === "unitprice" && matches(names, [/^pricetax(?:in|ex)cluded$/]).some((one) => filled.has(one))
  );
}
