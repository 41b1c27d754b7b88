import {
  auditorFile,
  closingWarnings,
  periodName,
  recordsQuery,
  reportDocument,
  reportName,
} from "../../admin/period-report.js";
import type { Unconfirmed } from "../../admin/responses.js";
import { hasUnconfirmed, readUnconfirmed, readUnconfirmedOf, unconfirmedWarning } from "../../admin/unconfirmed.js";
import type { Connection } from "../api/connection.js";
import { recentMonths } from "../format.js";

/** The first report on records from before level 7 reads all of them. */
const TIMEOUT_MS = 600_000;

export type Report = Awaited<ReturnType<typeof loadReport>>;

function loadFigures(connection: Connection, prefix: string, period: string, signal?: AbortSignal) {
  return connection.call("reportPeriod", { prefix, period }, { signal, timeoutMs: TIMEOUT_MS });
}

/** Loads the lines that list a period's unconfirmed numbers. A failure is a warning too, so that it can't prevent a close. */
export async function loadUnconfirmedWarning(connection: Connection, prefix: string, period: string) {
  try {
    return await unconfirmedWarning(connection, await loadFigures(connection, prefix, period));
  } catch (error) {
    return [`The period couldn't be checked for unconfirmed numbers: ${(error as Error).message}`];
  }
}

/** Loads a period's report, worded as `folio report` words it. */
export async function loadReport(connection: Connection, prefix: string, period: string, signal: AbortSignal) {
  const figures = await loadFigures(connection, prefix, period, signal);
  return {
    figures,
    document: reportDocument(figures),
    periodName: periodName(period),
    fileName: `${reportName(figures)}.json`,
    unconfirmed: await unconfirmedWarning(connection.until(signal), figures),
    warnings: (isHard: boolean) => closingWarnings(figures, isHard),
  };
}

export async function loadAuditorFile(connection: Connection, { figures }: Report): Promise<Blob> {
  const exported = await connection.download("exportRecords", recordsQuery(figures));
  const parts: string[] = [];
  for await (const part of auditorFile(figures, (await exported.text()).split("\n"))) parts.push(part);
  return new Blob(parts, { type: "application/json" });
}

const SHOWN = 50;
const MONTHS_MAX = 24;
/** The documents of newer numbers may still be being saved. */
const AGE_MS = 3_600_000;

/**
 * Where callers don't confirm, every real invoice is unconfirmed, so only a month's report can tell whether a number needs attention.
 * Reports are expensive, so a short list decides which to load. A long one may hide later months.
 */
export async function loadUnsettled(connection: Connection, prefix: string, signal: AbortSignal) {
  const reader = connection.until(signal);
  const selection = { before: new Date(Date.now() - AGE_MS).toISOString(), most: SHOWN };
  const all = await readUnconfirmed(reader, prefix, selection);
  // Nodes of 0.10.0 send no date.
  const monthOf = (entry: Partial<Unconfirmed>) => entry.document_date?.slice(0, "2026-11".length) ?? "";
  const months = new Set([...all.entries.map(monthOf), ...(all.isComplete ? [] : recentMonths(0))]);
  const { closings } = await reader.call("listClosings", { prefix });
  // This only saves loading a report, so it may miss a short month.
  const isFinal = (month: string) =>
    closings.some(
      ({ mode, first_day: first, last_day: last }) =>
        mode === "hard" && first <= `${month}-01` && last >= `${month}-31`,
    );
  const open = [...months].filter((month) => month !== "" && !isFinal(month));
  const entries: Unconfirmed[] = [];
  for (const month of open.sort().slice(-MONTHS_MAX)) {
    const report = await loadFigures(connection, prefix, month, signal);
    if (!hasUnconfirmed(report)) continue;
    const own = all.isComplete ? all : await readUnconfirmedOf(reader, report, selection);
    entries.push(...own.entries.filter((entry) => monthOf(entry) === month));
    if (entries.length > SHOWN || !own.isComplete) return { entries: entries.slice(0, SHOWN), isComplete: false };
  }
  return { entries, isComplete: true };
}
