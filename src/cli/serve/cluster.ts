import { Command, type HelpConfiguration, InvalidArgumentError, Option } from "commander";
import { askLauncher, type ControlRequest } from "../../../cluster/control.js";
import { LaunchError, NoSuchNode } from "../../../cluster/launch-error.js";
import { NODES_MOVE_BY } from "../../../cluster/ports.js";
import { exitCode } from "../../admin/exit-code.js";
import { CLUSTER_FOLDER } from "../base/local-cluster.js";
import { nodeId } from "../base/option-values.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { adminKey } from "./banner.js";
import { type ClusterOptions, runCluster } from "./run-cluster.js";

const CLUSTER_EXIT_CODES = `
Exit codes:
  0  done; of the cluster itself: stopped by a signal
  1  failed; the message says why
  2  the command or a value is not valid`;

/** The help of subcommands only shows the one option of `folio cluster` that applies to them. */
const SHOWS_DATA_DIR: HelpConfiguration = {
  showGlobalOptions: true,
  visibleGlobalOptions: (command) => command.parent?.options.filter(({ long }) => long === "--data-dir") ?? [],
};

/** `folio cluster`: a whole cluster on this machine, one process per node, until Ctrl-C. */
export function clusterCommand(): Command {
  return new Command("cluster")
    .description("run a local cluster, one process per node, with sample sequences; Ctrl-C stops it")
    .addOption(new Option("--nodes <count>", "how many nodes").choices(["3", "5"]).default(3).argParser(nodeCount))
    .option("--data-dir <folder>", "where the nodes keep their data and logs", CLUSTER_FOLDER)
    .addOption(new Option("--port-offset <number>", "added to every port").default(0).argParser(portOffset))
    .option("--tls", "use TLS between nodes and for clients, with certificates created in --data-dir")
    .addOption(
      new Option("--stores <count>", "also start this many stores, on the ports the old inventory system used")
        .choices(["1", "2", "3", "4"])
        .default(0, "none")
        .argParser(storeCount)
        .conflicts("tls"),
    )
    .option("--no-restart", "don't restart nodes that exit")
    .addHelpText(
      "after",
      "\nNode i serves REST on 8079+i, gRPC on 9089+i and peers on 7069+i, all on 127.0.0.1. Other settings of a node " +
        "\n(LOG_LEVEL, API_KEYS, ELECTION_TIMEOUT_MS, ...) are taken from the environment. The administrator's key is " +
        `${adminKey}.\n\n` +
        "With --stores, stock is on 8081 and its metrics on 9080, stores are on 8083 to 8086 and their pages on 3010 to " +
        `\n3013; the ports of the nodes are ${NODES_MOVE_BY} higher then.\n${CLUSTER_EXIT_CODES}`,
    )
    .addCommand(addCommand())
    .addCommand(removeCommand())
    .allowExcessArguments()
    .action(async (options: ClusterOptions, command: Command) => {
      rejectUnknownCommand(command);
      process.exitCode = await runCluster(options);
    });
}

/** `folio cluster add`: sends a request to the `folio cluster` that runs on the same data folder. */
function addCommand(): Command {
  return new Command("add")
    .description("add a node to the local cluster that runs in --data-dir")
    .configureHelp(SHOWS_DATA_DIR)
    .addHelpText("after", CLUSTER_EXIT_CODES)
    .action(async (_options: object, command: Command) => {
      process.stderr.write("Adding a node; this takes up to two minutes.\n");
      process.exitCode = await sendRequest(command, { kind: "add" });
    });
}

function removeCommand(): Command {
  return new Command("remove")
    .description("stop a node of the local cluster in --data-dir and remove it")
    .argument("<id>", "the node", nodeId)
    .configureHelp(SHOWS_DATA_DIR)
    .addHelpText(
      "after",
      "\nIt runs on where too few of the voters that would be left answer: first start or remove those that do not." +
        `\n${CLUSTER_EXIT_CODES}`,
    )
    .action(async (id: number, _options: object, command: Command) => {
      process.exitCode = await sendRequest(command, { kind: "remove", id });
    });
}

async function sendRequest(command: Command, wanted: ControlRequest): Promise<number> {
  const { dataDir } = command.optsWithGlobals<ClusterOptions>();
  try {
    say(await askLauncher(dataDir, wanted));
    return 0;
  } catch (error) {
    if (!(error instanceof LaunchError)) throw error;
    process.stderr.write(`folio cluster: ${error.message}\n`);
    return error instanceof NoSuchNode ? exitCode.usage : exitCode.unexpected;
  }
}

function nodeCount(text: string): number {
  if (text === "3" || text === "5") return Number(text);
  throw new InvalidArgumentError("It must be 3 or 5.");
}

function storeCount(text: string): number {
  if (/^[1-4]$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be 1 to 4.");
}

function portOffset(text: string): number {
  const offset = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN;
  if (offset <= 50_000) return offset;
  throw new InvalidArgumentError("It must be a whole number from 0 to 50000.");
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
