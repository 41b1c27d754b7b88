import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { Command, Option } from "commander";
import { exitCodeHelp } from "../../admin/exit-code.js";
import { fillStores, isBare } from "../../node/data-dir/fill-stores.js";
import { isBeingFilled } from "../../node/data-dir/markers.js";
import { type RestoreReport, restore } from "../../node/recovery/restore.js";
import { readSnapshotFile } from "../../raft/storage/snapshot/file.js";
import { systemClock, systemRandomness } from "../../raft/system-clock.js";
import { requireEmpty, requireUnused } from "../base/data-dir.js";
import { aboutFile, asCommandFailure } from "../base/file-errors.js";
import { nodeId, safetyDistance } from "../base/option-values.js";
import { choosesOutput, type OutputFormat, writeJson, writeLine } from "../output/output.js";
import { Progress } from "../output/progress.js";
import { writeProperties } from "../output/tables.js";
import { clusterReport, eventsNotice, nextSteps, notice, peerAddress, writeSeries } from "./new-cluster.js";

interface RestoreOptions {
  readonly dataDir: string;
  readonly nodeId: number;
  readonly address: string;
  readonly safetyDistance: number;
  readonly keepKeys?: true;
  readonly output: OutputFormat;
}

/** `folio restore FILE` */
export function restoreCommand(): Command {
  const command = new Command("restore")
    .description("create a new cluster with one node from a backup")
    .argument("<file>", "a file made by folio backup; it is verified first")
    .requiredOption("--data-dir <folder>", "the new node's folder; it must be empty or not exist")
    .requiredOption("--node-id <id>", "of the new node", nodeId)
    .requiredOption("--address <host:port>", "the address of its peer port, as other nodes reach it", peerAddress)
    .addOption(
      new Option(
        "--safety-distance <count>",
        "how many numbers each counter skips: more than were drawn since the backup",
      )
        .argParser(safetyDistance)
        .default(0),
    )
    .option("--keep-keys", "keep the backup's API keys; without it all are revoked");
  return choosesOutput(command)
    .addHelpText("after", HELP)
    .action(async (file: string, options: RestoreOptions) => {
      const report = await run(file, options).catch((error: unknown) => {
        throw asCommandFailure(error);
      });
      if (options.output === "json") writeJson(reportOf(report, options));
      else writeReport(report, options);
    });
}

const HELP = `
The cluster that the backup is of must not be running, or callers must not reach it any more: both would hand out the
same numbers. Its sessions are closed, and its members are not asked. When it fails, the folder is as it was before; when it is
interrupted, nothing starts on what it left, and the next run replaces that.

The backup's API keys are revoked, since keys that were revoked after it was taken would work again. Start the node with
ADMIN_API_KEYS to get in and create new ones. If none was revoked since, --keep-keys saves you that.

Examples:
  $ folio restore folio.backup --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070
  $ folio restore folio.backup --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070 --safety-distance 10000
${exitCodeHelp}`;

async function run(file: string, options: RestoreOptions): Promise<RestoreReport> {
  const { dataDir, nodeId, address, safetyDistance, keepKeys = false } = options;
  await requireFillable(dataDir);
  await requireSound(file);
  // That took a while.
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

/** Empty; or left by a run that was interrupted, and does not run any more. */
async function requireFillable(dataDir: string): Promise<void> {
  if (await isBeingFilled(dataDir)) await requireUnused(dataDir);
  else if (!(await isBare(dataDir))) await requireEmpty(dataDir);
}

async function requireSound(file: string): Promise<void> {
  try {
    for await (const _ of readSnapshotFile(readWithProgress(file, "checking the backup")));
  } catch (error) {
    throw aboutFile(file, error);
  }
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
function warningOf({ backup }: RestoreReport, { safetyDistance }: RestoreOptions): string {
  const both = `Stop the nodes of cluster ${backup.clusterId}, which the backup is of, before you start this one: both would hand out the same numbers.`;
  if (safetyDistance > 0) return both;
  return `${both} Those drawn after ${iso(backup.time)} are not in the backup and come again, since --safety-distance is 0.`;
}

function reportOf(report: RestoreReport, options: RestoreOptions) {
  const { backup, rows, bytes, time } = report;
  const { clusterId, position, nodeId, version } = backup;
  const taken = { cluster_id: clusterId, node_id: nodeId, ...position, version, taken_at: iso(backup.time) };
  return {
    ...clusterReport(report),
    backup: { ...taken, newest_entry_at: iso(time), rows, bytes },
    warning: warningOf(report, options),
  };
}

function iso(time: number): string {
  return new Date(time).toISOString();
}

function writeReport(report: RestoreReport, options: RestoreOptions): void {
  const { backup, warning, series: _, revoked_keys: revoked, members: __, ...cluster } = reportOf(report, options);
  writeLine(`Restored into ${options.dataDir}, as node ${options.nodeId} of a new cluster, what was in the backup:`);
  writeProperties(backup);
  writeLine("The new cluster:");
  writeProperties(cluster);
  writeSeries(clusterReport(report));
  writeLine(`\n${warning}`);
  writeLine(eventsNotice(report));
  if (revoked.length > 0) writeLine(`\n${keysAdvice(revoked)}`);
  writeLine(nextSteps(options));
}

/** How to get in again. */
function keysAdvice(names: readonly string[]): string {
  return `The API keys of ${names.join(", ")} were revoked, since any that were revoked after the backup was taken would work again.
To get in, start the node with ADMIN_API_KEYS=KEY, a key of your choice. Then give each caller a new key:
  folio keys rotate ${names[0]} --api-key KEY`;
}
