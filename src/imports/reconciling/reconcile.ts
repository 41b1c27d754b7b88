import type { Days } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { isAttemptId } from "../id-spellings.js";
import type { NumberList, SpareColumn, TableSource } from "../number-lists/number-list.js";
import type { Reason, Tally } from "../tally.js";
import { AbsentNumbers, listedFindings, toFinding } from "./collect-findings.js";
import { Coverage, type Omission } from "./coverage.js";
import { type DocumentColumns, recogniseDocuments, type SecondColumn } from "./document-columns.js";
import type { Dating, Ended, Finding, Issue } from "./findings.js";
import { deriveStep, IssueReader } from "./issue-reader.js";
import { endedAt, isLater, LaterEvents } from "./later-events.js";
import { type IndexOptions, type Listed, ListIndex } from "./list-index.js";
import { type Agreement, agreement, comparedForm, isIssuedForDocument, longIdsOf } from "./listed-documents.js";

export interface ReconciliationOptions extends IndexOptions {
  /** Always compare the documents. Otherwise they are only compared if their column seems to hold Folio's. */
  readonly hasDocumentIds?: boolean;
  /** The list should have all numbers of these days, and needs no others. */
  readonly days?: Days | undefined;
}

/**
 * Compares a list with the issued numbers. The list stays in memory. Issued numbers are streamed in, and kept only if the
 * list lacks them.
 */
