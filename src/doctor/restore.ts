import type { Cluster } from "../api-calls/responses.js";
import { RESTORE_RULE, RESTORE_STEPS } from "../lib/restore-rule.js";
import type { Finding } from "./finding.js";
import { describeNode, type FullReport, hasCluster, type NodeReport } from "./node-report.js";
import { mergeNodes } from "./outage.js";

// After a restore or recovery, the cluster is skipping until an operator finishes the restore. Each node decides by
// its own PAUSE_AFTER_RESTORE whether it draws meanwhile.

const CLUSTER = "the cluster";
const FINISH = `run folio finish-restore FILE... with each application's list of numbers (${RESTORE_STEPS})`;

/** @param cluster the most informative node's view */
export function checkRestore(cluster: Cluster, reports: readonly FullReport[]): readonly Finding[] {
  const { skipping } = cluster;
  if (skipping === undefined) return [];
  const since = `since the restore on ${skipping.restored_at.slice(0, 10)}`;
  const paused = reports.filter((report) => report.cluster.draws_paused === true);
  // Nodes before 0.23.0 have no such field, and never pause.
  const drawing = reports.filter((report) => report.cluster.pause_after_restore !== true);
  const unpaused = mergeNodes(drawing.map(reportUnpaused));
  if (paused.length > 0) {
    const problem = `draws are paused ${since}, on ${nodeList(idsOf(paused))}${unknownMembers(cluster, reports)}`;
    return [{ about: CLUSTER, problem, remedy: FINISH }, ...unpaused];
  }
  const count = skipping.distance > 0 ? skipping.distance : "the lost";
  const problem = `${since}, new sequences, sites and periods skip ${count} numbers, so next year would start with a gap`;
  return [{ about: CLUSTER, problem, remedy: `let no client draw until ${RESTORE_RULE}: ${FINISH}` }, ...unpaused];
}

function reportUnpaused(report: FullReport): Finding {
  return {
    about: describeNode(report),
    problem: "is skipping but not paused, so it draws numbers although the restore isn't finished",
    remedy: "keep clients away until it is finished, or restart the node with PAUSE_AFTER_RESTORE=true",
  };
}

/** A member's setting is only in its own status, so one that didn't respond may be drawing. */
function unknownMembers({ nodes }: Cluster, reports: readonly FullReport[]): string {
  const responding = idsOf(reports);
  const silent = nodes.map(({ id }) => id).filter((id) => !responding.includes(id));
  return silent.length === 0 ? "" : ` (${nodeList(silent)} couldn't be checked)`;
}

/** Points out nodes that would draw after the next restore, while the others pause. */
export function pauseNotes(reports: readonly NodeReport[]): readonly string[] {
  const responding = reports.filter(hasCluster);
  const lacking = responding.filter(({ cluster }) => cluster.pause_after_restore !== true);
  if (lacking.length === 0 || lacking.length === responding.length) return [];
  return [
    `PAUSE_AFTER_RESTORE is on for some nodes, but not for ${nodeList(idsOf(lacking))}. It only protects a restore if every node has it`,
  ];
}

function idsOf(reports: readonly FullReport[]): readonly number[] {
  return [...new Set(reports.map(({ cluster }) => cluster.node_id))].sort((left, right) => left - right);
}

function nodeList(ids: readonly number[]): string {
  return `node${ids.length === 1 ? "" : "s"} ${ids.join(", ")}`;
}
