import { CommanderError, Option } from "@commander-js/extra-typings";
import { localPorts, type Outlook, type Recovered, recover } from "../../../server/public/recovery.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { nodeId, safetyDistance } from "../base/option-values.js";
import { ask } from "../base/prompt.js";
import { LOCAL_WRITE } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";
import { addOutputOption, writeJson, writeLine } from "../output/output.js";
import { idDistanceOption, writeAdvice, writeCluster } from "./new-cluster.js";
import { failureLine, isForScript, surveyLines } from "./script-lines.js";
import { asFailure, notice, peerAddress, terminal } from "./terminal.js";

function declareRecover() {
  const command = defineCommand("recover", {
    effect: LOCAL_WRITE,
    exitCodes: {
      ...LOCAL_CODES,
      1: "the data is damaged, or a file or the archive could not be read or written",
      4: "the folder is in use, is another node's, or can't be recovered safely; the message says why",
    },
  })
    .description("rebuild the cluster from one surviving node after permanently losing the majority")
    .requiredOption("--new-cluster", "confirm that any data held only by the lost nodes will be discarded (required)")
    .requiredOption("--data-dir <folder>", "the surviving node's data folder; the node must be stopped")
    .requiredOption("--node-id <id>", "the surviving node's id", nodeId)
    .option("--address <host:port>", "the node's peer address, if it has changed", peerAddress)
    .addOption(
      new Option(
        "--safety-distance <count>",
        "how many numbers each counter skips at its next draw, unless finish-restore --complete names its sequence; pass more than may be lost (required)",
      ).argParser(safetyDistance),
    )
    .addOption(idDistanceOption())
    .option("--no-next-steps", "don't print instructions for starting the node")
    .option("-y, --yes", "skip the confirmation prompt");
  return addOutputOption(command).addHelpText("after", HELP);
}

type RecoverOptions = OptionsOf<typeof declareRecover>;

export function recoverCommand() {
  return declareRecover().action(async (options) => {
    // `localPorts` gives the recovery code this machine's files. The callback runs before anything is changed, with
    // the `outlook`: what this node has, and what may be lost.
    // Without a distance, it only gets as far as the callback, because the outlook helps to choose one.
    const request = { ...options, safetyDistance: options.safetyDistance ?? 0 };
    const recovered = await recover(localPorts(terminal), request, async (outlook) => {
      if (isForScript()) process.stderr.write(`${surveyLines(outlook).join("\n")}\n`);
      writeOutlook(outlook);
      await confirm(options);
    }).catch((error: unknown) => {
      if (isForScript() && !(error instanceof CommanderError)) process.stderr.write(`${failureLine(error)}\n`);
      return asFailure(error);
    });
    const { cluster, before } = recovered;
    if (options.output === "json") writeJson({ ...cluster, before, start_command: recovered.commands.start });
    else writeReport(recovered, options);
  });
}

const HELP = `
If a majority can come back, start it instead: nothing is lost. Otherwise run this on each survivor without --safety-distance, and choose
the one with the highest "log ends at entry". If the command fails or is interrupted, no node starts there until you run it again.
It then resumes with the larger of both safety distances. If BACKUP_TO is set, it says whether a restore would lose less. It also
skips the numbers in that archive, which it replays in TMPDIR.

Draws are paused afterwards, until you run folio finish-restore. docs/operations/disasters.md has all the steps.

Examples:
  $ folio recover --new-cluster --data-dir ./data/node-1 --node-id 1 --safety-distance 1000
  $ folio recover --new-cluster --data-dir ./data/node-1 --node-id 1 --safety-distance 1000 --yes`;

/** Written to stderr: it is for the operator's decision, not part of the result. */
function writeOutlook({ facts, losses, alternative, resumption }: Outlook): void {
  const lines = [...facts, "", "What may be lost:", ...losses.map((loss) => `- ${loss}`), ""];
  if (alternative !== undefined) lines.push(alternative, "");
  process.stderr.write(`${lines.join("\n")}\n`);
  if (resumption !== undefined) notice(resumption);
}

async function confirm({ safetyDistance, yes }: RecoverOptions): Promise<void> {
  if (yes && safetyDistance !== undefined) return;
  // A script asks the operator itself. This error sets the exit code and prints nothing.
  if (isForScript()) throw new CommanderError(exitCode.usage, "folio.unconfirmed", "not confirmed");
  const missing = [
    !yes && !process.stdin.isTTY && "pass --yes to confirm when not running in a terminal",
    safetyDistance === undefined && "add --safety-distance with more than any sequence may have lost",
  ].filter(Boolean);
  if (missing.length > 0) throw new CommandFailure(exitCode.usage, `nothing was changed: ${missing.join(", and ")}`);
  if ((await ask('Continue with only this node\'s data? Type "yes": ')) === "yes") return;
  throw new CommandFailure(exitCode.usage, "nothing was changed: not confirmed");
}

function writeReport(recovered: Recovered, options: RecoverOptions): void {
  writeLine(`Node ${options.nodeId} is the only member of a new cluster:`);
  writeCluster(recovered.cluster);
  writeAdvice(recovered);
  if (options.nextSteps) writeLine(`\n${recovered.nextSteps}`);
}
