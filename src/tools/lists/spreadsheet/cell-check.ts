// Rejects or warns about cells that can't be read exactly. The file readers only mark such cells with a `Flaw`, because
// a flaw in an unused column doesn't matter. Once the columns are chosen, this class checks the used ones.

import { ListError } from "./errors.js";
import { abridge, type Flaw, type Row } from "./rows.js";

const PROBLEMS: Readonly<Record<Flaw, string>> = {
  nested: "is a nested value: export a single text or number",
  formula: "is a formula without a result: open the workbook in a spreadsheet, and save it again",
  error: "is a spreadsheet error: correct the cell",
  rounded: "may have lost digits, because a spreadsheet keeps only 15: export that column again as text",
};
const SHOWN_LENGTH_MAX = 60;

export function isUnreadable(flaw: Flaw | undefined): flaw is Exclude<Flaw, "rounded"> {
  return flaw !== undefined && flaw !== "rounded";
}

interface Cell {
  /** The name of its column. */
  readonly name: string;
  readonly text: string | undefined;
  readonly line: number;
}

export function describeFlaw(flaw: Flaw, { name, text = "" }: Omit<Cell, "line">): string {
  return `column ${name}: ${text.slice(0, SHOWN_LENGTH_MAX)} ${PROBLEMS[flaw]}`;
}

/** @param alternatives continues the sentence with other ways out */
export function cellError(flaw: Flaw, cell: Cell, alternatives = ""): ListError {
  return new ListError(`${describeFlaw(flaw, cell)}${alternatives}`, cell.line);
}

export class CellCheck {
  /** By column name: the lines whose numbers may have been rounded. */
  readonly #rounded = new Map<string, Set<number>>();

  /**
   * @param columns the names of the columns that are used, by index
   * @throws ListError for a cell that can't be read
   */
  check({ cells, line, flaws }: Row, columns: ReadonlyMap<number, string>): void {
    for (const [index, name] of columns) {
      const flaw = flaws?.[index];
      if (flaw === undefined) continue;
      if (isUnreadable(flaw)) throw cellError(flaw, { name, text: cells[index], line });
      this.#rounded.set(name, (this.#rounded.get(name) ?? new Set<number>()).add(line));
    }
  }

  get warnings(): readonly string[] {
    return [...this.#rounded].map(
      ([name, lines]) =>
        `Warning: a spreadsheet may have rounded the numbers in column ${name} to 15 digits: lines ${abridge([...lines])}. If so, export that column again as text.`,
    );
  }
}
