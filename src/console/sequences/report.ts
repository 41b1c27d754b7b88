import {
  auditorFile,
  closingWarnings,
  type PeriodReport,
  periodName,
  recordsQuery,
  reportDocument,
  reportName,
} from "../../admin/period-report.js";
import { unconfirmedWarning } from "../../admin/unconfirmed.js";
import type { Connection } from "../api/connection.js";

/** The first report on records from before level 7 reads all of them. */
const TIMEOUT_MS = 600_000;

export type Report = Awaited<ReturnType<typeof loadReport>>;

export function loadFigures(connection: Connection, prefix: string, period: string, signal?: AbortSignal) {
  const path = `api/v1/periods/${encodeURIComponent(prefix)}/report`;
  return connection.get<PeriodReport>(path, { query: { period }, ...(signal && { signal }), timeoutMs: TIMEOUT_MS });
}

/** Loads the lines that list a period's unconfirmed numbers. */
export async function loadUnconfirmed(connection: Connection, prefix: string, period: string) {
  return unconfirmedWarning(connection.reader(), await loadFigures(connection, prefix, period));
}

/** Loads a period's report, worded as `folio report` words it. */
export async function loadReport(connection: Connection, prefix: string, period: string, signal: AbortSignal) {
  const figures = await loadFigures(connection, prefix, period, signal);
  return {
    figures,
    document: reportDocument(figures),
    periodName: periodName(period),
    fileName: `${reportName(figures)}.json`,
    unconfirmed: await unconfirmedWarning(connection.reader(signal), figures),
    warnings: (isHard: boolean) => closingWarnings(figures, isHard),
  };
}

export async function loadAuditorFile(connection: Connection, { figures }: Report): Promise<Blob> {
  const exported = await connection.file(`api/v1/export/${encodeURIComponent(figures.prefix)}`, recordsQuery(figures));
  const parts: string[] = [];
  for await (const part of auditorFile(figures, (await exported.text()).split("\n"))) parts.push(part);
  return new Blob(parts, { type: "application/json" });
}
