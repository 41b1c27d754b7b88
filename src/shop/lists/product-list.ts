import { plainName } from "../../tools/lists/number-lists/column-names.js";
import { CellCheck, describeFlaw, isUnreadable } from "../../tools/lists/spreadsheet/cell-check.js";
import { encodingHint } from "../../tools/lists/spreadsheet/encoding.js";
import { ListError, lineInSheet } from "../../tools/lists/spreadsheet/errors.js";
import { type FileOptions, openSheets } from "../../tools/lists/spreadsheet/open-sheets.js";
import { abridge, type Line, type Row, type Sheet, textsIn } from "../../tools/lists/spreadsheet/rows.js";
import { TEXT_LENGTH_MAX } from "../domain/inventory/product-fields.js";
import { REPEATED_ID, type RowFault } from "./bad-rows.js";
import { type NumberStyle, type Reader, readerOf } from "./cell-readers.js";
import { type AdviceOptions, columnAdvice, lacksPrices } from "./column-advice.js";
import { AMBIGUOUS, type DecimalMark } from "./decimal-mark.js";
import {
  chooseColumns,
  columnOption,
  type FieldName,
  fieldWord,
  findHeader,
  matches,
  type ProductColumn,
  type Tie,
  topRows,
} from "./product-columns.js";
import { parentTest, readVariants, type Variants } from "./variants.js";

type Fields = Partial<Record<FieldName, string | number>>;

/** A product as the API takes it. Fields that the list lacks are absent. */
export type ListedProduct = { readonly product_id: string } & Readonly<Fields>;

export interface ProductRow {
  readonly line: Line;
  readonly product: ListedProduct;
  /** Further fields, which only a new product gets. */
  readonly forNew?: Readonly<Fields>;
  /** What a variant adds to its product's name, unless `product` has it already. */
  readonly suffix?: string;
  /** An apostrophe before the id is only a spreadsheet's mark for text. In JSON and in Folio's exports, ids are exact. */
  readonly mayBeMarked?: boolean;
  /** What the row's sheet says about prices: it has them, it seems to lack them, or the user left them out. */
  readonly prices?: "listed" | "missing" | "declined";
  /** The id is a word such as "Total", in a list that may have such a row. */
  readonly looksLikeTotal?: boolean;
}

export interface ProductList {
  /** The rows without a fault. */
  readonly rows: readonly ProductRow[];
  readonly faults: readonly RowFault[];
  /** What was read, but may not be what the user meant. */
  readonly warnings: readonly string[];
  /** Sentences that account for every column, and for every row that isn't a product. */
  readonly notes: readonly string[];
}

export interface ListOptions extends FileOptions, AdviceOptions {
  readonly decimalMark?: DecimalMark | undefined;
  /** Says how to choose the decimal mark, for messages. Default: the command's option. */
  readonly markOption?: string;
  /** Says how to change existing products too, for messages. Default: the command's option. */
  readonly updateOption?: string;
}

/** A sheet's rows below its header, and how to read them. */
interface ProductTable {
  readonly header: Row;
  readonly names: readonly string[];
  /** The rows with an id, except those that only group others. */
  readonly rows: readonly Row[];
  readonly withoutId: readonly Row[];
  readonly ties: readonly Tie[];
  readonly columns: readonly ProductColumn[];
  readonly idIndex: number;
  readonly variants: Variants;
  readonly isJson: boolean;
}

/**
 * Reads products from CSV, xlsx or JSON, as people save them.
 * @throws ListError if the file or its header can't be read. A wrong value only makes its row a fault
 */
