import { InvariantViolation } from "../../../lib/assert.js";
import type { StateStore } from "../../../raft/machine.js";
import { type BlockId, StorageFailure } from "../../../raft/offline.js";
import { type HistoryEnd, mergeReaches, type Reach, recentRate } from "../../../sequence/public/offline.js";
import {
  type Archive,
  currentClusters,
  describeCluster,
  endAt,
  endId,
  endsAt,
  type History,
  hasApplied,
  hasRecorded,
  replaces,
} from "../archive/histories.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type ArchiveTarget,
  describeFailure,
  listSegments,
} from "../archive/layout.js";
import { readShopUsage, type ShopUsage } from "../state-machines.js";
import type { ArchivedEntries } from "./apply-archived.js";
import { loadArchived } from "./archived-log.js";
import { WHOLE_HISTORY } from "./cut.js";
import { type LaterHistory, type RestorePoint, readReachesAfter, readSkipping, type Skipping } from "./issued.js";
import { type LoadedState, loadState, type RestoreSource, restorePointOf } from "./restore-stores.js";
import { type ChosenHistory, isBroken } from "./sources.js";

// Finds the numbers that the archives show were issued after the restored or recovered data, so that the new cluster
// can skip them.

export interface LaterOptions {
  /** The archive that is restored; undefined for a backup file or a surviving node. */
  readonly source?: ChosenHistory | undefined;
  /** BACKUP_TO, unless that is the source. */
  readonly backupTo?: Archive | undefined;
  /** Runs a function on an empty state that is deleted afterwards. */
  readonly inScratch: <Result>(run: (state: StateStore) => Promise<Result>) => Promise<Result>;
  readonly notice: (message: string) => void;
}

/** One cluster's objects in one archive. */
interface Found extends Archive {
  readonly cluster: ArchivedCluster;
}

/**
 * Replays each archived history (one cluster's log) whose numbers the loaded state doesn't account for yet: all in the
 * source archive, and those in BACKUP_TO that are related to this data through restores. The newest alone isn't enough:
 * if it was restored to an earlier time, it lacks some series of the others.
 * @returns undefined if no archive has a related history
 */
export async function readLater(loaded: LoadedState, options: LaterOptions): Promise<LaterHistory | undefined> {
  const { clusterIds } = loaded;
  const point = restorePointOf(loaded);
  const { history } = point;
  const { restore } = history;
  const found = findHistories(history, clusterIds, options);
  if (found.length === 0) return undefined;
  const clusters = continuedClusters(found, clusterIds, options.source);
  // For each history, note where it ends, and replay it to learn how far each series got (its "reaches").
  const ends = new Map<string, HistoryEnd>();
  const replays: (Replay & { readonly isCurrent: boolean; readonly isContinued: boolean })[] = [];
  let hasHole = false;
  for (const one of found) {
    const { cluster, catalog } = one;
    const end = endAt(cluster.id, cluster.end);
    if (ends.has(endId(end))) continue;
    const isKnownEnd = restore?.ends.some((seen) => endsAt(cluster, seen)) === true;
    if (!isKnownEnd) ends.set(endId(end), end);
    const blocks = await listBlockIds(one.target, cluster);
    if (hasRecorded(history, cluster)) {
      // An earlier restore accounted for this history. But the end that it saw may have been written by a copy of the
      // cluster. The real nodes may have drawn since then at lower indexes, so read the blocks with later times.
      const unseen = blocks.filter(({ time }) => !isKnownEnd || time > cluster.end.time);
      const read = await replayBranches(one, unseen, point, { ...options, isRequired: false });
      replays.push(...read.replays.map((replay) => ({ ...replay, isCurrent: false, isContinued: false })));
      // Missing objects only count as a hole if some of these blocks are newer than the last restore. Older objects may
      // simply have expired.
      hasHole ||= read.hasHole && unseen.some(({ time }) => time > (restore?.time ?? 0));
      continue;
    }
    // A restore below level 10 may have missed numbers of the history that it replaced, so that is read once more.
    // Its old holes and pending skips are no longer of interest.
    const own = catalog.clusters.find(({ id }) => id === history.clusterId);
    const isPast = own !== undefined && replaces(own, cluster);
    const isContinued = !isPast && clusters.includes(cluster.id);
    const role = { isCurrent: !isPast && currentClusters(catalog).includes(cluster), isContinued };
    const read = await replayBranches(one, blocks, point, { ...options, isRequired: isContinued });
    replays.push(...read.replays.map((replay) => ({ ...replay, ...role })));
    hasHole ||= read.hasHole && !isPast;
  }
  // Take the time and the rate only from the histories that the new cluster continues. A drill's later draws don't show
  // when production stopped.
  const continued = replays.filter(({ isContinued }) => isContinued);
  return {
    clusters,
    ends: [...ends.values()],
    reaches: mergeReaches(replays.flatMap(({ reaches }) => reaches)),
    skippings: replays.flatMap(({ isCurrent, isContinued, skipping }) =>
      isCurrent || isContinued ? (skipping ?? []) : [],
    ),
    shops: replays.map(({ shop }) => shop),
    // The time at which the continued histories end. The restored entry's own time only counts if its history wasn't
    // replayed: after a set-back, that entry may have a later time than the history's real end.
    time: Math.max(
      continued.some(({ clusterId }) => clusterId === history.clusterId) ? 0 : point.time,
      ...continued.map(({ time }) => time),
    ),
    rate: Math.max(0, ...continued.map(({ rate }) => rate)),
    hasHole,
  };
}

