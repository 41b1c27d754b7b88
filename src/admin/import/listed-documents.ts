import { foldedDocument } from "../../sequence/state/normalize.js";
import { isNumberLabel, namesOtherFigure, roleOfName } from "../number-lists/column-names.js";
import type { ListedNumber, SpareColumn, TableSource } from "../number-lists/number-list.js";
import { type Respelling, respelling } from "./id-spellings.js";
import { normalizeText } from "./match-numbers.js";

/** The documents of one number, on both sides of a comparison. */
export interface Documented {
  /** As listed, by the form in which they are compared. */
  readonly documents: Map<string, string>;
  /** Folio's documents. There are several if a forced reset issued the number again, and then any of them is right. */
  issuedFor: readonly { readonly documentRef: string; readonly time: string }[];
}

/** Streams the rows of a list, once for each of their numbers. */
type EachRow = (visit: (row: ListedNumber, number: Documented) => void) => void;

export type Agreement = "same" | Respelling | "different";

export function comparedForm(documentRef: string): string {
  return foldedDocument(normalizeText(documentRef));
}

export function addDocument({ documents }: Documented, documentRef: string): void {
  if (documentRef !== "") documents.set(comparedForm(documentRef), normalizeText(documentRef));
}

export function isIssuedForDocument({ issuedFor }: Documented): boolean {
  return issuedFor.length > 0 && issuedFor.every(({ documentRef }) => documentRef !== "");
}

/** undefined unless both sides name a document. @param listed in their compared form */
export function agreement(number: Documented, listed = [...number.documents.keys()]): Agreement | undefined {
  if (listed.length === 0 || !isIssuedForDocument(number)) return undefined;
  const issued = number.issuedFor.map(({ documentRef }) => comparedForm(documentRef));
  if (issued.some((one) => listed.includes(one))) return "same";
  return issued.flatMap((one) => listed.flatMap((other) => respelling(one, other) ?? []))[0] ?? "different";
}

/**
 * Finds the column of each sheet that holds Folio's documents, and reads the numbers' documents from it.
 * @returns the columns that replace those chosen by name
 */
export function recogniseDocuments(each: EachRow): ReadonlyMap<TableSource, SpareColumn> {
  const found = new Map<TableSource, SpareColumn>();
  for (const [table, scores] of scoreColumns(each)) {
    const [best] = scores
      .filter(({ agreeing, compared }) => agreeing > 0 && agreeing * 2 >= compared)
      .sort((a, b) => b.agreeing - a.agreeing || Number(b.isChosen) - Number(a.isChosen));
    if (best !== undefined && !best.isChosen) found.set(table, best.column);
  }
  if (found.size === 0) return found;
  const cleared = new Set<Documented>();
  each(({ spare, documentRef, isVoid }, number) => {
    if (!cleared.has(number)) number.documents.clear();
    cleared.add(number);
    const column = spare && found.get(spare.table);
    if (spare === undefined || column === undefined) addDocument(number, documentRef);
    // A cancellation is often a row with its own id.
    else if (!isVoid) addDocument(number, spare.cells[spare.table.spareColumns.indexOf(column)] ?? "");
  });
  return found;
}

/** A column that has missed this many numbers is only sampled, until it matches one. */
const MISSES_MAX = 10_000;
const SAMPLE_STEP = 101;

/** Counts how often a column has the document of a number. Consecutive rows of one number count once. */
class Score {
  compared = 0;
  agreeing = 0;
  #lastCompared: Documented | undefined;
  #lastAgreeing: Documented | undefined;
  readonly #isCount: boolean;

  constructor(
    readonly column: SpareColumn,
    readonly isChosen: boolean,
  ) {
    const { name } = column;
    this.#isCount = namesOtherFigure(name) || isNumberLabel(name) || roleOfName(name) === "counter";
  }

  add(text: string, number: Documented): void {
    if (text === "" || number === this.#lastAgreeing) return;
    if (number !== this.#lastCompared) this.compared += 1;
    this.#lastCompared = number;
    if (this.agreeing === 0 && this.compared > MISSES_MAX && this.compared % SAMPLE_STEP !== 0) return;
    // The rows 1, 2, 3 match the ids 1, 2, 3 by chance.
    if ((this.#isCount && /^\d{1,4}$/.test(text)) || agreement(number, [comparedForm(text)]) === "different") return;
    this.agreeing += 1;
    this.#lastAgreeing = number;
  }
}

function scoreColumns(each: EachRow): ReadonlyMap<TableSource, readonly Score[]> {
  const byTable = new Map<TableSource, readonly Score[]>();
  each(({ spare }, number) => {
    if (spare === undefined || !isIssuedForDocument(number)) return;
    const { table, cells } = spare;
    const scores =
      byTable.get(table) ??
      table.spareColumns.map((column) => new Score(column, column.name === table.columns.document));
    byTable.set(table, scores);
    for (const [index, score] of scores.entries()) score.add(cells[index] ?? "", number);
  });
  return byTable;
}
