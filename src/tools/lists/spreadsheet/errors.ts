import type { Line } from "./rows.js";

/** A list can't be read as it is. The message is a sentence without the file's name, which the caller adds. */
export class ListError extends Error {
  override readonly name = "ListError";
  readonly #what: string;

  /** @param line counted from 1; undefined for the file as a whole */
  constructor(
    what: string,
    readonly line?: Line,
  ) {
    super(line === undefined ? what : `line ${line}: ${what}`);
    this.#what = what;
  }

  /** The same kind of error with another message. */
  reworded(what: string, line?: Line): ListError {
    return new ListError(what, line);
  }

  /** Adds the name of the sheet, for a workbook with several. */
  inSheet(sheet: string): ListError {
    if (typeof this.line === "number") return this.reworded(this.#what, lineInSheet(sheet, this.line));
    return this.line === undefined ? this.reworded(`sheet ${sheet}: ${this.#what}`) : this;
  }
}

/** Names a row as spreadsheets do: Feb!18. */
export function lineInSheet(sheet: string, line: number): Line {
  return sheet === "" ? line : `${sheet}!${line}`;
}
