import { Option } from "@commander-js/extra-typings";
import { parseAddresses } from "../../../server/public/basics.js";
import { type RepairReport, type RepairRequest, repair, roomWarning } from "../../../server/public/recovery.js";
import { defineCommand } from "../base/define-command.js";
import { milliseconds, nodeId } from "../base/option-values.js";
import { REPEATABLE_WRITE } from "../effects.js";
import { LOCAL_CODES, WRITE_CODES } from "../exit-codes.js";
import { addOutputOption, writeJson, writeLine } from "../output/output.js";
import { asFailure, notice, peerAddress } from "./terminal.js";

const DEADLINE_MS = 15_000;

export function repairCommand() {
  const command = defineCommand("repair", {
    effect: REPEATABLE_WRITE,
    exitCodes: {
      ...LOCAL_CODES,
      4: "the folder is in use or another node's, the node is still running or isn't a member, or the cluster rejected the removal",
      6: "no leader could be reached; safe to retry",
      7: WRITE_CODES[7],
    },
  })
    .description("replace a node's damaged or lost data")
    .requiredOption(
      "--rejoin",
      "remove the node from the cluster and move its data aside so that it can rejoin (required)",
    )
    .requiredOption("--data-dir <folder>", "the node's data folder; the node must be stopped")
    .requiredOption("--node-id <id>", "the node's id", nodeId)
    .requiredOption(
      "--join <addresses>",
      "the peer addresses of other members, as a comma-separated list of host:port",
      addresses,
    )
    .addOption(
      new Option(
        "--peer-tls-dir <folder>",
        "the folder that contains the node's certificate, if the nodes use TLS",
      ).env("PEER_TLS_DIR"),
    )
    .option("--deadline <ms>", "how long to wait for the cluster to remove the node", milliseconds, DEADLINE_MS);
  return addOutputOption(command)
    .addHelpText("after", HELP)
    .action(async (options) => {
      const { report, nextSteps } = await repair(options).catch(asFailure);
      const warning = report.set_aside === null ? undefined : await roomWarning(report.set_aside);
      if (warning !== undefined) notice(warning);
      if (options.output === "json") return writeJson(report);
      writeReport(report, options);
      writeLine(nextSteps);
    });
}

const HELP = `
To remove the node, the cluster needs a majority of all voters to be up, not counting this one. Nothing is deleted. If the command is
interrupted, run it again. Without a majority, recover from a surviving node (folio recover --new-cluster) or a backup (folio restore).
A single-node cluster can only be restored from a backup.

Example:
  $ folio repair --rejoin --data-dir ./data/node-3 --node-id 3 --join 10.0.0.1:7070,10.0.0.2:7070`;

function addresses(text: string): readonly string[] {
  for (const part of text.split(",")) peerAddress(part.trim());
  return parseAddresses("JOIN", text);
}

function writeReport(report: RepairReport, { nodeId, dataDir }: RepairRequest): void {
  writeLine(
    `Node ${nodeId} ${report.seat === "freed" ? "was removed from the cluster" : "had already been removed from the cluster"}.`,
  );
  if (report.set_aside === null) writeLine(`There was nothing in ${dataDir} to set aside.`);
  else writeLine(`The data was moved to ${report.set_aside}; delete it when you no longer need it.`);
}
