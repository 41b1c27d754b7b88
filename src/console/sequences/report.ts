import {
  auditorFile,
  closingWarnings,
  type PeriodReport,
  periodName,
  recordsQuery,
  reportDocument,
  reportName,
} from "../../admin/period-report.js";
import type { Connection } from "../api/connection.js";

/** The first report on records from before level 7 reads all of them. */
const TIMEOUT_MS = 600_000;

export type Report = Awaited<ReturnType<typeof loadReport>>;

/** Loads a period's report, worded as `folio report` words it. */
export async function loadReport(connection: Connection, prefix: string, period: string, signal: AbortSignal) {
  const path = `api/v1/periods/${encodeURIComponent(prefix)}/report`;
  const figures = await connection.get<PeriodReport>(path, { query: { period }, signal, timeoutMs: TIMEOUT_MS });
  return {
    figures,
    document: reportDocument(figures),
    periodName: periodName(period),
    fileName: `${reportName(figures)}.json`,
    warnings: (isHard: boolean) => closingWarnings(figures, isHard),
  };
}

export async function loadAuditorFile(connection: Connection, { figures }: Report): Promise<Blob> {
  const exported = await connection.file(`api/v1/export/${encodeURIComponent(figures.prefix)}`, recordsQuery(figures));
  const parts: string[] = [];
  for await (const part of auditorFile(figures, (await exported.text()).split("\n"))) parts.push(part);
  return new Blob(parts, { type: "application/json" });
}
