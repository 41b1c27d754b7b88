/**
 * Why a cell's text may not be the value that was meant. cell-check.ts decides what follows.
 * - nested: a JSON object or array. The text is its JSON.
 * - formula: the workbook doesn't hold its result. The text is the formula.
 * - error: the workbook holds an error, such as #N/A, in place of a value.
 * - rounded: a workbook's number with only zeros after the 15th digit, which is what a spreadsheet makes of a long id.
 */
export type Flaw = "nested" | "formula" | "error" | "rounded";

/** By column. */
export type Flaws = readonly (Flaw | undefined)[];

/** @param line the line of a text file or the row of a sheet, counted from 1 */
export type VisitRow = (cells: readonly string[], line: number, flaws?: Flaws, decimals?: Row["decimals"]) => void;

/** The rows of any kind of file, as the text that a user would see. They can be iterated repeatedly. */
export interface Rows {
  /** Visits the non-empty rows. @param limit stop after this many */
  each(visit: VisitRow, limit?: number): void;
  /** The column names of a format that has no header row, such as JSON. */
  readonly columnNames?: readonly string[];
  /** Set if the file is a single JSON object. One of its arrays may be the list. */
  readonly jsonObject?: object;
  readonly isCsv?: boolean;
}

/** A part of a file with its own columns. */
export interface Sheet extends Rows {
  /** "" for a text file. */
  readonly name: string;
  readonly isHidden: boolean;
  /** The rows of a workbook that a filter or the user has hidden. `each` adds a row before it visits it. */
  readonly hiddenLines?: ReadonlySet<number>;
}

export interface Row {
  readonly cells: readonly string[];
  readonly line: number;
  readonly flaws?: Flaws | undefined;
  /** By column: the file stores the cell as a number, so the point in its text can't be a thousands separator. */
  readonly decimals?: readonly boolean[] | undefined;
}

export function textsIn(rows: readonly Row[], index: number): readonly string[] {
  return rows.flatMap(({ cells }) => (cells[index] === undefined || cells[index] === "" ? [] : [cells[index]]));
}

/** A row's position: 18, or Feb!18 if several sheets were read. */
export type Line = number | string;

export const ROWS_MAX = 2_000_000;
/** The limits also apply to the files of one command together, so smaller files alone wouldn't help. */
export const SPLIT_ADVICE = "split the list by month or day, and run the command once for each part";
export const COLUMNS_MAX = 1000;

const SHOWN_MAX = 10;

/** Joins the first few values for a message, since there may be one for every row. */
export function abridge(all: readonly Line[]): string {
  return all.length > SHOWN_MAX ? `${all.slice(0, SHOWN_MAX).join(", ")}, …` : all.join(", ");
}
