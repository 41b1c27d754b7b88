import { errorText } from "../../lib/thrown.js";
import { isAttemptId } from "../../sequence/public/names.js";
import type { Api } from "./calls.js";
import { drawText } from "./draws.js";
import { collect, items } from "./pages.js";
import { type PeriodReport, periodName, rangeText } from "./period-report.js";
import type { Unconfirmed } from "./responses.js";
import { readToday, recentMonths } from "./today.js";

/**
 * Lists the numbers that were drawn but never confirmed, which a period's report only counts. The command line and the
 * console share this.
 *
 * Confirming is optional, so a report only counts them if one of its numbers was confirmed. But an attempt (a draw of
 * `FolioTransactions` without a stored id) is always meant to be confirmed or released, so it needs work in any period.
 */

/** A period's unconfirmed numbers, split into those that need work and the shop's, which don't. */
interface PeriodUnconfirmed {
  /** The first draws to settle. */
  readonly entries: readonly Unconfirmed[];
  /** Whether there are no other draws to settle. */
  readonly isComplete: boolean;
  /** How many numbers there are to settle. */
  readonly count: number;
  /** How many of the report's unconfirmed numbers are the shop's invoices and credit notes. */
  readonly owned: number;
}

const PAGE = 200;
const SHOWN_AT_CLOSE = 20;
const END_OF_TIME = "2999-01-01T00:00:00Z";

/** Yields unconfirmed draws, including the shop's. @param before RFC 3339, as is `since` */
function listDraws(client: Api, prefix: string, before: string, since?: string) {
  const request = { prefix, drawn_since: since, drawn_before: before, limit: PAGE, with_owned: true };
  return items(client, "listUnconfirmed", request);
}

function needsWork({ owner }: Unconfirmed): boolean {
  return !owner;
}

function isAttempt({ document_ref: id }: Unconfirmed): boolean {
  return isAttemptId(id);
}

function isDatedIn(report: PeriodReport, { document_date: date }: Unconfirmed): boolean {
  return date >= report.first_day && date <= report.last_day;
}

/**
 * Yields the unconfirmed draws whose documents are dated in the periods of one sequence's reports. The search starts at
 * their first record, because none was drawn earlier, and ends when it has found as many numbers as they count.
 */
async function* drawsOf(client: Api, prefix: string, reports: readonly PeriodReport[], before = END_OF_TIME) {
  const [since = before] = reports.map((report) => report.first_record_time).sort();
  if (Date.parse(since) >= Date.parse(before)) return;
  let left = reports.some(mayUndercount) ? Number.POSITIVE_INFINITY : totalUnconfirmed(reports);
  for await (const entry of listDraws(client, prefix, before, since)) {
    if (!reports.some((report) => isDatedIn(report, entry))) continue;
    yield entry;
    left -= entry.count;
    if (left <= 0) return;
  }
}

/** A report doesn't count an unconfirmed number whose date was corrected into its period. */
function mayUndercount({ changes, after_close: afterClose, omitted }: PeriodReport): boolean {
  return omitted > 0 || [...changes, ...afterClose].some(({ kind }) => kind === "dateCorrected");
}

function totalUnconfirmed(reports: readonly PeriodReport[]): number {
  return reports.reduce((sum, { unconfirmed }) => sum + (unconfirmed ?? 0), 0);
}

/**
 * Reads the unconfirmed numbers of a report's period. If they don't all fit, attempts come first, so that the valid
 * numbers of a system that never confirms can't hide them.
 * @param most how many draws to list
 */
export async function readUnconfirmedOf(
  client: Api,
  report: PeriodReport,
  { most }: { readonly most: number },
): Promise<PeriodUnconfirmed> {
  if (!report.unconfirmed) return readAttempts(client, report, most);
  const counted = await readCounted(client, report, most);
  if (counted.isComplete || counted.entries.every(isAttempt)) return counted;
  const attempts = await readAttempts(client, report, most);
  const others = counted.entries.filter((entry) => !isAttempt(entry));
  return { ...counted, entries: [...attempts.entries, ...others].slice(0, most) };
}

