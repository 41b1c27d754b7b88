import type { Line } from "./rows.js";

/** A list that cannot be read as it is. The message is a sentence without the file's name: the caller adds that. */
export class ListError extends Error {
  override readonly name = "ListError";
  readonly #what: string;

  /** @param line 1 for the first; undefined: it is about the file as a whole */
  constructor(
    what: string,
    readonly line?: Line,
  ) {
    super(line === undefined ? what : `line ${line}: ${what}`);
    this.#what = what;
  }

  /** The same of a sheet among several. */
  in(sheet: string): ListError {
    if (typeof this.line === "number") return new ListError(this.#what, placeIn(sheet, this.line));
    return this.line === undefined ? new ListError(`the sheet ${sheet}: ${this.#what}`) : this;
  }
}

/** As spreadsheets write it. */
export function placeIn(sheet: string, line: number): Line {
  return sheet === "" ? line : `${sheet}!${line}`;
}
