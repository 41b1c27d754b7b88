import { RESTORE_RULE, RESTORE_STEPS } from "../../lib/restore-rule.js";
import { describePaused } from "../api-calls/paused-sequences.js";
import type { Cluster } from "../api-calls/responses.js";
import type { Finding } from "./finding.js";

/**
 * After a restore or recovery, sequences are paused until an operator finishes the restore.
 * @param cluster the most informative node's view
 */
export function checkRestore(cluster: Cluster): readonly Finding[] {
  const { skipping, draws_paused: isPaused } = cluster;
  if (skipping === undefined) return [];
  const restore = `the restore on ${skipping.restored_at.slice(0, 10)}`;
  // Before a rolling upgrade, doctor also meets nodes that skip without pausing.
  const problem = isPaused
    ? `draws are paused since ${restore}, in ${describePaused(cluster)}`
    : `${restore} isn't finished`;
  const remedy =
    `run folio finish-restore FILE... with each application's list of numbers (${RESTORE_STEPS}), ` +
    `or folio end-skipping if ${RESTORE_RULE}`;
  return [{ about: "the cluster", problem, remedy }];
}
