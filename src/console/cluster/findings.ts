import runbook from "../../../docs/operations/alerts.md";
import { diagnose } from "../../admin/doctor/diagnose.js";
import type { NodeReport } from "../../admin/doctor/node-report.js";
import { safetyLines } from "../../admin/doctor/security-report.js";
import { readTypos } from "../../admin/doctor/typos.js";
import type { Connection } from "../api/connection.js";
import type { Status } from "../api/types.js";

/** Problems that need attention, as `folio doctor` finds them. */
export interface Findings {
  /** The worst first. */
  readonly findings: readonly Attention[];
  /** Who can do what without a key of their own; not yet a fault. */
  readonly safety: readonly Attention[];
  /** Nodes with MONITORING_KEYS keep disks, certificates and ranges to themselves. */
  readonly hasMetrics: boolean;
}

export interface Attention {
  /** "the cluster", or which node. */
  readonly about: string;
  readonly problem: string;
  readonly remedy: string;
  readonly isUrgent: boolean;
  /** What the runbook has on it, in its own marks. */
  readonly steps: readonly string[];
}

export async function findingsOf(connection: Connection): Promise<Findings> {
  const looks = await Promise.all(connection.bases.map((base) => lookAt(connection, base)));
  const findings = diagnose(looks, Date.now()).map(({ alert, ...finding }) => {
    return { ...finding, isUrgent: true, steps: stepsOf(alert) };
  });
  const safety = (safetyLines(looks) ?? []).map(({ nodes, problem, remedy, is_exposed: isUrgent }) => {
    return { about: nodes === "" ? "" : `node ${nodes}`, problem, remedy, isUrgent, steps: [] };
  });
  return {
    findings,
    safety,
    hasMetrics: looks.every(({ cluster, metrics }) => cluster === undefined || metrics !== ""),
  };
}

const TYPOS_SHOWN_MAX = 10;

/** With how many numbers each has issued. */
export async function typosOf(connection: Connection) {
  const typos = await readTypos({ call: ({ path, query = {} }) => connection.get(`api/v1${path}`, { query }) });
  const shown = typos.slice(0, TYPOS_SHOWN_MAX).map(async (typo) => {
    const status = await connection.get<Status>(`api/v1/status/${encodeURIComponent(typo.prefix)}`);
    return { ...typo, issued: status.total_generated, version: status.version };
  });
  return Promise.all(shown);
}

async function lookAt(connection: Connection, base: string): Promise<NodeReport> {
  // The other nodes tell of one that is down.
  const nothing = { address: new URL(base).host, cluster: undefined, health: undefined, metrics: "", isFound: true };
  try {
    const [cluster, health, metrics] = await Promise.all(
      ["api/v1/cluster", "health", "metrics"].map((path) => connection.answerOf(base, path)),
    );
    if (cluster?.ok !== true) return { ...nothing, failure: `it answers ${cluster?.status}` };
    const readings = { health: await health?.json(), metrics: metrics?.ok === true ? await metrics.text() : "" };
    return { ...nothing, ...readings, cluster: await cluster.json(), failure: "" };
  } catch (error) {
    return { ...nothing, failure: (error as Error).message };
  }
}

/** The points below an alert's heading. */
function stepsOf(alert: string | undefined): readonly string[] {
  const section = runbook.split(/^## /m).find((text) => text.startsWith(`${alert}\n`)) ?? "";
  const [, ...points] = section.split(/^- /m);
  return points.map((point) => point.replace(/\s+/g, " ").trim());
}
