import type { Entry, LogIndex } from "../../raft/core/types.js";
import { readSnapshotFile } from "../../raft/storage/snapshot/file.js";
import { SnapshotDamaged } from "../../raft/storage/snapshot/header.js";
import type { ArchivedEntries, RestoreSource } from "../recovery/restore.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type ArchiveTarget,
  type FullBackup,
  listSegments,
  readSegment,
  type Segment,
} from "./layout.js";

const READS_AT_ONCE = 16;

/** The archive can't be replayed beyond a point. The message says why. */
export class ArchiveBroken extends Error {
  override readonly name = "ArchiveBroken";
  /** @param intactUntil the time of the last entry before the break, in ms since the epoch */
  constructor(
    message: string,
    readonly intactUntil: number,
  ) {
    super(message);
  }
}

export interface ReplayOptions {
  /** Entries after this time are left out, in ms since the epoch; undefined: none is. */
  readonly until: number | undefined;
  /** Reports a damaged object that another one may make up for. */
  readonly warn: (message: string) => void;
}

/**
 * Runs `load` on the newest full backup that isn't after `until`, with the log that follows it. If that backup is
 * damaged, it says so and tries the one before.
 * @throws ArchiveDamaged if there is no intact backup, and whatever `load` throws
 */
export async function loadArchived<Result>(
  target: ArchiveTarget,
  cluster: ArchivedCluster,
  options: ReplayOptions,
  load: (source: RestoreSource, full: FullBackup) => Promise<Result>,
): Promise<Result> {
  const { until = Number.POSITIVE_INFINITY, warn } = options;
  for (const full of cluster.fulls.filter(({ mark }) => mark.time <= until).reverse()) {
    const source = { parts: readSnapshotFile(target.read(full.key)), log: readLog(target, cluster, full, options) };
    try {
      return await load(source, full);
    } catch (error) {
      if (!(error instanceof SnapshotDamaged)) throw error;
      warn(`${target.name}/${full.key} is damaged: ${error.message}`);
    }
  }
  throw new ArchiveDamaged(`${target.name} has no intact full backup of cluster ${cluster.id}`);
}

/** Yields the entries after a full backup, each once and in order. @throws ArchiveBroken */
async function* readLog(
  target: ArchiveTarget,
  { id, end }: ArchivedCluster,
  full: FullBackup,
  { until = Number.POSITIVE_INFINITY, warn }: ReplayOptions,
): AsyncGenerator<ArchivedEntries> {
  yield { entries: [], expected: { ...full.mark, place: `${target.name}/${full.key}` } };
  const segments = await listSegments(target, id, full.index);
  let reached = { index: full.index, time: full.mark.time };
  let damage: ArchiveDamaged | undefined;
  for await (const { segment, entries } of readUseful(target, segments, () => reached.index)) {
    if (entries instanceof ArchiveDamaged) {
      warn(entries.message);
      damage ??= entries;
      continue;
    }
    const { key, mark } = segment;
    const unseen = entries.filter(({ index }) => index > reached.index);
    if (mark.time > until) return yield { entries: unseen, until };
    yield { entries: unseen, expected: { ...mark, place: `${target.name}/${key}` } };
    reached = mark;
    damage = undefined;
  }
  if (reached.index >= end.index || reached.time >= until) return;
  const missing = `the entries after ${reached.index} are missing from ${target.name}/${id}/log`;
  throw new ArchiveBroken(damage?.message ?? missing, reached.time);
}

/** Reads ahead, and yields the segments that continue from `reached`. Ends at the first gap that none of them bridges. */
async function* readUseful(
  target: ArchiveTarget,
  segments: readonly Segment[],
  reached: () => LogIndex,
): AsyncGenerator<{ readonly segment: Segment; readonly entries: readonly Entry[] | ArchiveDamaged }> {
  const lowestFirst = segments.map(({ first }) => first);
  for (let at = segments.length - 2; at >= 0; at--) {
    lowestFirst[at] = Math.min(lowestFirst[at] ?? 0, lowestFirst[at + 1] ?? 0);
  }
  // A read that is never awaited must not reject.
  const read = (segment: Segment) => readSegment(target, segment).catch((error: Error) => error);
  const ahead = segments.slice(0, READS_AT_ONCE).map(read);
  for (const [at, segment] of segments.entries()) {
    if ((lowestFirst[at] ?? 0) > reached() + 1) return;
    const entries = (await ahead.shift()) ?? [];
    const next = segments[at + READS_AT_ONCE];
    if (next !== undefined) ahead.push(read(next));
    if (entries instanceof ArchiveDamaged) yield { segment, entries };
    else if (entries instanceof Error) throw entries;
    else if (segment.first <= reached() + 1 && segment.mark.index > reached()) yield { segment, entries };
  }
}
