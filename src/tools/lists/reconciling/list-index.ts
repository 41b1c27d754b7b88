import type { Definition } from "../../../sequence/public/definitions.js";
import { createPlacer, hasNumber, isMismatch, type Mismatch } from "../match-numbers.js";
import { type NearMisses, nearMissReason } from "../near-misses.js";
import { numberTest } from "../number-lists/cell-text.js";
import type { DateReading } from "../number-lists/date-column.js";
import { isEnding } from "../number-lists/folio-export.js";
import type { ListedNumber, NumberList } from "../number-lists/number-list.js";
import { ListError } from "../spreadsheet/errors.js";
import { type Line, ROWS_MAX, SPLIT_ADVICE } from "../spreadsheet/rows.js";
import { type Lacking, type Reason, Tally } from "../tally.js";
import type { Coverage } from "./coverage.js";
import type { Dating, Ended, Finding } from "./findings.js";
import { type Agreement, addDocument, type Documented, type EachRow } from "./listed-documents.js";

export interface IndexOptions {
  /** Leaves out numbers that the sequence would never write. */
  readonly skipsOthers?: boolean;
  /** A restore may have lost a granted range, so numbers above the maximum are reported even with `skipsOthers`. */
  readonly mayLackRange?: boolean;
  /** Those that would be issued again are reported even with `skipsOthers`. */
  readonly nearMisses?: NearMisses;
  readonly lacking?: Lacking;
}

/** One occasion on which a full number was issued. After a release or a forced reset, it can be issued again. */
interface Use {
  readonly fullNumber: string;
  readonly messageId: string;
}

/** One number of the list, with what Folio's records say about it. */
export interface Listed extends Documented {
  readonly fullNumber: string;
  readonly lines: Line[];
  readonly dates: Set<string>;
  readonly reason: string;
  /** Set if the number doesn't have any of the sequence's formats. */
  readonly isOtherFormat: boolean;
  isIssued: boolean;
  /** Whether Folio has a document for the number. `issuedFor` is only filled if the list may have one too. */
  isForDocument: boolean;
  /** Whether all of the number's rows are void. */
  isVoid: boolean;
  /** The number's latest use that was released or voided, and why. */
  ended: (Use & Pick<Ended, "reason" | "time" | "isVoid">) | undefined;
  /** The number's latest use that is still valid. A bare counter, such as 7, can match one number in each format. */
  inUse?: Use;
  /**
   * For a bare counter: the issued numbers that it could mean, one for each format. If the counter 7 is in one row, but
   * two formats have issued a 7 that the list should have, the row is reported as ambiguous.
   */
  readonly expected: Set<string> | undefined;
  /** The date of the number's latest issue. */
  dating?: Dating & Pick<Finding, "issue">;
  agreement: Agreement | undefined;
}

/** A row's date, before the order of day and month is known. */
interface AmbiguousRow {
  readonly listed: Listed;
  readonly text: string;
  readonly isDocumentDate: boolean;
}

/** The list's side of a reconciliation: its rows, merged by full number. */
export class ListIndex {
  readonly numbers: Listed[] = [];
  /** The numbers of each row, in the list's order. */
  readonly rows: { readonly line: Line; readonly numbers: readonly Listed[] }[] = [];
  readonly tally = new Tally("compared", "different");
  readonly #byNumber = new Map<string, Listed>();
  readonly #coverage: Coverage;
  readonly #list: Pick<NumberList, "each">;
  readonly #options: IndexOptions;
  /** The list's first and last date. "\uffff" sorts after any date, so the first one added replaces it. */
  readonly #dates = { first: "\uffff", last: "" };
  /** The rows whose dates are ambiguous, keyed by the possible readings of their file's dates. */
  readonly #ambiguous = new Map<readonly DateReading[], AmbiguousRow[]>();
  #hasSpareColumns = false;
  #hasDocuments = false;

  /**
   * @param coverage is told which series the list has
   * @throws ListError
   */
  constructor(
    formats: readonly Definition[],
    list: Pick<NumberList, "each" | "hasCounters">,
    coverage: Coverage,
    options: IndexOptions,
  ) {
    this.#list = list;
    this.#coverage = coverage;
    this.#options = options;
    this.#read(formats, list);
  }

