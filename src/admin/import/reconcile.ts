import { type Days, dayText } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import type { ScopeValues } from "../../sequence/definition/template/template.js";
import { type NumberPlace, placeReader } from "../../sequence/draws/locate-number.js";
import { compareMessageIds } from "../../sequence/report/records.js";
import { foldedDocument } from "../../sequence/state/normalize.js";
import type { DateReading } from "../number-lists/date-column.js";
import { isEnding } from "../number-lists/folio-export.js";
import type { ListedNumber, NumberList } from "../number-lists/number-list.js";
import { ListError } from "../spreadsheet/errors.js";
import { type Line, ROWS_MAX } from "../spreadsheet/rows.js";
import { createPlacer, hasNumber, normalizeText, rendererAt } from "./match-numbers.js";

/** The numbers that one command issued. */
export interface Issue {
  readonly period: string;
  readonly scopeKey: string;
  /** Counters start again in each epoch. */
  readonly epoch: number;
  readonly ranges: readonly { readonly first: number; readonly last: number }[];
  readonly firstFullNumber: string;
  readonly lastFullNumber: string;
  readonly count: number;
  /** "" if none was given. */
  readonly documentRef: string;
  readonly scope?: ScopeValues;
  /** RFC 3339. */
  readonly time: string;
  readonly messageId: string;
  /** The document's date as YYYY-MM-DD, which defaults to the day of the record. Absent if dates don't matter. */
  readonly date?: string;
  /** The numbers were imported without a date, so no period's list is expected to have them. */
  readonly isUndated?: boolean;
  readonly isImported?: boolean;
  /** The numbers keep the date of their reservation. */
  readonly isConfirmation?: boolean;
}

/** Numbers that no document carries: released, void, or only reserved. */
export interface Ended {
  readonly period: string;
  readonly scopeKey: string;
  /** undefined from an older node, which only lists the current epoch. */
  readonly epoch: number | undefined;
  readonly first: number;
  readonly last: number;
  readonly reason: string;
  /** RFC 3339. */
  readonly time: string;
}

/** The kinds of findings, with the phrase for each. */
export const FINDING_TEXTS = {
  absent: "missing from the list",
  unknown: "never issued",
  ended: "released or void in Folio, but present in the list",
  twice: "listed for several documents",
  document: "issued for a different document",
  void: "void in the list, but not in Folio",
  date: "with a different date",
  ambiguous: "counter of several numbers",
} as const;

/** A document's date, and when it was recorded. */
interface Dating {
  readonly date: string;
  readonly time: string;
}

export interface Finding {
  readonly kind: keyof typeof FINDING_TEXTS;
  readonly firstFullNumber: string;
  readonly lastFullNumber: string;
  readonly count: number;
  /** The list's lines with the number; none if it is absent. */
  readonly lines: readonly Line[];
  readonly listedDocuments: readonly string[];
  readonly listedDates: readonly string[];
  /** The number's latest issue, if the finding is about the date. */
  readonly issue?: Issue | undefined;
  /** The document's date in Folio; "" unless the finding is about the date. */
  readonly date: string;
  readonly documentRef: string;
  /** When the number was issued; "" if it never was. */
  readonly time: string;
  /** Why the number cannot be one of the sequence, or was given up; "" if unknown. */
  readonly reason: string;
}

export interface ReconciliationOptions {
  /** Always compare the documents. Otherwise they are only compared if most of them match Folio's. */
  readonly hasDocumentIds?: boolean;
  /** Leaves out numbers that the sequence would never write. */
  readonly skipsOthers?: boolean;
  /** Numbers of other days need not be in the list. */
  readonly days?: Days | undefined;
}

/** One issue of a text. A release or a forced reset can lead to another. */
interface Use {
  readonly fullNumber: string;
  readonly messageId: string;
}

interface Listed {
  readonly fullNumber: string;
  readonly lines: Line[];
  /** As listed, by the form in which they are compared. */
  readonly documents: Map<string, string>;
  readonly dates: Set<string>;
  readonly reason: string;
  isIssued: boolean;
  /** Whether all of the number's rows are void. */
  isVoid: boolean;
  /** The latest issue of this text or counter that is no longer in use, and why. */
  ended: (Use & Pick<Ended, "reason" | "time">) | undefined;
  /** The latest issue that is in use. A bare counter can match one in each format. */
  inUse?: Use;
  /** For a bare counter: the texts in use that the list should have. */
  readonly expected: Set<string> | undefined;
  /** The date of the number's latest issue. */
  dating?: Dating & Pick<Finding, "issue">;
  /** The document that the number was issued for, if the list doesn't name it. */
  other: Pick<Issue, "documentRef" | "time"> | undefined;
}

