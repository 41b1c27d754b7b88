import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { Command, Option } from "commander";
import { exitCodeHelp } from "../../admin/exit-code.js";
import { invariant } from "../../lib/assert.js";
import { fillStores, isBare } from "../../node/data-dir/fill-stores.js";
import { isBeingFilled } from "../../node/data-dir/markers.js";
import { type RestoreReport, restore } from "../../node/recovery/restore.js";
import { readSnapshotFile } from "../../raft/storage/snapshot/file.js";
import type { SnapshotHeader } from "../../raft/storage/snapshot/header.js";
import { systemClock, systemRandomness } from "../../raft/system-clock.js";
import { requireEmpty, requireUnused } from "../base/data-dir.js";
import { asCommandFailure, explainFileError } from "../base/file-errors.js";
import { nodeId, safetyDistance } from "../base/option-values.js";
import { addOutputOption, type OutputFormat, writeJson, writeLine, writeRecord } from "../output/output.js";
import { Progress } from "../output/progress.js";
import { writeProperties } from "../output/tables.js";
import { mayBeStale, newestBackup } from "./backup-folder.js";
import { clusterReport, eventsNotice, nextSteps, notice, peerAddress, writeSeries } from "./new-cluster.js";

interface RestoreOptions {
  readonly dataDir: string;
  readonly nodeId: number;
  readonly address: string;
  readonly safetyDistance: number;
  readonly keepKeys?: true;
  readonly dryRun?: true;
  readonly output: OutputFormat;
}

export function restoreCommand(): Command {
  const command = new Command("restore")
    .description("create a new cluster with one node from a backup")
    .argument("<file>", "a file made by folio backup, or a folder of them for the newest; it is verified first")
    .requiredOption("--data-dir <folder>", "the new node's folder; it must be empty or not exist")
    .requiredOption("--node-id <id>", "the new node's id", nodeId)
    .requiredOption("--address <host:port>", "the address of its peer port, as other nodes reach it", peerAddress)
    .addOption(
      new Option(
        "--safety-distance <count>",
        "how many numbers each counter skips: more than were drawn since the backup",
      )
        .argParser(safetyDistance)
        .default(0),
    )
    .option("--keep-keys", "keep the backup's API keys; without it all are revoked")
    .option("--dry-run", "only verify the backup and describe it");
  return addOutputOption(command)
    .addHelpText("after", HELP)
    .action((source: string, options: RestoreOptions) =>
      run(source, options).catch((error: unknown) => {
        throw asCommandFailure(error);
      }),
    );
}

async function run(source: string, options: RestoreOptions): Promise<void> {
  const isFolder = (await stat(source).catch(() => undefined))?.isDirectory() === true;
  const file = isFolder ? await newestBackup(source) : source;
  if (options.dryRun) return writeRecord(options.output, describeBackup(file, await verify(file)));
  const report = await restoreFile(file, options);
  if (options.output === "json") writeJson(formatReport(file, report, options));
  else writeReport(file, report, options);
}

const HELP = `
Stop the old cluster first, or both would issue the same numbers: its members are not contacted. If the command fails, the
folder is unchanged. If it is interrupted, no node starts there until you run it again.

The backup's API keys are revoked, since keys that were revoked after it was taken would work again. Start the node with
ADMIN_API_KEYS to get in and create new ones. If none was revoked since, --keep-keys saves you that.

Examples:
  $ folio restore folio.backup --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070
  $ folio restore /backups --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070 --safety-distance 10000
${exitCodeHelp}`;

async function restoreFile(file: string, options: RestoreOptions): Promise<RestoreReport> {
  const { dataDir, nodeId, address, safetyDistance, keepKeys = false } = options;
  await requireFillable(dataDir);
  await verify(file);
  // Verifying may have taken minutes.
  await requireFillable(dataDir);
  return fillStores({ dataDir, nodeId, notice }, (stores) =>
    restore(stores, readSnapshotFile(readWithProgress(file, "writing the new node's data")), {
      nodeId,
      address,
      clusterId: systemRandomness.id(),
      safetyDistance,
      now: systemClock.wall(),
      keepsKeys: keepKeys,
    }),
  );
}

/** The folder must be empty, or hold only the leftovers of an interrupted restore. */
async function requireFillable(dataDir: string): Promise<void> {
  if (await isBeingFilled(dataDir)) await requireUnused(dataDir);
  else if (!(await isBare(dataDir))) await requireEmpty(dataDir);
}

/** Reads the whole file. @throws CommandFailure if it is missing or damaged */
async function verify(file: string): Promise<SnapshotHeader> {
  let header: SnapshotHeader | undefined;
  try {
    for await (const part of readSnapshotFile(readWithProgress(file, "checking the backup"))) {
      if (part.kind === "header") header = part.header;
    }
  } catch (error) {
    throw explainFileError(file, error);
  }
  invariant(header !== undefined, "a snapshot begins with its header");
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

/** Warns about the remaining ways to issue a number twice. */
function repeatWarning({ backup, time }: RestoreReport, isStale: boolean, { safetyDistance }: RestoreOptions): string {
  const stale = isStale ? " The backup may be stale: its node could not confirm that it was up to date." : "";
  const missing =
    safetyDistance > 0
      ? `and are issued again if there were more than ${safetyDistance}`
      : "and are issued again, since --safety-distance is 0";
  // Not the time of the backup itself: a node that was cut off lacks draws from before then.
  return (
    `Stop the nodes of the old cluster ${backup.clusterId} before you start this one: both would issue the same numbers.` +
    `${stale} Numbers drawn after ${iso(time)}, its newest entry, are not in the backup ${missing}.`
  );
}

function describeBackup(file: string, header: SnapshotHeader) {
  const { clusterId, position, nodeId, version, time } = header;
  const source = { cluster_id: clusterId, node_id: nodeId, ...position, version, taken_at: iso(time) };
  return { file, ...source, may_be_stale: mayBeStale({ path: file, header }) };
}

function formatReport(file: string, report: RestoreReport, options: RestoreOptions) {
  const { rows, bytes, time } = report;
  const backup = { ...describeBackup(file, report.backup), newest_entry_at: iso(time), rows, bytes };
  return { ...clusterReport(report), backup, warning: repeatWarning(report, backup.may_be_stale, options) };
}

function iso(time: number): string {
  return new Date(time).toISOString();
}

function writeReport(file: string, report: RestoreReport, options: RestoreOptions): void {
  const {
    backup,
    warning,
    series: _,
    revoked_keys: revoked,
    members: __,
    ...cluster
  } = formatReport(file, report, options);
  writeLine(`Restored into ${options.dataDir}, as node ${options.nodeId} of a new cluster, from this backup:`);
  writeProperties(backup);
  writeLine("The new cluster:");
  writeProperties(cluster);
  writeSeries(clusterReport(report));
  writeLine(`\n${warning}`);
  writeLine(eventsNotice(report));
  if (revoked.length > 0) writeLine(`\n${keysAdvice(revoked)}`);
  writeLine(nextSteps(options));
}

function keysAdvice(names: readonly string[]): string {
  return `The API keys of ${names.join(", ")} were revoked, since any that were revoked after the backup was taken would work again.
To get in, start the node with ADMIN_API_KEYS=KEY, a key of your choice. Then give each caller a new key:
  folio keys rotate ${names[0]} --api-key KEY`;
}
