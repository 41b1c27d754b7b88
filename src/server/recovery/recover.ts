import { FolderInUse, RecoveryRefused } from "../../lib/recovery-errors.js";
import { shellWord } from "../../lib/shell-word.js";
import { instantText } from "../../lib/time.js";
import {
  levelAfterLog,
  type NodeFolder,
  type RecoveryPlan,
  requireMember,
  StorageFailure,
  type Survey,
  survey,
} from "../../raft/offline.js";
import { restoreAdvice } from "./lost-majority.js";
import { describeNewCluster, type NewClusterReport } from "./new-cluster.js";
import type { RecoveryPorts } from "./ports.js";
import { recoverNewCluster, requireHoldable } from "./rebuild/force-new-cluster.js";
import { openBackupTo, readFromBackupTo } from "./source.js";
import { allMachines } from "./state-machines.js";

/** The options of `folio recover --new-cluster`. */
export interface RecoveryRequest extends NodeFolder {
  /** By default, the node keeps its address. */
  readonly address?: string;
  readonly safetyDistance: number;
  readonly idDistance?: number;
}

/** The summary that the operator confirms before a recovery. */
export interface Outlook {
  readonly known: Survey;
  /** Sentences about the surviving node's data. */
  readonly facts: readonly string[];
  readonly losses: readonly string[];
  /** Sentences about a restore that would lose less, or about an archive that wasn't compared. */
  readonly alternative: string | undefined;
  /** A sentence about the interrupted run that this one resumes. */
  readonly resumption: string | undefined;
}

export interface Recovered extends NewClusterReport {
  readonly before: { readonly cluster_id: string; readonly log_end: number; readonly applied: number };
}

/**
 * Makes a surviving node the only member of a new cluster. If it fails or is interrupted, no node starts there until it
 * is run again.
 * @param confirm asks the operator, and rejects to cancel the recovery before anything is changed
 */
export function recover(
  ports: RecoveryPorts,
  request: RecoveryRequest,
  confirm: (outlook: Outlook) => Promise<void>,
): Promise<Recovered> {
  const { dataDir, nodeId, safetyDistance, idDistance } = request;
  return ports.folders.openToRecover({ dataDir, nodeId }, async (stores, keeper) => {
    // `keeper` stores the recovery's plan in the folder while it runs. A plan that is still there was interrupted.
    const { interrupted } = keeper;
    // Reads the node's membership, the end of its log and its applied index, without changing anything.
    const known = survey(stores, nodeId, allMachines);
    // Check this first, so that the operator doesn't confirm a recovery that can't work.
    const { address: oldAddress } = requireMember(known);
    if (ports.holdsLevel) requireHoldable(levelAfterLog(stores));
    await confirm({
      known,
      facts: describeSurvey(known),
      losses: possibleLoss(known),
      // Don't compare after an interrupted run. It has added its own entries, so the log's end no longer shows how far
      // the old cluster got.
      alternative: interrupted === undefined ? await compareWithArchive(ports, known, request) : undefined,
      resumption: interrupted && describeResumption(interrupted, safetyDistance),
    });
    const point = { time: interrupted?.knownUntil ?? known.newestTime, index: known.logEnd.index };
    const later = await readFromBackupTo(ports, { state: stores.state, clusterIds: known.clusterIds, point });
    const { address = oldAddress } = request;
    const { holdsLevel, clock } = ports;
    const cluster = { nodeId, address, clusterId: ports.newClusterId(), safetyDistance, now: clock.wall(), holdsLevel };
    const report = await recoverNewCluster(stores, { ...cluster, idDistance, later }, keeper);
    const { configuration, logEnd, applied } = report.before;
    const others = configuration.members.filter(({ id, kind }) => kind === "voter" && id !== nodeId);
    return {
      ...describeNewCluster(ports, report, { dataDir, nodeId, address, others }),
      before: { cluster_id: configuration.clusterId, log_end: logEnd.index, applied: applied.index },
    };
  });
}

