import { readHeader } from "../../raft/state-machine/header.js";
import type { StateStore } from "../../raft/storage/state-store.js";
import { SequenceMachine } from "../../sequence/machine/sequence-machine.js";
import type { HistoryEnd } from "../../sequence/state/state.js";
import {
  type Archive,
  currentClusters,
  describeCluster,
  endAt,
  endId,
  type History,
  hasApplied,
  hasRecorded,
  replaces,
} from "../archive/histories.js";
import { ArchiveDamaged, type ArchivedCluster, type JournalMark, listSegments } from "../archive/layout.js";
import { loadArchived } from "../archive/replay.js";
import { type LaterHistory, mergeReaches, type RestorePoint, readReaches, readSkipping, recentRate } from "./issued.js";
import { type LoadedState, loadState } from "./restore.js";
import { type ChosenHistory, isBroken } from "./sources.js";

// What the archives know beyond the data that is restored or recovered. None of those numbers may be issued again.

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
 * Replays every history that the loaded state neither holds nor skips: all of the source's, and the related ones in
 * BACKUP_TO. The newest alone isn't enough: if it was restored to an earlier time, it lacks some series of the others.
 * @returns undefined if no archive has a related history
 */
export async function readLater(loaded: LoadedState, options: LaterOptions): Promise<LaterHistory | undefined> {
  const { state, clusterIds, point } = loaded;
  const restore = new SequenceMachine(state).tables.restore();
  const appliedIndex = readHeader(state).applied.index;
  const history = { clusterId: clusterIds.at(-1) ?? "", restore, appliedIndex, state };
  const found = findHistories(history, clusterIds, options);
  if (found.length === 0) return undefined;
  const clusters = continuedClusters(found, clusterIds, options.source);
  const ends = new Map<string, HistoryEnd>();
  const replays: (Replay & { readonly isCurrent: boolean; readonly isContinued: boolean })[] = [];
  for (const one of found) {
    const { cluster, catalog } = one;
    const end = endAt(cluster.id, cluster.end);
    if (ends.has(endId(end)) || hasRecorded(history, cluster)) continue;
    ends.set(endId(end), end);
    const own = catalog.clusters.find(({ id }) => id === history.clusterId);
    if (own !== undefined && replaces(own, cluster)) continue;
    const role = { isCurrent: currentClusters(catalog).includes(cluster), isContinued: clusters.includes(cluster.id) };
    for await (const replay of replayBranches(one, { ...point, history }, options))
      replays.push({ ...replay, ...role });
  }
  // A drill's last draw says nothing about what production drew after its own archive ended.
  const continued = replays.filter(({ isContinued }) => isContinued);
  return {
    clusters,
    ends: [...ends.values()],
    reaches: mergeReaches(replays.flatMap(({ reaches }) => reaches)),
    skippings: replays.flatMap(({ isCurrent, isContinued, skipping }) =>
      isCurrent || isContinued ? (skipping ?? []) : [],
    ),
    time: Math.max(point.time, ...continued.map(({ time }) => time)),
    rate: Math.max(0, ...continued.map(({ rate }) => rate)),
    hasHole: replays.some(({ hasHole }) => hasHole),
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
 * The new cluster's predecessors: the chosen history, and one that has replaced it. Of two competing histories, it only
 * skips the numbers of the other, so a later `--until` never restores that one.
 */
function continuedClusters(found: readonly Found[], ownIds: readonly string[], source: ChosenHistory | undefined) {
  const chosen = source === undefined ? [] : [source.asked];
  const current = found.filter(({ cluster, catalog }) => currentClusters(catalog).includes(cluster));
  const isAlone = (one: Found) => current.every((other) => other === one || other.catalog !== one.catalog);
  const only = current.filter(isAlone).map(({ cluster }) => cluster);
  const ancestor = source?.asked.id ?? ownIds.at(-1) ?? "";
  // Without an archive as the source, the operator has named no history but BACKUP_TO's.
  const successors = only.filter(({ predecessors }) => source === undefined || predecessors.includes(ancestor));
  return [
    ...new Set([...[...chosen, ...successors].flatMap(({ id, predecessors }) => [id, ...predecessors]), ...ownIds]),
  ];
}

type Replay = Awaited<ReturnType<typeof replayTo>>;

/** Replays a cluster to its end. If a copy of the cluster has written under the same id, it replays that branch too. */
async function* replayBranches(
  found: Found,
  after: RestorePoint & { readonly history: History },
  options: LaterOptions,
): AsyncGenerator<Replay> {
  const { target, cluster } = found;
  // A leader that finds a copy's objects writes a full backup, so the search begins at the one before.
  const fulls = cluster.fulls.slice(-2);
  const objects = [...fulls, ...(await listSegments(target, cluster.id, fulls[0]?.index ?? 0))];
  const marks = objects.map(({ mark }) => mark).filter(({ index }) => index <= cluster.end.index);
  let unread = [...marks.sort((a, b) => a.index - b.index), cluster.end].filter(
    (mark) => !hasApplied(after.history, mark),
  );
  for (let end = unread.pop(); end !== undefined; end = unread.pop()) {
    const replay = await replayTo({ ...found, cluster: { ...cluster, end } }, after, unread, options);
    yield replay;
    unread = replay.hasHole ? [] : replay.unread;
  }
}

/** Replays as far as it can, to learn the numbers that were issued after a point. @returns also the marks that it didn't pass */
async function replayTo(
  { target, cluster }: Found,
  after: RestorePoint,
  marks: readonly JournalMark[],
  { inScratch, notice }: LaterOptions,
) {
  const replay = (until: number | undefined) =>
    loadArchived(target, cluster, { until, warn: () => undefined }, (source) =>
      inScratch(async (state) => {
        const { position, time } = await loadState(state, source);
        const history = { clusterId: cluster.id, restore: undefined, appliedIndex: position.index, state };
        return {
          reaches: await readReaches(state, { after, last: position.index }),
          skipping: await readSkipping(state),
          time,
          rate: recentRate(state, { index: position.index, time }),
          unread: marks.filter((mark) => !hasApplied(history, mark)),
        };
      }),
    );
  const isUnreadable = (error: unknown): error is Error => isBroken(error) || error instanceof ArchiveDamaged;
  try {
    return { ...(await replay(undefined)), hasHole: false };
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    notice(
      `part of the archive is unreadable, so only the safety distance protects its numbers from reuse: ${error.message}`,
    );
    const nothing = { reaches: [], skipping: undefined, time: after.time, rate: 0, unread: [] };
    const ignore = (again: unknown) => (isUnreadable(again) ? nothing : Promise.reject(again));
    return { ...(isBroken(error) ? await replay(error.intactUntil).catch(ignore) : nothing), hasHole: true };
  }
}
