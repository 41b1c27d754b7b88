// Measures how well each column of a list matches Folio's document ids.

import { isNumberLabel, namesOtherFigure, roleOfName } from "../number-lists/column-names.js";
import type { SpareColumn, TableSource } from "../number-lists/number-list.js";
import {
  agreement,
  comparedForm,
  type Documented,
  type EachRow,
  isIssuedForDocument,
  type Origin,
  UNIQUE_LENGTH,
} from "./listed-documents.js";

/**
 * To save time, once a column has gone this many numbers without a match, only every SAMPLE_STEP-th cell is compared,
 * until one matches. Cells of UNIQUE_LENGTH or longer are always compared.
 */
const MISSES_MAX = 10_000;
const SAMPLE_STEP = 101;

/** An id this short may equal a row number or a quantity by chance. */
const SMALL_NUMBER = /^\d{1,4}$/;

/**
 * Counts how often a column's cell equals the id that Folio has for the row's number. Consecutive rows of one number
 * count once.
 */
class Score {
  compared = 0;
  agreeing = 0;
  /** Folio's long ids that the column has in the row of another number. */
  readonly movedIds = new Set<string>();
  /** How many cells have the document of another number, as in a column that was shifted or sorted on its own. */
  #misplaced = 0;
  #hasUniqueMatch = false;
  #lastCompared: Documented | undefined;
  #lastAgreeing: Documented | undefined;

  /** @param isCount the column's name says that it counts rows or things */
  constructor(
    readonly issued: ReadonlySet<string>,
    readonly isCount = false,
  ) {}

  get holdsDocuments(): boolean {
    return this.#hasUniqueMatch || (this.agreeing > 0 && (this.agreeing + this.#misplaced) * 2 >= this.compared);
  }

  /** Whether any cell matches, or most cells have the id of another number. */
  get isRelated(): boolean {
    return this.agreeing > 0 || this.#misplaced * 2 > this.compared;
  }

  add(text: string, number: Documented): void {
    if (text === "" || number === this.#lastAgreeing) return;
    const isLong = text.length >= UNIQUE_LENGTH;
    if (!isIssuedForDocument(number)) {
      if (isLong) this.#noteMoved(comparedForm(text));
      return;
    }
    const isFirstRow = number !== this.#lastCompared;
    if (isFirstRow) this.compared += 1;
    this.#lastCompared = number;
    if (!isLong && this.agreeing === 0 && this.compared > MISSES_MAX && this.compared % SAMPLE_STEP !== 0) return;
    const [id, isSmall] = [comparedForm(text), SMALL_NUMBER.test(text)];
    if (isSmall && this.isCount) return;
    if (agreement(number, [id]) === "different") {
      if (isFirstRow && !isSmall && this.issued.has(id)) this.#misplaced += 1;
      if (isLong) this.#noteMoved(id);
      return;
    }
    this.agreeing += 1;
    this.#hasUniqueMatch ||= isLong;
    this.#lastAgreeing = number;
  }

  #noteMoved(id: string): void {
    if (this.issued.has(id)) this.movedIds.add(id);
  }
}

function namesCount(name: string): boolean {
  return namesOtherFigure(name) || isNumberLabel(name) || roleOfName(name) === "counter";
}

export interface TableScores {
  /** The numbers that have a document in Folio. */
  readonly documented: Set<Documented>;
  readonly chosen: Score;
  /** All spare columns, which may include the chosen one. */
  readonly columns: readonly { readonly column: SpareColumn; readonly score: Score }[];
}

/**
 * Scores each sheet's chosen document column and its spare columns. Sheets without spare columns share the key
 * undefined.
 * @param issued Folio's ids for all listed numbers, in `comparedForm`
 * @param origin counts only such numbers
 */
export function scoreColumns(
  each: EachRow,
  issued: ReadonlySet<string>,
  origin?: Origin,
): ReadonlyMap<TableSource | undefined, TableScores> {
  const byTable = new Map<TableSource | undefined, TableScores>();
  each(({ spare, documentRef }, number) => {
    const table = spare?.table;
    const scores = byTable.get(table) ?? startScores(table, issued);
    byTable.set(table, scores);
    if (number.origin === undefined || (origin !== undefined && number.origin !== origin)) return;
    if (isIssuedForDocument(number)) scores.documented.add(number);
    scores.chosen.add(documentRef, number);
    for (const [index, { score }] of scores.columns.entries()) {
      if (score !== scores.chosen) score.add(spare?.cells[index] ?? "", number);
    }
  });
  return byTable;
}

function startScores(table: TableSource | undefined, issued: ReadonlySet<string>): TableScores {
  const chosen = new Score(issued);
  const columns = (table?.spareColumns ?? []).map((column) => ({
    column,
    score: column.name === table?.columns.document ? chosen : new Score(issued, namesCount(column.name)),
  }));
  return { documented: new Set(), chosen, columns };
}
