import { ArchiveFailure, ChoiceNeeded, RecoveryRefused } from "../../lib/recovery-errors.js";
import { instantText } from "../../lib/time.js";
import { readSnapshotFile, SnapshotDamaged, type SnapshotHeader } from "../../raft/offline.js";
import { isUrl } from "../config/parsers.js";
import { type Archive, currentClusters } from "./archive/histories.js";
import { ArchiveDamaged, type ArchiveTarget, describeFailure, readCatalog } from "./archive/layout.js";
import { ARCHIVE_LIMITS } from "./archive/limits.js";
import { mayBeStale, verifyBackup } from "./backup-folder.js";
import type { RecoveryPorts } from "./ports.js";
import { loadArchived } from "./rebuild/archived-log.js";
import { WHOLE_HISTORY } from "./rebuild/cut.js";
import type { LaterHistory } from "./rebuild/issued.js";
import { readLater } from "./rebuild/later-history.js";
import type { LoadedState, RestoreSource } from "./rebuild/restore-stores.js";
import {
  type ChosenHistory,
  chooseHistory,
  isBroken,
  optionsToEndAt,
  restorableFrom,
  type SourceOptions,
} from "./rebuild/sources.js";

// What `folio restore` reads: a backup file, or an archive.

export interface Source {
  /** Verifies the source as far as possible without using disk space. @returns a file's description; undefined for an archive */
  verify(): Promise<BackupFacts | undefined>;
  /** Watches an archive for a few seconds. @throws RecoveryRefused if a cluster is still writing to it */
  requireStill(): Promise<void>;
  /** Runs a restore, and again on an earlier full backup if the newest turns out to be damaged. */
  load<Result>(run: (source: RestoreSource, file: string) => Promise<Result>): Promise<Result>;
  /** The chosen history's id and range; undefined for a file. */
  readonly archive: ReturnType<typeof describeChoice> | undefined;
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

/** Opens an archive and reads its catalog. The caller closes the target. */
export async function openArchive(ports: RecoveryPorts, location: string): Promise<Archive> {
  let target: ArchiveTarget | undefined;
  try {
    target = await ports.openArchive(location);
    return { target, catalog: await readCatalog(target) };
  } catch (error) {
    target?.close();
    if (error instanceof ChoiceNeeded) throw error;
    const message = `the archive ${location} can't be read: ${describeFailure(error)}`;
    throw isUrl(location) ? new ArchiveFailure(message) : new ChoiceNeeded(message);
  }
}

/**
 * Opens a backup file, a folder of them, or an archive. A folder with both is read as an archive, unless all of its
 * histories were given up.
 * @throws ChoiceNeeded if the operator must give other arguments
 */
export async function openSource(ports: RecoveryPorts, text: string, options: SourceOptions): Promise<Source> {
  const isFolder = await ports.files.isFolder(text);
  if (isFolder || isUrl(text)) {
    const { target, catalog } = await openArchive(ports, text);
    const hasOnlyFiles = currentClusters(catalog).length === 0 && catalog.backupFile !== undefined;
    const isArchive = !isFolder || options.cluster !== undefined || (catalog.clusters.length > 0 && !hasOnlyFiles);
    try {
      if (isArchive) {
        return archiveSource(ports, text, await chooseHistory({ target, catalog }, options));
      }
    } catch (error) {
      target.close();
      throw error;
    }
    target.close();
  }
  if ([options.until, options.untilEntry, options.cluster].some((option) => option !== undefined)) {
    throw new ChoiceNeeded(`--until, --until-entry and --cluster need an archive (BACKUP_TO), and ${text} is not one`);
  }
  return fileSource(ports, isFolder ? await ports.files.newestBackup(text) : text);
}

function fileSource(ports: RecoveryPorts, file: string): Source {
  let verified: Promise<SnapshotHeader> | undefined;
  const verify = () => {
    verified ??= verifyFile(ports, file);
    return verified;
  };
  return {
    archive: undefined,
    verify: async () => describeBackup(file, await verify()),
    requireStill: async () => undefined,
    load: (run) => run({ parts: readSnapshotFile(ports.files.read(file, "writing the new node's data")) }, file),
    later: (loaded) => readFromBackupTo(ports, loaded),
    close: () => undefined,
  };
}

/**
 * Reads the numbers that the archive in BACKUP_TO has beyond a backup file or a surviving node. The archive is written
 * continuously, so it probably goes further than they do.
 */
export async function readFromBackupTo(ports: RecoveryPorts, loaded: LoadedState): Promise<LaterHistory | undefined> {
  const backupTo = await openBackupTo(ports);
  return backupTo && readArchives(ports, loaded, { source: undefined, backupTo });
}

/** The caller closes the target. @returns undefined if BACKUP_TO isn't set */
export async function openBackupTo(ports: RecoveryPorts): Promise<Archive | undefined> {
  if (ports.backupTo === "") return undefined;
  return openArchive(ports, ports.backupTo).catch((error: Error) => {
    error.message += ". To continue without it, unset BACKUP_TO";
    // The error keeps its class, which decides the exit code.
    throw Object.assign(error, { isAboutBackupTo: true });
  });
}

/** Closes BACKUP_TO afterwards. */
function readArchives(
  { notice, folders }: RecoveryPorts,
  loaded: LoadedState,
  archives: { readonly source: ChosenHistory | undefined; readonly backupTo: Archive | undefined },
) {
  return readLater(loaded, {
    ...archives,
    notice,
    inScratch: (run) => folders.inScratch(({ state }) => run(state)),
  }).finally(() => archives.backupTo?.target.close());
}

/** Reads the whole file. @throws ChoiceNeeded if it is missing or damaged */
async function verifyFile({ files }: RecoveryPorts, file: string): Promise<SnapshotHeader> {
  try {
    return (await verifyBackup(files.read(file, "checking the backup"))).header;
  } catch (error) {
    if (!(error instanceof SnapshotDamaged)) throw error;
    const finding = `${error.message.charAt(0).toLowerCase()}${error.message.slice(1)}`;
    throw new ChoiceNeeded(`${file} is not a valid backup: ${finding}`);
  }
}

function archiveSource(ports: RecoveryPorts, location: string, chosen: ChosenHistory): Source {
  const { target, restored, cut } = chosen;
  const { notice, backupTo: shell } = ports;
  return {
    archive: describeChoice(chosen),
    verify: async () => undefined,
    requireStill: () => requireStill(ports, chosen),
    load: (run) =>
      loadArchived(target, restored, { cut, warn: notice }, (source, { key }) =>
        run(source, `${target.name}/${key}`),
      ).catch((error: unknown) => {
        throw explainArchiveError(error, chosen);
      }),
    later: async (loaded) => {
      // BACKUP_TO may be unreadable because it was lost, and the source is a copy of it, so continue without it. If it
      // turns up again with newer entries, the restored node notices and stops serving.
      const skip = (error: Error) => void notice(`BACKUP_TO is left out: ${error.message}`);
      const backupTo = ["", location].includes(shell) ? undefined : await openArchive(ports, shell).catch(skip);
      return readArchives(ports, loaded, { source: chosen, backupTo });
    },
    close: () => target.close(),
  };
}

/**
 * Compares positions, not times, so no clock matters. Every history counts, because the restored node would wait for
 * any that goes further than the restore saw. An idle cluster goes unnoticed, and stops once its successor resumes.
 */
async function requireStill({ wait }: RecoveryPorts, { target, catalog }: Archive): Promise<void> {
  await wait(ARCHIVE_LIMITS.growthWatchMs);
  const endBefore = (id: string) => catalog.clusters.find((cluster) => cluster.id === id)?.end.index ?? 0;
  const { clusters } = await readCatalog(target).catch((error: unknown) => {
    throw new ArchiveFailure(`the archive ${target.name} can't be read: ${describeFailure(error)}`);
  });
  const growing = clusters.find(({ id, end }) => end.index > endBefore(id));
  if (growing === undefined) return;
  throw new RecoveryRefused(
    `Nothing was changed: cluster ${growing.id} is still running and writing to ${target.name}, and two clusters would issue the same numbers. ` +
      "Stop all of its nodes, and run this command again. To rehearse a restore while it runs, use --drill.",
  );
}

function describeChoice({ target, asked: { id, end }, line }: ChosenHistory) {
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

/** If the replay broke off at a known entry, adds the options that restore up to there. */
function explainArchiveError(error: unknown, chosen: ChosenHistory): unknown {
  if (isBroken(error)) {
    const verb = chosen.cut === WHOLE_HISTORY ? "add" : "replace --until or --until-entry with";
    const advice = `To restore up to that point, ${verb} ${optionsToEndAt(error.intact, chosen)}`;
    return new ArchiveFailure(`nothing was restored: ${error.message}. ${advice}`);
  }
  return error instanceof ArchiveDamaged ? new ArchiveFailure(error.message) : error;
}