/** The histories whose numbers count. One that was given up only counts if it is restored, or a history continues it. */
function findHistories(history: History, ownIds: readonly string[], { source, backupTo, notice }: LaterOptions) {
  const counted = (archive: Archive, clusters: readonly ArchivedCluster[]): Found[] => {
    const kept = clusters.filter(({ id, isRetired }) => !isRetired || ownIds.includes(id) || id === source?.asked.id);
    const isContinued = ({ id }: ArchivedCluster) => kept.some(({ predecessors }) => predecessors.includes(id));
    return clusters.filter((one) => kept.includes(one) || isContinued(one)).map((cluster) => ({ ...archive, cluster }));
  };
  const inSource = source === undefined ? [] : counted(source, source.catalog.clusters);
  if (backupTo === undefined) return inSource;
  const known = [
    ...ownIds,
    ...(history.restore?.predecessors ?? []),
    ...inSource.flatMap(({ cluster }) => idsIn(cluster)),
  ];
  const related = relatedClusters(backupTo.catalog.clusters, new Set(known), history);
  // A test's data that is restored in production's shell must not take over production's archive.
  for (const other of currentClusters(backupTo.catalog)) {
    if (related.includes(other)) continue;
    notice(
      `${backupTo.target.name} holds cluster ${describeCluster(other)}, but this data is from a different cluster`,
    );
  }
  return [...inSource, ...counted(backupTo, related)];
}

/** The cluster's id, and those of all clusters that its restores accounted for. */
function idsIn({ id, predecessors, ends }: ArchivedCluster): readonly string[] {
  return [id, ...predecessors, ...ends.map(({ clusterId }) => clusterId)];
}

/** The clusters that any chain of restores connects with the known ones. */
function relatedClusters(clusters: readonly ArchivedCluster[], known: ReadonlySet<string>, history: History) {
  const related = clusters.filter((one) => idsIn(one).some((id) => known.has(id)) || hasApplied(history, one.end));
  const more = new Set([...known, ...related.flatMap(idsIn)]);
  const all: readonly ArchivedCluster[] = more.size > known.size ? relatedClusters(clusters, more, history) : related;
  return all;
}

/**
 * The new cluster's predecessors: the chosen history, and one that has replaced it. A competing history isn't a
 * predecessor. Its numbers are skipped, but a later `--until` must never restore its data.
 */
function continuedClusters(found: readonly Found[], ownIds: readonly string[], source: ChosenHistory | undefined) {
  const chosen = source === undefined ? [] : [source.asked];
  const current = found.filter(({ cluster, catalog }) => currentClusters(catalog).includes(cluster));
  const isAlone = (one: Found) => current.every((other) => other === one || other.catalog !== one.catalog);
  const only = current.filter(isAlone).map(({ cluster }) => cluster);
  const ancestor = source?.asked.id ?? ownIds.at(-1) ?? "";
  // If the source is a backup file or a surviving node, the operator hasn't chosen a history. The only current one in
  // BACKUP_TO is then continued, whichever cluster it was restored from.
  const successors = only.filter(({ predecessors }) => source === undefined || predecessors.includes(ancestor));
  return [
    ...new Set([...[...chosen, ...successors].flatMap(({ id, predecessors }) => [id, ...predecessors]), ...ownIds]),
  ];
}