/** A row's date, before the order of day and month is known. */
interface AmbiguousRow {
  readonly listed: Listed;
  readonly text: string;
  readonly isDocumentDate: boolean;
}

interface Absent {
  readonly issue: Issue;
  readonly firstFullNumber: string;
  lastFullNumber: string;
  lastCounter: number;
  count: number;
}

/**
 * Compares a list with the issued numbers. The list stays in memory. Issued numbers are streamed in, and kept only if the
 * list lacks them.
 */
export class Reconciliation {
  readonly #formats: readonly Definition[];
  readonly #readers: readonly (readonly [Definition, ReturnType<typeof placeReader>])[];
  readonly #listed: Listed[] = [];
  readonly #byNumber = new Map<string, Listed>();
  readonly #periods = { first: "\uffff", last: "" };
  readonly #scopeKeys = new Set<string>();
  readonly #absent: Absent[] = [];
  /** The numbers that were given up, by series and ascending. */
  readonly #ended = new Map<string, Ended[]>();
  /** The latest draw of each counter that was reused, by series and counter. */
  readonly #reuses = new Map<string, Pick<Issue, "messageId" | "time">>();
  readonly #corrections = new Map<string, Dating>();
  readonly #options: ReconciliationOptions;
  /** The range of the list's dates. */
  readonly #dates = { first: "\uffff", last: "" };
  /** The rows of each file with ambiguous dates, by that file's readings. */
  readonly #ambiguous = new Map<readonly DateReading[], AmbiguousRow[]>();
  #issued = 0;
  #othersLeftOut = 0;
  #isImportable = true;
  /** How often the documents match where both sides name one. */
  readonly #documents = { agreeing: 0, differing: 0 };

  /**
   * @param formats the sequence's definitions, newest first, since its format may have changed
   * @throws ListError
   */
  constructor(
    formats: readonly Definition[],
    list: Pick<NumberList, "each" | "hasCounters">,
    options: ReconciliationOptions = {},
  ) {
    this.#options = options;
    this.#formats = formats;
    this.#readers = formats.map((format) => [format, placeReader(format)]);
    this.#read(list);
  }

  get numbersListed(): number {
    return this.#listed.length;
  }

  /** How many issued numbers the list has or should have. */
  get numbersIssued(): number {
    return this.#issued;
  }

  /** Rows with numbers that the sequence would never write. */
  get othersLeftOut(): number {
    return this.#othersLeftOut;
  }

  /** The month that all dates of the list are in; undefined if they are in several, or if there are none. */
  get month(): string | undefined {
    const [first, last] = [this.#dates.first, this.#dates.last].map((date) => date.slice(0, "YYYY-MM".length));
    return first === last ? first : undefined;
  }

  /** Whether an import would accept the issued numbers of the list: each was imported, or is listed with its document. */
  get isImportable(): boolean {
    return this.#isImportable;
  }

  /** Whether issues need their `date`. */
  get needsDates(): boolean {
    return this.#options.days !== undefined || this.#dates.last !== "" || this.hasAmbiguousDates;
  }

  get hasAmbiguousDates(): boolean {
    return this.#ambiguous.size > 0;
  }

  /** The list names documents, but hardly ever those that Folio knows: a column called Reference may have anything in it. */
  get hasOtherDocuments(): boolean {
    return !this.#comparesDocuments;
  }

  get #comparesDocuments(): boolean {
    const { agreeing, differing } = this.#documents;
    return this.#options.hasDocumentIds === true || agreeing >= differing;
  }

  /** The first number that the list has for each of these documents. */
  listedNumbersOf(documentRefs: readonly string[]): ReadonlyMap<string, string> {
    const wanted = new Map(documentRefs.map((given) => [foldedDocument(normalizeText(given)), given]));
    const found = new Map<string, string>();
    for (const { documents, fullNumber, isVoid } of wanted.size > 0 && this.#comparesDocuments ? this.#listed : []) {
      for (const document of isVoid ? [] : documents.keys()) {
        const given = wanted.get(document);
        if (given !== undefined && !found.has(given)) found.set(given, fullNumber);
      }
    }
    return found;
  }

