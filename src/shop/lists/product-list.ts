import { CellCheck, isUnreadable } from "../../imports/spreadsheet/cell-check.js";
import { encodingHint } from "../../imports/spreadsheet/encoding.js";
import { ListError, lineInSheet } from "../../imports/spreadsheet/errors.js";
import { type FileOptions, openSheets } from "../../imports/spreadsheet/open-sheets.js";
import { abridge, type Line, type Row, type Sheet, textsIn } from "../../imports/spreadsheet/rows.js";
import { TEXT_LENGTH_MAX } from "../domain/inventory/product-fields.js";
import { readerOf } from "./cell-readers.js";
import {
  type ColumnOptions,
  chooseColumns,
  columnOption,
  type FieldName,
  fieldWord,
  findHeader,
  matches,
  type ProductColumn,
  topRows,
} from "./product-columns.js";
import { readVariants, type Variants } from "./variants.js";

type Fields = Partial<Record<FieldName, string | number>>;

/** A product as the API takes it. Fields that the list lacks are absent. */
export type ListedProduct = { readonly product_id: string } & Readonly<Fields>;

export interface ProductRow {
  readonly product: ListedProduct;
  /** Further fields, which only a new product gets. */
  readonly forNew?: Readonly<Fields>;
  /** What a variant adds to its product's name, unless `product` has it already. */
  readonly suffix?: string;
  /** An apostrophe before the id is only a spreadsheet's mark for text. In JSON and in Folio's exports, ids are exact. */
  readonly mayBeMarked?: boolean;
}

export interface ProductList {
  readonly rows: readonly ProductRow[];
  /** Sentences that account for every column, and for every row that isn't a product. */
  readonly notes: readonly string[];
}

export type ListOptions = FileOptions & ColumnOptions;

/** A sheet's rows below its header, and how to read them. */
interface ProductTable {
  readonly names: readonly string[];
  readonly rows: readonly Row[];
  readonly columns: readonly ProductColumn[];
  readonly idIndex: number;
  readonly variants: Variants;
  readonly isJson: boolean;
}

/**
 * Reads products from CSV, xlsx or JSON, as people save them.
 * @throws ListError for the first value that is wrong or ambiguous; it names the line and what to do
 */
export async function readProductList(file: Buffer, options: ListOptions = {}): Promise<ProductList> {
  const { sheets, assumedEncoding } = await openSheets(file, options);
  const hint = assumedEncoding === undefined ? undefined : encodingHint(assumedEncoding);
  const notes = hint === undefined ? [] : [hint];
  const lists = sheets.map((sheet) => ({ sheet, header: findHeader(sheet, options) }));
  const listCount = lists.filter(({ header }) => header !== undefined).length;
  if (listCount === 0) {
    const { named, optionOf = columnOption } = options;
    const fault = `no column is named ${named?.product_id || "product_id, sku or similar"}: the first row must contain the column names`;
    throw new ListError([fault, `Choose the ids' column with ${optionOf("product_id")}`, ...notes].join(". "));
  }
  const lines = new Map<string, Line>();
  const rows = lists.flatMap(({ sheet, header }) => {
    const note = (text: string) => notes.push(sheets.length > 1 ? `Sheet ${sheet.name}: ${text}` : text);
    if (header === undefined) {
      note("Ignored, because it has no column of ids.");
      return [];
    }
    return productsIn(tableOf(sheet, header, options, note), options, note).map(({ line, ...row }) => {
      const place = listCount > 1 ? lineInSheet(sheet.name, line) : line;
      const { product_id: id } = row.product;
      const other = lines.get(id);
      if (other !== undefined)
        throw new ListError(`${id} also appears on line ${other}: remove one of the duplicates`, place);
      lines.set(id, place);
      return row;
    });
  });
  if (rows.length === 0) throw new ListError("the file has no products below its header row: no row has an id");
  return { rows, notes };
}

/** The names that a user can choose columns from. If no header is recognised, they come from the first full row. */
export async function readColumnNames(file: Buffer, options: FileOptions): Promise<readonly string[]> {
  const { sheets } = await openSheets(file, options);
  const names = sheets.flatMap((sheet) => {
    const header = findHeader(sheet, {});
    const rows = (header === undefined ? topRows(sheet) : [header]).map(({ cells }) => cells.filter(Boolean));
    return rows.sort((a, b) => b.length - a.length)[0] ?? [];
  });
  return [...new Set(names)];
}

type Note = (text: string) => void;

