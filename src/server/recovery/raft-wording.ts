import {
  ARCHIVE,
  deleteVolumeAdvice,
  ifManual,
  KEEP_STORE_SALES,
  recoverCommand,
  restoreCommand,
} from "../../lib/advice.js";
import { type Causes, type OtherClusters, setWording, type Wording } from "../../raft/causes.js";

// Folio's sentences for the causes that the Raft library reports. Reword freely: programs read a cause's kind, never
// its sentence. docs/troubleshooting.md quotes some of them.
//
// `recoverCommand` and `restoreCommand` suit the deployment. `ifManual` leaves out the steps that a script performs
// under Compose and Kubernetes.

const DROPPED = {
  torn: "This node dropped an incomplete write from the end of its log",
  damaged: "This node dropped a damaged record from the end of its log",
};
const DROPPED_RISK = {
  torn: "A crash explains that write. If the disk damaged it instead, the last numbers before the restart can repeat",
  damaged: "The last numbers before the restart can repeat",
};
const RECONCILE = "compare them with your documents (`folio reconcile`). Restarting the node clears this warning";
const MUST_REJOIN =
  "so this node must not participate in the cluster. To recover, run `folio repair --rejoin`, which moves the data " +
  "directory aside and rejoins as a new member";
const OLD_CLUSTER_UPGRADE = "see docs/upgrades.md#below-level-17";

