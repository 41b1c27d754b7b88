import type { FileHandle } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { FolioError } from "../../../client/error.js";
import { backupPaths, pruneBackups, sweepPartials, verifyBackup } from "../../../server/public/backups.js";
import { BackupTarget } from "../base/backup-target.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { count, period } from "../base/option-values.js";
import { exitWithSignal, stopSignals } from "../base/signals.js";
import { LOCAL_WRITE } from "../effects.js";
import { FILE_EXISTS, READ_CODES } from "../exit-codes.js";
import { writeRecord } from "../output/output.js";
import { Progress } from "../output/progress.js";
import { asFailure, notice } from "./terminal.js";

// biome-ignore format: several to a line
const BACKUP_CSV = [
  "file", "server", "cluster_id", "node_id", "index", "term", "time", "version", "rows", "bytes",
  "may_be_stale", "removed",
];

function declareBackup() {
  const command = defineCommand("backup", {
    effect: LOCAL_WRITE,
    exitCodes: { ...READ_CODES, 1: "the backup arrived damaged, or could not be saved", 4: FILE_EXISTS },
  })
    .description("back up a running cluster to a file (administrators)")
    .argument(
      "<file>",
      "the backup file to create, which only appears once it is complete and verified. " +
        "With --every or --keep, pass a folder for timestamped backups instead",
    )
    .option("--force", "replace an existing file")
    .option("--every <period>", "keep running and take a backup at this interval, such as 30m, 24h or 7d", period)
    .option("--keep <count>", "how many of this cluster's backups to keep in the folder", count);
  return addServerOptions(command, [
    'FOLIO_API_KEY="$ADMIN_KEY" folio backup folio-$(date +%F).backup',
    "folio backup /backups/folio.backup --force --server 10.0.0.2:8080",
    "folio backup /backups --every 24h --keep 7",
  ]);
}

type BackupOptions = OptionsOf<typeof declareBackup>;

export function backupCommand() {
  return declareBackup().action(async (file, options) => {
    const { every, keep } = options;
    if (every !== undefined) await backUpRepeatedly(file, every, options);
    else if (keep !== undefined) await backUpInto(file, options);
    else writeRecord(options.output, (await backUp(file, options).catch(asFailure)).report, BACKUP_CSV);
  });
}

/** Adds a backup to the folder, and deletes older ones only if the new one is good. */
async function backUpInto(folder: string, options: BackupOptions): Promise<void> {
  // Two file names. A backup that may be out of date gets the second, so that it isn't taken for a good one.
  const { good, stale } = backupPaths(folder, Date.now());
  // Delete the partial files of interrupted backups first, because they may be filling the disk. Errors are ignored
  // here: the backup itself reports an unusable folder.
  await sweepPartials(folder).catch(() => undefined);
  const { report, header, mayBeStale } = await backUp(good, options, stale).catch(asFailure);
  const { keep } = options;
  const removed =
    keep === undefined || mayBeStale
      ? 0
      : await pruneBackups(folder, { path: good, header }, keep, notice).catch(asFailure);
  writeRecord(options.output, { ...report, removed }, BACKUP_CSV);
}

/** Runs until it is stopped. The first backup must succeed, because a wrong key or folder won't fix itself. */
async function backUpRepeatedly(folder: string, everyMs: number, options: BackupOptions): Promise<never> {
  exitOnSignal();
  await backUpInto(folder, options);
  for (let due = performance.now() + everyMs; ; due += everyMs) {
    await pause(Math.max(0, due - performance.now()));
    await backUpInto(folder, options).catch((error: Error) => {
      notice(`${new Date().toISOString()}: backup failed: ${error.message}`);
    });
  }
}

/**
 * Exits on a stop signal. Each backup has its own signal handler, but a signal that arrives just as that one is removed
 * would be lost without this permanent one.
 */
function exitOnSignal(): void {
  const end = (signal: NodeJS.Signals): void => {
    for (const stopSignal of stopSignals) process.off(stopSignal, end);
    exitWithSignal(signal);
  };
  for (const signal of stopSignals) process.on(signal, end);
}

/** Downloads and verifies one backup. It is saved as `pathIfStale` if no node could confirm that it is up to date. */
async function backUp(path: string, options: BackupOptions, pathIfStale = path) {
  const target = await BackupTarget.open(path, options.force === true);
  try {
    const { server, chunks, mayBeStale } = await downloadState(options);
    const { header, rows, bytes } = await receive(chunks, target.file, `backup from ${server}`);
    const { clusterId, nodeId, position, time, version } = header;
    const file = mayBeStale ? pathIfStale : path;
    await target.keep(file);
    // Don't report a stale backup to the cluster, so that the alert for old backups can still fire.
    if (mayBeStale) notice("this backup may be stale: no node confirmed that it is up to date");
    else await reportToCluster({ index: position.index, bytes }, options);
    const source = { cluster_id: clusterId, node_id: nodeId, ...position, time: new Date(time).toISOString(), version };
    const report = { file, server, ...source, rows, bytes, ...(mayBeStale ? { may_be_stale: true } : {}) };
    return { report, header, mayBeStale };
  } catch (error) {
    await target.discard();
    throw error;
  }
}

/**
 * Downloads the state from a node that is up to date. No node can confirm that without a majority, which is when a
 * backup matters most, so it falls back to one node's local state.
 */
async function downloadState(options: BackupOptions) {
  const client = connect(options);
  const download = (consistency: "linearizable" | "local") => client.download("downloadBackup", { consistency });
  try {
    return { ...(await download("linearizable")), mayBeStale: false };
  } catch (error) {
    if (!(error instanceof FolioError && error.code === "NOT_EXECUTED")) throw error;
    return { ...(await download("local")), mayBeStale: true };
  }
}

/** Reports the backup, so that metrics show its age. The backup is valid even if this fails. */
async function reportToCluster(body: { index: number; bytes: number }, options: BackupOptions): Promise<void> {
  await connect(options)
    // Reporting twice does no harm, so the client may retry this.
    .call("noteBackup", body, { repeatability: "idempotent" })
    .catch((error: Error) => {
      notice(`the backup succeeded, but could not be reported to the cluster: ${error.message}`);
    });
}

/** Writes the chunks to the file and verifies them on the way. @throws SnapshotDamaged */
async function receive(chunks: AsyncIterable<Uint8Array>, file: FileHandle, title: string) {
  const progress = new Progress({ title });
  const verified = await verifyBackup(writeThrough(chunks, file, progress), (rows) => progress.rows(rows));
  progress.done({ isResult: true });
  return verified;
}

async function* writeThrough(
  chunks: AsyncIterable<Uint8Array>,
  file: FileHandle,
  progress: Progress,
): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) {
    await file.writeFile(chunk);
    progress.bytes(chunk.length);
    yield chunk;
  }
}
