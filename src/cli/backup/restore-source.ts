import { createReadStream } from "node:fs";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { invariant } from "../../lib/assert.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type ArchiveTarget,
  type Catalog,
  currentClusters,
  describeFailure,
  readCatalog,
} from "../../node/archive/layout.js";
import { ArchiveBroken, loadArchived } from "../../node/archive/replay.js";
import { withRetries } from "../../node/archive/store.js";
import { openTarget } from "../../node/archive/target.js";
import { nodeEnvironment } from "../../node/config/config.js";
import { ConfigError, isUrl, parseArchive } from "../../node/config/parsers.js";
import { withSecretFiles } from "../../node/config/secret-files.js";
import { fillStores } from "../../node/data-dir/fill-stores.js";
import {
  type LaterHistory,
  mergeReaches,
  type RestorePoint,
  readReaches,
  readSkipping,
  recentRate,
} from "../../node/recovery/issued.js";
import { DigestMismatch, loadState, type RestoreSource } from "../../node/recovery/restore.js";
import { appliedTimeIn } from "../../raft/state-machine/header.js";
import { readSnapshotFile } from "../../raft/storage/snapshot/file.js";
import type { SnapshotHeader } from "../../raft/storage/snapshot/header.js";
import { explainFileError } from "../base/file-errors.js";
import { Progress } from "../output/progress.js";
import { mayBeStale, newestBackup } from "./backup-folder.js";
import { notice } from "./new-cluster.js";

// What `folio restore` reads: a backup file, or an archive.

export interface Source {
  /** Verifies the source as far as possible without using disk space. @returns a file's description; undefined for an archive */
  verify(): Promise<BackupFacts | undefined>;
  /** Runs a restore, and again on an earlier full backup if the newest turns out to be damaged. */
  load<Result>(run: (source: RestoreSource, file: string) => Promise<Result>): Promise<Result>;
  /** What an archive holds; undefined for a file. */
  readonly archive: ReturnType<typeof describeArchive> | undefined;
  point(): Promise<RestorePoint>;
  /** What an archive knows after the point that is restored; undefined if nothing. For a file, that is BACKUP_TO. */
  later(): Promise<(LaterHistory & { readonly isComplete: boolean }) | undefined>;
  close(): void;
}

export interface SourceOptions {
  /** In ms since the epoch. */
  readonly until?: number;
  readonly cluster?: string;
}

export type BackupFacts = ReturnType<typeof describeBackup>;

export function iso(time: number): string {
  return new Date(time).toISOString();
}

export function describeBackup(file: string, header: SnapshotHeader) {
  const { clusterId, position, nodeId, version, time } = header;
  const source = { cluster_id: clusterId, node_id: nodeId, ...position, version, taken_at: iso(time) };
  return { file, ...source, may_be_stale: mayBeStale({ path: file, header }) };
}

/** Opens an archive with the environment's S3 settings, and reads its catalog. The caller closes the target. */
export async function openArchive(
  text: string,
): Promise<{ readonly target: ArchiveTarget; readonly catalog: Catalog }> {
  let target: ArchiveTarget | undefined;
  try {
    const store = await openTarget(parseArchive("The archive", text, withSecretFiles(nodeEnvironment(process.env))));
    target = withRetries(store, (message) => new CommandFailure(exitCode.unexpected, message));
    return { target, catalog: await readCatalog(target) };
  } catch (error) {
    target?.close();
    if (error instanceof ConfigError) throw new CommandFailure(exitCode.usage, error.message);
    const code = isUrl(text) ? exitCode.unexpected : exitCode.usage;
    throw new CommandFailure(code, `the archive ${text} can't be read: ${describeFailure(error)}`);
  }
}

/** A folder that holds both an archive and backup files is read as an archive, unless the files are newer. */
export async function openSource(text: string, options: SourceOptions): Promise<Source> {
  const isFolder = (await stat(text).catch(() => undefined))?.isDirectory() === true;
  if (isFolder || isUrl(text)) {
    const { target, catalog } = await openArchive(text);
    const hasOnlyFiles = currentClusters(catalog).length === 0 && catalog.backupFile !== undefined;
    const isArchive = !isFolder || options.cluster !== undefined || (catalog.clusters.length > 0 && !hasOnlyFiles);
    try {
      if (isArchive) return archiveSource(target, catalog, options);
    } catch (error) {
      target.close();
      throw error;
    }
  }
  if (options.until !== undefined || options.cluster !== undefined) {
    throw new CommandFailure(
      exitCode.usage,
      `--until and --cluster need an archive (BACKUP_TO), and ${text} is not one`,
    );
  }
  return fileSource(isFolder ? await newestBackup(text) : text);
}

