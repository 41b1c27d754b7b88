import type { StateStore } from "../../../raft/machine.js";
import { type BlockId, blockIdAt, type LogIndex } from "../../../raft/offline.js";
import type { HistoryEnd, Restore } from "../../../sequence/public/offline.js";
import {
  type ArchivedCluster,
  type ArchiveTarget,
  type Catalog,
  markContinued,
  markCovered,
  markRetired,
} from "./layout.js";

// A history is one cluster's log. Each restore creates a new cluster, so an archive can hold several histories. This
// file decides how they relate to each other and to a node's data. A running node (witness.ts) and a restore both use
// it, so that a restore accounts for exactly the histories that would otherwise keep the restored node from serving.

/** An open archive, and what it held when it was opened. */
export interface Archive {
  readonly target: ArchiveTarget;
  readonly catalog: Catalog;
}

export type RestoreRecord = Pick<Restore, "time" | "predecessors" | "ends">;

/** What a node has applied. */
export interface History {
  readonly clusterId: string;
  readonly restore: RestoreRecord | undefined;
  readonly appliedIndex: LogIndex;
  readonly state: Pick<StateStore, "get">;
}

type HashedEntry = Pick<BlockId, "index" | "entryHash">;

/**
 * Whether the node has applied the block's entry. It compares the entry's hash, and not the journal's, which also
 * covers the results. If only the results differ, either this node or the archive's writer computed them wrongly. The
 * nodes' digests decide which, and a mismatch here would let one faulty leader stop a healthy cluster.
 */
export function hasApplied({ state, appliedIndex }: History, block: HashedEntry): boolean {
  return block.index <= appliedIndex && blockIdAt(state, block.index)?.entryHash === block.entryHash;
}

/**
 * A record of where a cluster's history ended. A restore stores one for each history whose numbers it accounted for.
 */
export function endAt(clusterId: string, { index, entryHash }: HashedEntry): HistoryEnd {
  return { clusterId, index, entryHash };
}

/** Whether the cluster's archived history still ends exactly where a restore saw it end (`seen`). */
export function endsAt({ id, end }: ArchivedCluster, seen: HistoryEnd): boolean {
  return id === seen.clusterId && end.index === seen.index && end.entryHash === seen.entryHash;
}

/**
 * Whether the cluster's history ends at or before `seen`. It can end before if objects were deleted, or if the restore
 * saw another copy of the archive.
 */
function endsWithin(cluster: ArchivedCluster, seen: HistoryEnd): boolean {
  return endsAt(cluster, seen) || (cluster.id === seen.clusterId && cluster.end.index < seen.index);
}

/** Whether a restore of this node's data has already accounted for all of the cluster's archived history. */
export function hasRecorded(history: History, cluster: ArchivedCluster): boolean {
  // If this node has applied `seen` but not the cluster's earlier end, then that end is on a different branch.
  const isOtherBranch = (seen: HistoryEnd) => hasApplied(history, seen) && !hasApplied(history, cluster.end);
  return (history.restore?.ends ?? []).some((seen) => endsWithin(cluster, seen) && !isOtherBranch(seen));
}

/** The time of the oldest state that the archive has of a cluster, in ms since the epoch. */
export function firstTime({ fulls, end }: ArchivedCluster): number {
  return fulls[0]?.block.time ?? end.time;
}

/** Whether a cluster came from a restore that kept or skipped numbers of the other one. */
export function follows({ predecessors, ends }: ArchivedCluster, otherId: string): boolean {
  return predecessors.includes(otherId) || ends.some(({ clusterId }) => clusterId === otherId);
}

/** The clusters that follow this one, wherever it ends now, without those that an operator gave up. */
export function followersOf({ clusters }: Catalog, clusterId: string): readonly ArchivedCluster[] {
  return clusters.filter((other) => !other.isRetired && follows(other, clusterId));
}

/** "drill" in hexadecimal. As the end of a cluster's id, it reaches every node that joins, at any feature level. */
const DRILL_SUFFIX = "6472696c6c";

/** Turns a new cluster's random id into that of a drill. */
export function asDrillId(clusterId: string): string {
  return clusterId.slice(0, -DRILL_SUFFIX.length) + DRILL_SUFFIX;
}

/** Whether the cluster came from `folio restore --drill`. */
export function isDrill(clusterId: string): boolean {
  return clusterId.endsWith(DRILL_SUFFIX);
}

/**
 * Whether `successor` took over all numbers of `other`. That requires `other` to end exactly where the restore saw it
 * end. If it ends later, it kept running. If it ends earlier, the restore may have seen a diverged copy of it, which
 * the objects' names can't rule out.
 */
export function replaces(successor: ArchivedCluster, other: ArchivedCluster): boolean {
  const seen = successor.ends.filter(({ clusterId }) => clusterId === other.id);
  if (seen.length > 0) return seen.some((end) => endsAt(other, end));
  // A restore below level 10 didn't record where its predecessor ended, so compare times.
  return successor.predecessors.includes(other.id) && other.end.time <= firstTime(successor);
}