export async function readProductList(file: Buffer, options: ListOptions = {}): Promise<ProductList> {
  const { sheets, assumedEncoding } = await openSheets(file, options);
  const hint = assumedEncoding === undefined ? undefined : encodingHint(assumedEncoding);
  const notes = hint === undefined ? [] : [hint];
  const lists = sheets.map((sheet) => ({ sheet, header: findHeader(sheet, options) }));
  const listCount = lists.filter(({ header }) => header !== undefined).length;
  if (listCount === 0) throw noHeaderError(sheets, options, notes);
  const tables: ProductTable[] = [];
  const lines = new Map<string, Line>();
  const warnings: string[] = [];
  const faults: RowFault[] = [];
  const rows = lists.flatMap(({ sheet, header }) => {
    const inSheet = (text: string) => (sheets.length > 1 ? `Sheet ${sheet.name}: ${text}` : text);
    const note = (text: string) => notes.push(inSheet(text));
    const warn = (text: string) => warnings.push(inSheet(text));
    if (header === undefined) {
      note("Ignored, because it has no column of ids.");
      return [];
    }
    const table = tableOf(sheet, header, options, note);
    tables.push(table);
    if (table.ties.length > 0) throw new ListError(sentences(problemsOf(table, options)), header.line || undefined);
    return productsIn(table, options, warn).flatMap(({ problems, ...row }) => {
      const line = listCount > 1 ? lineInSheet(sheet.name, row.line) : row.line;
      const { product_id: id } = row.product;
      const first = lines.get(id);
      if (first !== undefined) problems.push({ cause: REPEATED_ID, detail: `${id} also appears on line ${first}` });
      // A row whose id is invalid has none here.
      else if (id !== undefined) lines.set(id, line);
      faults.push(...problems.map((problem) => ({ ...problem, line })));
      return problems.length === 0 ? { ...row, line } : [];
    });
  });
  if (rows.length + faults.length === 0) throw noIdsError(tables, options);
  const nameless = rows.filter(({ product, forNew }) => (product.name ?? forNew.name) === undefined);
  // A list without any names is meant for updates.
  if (nameless.length > 0 && nameless.length < rows.length) {
    notes.push(`Without a name, which a new product needs: ${describeRows(nameless)}.`);
  }
  return { rows, faults, warnings, notes };
}

function sentences(texts: readonly string[]): string {
  return texts.map((text, index) => (index === 0 ? text : text.charAt(0).toUpperCase() + text.slice(1))).join(". ");
}

/** All that is wrong with the columns. An error lists it all, so that the second run can be right. */
function problemsOf(table: ProductTable, options: ListOptions): readonly string[] {
  return [...table.ties.map(({ message }) => message), ...columnAdvice(advisedTable(table, options), options)];
}

function advisedTable(table: ProductTable, options: ListOptions) {
  const { header, columns, ties } = table;
  const rows = table.rows.length > 0 ? table.rows : table.withoutId;
  return { header, rows, columns, tied: ties.map(({ field }) => field), style: styleOf(table, options) };
}

function pricesOf(table: ProductTable, options: ListOptions): NonNullable<ProductRow["prices"]> {
  if (options.named?.price === "") return "declined";
  return lacksPrices(advisedTable(table, options), options) ? "missing" : "listed";
}

function noHeaderError([sheet]: readonly Sheet[], options: ListOptions, notes: readonly string[]): ListError {
  const { named, optionOf = columnOption } = options;
  const fault = `no column is named ${named?.product_id || "product_id, sku or similar"}: the first row must contain the column names`;
  const header = sheet && widestRow(topRows(sheet));
  // A column that the user named may be missing from that row, which would hide this error behind another.
  const isAdvised = sheet !== undefined && header !== undefined && !Object.values(named ?? {}).some(Boolean);
  const advice = isAdvised
    ? problemsOf(
        tableOf(sheet, header, options, () => {}),
        options,
      )
    : [];
  return new ListError(
    sentences([fault, `Choose the ids' column with ${optionOf("product_id")}`, ...advice, ...notes]),
  );
}

function noIdsError(tables: readonly ProductTable[], options: ListOptions): ListError {
  const { optionOf = columnOption } = options;
  const table = tables.find(({ withoutId }) => withoutId.length > 0);
  const advice = table ? [`Choose another column with ${optionOf("product_id")}`, ...problemsOf(table, options)] : [];
  return new ListError(sentences(["the file has no products below its header row: no row has an id", ...advice]));
}

/** The first row with the most filled cells. */
function widestRow(rows: readonly Row[]): Row | undefined {
  const width = ({ cells }: Row) => cells.filter(Boolean).length;
  return rows.toSorted((a, b) => width(b) - width(a))[0];
}

