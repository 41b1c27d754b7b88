import { formulaText } from "../../lib/spreadsheet-formula.js";
import { ListError } from "./errors.js";
import { isLongInteger, isRoundingOf } from "./long-digits.js";
import { COLUMNS_MAX, ROWS_MAX, type Sheet, type VisitRow } from "./rows.js";
import type { CellFormat } from "./xlsx-package.js";
import { CellText, openWorkbook, readXml, type Workbook } from "./xlsx-package.js";

const EXACT_DIGITS = 15;

/** The sheets of an Excel workbook. @throws ListError */
export function sheetRows(file: Buffer): readonly Sheet[] {
  const workbook = withListErrors(() => openWorkbook(file));
  return workbook.sheets.map(({ name, isHidden, xml }) => ({
    name,
    isHidden,
    each: (visit, limit = ROWS_MAX) => withListErrors(() => eachRow(xml(), workbook, visit, limit)),
  }));
}

interface OpenCell {
  readonly type: string;
  readonly format: CellFormat | undefined;
  readonly column: number;
  value: string;
  formula: string;
}

function eachRow(xml: Uint8Array, { texts, formats }: Workbook, visit: VisitRow, limit: number): void {
  const text = new CellText();
  let line = 0;
  let rows = 0;
  let cells: string[] = [];
  let column = 0;
  let cell: OpenCell | undefined;
  let inside = "";
  readXml(xml, {
    open: (name, attributes) => {
      text.open(name);
      if (name === "row") {
        line = Number(attributes()["r"] ?? line + 1);
        cells = [];
        column = 0;
      } else if (name === "c") {
        const { r = "", t: type = "n", s = "0" } = attributes();
        column = columnIndex(r) ?? column;
        cell = { type, format: formats[Number(s)], column, value: "", formula: "" };
        column += 1;
        text.clear();
      } else if (name === "v" || name === "f") inside = name;
    },
    text: (value) => {
      if (inside === "v" && cell !== undefined) cell.value += value;
      else if (inside === "f" && cell !== undefined) cell.formula += value;
      else text.add(value);
    },
    close: (name) => {
      text.close(name);
      if (name === inside) inside = "";
      else if (name === "c" && cell !== undefined) {
        const shown = (cell.type === "inlineStr" ? text.value : displayedText(cell, texts)).trim();
        if (shown !== "") setCell(cells, cell.column, shown, line);
        cell = undefined;
      } else if (name === "row" && cells.length > 0 && rows < limit) {
        visit(cells, line);
        rows += 1;
      }
    },
    isDone: () => rows >= limit,
  });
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

function displayedText({ type, value, formula, format }: OpenCell, texts: readonly string[]): string {
  // Some programs write formulas without their results.
  if (value === "" && formula !== "") return formulaText(`=${formula}`);
  if (type === "s") return texts[Number(value)] ?? "";
  // An ISO 8601 date has no zone, and is the day that the sheet shows.
  if (type === "d") return value.slice(0, "YYYY-MM-DDThh:mm".length).replace("T00:00", "");
  if (type !== "n" || value.trim() === "") return value;
  const number = Number(value);
  if (!Number.isFinite(number)) return value;
  // No double gives these digits, so a program wrote them as they were.
  if (isLongInteger(value) && !isRoundingOf(value, value)) return value;
  // Spreadsheets keep only 15 digits, so a longer number is no longer what was typed.
  if (Math.abs(number) >= 10 ** EXACT_DIGITS) return number.toExponential().toUpperCase();
  return format?.(number) ?? String(number);
}

function withListErrors<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof ListError) throw error;
    throw new ListError(
      `the Excel workbook is corrupt (${(error as Error).message}): save it again, or export it as CSV`,
    );
  }
}