export const RAFT_WORDING: Wording = {
  // The leader
  noLeader: () => "No leader is known.",
  leaderClockSkewed: () =>
    "The leader's clock is too far from the cluster's. No numbers are issued until it is corrected.",
  leaderStopped: () =>
    "The leader accepts no requests, because an archive shows that the cluster could repeat numbers. The leader's /ready says what to do.",
  clockAhead: ({ span }) =>
    `The cluster's clock is ${span} ahead of this node's, so new numbers get future dates. ` +
    "Correct the clocks on all nodes, then run `folio clock set-back`.",

  // Feature levels
  levelHeld: () =>
    "This node holds the cluster at its current feature level: the upgrade completes once no node has HOLD_LEVEL set.",
  levelTooLow: ({ level, required, holders }) =>
    `The cluster is at feature level ${level}, and this version serves nothing below level ${required}. ` +
    (holders.length === 0
      ? `Restart all nodes with this version: ${OLD_CLUSTER_UPGRADE}`
      : `To finish the upgrade, unset HOLD_LEVEL and restart ${nodeNames(holders)}. To go back, start the previous version on all nodes.`),
  peersOutdated: ({ nodeIds, required }) =>
    `This node can't work with ${nodeNames(nodeIds)}, whose version lacks feature level ${required}. ` +
    `Stop all nodes, and start them with this version: ${OLD_CLUSTER_UPGRADE}`,

  // Rolled-back disks
  rollbackAlarm: ({ leader }) =>
    `${alarmFrom(leader)} This node issues no numbers until it has read this cluster's history in its own archive and ` +
    `agrees. If every node stays closed, ${rollbackOrCopy()}`,
  rollbackAlarmUnconfirmed: ({ leader }) =>
    `${alarmFrom(leader)} This node doesn't find them at the same location, so it issues no numbers. Check that the ` +
    "archive is mounted, and follow that node's advice. If you deleted those entries on purpose, stop all nodes and " +
    "then start them again.",
  rollbackAlarmUnchecked: ({ leader }) =>
    `${alarmFrom(leader)} This node has no BACKUP_TO to check that with, so it issues no numbers. If a node with an ` +
    "archive is ready, restart this node. Otherwise start the nodes that have an archive, and follow their advice.",
  witnessOutvoted: () =>
    "Transferring leadership because most other voters agree with their own archives. Check this node's BACKUP_TO.",

  // A damaged end of the log
  droppedEnd: ({ end }) =>
    `${DROPPED[end]}. Until it has caught up with a leader, it compares logs with all other voters before it votes.`,
  droppedEndAlone: ({ end }) =>
    `${DROPPED[end]}, and has no other voter to compare logs with. ${DROPPED_RISK[end]}: ${RECONCILE}.`,
  droppedEndUnchecked: ({ end, ignored }) =>
    `${DROPPED[end]}, and went on without ${nodeNames(ignored)}. ${DROPPED_RISK[end]}: ${RECONCILE}.`,
  droppedEndWaiting,

  // Snapshots
  snapshotNoRoom: () =>
    "The last snapshot didn't fit on this node's disk, which needs room for a second copy of the state. " +
    "Enlarge the volume, or free up space, such as old set-aside-* and before-restore-* folders in DATA_DIR. " +
    "The node tries again a minute after each failure, or at once if you restart it.",
  snapshotOutdated: () =>
    "The leader truncated its log before this node had caught up from the last snapshot, so the node needs another. " +
    "If that repeats, raise LOG_ENTRIES_MAX and LOG_BYTES_MAX on all nodes, or reduce the load.",

  // States that differ
  stateOutvoted: ({ finding }) =>
    `${finding} It rejects requests until its data is replaced: stop it, and run \`folio repair --rejoin\`.`,
  stateUndecided: ({ finding }) => `${finding} If no other voter can break the tie, run \`folio members trust\`.`,
  trustRejected: ({ nodeId }) =>
    `Node ${nodeId}'s state differs from the majority's. Replace its data with \`folio repair --rejoin\`.`,
  trustNeedsMajority: ({ nodeId, reached, voters }) =>
    `Node ${nodeId} can only reach ${reached} of ${voters} voters, and the others may be serving different data. ` +
    `Start or reconnect them. If they are permanently lost, run ${recoverCommand()}.`,

  // Other clusters
  otherCluster: (met) =>
    `${describeOthers(met)} No other member of its own cluster responds, so this node rejects requests. Check ` +
    "DATA_DIR: if the directory belongs to another node, restore the right one, or stop this node and run " +
    "`folio repair --rejoin`. Otherwise correct PEERS or JOIN, or stop the nodes at those addresses, and restart this node.",
  otherClusterNearby: (met) =>
    `${describeOthers(met)} This node keeps serving because members of its own cluster respond. Check ` +
    "DATA_DIR on that node, and PEERS or JOIN on this one. Once the other cluster's nodes are " +
    "gone, restart this node, or it will reject requests whenever it is alone.",
  clusterReplaced: ({ nodeId, ...met }) =>
    (met.others.length === 0 ? "" : `${describeOthers(met)} `) +
    `This node's data belongs to cluster ${met.ownId}, which has removed it, and its peers now belong to another cluster. ` +
    "A restart doesn't help. To join that cluster, stop this node and start it with an empty data folder. " +
    `${deleteVolumeAdvice(nodeId)} ${KEEP_STORE_SALES}`,
  checkingPeers: ({ listenMs, addresses }) =>
    `The node is the only voter, and is waiting up to ${listenMs} ms to check whether the ` +
    `nodes in PEERS or JOIN (${addresses.join(", ")}) belong to another cluster.`,
  olderCluster: ({ clusterId, address }) =>
    `This cluster started empty, but ${address} belongs to cluster ${clusterId}, an older one at the same addresses. ` +
    "It may have issued the same numbers, so this cluster issues none. To continue with the older data, " +
    `${ifManual("stop this cluster's nodes and ")}run ${recoverCommand()}${ifManual(" on a survivor")}. ` +
    `If that data is obsolete, run \`folio members dismiss ${clusterId}\`.`,

  // Membership
  waitingToRejoin: () =>
    "its data directory is empty, but the cluster already exists. It rejoins by itself once a majority of the voters is up. " +
    "If a majority has lost its data, see docs/operations/disasters.md",
  removed: ({ isPermanent, ...node }) =>
    isPermanent
      ? `The removal is permanent: stop the node, or add it again (${addCommand(node)}).`
      : `Stop the node, or add it again (${addCommand(node)}).`,
  notAdded: (node) =>
    `node ${node.nodeId} is not a member of the cluster. Add it (${addCommand(node)}), or start it with JOIN instead of PEERS`,
  storeReplaced: ({ nodeId, registeredId, storeId }) =>
    `node ${nodeId} is registered with storage id ${registeredId}, but this data directory has storage id ` +
    `${storeId}. It was wiped or replaced, so it has lost its earlier votes. Restore the original directory. Or, if a ` +
    "majority of the voters is up, stop the node and run `folio repair --rejoin`. If the original is in use elsewhere, " +
    `two processes are running as node ${nodeId}: stop this one, or give it its own NODE_ID`,
  foundersDiffer: ({ finding }) => `${finding}: PEERS must be the same on all nodes`,
  idRetired: ({ nodeId }) =>
    `Node ${nodeId} was removed permanently. Stop it, give it another NODE_ID, or add it with \`folio members add\`.`,
  idInUse: ({ nodeId, address, silenceMs }) =>
    `Node ${nodeId} is already a member with a different data directory, at ${address}. It is replaced once it has ` +
    `been unreachable for ${silenceMs / 1000} s. If it is still running, give this node its own NODE_ID.`,
  duplicateProcesses: ({ nodeId, where }) =>
    `two processes are running as node ${nodeId} and keep replacing each other's ` +
    `connection ${where}: stop one, or give it its own NODE_ID`,
  duplicateOfMember: ({ nodeId }) =>
    `two processes are running as node ${nodeId}, and the other one is the ` +
    "registered member: stop this one, or give it its own NODE_ID",
  promotionWaits: ({ nodeId, silent }) =>
    `Node ${nodeId} stays a learner while these voters are unreachable or behind: ${silent.join(", ")}. Start ` +
    `them, remove any that are permanently lost, or run \`folio members promote ${nodeId}\`.`,
  // A node with JOIN only opens its peer port after it has joined.
  newNodeSilent: ({ finding }) =>
    `${finding}; a node started with JOIN joins automatically; a node that you add ` +
    "must be running, with itself and the members in PEERS",
  newNodeDisplaced: ({ finding }) => `${finding}: replace its data with \`folio repair --rejoin\``,
  stillJoining: ({ seconds, addresses, lastNotice }) =>
    `Not in the cluster after ${seconds} s. JOIN is ${addresses.join(",")}. ${lastNotice}`,
  removalNeedsMajority: ({ finding }) =>
    `nothing was changed: ${finding}; if a majority of voters is lost, recover from a surviving node ` +
    "(folio recover --new-cluster) or a backup (folio restore)",
  removalNotAdmitted: ({ finding }) =>
    `nothing was changed: ${finding}. If the nodes use TLS, pass --peer-tls-dir with a valid certificate of this ` +
    "cluster, as in the node's PEER_TLS_DIR. Otherwise leave it out, and check that --join names their peer ports",
  peerCertificatesUnusable: ({ finding }) => `--peer-tls-dir: ${finding}`,
  handshakeFailed: () =>
    "give both nodes PEER_TLS_DIR, with certificates from an authority in each other's ca.crt, or stop a node that belongs to another cluster",

  // The node's data
  storeDamaged: ({ finding, location }) =>
    `${finding} (in ${location}). The node cannot use this data. To recover while a majority of ` +
    "voters is up, run `folio repair --rejoin`, which moves the data directory aside and " +
    `rejoins with an empty one. Without a majority, run ${recoverCommand()}${ifManual(" on a surviving node")}. ` +
    `If there is none, run ${restoreCommand()} with a backup.`,
  storeForeign: ({ finding, location }) =>
    `${location} ${finding}. Check NODE_ID and DATA_DIR. A data directory must never be shared, copied or reused by another node.`,
  storesMismatched: ({ finding }) =>
    `${finding}: restore the matching log, or replace the node's data (\`folio repair --rejoin\`)`,
  logContradictsState: ({ finding }) =>
    `${finding}, ${MUST_REJOIN}. For a single node, run ${restoreCommand()} with a backup`,
  acknowledgedEntriesLost: ({ finding }) => `${finding}: the end of the log was lost, ${MUST_REJOIN}`,
  identityDamaged: ({ found }) =>
    `The node's identity file is damaged: ${found}. To find this node's id, ` +
    "see which member `folio members` lists as unreachable",
  folderMissing: ({ dataDir }) =>
    `nothing was changed: folder ${dataDir} does not exist; check --data-dir, or create an empty folder if the node's data is lost`,
  folderNotEmpty: ({ dataDir }) => `${dataDir} is not empty: choose an empty or new folder, or add --replace`,
  folderInUse: ({ dataDir }) => `${dataDir} is in use by a node or by another ${restoreCommand()}.`,
  folderOfOtherNode: ({ dataDir, owner, nodeId }) =>
    `${dataDir} belongs to node ${owner}, not to node ${nodeId}: check --data-dir and --node-id`,

  // Unfinished restores and recoveries
  restoreUnderway: () => "`folio restore` is creating the stores in this directory. They are not complete yet.",
  restoreUnfinished: ({ marker, dataDir }) =>
    `${marker} exists: ${restoreCommand()} into ${dataDir} was interrupted or is still running, so the data may be ` +
    "incomplete or lack the safety distance. Run the command again; it replaces the partial data.",
  restoreRepeated: ({ dataDir }) =>
    `replacing the partial data that an interrupted ${restoreCommand()} left in ${dataDir}`,
  replacedDataFound: ({ folder }) =>
    `${folder} holds data from before a restore, so this node waits for the restored cluster instead of creating one. ` +
    "If the restore didn't finish, run it again. To start again from 1, move that folder elsewhere",
  recoveryUnfinished: ({ marker, dataDir, safetyDistance }) =>
    `${marker} exists: ${recoverCommand()} on ${dataDir} was interrupted or is ` +
    "still running. The safety distance may not have been applied yet, so numbers could be issued twice. Run the " +
    `command again with --safety-distance ${safetyDistance} or more; it resumes the interrupted run.`,
  recoveryMarkerDamaged: ({ found }) => `The marker file of an interrupted ${recoverCommand()} is damaged: ${found}`,
};

