import { unescapeFormulas } from "../../../lib/csv-writer.js";
import { isAttemptId } from "../../../sequence/public/names.js";
import { AbsentNumbers } from "./collect-findings.js";
import type { Issue } from "./findings.js";
import { deriveStep, IssueReader } from "./issue-reader.js";
import { endedAt, isLater, type LaterEvents } from "./later-events.js";
import type { Listed } from "./list-index.js";
import { addDocument, comparedForm } from "./listed-documents.js";
import type { PreparedList } from "./prepare-list.js";

/** Everything that a sequence has issued. */
export interface IssuedNumbers {
  readonly events: LaterEvents;
  readonly issues: AsyncIterable<Issue> | Iterable<Issue>;
}

/** A list whose entries say how their numbers were issued. */
export interface MatchedList extends PreparedList {
  readonly absent: AbsentNumbers;
  /** How many issued numbers the list has or should have. */
  numbersIssued: number;
  /** Whether an import would accept the issued numbers of the list: each was imported, or is listed with its document. */
  isImportable: boolean;
  /** Whether Folio has a number in use in the period that the user named. */
  hasIssueInPeriod: boolean;
  /** The earliest date that Folio has for a listed number. */
  firstListedDate?: string;
}

interface Matching extends MatchedList {
  readonly reader: IssueReader;
  readonly events: LaterEvents;
  /** The `escapedRef` of all rows. They are only read if Folio has an id of that form, which is rare. */
  escapedRefs?: ReadonlySet<string | undefined>;
}

/** Looks up each issued number in the list. The numbers are streamed in, and kept only if the list lacks them. */
export async function matchIssues(list: PreparedList, { events, issues }: IssuedNumbers): Promise<MatchedList> {
  const absent = new AbsentNumbers(list.formats[0]?.step ?? 1, list.options.absentMax);
  const reader = new IssueReader(list.formats);
  const found = { numbersIssued: 0, isImportable: true, hasIssueInPeriod: false };
  const matching: Matching = { ...list, ...found, absent, reader, events };
  for await (const issue of issues) matchIssue(matching, issue);
  // Each file's ambiguous dates are read in the order that matches the most of Folio's, which are all known now.
  list.index.settleDates();
  return matching;
}

function matchIssue(matching: Matching, issue: Issue): void {
  const step = deriveStep(issue);
  const textOf = matching.reader.createRenderer(issue);
  const allEnded = matching.events.endedInSeries(issue);
  for (const { first, last } of issue.ranges) {
    for (let counter = first; counter <= last; counter += step) {
      const fullNumber = textOf(counter);
      const listed = matching.index.find(fullNumber);
      const ended = endedAt(allEnded, counter);
      const reuse = matching.events.laterReuse(issue, counter);
      if (ended === undefined && reuse === undefined) matchInUse(matching, issue, counter, fullNumber, listed);
      else if (listed !== undefined) {
        listed.isIssued = true;
        const { reason = "released, and its counter was drawn again", time = reuse?.time ?? "" } = ended ?? {};
        const isVoid = ended?.isVoid === true;
        if (isLater(issue, listed.ended))
          listed.ended = { fullNumber, messageId: issue.messageId, reason, time, isVoid };
      }
    }
  }
}

function matchInUse(
  matching: Matching,
  drawn: Issue,
  counter: number,
  fullNumber: string,
  listed: Listed | undefined,
): void {
  const issue = matching.events.withCorrectedDate(drawn, counter);
  // An undated import only counts if it is listed, because --period-only doesn't read the others.
  if (listed !== undefined || !issue.isUndated)
    matching.hasIssueInPeriod ||= matching.coverage.isInPeriod(issue.date ?? "");
  if (listed === undefined) {
    const series = matching.reader.readSeries(fullNumber) ?? issue;
    const exemption = matching.coverage.exemption(series, issue);
    if (exemption === undefined) {
      matching.numbersIssued += 1;
      matching.absent.add(issue, counter, fullNumber);
    } else matching.coverage.omit(series, exemption);
    return;
  }
  noteListed(matching, listed, issue, counter);
  if (isLater(issue, listed.inUse)) listed.inUse = { fullNumber, messageId: issue.messageId };
  if (listed.expected !== undefined && isExpected(matching, issue, fullNumber)) listed.expected.add(fullNumber);
}

/** Notes that a listed number was issued. */
function noteListed(matching: Matching, listed: Listed, issue: Issue, counter: number): void {
  matching.numbersIssued += 1;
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
  if (date !== undefined && !issue.isUndated && date <= (matching.firstListedDate ?? date))
    matching.firstListedDate = date;
  listed.isIssued = true;
  listed.origin = isImported ? "imported" : "drawn";
  listed.isForDocument ||= documentRef !== "";
  keepStoredSpelling(matching, listed, documentRef);
  const isCompared = documentRef !== "" && listed.documents.size > 0;
  const isSame = !isCompared || listed.documents.has(comparedForm(documentRef));
  matching.isImportable &&= isSame && (isCompared || isImported === true);
  if (matching.index.mayHaveDocuments) listed.issuedFor = listed.issuedFor.concat({ documentRef, time });
}

/** Folio's own CSV has '-a1 both for the id -a1 and for the id '-a1. It is read as the first, unless the second is stored. */
function keepStoredSpelling(matching: Matching, listed: Listed, stored: string): void {
  const unescaped = unescapeFormulas(stored);
  if (unescaped === stored) return;
  if (matching.escapedRefs === undefined) {
    const found = new Set<string | undefined>();
    matching.index.eachRow(({ escapedRef }) => found.add(escapedRef));
    matching.escapedRefs = found;
  }
  if (matching.escapedRefs.has(stored) && listed.documents.delete(comparedForm(unescaped))) addDocument(listed, stored);
}

function isExpected(matching: Matching, issue: Issue, fullNumber: string): boolean {
  return matching.coverage.exemption(matching.reader.readSeries(fullNumber) ?? issue, issue) === undefined;
}
