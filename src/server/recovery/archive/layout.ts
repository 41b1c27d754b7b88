import { createHash } from "node:crypto";
import { propertiesOf } from "../../../lib/properties.js";
import { indexKey } from "../../../raft/machine.js";
import { type BlockId, decodeEntries, type Entry, encodeEntries, type LogIndex } from "../../../raft/offline.js";
import type { HistoryEnd } from "../../../sequence/public/offline.js";

// The names and formats of the archive's objects: README.md in this folder.

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** The names directly inside a folder, sorted. */
export interface Listing {
  readonly files: readonly string[];
  readonly folders: readonly string[];
}

/** A store of objects. Keys use "/", and "" is the root folder. Every call rejects if the store can't be reached. */
export interface ArchiveTarget {
  /** The folder or URL, for messages. */
  readonly name: string;
  /** A folder below the root that doesn't exist is empty. */
  list(folder: string): Promise<Listing>;
  size(key: string): Promise<number>;
  read(key: string): AsyncIterable<Uint8Array>;
  /** The object appears whole and durable, or not at all. */
  write(key: string, bytes: Bytes): Promise<void>;
  remove(folder: string, names: readonly string[]): Promise<void>;
  close(): void;
}

/** An object isn't what was written, or one is missing. The message names it. */
export class ArchiveDamaged extends Error {
  override readonly name = "ArchiveDamaged";
}

/** The store's retention rules don't allow deleting an object yet. */
export class ObjectLocked extends Error {
  override readonly name = "ObjectLocked";
}

/** A copy of the whole state, in the format of `folio backup`. */
export interface FullBackup {
  readonly key: string;
  /** The last entry that it reflects. */
  readonly index: LogIndex;
  /** By its writer's clock, in ms since the epoch. */
  readonly takenAt: number;
  readonly block: BlockId;
}

/** Consecutive committed entries, up to that of `block`. */
export interface Segment {
  readonly key: string;
  readonly first: LogIndex;
  /**
   * Together with the earlier segments, this one has every entry after this index, without a gap. A full backup at or
   * after this index can therefore be replayed up to here.
   */
  readonly base: LogIndex;
  readonly block: BlockId;
}

/** What the archive has of one cluster. */
export interface ArchivedCluster {
  readonly id: string;
  /** The clusters that it was restored or recovered from. */
  readonly predecessors: readonly string[];
  /** The histories whose numbers its restores kept or skipped, and where they ended then. */
  readonly ends: readonly HistoryEnd[];
  /** Oldest first. */
  readonly fulls: readonly FullBackup[];
  readonly lastSegment: Segment | undefined;
  /** The newest block that any of its objects covers. */
  readonly end: BlockId;
  /** It came from a restore or recovery, and has resumed draws since. Versions before 0.25.0 don't record that. */
  readonly hasResumed: boolean;
  /** An operator gave it up, and it has archived nothing since. */
  readonly isRetired: boolean;
  /** The names of the marker objects that make `isRetired` true. */
  readonly retirements: readonly string[];
}

/** What an archive contains, as far as the names of its objects show. */
export interface Catalog {
  readonly clusters: readonly ArchivedCluster[];
  /** The newest file of `folio backup` in the root folder, unless an operator gave it up. */
  readonly backupFile: string | undefined;
}

const CLUSTER_ID = /^[0-9a-f]{32}$/;
/** A block's id in an object's name: index, time, journal hash and entry hash. */
const BLOCK = String.raw`(\d{1,16})-(\d{1,16})-([0-9a-f]{32})-([0-9a-f]{16})`;
const FULL_NAME = new RegExp(String.raw`^(\d{16})-(\d{1,16})-\d{1,5}-${BLOCK}\.backup$`);
const SEGMENT_NAME = new RegExp(String.raw`^${BLOCK}-(\d{1,16})-(\d{1,16})\.log$`);
/** The suffix of the temporary file that an interrupted write leaves in a folder. */
const PARTIAL_SUFFIX = /\.[0-9a-f]+\.partial$/;
/**
 * Marker objects say by their names how clusters relate. `continues-<id>`: this cluster was restored from that one.
 * `covers-<id>-<index>-<hash>`: it keeps or skips that one's numbers up to that entry. `resumed`: it issues numbers.
 * `retired-<index>`: an operator gave this cluster up.
 */
