import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode, exitCodeHelp } from "../../admin/exit-code.js";
import { makeDirectory } from "../../lib/atomic-file.js";
import { instantText } from "../../lib/time.js";
import { fillStores, isBare } from "../../node/data-dir/fill-stores.js";
import { findReplacedData } from "../../node/data-dir/known-files.js";
import { isBeingRestored } from "../../node/data-dir/markers.js";
import type { RestorePoint } from "../../node/recovery/issued.js";
import { NO_PROPOSAL, type RestoreReport, restore } from "../../node/recovery/restore.js";
import type { SourceOptions } from "../../node/recovery/sources.js";
import { systemClock, systemRandomness } from "../../raft/system-clock.js";
import { requireEmpty, requireUnused } from "../base/data-dir.js";
import { until } from "../base/dates.js";
import { asCommandFailure } from "../base/file-errors.js";
import { nodeId, safetyDistance } from "../base/option-values.js";
import { addOutputOption, type OutputFormat, writeJson, writeLine, writeRecord } from "../output/output.js";
import { writeProperties } from "../output/tables.js";
import { clusterReport, eventsNotice, holdsLevel, nextSteps, notice, peerAddress, writeSeries } from "./new-cluster.js";
import { readReplaced, replaceData } from "./replaced-data.js";
import { describeBackup, inScratchFolder, openSource, type Source } from "./restore-source.js";

/** The node that the restored cluster starts with. */
interface FirstNode {
  readonly dataDir: string;
  readonly nodeId: number;
  readonly address: string;
}

interface RestoreOptions extends Partial<FirstNode>, SourceOptions {
  readonly safetyDistance?: number | "auto";
  readonly replace?: true | readonly string[];
  readonly compareWith?: readonly string[];
  readonly keepKeys?: true;
  readonly dryRun?: true;
  readonly nextSteps: boolean;
  readonly output: OutputFormat;
}

const NODE_FLAGS = { dataDir: "--data-dir <folder>", nodeId: "--node-id <id>", address: "--address <host:port>" };

export function restoreCommand(): Command {
  const command = new Command("restore")
    .description("create a new single-node cluster from an archive or a backup")
    .argument(
      "<source>",
      "an archive (BACKUP_TO), a file from folio backup, or a folder of backups (the newest is used)",
    )
    .option(NODE_FLAGS.dataDir, "the new node's data folder; it must be empty or not exist, unless you add --replace")
    .option(NODE_FLAGS.nodeId, "the new node's id", nodeId)
    .option(NODE_FLAGS.address, "the address that other nodes use to reach the new node's peer port", peerAddress)
    .addOption(
      new Option(
        "--safety-distance <count>",
        "how many numbers each counter skips; pass more than were drawn since the backup, or auto to use the suggested value " +
          "(required for an archive; defaults to 0 for a file)",
      ).argParser((text) => (text === "auto" ? text : safetyDistance(text))),
    )
    .option("--until <time>", "restore the archive up to this time; numbers issued later are skipped", untilTime)
    .option(
      "--cluster <id>",
      "the history to restore, if the archive has several (see folio archive); the others' numbers are skipped",
    )
    .option(
      "--replace [folders...]",
      "move aside any existing data in --data-dir and in the other node folders passed to this option",
    )
    .option(
      "--compare-with <folders...>",
      "data folders of stopped nodes to check; the restore fails if it would reissue numbers found in them",
    )
    .option("--keep-keys", "keep the backup's API keys; by default they are revoked")
    .option("--no-next-steps", "don't print instructions for starting the node")
    .option("--dry-run", "verify and describe the source without restoring it");
  return addOutputOption(command)
    .addHelpText("after", HELP)
    .action(async (text: string, options: RestoreOptions) => {
      const node = options.dryRun ? undefined : requireNode(options, command);
      try {
        const source = await openSource(text, options);
        await (node === undefined ? dryRun(source, options) : run(source, node, options)).finally(() => source.close());
      } catch (error) {
        throw asCommandFailure(error);
      }
    });
}