/** The clusters that took over from this one, without those that an operator abandoned (`folio start-afresh`). */
export function successorsOf({ clusters }: Catalog, cluster: ArchivedCluster): readonly ArchivedCluster[] {
  return clusters.filter((other) => !other.isRetired && replaces(other, cluster));
}

/** The clusters whose numbers must be continued: neither replaced nor given up. Normally there is at most one. */
export function currentClusters(catalog: Catalog): readonly ArchivedCluster[] {
  return catalog.clusters.filter((cluster) => !cluster.isRetired && successorsOf(catalog, cluster).length === 0);
}

const ID_START_MIN = 4;

/** The only cluster whose id starts with this text. */
export function findCluster({ clusters }: Catalog, start: string): ArchivedCluster | undefined {
  const found = clusters.filter(({ id }) => id.startsWith(start));
  return found.length === 1 && start.length >= ID_START_MIN ? found[0] : undefined;
}

export function describeCluster({ id, end }: ArchivedCluster): string {
  return `${id} (up to ${new Date(end.time).toISOString()})`;
}

/** Writes the markers that say which histories this node's cluster continues, unless the archive has them. */
export async function markLineage(
  target: ArchiveTarget,
  { clusterId, restore, state }: History,
  clusters: readonly ArchivedCluster[],
): Promise<void> {
  const own = clusters.find(({ id }) => id === clusterId);
  const written = new Set(own?.ends.map(endId));
  // Restores below level 9 stored no record of their predecessors. Find those by their last block, which is then also
  // in this node's journal.
  const inJournal = clusters.filter(
    ({ id, end }) => id !== clusterId && blockIdAt(state, end.index)?.journalHash === end.journalHash,
  );
  const recorded = restore?.ends ?? [];
  // If the restore's source was a surviving node or a backup file, it may have gone further than the archive. The
  // recorded end then differs from the archive's, so mark the archive's end as covered too.
  const earlier = recorded.length === 0 ? [] : inJournal.map(({ id, end }) => endAt(id, end));
  // Write the `covers-` markers, which say where the other history ended, before the `continues-` markers. If a reader
  // saw only the latter, `replaces` would fall back on comparing times.
  for (const end of [...recorded, ...earlier]) {
    if (!written.has(endId(end))) await markCovered(target, clusterId, end);
    written.add(endId(end));
  }
  // Mark a predecessor even if its objects are in a different archive. A restore from that archive, with this one as
  // BACKUP_TO, then sees that the two clusters are related.
  for (const id of new Set([...(restore?.predecessors ?? []), ...inJournal.map((cluster) => cluster.id)])) {
    if (id !== clusterId && own?.predecessors.includes(id) !== true) await markContinued(target, clusterId, id);
  }
}

export function endId({ clusterId, index, entryHash }: HistoryEnd): string {
  return `${clusterId}-${index}-${entryHash}`;
}

/** The histories and the backup file that `folio start-afresh` would give up. */
export interface Retirement extends Pick<Catalog, "clusters" | "backupFile"> {
  /** The kept cluster, if it was given up earlier. */
  readonly revived: ArchivedCluster | undefined;
}

/** Plans to give up everything but the kept cluster and those that it replaces. */
export function planRetirement({ clusters, backupFile }: Catalog, keptId = ""): Retirement {
  const kept = clusters.find(({ id }) => id === keptId);
  const isKept = (cluster: ArchivedCluster) => kept !== undefined && (cluster === kept || replaces(kept, cluster));
  const others = clusters.filter((cluster) => !cluster.isRetired && !isKept(cluster));
  // Oldest first, so that an interrupted run leaves the newest cluster current.
  others.sort((a, b) => a.predecessors.length - b.predecessors.length);
  return { clusters: others, backupFile, revived: kept?.isRetired === true ? kept : undefined };
}

/**
 * Marks the planned histories as given up, and removes that mark from a revived one. It deletes no backup and no log.
 */
export async function retire(target: ArchiveTarget, { clusters, backupFile, revived }: Retirement): Promise<void> {
  // Revive the kept cluster first. If the others were given up first and the run was interrupted, no history would be
  // current, and empty nodes could create a cluster that counts from 1.
  if (revived !== undefined) {
    await target.remove(revived.id, revived.retirements);
    const left = (await target.list(revived.id)).files.find((name) => revived.retirements.includes(name));
    if (left !== undefined) throw new Error(`${revived.id}/${left} can't be deleted`);
  }
  for (const cluster of clusters) await markRetired(target, cluster);
  if (backupFile !== undefined) await markRetired(target, backupFile);
}

/** Whether the catalog still lists one of the full backups that the cluster had, if it had any. */
export function sharesFull({ clusters }: Catalog, before: ArchivedCluster | undefined): boolean {
  const keys = new Set(clusters.flatMap(({ fulls }) => fulls.map(({ key }) => key)));
  return before === undefined || before.fulls.length === 0 || before.fulls.some(({ key }) => keys.has(key));
}
