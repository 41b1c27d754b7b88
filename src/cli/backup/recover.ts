import { Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode, exitCodeHelp } from "../../admin/exit-code.js";
import { planKeeperIn } from "../../node/data-dir/markers.js";
import { openToRecover, runOn } from "../../node/data-dir/stores.js";
import {
  clustersIn,
  type RecoveryReport,
  recoverNewCluster,
  requireMember,
} from "../../node/recovery/force-new-cluster.js";
import { possibleLoss, type Survey, survey } from "../../node/recovery/inspect.js";
import type { RecoveryPlan } from "../../node/recovery/plan.js";
import { savedSuspicion } from "../../raft/replica/health/state-check.js";
import { systemClock, systemRandomness } from "../../raft/system-clock.js";
import { requireStores, requireUnused } from "../base/data-dir.js";
import { asCommandFailure } from "../base/file-errors.js";
import { nodeId, safetyDistance } from "../base/option-values.js";
import { ask } from "../base/prompt.js";
import { addOutputOption, type OutputFormat, writeJson, writeLine } from "../output/output.js";
import { writeProperties } from "../output/tables.js";
import { clusterReport, eventsNotice, holdsLevel, nextSteps, notice, peerAddress, writeSeries } from "./new-cluster.js";
import { readFromBackupTo } from "./restore-source.js";

interface RecoverOptions {
  readonly dataDir: string;
  readonly nodeId: number;
  readonly address?: string;
  readonly safetyDistance: number;
  readonly yes?: true;
  readonly output: OutputFormat;
}

export function recoverCommand(): Command {
  const command = new Command("recover")
    .description("rebuild the cluster from one surviving node after permanently losing the majority")
    .requiredOption("--new-cluster", "confirm that any data held only by the lost nodes will be discarded (required)")
    .requiredOption("--data-dir <folder>", "the surviving node's data folder; the node must be stopped")
    .requiredOption("--node-id <id>", "the surviving node's id", nodeId)
    .option("--address <host:port>", "the node's peer address, if it has changed", peerAddress)
    .addOption(
      new Option(
        "--safety-distance <count>",
        "how many numbers each counter skips, so that numbers in the lost data aren't issued again",
      )
        .argParser(safetyDistance)
        .default(0),
    )
    .option("--yes", "skip the confirmation prompt");
  return addOutputOption(command)
    .addHelpText("after", HELP)
    .action(async (options: RecoverOptions) => {
      const report = await run(options).catch((error: unknown) => {
        throw asCommandFailure(error);
      });
      if (options.output === "json") writeJson(toJson(report));
      else writeReport(report, options);
    });
}

const HELP = `
If a majority can come back, start it instead: nothing is lost. Otherwise run this on each survivor without confirming, and choose
the one with the highest "log ends at entry". If the command fails or is interrupted, no node starts there until you run it again.
It then resumes with the larger of both safety distances. If BACKUP_TO is set, it also skips the numbers in that archive, which it
replays in TMPDIR.

Examples:
  $ folio recover --new-cluster --data-dir ./data/node-1 --node-id 1
  $ folio recover --new-cluster --data-dir ./data/node-1 --node-id 1 --safety-distance 1000 --yes
${exitCodeHelp}`;

async function run(options: RecoverOptions): Promise<RecoveryReport> {
  const { dataDir, nodeId, safetyDistance } = options;
  await requireStores(dataDir);
  await requireUnused(dataDir);
  return runOn(await openToRecover({ dataDir, nodeId, notice }), async (stores) => {
    const keeper = await planKeeperIn(dataDir);
    const known = survey(stores, nodeId);
    // Check this first, so that the operator doesn't confirm a recovery that can't work.
    const { address: own } = requireMember(known);
    writeSurvey(known, possibleLoss(known, savedSuspicion(stores.state)));
    if (keeper.interrupted !== undefined) writeInterrupted(keeper.interrupted, safetyDistance);
    if (options.yes === undefined) await confirm();
    const point = { time: keeper.interrupted?.knownUntil ?? known.newestTime, index: known.logEnd.index };
    const later = await readFromBackupTo({ state: stores.state, clusterIds: clustersIn(stores), point });
    const address = options.address ?? own;
    const clusterId = systemRandomness.id();
    const cluster = { nodeId, address, clusterId, safetyDistance, now: systemClock.wall(), holdsLevel: holdsLevel() };
    return recoverNewCluster(stores, { ...cluster, later }, keeper);
  });
}

/** Written to stderr: it is for the operator's decision, not part of the result. */
function writeSurvey(known: Survey, losses: readonly string[]): void {
  const { nodeId, kind, configuration, term, logEnd, applied, newestTime } = known;
  const lines = [
    `node ${nodeId}, ${kind ?? "not a member"} in cluster ${configuration.clusterId} (members: ${configuration.members.length})`,
    `log ends at entry ${logEnd.index} of term ${logEnd.term}; newest term known: ${term}`,
    `state has applied entry ${applied.index}; newest entry is from ${new Date(newestTime).toISOString()}`,
    "",
    "What may be lost:",
    ...losses.map((loss) => `- ${loss}`),
    "",
  ];
  process.stderr.write(`${lines.join("\n")}\n`);
}

/** Explains what this run takes over from the interrupted one, since its own options may skip too little. */
function writeInterrupted(interrupted: RecoveryPlan, safetyDistance: number): void {
  const { knownUntil } = interrupted;
  const slots = Math.max(safetyDistance, interrupted.safetyDistance);
  notice(
    `resuming an interrupted run: numbers drawn since ${new Date(knownUntil).toISOString()} may be missing from this node's data, and every series ` +
      `skips ${slots} numbers, the larger of that run's safety distance (${interrupted.safetyDistance}) and this run's (${safetyDistance})`,
  );
}

async function confirm(): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new CommandFailure(
      exitCode.usage,
      "nothing was changed: pass --yes to confirm when not running in a terminal",
    );
  }
  if ((await ask('Continue with only this node\'s data? Type "yes": ')) === "yes") return;
  throw new CommandFailure(exitCode.usage, "nothing was changed: not confirmed");
}

function toJson(report: RecoveryReport) {
  const { configuration, logEnd, applied } = report.before;
  const before = { cluster_id: configuration.clusterId, log_end: logEnd.index, applied: applied.index };
  return { ...clusterReport(report), before };
}

function writeReport(report: RecoveryReport, options: RecoverOptions): void {
  const { before: _, series: __, revoked_keys: ___, members, reminder, ...cluster } = toJson(report);
  writeLine(`Node ${options.nodeId} is the only member of a new cluster:`);
  writeProperties(cluster);
  writeSeries(clusterReport(report));
  if (reminder !== undefined) writeLine(`\n${reminder}`);
  const others = report.before.configuration.members.filter(
    ({ id, kind }) => kind === "voter" && id !== options.nodeId,
  );
  writeLine(eventsNotice(report));
  writeLine(nextSteps({ ...options, address: members[0]?.address ?? "", others }));
}
