import { type Entry, type LogIndex, readSnapshotFile, SnapshotDamaged } from "../../../raft/offline.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type ArchiveTarget,
  type FullBackup,
  listSegments,
  READS_AT_ONCE,
  readSegment,
  type Segment,
} from "../archive/layout.js";
import { type ArchivedEntries, DigestMismatch } from "./apply-archived.js";
import { type Cut, hasReached, isPast, type Point } from "./cut.js";
import type { RestoreSource } from "./restore-stores.js";

/**
 * Limits the attempts of a ForkSearch, because each loads a whole backup. Separating two copies of a cluster takes
 * three attempts, or five if the newest full backup is from the wrong copy.
 */
const FORK_ATTEMPTS_MAX = 8;

/** The archive can't be replayed beyond a point. The message says why. */
export class ArchiveBroken extends Error {
  override readonly name = "ArchiveBroken";
  /** @param intact the last entry before the break */
  constructor(
    message: string,
    readonly intact: Point,
  ) {
    super(message);
  }
}

export interface ReplayOptions {
  readonly cut: Cut;
  /** Reports a damaged object that another one may make up for. */
  readonly warn: (message: string) => void;
}

/**
 * Finds the right segments if two copies of a cluster (cloned disks, for example) have written to the archive under the
 * same cluster id. The names don't show which copy wrote a segment. So after the first digest mismatch, the replay
 * tests each segment before it applies it, and starts over if it turns out to have followed the wrong copy.
 */
class ForkSearch {
  /** The first failure. Until then, the replay trusts every segment. */
  mismatch: DigestMismatch | undefined;
  /** The keys of segments that earlier attempts showed to be from the wrong copy. */
  avoided = new Set<string>();
  /** The segments that this attempt has applied. */
  taken: Segment[] = [];
  /** The first segment that didn't fit in this attempt. Its writer branched off there. */
  misfit: Segment | undefined;
  #attempts = 1;

