import { ARCHIVE, archiveCommand, ifManual } from "../../../lib/advice.js";
import type { BlockId } from "../../../raft/offline.js";
import { rollbackOrCopy, runRestore } from "../raft-wording.js";
import {
  currentClusters,
  describeCluster,
  followersOf,
  follows,
  type History,
  hasApplied,
  hasRecorded,
  replaces,
} from "./histories.js";
import type { ArchivedCluster, Catalog } from "./layout.js";

// Compares a node's data with the archive, to detect that its cluster has lost entries or was replaced, and words the
// advice for the operator. ARCHIVE is a placeholder for its location. `ifManual(text)` leaves the text out under
// Compose and Kubernetes, where a script or the chart stops the nodes.
//
// A node can't know whether it is production or a test. So a message only advises abandoning another cluster's history
// if that stops a running cluster, and then names both cases.

function pointToArchive(): string {
  return `To see its histories and what you can do, run ${archiveCommand("archive", ARCHIVE)}`;
}

/** What is wrong with an archive: a kind for programs, and sentences for the operator. */
export interface ArchiveCause {
  readonly kind: string;
  readonly reason: string;
}

export type Verdict =
  | { readonly kind: "agrees" }
  /** The archive reaches further. The node may still catch up. */
  | { readonly kind: "behind"; readonly end: BlockId; readonly cause: ArchiveCause }
  /** The node has a different entry where the archive ends. */
  | { readonly kind: "forked"; readonly cause: ArchiveCause }
  /** Another cluster's numbers are the current ones. */
  | { readonly kind: "foreign"; readonly cause: ArchiveCause };

/** Compares what this node has applied (`history`) with what the archive lists (`catalog`). */
export function judge(history: History, catalog: Catalog): Verdict {
  const { clusterId, appliedIndex } = history;
  const own = catalog.clusters.find(({ id }) => id === clusterId);
  const unknown = unknownClusters(history, catalog);
  const other = unknown.find((cluster) => follows(cluster, clusterId)) ?? unknown[0];
  const relation = other && describeOther(history, own, other);
  const foreign = relation && { ...relation, reason: `${relation.reason} ${pointToArchive()}.` };
  if (own !== undefined && own.end.index > appliedIndex) {
    const reason =
      `The archive ${ARCHIVE} extends to entry ${own.end.index} (${new Date(own.end.time).toISOString()}), ` +
      `but this node has only applied entry ${appliedIndex}, so it issues no numbers until it has caught up. ` +
      `If every node reports this, ${rollbackOrCopy()}`;
    return { kind: "behind", end: own.end, cause: foreign ?? { kind: "archiveAhead", reason } };
  }
  if (own !== undefined && !hasApplied(history, own.end)) {
    const reason = `This node's entry ${own.end.index} differs from the one in the archive ${ARCHIVE}, so it issues no numbers: ${rollbackOrCopy()}`;
    return { kind: "forked", cause: foreign ?? { kind: "archiveForked", reason } };
  }
  return foreign === undefined ? { kind: "agrees" } : { kind: "foreign", cause: foreign };
}

/** Why the cluster must stop even if it is already running; undefined unless a successor has resumed draws. */
export function supersession(clusterId: string, catalog: Catalog): ArchiveCause | undefined {
  const resumed = followersOf(catalog, clusterId).filter(({ hasResumed }) => hasResumed);
  // Name the newest of a chain. The text has no time, because each change of it is logged.
  const successor = resumed.toSorted((a, b) => b.predecessors.length - a.predecessors.length)[0];
  if (successor === undefined) return undefined;
  const reason =
    `This node's cluster was replaced, and has stopped issuing numbers: the archive ${ARCHIVE} shows that cluster ${successor.id} ` +
    "was restored from it and has resumed draws. If the restored cluster is production, shut down this cluster for good. " +
    `If the restored cluster is only a test, stop its nodes and run ${archiveCommand("start-afresh", ARCHIVE, `--keep ${clusterId}`)}. ` +
    `${pointToArchive()}.`;
  return { kind: "archiveSuperseded", reason };
}

/** The other current clusters that have numbers which this node neither holds nor skips. */
function unknownClusters(history: History, catalog: Catalog): readonly ArchivedCluster[] {
  const { clusterId, restore } = history;
  const others = currentClusters(catalog).filter(({ id, end }) => id !== clusterId && !hasApplied(history, end));
  if (restore !== undefined && restore.ends.length > 0) return others.filter((other) => !hasRecorded(history, other));
  // A restore below level 10 recorded only its time, not where the other histories ended. For such data, compare times
  // as older versions did, so that upgrading doesn't stop a cluster that was running.
  return others.filter(
    ({ id, end }) =>
      !catalog.clusters.some(({ isRetired, predecessors }) => !isRetired && predecessors.includes(id)) &&
      !(restore?.predecessors.includes(id) === true && end.time <= restore.time),
  );
}

/**
 * Explains how another cluster in the archive relates to this node's.
 * @param own what the archive has of this node's
 */
function describeOther(
  { clusterId, restore }: History,
  own: ArchivedCluster | undefined,
  other: ArchivedCluster,
): ArchiveCause {
  const [ours, theirs] = [`this node's cluster ${clusterId}`, `cluster ${describeCluster(other)}`];
  if (follows(other, clusterId)) {
    const reason =
      own === undefined || replaces(other, own)
        ? `This node's cluster was replaced: the archive ${ARCHIVE} continues with ${theirs}, which was restored from ${ours}.`
        : `The archive ${ARCHIVE} has two histories: ${theirs} was restored from ${ours}, which kept running afterwards.`;
    return { kind: "archiveForeign", reason };
  }
  const found = `The archive ${ARCHIVE} holds the numbers of ${theirs}`;
  const ifTest = "If this node is a test, start it without BACKUP_TO.";
  const wasSeen = restore?.predecessors.includes(other.id) || restore?.ends.some((end) => end.clusterId === other.id);
  if (wasSeen !== true)
    return { kind: "archiveForeign", reason: `${found}, and ${ours} doesn't continue that history. ${ifTest}` };
  // If this node's cluster has written to the archive too (`own`), a restore won't choose between the two, so the
  // command needs --cluster.
  const advice = ifManual("stop all nodes, and ") + runRestore(own && "<production-id>");
  const reason =
    `${found}, which goes further than the restore of ${ours} knew: it kept running after this node's data was restored, or an ` +
    `older source was restored. ${ifTest} Otherwise, ${advice}, which skips those numbers.`;
  return { kind: "restoreOutdated", reason };
}

/** Why empty nodes must not create a cluster, worded as part of a sentence; "" if they may. */
export function bootstrapVeto(catalog: Catalog): string {
  const [current] = currentClusters(catalog);
  const file = catalog.clusters.length === 0 ? catalog.backupFile : undefined;
  const found = current === undefined ? file : `the numbers of cluster ${describeCluster(current)}`;
  if (found === undefined) return "";
  return `the archive ${ARCHIVE} holds ${found}, and a new cluster would issue them again. ${pointToArchive()}`;
}
