import runbook from "../../../../docs/operations/alerts.md";
import { errorText } from "../../../lib/thrown.js";
import { accessNotes } from "../../doctor/access.js";
import { diagnose, slowdowns } from "../../doctor/diagnose.js";
import type { NodeReport } from "../../doctor/node-report.js";
import { issuesNumbers } from "../../doctor/outage.js";
import { recheckOutage } from "../../doctor/second-look.js";
import { securityReport } from "../../doctor/security-report.js";
import { readStops } from "../../doctor/stops.js";
import { readOverlaps, readTypos } from "../../doctor/typos.js";
import { readOpenEnds } from "../../doctor/unfinished-imports.js";
import type { Connection } from "../api/connection.js";
import { markSilentNodes } from "./silent-nodes.js";

/** Problems that need attention, as `folio doctor` finds them. */
export interface Findings {
  /** Most serious first. */
  readonly findings: readonly Attention[];
  /** Things that aren't faults, such as a slow disk. */
  readonly notes: readonly Attention[];
  /** Security warnings, which aren't faults yet. */
  readonly safety: readonly Attention[];
  /** false if MONITORING_KEYS hide the metrics about disks and certificates. */
  readonly hasMetrics: boolean;
  /** The key can't read all sequences, so overlaps and unfinished imports weren't checked. */
  readonly isRestricted: boolean;
}

export interface Attention {
  /** The subject: "the cluster", a node or a sequence. */
  readonly about: string;
  readonly problem: string;
  readonly remedy: string;
  readonly isUrgent: boolean;
  /** The runbook's steps, in Markdown. */
  readonly steps: readonly string[];
}

export async function loadFindings(connection: Connection): Promise<Findings> {
  const firstLook = await Promise.all(connection.bases.map((base) => probe(connection, base)));
  const { reports } = await recheckOutage(firstLook, ({ base }) => probe(connection, base));
  const isRestricted = reports.some(({ cluster }) => cluster?.permissions?.prefixes.length);
  // Look for sequences that could issue the same number, and for imports that were never finished. Both checks need a
  // healthy cluster and an unrestricted API key. Without those, skip them, and still show the findings about the nodes.
  const ofSequences =
    !isRestricted && reports.some(({ cluster }) => cluster?.healthy)
      ? (await Promise.all([readOverlaps(connection), readOpenEnds(connection)])).flat()
      : [];
  // Sequences that will soon reject draws, because their numbers run out or their validity ends.
  const stops = issuesNumbers(reports) ? await readStops(connection) : [];
  const findings = [...diagnose(reports, Date.now()), ...stops, ...ofSequences].map(({ alert, ...finding }) => {
    return { ...finding, isUrgent: true, steps: runbookSteps(alert) };
  });
  const safety = (securityReport(reports) ?? []).map(({ nodes, problem, remedy, is_exposed: isUrgent }) => {
    return { about: nodes === "" ? "" : `node ${nodes}`, problem, remedy, isUrgent, steps: [] };
  });
  return {
    findings,
    notes: [...accessNotes(reports), ...slowdowns(reports)].map((note) => ({ ...note, isUrgent: false, steps: [] })),
    safety,
    isRestricted,
    hasMetrics: reports.every(({ cluster, metrics }) => cluster === undefined || metrics !== ""),
  };
}

const TYPOS_SHOWN_MAX = 10;

/** Loads the sequences that look like typos, with how many numbers each has issued. */
export async function loadTypos(connection: Connection) {
  const typos = await readTypos(connection);
  const shown = typos.slice(0, TYPOS_SHOWN_MAX).map(async (typo) => {
    const status = await connection.call("getStatus", { prefix: typo.prefix });
    return { ...typo, issued: status.total_generated, version: status.version };
  });
  return Promise.all(shown);
}

async function probe(connection: Connection, base: string): Promise<NodeReport & { readonly base: string }> {
  // With isDiscovered, `diagnose` ignores a failure to reach this node. The other nodes already report a dead peer, so
  // it would be listed twice.
  const nothing = {
    base,
    address: new URL(base).host,
    cluster: undefined,
    health: undefined,
    metrics: "",
    isDiscovered: true,
  };
  try {
    const [cluster, health, metrics] = await Promise.all(
      ["api/v1/cluster", "health", "metrics"].map((path) => connection.fetchFrom(base, path)),
    );
    if (cluster?.ok !== true)
      return { ...nothing, failure: `it returned HTTP ${cluster?.status}`, failureStatus: cluster?.status };
    const readings = { health: await health?.json(), metrics: metrics?.ok === true ? await metrics.text() : "" };
    return { ...nothing, ...readings, cluster: markSilentNodes(await cluster.json()), failure: "" };
  } catch (error) {
    return { ...nothing, failure: errorText(error) };
  }
}

/** Extracts the list items under an alert's heading in the runbook. */
function runbookSteps(alert: string | undefined): readonly string[] {
  const section = runbook.split(/^## /m).find((text) => text.startsWith(`${alert}\n`)) ?? "";
  const [, ...points] = section.split(/^- /m);
  return points.map((point) => point.replace(/\s+/g, " ").trim());
}