const HELP = `
Stop the old cluster first, or both would issue the same numbers: its members are not contacted. If the command fails, the
folders are unchanged. If it is interrupted, no node starts a cluster there until you run it again.

--replace first checks that the safety distance covers every number in the data that it replaces. It keeps that data in
before-restore-*. Every restore also skips the numbers in BACKUP_TO, if that is set. A dry run of an archive, and --until, build a trial copy in TMPDIR.

The backup's API keys are revoked, since keys that were revoked after it was taken would work again. Start the node with
ADMIN_API_KEYS and create new ones. If no key has been revoked since, use --keep-keys instead.

Examples:
  $ folio restore s3://backups/folio --dry-run
  $ folio restore s3://backups/folio --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070 --safety-distance auto
  $ folio restore folio.backup --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070 --safety-distance 10000
${exitCodeHelp}`;

function untilTime(text: string): number {
  const time = Date.parse(until(text));
  if (Number.isNaN(time)) throw new InvalidArgumentError("Expected a time such as 2026-12-18T14:30:00Z.");
  return time;
}

/** A dry run needs none of these options, so commander can't require them. */
function requireNode(options: RestoreOptions, command: Command): FirstNode {
  const missing = (name: keyof FirstNode) =>
    command.error(`error: required option '${NODE_FLAGS[name]}' not specified`, {
      code: "commander.missingMandatoryOptionValue",
    });
  const { dataDir = missing("dataDir"), nodeId = missing("nodeId"), address = missing("address") } = options;
  return { dataDir, nodeId, address };
}

/**
 * Restores into a folder that is deleted afterwards, unless checking a file's checksums answers all that was asked.
 * @returns the proposed distance, if there is one
 */
async function dryRun(source: Source, options: RestoreOptions): Promise<number | undefined> {
  const verified = await source.verify();
  const compared = await comparedFolders(options);
  if (verified !== undefined && options.safetyDistance !== "auto" && compared.length === 0) {
    writeRecord(options.output, verified, []);
    return undefined;
  }
  const { safetyDistance } = options;
  const build = await prepare(source, compared, options, typeof safetyDistance === "number" ? safetyDistance : "trial");
  const { file, report } = await inScratchFolder((dataDir) => build({ dataDir, nodeId: 1, address: "localhost:7070" }));
  writeRecord(
    options.output,
    {
      ...describeBackup(file, report.backup),
      ...source.archive,
      newest_entry_at: instantText(report.time),
      numbers_per_second: Number(report.rate.toPrecision(3)),
      proposed_safety_distance: report.proposedDistance ?? null,
    },
    [],
  );
  return report.proposedDistance;
}

async function run(source: Source, node: FirstNode, options: RestoreOptions): Promise<void> {
  if (source.archive !== undefined && options.safetyDistance === undefined) {
    if ((await dryRun(source, options)) === undefined) throw new CommandFailure(exitCode.usage, NO_PROPOSAL);
    const advice = "add --safety-distance auto to accept the suggested value, or pass a number";
    throw new CommandFailure(exitCode.usage, `nothing was changed: ${advice}`);
  }
  const { dataDir } = node;
  const { replace } = options;
  await (replace === undefined ? requireFillable(dataDir) : requireUnused(dataDir));
  await source.verify();
  // Verifying may have taken minutes.
  if (replace === undefined) await requireFillable(dataDir);
  const build = await prepare(source, await comparedFolders(options), options, options.safetyDistance ?? 0);
  if (replace === undefined) return writeResult({ ...(await build(node)), moved: [] }, source, node, options);
  await makeDirectory(dataDir);
  const others = otherFolders(options);
  const { result, moved } = await replaceData([dataDir, ...others], (staging) => build({ ...node, dataDir: staging }));
  writeResult({ ...result, moved }, source, node, options);
}

function otherFolders({ replace, dataDir = "" }: RestoreOptions): readonly string[] {
  if (typeof replace !== "object") return [];
  const folders = new Set(replace.map((folder) => resolve(folder)));
  if (dataDir !== "") folders.delete(resolve(dataDir));
  return [...folders];
}

