import { createReadStream } from "node:fs";
import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { invariant } from "../../lib/assert.js";
import { ChoiceNeeded } from "../../lib/recovery-errors.js";
import { errorText } from "../../lib/thrown.js";
import { readSnapshotFile, type SnapshotHeader } from "../../raft/offline.js";

// The files of `folio backup`.

type Notice = (message: string) => void;

const BACKUP_NAME = /^folio-\d{8}T\d{6}Z(\.stale)?\.backup$/;
const PARTIAL_NAME = /^folio-\d{8}T\d{6}Z\.backup\.[0-9a-f]+\.partial$/;
const STALE_SUFFIX = ".stale.backup";
/** A running backup writes all the time, so a partial file this old belongs to one that was killed. */
const ABANDONED_MS = 3_600_000;

interface Backup {
  readonly path: string;
  readonly header: SnapshotHeader;
}

/** The names of a backup that starts at `time`, in ms since the epoch. */
export function backupPaths(folder: string, time: number): { readonly good: string; readonly stale: string } {
  const [seconds = ""] = new Date(time).toISOString().replace(/[-:]/g, "").split(".");
  const stem = join(folder, `folio-${seconds}Z`);
  return { good: `${stem}.backup`, stale: stem + STALE_SUFFIX };
}

/**
 * Reads a whole backup and checks it.
 * @param progress gets the number of rows in each part
 * @throws SnapshotDamaged
 */
export async function verifyBackup(
  chunks: AsyncIterable<Uint8Array>,
  progress: (rows: number) => void = () => undefined,
) {
  let header: SnapshotHeader | undefined;
  let size = { rows: 0, bytes: 0 };
  for await (const part of readSnapshotFile(chunks)) {
    if (part.kind === "header") header = part.header;
    else if (part.kind === "end") size = part;
    else progress(part.rows.length);
  }
  invariant(header !== undefined, "a snapshot must begin with its header");
  return { header, rows: size.rows, bytes: size.bytes };
}

/** Whether the backup's node may have been behind. Earlier versions only showed that in the file's name. */
export function mayBeStale({ path, header }: Backup): boolean {
  return header.mayBeStale === true || path.endsWith(STALE_SUFFIX);
}

/**
 * Keeps the newest `keep` good backups (those that aren't stale), and deletes the ones before them. It never deletes
 * backups of another cluster, and deletes nothing if a backup is ahead of `latest`: after a disaster, those files may
 * be all that is left.
 * @param keep how many good backups stay, including `latest`
 * @returns how many were deleted
 */
export async function pruneBackups(folder: string, latest: Backup, keep: number, notice: Notice): Promise<number> {
  const { clusterId, position } = latest.header;
  const others = (await listBackups(folder, notice)).filter(({ path }) => path !== latest.path);
  const sameCluster = others.filter(({ header }) => header.clusterId === clusterId);
  const earlier = sameCluster.filter(({ header }) => header.position.index <= position.index);
  if (sameCluster.length < others.length) {
    notice(
      `${folder} has ${others.length - sameCluster.length} backups from another cluster, which are never deleted automatically. ` +
        `If cluster ${clusterId} started empty after losing its data, it is issuing duplicate numbers: stop it and restore one of those backups`,
    );
  }
  if (earlier.length < sameCluster.length) {
    notice(
      `${folder} has ${sameCluster.length - earlier.length} backups that are ahead of the cluster. ` +
        "If its disks were rolled back, it is issuing duplicate numbers: stop it and restore the newest backup",
    );
    return 0;
  }
  const oldestKept = [latest, ...earlier].filter((backup) => !mayBeStale(backup))[keep - 1];
  const redundant = oldestKept === undefined ? [] : earlier.slice(earlier.indexOf(oldestKept) + 1);
  for (const { path } of redundant) await rm(path, { force: true });
  return redundant.length;
}

/** Deletes the partial files of backups that were killed. */
export async function sweepPartials(folder: string): Promise<void> {
  for (const name of (await readdir(folder)).filter((one) => PARTIAL_NAME.test(one))) {
    const path = join(folder, name);
    const file = await stat(path).catch(() => undefined);
    if (file !== undefined && Date.now() - file.mtimeMs > ABANDONED_MS) await rm(path, { force: true });
  }
}

/** @throws ChoiceNeeded if the backups are from several clusters, because the newest could be from one that started empty */
export async function newestBackup(folder: string, notice: Notice): Promise<string> {
  const backups = await listBackups(folder, notice);
  const newest = backups.filter(
    (backup) => backups.find(({ header }) => header.clusterId === backup.header.clusterId) === backup,
  );
  const [only] = newest;
  if (only === undefined) throw new ChoiceNeeded(`${folder} contains no backups: specify a backup file`);
  if (newest.length === 1) return only.path;
  const lines = newest.map(
    ({ path, header }) => `${path} (cluster ${header.clusterId}, ${header.position.index} log entries)`,
  );
  throw new ChoiceNeeded(
    `${folder} has backups of ${newest.length} clusters, so specify a file. The newest from each cluster: ${lines.join("; ")}`,
  );
}

/** Newest first, by log index: a clock may have been wrong. Warns about files that can't be read, and leaves them out. */
async function listBackups(folder: string, notice: Notice): Promise<readonly Backup[]> {
  const backups: Backup[] = [];
  for (const name of (await readdir(folder)).filter((one) => BACKUP_NAME.test(one)).sort()) {
    const path = join(folder, name);
    try {
      for await (const part of readSnapshotFile(createReadStream(path))) {
        if (part.kind === "header") backups.unshift({ path, header: part.header });
        break;
      }
    } catch (error) {
      notice(`skipping unreadable backup ${path}: ${errorText(error)}`);
    }
  }
  return backups.sort((a, b) => b.header.position.index - a.header.position.index);
}
