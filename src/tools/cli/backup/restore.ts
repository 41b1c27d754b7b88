import { InvalidArgumentError, Option } from "@commander-js/extra-typings";
import {
  DistanceNeeded,
  localPorts,
  type Preview,
  previewRestore,
  type Restored,
  restore,
} from "../../../server/public/recovery.js";
import { dayOrTime, localZone, resolveDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { version as entryIndex, nodeId, safetyDistance } from "../base/option-values.js";
import { LOCAL_WRITE } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";
import { addOutputOption, writeJson, writeLine, writeRecord } from "../output/output.js";
import { writeProperties } from "../output/tables.js";
import { idDistanceOption, writeAdvice, writeCluster } from "./new-cluster.js";
import { distanceLine, isForScript } from "./script-lines.js";
import { asFailure, peerAddress, terminal } from "./terminal.js";

function declareRestore() {
  const command = defineCommand("restore", {
    effect: LOCAL_WRITE,
    exitCodes: {
      ...LOCAL_CODES,
      1: "the archive or a data folder is damaged, or could not be read or written",
      2: "invalid command, value or folder, a missing or damaged backup file, or a choice such as --safety-distance is needed",
      4: "the folder is in use or not empty, or this restore isn't safe; the message says why",
    },
  })
    .description("create a new single-node cluster from an archive or a backup")
    .argument(
      "<source>",
      "an archive (BACKUP_TO), a file from folio backup, or a folder of backups (the newest is used)",
    )
    .option(
      "--data-dir <folder>",
      "the new node's data folder; it must be empty or not exist, unless you add --replace",
    )
    .option("--node-id <id>", "the new node's id; with --replace, it defaults to the old one", nodeId)
    .option(
      "--address <host:port>",
      "the address that other nodes use to reach the new node's peer port; with --replace, it defaults to the old one",
      peerAddress,
    )
    .addOption(
      new Option(
        "--safety-distance <count>",
        "how many numbers each counter skips at its next draw, unless finish-restore --complete names its sequence; pass more than were drawn since the backup, or auto to use the suggested value " +
          "(required, except with --dry-run or --drill)",
      ).argParser((text) => (text === "auto" ? text : safetyDistance(text))),
    )
    .addOption(idDistanceOption())
    .option(
      "--until <time>",
      "restore the archive up to this time in the audit trail; numbers issued later are skipped",
      untilTime,
    )
    .addOption(
      new Option("--until-entry <index>", "restore the archive up to and including this log entry")
        .argParser(entryIndex)
        .conflicts("until"),
    )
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
      "data folders of stopped nodes; the restore skips their numbers, and fails if they are further ahead than the safety distance",
    )
    .addOption(
      new Option(
        "--drill",
        "rehearse beside production: print a start command that leaves its archive alone",
      ).conflicts("replace"),
    )
    .option("--keep-keys", "keep the backup's API keys; by default they are revoked")
    .option("--no-next-steps", "don't print instructions for starting the node")
    .option("--dry-run", "verify and describe the source without restoring it");
  return addOutputOption(command).addHelpText("after", HELP);
}

type RestoreOptions = OptionsOf<typeof declareRestore>;

export function restoreCommand() {
  return declareRestore().action(async (source, options) => {
    // `localPorts` gives the recovery code this machine's files and settings. It has nothing to do with network
    // ports.
    const [ports, order] = [localPorts(terminal), { ...options, source }];
    if (options.dryRun) return writePreview(await previewRestore(ports, order).catch(asFailure), options);
    const restored = await restore(ports, order).catch((error: unknown) => {
      // The user must choose a safety distance, and the preview has the figures for that.
      if (error instanceof DistanceNeeded) writePreview(error.preview, options);
      return asFailure(error);
    });
    writeResult(restored, options);
  });
}

const HELP = `
Unless this is a --drill, stop the old cluster first, or both would issue the same numbers. An archive that still grows is rejected. If the command fails, the
folders are unchanged. If it is interrupted, no node starts a cluster there until you run it again.

--replace skips the numbers of the data that it replaces, and rejects a safety distance that is smaller. It keeps that data in
before-restore-*. Every restore also skips the numbers in BACKUP_TO, if that is set. A dry run of an archive, and --until, build a trial copy in TMPDIR.

The backup's API keys are revoked, since keys that were revoked after it was taken would work again. Start the node with
ADMIN_API_KEYS, and create new ones before you run folio finish-restore. If no key has been revoked since, you can use --keep-keys.

Draws are paused afterwards, until you run folio finish-restore. docs/operations/disasters.md has all the steps.

Examples:
  $ folio restore s3://backups/folio --dry-run
  $ folio restore s3://backups/folio --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070 --safety-distance auto
  $ folio restore folio.backup --data-dir ./data/node-1 --node-id 1 --address 10.0.0.1:7070 --safety-distance 10000`;

/**
 * Parses --until. There is no running cluster to ask for the time, so "yesterday" uses this machine's clock and time
 * zone.
 */
function untilTime(text: string): number {
  const { to } = resolveDates({ to: dayOrTime(text) }, { now: Date.now(), timeZone: localZone() });
  const time = Date.parse(to);
  if (Number.isNaN(time)) throw new InvalidArgumentError("Expected a time such as 2026-12-18T14:30:00Z.");
  return time;
}

function writePreview({ facts, advice, warnings }: Preview, { output }: RestoreOptions): void {
  writeRecord(output, facts, []);
  if (output !== "table") return;
  for (const sentence of advice) writeLine(isForScript() ? distanceLine(sentence) : sentence);
  for (const sentence of warnings) writeLine(sentence);
}

function writeResult(restored: Restored, options: RestoreOptions): void {
  const { node, backup, archive, moved, warning, commands } = restored;
  const cluster = { ...restored.cluster, safety_distance: restored.safetyDistance };
  if (options.output === "json") {
    const start = { start_command: commands.start, drill_command: commands.drill };
    writeJson({ ...cluster, backup, archive, moved_aside: moved, warning, ...start });
    return;
  }
  writeLine(`Restored into ${node.dataDir}, as node ${node.nodeId} of a new cluster, from this backup:`);
  writeProperties({ ...backup, ...archive });
  writeLine("The new cluster:");
  writeCluster(cluster);
  if (moved.length > 0) writeLine(`\nThe old data is in ${moved.join(", ")}. Delete it when you no longer need it.`);
  writeLine(`\n${warning}`);
  if (!options.drill) writeAdvice(restored);
  if (options.nextSteps) writeLine(`\n${restored.nextSteps}`);
}