export class Reconciliation {
  readonly #list: ListIndex;
  readonly #reader: IssueReader;
  readonly #events = new LaterEvents();
  readonly #absent: AbsentNumbers;
  readonly #coverage: Coverage;
  readonly #options: ReconciliationOptions;
  #columns: DocumentColumns = { found: new Map(), second: [], passedOver: [] };
  #issued = 0;
  #isImportable = true;
  /** How often the documents match where both sides name one. */
  readonly #documents: Record<Agreement, number> = { same: 0, uuid: 0, rounded: 0, different: 0 };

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
    this.#coverage = new Coverage(options.days);
    this.#reader = new IssueReader(formats);
    this.#absent = new AbsentNumbers(formats[0]?.step ?? 1);
    this.#list = new ListIndex(formats, list, this.#coverage, options);
  }

  /** Complete after `countRows`. */
  get tally(): Tally {
    return this.#list.tally;
  }

  get numbersListed(): number {
    return this.#list.numbers.length;
  }

  /** How many issued numbers the list has or should have. */
  get numbersIssued(): number {
    return this.#issued;
  }

  /** The issued numbers that the list neither has nor should have. */
  get omissions(): readonly Omission[] {
    return this.#coverage.omissions;
  }

  /** The document columns that were found by their values. */
  get recognised(): ReadonlyMap<TableSource, SpareColumn> {
    return this.#columns.found;
  }

  get secondColumns(): readonly SecondColumn[] {
    return this.#columns.second;
  }

  /** How many ids have another form in the list than in Folio, by cause. */
  get respelt(): readonly { readonly count: number; readonly example: Finding }[] {
    return (["uuid", "rounded"] as const).flatMap((cause) => {
      const first = this.#list.numbers.find((entry) => entry.agreement === cause);
      return first === undefined ? [] : { count: this.#documents[cause], example: toFinding("document", first) };
    });
  }

  /** The month that all dates of the list are in; undefined if they are in several, or if there are none. */
  get month(): string | undefined {
    return this.#list.month;
  }

  /** Whether an import would accept the issued numbers of the list: each was imported, or is listed with its document. */
  get isImportable(): boolean {
    return this.#isImportable;
  }

  /** Whether the caller must set `date` in what it passes to `issue()`. */
  get needsDates(): boolean {
    return this.#options.days !== undefined || this.#list.hasDates;
  }

  get hasAmbiguousDates(): boolean {
    return this.#list.hasAmbiguousDates;
  }

  /**
   * Whether a document column was ignored because it hardly ever matches Folio's ids. A column named Reference may hold
   * anything.
   */
  get hasOtherDocuments(): boolean {
    return this.#list.numbers.some(({ isDoubted }) => isDoubted);
  }

  /** Whether a column was only compared because it has Folio's ids, although none is in its own number's row. */
  get hasOnlyMisplacedIds(): boolean {
    const { same, uuid, rounded, different } = this.#documents;
    return this.#options.hasDocumentIds !== true && different > 0 && same + uuid + rounded === 0;
  }

  /**
   * Whether the number's document is a finding. An id that is only spelt differently isn't one if most ids are, because
   * then the export probably reformatted them. With `hasDocumentIds`, it always is.
   */
  #hasOtherDocument({ agreement }: Listed): boolean {
    if (agreement === undefined || agreement === "same") return false;
    const { same, uuid, rounded } = this.#documents;
    return agreement === "different" || this.#options.hasDocumentIds === true || same >= uuid + rounded;
  }

  /** The first number that the list has for each of these documents. */
  listedNumbersOf(documentRefs: readonly string[]): ReadonlyMap<string, string> {
    const wanted = new Map(documentRefs.map((given) => [comparedForm(given), given]));
    const found = new Map<string, string>();
    for (const { documents, fullNumber, isVoid, isDoubted } of wanted.size > 0 ? this.#list.numbers : []) {
      for (const document of isVoid || isDoubted ? [] : documents.keys()) {
        const given = wanted.get(document);
        if (given !== undefined && !found.has(given)) found.set(given, fullNumber);
      }
    }
    return found;
  }

  /** Records released, void or reserved numbers. Call this before `issue()`, in ascending order per series. */
  end(ended: Ended): void {
    this.#events.end(ended);
  }

  /** Records a corrected date. Call this before adding any issued number, oldest first. */
  correct(fullNumber: string, correction: Dating): void {
    this.#events.correct(fullNumber, correction);
  }

  /** Records that released counters were drawn again. Call this before adding any issued number. */
  reuse(issue: Issue, step: number): void {
    this.#events.reuse(issue, step);
  }

  issue(issue: Issue): void {
    const step = deriveStep(issue);
    const textOf = this.#reader.createRenderer(issue);
    const allEnded = this.#events.endedInSeries(issue);
    for (const { first, last } of issue.ranges) {
      for (let counter = first; counter <= last; counter += step) {
        const fullNumber = textOf(counter);
        const listed = this.#list.find(fullNumber);
        const ended = endedAt(allEnded, counter);
        const reuse = this.#events.laterReuse(issue, counter);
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
    const issue = this.#events.withCorrectedDate(drawn, fullNumber);
    if (listed === undefined) {
      const series = this.#reader.readSeries(fullNumber) ?? issue;
      const exemption = this.#coverage.exemption(series, issue);
      if (exemption === undefined) this.#addAbsent(issue, counter, fullNumber);
      else this.#coverage.omit(series, exemption);
      return;
    }
    this.#match(listed, issue, counter);
    if (isLater(issue, listed.inUse)) listed.inUse = { fullNumber, messageId: issue.messageId };
    if (listed.expected !== undefined && this.#expects(issue, fullNumber)) listed.expected.add(fullNumber);
  }

  /** Notes that a listed number was issued. */
  #match(listed: Listed, issue: Issue, counter: number): void {
    this.#issued += 1;
    const { time, date, isConfirmation, isImported } = issue;
    // An attempt's id is only compared with another one, which a list has if it was made from Folio's export.
    const isUnstored = isAttemptId(issue.documentRef) && ![...listed.documents.keys()].some(isAttemptId);
    const documentRef = isUnstored ? "" : issue.documentRef;
    if (date !== undefined && !isConfirmation && time >= (listed.dating?.time ?? "")) {
      // Keep the issue only if the dates differ, so that a finding needs it. Keeping all would take too much memory.
      listed.dating =
        listed.dates.size === 1 && !listed.dates.has(date)
          ? { date, time, issue: { ...issue, counter } }
          : { date, time };
    }
    listed.isIssued = true;
    listed.origin = isImported ? "imported" : "drawn";
    listed.isForDocument ||= documentRef !== "";
    const isCompared = documentRef !== "" && listed.documents.size > 0;
    const isSame = !isCompared || listed.documents.has(comparedForm(documentRef));
    this.#isImportable &&= isSame && (isCompared || isImported === true);
    if (this.#list.mayHaveDocuments) listed.issuedFor = listed.issuedFor.concat({ documentRef, time });
  }

  /**
   * Compares the list's document ids with Folio's. If some don't match, it may first search each sheet for the column
   * that really holds Folio's ids. Call this once, after the last call to `issue()`.
   */
  settleDocuments(): void {
    const isUnmatched = (entry: Listed) => isIssuedForDocument(entry) && agreement(entry) !== "same";
    const { hasDocumentIds = false } = this.#options;
    const { numbers, eachRow, hasSpareColumns } = this.#list;
    if ((hasSpareColumns || !hasDocumentIds) && numbers.some(isUnmatched)) {
      this.#columns = recogniseDocuments(eachRow, numbers, hasDocumentIds);
      for (const name of this.#columns.passedOver) this.tally.leaveOut("columns", "other_column", name);
    }
    // A number without a document in Folio has nothing to compare, unless its row has an id that another row lacks.
    const displaced = longIdsOf(numbers.filter((entry) => !entry.isVoid && isUnmatched(entry)));
    const hasDisplacedId = ({ inUse, isForDocument, documents }: Listed) =>
      inUse !== undefined && !isForDocument && [...documents.keys()].some((id) => displaced.has(id));
    for (const entry of numbers.filter(({ isDoubted }) => !isDoubted)) {
      entry.agreement = hasDisplacedId(entry) ? "different" : agreement(entry);
      if (entry.agreement !== undefined) this.#documents[entry.agreement] += 1;
    }
  }

  /** Reads each file's ambiguous dates in the order that matches the most of Folio's. Call this after the last issue. */
  settleDates(): void {
    this.#list.settleDates();
  }

  /**
   * Completes the tally: counts each row as compared or different, and notes the rows whose document couldn't be
   * compared. Call this once, with the findings.
   */
  countRows(findings: readonly Finding[]): void {
    const differing = new Set(
      findings.flatMap(({ kind, firstFullNumber }) => (kind === "absent" ? [] : firstFullNumber)),
    );
    for (const { line, numbers } of this.#list.rows) {
      if (numbers.some(({ fullNumber }) => differing.has(fullNumber))) this.tally.count("different");
      else if (numbers.length > 0 && numbers.every(({ isIssued }) => isIssued)) this.tally.count("compared");
      const reason = numbers.map((one) => this.#documentLeftOut(one)).find((one) => one !== undefined);
      if (reason !== undefined) this.tally.leaveOut("documents", reason, line);
    }
  }

  /** Why the document of a number in use wasn't compared; undefined if it was, or if neither side has one. */
  #documentLeftOut(listed: Listed): Reason<"documents"> | undefined {
    // Many ids round to the same text, so a rounded id doesn't show that the number has the right document.
    if (listed.agreement === "rounded" && !this.#hasOtherDocument(listed)) return "rounded";
    if (listed.agreement !== undefined || listed.inUse === undefined || listed.isVoid) return undefined;
    if (listed.isDoubted) return "no_column";
    if (listed.documents.size > 0) return "not_in_folio";
    if (!listed.isForDocument) return undefined;
    return this.recognised.size > 0 ? "empty" : (this.#options.lacking?.documents ?? "no_column");
  }

  findings(): readonly Finding[] {
    return [
      ...this.#absent.findings(),
      ...listedFindings(this.#list.numbers, (entry) => this.#hasOtherDocument(entry)),
    ];
  }

  #expects(issue: Issue, fullNumber: string): boolean {
    return this.#coverage.exemption(this.#reader.readSeries(fullNumber) ?? issue, issue) === undefined;
  }

  #addAbsent(issue: Issue, counter: number, fullNumber: string): void {
    this.#issued += 1;
    this.#absent.add(issue, counter, fullNumber);
  }
}