  /** @returns whether the same full backup is worth another attempt @throws if the search is over */
  retries(error: unknown): boolean {
    const isFirst = this.mismatch === undefined;
    if (error instanceof DigestMismatch) this.mismatch ??= error;
    else if (isFirst || !(error instanceof ArchiveBroken)) throw error;
    if (++this.#attempts > FORK_ATTEMPTS_MAX) throw this.mismatch;
    // The attempt followed the wrong copy from where the misfit begins, so avoid the segments that it took from there
    // on.
    const fork = this.misfit?.first ?? Number.POSITIVE_INFINITY;
    const wrong = this.taken.filter(({ block }) => block.index >= fork).map(({ key }) => key);
    this.avoided = new Set(wrong.length === 0 ? [] : [...this.avoided, ...wrong]);
    [this.taken, this.misfit] = [[], undefined];
    return isFirst || wrong.length > 0;
  }
}

/**
 * Runs `load` on the newest full backup that isn't past the cut, with the log from there to `cluster.end`. If that
 * backup is damaged or doesn't lead there, it tries the one before.
 * @throws ArchiveDamaged if there is no intact backup, and whatever `load` throws
 */
export async function loadArchived<Result>(
  target: ArchiveTarget,
  cluster: ArchivedCluster,
  options: ReplayOptions,
  load: (source: RestoreSource, full: FullBackup) => Promise<Result>,
): Promise<Result> {
  const { cut, warn } = options;
  const fulls = cluster.fulls.filter(({ block }) => !isPast(cut, block) && block.index <= cluster.end.index);
  const search = new ForkSearch();
  for (let full = fulls.pop(); full !== undefined; ) {
    try {
      const log = readLog(target, cluster, full, options, search);
      const result = await load({ parts: readSnapshotFile(target.read(full.key)), log }, full);
      if (search.mismatch === undefined) return result;
      warn(`some objects were left out, probably those of a copy of the cluster: ${search.mismatch.message}`);
      return result;
    } catch (error) {
      if (error instanceof SnapshotDamaged) warn(`${target.name}/${full.key} is damaged: ${error.message}`);
      else if (search.retries(error)) continue;
      full = fulls.pop();
    }
  }
  throw search.mismatch ?? new ArchiveDamaged(`${target.name} has no intact full backup of cluster ${cluster.id}`);
}

type Reached = Pick<FullBackup, "index" | "block">;

/** Yields the entries after a full backup, each once and in order. @throws ArchiveBroken, DigestMismatch */
async function* readLog(
  target: ArchiveTarget,
  cluster: ArchivedCluster,
  full: FullBackup,
  { cut, warn }: ReplayOptions,
  search: ForkSearch,
): AsyncGenerator<ArchivedEntries> {
  yield { entries: [], expected: { ...full.block, place: `${target.name}/${full.key}` } };
  // A cluster that is still running adds segments, but the restore records the end that it saw first.
  const segments = (await listSegments(target, cluster.id, full.index)).filter(
    ({ key, block }) => block.index <= cluster.end.index && !search.avoided.has(key),
  );
  let reached: Reached = full;
  let damage: ArchiveDamaged | undefined;
  for await (const { segment, entries } of readConnected(target, segments, () => reached.index)) {
    if (entries instanceof ArchiveDamaged) {
      warn(entries.message);
      damage ??= entries;
      continue;
    }
    const { key, block } = segment;
    const unseen = entries.filter(({ index }) => index > reached.index);
    const expected = { ...block, place: `${target.name}/${key}` };
    const isLast = isPast(cut, block);
    if (!(yield* offer({ entries: unseen, expected, cut: isLast ? cut : undefined }, segment, search))) continue;
    if (isLast) return;
    reached = { index: block.index, block };
    damage = undefined;
  }
  if (!hasReached(cut, reached.block)) requireEnd(`${target.name}/${cluster.id}/log`, cluster, reached, damage);
}

/**
 * Yields a segment's entries to the replay. After a first mismatch, the replay tests them and may report a misfit.
 * @returns whether the segment had new entries that were applied
 */
function* offer(unseen: ArchivedEntries, segment: Segment, search: ForkSearch): Generator<ArchivedEntries, boolean> {
  const isNew = unseen.entries.length > 0;
  if (search.mismatch === undefined) {
    if (isNew) yield unseen;
    return isNew;
  }
  const misfits: Segment[] = [];
  yield { ...unseen, onMisfit: () => misfits.push(segment) };
  search.misfit ??= misfits[0];
  if (misfits.length > 0 || !isNew) return false;
  search.taken.push(segment);
  return true;
}

/**
 * Throws unless the replay has reached the archive's last entry.
 * @param damage the unreadable segment that stopped it
 */
function requireEnd(
  place: string,
  { end }: ArchivedCluster,
  { index, block }: Reached,
  damage: Error | undefined,
): void {
  if (block.index === end.index && block.entryHash === end.entryHash) return;
  if (index >= end.index) throw new DigestMismatch({ ...end, place }, block);
  throw new ArchiveBroken(damage?.message ?? `the entries after ${index} are missing from ${place}`, block);
}

/**
 * Reads ahead, and yields each segment that continues from entry `reached()` without a gap. Ends at the first gap that
 * no segment bridges.
 */
async function* readConnected(
  target: ArchiveTarget,
  segments: readonly Segment[],
  reached: () => LogIndex,
): AsyncGenerator<{ readonly segment: Segment; readonly entries: readonly Entry[] | ArchiveDamaged }> {
  // For each position, the lowest first index of all segments from there on. If even that leaves a gap, the log ends.
  const lowestFirst = segments.map(({ first }) => first);
  for (let at = segments.length - 2; at >= 0; at--) {
    lowestFirst[at] = Math.min(lowestFirst[at] ?? 0, lowestFirst[at + 1] ?? 0);
  }
  // Return errors as values. The loop may end before it awaits a read, and an unhandled rejection would end the
  // process.
  const read = (segment: Segment) => readSegment(target, segment).catch((error: Error) => error);
  const ahead = segments.slice(0, READS_AT_ONCE).map(read);
  for (const [at, segment] of segments.entries()) {
    if ((lowestFirst[at] ?? 0) > reached() + 1) return;
    const entries = (await ahead.shift()) ?? [];
    const next = segments[at + READS_AT_ONCE];
    if (next !== undefined) ahead.push(read(next));
    if (entries instanceof ArchiveDamaged) yield { segment, entries };
    else if (entries instanceof Error) throw entries;
    else if (segment.first <= reached() + 1) yield { segment, entries };
  }
}