/** Whether an error from examining a folder shows that its data is unusable. After any other, it may be intact. */
export function provesUnusable(error: unknown): boolean {
  if (error instanceof StorageFailure) return error.code === "DAMAGED";
  return error instanceof RecoveryRefused && !(error instanceof FolderInUse);
}

/** Advises a restore if the archive goes further than this node; undefined if a recovery loses no more. */
async function compareWithArchive(ports: RecoveryPorts, known: Survey, request: RecoveryRequest) {
  const archive = await openBackupTo(ports);
  if (archive === undefined)
    return "BACKUP_TO isn't set. If the cluster has an archive, set it and run this again: a restore may lose less.";
  archive.target.close();
  const { nodeId: survivor, configuration, logEnd } = known;
  const address = request.address === undefined ? "" : ` --address ${shellWord(request.address)}`;
  const advice = restoreAdvice(
    { clusterId: configuration.clusterId, survivor, lastIndex: logEnd.index },
    archive.catalog,
    {
      archive: shellWord(archive.target.name),
      node: `--data-dir ${shellWord(ports.files.absolute(request.dataDir))}${address}`,
    },
  );
  return advice && `Instead of recovering, ${advice}`;
}

function describeSurvey({ nodeId, kind, configuration, term, logEnd, applied, newestTime }: Survey): readonly string[] {
  return [
    `node ${nodeId}, ${kind ?? "not a member"} in cluster ${configuration.clusterId} (members: ${configuration.members.length})`,
    `log ends at entry ${logEnd.index} of term ${logEnd.term}; newest term known: ${term}`,
    `state has applied entry ${applied.index}; newest entry is from ${instantText(newestTime)}`,
  ];
}

/** Tells the operator that the interrupted run's safety distance still applies if it is larger than this run's. */
function describeResumption(interrupted: RecoveryPlan, safetyDistance: number): string {
  const slots = Math.max(safetyDistance, interrupted.safetyDistance);
  return (
    `resuming an interrupted run: numbers drawn since ${instantText(interrupted.knownUntil)} may be missing from this node's data, and the safety ` +
    `distance is ${slots}, the larger of that run's (${interrupted.safetyDistance}) and this run's (${safetyDistance})`
  );
}

/** Describes what may be lost if this node continues alone. */
export function possibleLoss(known: Survey): readonly string[] {
  const { configuration, logEnd, applied, suspicion, newestTime: time } = known;
  const others = configuration.members.filter(({ id }) => id !== known.nodeId);
  const losses: string[] = [];
  // The node's digest differed from a peer's. "out" means that a majority decided against this node.
  if (suspicion !== undefined) {
    const [what, then] =
      suspicion === "out"
        ? [
            "This node's state differs from the majority's",
            `rejects requests until you run \`folio members trust ${known.nodeId}\``,
          ]
        : ["This node's state is in doubt", "serves from that state"];
    losses.push(
      `${what}, so it may issue duplicate numbers. Prefer another survivor or a backup, even if its log is shorter. ` +
        `If you continue, use a safety distance. The node then ${then}.`,
    );
  }
  const when = time === 0 ? "" : ` (${new Date(time).toISOString()})`;
  if (others.length > 0) {
    losses.push(
      `Anything that the other nodes committed after entry ${logEnd.index}${when} is lost. ` +
        "Numbers issued since then will be issued again, unless a safety distance skips them. " +
        "API keys revoked since then work again: check `folio keys`.",
    );
  }
  if (logEnd.index > applied.index) {
    losses.push(
      `Entries ${applied.index + 1} to ${logEnd.index} are in this node's log but may not have committed. They ` +
        "now count as committed, so requests that failed or had an unknown outcome may take effect.",
    );
  }
  if (known.kind === "learner") {
    losses.push("This node was a learner, so it may be far behind the voters. Prefer a surviving voter.");
  }
  const names = others.map(({ id, address }) => `${id} (${address})`).join(", ");
  if (names !== "") {
    losses.push(
      `Members ${names} are permanently removed, and the new cluster ignores their messages. Don't start them on ` +
        "their old directories while clients can reach them. Rejoin them with empty directories.",
    );
  }
  return losses;
}
