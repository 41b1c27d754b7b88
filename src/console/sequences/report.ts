import { periodName, reportDocument, reportName, type SignedReport } from "../../admin/period-report.js";
import type { Connection } from "../api/connection.js";

/** The node reads every record of the sequence. */
const TIMEOUT_MS = 600_000;

export type Report = Awaited<ReturnType<typeof loadReport>>;

/** In the same words as `folio report`. */
export async function loadReport(connection: Connection, prefix: string, period: string, signal: AbortSignal) {
  const path = `api/v1/periods/${encodeURIComponent(prefix)}/report`;
  const answer = await connection.get<SignedReport>(path, { query: { period }, signal, timeoutMs: TIMEOUT_MS });
  return { answer, document: reportDocument(answer), periodName: periodName(period), fileName: reportName(answer) };
}