/** @throws CommandFailure if a folder that was named doesn't exist: a typo must not turn the comparison off */
async function comparedFolders(options: RestoreOptions): Promise<readonly string[]> {
  const isFolder = async (path: string) => (await stat(path).catch(() => undefined))?.isDirectory() === true;
  const { dataDir, replace, compareWith = [] } = options;
  const folders = [...otherFolders(options), ...compareWith];
  for (const folder of folders) {
    if (await isFolder(folder)) continue;
    throw new CommandFailure(exitCode.usage, `nothing was changed: folder ${folder} does not exist`);
  }
  if (dataDir === undefined || !(await isFolder(dataDir))) return folders;
  return replace !== undefined || findReplacedData(dataDir) !== undefined ? [dataDir, ...folders] : folders;
}

/** @returns the restore itself */
async function prepare(
  source: Source,
  compared: readonly string[],
  { keepKeys }: RestoreOptions,
  safetyDistance: number | "auto" | "trial",
) {
  // Loading may take minutes, so a running node is reported first.
  for (const folder of compared) await requireUnused(folder);
  return ({ dataDir, nodeId, address }: FirstNode) =>
    source.load(async ({ parts, log }, file) => {
      const cluster = {
        nodeId,
        address,
        clusterId: systemRandomness.id(),
        now: systemClock.wall(),
        holdsLevel: holdsLevel(),
        readLater: source.later,
        readReplaced: (after: RestorePoint) => readReplaced(compared, dataDir, after),
      };
      const report = await fillStores({ dataDir, nodeId, notice }, (stores) =>
        restore(stores, parts, { ...cluster, log, safetyDistance, keepsKeys: keepKeys === true }),
      );
      return { file, report };
    });
}

/** The folder must be empty, or hold only the leftovers of an interrupted restore. */
async function requireFillable(dataDir: string): Promise<void> {
  if (await isBeingRestored(dataDir)) await requireUnused(dataDir);
  else if (!(await isBare(dataDir))) await requireEmpty(dataDir, ", or add --replace");
}

/** Warns about the remaining ways to issue a number twice. */
function repeatWarning({ backup, knownUntil, safetyDistance }: RestoreReport, isStale: boolean): string {
  const stale = isStale ? " The backup may be stale: its node could not confirm that it was up to date." : "";
  const missing =
    safetyDistance > 0
      ? `and will be issued again if there were more than ${safetyDistance}`
      : "and will be issued again, because --safety-distance is 0";
  // Not the time of the backup itself: a node that was cut off lacks draws from before then.
  return (
    `Stop the nodes of the old cluster ${backup.clusterId} before you start this one: both would issue the same numbers.` +
    `${stale} Numbers drawn after ${instantText(knownUntil)}, its newest entry, are not in the backup ${missing}.`
  );
}

interface Restored {
  readonly file: string;
  readonly report: RestoreReport;
  readonly moved: readonly string[];
}

function writeResult({ file, report, moved }: Restored, { archive }: Source, node: FirstNode, options: RestoreOptions) {
  const { rows, bytes, time } = report;
  const backup = { ...describeBackup(file, report.backup), newest_entry_at: instantText(time), rows, bytes };
  const warning = repeatWarning(report, backup.may_be_stale);
  const cluster = { ...clusterReport(report), safety_distance: report.safetyDistance };
  if (options.output === "json") return writeJson({ ...cluster, backup, archive, moved_aside: moved, warning });
  writeLine(`Restored into ${node.dataDir}, as node ${node.nodeId} of a new cluster, from this backup:`);
  writeProperties({ ...backup, ...archive });
  writeLine("The new cluster:");
  const { series: _, revoked_keys: revoked, members: __, reminder, ...shown } = cluster;
  writeProperties(shown);
  writeSeries(cluster);
  if (moved.length > 0) writeLine(`\nThe old data is in ${moved.join(", ")}. Delete it when you no longer need it.`);
  writeLine(`\n${warning}`);
  if (reminder !== undefined) writeLine(`\n${reminder}`);
  writeLine(eventsNotice(report));
  if (revoked.length > 0) writeLine(`\n${keysAdvice(revoked)}`);
  if (options.nextSteps) writeLine(nextSteps(node));
}

function keysAdvice(names: readonly string[]): string {
  return `The API keys of ${names.join(", ")} were revoked. Otherwise, the restore could reactivate keys that you revoked after taking the backup.
To regain access, choose a new admin key and start the node with ADMIN_API_KEYS=KEY. Then give each caller a new key:
  folio keys rotate ${names[0]} --api-key KEY`;
}
