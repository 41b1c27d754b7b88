import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import {
  type CommandUnknownOpts,
  type HelpConfiguration,
  InvalidArgumentError,
  Option,
} from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { FolioRestClient } from "../../../client/rest/client.js";
import { FolderFailure } from "../../../lib/atomic-file.js";
import { LineOutput, lineDescriptor } from "../../../lib/line-output.js";
import { ConfigError, DEMO_ADMIN_KEY } from "../../../server/public/basics.js";
import { LOCAL_ZONE, nodeEnvironment, variableNames, variableNotices } from "../../../server/public/settings.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { byName } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { nodeId } from "../base/option-values.js";
import { PROGRAM_NAME, shellPath, shellQuote } from "../base/program-name.js";
import { stopSignals } from "../base/signals.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { LOCAL_WRITE } from "../effects.js";
import { LOCAL_CODES } from "../exit-codes.js";
import { type AdminKeys, readAdminKeys } from "./admin-keys.js";
import {
  askLauncher,
  CLUSTER_FOLDER,
  type ControlRequest,
  ControlServer,
  type Members,
  saveMembers,
  saveOrCheckLayout,
} from "./control.js";
import { LaunchError, NoSuchNode, PortTaken } from "./errors.js";
import { LocalCluster } from "./launcher.js";
import { describeExitCause, type NodeExit } from "./node-process.js";
import {
  inventoryPorts,
  localPorts,
  NODES_MOVE_BY,
  requireFreePort,
  SERVICE_PORTS,
  ServicePorts,
  storePorts,
  whyPortIsBlocked,
} from "./ports.js";
import type { Absence } from "./readiness.js";
import { LocalStores } from "./stores.js";
import { Supervisor } from "./supervisor.js";

interface Layout {
  readonly dataDir: string;
  readonly stores: number;
  readonly stockOffset: number;
}

interface BannerInfo {
  readonly serving: readonly number[];
  readonly timeZone: string;
  /** The folder with ca.crt; undefined without TLS. */
  readonly certs: string | undefined;
  readonly services: ServicePorts;
  readonly admins: AdminKeys;
}

function formatNodeCount(nodes: number): string {
  return nodes === 1 ? "1 node" : `${nodes} nodes`;
}

function row(cluster: LocalCluster, id: number): string {
  return `  node ${id}   REST ${cluster.rest(id)}   gRPC ${cluster.grpc(id)}   log ${cluster.logPath(id)}`;
}

function stockRows({ stores, stockOffset }: Layout, adminKey: string): string {
  if (stores === 0) return "";
  const at = (port: number) => `http://127.0.0.1:${port}`;
  const { stock, metrics } = inventoryPorts(stockOffset);
  const rows = Array.from({ length: stores }, (_, index) => {
    const { store, page } = storePorts(index + 1, stockOffset);
    return `  store s${index + 1}            ${at(page)}/   API ${at(store)}/v1/store/\n`;
  });
  return `
  Stock               ${at(stock)}/v1/inventory   metrics ${at(metrics)}/metrics
${rows.join("")}  Sample products     ${PROGRAM_NAME} stock import --samples --server ${at(stock)} --api-key ${adminKey}
`;
}