function fileSource(file: string): Source {
  let verified: ReturnType<typeof verifyFile> | undefined;
  const verify = () => {
    verified ??= verifyFile(file);
    return verified;
  };
  return {
    archive: undefined,
    verify: async () => describeBackup(file, (await verify()).header),
    point: async () => (await verify()).point,
    load: (run) => run({ parts: readSnapshotFile(readWithProgress(file, "writing the new node's data")) }, file),
    later: async () => {
      const { header, point } = await verify();
      return readFromBackupTo([header.clusterId], point);
    },
    close: () => undefined,
  };
}

/**
 * Reads what BACKUP_TO knows after a backup file or a surviving node. It has probably seen more numbers than they have.
 * @param clusterIds the clusters that the data has belonged to, oldest first
 */
export async function readFromBackupTo(clusterIds: readonly string[], after: RestorePoint) {
  const location = nodeEnvironment(process.env)["BACKUP_TO"] ?? "";
  if (location === "") return undefined;
  const { target, catalog } = await openArchive(location).catch((error: CommandFailure) => {
    throw new CommandFailure(error.exitCode, `${error.message}. To continue without it, unset BACKUP_TO`);
  });
  try {
    const current = currentClusters(catalog);
    for (const from of clusterIds.toReversed()) {
      const newest = current.find((cluster) => descendsFrom(cluster, from));
      if (newest !== undefined) return await readLater(target, catalog, { from, newest, after });
    }
    if (current.length > 0)
      notice(`${target.name} holds cluster ${listClusters(current)}, but this data is from a different cluster`);
    return undefined;
  } finally {
    target.close();
  }
}

/**
 * Reads the whole file.
 * @returns its header, and its newest entry. A node that was cut off takes its backup long after that entry.
 * @throws CommandFailure if it is missing or damaged
 */
async function verifyFile(file: string): Promise<{ readonly header: SnapshotHeader; readonly point: RestorePoint }> {
  let header: SnapshotHeader | undefined;
  let time = 0;
  try {
    for await (const part of readSnapshotFile(readWithProgress(file, "checking the backup"))) {
      if (part.kind === "header") header = part.header;
      if (part.kind === "rows") time = appliedTimeIn(part.rows) ?? time;
    }
  } catch (error) {
    throw explainFileError(file, error);
  }
  invariant(header !== undefined, "a snapshot must begin with its header");
  // If the cluster's clock was ahead, another cluster's later entries can have earlier times.
  return { header, point: { time: Math.min(time, header.time), index: header.position.index } };
}

async function* readWithProgress(file: string, title: string): AsyncIterable<Uint8Array> {
  const progress = new Progress({ title, bytesTotal: (await stat(file)).size });
  for await (const chunk of createReadStream(file) as AsyncIterable<Uint8Array>) {
    progress.bytes(chunk.length);
    yield chunk;
  }
  progress.done({ isResult: false });
}

export function listClusters(clusters: readonly ArchivedCluster[]): string {
  return clusters.map(({ id, end }) => `${id} (up to ${iso(end.time)})`).join(", ");
}

function archiveSource(target: ArchiveTarget, catalog: Catalog, { until, cluster: named }: SourceOptions): Source {
  const asked = chooseCluster(target, catalog, named);
  const earlier = catalog.clusters.filter(({ id }) => asked.predecessors.includes(id));
  const line = [asked, ...earlier.sort((a, b) => b.predecessors.length - a.predecessors.length)];
  const isPastEnd = until !== undefined && until >= asked.end.time;
  const restored =
    until === undefined || isPastEnd ? asked : line.find(({ fulls }) => fulls.some(({ mark }) => mark.time <= until));
  const archive = describeArchive(target, asked, line);
  if (restored === undefined) {
    const start = archive.restorable_from ?? "no full backup";
    throw new CommandFailure(exitCode.usage, `--until ${iso(until ?? 0)} is before the archive's start: ${start}`);
  }
  // Whatever is restored, the numbers of the newest cluster in that line must not be repeated.
  const newest = currentClusters(catalog).find(({ predecessors }) => predecessors.includes(asked.id)) ?? asked;
  const isEnd = restored === newest && until === undefined;
  const point = until === undefined || isPastEnd ? restored.end : { time: until };
  return {
    archive,
    verify: async () => undefined,
    point: async () => point,
    load: async (run) => {
      const loadUntil = (time: number | undefined) =>
        loadArchived(target, restored, { until: time, warn: notice }, (source, { key }) =>
          run(source, `${target.name}/${key}`),
        );
      try {
        if (!isPastEnd) return await loadUntil(until);
        // If the clock was ever set back, `until` would end the replay at an earlier entry with a later time. So it
        // only serves to end before damage.
        return await loadUntil(undefined).catch((error: unknown) => {
          if (!isBroken(error) || error.intactUntil < until) throw error;
          return loadUntil(until);
        });
      } catch (error) {
        throw explainArchiveError(error);
      }
    },
    later: async () => (isEnd ? undefined : readLater(target, catalog, { from: restored.id, newest, after: point })),
    close: () => target.close(),
  };
}