  /** Call this before adding any issued number, in ascending order per series. */
  end(ended: Ended): void {
    const series = `${ended.period}/${ended.epoch}/${ended.scopeKey}`;
    const known = this.#ended.get(series);
    if (known === undefined) this.#ended.set(series, [ended]);
    else known.push(ended);
  }

  /** Records a corrected date. Call this before adding any issued number, oldest first. */
  correct(fullNumber: string, correction: Dating): void {
    this.#corrections.set(fullNumber, correction);
  }

  /** Records that released counters were drawn again. Call this before adding any issued number. */
  reuse(issue: Issue, step: number): void {
    const { messageId, time } = issue;
    for (const { first, last } of issue.ranges) {
      for (let counter = first; counter <= last; counter += step) {
        if (this.#laterReuse(issue, counter) === undefined)
          this.#reuses.set(slotId(issue, counter), { messageId, time });
      }
    }
  }

  #laterReuse(issue: Issue, counter: number): Pick<Issue, "time"> | undefined {
    const reuse = this.#reuses.size === 0 ? undefined : this.#reuses.get(slotId(issue, counter));
    return reuse !== undefined && isLater(reuse, issue) ? reuse : undefined;
  }

  issue(issue: Issue): void {
    const step = deriveStep(issue);
    const textOf = this.#createRenderer(issue);
    const endedIn = (epoch?: number) => this.#ended.get(`${issue.period}/${epoch}/${issue.scopeKey}`);
    const allEnded = endedIn(issue.epoch) ?? endedIn(undefined) ?? [];
    for (const { first, last } of issue.ranges) {
      for (let counter = first; counter <= last; counter += step) {
        const fullNumber = textOf(counter);
        const listed = this.#byNumber.get(fullNumber);
        const ended = endedAt(allEnded, counter);
        const reuse = this.#laterReuse(issue, counter);
        if (ended === undefined && reuse === undefined) this.#compare(issue, counter, fullNumber, listed);
        else if (listed !== undefined) {
          listed.isIssued = true;
          const { reason = "released, and its counter was drawn again", time = reuse?.time ?? "" } = ended ?? {};
          if (isLater(issue, listed.ended)) listed.ended = { fullNumber, messageId: issue.messageId, reason, time };
        }
      }
    }
  }

  #compare(drawn: Issue, counter: number, fullNumber: string, listed: Listed | undefined): void {
    const correction = this.#corrections.get(fullNumber);
    // An earlier correction was for the document that had the number before it was released.
    const isCorrected = correction !== undefined && correction.time >= drawn.time;
    const issue = isCorrected ? { ...drawn, date: correction.date, isUndated: false } : drawn;
    if (listed === undefined && !this.#expects(issue, fullNumber)) return;
    this.#issued += 1;
    if (listed === undefined) {
      this.#addAbsent(issue, counter, fullNumber);
      return;
    }
    this.#match(listed, issue);
    if (isLater(issue, listed.inUse)) listed.inUse = { fullNumber, messageId: issue.messageId };
    if (listed.expected !== undefined && this.#expects(issue, fullNumber)) listed.expected.add(fullNumber);
  }

  /** Notes that a listed number was issued. If a forced reset issued it twice, either document is right. */
  #match(listed: Listed, issue: Issue): void {
    const { documentRef, time, date, isConfirmation, isImported } = issue;
    if (date !== undefined && !isConfirmation && time >= (listed.dating?.time ?? "")) {
      // Keeping every issue of a long list would take too much memory.
      listed.dating = listed.dates.size === 1 && !listed.dates.has(date) ? { date, time, issue } : { date, time };
    }
    const isFirst = listed.inUse === undefined;
    listed.isIssued = true;
    const isCompared = documentRef !== "" && listed.documents.size > 0;
    const isSame = !isCompared || listed.documents.has(foldedDocument(normalizeText(documentRef)));
    this.#isImportable &&= isSame && (isCompared || isImported === true);
    if (isCompared) this.#documents[isSame ? "agreeing" : "differing"] += 1;
    if (isSame) listed.other = undefined;
    else if (isFirst || listed.other !== undefined) listed.other = { documentRef, time };
  }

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

