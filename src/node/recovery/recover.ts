import { instantText } from "../../lib/time.js";
import { savedSuspicion } from "../../raft/replica/health/state-check.js";
import type { RecoveryPlan } from "../data-dir/recovery-plan.js";
import { describeNewCluster, type NewClusterReport } from "./new-cluster.js";
import type { NodeFolder, RecoveryPorts } from "./ports.js";
import { clustersIn, recoverNewCluster, requireMember } from "./rebuild/force-new-cluster.js";
import { possibleLoss, type Survey, survey } from "./rebuild/inspect.js";
import { readFromBackupTo } from "./source.js";

/** The options of `folio recover --new-cluster`. */
export interface RecoveryOrder extends NodeFolder {
  /** By default, the node keeps its address. */
  readonly address?: string;
  readonly safetyDistance: number;
}

/** The summary that the operator confirms before a recovery. */
export interface Outlook {
  /** Sentences about the surviving node's data. */
  readonly facts: readonly string[];
  readonly losses: readonly string[];
  /** A sentence about the interrupted run that this one resumes. */
  readonly resumption: string | undefined;
}

export interface Recovered extends NewClusterReport {
  readonly before: { readonly cluster_id: string; readonly log_end: number; readonly applied: number };
}

/**
 * Makes a surviving node the only member of a new cluster. If it fails or is interrupted, no node starts there until it
 * is run again.
 * @param confirm rejects to end the recovery before anything is changed
 */
export function recover(
  ports: RecoveryPorts,
  order: RecoveryOrder,
  confirm: (outlook: Outlook) => Promise<void>,
): Promise<Recovered> {
  const { dataDir, nodeId, safetyDistance } = order;
  return ports.folders.openToRecover({ dataDir, nodeId }, async (stores, keeper) => {
    const { interrupted } = keeper;
    const known = survey(stores, nodeId);
    // Check this first, so that the operator doesn't confirm a recovery that can't work.
    const { address: own } = requireMember(known);
    await confirm({
      facts: describeSurvey(known),
      losses: possibleLoss(known, savedSuspicion(stores.state)),
      resumption: interrupted && describeResumption(interrupted, safetyDistance),
    });
    const point = { time: interrupted?.knownUntil ?? known.newestTime, index: known.logEnd.index };
    const later = await readFromBackupTo(ports, { state: stores.state, clusterIds: clustersIn(stores), point });
    const { address = own } = order;
    const { holdsLevel, clock } = ports;
    const cluster = { nodeId, address, clusterId: ports.newClusterId(), safetyDistance, now: clock.wall(), holdsLevel };
    const report = await recoverNewCluster(stores, { ...cluster, later }, keeper);
    const { configuration, logEnd, applied } = report.before;
    const others = configuration.members.filter(({ id, kind }) => kind === "voter" && id !== nodeId);
    return {
      ...describeNewCluster(ports, report, { dataDir, nodeId, address, others }),
      before: { cluster_id: configuration.clusterId, log_end: logEnd.index, applied: applied.index },
    };
  });
}

function describeSurvey({ nodeId, kind, configuration, term, logEnd, applied, newestTime }: Survey): readonly string[] {
  return [
    `node ${nodeId}, ${kind ?? "not a member"} in cluster ${configuration.clusterId} (members: ${configuration.members.length})`,
    `log ends at entry ${logEnd.index} of term ${logEnd.term}; newest term known: ${term}`,
    `state has applied entry ${applied.index}; newest entry is from ${instantText(newestTime)}`,
  ];
}

/** This run's own options may skip too little. */
function describeResumption(interrupted: RecoveryPlan, safetyDistance: number): string {
  const slots = Math.max(safetyDistance, interrupted.safetyDistance);
  return (
    `resuming an interrupted run: numbers drawn since ${instantText(interrupted.knownUntil)} may be missing from this node's data, and every series ` +
    `skips ${slots} numbers, the larger of that run's safety distance (${interrupted.safetyDistance}) and this run's (${safetyDistance})`
  );
}
