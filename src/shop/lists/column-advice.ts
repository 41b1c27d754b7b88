// Says which ignored columns could hold a field that a product list seems to lack. It never chooses one.

import { shellWord } from "../../lib/shell-word.js";
import { plainName } from "../../tools/lists/number-lists/column-names.js";
import { firstExamples } from "../../tools/lists/number-lists/question.js";
import { type Row, textsIn } from "../../tools/lists/spreadsheet/rows.js";
import { PRODUCT_FIELDS } from "../domain/inventory/product-fields.js";
import { type NumberStyle, readerOf } from "./cell-readers.js";
import {
  type ColumnOptions,
  columnOption,
  type FieldName,
  fieldWord,
  isMisleading,
  type ListField,
  type ProductColumn,
} from "./product-columns.js";

export interface AdviceOptions extends ColumnOptions {
  /** Existing products are changed, too. */
  readonly update?: boolean | undefined;
}

/** A sheet as far as it could be read. */
export interface AdvisedTable {
  readonly header: Row;
  readonly rows: readonly Row[];
  readonly columns: readonly ProductColumn[];
  /** The fields that several columns fit equally well. */
  readonly tied: readonly FieldName[];
  readonly style: NumberStyle;
}

const CHOICES_MAX = 10;

/** Parts of names that move a column to the front, and keep it as a choice even if most of its cells are invalid. */
const HINTS: Partial<Record<FieldName, RegExp>> = {
  product_id: /sku|code|handle|id$/,
  name: /name|title/,
  available: /stock|quantit|qty|inventory|onhand|bestand|menge/,
  price: /price|preis|precio|prix|prezzo|prijs/,
};

interface Choice {
  readonly index: number;
  readonly isHinted: boolean;
  /** Its first value, and its first cell that would make a bad row. */
  readonly detail: string;
}

/** Advice on each of the id, name, quantity and price that has no column, or only zeros. Each is a few sentences. */
export function columnAdvice(table: AdvisedTable, options: AdviceOptions): readonly string[] {
  const { named = {}, update = false } = options;
  const columnOf = (name: FieldName) => table.columns.find(({ field }) => field.name === name);
  // A list without names is meant for updates, and may bring only quantities or only prices.
  const isForUpdates = update && columnOf("name") === undefined;
  const isPartial = isForUpdates && (columnOf("price") ?? columnOf("available")) !== undefined;
  return PRODUCT_FIELDS.filter(({ name }) => name in HINTS).flatMap((field) => {
    const { name, kind } = field;
    if (named[name] !== undefined || table.tied.includes(name)) return [];
    const column = columnOf(name);
    if (column === undefined) {
      const isNeeded = name === "product_id" || !(name === "name" ? isForUpdates : isPartial);
      return isNeeded ? advise(`no column was recognised as the ${fieldWord(name)}`, field, table, options) : [];
    }
    if (kind === "text" || hasFigures(textsIn(table.rows, column.index))) return [];
    return advise(`"${table.header.cells[column.index]}" has no ${fieldWord(name)} above 0`, field, table, options);
  });
}

/** Whether the prices have no column, or only zeros in one that the user didn't choose while another could have them. */
export function lacksPrices(table: AdvisedTable, options: ColumnOptions): boolean {
  const column = table.columns.find(({ field }) => field.name === "price");
  if (column === undefined) return true;
  if (options.named?.price !== undefined || hasFigures(textsIn(table.rows, column.index))) return false;
  return advise("", column.field, table, options).length > 0;
}

function hasFigures(texts: readonly string[]): boolean {
  return texts.some((text) => /[1-9]/.test(text));
}

function advise(problem: string, field: ListField, table: AdvisedTable, { optionOf }: ColumnOptions): string[] {
  const { header, rows, columns } = table;
  const filled = new Set<number>();
  for (const { cells } of rows) for (const [index, text] of cells.entries()) if (text) filled.add(index);
  const isIgnored = (index: number) =>
    !columns.some((column) => column.index === index) && !isMisleading(header.cells[index] ?? "", header.cells, filled);
  const all = [...filled]
    .filter(isIgnored)
    .flatMap((index) => asChoice(field, index, table) ?? [])
    .sort((a, b) => Number(b.isHinted) - Number(a.isHinted) || a.index - b.index);
  if (all.length === 0) return [];
  const shown = all.slice(0, CHOICES_MAX);
  const listed = shown.map(({ index, detail }) => `"${header.cells[index] || `column ${index + 1}`}" (${detail})`);
  const more = all.length > shown.length ? [`${all.length - shown.length} more`] : [];
  const flags = shown.map(({ index }) => `${columnOption(field.name)} ${shellWord(optionValue(header, index))}`);
  const how = optionOf?.(field.name) ?? flags.join(" or ");
  return [
    `${problem}. It could be in ${[...listed, ...more].join(" or ")}. To use ${all.length === 1 ? "it" : "one"}, set ${how}`,
  ];
}

/** A column's name if that is unique, and otherwise its position. */
function optionValue({ cells }: Row, index: number): string {
  const name = cells[index];
  return name && cells.indexOf(name) === index ? name : String(index + 1);
}

/** Describes a column whose cells could be the field's values; undefined for any other. */
function asChoice(field: ListField, index: number, { header, rows, style }: AdvisedTable): Choice | undefined {
  const isHinted = HINTS[field.name]?.test(plainName(header.cells[index] ?? "")) ?? false;
  const texts = textsIn(rows, index).filter(Boolean);
  const { read } = readerOf(field, texts, style);
  const seen = new Set<string>();
  const faults = rows.flatMap(({ cells, line, decimals }) => {
    const text = cells[index];
    if (!text) return [];
    const value = read(text, decimals?.[index]);
    if (typeof value === "object") return `line ${line} needs ${value.expected}`;
    const isRepeated = field.name === "product_id" && seen.has(text);
    seen.add(text);
    return isRepeated ? `line ${line} repeats an id` : [];
  });
  const hasValues = field.kind !== "text" ? hasFigures(texts) : field.name !== "name" || texts.some(hasLetters);
  if (!hasValues || (!isHinted && faults.length * 2 > texts.length)) return undefined;
  const [example] = firstExamples([texts.find((text) => field.kind === "text" || hasFigures([text])) ?? ""]);
  return { index, isHinted, detail: faults.length === 0 ? `${example}` : `${example}, but ${faults[0]}` };
}

function hasLetters(text: string): boolean {
  return /\p{L}/u.test(text);
}