  findings(): readonly Finding[] {
    const hasDocuments = this.#comparesDocuments;
    const isTwice = ({ documents, dates }: Listed) => dates.size > 1 || (hasDocuments && documents.size > 1);
    const isEnded = ({ ended, inUse }: Listed) =>
      ended !== undefined && (inUse === undefined || (inUse.fullNumber === ended.fullNumber && isLater(ended, inUse)));
    const absent = this.#absent.map(({ issue, firstFullNumber, lastFullNumber, count }): Finding => {
      const { documentRef, time } = issue;
      const range = { firstFullNumber, lastFullNumber, count };
      return {
        kind: "absent",
        ...range,
        lines: [],
        listedDocuments: [],
        listedDates: [],
        date: "",
        documentRef,
        time,
        reason: "",
      };
    });
    return [
      ...absent,
      ...this.#listed.filter(({ isIssued }) => !isIssued).map((entry) => toFinding("unknown", entry)),
      ...this.#listed.filter((entry) => isEnded(entry) && !entry.isVoid).map((entry) => toFinding("ended", entry)),
      ...this.#listed
        .filter((entry) => entry.isVoid && entry.isIssued && !isEnded(entry))
        .map((entry) => toFinding("void", entry)),
      ...this.#listed.filter(isTwice).map((entry) => toFinding("twice", entry)),
      ...this.#listed
        .filter(({ other }) => hasDocuments && other !== undefined)
        .map((entry) => toFinding("document", entry)),
      ...this.#listed
        .filter(({ dates, dating }) => dates.size === 1 && dating !== undefined && !dates.has(dating.date))
        .map((entry) => toFinding("date", entry)),
      ...this.#listed
        .filter(({ expected, lines }) => (expected?.size ?? 0) > lines.length)
        .map((entry) => ({
          ...toFinding("ambiguous", entry),
          reason: `could be ${[...(entry.expected ?? [])].join(" or ")}: list full numbers instead`,
        })),
    ];
  }

  #read(list: Pick<NumberList, "each" | "hasCounters">): void {
    const placers = this.#formats.map((format) => createPlacer(format, list.hasCounters));
    list.each((row) => {
      if (!listsNumbers(row)) return;
      const found = placers.map((place) => place(row));
      const fitting = found.filter((match) => typeof match !== "string");
      // A bare counter could be in any of the formats, but a full number is in only one.
      const all = list.hasCounters || row.text === "" ? fitting : fitting.slice(0, 1);
      for (const [first] of all) if (first !== undefined) this.#expect(first.place);
      const [numbers] = all;
      if (numbers !== undefined) {
        for (const index of numbers.keys()) {
          const texts = all.flatMap((match) => match[index]?.fullNumber ?? []);
          this.#addListed(row, "", texts);
        }
      } else if (this.#options.skipsOthers === true) this.#othersLeftOut += 1;
      else this.#addListed(row, String(found[0]), [row.text]);
    });
  }

  #addListed(row: ListedNumber, reason: string, texts: readonly string[]): void {
    const { line, documentRef, date, ambiguousDate, exported, isVoid = false } = row;
    const [fullNumber = ""] = texts;
    let listed = this.#byNumber.get(fullNumber);
    if (listed === undefined) {
      if (this.#listed.length === ROWS_MAX) {
        throw new ListError(`it has more than ${ROWS_MAX} numbers: split it`, line);
      }
      const empty = { lines: [], documents: new Map<string, string>(), dates: new Set<string>() };
      // A row of Folio's own export names its record, so it is one number even without a text.
      const expected = texts.length > 1 && exported === undefined ? new Set<string>() : undefined;
      listed = { fullNumber, ...empty, expected, reason, isVoid, isIssued: false, ended: undefined, other: undefined };
      this.#listed.push(listed);
      for (const text of texts) this.#byNumber.set(text, listed);
    }
    listed.lines.push(line);
    listed.isVoid &&= isVoid;
    const document = normalizeText(documentRef);
    if (documentRef !== "") listed.documents.set(foldedDocument(document), document);
    // A cancellation has its own date, and so has each event in Folio's export.
    const isDocumentDate = !isVoid && exported === undefined;
    this.#addDate(listed, date, isDocumentDate);
    if (ambiguousDate === undefined) return;
    const rows = this.#ambiguous.get(ambiguousDate.readings) ?? [];
    rows.push({ listed, text: ambiguousDate.text, isDocumentDate });
    this.#ambiguous.set(ambiguousDate.readings, rows);
  }

  #addDate(listed: Listed, date: string, isDocumentDate: boolean): void {
    if (date === "") return;
    if (isDocumentDate) listed.dates.add(date);
    if (date < this.#dates.first) this.#dates.first = date;
    if (date > this.#dates.last) this.#dates.last = date;
  }

  #expect({ period, scopeKey }: NumberPlace): void {
    if (period < this.#periods.first) this.#periods.first = period;
    if (period > this.#periods.last) this.#periods.last = period;
    this.#scopeKeys.add(scopeKey);
  }

  /** A list of one year, or of one site, need not have the numbers of all. */
  #expects(issue: Issue, fullNumber: string): boolean {
    const { date = "", isUndated } = issue;
    const { days } = this.#options;
    if (days !== undefined && (isUndated || date < dayText(days.first) || date > dayText(days.last))) return false;
    const { period, scopeKey } = this.#readSeries(fullNumber) ?? issue;
    return period >= this.#periods.first && period <= this.#periods.last && this.#scopeKeys.has(scopeKey);
  }

  /** Reads an issued number as the list's rows are read. Its own series may have followed another reset rule or scope. */
  #readSeries(fullNumber: string): NumberPlace | undefined {
    for (const [{ maximum }, read] of this.#readers) {
      const found = read(fullNumber);
      if (found !== undefined && found.counter <= maximum) return found.place;
    }
    return undefined;
  }

  #createRenderer({ firstFullNumber, lastFullNumber, ranges }: Issue): (counter: number) => string {
    if (firstFullNumber === lastFullNumber) return () => firstFullNumber;
    const first = ranges[0]?.first;
    for (const [format, read] of this.#readers) {
      const found = read(firstFullNumber);
      if (found === undefined || found.counter !== first || read(lastFullNumber) === undefined) continue;
      return rendererAt(format, found.place);
    }
    throw new Error(`no version of the sequence's format produces both ${firstFullNumber} and ${lastFullNumber}`);
  }

  #addAbsent(issue: Issue, counter: number, fullNumber: string): void {
    const last = this.#absent.at(-1);
    const isNext =
      last !== undefined &&
      last.lastCounter + (this.#formats[0]?.step ?? 1) === counter &&
      last.issue.period === issue.period &&
      last.issue.scopeKey === issue.scopeKey &&
      last.issue.epoch === issue.epoch &&
      last.issue.documentRef === issue.documentRef;
    if (!isNext) {
      this.#absent.push({
        issue,
        firstFullNumber: fullNumber,
        lastFullNumber: fullNumber,
        lastCounter: counter,
        count: 1,
      });
      return;
    }
    last.lastFullNumber = fullNumber;
    last.lastCounter = counter;
    last.count += 1;
  }
}