/** The text that `folio cluster` prints once it is ready. */
function banner(cluster: LocalCluster, info: BannerInfo, options: Layout): string {
  const { serving, timeZone, certs, services, admins } = info;
  const { dataDir } = options;
  const rows = serving.map((id) => row(cluster, id) + services.description(id));
  const [first, second = first] = serving.map((id) => cluster.rest(id));
  const members = cluster.ids.length;
  const ca = certs === undefined ? undefined : shellPath(`${certs}/ca.crt`);
  const [curl, trust] = ca === undefined ? ["curl", ""] : [`curl --cacert ${ca}`, ` --ca ${ca}`];
  const json = `-H ${shellQuote("Content-Type: application/json")} -d`;
  const canFailOver = serving.length >= 3 && !/false|0/i.test(process.env["DEMO_ENABLED"] ?? "");
  const isDemoKey = admins.secret === DEMO_ADMIN_KEY;
  const signIn = isDemoKey ? `?key=${DEMO_ADMIN_KEY}` : "";
  const demo = `\nKill the leader and watch the numbers continue:\n  ${first}/console/#/dashboard${signIn}\n`;
  return `
Folio is up: ${serving.length < members ? `${serving.length} of ` : ""}${formatNodeCount(members)}, one cluster. Ctrl-C stops it. Your data is kept in ${dataDir}.

  Console             ${first}/console/

${rows.join("\n")}
${stockRows(options, isDemoKey ? DEMO_ADMIN_KEY : "YOUR_KEY")}
  API documentation   ${first}/swagger
  Keys                draws need ${nodeEnvironment(process.env)["API_KEYS"] ? "a key from API_KEYS" : "no key"}; ${admins.description}
  Reachable from      this machine only; to allow others, see docs/security.md
  Time zone           ${timeZone}

Try:
  ${curl} -X POST ${first}/api/v1/next ${json} ${shellQuote('{"prefix":"INV","document_ref":"0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10"}')}
  ${curl} -X POST ${second}/api/v1/batch ${json} ${shellQuote('{"prefix":"INV","count":3}')}
  ${PROGRAM_NAME} members --server ${first}${trust}
  ${PROGRAM_NAME} cluster add --data-dir ${shellPath(dataDir)}
${canFailOver ? demo : ""}`;
}

/** The help of subcommands only shows the one option of `folio cluster` that applies to them. */
const SHOWS_DATA_DIR: HelpConfiguration = {
  showGlobalOptions: true,
  visibleGlobalOptions: (command) => command.parent?.options.filter(({ long }) => long === "--data-dir") ?? [],
};

const LAUNCHER_CODES = { 0: LOCAL_CODES[0], 1: "failed; the message says why", 2: "invalid command or value" };

function declareCluster() {
  return defineCommand("cluster", {
    effect: LOCAL_WRITE,
    exitCodes: {
      ...LAUNCHER_CODES,
      0: "the cluster was stopped by a signal",
      2: "invalid command, value or data folder",
    },
  })
    .description("run a local cluster, one process per node, with sample sequences; Ctrl-C stops it")
    .addOption(new Option("--nodes <count>", "how many nodes").choices(["3", "5"]).default(3).argParser(nodeCount))
    .option("--data-dir <folder>", "where the nodes keep their data and logs", CLUSTER_FOLDER)
    .addOption(new Option("--port-offset <number>", "an offset to add to every port").default(0).argParser(portOffset))
    .option("--tls", "use TLS between nodes and for clients, with certificates created in --data-dir")
    .addOption(
      new Option(
        "--stores <count>",
        "also start this many shop stores, on the ports that the old inventory system used",
      )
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
        `${DEMO_ADMIN_KEY},\nunless you set your own in ADMIN_API_KEYS.\n\n` +
        "With --stores, stock is on 8081 and its metrics on 9080, stores are on 8083 to 8086 and their pages on 3010 to " +
        `\n3013; the node ports then move up by ${NODES_MOVE_BY}.`,
    )
    .addCommand(addCommand())
    .addCommand(removeCommand())
    .allowExcessArguments();
}

export type ClusterOptions = OptionsOf<typeof declareCluster>;

/** `folio cluster`: a whole cluster on this machine, one process per node, until Ctrl-C. */
export function clusterCommand() {
  return declareCluster().action(async (options, command) => {
    rejectUnknownCommand(command);
    process.exitCode = await runCluster(options);
  });
}

/** `folio cluster add`: sends a request to the `folio cluster` that runs on the same data folder. */
function addCommand() {
  return defineCommand("add", { effect: LOCAL_WRITE, exitCodes: LAUNCHER_CODES })
    .description("add a node to the local cluster running in --data-dir")
    .configureHelp(SHOWS_DATA_DIR)
    .action(async (_options, command) => {
      process.stderr.write("Adding a node; this takes up to two minutes.\n");
      process.exitCode = await sendRequest(command, { kind: "add" });
    });
}

