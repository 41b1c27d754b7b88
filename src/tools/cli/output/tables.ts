import { styleText } from "node:util";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { propertiesOf } from "../../../lib/properties.js";
import { property } from "../../api-calls/json.js";
import { type TableParts, tableLines, widthOf, wrapped } from "./box-table.js";

/** One column: its heading, the property it shows, and how. */
export type Column = readonly [heading: string, property: string, show?: (value: unknown, row: unknown) => unknown];

/** Below this width, a table without some of its columns is harder to read than lines of text with everything. */
const TABLE_WIDTH_MIN = 80;
/** The padding and borders of a two-column table. */
const TWO_COLUMN_FRAME = 7;
const VALUE_WIDTH_MIN = 10;

/** Writes a table with one row per element. Only a terminal gets truncated cells and dropped columns. */
export function writeRows(rows: readonly unknown[], columns: readonly Column[], ifEmpty = "Nothing to list.\n"): void {
  if (rows.length === 0 && process.stdout.isTTY) {
    process.stdout.write(ifEmpty);
    return;
  }
  const cells = rows.map((row) =>
    columns.map(([, name, show]) => {
      const value = property(row, name);
      return formatCell(show === undefined ? value : show(value, row));
    }),
  );
  const headings = columns.map(([heading]) => heading);
  const natural = headings.map((heading, index) =>
    cells.reduce((widest, row) => Math.max(widest, widthOf(row[index] ?? "")), widthOf(heading)),
  );
  const { columns: available } = process.stdout;
  if (!process.stdout.isTTY || available === undefined) {
    writeTable(cells, { headings, widths: natural });
    return;
  }
  const isFilled = headings.map((_, index) => cells.some((row) => row[index] !== ""));
  const { widths, leftOut } = fitColumns(natural, isFilled, available);
  if (leftOut.length > 0 && available < TABLE_WIDTH_MIN) {
    for (const row of cells) process.stdout.write(formatParagraph(headings, row, available));
    return;
  }
  const kept = [...widths.keys()];
  writeTable(
    cells.map((row) => kept.map((index) => row[index] ?? "")),
    { headings: kept.map((index) => headings[index] ?? ""), widths: [...widths.values()] },
  );
  if (leftOut.length === 0) return;
  const names = leftOut.map((index) => headings[index]).join(", ");
  process.stdout.write(`Not shown: ${names}. Widen the window, or use -o json.\n`);
}

function writeTable(rows: readonly (readonly string[])[], parts: Omit<TableParts, "emphasized">): void {
  for (const line of tableLines(rows, { ...parts, emphasized })) process.stdout.write(`${line}\n`);
}

/** Formats a row for a narrow terminal: its first value, then the others with their headings, wrapped. */
function formatParagraph(headings: readonly string[], row: readonly string[], available: number): string {
  const [first = "", ...others] = row;
  const lines = [emphasized(first)];
  let line = "";
  for (const [index, value] of others.entries()) {
    if (value === "") continue;
    const part = `${headings[index + 1]?.toLowerCase()} ${value}`;
    if (line !== "" && widthOf(`  ${line}, ${part},`) > available) {
      lines.push(`  ${line},`);
      line = part;
    } else line = line === "" ? part : `${line}, ${part}`;
  }
  if (line !== "") lines.push(`  ${line}`);
  return `${lines.join("\n")}\n`;
}

/** Writes the named properties of one object, one per line. Arrays and nested objects are shown as JSON. */
export function writeProperties(body: unknown, names = Object.keys(propertiesOf(body))): void {
  const values = names.map((name) => formatCell(property(body, name)));
  const [longest, natural] = [names, values].map((texts) => Math.max(0, ...texts.map(widthOf))) as [number, number];
  const room = process.stdout.isTTY ? process.stdout.columns - longest - TWO_COLUMN_FRAME : natural;
  // Long values are wrapped, not truncated, because no other view shows them.
  const width = room > VALUE_WIDTH_MIN ? Math.min(natural, room) : natural;
  const rows = names.flatMap((name, index) =>
    wrapped(values[index] ?? "", width).map((piece, line) => [line === 0 ? name : "", piece]),
  );
  writeTable(rows, { widths: [longest, width] });
}

/** Writes one unaligned row, for streams that can't wait for the whole table. */
export function writeCells(values: readonly unknown[]): void {
  process.stdout.write(`${values.map(formatCell).join("  ").trimEnd()}\n`);
}

/** Makes text bold on a colour terminal, unless NO_COLOR is set. */
function emphasized(text: string): string {
  const { isTTY } = process.stdout;
  return isTTY && !process.env["NO_COLOR"] && process.stdout.hasColors() ? styleText("bold", text) : text;
}

/** Formats a value for a cell, replacing control characters so that stored text can't control the terminal. */
export function formatCell(value: unknown): string {
  if (value === undefined || value === null) return "";
  const text = typeof value === "object" ? JSON.stringify(value) : String(value);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is replaced
  return escapeInvisible(text.replace(/[\u0000-\u001f\u007f-\u009f]/g, "?"));
}

/** Numbers, times and names fit in this width, so only longer texts are truncated. */
const UNTRUNCATED_WIDTH = 24;
/** A cell's padding and border. */
const CELL_FRAME = 3;

export interface FittedColumns {
  /** The width of each column that is shown, by index. */
  readonly widths: ReadonlyMap<number, number>;
  /** The indexes of non-empty columns that don't fit. */
  readonly leftOut: readonly number[];
}

/**
 * Fits a table to the terminal: drops empty columns, then truncates the longest texts, then drops columns from the
 * right until one is left.
 *
 * @param natural the width of each column's content
 * @param available the terminal's width
 */
export function fitColumns(natural: readonly number[], isFilled: readonly boolean[], available: number): FittedColumns {
  const all = [...natural.keys()];
  const needed = (indexes: readonly number[], maxWidth: number) =>
    indexes.reduce((sum, index) => sum + Math.min(natural[index] ?? 0, maxWidth) + CELL_FRAME, 1);
  let kept = all;
  if (needed(kept, Number.POSITIVE_INFINITY) > available) kept = all.filter((index) => isFilled[index]);
  const filled = kept;
  while (kept.length > 1 && needed(kept, UNTRUNCATED_WIDTH) > available) kept = kept.slice(0, -1);
  let maxWidth = Math.max(1, ...kept.map((index) => natural[index] ?? 0));
  while (maxWidth > 1 && needed(kept, maxWidth) > available) maxWidth--;
  return {
    widths: new Map(kept.map((index) => [index, Math.min(natural[index] ?? 0, maxWidth)])),
    leftOut: filled.filter((index) => !kept.includes(index)),
  };
}
