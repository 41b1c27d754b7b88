import { createReadStream } from "node:fs";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { invariant } from "../../lib/assert.js";
import { instantText } from "../../lib/time.js";
import { type Archive, currentClusters } from "../../node/archive/histories.js";
import { ArchiveDamaged, type ArchiveTarget, describeFailure, readCatalog } from "../../node/archive/layout.js";
import { withRetries } from "../../node/archive/store.js";
import { openTarget } from "../../node/archive/target.js";
import { nodeEnvironment } from "../../node/config/config.js";
import { ConfigError, isUrl, parseArchive } from "../../node/config/parsers.js";
import { withSecretFiles } from "../../node/config/secret-files.js";
import { fillStores } from "../../node/data-dir/fill-stores.js";
import type { LaterHistory } from "../../node/recovery/issued.js";
import { readLater } from "../../node/recovery/later-history.js";
import type { LoadedState, RestoreSource } from "../../node/recovery/restore.js";
import {
  type ChosenHistory,
  chooseHistory,
  isBroken,
  loadHistory,
  restorableFrom,
  type SourceOptions,
} from "../../node/recovery/sources.js";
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
  /** Reads the numbers in the archive and in BACKUP_TO that the loaded state lacks. */
  later(loaded: LoadedState): Promise<LaterHistory | undefined>;
  close(): void;
}

export type BackupFacts = ReturnType<typeof describeBackup>;

export function describeBackup(file: string, header: SnapshotHeader) {
  const { clusterId, position, nodeId, version, time } = header;
  const source = { cluster_id: clusterId, node_id: nodeId, ...position, version, taken_at: instantText(time) };
  return { file, ...source, may_be_stale: mayBeStale({ path: file, header }) };
}

/** Opens an archive with the environment's S3 settings, and reads its catalog. The caller closes the target. */
export async function openArchive(text: string): Promise<Archive> {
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
      if (isArchive) return archiveSource(text, chooseHistory({ target, catalog }, options));
    } catch (error) {
      target.close();
      throw error;
    }
    target.close();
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
    verify: async () => describeBackup(file, await verify()),
    load: (run) => run({ parts: readSnapshotFile(readWithProgress(file, "writing the new node's data")) }, file),
    later: readFromBackupTo,
    close: () => undefined,
  };
}

/** The location in BACKUP_TO; "" if there is none. */
export function backupTo(): string {
  return nodeEnvironment(process.env)["BACKUP_TO"] ?? "";
}

/** Reads what BACKUP_TO knows after a backup file or a surviving node. It has probably seen more numbers than they have. */
export async function readFromBackupTo(loaded: LoadedState): Promise<LaterHistory | undefined> {
  if (backupTo() === "") return undefined;
  const archive = await openArchive(backupTo()).catch((error: CommandFailure) => {
    throw new CommandFailure(error.exitCode, `${error.message}. To continue without it, unset BACKUP_TO`);
  });
  return readArchives(loaded, undefined, archive);
}

/** Closes BACKUP_TO afterwards. */
function readArchives(loaded: LoadedState, source: ChosenHistory | undefined, other: Archive | undefined) {
  return readLater(loaded, {
    source,
    backupTo: other,
    notice,
    inScratch: (run) =>
      inScratchFolder((dataDir) => fillStores({ dataDir, nodeId: 1, notice }, ({ state }) => run(state))),
  }).finally(() => other?.target.close());
}

/**
 * Reads the whole file.
 * @throws CommandFailure if it is missing or damaged
 */
async function verifyFile(file: string): Promise<SnapshotHeader> {
  let header: SnapshotHeader | undefined;
  try {
    for await (const part of readSnapshotFile(readWithProgress(file, "checking the backup"))) {
      if (part.kind === "header") header = part.header;
    }
  } catch (error) {
    throw explainFileError(file, error);
  }
  invariant(header !== undefined, "a snapshot must begin with its header");
  return header;
}

async function* readWithProgress(file: string, title: string): AsyncIterable<Uint8Array> {
  const progress = new Progress({ title, bytesTotal: (await stat(file)).size });
  for await (const chunk of createReadStream(file) as AsyncIterable<Uint8Array>) {
    progress.bytes(chunk.length);
    yield chunk;
  }
  progress.done({ isResult: false });
}

function archiveSource(location: string, chosen: ChosenHistory): Source {
  const { target } = chosen;
  return {
    archive: describeArchive(chosen),
    verify: async () => undefined,
    load: (run) =>
      loadHistory(chosen, notice, (source, { key }) => run(source, `${target.name}/${key}`)).catch((error: unknown) => {
        throw explainArchiveError(error);
      }),
    later: async (loaded) => {
      // The source may be a copy of a location that is lost. If it comes back with more, the node waits.
      const skip = (error: CommandFailure) => void notice(`BACKUP_TO is left out: ${error.message}`);
      const other = ["", location].includes(backupTo()) ? undefined : await openArchive(backupTo()).catch(skip);
      return readArchives(loaded, chosen, other);
    },
    close: () => target.close(),
  };
}

function describeArchive({ target, asked: { id, end }, line }: ChosenHistory) {
  const from = restorableFrom(line);
  return {
    location: target.name,
    cluster_id: id,
    full_backups: line.flatMap(({ fulls }) => fulls).length,
    restorable_from: from === undefined ? null : instantText(from),
    ends_at: instantText(end.time),
    last_index: end.index,
  };
}

function explainArchiveError(error: unknown): unknown {
  if (isBroken(error)) {
    const advice = `To restore up to that point, add --until ${instantText(error.intactUntil)}`;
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