const CONTINUES = "continues-";
const COVERS = /^covers-([0-9a-f]{32})-(\d{1,16})-([0-9a-f]{16})$/;
const RESUMED = "resumed";
const RETIRED = "retired-";
const BACKUP_FILE = /^folio-\d{8}T\d{6}Z(\.stale)?\.backup$/;
const DAY_MS = 86_400_000;

/** Whether the newest segments have a full backup to build on. */
export function hasBase({ fulls, lastSegment }: ArchivedCluster): boolean {
  const full = fulls.at(-1);
  return full !== undefined && (lastSegment?.base ?? 0) <= full.index;
}

/** Where a plain restore of the cluster ends, as far as the newest names show; undefined if it would fail. */
export function restorableEnd(cluster: ArchivedCluster): BlockId | undefined {
  return hasBase(cluster) ? cluster.end : undefined;
}

function formatBlockId({ index, time, journalHash, entryHash }: BlockId): string {
  return `${indexKey(index)}-${time}-${journalHash}-${entryHash}`;
}

function parseBlockId([index, time, journalHash = "", entryHash = ""]: readonly (string | undefined)[]): BlockId {
  return { index: Number(index), time: Number(time), journalHash, entryHash };
}

export function nameFull(clusterId: string, nodeId: number, full: Omit<FullBackup, "key">): FullBackup {
  const name = `${indexKey(full.index)}-${full.takenAt}-${nodeId}-${formatBlockId(full.block)}.backup`;
  return { ...full, key: `${clusterId}/full/${name}` };
}

/** Two levels of folders keep every listing short: one per million entries, and one per thousand. */
export function nameSegment(clusterId: string, segment: Omit<Segment, "key">): Segment {
  const { block, first, base } = segment;
  const digits = indexKey(block.index);
  const folder = `${clusterId}/log/${digits.slice(0, 10)}/${digits.slice(10, 13)}`;
  return { ...segment, key: `${folder}/${formatBlockId(block)}-${first}-${base}.log` };
}

async function listFulls(target: ArchiveTarget, clusterId: string): Promise<readonly FullBackup[]> {
  const { files } = await target.list(`${clusterId}/full`);
  return files.flatMap((name) => {
    const [, index, takenAt, ...block] = FULL_NAME.exec(name) ?? [];
    if (index === undefined) return [];
    return [
      { key: `${clusterId}/full/${name}`, index: Number(index), takenAt: Number(takenAt), block: parseBlockId(block) },
    ];
  });
}

async function listSegmentsIn(target: ArchiveTarget, folder: string): Promise<Segment[]> {
  const { files } = await target.list(folder);
  return files.flatMap((name) => {
    const [, ...fields] = SEGMENT_NAME.exec(name) ?? [];
    if (fields.length === 0) return [];
    return [
      { key: `${folder}/${name}`, first: Number(fields[4]), base: Number(fields[5]), block: parseBlockId(fields) },
    ];
  });
}

/** Yields the folders that may hold segments ending after `after`, each with the highest index that it could hold. */
async function* segmentFolders(
  target: ArchiveTarget,
  clusterId: string,
  { after, isReversed }: { readonly after: LogIndex; readonly isReversed: boolean },
): AsyncGenerator<{ readonly folder: string; readonly highest: LogIndex }> {
  const numbered = async (folder: string) => {
    const names = (await target.list(folder)).folders.filter((name) => /^\d+$/.test(name));
    return isReversed ? names.reverse() : names;
  };
  for (const millions of await numbered(`${clusterId}/log`)) {
    if (Number(`${millions}999999`) <= after) continue;
    for (const thousands of await numbered(`${clusterId}/log/${millions}`)) {
      const highest = Number(`${millions}${thousands}999`);
      if (highest > after) yield { folder: `${clusterId}/log/${millions}/${thousands}`, highest };
    }
  }
}

/** Yields the segments that end after this index, one folder at a time. */
export async function* segmentsByFolder(target: ArchiveTarget, clusterId: string, after: LogIndex) {
  for await (const { folder } of segmentFolders(target, clusterId, { after, isReversed: false })) {
    yield (await listSegmentsIn(target, folder)).filter(({ block }) => block.index > after);
  }
}

/** The segments that end after this index, ordered by their ends. They may overlap. */
export async function listSegments(target: ArchiveTarget, clusterId: string, after: LogIndex): Promise<Segment[]> {
  const segments: Segment[] = [];
  for await (const more of segmentsByFolder(target, clusterId, after)) segments.push(...more);
  return segments;
}

