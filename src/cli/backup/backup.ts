import type { FileHandle } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { Command } from "commander";
import { FolioError } from "../../client/error.js";
import { shareRead } from "../../raft/state-machine/journal.js";
import { readSnapshotFile } from "../../raft/storage/snapshot/file.js";
import { BackupTarget } from "../base/atomic-file.js";
import { type ConnectionOptions, connect, isUnknownCall, talksToServer } from "../base/connection.js";
import { asCommandFailure } from "../base/file-errors.js";
import { count, period } from "../base/option-values.js";
import { endBy, stopSignals } from "../base/signals.js";
import { writeRecord } from "../output/output.js";
import { Progress } from "../output/progress.js";
import { BackupSeries } from "./retention.js";

const PATH = "/cluster/backup";

interface BackupOptions extends ConnectionOptions {
  readonly force?: true;
  /** ms */
  readonly every?: number;
  readonly keep?: number;
}

/** `folio backup FILE` */
export function backupCommand(): Command {
  const command = new Command("backup")
    .description("back up the cluster to a file while it runs (administrators)")
    .argument(
      "<file>",
      "the file to create; it is complete and verified before it gets this name. " +
        "With --every or --keep: a folder for backups named by their time",
    )
    .option("--force", "replace an existing file")
    .option("--every <period>", "keep running and make a backup every period: 30m, 24h, 7d", period)
    .option("--keep <count>", "keep only this many backups in the folder", count);
  return talksToServer(command, [
    'FOLIO_API_KEY="$ADMIN_KEY" folio backup folio-$(date +%F).backup',
    "folio backup /backups/folio.backup --force --server 10.0.0.2:8080",
    "folio backup /backups --every 24h --keep 7",
  ]).action(async (file: string, options: BackupOptions) => {
    const { every, keep } = options;
    if (every !== undefined) await backUpFor(file, every, options);
    else if (keep !== undefined) await backUpInto(file, options);
    else writeRecord(options.output, await backup(file, options).catch(asFailure));
  });
}

function asFailure(error: unknown): never {
  throw asCommandFailure(error);
}

/** One more backup in the folder; older ones go only once it is good. */
async function backUpInto(folder: string, options: BackupOptions): Promise<void> {
  const series = new BackupSeries(folder);
  const { good, stale } = series.pathsAt(Date.now());
  const report = await backup(good, options, stale).catch(asFailure);
  const keep = report["may_be_stale"] === true ? undefined : options.keep;
  const removed = keep === undefined ? [] : await series.keepNewest(keep).catch(asFailure);
  writeRecord(options.output, { ...report, removed: removed.length });
}

/** Until it is stopped. The first one must succeed: what is wrong from the start will not mend itself. */
async function backUpFor(folder: string, everyMs: number, options: BackupOptions): Promise<never> {
  exitOnSignal();
  await backUpInto(folder, options);
  for (let due = performance.now() + everyMs; ; due += everyMs) {
    await pause(Math.max(0, due - performance.now()));
    await backUpInto(folder, options).catch((error: Error) => {
      process.stderr.write(`folio: ${new Date().toISOString()}: no backup: ${error.message}\n`);
    });
  }
}

/** Each backup handles signals while it runs. Without this, a signal arriving just as it finishes would be lost. */
function exitOnSignal(): void {
  const end = (signal: NodeJS.Signals): void => {
    for (const one of stopSignals) process.off(one, end);
    endBy(signal);
  };
  for (const signal of stopSignals) process.on(signal, end);
}

async function backup(
  path: string,
  options: BackupOptions,
  pathIfStale = path,
): Promise<Readonly<Record<string, unknown>>> {
  const target = await BackupTarget.open(path, options.force === true);
  try {
    const { server, chunks, mayBeStale } = await newestState(options);
    const report = await receive(chunks, target.file, `backup from ${server}`);
    const file = mayBeStale ? pathIfStale : path;
    await target.keep(file);
    // An unreported backup leaves the alert for old backups armed.
    if (mayBeStale) process.stderr.write(`folio: this backup may be stale: no node confirmed that it is up to date\n`);
    else await note(report, options);
    return { file, server, ...report, ...(mayBeStale ? { may_be_stale: true } : {}) };
  } catch (error) {
    await target.discard();
    throw error;
  }
}

/** From a node that is up to date. After the loss of a majority there is none, and a backup matters most. */
async function newestState(options: BackupOptions) {
  const client = connect(options);
  const download = (consistency: string) =>
    client.download(PATH, { consistency }).catch((error: unknown) => {
      if (!isUnknownCall(error)) throw error;
      return client.download(PATH);
    });
  try {
    return { ...(await download("linearizable")), mayBeStale: false };
  } catch (error) {
    if (!(error instanceof FolioError && error.code === "NOT_EXECUTED")) throw error;
    return { ...(await download("local")), mayBeStale: true };
  }
}

/** Reports the backup, so that metrics show its age. The backup is valid even if this fails. */
async function note({ index, bytes }: Readonly<Record<string, unknown>>, options: BackupOptions): Promise<void> {
  const call = { method: "POST", path: "/cluster/backups", body: { index, bytes }, repeatability: "read" } as const;
  await connect(options)
    .call(call)
    .catch((error: Error) => {
      process.stderr.write(`folio: the backup is good, but could not be reported to the cluster: ${error.message}\n`);
    });
}

/** Writes every chunk and reads it back part by part: only a whole and sound snapshot comes to its end. */
async function receive(
  chunks: AsyncIterable<Uint8Array>,
  file: FileHandle,
  title: string,
): Promise<Readonly<Record<string, unknown>>> {
  const progress = new Progress({ title });
  let newest = 0;
  let report: Readonly<Record<string, unknown>> = {};
  for await (const part of readSnapshotFile(written(chunks, file, progress))) {
    if (part.kind === "header") {
      newest = part.header.position.index;
      const { clusterId, position, time, nodeId, version } = part.header;
      report = { cluster_id: clusterId, node_id: nodeId, ...position, time: new Date(time).toISOString(), version };
    } else if (part.kind === "rows") {
      progress.rows(part.rows.length);
      progress.reached(shareRead(part.rows.at(-1)?.key ?? "", newest));
    } else report = { ...report, rows: part.rows, bytes: part.bytes };
  }
  progress.done({ isResult: true });
  return report;
}

async function* written(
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