/** The names that a user can choose columns from. If no header is recognised, they come from the first full row. */
export async function readColumnNames(file: Buffer, options: FileOptions): Promise<readonly string[]> {
  const { sheets } = await openSheets(file, options);
  const names = sheets.flatMap((sheet) => {
    return (findHeader(sheet, {}) ?? widestRow(topRows(sheet)))?.cells.filter(Boolean) ?? [];
  });
  return [...new Set(names)];
}

type Note = (text: string) => void;

function tableOf(sheet: Sheet, header: Row, options: ListOptions, note: Note): ProductTable {
  const [above, below]: [Row[], Row[]] = [[], []];
  sheet.each((cells, line, flaws, decimals) => {
    if (line !== header.line) (line < header.line ? above : below).push({ cells, line, flaws, decimals });
  });
  const filled = new Set<number>();
  for (const { cells } of below) {
    for (const [index, text] of cells.entries()) if (text) filled.add(index);
  }
  const { columns, ties } = chooseColumns(header, filled, options);
  const width = Math.max(header.cells.length - 1, ...filled) + 1;
  const names = Array.from({ length: width }, (_, index) => header.cells[index] || `column ${index + 1}`);
  const variants = readVariants(names, below);
  const idIndex = columns.find(({ field }) => field.name === "product_id")?.index ?? -1;
  const isParent = parentTest(names, columns);
  const withId = below.filter(({ cells }) => cells[idIndex]);
  const [parents, rows] = [withId.filter(isParent), withId.filter((row) => !isParent(row))];
  const withoutId = below.filter(({ cells }) => !cells[idIndex]);
  const isJson = sheet.columnNames !== undefined;
  const table = { header, names, rows, withoutId, ties, columns, idIndex, variants, isJson };
  noteColumns(table, filled, note);
  if (above.length > 0) note(`Skipped above the header: ${describeRows(above)}.`);
  if (withoutId.length > 0) note(`Skipped without an id: ${describeRows(withoutId)}.`);
  if (parents.length > 0) note(`Skipped as the parent of other products: ${describeRows(parents)}.`);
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

function describeRows(rows: readonly { readonly line: Line }[]): string {
  const lines = abridge(rows.map(({ line }) => line));
  return rows.length === 1 ? `1 row (line ${lines})` : `${rows.length} rows (lines ${lines})`;
}

interface ColumnReader extends ProductColumn {
  readonly read: Reader;
  readonly isNamed: boolean;
  /** Collects the rows whose value was left out. */
  readonly unread: Row[];
}

function styleOf({ rows, columns, isJson }: ProductTable, options: ListOptions): NumberStyle {
  const { decimalMark, markOption = "--decimal-mark" } = options;
  const prices = textsIn(rows, columns.find(({ field }) => field.name === "price")?.index ?? -1);
  return { isExact: isJson, prices, decimalMark, markOption };
}

function readersOf(table: ProductTable, options: ListOptions, warn: Note): ColumnReader[] {
  const { names, rows, columns } = table;
  const { named = {} } = options;
  const style = styleOf(table, options);
  const { markOption } = style;
  const readers = columns.map((column) => {
    const { field, index } = column;
    const telling = rows.filter(({ cells, decimals }) => !(decimals?.[index] && AMBIGUOUS.test(cells[index] ?? "")));
    const reader = readerOf(field, textsIn(telling, index), style);
    return { ...column, ...reader, isNamed: Boolean(named[field.name]), unread: [] };
  });
  // Each column settles its own mark, so 5.000 may be 5000 in one while 1.000 is 1 in the next.
  const areMixed = new Set(readers.flatMap(({ ambiguous }) => ambiguous?.mark ?? [])).size > 1;
  for (const { ambiguous, read, index } of readers) {
    if (ambiguous === undefined || !areMixed) continue;
    const advice = `, but another column is read with the other decimal mark. If they have the same, set ${markOption}`;
    warn(`Warning: ${ambiguous.text} in "${names[index]}" is read as ${read(ambiguous.text)}${advice}.`);
  }
  return readers;
}

const TOTAL_LABEL = /^(?:(?:grand|sub)?total[es]?|totaal|sum|(?:gesamt|zwischen)?summe|gesamt)$/;
/** What may follow that label, as in "Total (2)" or "Total: 2 products". An id such as SUM-2 has no such part. */
const AFTER_LABEL = /(?:\(|:\s).*/s;

function productsIn(table: ProductTable, options: ListOptions, warn: Note) {
  const { named = {}, update, updateOption = "--update" } = options;
  const { names, rows, columns, idIndex, variants, isJson } = table;
  const cellCheck = new CellCheck();
  const checked = new Map(columns.filter(({ isForNew }) => !isForNew).map(({ index }) => [index, names[index] ?? ""]));
  const readers = readersOf(table, options, warn);
  const mayBeMarked = !isJson && names[idIndex] !== "product_id";
  const prices = pricesOf(table, options);
  const products = rows.map((row) => {
    const { product, forNew, problems } = readRow(row, readers, table);
    if (problems.length === 0) cellCheck.check(row, checked);
    const suffix = variants?.suffix(row) ?? "";
    const label = plainName(row.cells[idIndex]?.replace(AFTER_LABEL, "") ?? "");
    return {
      line: row.line,
      problems,
      forNew,
      mayBeMarked,
      prices,
      // JSON has no row of totals, and only a product from Folio's own export has a version.
      looksLikeTotal: !isJson && product.version === undefined && TOTAL_LABEL.test(label),
      ...(named.name ? { product: withSuffix(product, suffix) } : { product, suffix }),
    };
  });
  for (const { field, index, unread } of readers.filter((reader) => reader.unread.length > 0)) {
    warn(
      `Warning: "${names[index]}" is not a valid ${fieldWord(field.name)}, and is left out, in ${describeRows(unread)}.`,
    );
  }
  for (const warning of cellCheck.warnings) warn(warning);
  // If this import creates the products, a second one with the right column would skip them.
  const again = update ? "" : `. Once the products exist, you also need ${updateOption}`;
  for (const advice of rows.length > 0 ? problemsOf(table, options) : []) warn(`Warning: ${advice}${again}.`);
  return products;
}

/** Describes the cells that make a row bad whatever their text, such as #N/A; by column. */
function unreadableCells({ cells, flaws }: Row, columns: readonly ProductColumn[], names: readonly string[]) {
  const found = new Map<number, string>();
  for (const { index, isForNew } of columns) {
    const flaw = flaws?.[index];
    if (isForNew || !isUnreadable(flaw)) continue;
    found.set(index, describeFlaw(flaw, { name: names[index] ?? "", text: cells[index] }));
  }
  return found;
}

function readRow(row: Row, readers: readonly ColumnReader[], { names, idIndex, variants }: ProductTable) {
  const unreadable = unreadableCells(row, readers, names);
  const problems = [...unreadable.values()].map((detail) => ({ cause: "Unreadable cell", detail }));
  const subject = `product ${row.cells[idIndex]?.slice(0, TEXT_LENGTH_MAX)}`;
  const [product, forNew]: [Fields, Fields] = [{}, {}];
  for (const { field, index, isForNew, isNamed, read, unread } of readers) {
    const source = variants?.sourceOf(row, field.name, index) ?? row;
    const text = source.cells[index];
    if (!text || unreadable.has(index)) continue;
    const target = isForNew || (source !== row && !isNamed) ? forNew : product;
    const value = read(text, source.decimals?.[index]);
    if (typeof value === "object" && target === product) {
      const fault = `${field.name}: expected ${value.expected}, found ${text.slice(0, TEXT_LENGTH_MAX)}`;
      problems.push({ cause: `Invalid ${fieldWord(field.name)}`, detail: `${subject}: ${fault}` });
      continue;
    }
    // Shops export invalid values routinely: -2 for an oversold product, or "parent" for stock that variants share.
    if (typeof value === "object" || isUnreadable(source.flaws?.[index])) unread.push(row);
    else target[field.name] = value;
  }
  return { product: product as ListedProduct, forNew, problems };
}

/** Adds a variant's options to its name, unless that would make the name too long. */
export function withSuffix(product: ListedProduct, suffix: string): ListedProduct {
  const name = `${product.name}${suffix}`;
  return product.name === undefined || name.length > TEXT_LENGTH_MAX ? product : { ...product, name };
}