async function findLastSegment(target: ArchiveTarget, clusterId: string): Promise<Segment | undefined> {
  for await (const { folder } of segmentFolders(target, clusterId, { after: 0, isReversed: true })) {
    const last = (await listSegmentsIn(target, folder)).at(-1);
    if (last !== undefined) return last;
  }
  return undefined;
}

/**
 * Finds out which clusters the archive has and where each ends, from names alone.
 * @param skippedIds clusters to leave out, which saves about five listings each
 */
export async function readCatalog(target: ArchiveTarget, skippedIds: readonly string[] = []): Promise<Catalog> {
  const root = await target.list("");
  const ids = root.folders.filter((name) => CLUSTER_ID.test(name) && !skippedIds.includes(name));
  const clusters = await Promise.all(ids.map((id) => readCluster(target, id)));
  const newest = root.files.findLast((name) => BACKUP_FILE.test(name));
  return {
    clusters: clusters.filter((cluster) => cluster !== undefined),
    backupFile: root.files.includes(`${RETIRED}${newest}`) ? undefined : newest,
  };
}

async function readCluster(target: ArchiveTarget, id: string): Promise<ArchivedCluster | undefined> {
  const [{ files }, fulls, lastSegment] = await Promise.all([
    target.list(id),
    listFulls(target, id),
    findLastSegment(target, id),
  ]);
  const ofFull = fulls.at(-1)?.block;
  const end = (lastSegment?.block.index ?? 0) > (ofFull?.index ?? 0) ? lastSegment?.block : ofFull;
  if (end === undefined) return undefined;
  const predecessors = files
    .filter((name) => name.startsWith(CONTINUES))
    .map((name) => name.slice(CONTINUES.length))
    .filter((name) => CLUSTER_ID.test(name));
  const ends = files.flatMap((name) => {
    const [, clusterId, index, entryHash = ""] = COVERS.exec(name) ?? [];
    return clusterId === undefined ? [] : [{ clusterId, index: Number(index), entryHash }];
  });
  // A marker holds the index at which the cluster was given up. It also applies if the end has moved back since, which
  // happens when objects are deleted.
  const retirements = files.filter(
    (name) => name.startsWith(RETIRED) && Number(name.slice(RETIRED.length)) >= end.index,
  );
  const hasResumed = files.includes(RESUMED);
  return {
    id,
    predecessors,
    ends,
    fulls,
    lastSegment,
    end,
    hasResumed,
    isRetired: retirements.length > 0,
    retirements,
  };
}

/** Whether the object that ended the cluster's history is still there. */
export async function hasEnd(target: ArchiveTarget, { fulls, lastSegment, end }: ArchivedCluster): Promise<boolean> {
  const { key = "" } = (lastSegment?.block === end ? lastSegment : fulls.at(-1)) ?? {};
  const slash = key.lastIndexOf("/");
  return (await target.list(key.slice(0, slash))).files.includes(key.slice(slash + 1));
}

const LISTINGS_AT_ONCE = 16;

/** An object of a cluster, in a walk from its first full backup to its end. */
export interface Step {
  readonly object: Segment | FullBackup;
  /** Whether a full backup and an unbroken run of segments lead to this object, judging by their names. */
  readonly isRestorable: boolean;
}

/** Yields all segments in the order of their ends, and each full backup that the objects before it don't lead to. */
export async function* walk(target: ArchiveTarget, { id, fulls, end }: ArchivedCluster): AsyncGenerator<Step> {
  const [first, ...later] = fulls;
  if (first === undefined) return;
  let reached = Number.NEGATIVE_INFINITY;
  const restartAt = function* (backups: readonly FullBackup[]) {
    for (const full of backups) {
      if (full.block.index > reached) yield { object: full, isRestorable: true };
      reached = Math.max(reached, full.index);
    }
  };
  yield* restartAt([first]);
  for await (const segments of listAhead(target, id, first.block.index)) {
    // A cluster that is still running adds segments.
    for (const segment of segments.filter(({ block }) => block.index > first.block.index && block.index <= end.index)) {
      const passed = later.splice(0, later.findLastIndex(({ block }) => block.index < segment.block.index) + 1);
      if (segment.first > reached + 1) yield* restartAt(passed);
      const isRestorable = segment.first <= reached + 1;
      if (isRestorable) reached = Math.max(reached, segment.block.index);
      yield { object: segment, isRestorable };
    }
  }
  yield* restartAt(later);
}

