/** @param line as the file's reader counts it: the line of a text, the row of a sheet; 1 for the first */
export type VisitRow = (cells: readonly string[], line: number) => void;

/** What any kind of list is read as: texts, as a reader of the file sees them. May be gone through several times. */
export interface Rows {
  /** Rows without any content are left out. @param most of the rows, from the first on */
  each(visit: VisitRow, most?: number): void;
  /** Where they do not stand in a row. */
  readonly columnNames?: readonly string[];
}

/** A part of a file with columns of its own. */
export interface Sheet extends Rows {
  /** "" for the whole of a text. */
  readonly name: string;
  readonly isHidden: boolean;
}

export interface Row {
  readonly cells: readonly string[];
  readonly line: number;
}

export function textsIn(rows: readonly Row[], place: number): readonly string[] {
  return rows.flatMap(({ cells }) => (cells[place] === undefined || cells[place] === "" ? [] : [cells[place]]));
}

/** Where something stands: 18, or Feb!18 where several sheets were read. */
export type Line = number | string;

export const ROWS_MAX = 2_000_000;
export const COLUMNS_MAX = 1000;

const SHOWN_MAX = 10;

/** Lines, documents or values in a message; there may be as many as the list has rows. */
export function abridge(all: readonly Line[]): string {
  return all.length > SHOWN_MAX ? `${all.slice(0, SHOWN_MAX).join(", ")}, …` : all.join(", ");
}