/** Call this once in every thread that runs a node or opens its data. */
export function installRaftWording(): void {
  setWording(RAFT_WORDING);
}

/** The step of restoring from the node's own archive. The node's log fills in the placeholders. */
export function runRestore(cluster?: string): string {
  const restore = restoreCommand({ source: ARCHIVE, node: "--data-dir <data-dir>", cluster, safetyDistance: "auto" });
  return `run ${restore}${ifManual(" on one of them")}`;
}

/**
 * If a copy of the cluster has written under the same id, the archive looks exactly as it does after a rollback. Only
 * the operator knows which happened, so the advice covers both.
 */
export function rollbackOrCopy(): string {
  return (
    "the disks were rolled back, or a copy of the cluster has written to the archive. " +
    `Stop any copy, ${ifManual("stop all nodes, ")}and ${runRestore()}. ` +
    "If you are sure that the other was a copy, restart the nodes with a new, empty BACKUP_TO instead."
  );
}

export function nodeNames(ids: readonly number[]): string {
  return ids.map((id) => `node ${id}`).join(" and ");
}

function alarmFrom(leader: number): string {
  return `As leader, node ${leader} found entries in its archive that the cluster lacks.`;
}

function droppedEndWaiting({ end, awaited, missing, limitMs, newest }: Causes["droppedEndWaiting"]): string {
  const waits = `${DROPPED[end]}, and doesn't vote without ${nodeNames(awaited)}, which may have numbers that it lost.`;
  const first =
    missing.length > 0
      ? `Start ${nodeNames(missing)} on the same data, or check the connection.`
      : `If no leader is elected, check ${nodeNames(awaited)}, and start any voter that is down.`;
  const otherwise = Number.isFinite(limitMs)
    ? `Otherwise this node goes on with a warning, once it has reached a majority for ${Math.round(limitMs / 1000)} s.`
    : `Only if that is impossible, ${ifManual("stop all nodes, and ")}run ${recoverCommand({ safetyDistance: "COUNT" })}` +
      `${ifManual(` on node ${newest}, which has the newest reachable log`)}. ` +
      "COUNT must exceed the draws that any sequence may have lost.";
  return `${waits} ${first} ${otherwise}`;
}

function describeOthers({ ownId, others }: OtherClusters): string {
  const each = others.map(({ address, clusterId }) => `${address} belongs to cluster ${clusterId}`);
  return `A peer belongs to a different cluster: ${each.join(", ")}, but this node's data belongs to cluster ${ownId}.`;
}

function addCommand({ nodeId, address }: Causes["notAdded"]): string {
  return `\`folio members add ${nodeId} ${address} --voter\``;
}