async function readAttempts(client: Api, report: PeriodReport, most: number): Promise<PeriodUnconfirmed> {
  const { prefix, first_record_time: since } = report;
  const request = { prefix, drawn_since: since, drawn_before: END_OF_TIME, only_attempts: true };
  const entries: Unconfirmed[] = [];
  let [count, draws] = [0, 0];
  for await (const entry of items(client, "listUnconfirmed", request)) {
    if (!isDatedIn(report, entry)) continue;
    count += entry.count;
    draws++;
    if (draws <= most) entries.push(entry);
  }
  return { entries, isComplete: draws <= most, count, owned: 0 };
}

/**
 * Reads the numbers that a report counts as unconfirmed. The report can't tell the shop's from the others, because its
 * figures must follow from the audit records alone.
 */
async function readCounted(client: Api, report: PeriodReport, most: number): Promise<PeriodUnconfirmed> {
  const entries: Unconfirmed[] = [];
  let [owned, others, otherDraws] = [0, 0, 0];
  for await (const entry of drawsOf(client, report.prefix, [report])) {
    if (!needsWork(entry)) {
      owned += entry.count;
      continue;
    }
    others += entry.count;
    otherDraws++;
    if (otherDraws <= most) entries.push(entry);
    // Few sequences are the shop's, so don't read a long list just to look for it. There is work to do either way.
    else if (otherDraws >= PAGE && owned === 0) break;
  }
  const total = report.unconfirmed ?? 0;
  const count = Math.max(others, total - owned);
  return { entries, isComplete: otherDraws <= most, count, owned: Math.max(0, total - count) };
}

/** Whether the report counts unconfirmed numbers that can still be voided. */
function hasUnconfirmed({ unconfirmed, mode }: PeriodReport): boolean {
  return Boolean(unconfirmed) && mode !== "hard";
}

/** Whether the period may have numbers to settle, including attempts that its report doesn't count. */
export function mayHaveUnconfirmed(report: PeriodReport): boolean {
  const { unconfirmed, in_use: inUse, mode } = report;
  const isUncounted = unconfirmed === null || (unconfirmed === 0 && mayUndercount(report));
  return hasUnconfirmed(report) || (isUncounted && inUse > 0 && mode !== "hard");
}

/** Says why a period's unconfirmed numbers should be checked before it is closed. */
export function unconfirmedText({ period, unconfirmed }: PeriodReport, count: number): string {
  const [numbers, were, them] = count === 1 ? ["1 number", "was", "it"] : [`${count} numbers`, "were", "them"];
  const drawn = unconfirmed ? "drawn" : "drawn in a transaction";
  return `${numbers} of ${periodName(period)} ${were} ${drawn} but never confirmed. A permanent close counts ${them} as in use, so check ${them} first.`;
}

const BY_NUMBER =
  "If a number was drawn in a transaction (an attempt) or without a document id, search for the number itself in every system that uses this sequence. If a document has it, it is valid: confirm it if it was an attempt. Void it only if none has it, and none is still being saved.";
const BY_DOCUMENT =
  "If a number has a document id, look up that document in the system that drew it. If the document has the number, it is valid: confirm it only if that system confirms its numbers. Never void it while the document is a draft or is waiting for its number. Void it only if the document was discarded unsent, or has another number.";
const MAY_BE_VALID =
  "If a system numbers its documents after saving them and doesn't confirm, its valid numbers stay unconfirmed. They need no action, so don't confirm them.";

/** Says how to check these draws, in a paragraph for each kind. */
export function settlingAdvice(entries: readonly Unconfirmed[]): readonly string[] {
  const hasStoredId = (entry: Unconfirmed) => entry.document_ref !== "" && !isAttempt(entry);
  return [
    ...(entries.every(hasStoredId) ? [] : [BY_NUMBER]),
    ...(entries.some(hasStoredId) ? [BY_DOCUMENT, MAY_BE_VALID] : []),
  ];
}

/** Explains the shop's share of a report's unconfirmed numbers. */
export function ownedText(owned: number): string {
  const [documents, theyNeed] =
    owned === 1 ? ["1 invoice or credit note", "It needs"] : [`${owned} invoices or credit notes`, "They need"];
  return `The report counts ${documents} of the shop as never confirmed. ${theyNeed} no action, because the shop saves each document together with its number.`;
}