function removeCommand() {
  return defineCommand("remove", {
    effect: LOCAL_WRITE,
    exitCodes: { ...LAUNCHER_CODES, 2: "invalid command or value, or no such node" },
  })
    .description("stop a node and remove it from the local cluster running in --data-dir")
    .argument("<id>", "the node", nodeId)
    .configureHelp(SHOWS_DATA_DIR)
    .addHelpText(
      "after",
      "\nThe node is not removed if too few of the remaining voters are reachable. Start or remove the unreachable ones first.",
    )
    .action(async (id, _options, command) => {
      process.exitCode = await sendRequest(command, { kind: "remove", id });
    });
}

async function sendRequest(command: CommandUnknownOpts, request: ControlRequest): Promise<number> {
  const { dataDir } = command.optsWithGlobals() as ClusterOptions;
  try {
    say(await askLauncher(dataDir, request));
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

/** Store i uses the ports of node STORE_NODES + i. A local cluster never has this many nodes, so they can't collide. */
const STORE_NODES = 50;

/** With --tls, nodes 1 to 20 get a certificate at the start, so that nodes added later have one. */
const NODES_CERTIFIED = 20;
/** The sample sequences. The package's root is three folders above dist/bin/folio. */
const samples = fileURLToPath(new URL("../../../cluster/sequences.yaml", import.meta.resolve("#folio")));
/** Variables that the launcher sets for each node. All others are passed on from this command's environment. */
// biome-ignore format: several to a line
const launcherVariables: readonly string[] = [
  "NODE_ID", "HOST", "ADVERTISE_ADDRESS", "PORT", "GRPC_PORT", "PEER_PORT", "PEERS", "JOIN", "VOTER", "LEAVE",
  "OTHER_PEERS", "DATA_DIR", "ADMIN_API_KEYS", "PEER_TLS_DIR", "TLS_DIR",
  "STORE_ID", "STORE_PORT", "STORE_PAGE_PORT", ...SERVICE_PORTS,
];

function nodeSettings(): NodeJS.ProcessEnv {
  const names = variableNames.filter((name) => !launcherVariables.includes(name) && process.env[name] !== undefined);
  return {
    LOG_LEVEL: "info",
    DEMO_ENABLED: "true",
    ORDERS_ENABLED: "true",
    SEQUENCES_FILE: samples,
    ...Object.fromEntries(names.map((name) => [name, process.env[name]])),
    TIME_ZONE: nodeEnvironment(process.env)["TIME_ZONE"] || LOCAL_ZONE,
  };
}

/** Resolves with the exit code once the cluster has stopped. */
async function runCluster(chosen: ClusterOptions): Promise<number> {
  // With --stores, the stock service needs port 8081, which is also node 2's. So the nodes move to higher ports.
  const stockOffset = chosen.portOffset;
  const options = { ...chosen, stockOffset, portOffset: stockOffset + (chosen.stores > 0 ? NODES_MOVE_BY : 0) };
  // Check this before the folder records the offset, which can't be changed afterwards.
  const blocked = whyPortIsBlocked(httpPorts(options));
  if (blocked !== undefined) {
    process.stderr.write(`folio cluster: ${blocked}: choose another --port-offset\n`);
    return exitCode.usage;
  }
  try {
    const admins = readAdminKeys(nodeEnvironment(process.env));
    const members = await saveOrCheckLayout(options.dataDir, options);
    const certificates = options.tls === true ? await createCertificates(options.dataDir) : undefined;
    return await new ClusterRun({ ...options, admins }, members, certificates).untilStopped();
  } catch (error) {
    const isUsage = error instanceof FolderFailure || error instanceof ConfigError;
    if (!(error instanceof LaunchError || error instanceof FolioError || isUsage)) throw error;
    const hint = error instanceof PortTaken ? portAdvice(chosen) : "";
    process.stderr.write(`folio cluster: ${error.message}${hint}\n`);
    return isUsage ? exitCode.usage : exitCode.unexpected;
  }
}

/** The ports that the launcher, the commands or a browser call. */
function httpPorts({ nodes, stores, portOffset, stockOffset }: Omit<ResolvedOptions, "admins">): readonly number[] {
  const ofNodes = Array.from({ length: nodes }, (_, place) => localPorts(place + 1, portOffset).rest);
  const ofStores = Array.from({ length: stores }, (_, place) => [
    localPorts(STORE_NODES + place + 1, portOffset).rest,
    ...Object.values(storePorts(place + 1, stockOffset)),
  ]);
  return [...ofNodes, ...ofStores.flat(), ...(stores > 0 ? [inventoryPorts(stockOffset).stock] : [])];
}

/** Advice for a port that is in use, usually by a cluster that was started earlier. */
function portAdvice({ portOffset, stores }: ClusterOptions): string {
  const { rest } = localPorts(1, stores > 0 ? portOffset + NODES_MOVE_BY : portOffset);
  // The running cluster may have stores, and so have moved its nodes up.
  const offset = portOffset + 2 * NODES_MOVE_BY;
  const other = `${stores > 0 ? `--stores ${stores} ` : ""}--port-offset ${offset} --data-dir ./data/other`;
  return `.
If a Folio cluster is already running there, use it: ${PROGRAM_NAME} members --server 127.0.0.1:${rest}
To start a second cluster: ${PROGRAM_NAME} cluster ${other}`;
}

interface Certificates {
  readonly folder: string;
  /** In PEM. */
  readonly ca: string;
}

/** Creates new certificates at each start, for nodes 1 to NODES_CERTIFIED. */
async function createCertificates(dataDir: string): Promise<Certificates> {
  const folder = resolve(dataDir, "certs");
  const nodes = Array.from({ length: NODES_CERTIFIED }, (_, index) => ({
    id: index + 1,
    hosts: ["localhost", "127.0.0.1", "::1"],
  }));
  const { issueCertificates } = await import("../../../lib/tls/issue-certificates.js");
  await issueCertificates(folder, { nodes, days: 365, now: Date.now() });
  return { folder, ca: await readFile(join(folder, "ca.crt"), "utf8") };
}

/** Here `portOffset` applies to the nodes, and `stockOffset` to stock and stores. */
interface ResolvedOptions extends ClusterOptions {
  readonly stockOffset: number;
  readonly admins: AdminKeys;
}

/** One run of a local cluster, from starting the nodes until a signal stops them. */
class ClusterRun {
  readonly #options: ResolvedOptions;
  readonly #certificates: Certificates | undefined;
  readonly #cluster: LocalCluster;
  readonly #supervisor: Supervisor;
  readonly #stores: LocalStores | undefined;
  readonly #services: ServicePorts;
  readonly #control: ControlServer;
  /** A slow or closed stdout must not block or stop the cluster. */
  readonly #output = new LineOutput(lineDescriptor(process.stdout), (dropped) =>
    this.#say(`(${dropped} messages were dropped.)`),
  );
  #phase: "starting" | "serving" | "stopping" = "starting";
  readonly #endedEarly: NodeExit[] = [];
  /** Settles `#stopped`. */
  #finish: (outcome: Promise<void>) => void = () => undefined;
  /** Resolves when the nodes have stopped after a signal; rejects when they have all ended by themselves. */
  readonly #stopped: Promise<void>;

  /** @param certificates undefined without TLS */
  constructor(options: ResolvedOptions, members: Members, certificates: Certificates | undefined) {
    this.#options = options;
    this.#certificates = certificates;
    this.#control = new ControlServer(
      options.dataDir,
      (request) => this.#changeMembers(request),
      certificates && join(certificates.folder, "ca.crt"),
    );
    this.#stopped = new Promise((resolve) => {
      this.#finish = resolve;
    });
    this.#services = new ServicePorts(givenPorts(options), options.stockOffset);
    this.#cluster = new LocalCluster({
      nodes: options.nodes,
      members,
      onMembers: (changed) => saveMembers(options.dataDir, options, changed),
      dataDir: options.dataDir,
      ports: (id) => localPorts(id, options.portOffset),
      env: (id) => ({
        ...nodeSettings(),
        ...options.admins.variables,
        ...tlsVariables(id, certificates),
        ...this.#services.variables(id),
        ...stockVariables(id, options),
      }),
      ...(certificates === undefined ? {} : { ca: certificates.ca }),
      onLeftOut: (id) => this.#say(formerMemberNotice(id, options.dataDir)),
      onWaiting: (id, why) => this.#say(`Waiting for node ${id}: ${why}`),
      onUnexpectedExit: (exit) => this.#nodeEnded(exit),
    });
    this.#supervisor = new Supervisor({
      restart: (id) => this.#cluster.restart(id),
      isMissing: (id) => this.#cluster.ids.includes(id) && this.#cluster.pid(id) === undefined,
      onRestart: (id, how) => this.#say(`Node ${id} ${how}. Restarting it; the other nodes keep serving.`),
      onRecovered: (id) => this.#say(`Node ${id} is serving again.`),
      onGivenUp: (id, how, starts) => this.#reportGivenUp(id, how, starts),
      ...(options.restart ? {} : { pausesMs: [] }),
    });
    this.#stores = options.stores === 0 ? undefined : this.#localStores(options);
  }

  #localStores({ stores: count, dataDir, portOffset, stockOffset, restart: restarts }: ResolvedOptions): LocalStores {
    return new LocalStores({
      count,
      dataDir,
      restarts,
      ports: (index) => ({ ...localPorts(STORE_NODES + index, portOffset), ...storePorts(index, stockOffset) }),
      env: { ...nodeSettings(), ...this.#options.admins.variables },
      contacts: () => this.#cluster.ids.map((id) => `127.0.0.1:${localPorts(id, portOffset).peer}`),
      say: (text) => this.#say(text),
    });
  }

  async untilStopped(): Promise<number> {
    process.once("exit", () => this.#output.flushSync());
    for (const signal of stopSignals) process.on(signal, () => this.#onSignal());
    try {
      for (const { message } of variableNotices(nodeEnvironment(process.env))) this.#say(message);
      for (const notice of this.#options.admins.notices) this.#say(notice);
      this.#say(`Starting ${formatNodeCount(this.#cluster.ids.length)}, data in ${this.#options.dataDir} ...`);
      await Promise.race([this.#serve(), this.#stopped]);
      await this.#stopped;
      this.#say("Stopped. Your data is kept.");
      return 0;
    } catch (error) {
      this.#supervisor.stop();
      await this.#stopAll();
      if (this.#phase === "stopping") return 0;
      throw error;
    } finally {
      this.#control.close();
    }
  }

  async #stopAll(): Promise<void> {
    await Promise.all([this.#stores?.stop(), this.#cluster.stop()]);
  }

  async #serve(): Promise<void> {
    if (this.#stores !== undefined) {
      const { stock, metrics } = inventoryPorts(this.#options.stockOffset);
      await requireFreePort(stock, "stock", "127.0.0.1");
      await requireFreePort(metrics, "stock metrics", "127.0.0.1");
      await this.#stores.requirePorts();
    }
    await this.#services.require(this.#cluster.ids, (id) => localPorts(id, this.#options.portOffset), "127.0.0.1");
    const absent = await this.#cluster.startMajority();
    if (this.#phase !== "starting") return;
    await this.#stores?.start();
    const serving = this.#cluster.ids.filter((id) => absent.every((absence) => absence.id !== id));
    this.#phase = "serving";
    await this.#control.open();
    const { admins } = this.#options;
    const timeZone = await fetchTimeZone(
      serving.map((id) => this.#cluster.rest(id)),
      admins.secret,
      this.#certificates?.ca,
    );
    const info = { serving, timeZone, certs: this.#certificates?.folder, services: this.#services, admins };
    this.#say(banner(this.#cluster, info, this.#options));
    // Printed last, so that it doesn't scroll away.
    for (const absence of absent) this.#say(this.#describeAbsence(absence));
    for (const exit of this.#endedEarly) {
      if (serving.includes(exit.id)) this.#nodeEnded(exit);
      else this.#supervisor.retry(exit.id);
    }
  }

  /** Handles `folio cluster add` and `remove`. */
  async #changeMembers(request: ControlRequest): Promise<string> {
    if (this.#phase !== "serving") throw new LaunchError("the cluster is being stopped");
    const done = request.kind === "add" ? await this.#add() : await this.#remove(request.id);
    this.#say(done);
    return done;
  }

  async #add(): Promise<string> {
    const members = this.#cluster.ids;
    const isNew = (id: number) => !members.includes(id);
    const id = await this.#supervisor.hold(isNew, () => this.#cluster.addNode());
    return `Node ${id} has joined and is a voter:\n${row(this.#cluster, id)}`;
  }

  async #remove(id: number): Promise<string> {
    const isLeaving = (other: number) => other === id;
    const members = await this.#supervisor.hold(isLeaving, () => this.#cluster.removeNode(id));
    return `Node ${id} was stopped and removed; the members are now ${members.join(", ")}.`;
  }

  #describeAbsence({ id, why }: Absence): string {
    const runs = this.#cluster.pid(id) !== undefined;
    return `Continuing without node ${id}${runs ? ", which is running and may still become ready" : ""}: ${why}\n${this.#remedy(id)}`;
  }

  #remedy(id: number): string {
    const flag = `--data-dir ${shellPath(this.#options.dataDir)}`;
    return `
If its data is damaged or lost, replace the node. Its folder is kept:
  ${PROGRAM_NAME} cluster remove ${id} ${flag}
  ${PROGRAM_NAME} cluster add ${flag}
`;
  }

  #nodeEnded(exit: NodeExit): void {
    // During startup, only remember the exit. `#serve` reports and handles it after printing the banner.
    if (this.#phase === "starting") this.#endedEarly.push(exit);
    if (this.#phase === "serving") this.#supervisor.ended(exit.id, describeExitCause(exit));
  }

  #reportGivenUp(id: number, how: string, starts: number): void {
    const tries =
      starts === 0 ? "It won't be restarted" : `It exited on each of ${starts} attempts and won't be restarted again`;
    this.#say(`Node ${id} ${how}. ${tries}; its log is ${this.#cluster.logPath(id)}`);
    if (starts > 0) this.#say(this.#remedy(id));
    const isAnyoneLeft = this.#cluster.ids.some((other) => this.#cluster.pid(other) !== undefined);
    if (!isAnyoneLeft && !this.#supervisor.isBusy) {
      this.#finish(Promise.reject(new LaunchError("all nodes have exited")));
    }
  }

  /** The first signal stops the nodes gracefully, a second one immediately. */
  #onSignal(): void {
    if (this.#phase === "stopping") {
      this.#cluster.killAll();
      this.#stores?.killAll();
      return;
    }
    this.#phase = "stopping";
    this.#say("\nStopping the nodes ...");
    this.#supervisor.stop();
    this.#finish(this.#stopAll());
  }

  #say(text: string): void {
    this.#output.write(`${text}\n`);
  }
}

function formerMemberNotice(id: number, dataDir: string): string {
  return (
    `Node ${id} is no longer a member of the cluster (after folio recover or folio members remove). It won't be started again, and ` +
    `its folder is kept. To add another node, run: ${PROGRAM_NAME} cluster add --data-dir ${shellPath(dataDir)}`
  );
}

/** The cluster's actual time zone. TIME_ZONE only applies to a new cluster. */
async function fetchTimeZone(servers: readonly string[], apiKey: string, ca: string | undefined): Promise<string> {
  const client = new FolioRestClient({ servers, apiKey, ...(ca === undefined ? {} : { ca }) });
  const cluster = await byName(client).call("getCluster", {});
  return cluster.time_zone || "UTC (default; choose one with folio change-settings --time-zone)";
}

function tlsVariables(id: number, certificates: Certificates | undefined): NodeJS.ProcessEnv {
  if (certificates === undefined) return {};
  const folder = join(certificates.folder, `node-${id}`);
  return { PEER_TLS_DIR: folder, TLS_DIR: folder };
}

/**
 * The environment to read the optional service ports from. With --stores, the inventory ports are fixed, so those
 * variables are ignored.
 */
function givenPorts({ stores }: ResolvedOptions): NodeJS.ProcessEnv {
  const env = nodeEnvironment(process.env);
  return stores === 0 ? env : { ...env, INVENTORY_PORT: "", INVENTORY_METRICS_PORT: "" };
}

/** The first node serves the inventory port. */
function stockVariables(id: number, { stores, stockOffset }: ResolvedOptions): NodeJS.ProcessEnv {
  if (stores === 0 || id !== 1) return {};
  const { stock, metrics } = inventoryPorts(stockOffset);
  return { INVENTORY_PORT: String(stock), INVENTORY_METRICS_PORT: String(metrics) };
}
