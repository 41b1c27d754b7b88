import { formulaText } from "../../../lib/spreadsheet-formula.js";
import { errorText } from "../../../lib/thrown.js";
import { ListError } from "./errors.js";
import { EXACT_DIGITS, isLongInteger, numberText, withZerosAfterExactDigits } from "./long-digits.js";
import { COLUMNS_MAX, type Flaw, ROWS_MAX, type Sheet, type VisitRow } from "./rows.js";
import { type CellFormat, CellText, openWorkbook, readXml, type Workbook } from "./xlsx-package.js";

/** The sheets of an Excel workbook. @throws ListError */
export function sheetRows(file: Buffer): readonly Sheet[] {
  const workbook = withListErrors(() => openWorkbook(file));
  return workbook.sheets.map(({ name, isHidden, xml }) => {
    const hiddenLines = new Set<number>();
    return {
      name,
      isHidden,
      hiddenLines,
      each: (visit, limit = ROWS_MAX) => withListErrors(() => eachRow(xml(), workbook, hiddenLines, visit, limit)),
    };
  });
}

interface OpenCell {
  readonly type: string;
  readonly format: CellFormat | undefined;
  readonly column: number;
  /** The texts of its elements: `v` is the value, and `f` the formula. */
  readonly parts: { v?: string; f?: string };
}

function eachRow(
  xml: Uint8Array,
  { texts, formats }: Workbook,
  hiddenLines: Set<number>,
  visit: VisitRow,
  limit: number,
): void {
  const text = new CellText();
  let line = 0;
  let isHidden = false;
  let rows = 0;
  let cells: string[] = [];
  let flaws: Flaw[] | undefined;
  let decimals: boolean[] = [];
  let column = 0;
  let cell: OpenCell | undefined;
  let inside: "v" | "f" | undefined;
  const finishRow = () => {
    if (isHidden) hiddenLines.add(line);
    visit(cells, line, flaws, decimals);
    rows += 1;
  };
  readXml(xml, {
    open: (name, attributes) => {
      text.open(name);
      if (name === "row") {
        const { r, hidden } = attributes();
        line = Number(r ?? line + 1);
        isHidden = hidden === "1" || hidden === "true";
        cells = [];
        flaws = undefined;
        decimals = [];
        column = 0;
      } else if (name === "c") {
        const { r = "", t: type = "n", s = "0" } = attributes();
        column = columnIndex(r) ?? column;
        cell = { type, format: formats[Number(s)], column, parts: {} };
        column += 1;
        text.clear();
      } else if ((name === "v" || name === "f") && cell !== undefined) {
        inside = name;
        cell.parts[name] = "";
      }
    },
    text: (value) => {
      if (inside !== undefined && cell !== undefined) cell.parts[inside] += value;
      else text.add(value);
    },
    close: (name) => {
      text.close(name);
      if (name === inside) inside = undefined;
      else if (name === "c" && cell !== undefined) {
        const [shown, flaw] = cell.type === "inlineStr" ? [unescaped(text.value)] : readCell(cell, texts);
        if (shown.trim() !== "") setCell(cells, cell.column, shown.trim(), line);
        if (flaw !== undefined) flaws = Object.assign(flaws ?? [], { [cell.column]: flaw });
        decimals[cell.column] = isDecimal(cell, shown);
        cell = undefined;
      } else if (name === "row" && cells.length > 0 && rows < limit) {
        finishRow();
      }
    },
    isDone: () => rows >= limit,
  });
}

/** Compares the values, because a point may also come from the cell's format. */
function isDecimal({ type, parts }: OpenCell, shown: string): boolean {
  return type === "n" && shown.includes(".") && Number(shown) === Number(parts.v);
}

function setCell(cells: string[], column: number, shown: string, line: number): void {
  if (column >= COLUMNS_MAX) throw new ListError(`the file has more than ${COLUMNS_MAX} columns`, line);
  while (cells.length <= column) cells.push("");
  cells[column] = shown;
}

/** The zero-based column of a cell reference: 27 for "AB12". */
function columnIndex(reference: string): number | undefined {
  const [letters] = /^[A-Z]{1,3}/.exec(reference) ?? [];
  if (letters === undefined) return undefined;
  let column = 0;
  for (const letter of letters) column = column * 26 + letter.charCodeAt(0) - 64;
  return column - 1;
}

type ReadCell = readonly [text: string, flaw?: Flaw];

/** @throws Error if the cell refers to a text that the workbook lacks */
function readCell({ type, parts: { v, f }, format }: OpenCell, texts: readonly string[]): ReadCell {
  const value = v ?? "";
  // Some programs write formulas without their results. An empty <v> element only counts as a result if the cell's type
  // is "str", because the formula may then have returned an empty text.
  if (f !== undefined && value === "" && (v === undefined || type !== "str")) {
    const shown = formulaText(`=${f}`);
    return shown === `=${f}` ? [shown, "formula"] : [shown];
  }
  if (value.trim() === "") return [""];
  if (type === "e") return [value, "error"];
  if (type === "b") return [Number(value) === 1 || value.trim() === "true" ? "TRUE" : "FALSE"];
  if (type === "n") return readNumber(value.trim(), format);
  // An ISO 8601 date has no zone, and is the day that the sheet shows.
  if (type === "d") return [value.slice(0, "YYYY-MM-DDThh:mm".length).replace("T00:00", "")];
  const text = type === "s" ? texts[Number(value)] : value;
  if (text === undefined) throw new Error(`the shared string ${value} is missing`);
  return [unescaped(text)];
}

/** Excel writes doubles with 17 digits, such as 39.899999999999999 for 39.9. */
const DOUBLE_DIGITS = 17;

function readNumber(written: string, format: CellFormat | undefined): ReadCell {
  const number = Number(written);
  if (Math.abs(number) < 10 ** EXACT_DIGITS) return [format?.(number) ?? String(number)];
  const text = numberText(written);
  if (!isLongInteger(text)) {
    const isDouble = text === number.toExponential(DOUBLE_DIGITS - 1).toUpperCase();
    return [isDouble ? number.toExponential().toUpperCase() : text];
  }
  const shown = format?.(number) ?? text;
  return text === withZerosAfterExactDigits(text) ? [shown, "rounded"] : [shown];
}

/** A workbook writes a character that XML can't hold as _x000D_, and the underscore of such a text as _x005F_. */
function unescaped(text: string): string {
  return text.replace(/_x([\dA-Fa-f]{4})_/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

function withListErrors<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof ListError) throw error;
    throw new ListError(`the Excel workbook is corrupt (${errorText(error)}): save it again, or export it as CSV`);
  }
}