function tableOf(sheet: Sheet, header: Row, options: ListOptions, note: Note): ProductTable {
  const [above, below]: [Row[], Row[]] = [[], []];
  sheet.each((cells, line, flaws) => {
    if (line !== header.line) (line < header.line ? above : below).push({ cells, line, flaws });
  });
  const filled = new Set<number>();
  for (const { cells } of below) {
    for (const [index, text] of cells.entries()) if (text) filled.add(index);
  }
  const columns = chooseColumns(header, filled, options);
  const width = Math.max(header.cells.length - 1, ...filled) + 1;
  const names = Array.from({ length: width }, (_, index) => header.cells[index] || `column ${index + 1}`);
  const variants = readVariants(names, below);
  const idIndex = columns.find(({ field }) => field.name === "product_id")?.index ?? -1;
  const rows = below.filter(({ cells }) => cells[idIndex]);
  const table = { names, rows, columns, idIndex, variants, isJson: sheet.columnNames !== undefined };
  noteColumns(table, filled, note);
  const withoutId = below.filter(({ cells }) => !cells[idIndex]);
  if (above.length > 0) note(`Skipped above the header: ${describeRows(above)}.`);
  if (withoutId.length > 0) note(`Skipped without an id: ${describeRows(withoutId)}.`);
  return table;
}

function noteColumns({ names, columns, variants }: ProductTable, filled: ReadonlySet<number>, note: Note): void {
  const list = (title: string, items: readonly (string | undefined)[]) => {
    if (items.length > 0) note(`${title}: ${items.join(", ")}.`);
  };
  const used = columns.map(({ index }) => index);
  const ofVariants = variants?.columns.filter((index) => filled.has(index)) ?? [];
  const isUnused = (index: number) => !used.includes(index) && !ofVariants.includes(index);
  list(
    "Columns",
    columns.map(({ field, index }) => `${fieldWord(field.name)} from "${names[index]}"`),
  );
  list(
    "Variants are named by",
    ofVariants.map((index) => names[index]),
  );
  list(
    "Ignored columns",
    names.filter((_, index) => isUnused(index) && filled.has(index)),
  );
  list(
    "Empty columns",
    names.filter((_, index) => isUnused(index) && !filled.has(index)),
  );
  if (matches(names, [/^pricetaxexcl/]).some((index) => used.includes(index))) {
    note("These prices exclude tax, so orders must add it.");
  }
}

function describeRows(rows: readonly Row[]): string {
  const lines = abridge(rows.map(({ line }) => line));
  return rows.length === 1 ? `1 row (line ${lines})` : `${rows.length} rows (lines ${lines})`;
}

interface ColumnReader extends ProductColumn {
  readonly read: ReturnType<typeof readerOf>;
  readonly isNamed: boolean;
  /** Collects the rows whose value was left out. */
  readonly unread: Row[];
}

function productsIn(table: ProductTable, { named = {} }: ListOptions, note: Note) {
  const { names, rows, columns, idIndex, variants, isJson } = table;
  const cellCheck = new CellCheck();
  const checked = new Map(columns.filter(({ isForNew }) => !isForNew).map(({ index }) => [index, names[index] ?? ""]));
  for (const row of rows) cellCheck.check(row, checked);
  for (const warning of cellCheck.warnings) note(warning);
  const readers = columns.map(
    (column): ColumnReader => ({
      ...column,
      read: readerOf(column.field, textsIn(rows, column.index), isJson),
      isNamed: Boolean(named[column.field.name]),
      unread: [],
    }),
  );
  const mayBeMarked = !isJson && names[idIndex] !== "product_id";
  const products = rows.map((row) => {
    const { product, forNew } = readRow(row, readers, table);
    const suffix = variants?.suffix(row) ?? "";
    return {
      line: row.line,
      forNew,
      mayBeMarked,
      ...(named.name ? { product: withSuffix(product, suffix) } : { product, suffix }),
    };
  });
  for (const { field, index, unread } of readers.filter((reader) => reader.unread.length > 0)) {
    note(
      `Warning: "${names[index]}" is not a valid ${fieldWord(field.name)}, and is left out, in ${describeRows(unread)}.`,
    );
  }
  return products;
}

function readRow(row: Row, readers: readonly ColumnReader[], { idIndex, variants }: ProductTable) {
  const [product, forNew]: [Fields, Fields] = [{}, {}];
  for (const { field, index, isForNew, isNamed, read, unread } of readers) {
    const source = variants?.sourceOf(row, field.name, index) ?? row;
    const text = source.cells[index];
    if (!text) continue;
    const target = isForNew || (source !== row && !isNamed) ? forNew : product;
    const value = read(text);
    if (typeof value === "object" && target === product) {
      const fault = `${field.name}: expected ${value.expected}, found ${text.slice(0, TEXT_LENGTH_MAX)}`;
      throw new ListError(`product ${row.cells[idIndex]}: ${fault}`, row.line);
    }
    // Shops export invalid values routinely: -2 for an oversold product, or "parent" for stock that variants share.
    if (typeof value === "object" || isUnreadable(source.flaws?.[index])) unread.push(row);
    else target[field.name] = value;
  }
  return { product: product as ListedProduct, forNew };
}

/** Adds a variant's options to its name, unless that would make the name too long. */
export function withSuffix(product: ListedProduct, suffix: string): ListedProduct {
  const name = `${product.name}${suffix}`;
  return product.name === undefined || name.length > TEXT_LENGTH_MAX ? product : { ...product, name };
}