/** A week of a busy cluster has thousands of folders, so a command lists several at once. */
async function* listAhead(target: ArchiveTarget, clusterId: string, after: LogIndex): AsyncGenerator<Segment[]> {
  const folders: string[] = [];
  for await (const { folder } of segmentFolders(target, clusterId, { after, isReversed: false })) folders.push(folder);
  for (let at = 0; at < folders.length; at += LISTINGS_AT_ONCE) {
    yield* await Promise.all(folders.slice(at, at + LISTINGS_AT_ONCE).map((folder) => listSegmentsIn(target, folder)));
  }
}

/** The stretches of a cluster's history that a restore can end in, judged by names. Each starts with a full backup. */
export async function restorableRanges(target: ArchiveTarget, cluster: ArchivedCluster) {
  const ranges: { readonly first: BlockId; last: BlockId }[] = [];
  for await (const { object, isRestorable } of walk(target, cluster)) {
    // Only segments have `first`. A full backup starts a new range.
    const range = "first" in object ? ranges.at(-1) : undefined;
    if (range === undefined) ranges.push({ first: object.block, last: object.block });
    else if (isRestorable) range.last = object.block;
  }
  return ranges;
}

const NESTED_LISTINGS_MAX = 50;

/** The folders directly below the root that hold an archive. */
export async function findNestedArchives(target: ArchiveTarget): Promise<readonly string[]> {
  const found: string[] = [];
  for (const folder of (await target.list("")).folders.slice(0, NESTED_LISTINGS_MAX)) {
    // It may be another user's, such as lost+found.
    const { folders = [] } = (await target.list(folder).catch(() => undefined)) ?? {};
    if (folders.some((name) => CLUSTER_ID.test(name))) found.push(folder);
  }
  return found;
}

const note = (text: string) => [Buffer.from(`${text}\n`)];

export function markContinued(target: ArchiveTarget, clusterId: string, predecessor: string): Promise<void> {
  return target.write(`${clusterId}/${CONTINUES}${predecessor}`, note(`Restored or recovered from ${predecessor}.`));
}

export function markCovered(target: ArchiveTarget, clusterId: string, end: HistoryEnd): Promise<void> {
  const text = note(`Keeps or skips the numbers of ${end.clusterId} up to entry ${end.index}.`);
  return target.write(`${clusterId}/covers-${end.clusterId}-${end.index}-${end.entryHash}`, text);
}

export function markResumed(target: ArchiveTarget, clusterId: string): Promise<void> {
  return target.write(`${clusterId}/${RESUMED}`, note("Has resumed draws, so the clusters before it must stop."));
}

/** @param what a cluster, or the name of a backup file */
export function markRetired(target: ArchiveTarget, what: ArchivedCluster | string): Promise<void> {
  const key = typeof what === "string" ? `${RETIRED}${what}` : `${what.id}/${RETIRED}${what.end.index}`;
  return target.write(key, note("Given up with `folio start-afresh`."));
}

/**
 * The interval between two consecutive full backups adds at most this much to the age of the earlier ones. A longer
 * interval may be a clock jump, which must not make all backups expire.
 */
const STEP_MAX_MS = 2 * DAY_MS;

/**
 * The newest full backup that is at least this old. Its age is the sum of the intervals from each backup to the next,
 * and from the last to now, each capped at STEP_MAX_MS.
 */
function newestOlderThan(fulls: readonly FullBackup[], keepMs: number, now: number): FullBackup | undefined {
  let [ageMs, next] = [0, now];
  for (const full of fulls.toReversed()) {
    ageMs += Math.min(STEP_MAX_MS, Math.max(0, next - full.takenAt));
    if (ageMs >= keepMs) return full;
    next = full.takenAt;
  }
  return undefined;
}

/**
 * Deletes the objects that aren't needed to restore to any time in the last `keepMs`. It keeps the newest full backup
 * that is at least that old, and everything after it. Also deletes the partial files of interrupted full backups.
 */