/** In Folio's own export, a release or void only repeats numbers that an earlier row has listed. */
function listsNumbers(row: ListedNumber): boolean {
  return hasNumber(row) && !isEnding(row.exported);
}

export function slotId(
  { period, epoch, scopeKey }: Pick<Issue, "period" | "epoch" | "scopeKey">,
  counter: number,
): string {
  return `${period}/${epoch}/${counter}/${scopeKey}`;
}

function isLater(record: Pick<Issue, "messageId">, other: Pick<Issue, "messageId"> | undefined): boolean {
  return other === undefined || compareMessageIds(record.messageId, other.messageId) > 0;
}

function endedAt(ranges: readonly Ended[], counter: number): Ended | undefined {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ranges[middle]?.last ?? counter) < counter) low = middle + 1;
    else high = middle;
  }
  const found = ranges[low];
  return found !== undefined && found.first <= counter ? found : undefined;
}

/** Derives the step from the ranges, since the sequence's step may have changed. */
function deriveStep({ ranges, count }: Issue): number {
  const distance = ranges.reduce((sum, { first, last }) => sum + last - first, 0);
  return distance === 0 ? 1 : distance / (count - ranges.length);
}

function toFinding(kind: Finding["kind"], listed: Listed): Finding {
  const { fullNumber, lines, documents, dates, other, ended, dating } = listed;
  const evidence = kind === "document" ? other : kind === "ended" ? ended : kind === "date" ? dating : undefined;
  return {
    kind,
    firstFullNumber: fullNumber,
    lastFullNumber: fullNumber,
    count: 1,
    lines,
    listedDocuments: [...documents.values()],
    listedDates: [...dates],
    ...(kind === "date" && { issue: dating?.issue }),
    date: kind === "date" ? (dating?.date ?? "") : "",
    documentRef: kind === "document" ? (other?.documentRef ?? "") : "",
    time: evidence?.time ?? "",
    reason: kind === "ended" ? (ended?.reason ?? "") : listed.reason,
  };
}