/** A backup file is reported to its cluster, so an archive that works never ends much earlier than that. */
const FILE_LEAD_MAX_MS = 60_000;

function chooseCluster(target: ArchiveTarget, catalog: Catalog, named: string | undefined): ArchivedCluster {
  const usage = (message: string) => new CommandFailure(exitCode.usage, message);
  if (catalog.clusters.length === 0) throw usage(`${target.name} contains no archive`);
  const fitting = named === undefined ? currentClusters(catalog) : catalog.clusters.filter(({ id }) => id === named);
  const [only] = fitting;
  if (only === undefined || fitting.length > 1) {
    const found = named === undefined ? `${fitting.length} current clusters` : `no cluster ${named}`;
    throw usage(`${target.name} has ${found}. Choose one with --cluster: ${listClusters(catalog.clusters)}`);
  }
  const stamp = catalog.backupFile?.replace(/^folio-(....)(..)(..)T(..)(..)(..)Z.*/, "$1-$2-$3T$4:$5:$6Z");
  if (named === undefined && Date.parse(stamp ?? "") > only.end.time + FILE_LEAD_MAX_MS) {
    throw usage(
      `the archive in ${target.name} ends at ${iso(only.end.time)}, but ${catalog.backupFile} in the same folder is newer. ` +
        `Specify that file, or add --cluster ${only.id} to use the archive`,
    );
  }
  return only;
}

function describeArchive(target: ArchiveTarget, { id, end }: ArchivedCluster, line: readonly ArchivedCluster[]) {
  const times = line.flatMap(({ fulls }) => fulls.map(({ mark }) => mark.time));
  return {
    location: target.name,
    cluster_id: id,
    full_backups: times.length,
    restorable_from: times.length === 0 ? null : iso(times.reduce((a, b) => Math.min(a, b))),
    ends_at: iso(end.time),
    last_index: end.index,
  };
}

/** Whether a replay failed, but could end before the cause. */
function isBroken(error: unknown): error is ArchiveBroken | DigestMismatch {
  return error instanceof ArchiveBroken || error instanceof DigestMismatch;
}

function explainArchiveError(error: unknown): unknown {
  if (isBroken(error)) {
    const advice = `To restore up to that point, add --until ${iso(error.intactUntil)}`;
    return new CommandFailure(exitCode.unexpected, `nothing was restored: ${error.message}. ${advice}`);
  }
  return error instanceof ArchiveDamaged ? new CommandFailure(exitCode.unexpected, error.message) : error;
}

/** Runs a function on a data folder that is deleted afterwards. */
export async function inScratchFolder<Result>(run: (dataDir: string) => Promise<Result>): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), "folio-restore-"));
  try {
    return await run(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function descendsFrom({ id, predecessors }: ArchivedCluster, ancestor: string): boolean {
  return id === ancestor || predecessors.includes(ancestor);
}

/**
 * Learns the numbers that were issued after a point, by the cluster `from` and by each one since. The newest alone isn't
 * enough: if it was restored to an earlier time, it lacks some series of the others.
 */
async function readLater(
  target: ArchiveTarget,
  catalog: Catalog,
  { from, newest, after }: { readonly from: string; readonly newest: ArchivedCluster; readonly after: RestorePoint },
) {
  const last = await replayCluster(target, newest, after);
  const all = [last];
  for (const cluster of catalog.clusters) {
    if (!newest.predecessors.includes(cluster.id) || !descendsFrom(cluster, from)) continue;
    all.push(await replayCluster(target, cluster, after));
  }
  return {
    ...last,
    reaches: mergeReaches(all.flatMap(({ reaches }) => reaches)),
    isComplete: all.every(({ isComplete }) => isComplete),
  };
}

/** Replays a cluster as far as it can be, to learn the numbers that it issued after a point. */
async function replayCluster(target: ArchiveTarget, cluster: ArchivedCluster, after: RestorePoint) {
  const clusters = [cluster.id, ...cluster.predecessors];
  const replay = (until: number | undefined) =>
    loadArchived(target, cluster, { until, warn: () => undefined }, (source) =>
      inScratchFolder((dataDir) =>
        fillStores({ dataDir, nodeId: 1, notice }, async ({ state }) => {
          const { position, time } = await loadState(state, source);
          const reaches = await readReaches(state, { after, last: position.index });
          return {
            clusters,
            reaches,
            skipping: await readSkipping(state),
            time,
            rate: recentRate(state, { index: position.index, time }),
          };
        }),
      ),
    );
  try {
    return { ...(await replay(undefined)), isComplete: true };
  } catch (error) {
    if (!isBroken(error) && !(error instanceof ArchiveDamaged)) throw error;
    notice(
      `part of the archive is unreadable, so only the safety distance protects its numbers from reuse: ${error.message}`,
    );
    const known = isBroken(error)
      ? await replay(error.intactUntil)
      : { clusters, reaches: [], time: after.time, rate: 0 };
    return { ...known, isComplete: false };
  }
}