  /** The month that all dates of the list are in; undefined if they are in several, or if there are none. */
  get month(): string | undefined {
    const [first, last] = [this.#dates.first, this.#dates.last].map((date) => date.slice(0, "YYYY-MM".length));
    return first === last ? first : undefined;
  }

  get firstDate(): string | undefined {
    return this.#dates.last === "" ? undefined : this.#dates.first;
  }

  get hasDates(): boolean {
    return this.#dates.last !== "" || this.hasAmbiguousDates;
  }

  get hasAmbiguousDates(): boolean {
    return this.#ambiguous.size > 0;
  }

  get hasSpareColumns(): boolean {
    return this.#hasSpareColumns;
  }

  get mayHaveDocuments(): boolean {
    return this.#hasDocuments || this.#hasSpareColumns;
  }

  /** Every full number that a row may mean. */
  get texts(): Iterable<string> {
    return this.#byNumber.keys();
  }

  find(fullNumber: string): Listed | undefined {
    return this.#byNumber.get(fullNumber);
  }

  /** Reads the list again, since the index doesn't keep the rows' cells. */
  readonly eachRow: EachRow = (visit) => {
    let index = 0;
    this.#list.each((row) => {
      for (const listed of this.rows[index++]?.numbers ?? []) visit(row, listed);
    });
  };

  /** Reads each file's ambiguous dates in the order that matches the most of Folio's. Call this after the last issue. */
  settleDates(): void {
    for (const [readings, rows] of this.#ambiguous) {
      const compared = rows.filter(({ listed, isDocumentDate }) => isDocumentDate && listed.dating !== undefined);
      const matches = readings.map(
        (reading) => compared.filter(({ listed, text }) => reading.get(text) === listed.dating?.date).length,
      );
      const best = readings[matches.indexOf(Math.max(...matches))];
      for (const { listed, text, isDocumentDate } of rows) this.#addDate(listed, best?.get(text) ?? "", isDocumentDate);
    }
  }

  #read(formats: readonly Definition[], list: Pick<NumberList, "each" | "hasCounters">): void {
    const placers = formats.map((format) => createPlacer(format, list.hasCounters));
    const mayBeNumber = numberTest(formats);
    const readRow = (row: ListedNumber): readonly Listed[] => {
      // In Folio's own export, a release or void only repeats numbers that an earlier row has listed.
      if (isEnding(row.exported)) return this.#leaveOut(row, "ending");
      if (!hasNumber(row, mayBeNumber)) return this.#leaveOut(row, "no_number");
      const found = placers.map((place) => place(row));
      const fitting = found.flatMap((match) => (isMismatch(match) ? [] : [match]));
      // A bare counter could be in any of the formats, but a full number is in only one.
      const all = list.hasCounters || row.text === "" ? fitting : fitting.slice(0, 1);
      for (const [first] of all) if (first !== undefined) this.#coverage.addListed(first.place);
      const [numbers] = all;
      const textsAt = (index: number) => all.flatMap((match) => match[index]?.fullNumber ?? []);
      if (numbers === undefined) return this.#addMisfit(row, found[0] as Mismatch);
      if (numbers.length === 0) return this.#leaveOut(row, "no_number");
      const reason = this.#dateLeftOut(row);
      if (reason !== undefined) this.tally.leaveOut("dates", reason, row.line);
      return numbers.map((_, index) => this.#addListed(row, textsAt(index)));
    };
    this.tally.read(list, (row) => {
      this.#hasSpareColumns ||= row.spare !== undefined;
      this.#hasDocuments ||= row.documentRef !== "";
      this.rows.push({ line: row.line, numbers: readRow(row) });
    });
  }

  #leaveOut({ line }: ListedNumber, reason: Reason<"rows">): readonly Listed[] {
    this.tally.leaveOut("rows", reason, line);
    return [];
  }

  #addMisfit(row: ListedNumber, mismatch: Mismatch): readonly Listed[] {
    const { skipsOthers, mayLackRange, nearMisses } = this.#options;
    const nearMiss = nearMisses?.get(row.line);
    if (nearMiss?.wouldRepeat)
      return [this.#addListed(row, [nearMiss.text], { kind: "other_format", reason: nearMissReason(nearMiss) })];
    if (nearMiss !== undefined) return this.#leaveOut(row, "near_miss");
    const { kind } = mismatch;
    if (!skipsOthers || (mayLackRange && kind === "beyond_maximum"))
      return [this.#addListed(row, [row.text], mismatch)];
    return this.#leaveOut(row, kind);
  }

  #dateLeftOut(row: ListedNumber): Reason<"dates"> | undefined {
    const { date, ambiguousDate: ambiguous } = row;
    const hasDate = date !== "" || ambiguous?.readings.every((reading) => reading.get(ambiguous.text));
    if (!hasDate) return this.#options.lacking?.dates;
    return hasDocumentDate(row) ? undefined : "event";
  }

  #addListed(row: ListedNumber, texts: readonly string[], mismatch?: Mismatch): Listed {
    const { line, documentRef, date, ambiguousDate, exported, isVoid = false } = row;
    const [fullNumber = ""] = texts;
    let listed = this.#byNumber.get(fullNumber);
    if (listed === undefined) {
      if (this.numbers.length === ROWS_MAX) {
        throw new ListError(`it has more than ${ROWS_MAX} numbers: ${SPLIT_ADVICE}`, line);
      }
      const empty = { lines: [], documents: new Map<string, string>(), issuedFor: [], dates: new Set<string>() };
      // A bare counter may mean a different number in each format. A row of Folio's own export is never ambiguous.
      const expected = texts.length > 1 && exported === undefined ? new Set<string>() : undefined;
      listed = {
        fullNumber,
        ...empty,
        expected,
        reason: mismatch?.reason ?? "",
        isOtherFormat: mismatch?.kind === "other_format",
        isVoid,
        isIssued: false,
        isForDocument: false,
        ended: undefined,
        agreement: undefined,
      };
      this.numbers.push(listed);
      for (const text of texts) this.#byNumber.set(text, listed);
    }
    listed.lines.push(line);
    listed.isVoid &&= isVoid;
    addDocument(listed, documentRef);
    const isDocumentDate = hasDocumentDate(row);
    this.#addDate(listed, date, isDocumentDate);
    if (ambiguousDate === undefined) return listed;
    const rows = this.#ambiguous.get(ambiguousDate.readings) ?? [];
    rows.push({ listed, text: ambiguousDate.text, isDocumentDate });
    this.#ambiguous.set(ambiguousDate.readings, rows);
    return listed;
  }

  #addDate(listed: Listed, date: string, isDocumentDate: boolean): void {
    if (date === "") return;
    if (isDocumentDate) listed.dates.add(date);
    if (date < this.#dates.first) this.#dates.first = date;
    if (date > this.#dates.last) this.#dates.last = date;
  }
}

/**
 * Whether the row's date is the document's. A void row has the date of the cancellation, and a row of Folio's export
 * that of the event.
 */
function hasDocumentDate({ isVoid, exported }: ListedNumber): boolean {
  return !isVoid && exported === undefined;
}