/** The lines to show before the period is closed: the shop's share, and a warning with each draw to settle. */
export async function unconfirmedWarning(client: Api, report: PeriodReport): Promise<readonly string[]> {
  if (!mayHaveUnconfirmed(report)) return [];
  try {
    const { entries, isComplete, count, owned } = await readUnconfirmedOf(client, report, { most: SHOWN_AT_CLOSE });
    const share = owned === 0 ? [] : [ownedText(owned)];
    if (count === 0) return share;
    const lines = entries.map(
      (entry) => `Unconfirmed: ${rangeText(entry)}, dated ${entry.document_date}, ${drawText(entry)}`,
    );
    const filter = report.unconfirmed ? "" : " --only-attempts";
    const command = `folio unconfirmed ${report.prefix} --since ${report.first_record_time} --before tomorrow${filter}`;
    const more = isComplete && lines.length > 0 ? [] : [`To list the rest, run: ${command}`];
    return [...share, unconfirmedText(report, count), ...lines, ...more, ...settlingAdvice(entries)];
  } catch (error) {
    // A warning must not prevent the close.
    const counted = report.unconfirmed ? [unconfirmedText(report, report.unconfirmed)] : [];
    return [...counted, `The unconfirmed numbers couldn't be listed: ${errorText(error)}`];
  }
}

/** The most unconfirmed numbers that a page of the console lists. */
export const SHOWN = 50;
const MONTHS_MAX = 24;
/** An unconfirmed number younger than this is normal: the application may still be saving its document. */
export const AGE_MS = 3_600_000;

type ReportReader = (month: string) => Promise<PeriodReport>;

/**
 * Loads a sequence's unconfirmed numbers that are over an hour old and need attention.
 * Confirming is optional, so unconfirmed numbers only matter in a month in which others were confirmed. The month's
 * report tells us that, but is expensive. So we first list up to SHOWN unconfirmed numbers, and load only the reports
 * of their months. If that list is cut off, we check the last twelve months as well. Attempts in that list need
 * attention whatever their reports say.
 */
export async function readUnsettled(reader: Api, prefix: string, readReport: ReportReader) {
  const { now, day } = await readToday(reader, prefix);
  const before = new Date(now - AGE_MS).toISOString();
  // The shop's draws count towards the limit, or this would read through all of its orders.
  const all = await collect(listDraws(reader, prefix, before), SHOWN);
  const monthOf = (entry: Unconfirmed) => entry.document_date.slice(0, "2026-11".length);
  const months = new Set([...all.entries.map(monthOf), ...(all.isComplete ? [] : recentMonths(day, 0))]);
  const { closings } = await reader.call("listClosings", { prefix });
  // Skip months that are closed permanently. Comparing with day 31 can miss a shorter month, which is harmless: its
  // report is then loaded needlessly.
  const isFinal = (month: string) =>
    closings.some(
      ({ mode, first_day: first, last_day: last }) =>
        mode === "hard" && first <= `${month}-01` && last >= `${month}-31`,
    );
  const open = [...months].filter((month) => month !== "" && !isFinal(month));
  const entries: Unconfirmed[] = [];
  for await (const reports of reportsToSettle(open.sort().slice(-MONTHS_MAX), readReport)) {
    const listed = all.isComplete ? all : await collect(drawsOf(reader, prefix, reports, before), SHOWN, needsWork);
    const unsettled = listed.entries.filter(needsWork);
    entries.push(...reports.flatMap(({ period }) => unsettled.filter((entry) => monthOf(entry) === period)));
    if (entries.length > SHOWN || !listed.isComplete)
      return { entries: entries.slice(0, SHOWN), isComplete: false, closings, now };
  }
  const known = new Set(entries.map((entry) => entry.message_id));
  const attempts = all.entries.filter((entry) => isAttempt(entry) && !isFinal(monthOf(entry)));
  entries.push(...attempts.filter((entry) => !known.has(entry.message_id)));
  return { entries: entries.slice(0, SHOWN), isComplete: entries.length <= SHOWN, closings, now };
}

/**
 * Yields the reports that count unconfirmed numbers, in groups that fill the list. A search for a group's numbers stops
 * once the list is full, while one for a single month's might read on to the end of the history.
 */
async function* reportsToSettle(months: readonly string[], readReport: ReportReader) {
  const group: PeriodReport[] = [];
  for (const month of months) {
    const report = await readReport(month);
    if (hasUnconfirmed(report)) group.push(report);
    if (totalUnconfirmed(group) > SHOWN) yield group.splice(0);
  }
  if (group.length > 0) yield group;
}