export async function prune(
  target: ArchiveTarget,
  { id, fulls }: ArchivedCluster,
  { keepMs, now }: { readonly keepMs: number; readonly now: number },
): Promise<void> {
  const oldestKept = newestOlderThan(fulls, keepMs, now);
  const { index: newestIndex = 0, takenAt: newestTime = 0 } = fulls.at(-1) ?? {};
  const outdated = (await target.list(`${id}/full`)).files.filter((name) => {
    if (!FULL_NAME.test(name.replace(PARTIAL_SUFFIX, ""))) return false;
    const [index, takenAt] = name.split("-", 2).map(Number) as [number, number];
    if (PARTIAL_SUFFIX.test(name)) return index <= newestIndex && Math.abs(takenAt - newestTime) > DAY_MS;
    return index < (oldestKept?.index ?? 0);
  });
  // Returns false if the store's retention rules still lock an object. Newer objects are then locked too, so the loop
  // below stops and leaves them for a later run.
  const remove = async (folder: string, names: readonly string[]) => {
    try {
      if (names.length > 0) await target.remove(folder, names);
      return true;
    } catch (error) {
      if (error instanceof ObjectLocked) return false;
      throw error;
    }
  };
  // Full backups go first, so that each one that remains still has its log.
  await remove(`${id}/full`, outdated);
  if (oldestKept === undefined) return;
  for await (const { folder, highest } of segmentFolders(target, id, { after: 0, isReversed: false })) {
    const own = (await target.list(folder)).files.filter((name) => SEGMENT_NAME.test(name.replace(PARTIAL_SUFFIX, "")));
    // The segment that ends with the backup stays, since a leader may continue from it.
    const covered = own.filter((name) => Number.parseInt(name, 10) < oldestKept.block.index);
    if (!(await remove(folder, covered)) || highest >= oldestKept.index) return;
  }
}

const TITLE = Buffer.from("folio log 1\n");
const CHECKSUM_BYTES = 32;
/** A segment holds a few megabytes, or one larger entry. */
const SEGMENT_BYTES_MAX = 64 * 1_048_576;

/** The checksum covers the key, so a segment that was renamed or copied over another one fails it. */
function checksum(key: string, body: Uint8Array): Buffer {
  return createHash("sha256").update(key).update(body).digest();
}

/** A title line, the entries, and a SHA-256. */
export function encodeSegment(key: string, entries: readonly Entry[]): Buffer {
  const bytes = Buffer.concat([TITLE, ...encodeEntries(entries), Buffer.alloc(CHECKSUM_BYTES)]);
  checksum(key, bytes.subarray(0, -CHECKSUM_BYTES)).copy(bytes, bytes.length - CHECKSUM_BYTES);
  return bytes;
}

/** How many segments a command reads ahead. */
export const READS_AT_ONCE = 16;

/** @throws ArchiveDamaged, or the target's error */
export async function readSegment(target: ArchiveTarget, { key, first, block }: Segment): Promise<Entry[]> {
  const location = `${target.name}/${key}`;
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of target.read(key)) {
    length += chunk.length;
    if (length > SEGMENT_BYTES_MAX) throw new ArchiveDamaged(`${location} is damaged: it is larger than any segment`);
    chunks.push(chunk);
  }
  const bytes = Buffer.concat(chunks);
  const body = bytes.subarray(0, -CHECKSUM_BYTES);
  if (!checksum(key, body).equals(bytes.subarray(-CHECKSUM_BYTES))) {
    throw new ArchiveDamaged(`${location} is damaged: its checksum doesn't match`);
  }
  if (!body.subarray(0, TITLE.length).equals(TITLE)) {
    throw new ArchiveDamaged(`${location} has a format that this version of Folio can't read`);
  }
  const entries = decodeEntries(body.subarray(TITLE.length), first, location);
  if (entries.at(-1)?.index !== block.index)
    throw new ArchiveDamaged(`${location} doesn't end at entry ${block.index}`);
  return entries;
}

/** Describes a target's error. Node's error for a host with several addresses has no message. */
export function describeFailure(error: unknown): string {
  const { message, code, name } = propertiesOf(error);
  const text = String(message || code || name || error).replace(/\.$/, "");
  // The S3 library doesn't name the settings that it lacks.
  const key = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  if (name === "CredentialsProviderError") return `${text}: set ${key}`;
  return text === "Region is missing" ? `${text}: set AWS_REGION or AWS_ENDPOINT_URL, and usually ${key}` : text;
}
