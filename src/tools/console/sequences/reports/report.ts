import type { Api } from "../../../api-calls/calls.js";
import { type PeriodReport, periodName } from "../../../api-calls/period-report.js";
import { readToday } from "../../../api-calls/today.js";
import { AGE_MS, SHOWN } from "../../../api-calls/unconfirmed.js";
import type { Connection, Download } from "../../api/connection.js";
import { pluralize } from "../../format.js";
import { comparisonWarnings, lastComparison } from "../../import/comparisons.js";
import { loadBundle } from "../../load-bundle.js";

/**
 * A report can take minutes. If the sequence has records from an old version of Folio (before feature level 7), the
 * first report after a node starts has to read all of them.
 */
const TIMEOUT_MS = 600_000;

export { periodName };

export type Review = Awaited<ReturnType<typeof loadReview>>;
export type Report = Awaited<ReturnType<typeof loadReport>>;

export function loadFigures(connection: Connection, prefix: string, period: string, signal?: AbortSignal) {
  return connection.call("reportPeriod", { prefix, period }, { signal, timeoutMs: TIMEOUT_MS });
}

/**
 * Loads a period's report in the wording of `folio report`, with the open tasks and warnings for closing the period.
 */
export async function loadReview(connection: Connection, prefix: string, period: string, signal?: AbortSignal) {
  const { checkUnfinished, closingWarnings, ownedText, reportDocument, reportName } = await loadBundle(
    import("./report-text.js"),
  );
  const figures = await loadFigures(connection, prefix, period, signal);
  const reader = signal ? connection.until(signal) : connection;
  const unfinished = await checkUnfinished(reader, prefix, period);
  const listed = await loadUnconfirmed(reader, figures);
  const needsWork = figures.mode !== "hard" && listed !== undefined && (listed.count > 0 || "error" in listed);
  const unconfirmed = needsWork ? listed : undefined;
  const work = [
    ...(unfinished.hasOpenEnd && figures.mode !== "hard" ? ["an unfinished import"] : []),
    ...(unconfirmed?.count ? [pluralize(unconfirmed.count, "unconfirmed number")] : []),
    ...(unconfirmed?.count === 0 ? ["a failed check for unconfirmed numbers"] : []),
    ...(figures.reserved > 0 && figures.mode !== "hard" ? [pluralize(figures.reserved, "reserved number")] : []),
  ];
  return {
    figures,
    document: reportDocument(figures),
    fileName: `${reportName(figures)}.json`,
    /** The open tasks. The Month-end page doesn't close a sequence that has any. */
    work,
    /** The unconfirmed numbers to settle; undefined if there are none. */
    unconfirmed,
    /** The shop's share of the report's unconfirmed numbers; undefined if it has none. */
    owned: listed?.owned ? { count: listed.owned, text: ownedText(listed.owned) } : undefined,
    warnings: (isHard: boolean) => [
      ...closingWarnings(figures, isHard),
      ...unfinished.warnings,
      ...comparisonWarnings(figures),
    ],
  };
}

/** A report's contents. It leaves out the fingerprint and what else changes with every draw, even in another period. */
function contentsOf({ figures }: Review): string {
  const { record: _record, time: _time, checkpoints: _checkpoints, earlier: _earlier, seal: _seal, ...rest } = figures;
  return JSON.stringify({ ...rest, series: rest.series.map(({ next_full_number: _next, ...series }) => series) });
}

export function hasChanged(shown: Review, now: Review): boolean {
  return contentsOf(shown) !== contentsOf(now);
}

/** Keeps the shown report if its contents are the same, so that paper and file get the same fingerprint. */
export function keepingFingerprint<Now extends Review>(shown: Review | undefined, now: Now): Now {
  return shown === undefined || hasChanged(shown, now)
    ? now
    : { ...now, figures: shown.figures, document: shown.document };
}

/** The warning for a printout or a file whose contents are newer than those that the page showed. */
export const NEWER_REPORT =
  "A report has changed since it was shown. Replace any copy that you printed or saved before.";

/**
 * Why a period must not be closed on the report that the user saw; undefined if it may. Mere changes don't stop a soft
 * close, or a period that is still being drawn in could never be closed.
 */
export function whyNotClose(shown: Review, now: Review, { mode }: ClosingFields): string | undefined {
  const isHard = mode === "hard";
  if (lastComparison(now.figures) === "outdated" && lastComparison(shown.figures) !== "outdated")
    return "its numbers have changed since you compared a list";
  const hasNewWarning = now.warnings(isHard).some((warning) => !shown.warnings(isHard).includes(warning));
  const hasNewWork = now.work.length > shown.work.length;
  return hasNewWarning || hasNewWork || (isHard && hasChanged(shown, now)) ? "its report has changed" : undefined;
}

/** Loads a period's review with the sequence's closed periods. */
export async function loadReport(connection: Connection, prefix: string, period: string, signal: AbortSignal) {
  const review = await loadReview(connection, prefix, period, signal);
  const { figures } = review;
  const { closings } = await connection.call("listClosings", { prefix }, { signal });
  const canReopen = closings.some(
    ({ mode, first_day: first, last_day: last }) =>
      mode === "soft" && first <= figures.last_day && last >= figures.first_day,
  );
  return { ...review, canReopen, closings };
}

/** Loads the period's unconfirmed numbers. An error is returned, not thrown, so the user can still close the period. */
async function loadUnconfirmed(reader: Api, figures: PeriodReport) {
  const { mayHaveUnconfirmed, readUnconfirmedOf, settlingAdvice, unconfirmedText } = await loadBundle(
    import("./report-text.js"),
  );
  if (!figures.unconfirmed && !mayHaveUnconfirmed(figures)) return undefined;
  const read = async () => {
    const found = await readUnconfirmedOf(reader, figures, { most: SHOWN });
    // Only entries need the time, and most of the Month-end page's sequences have none.
    const now = found.entries.length === 0 ? 0 : (await readToday(reader)).now;
    return { ...found, now, advice: settlingAdvice(found.entries) };
  };
  const list = await read().catch((error: Error) => ({ error, count: figures.unconfirmed ?? 0, owned: 0 }));
  return { warning: unconfirmedText(figures, list.count), ...list };
}

/** The fields of a dialog: `mode`, `reason` and `generated_by`. */
export type ClosingFields = Readonly<Record<string, string>>;

export function closePeriod(connection: Connection, prefix: string, period: string, fields: ClosingFields) {
  const { mode = "", reason = "", generated_by: person } = fields;
  return connection.call("closePeriod", { prefix, period, mode, reason, generated_by: person || undefined });
}

export async function loadAuditorFile(download: Download, { figures }: Review): Promise<Blob> {
  const { auditorFile, recordsQuery } = await loadBundle(import("./report-text.js"));
  const exported = await download("exportRecords", recordsQuery(figures));
  const parts: string[] = [];
  for await (const part of auditorFile(figures, (await exported.text()).split("\n"))) parts.push(part);
  return new Blob(parts, { type: "application/json" });
}

export function isRecent(drawnAt: string, now: number): boolean {
  return Date.parse(drawnAt) >= now - AGE_MS;
}

export async function loadUnsettled(connection: Connection, prefix: string, signal: AbortSignal) {
  const { readUnsettled, settlingAdvice } = await loadBundle(import("./report-text.js"));
  const readReport = (month: string) => loadFigures(connection, prefix, month, signal);
  const found = await readUnsettled(connection.until(signal), prefix, readReport);
  return { ...found, advice: settlingAdvice(found.entries) };
}