/** The counters, pending skips and rate of draws at the end of one replay. */
interface Replay {
  readonly clusterId: string;
  readonly reaches: readonly Reach[];
  readonly skipping: Skipping | undefined;
  readonly shop: ShopUsage;
  readonly time: number;
  readonly rate: number;
}

/**
 * Give up on a cluster's remaining branches after this many failed replays, because each replay loads a whole backup.
 */
const FAILURES_MAX = 3;

/**
 * Replays a cluster up to these blocks, to learn the numbers that it issued after a point. If a copy of the cluster has
 * written under the same id, it replays that branch too.
 * @param options.isRequired false: an object that the store refuses, such as an old drill's in Glacier, only sets
 * `hasHole` instead of throwing
 */
async function replayBranches(
  { target, cluster }: Found,
  blocks: readonly BlockId[],
  after: RestorePoint,
  { inScratch, notice, isRequired }: LaterOptions & { readonly isRequired: boolean },
): Promise<{ readonly replays: readonly Replay[]; readonly hasHole: boolean }> {
  let unread = blocks.filter((block) => !hasApplied(after.history, block));
  const replays: Replay[] = [];
  let [furthest, failures] = [0, 0];
  const read = ({ parts, log }: RestoreSource) =>
    inScratch(async (state) => {
      const breaks: unknown[] = [];
      const { position, time } = await loadState(state, { parts, log: log && upToBreak(log, breaks) });
      const history = { clusterId: cluster.id, restore: undefined, appliedIndex: position.index, state };
      const reaches = await readReachesAfter(state, { after, last: position.index });
      const rate = recentRate(state, { index: position.index, time });
      const shop = await readShopUsage(state);
      replays.push({ clusterId: cluster.id, reaches, skipping: await readSkipping(state), shop, time, rate });
      unread = unread.filter((block) => !hasApplied(history, block));
      furthest = Math.max(furthest, position.index);
      if (breaks.length > 0) throw breaks[0];
    });
  for (let end = unread.pop(); end !== undefined && failures < FAILURES_MAX; end = unread.pop()) {
    try {
      await loadArchived(target, { ...cluster, end }, { cut: WHOLE_HISTORY, warn: () => undefined }, read);
    } catch (error) {
      const isOwnFault = error instanceof StorageFailure || error instanceof InvariantViolation;
      if (!isBroken(error) && !(error instanceof ArchiveDamaged) && (isRequired || isOwnFault)) throw error;
      const consequence = "so only the safety distance protects its numbers from reuse";
      if (failures++ === 0) notice(`part of the archive is unreadable, ${consequence}: ${describeFailure(error)}`);
      unread = unread.filter(({ index }) => index <= furthest);
    }
  }
  return { replays, hasHole: failures > 0 };
}

/**
 * The block ids in the names of a cluster's objects, ordered by index. The last is the cluster's end. The list starts
 * at the oldest full backup, not the newest, because rolled-back nodes or a copy may have branched off at any point.
 */
async function listBlockIds(target: ArchiveTarget, { id, fulls, end }: ArchivedCluster): Promise<BlockId[]> {
  const blocks = [...fulls, ...(await listSegments(target, id, fulls[0]?.index ?? 0))].map(({ block }) => block);
  const others = blocks.filter(
    ({ index, entryHash }) => index < end.index || (index === end.index && entryHash !== end.entryHash),
  );
  return [...others.sort((a, b) => a.index - b.index), end];
}

/** Ends a log where it breaks, so that the numbers before the break can still be read. */
async function* upToBreak(log: AsyncIterable<ArchivedEntries>, breaks: unknown[]) {
  try {
    yield* log;
  } catch (error) {
    if (!isBroken(error)) throw error;
    breaks.push(error);
  }
}
