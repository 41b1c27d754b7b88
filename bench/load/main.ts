import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { freePorts } from "../../cluster/free-ports.js";
import { errorText } from "../../src/lib/thrown.js";
import { initialMemberIds } from "../../src/tools/cli/launcher/control.js";
import { LaunchError } from "../../src/tools/cli/launcher/errors.js";
import { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { nodeCommand } from "../../src/tools/cli/launcher/node-process.js";
import { builtProgram } from "../chaos/systems/local-folio.js";
import { autocannonLoad } from "../drivers/autocannon-load.js";
import { buildGoClient, type GoClient, type GoSystem } from "../drivers/go-load.js";
import { getNext } from "../drivers/grpc-frame.js";
import { h2loadLoad } from "../drivers/h2load-load.js";
import { http2Load } from "../drivers/http2-load.js";
import { type LoadGenerator, medianRun, type Protocol, tooManyFailed, WORK_MS, withWork } from "../drivers/load.js";
import { streamLoad } from "../drivers/stream-load.js";
import { wrkLoad } from "../drivers/wrk-load.js";
import { measureFeatures } from "../features/measure.js";
import { isInstalled } from "../lib/child.js";
import { generatedAt, leaderOf, pidsOf } from "../lib/measured-cluster.js";
import { UsageError } from "../lib/usage.js";
import { ETCD, etcd, PUT_GUARANTEE } from "../systems/etcd.js";
import type { OtherSystem } from "../systems/other-system.js";
import { postgresql } from "../systems/postgresql.js";
import { postgresqlPrograms } from "../systems/postgresql-server.js";
import { redis } from "../systems/redis.js";
import { type Compared, type Contender, compare, Others } from "./comparison.js";
import { DelayedLinks } from "./delayed-links.js";
import type { Build } from "./invoice-timer.js";
import { measureInvoices } from "./invoices.js";
import { type Kill, killLeader } from "./leader-kills.js";
import { drawFromMany, type Spread } from "./many-sequences.js";
import { measure } from "./measure.js";
import { type BenchOptions, help, parseOptions, type SystemName } from "./options.js";
import { pageOf } from "./page.js";
import { type FreshSystem, measureArrivals } from "./random-arrivals.js";
import {
  asCompared,
  asJson,
  ETCD_PLAIN_PUT,
  formatTables,
  GUARANTEE,
  type Results,
  type Row,
  type StockChanges,
  withGoClient,
} from "./report.js";
import { LoadFailure, measureServer } from "./running-cluster.js";
import { changeStock, STOCK_KEY } from "./stock-changes.js";
import { etcdSystem, folioSystem, measureWorkload, type WorkloadCost, type WorkloadSystem } from "./workload-costs.js";

const host = "127.0.0.1";
const NO_RESULTS: Results = { rows: [], compared: [], steady: [], warm: [], spread: [], stock: [], kills: [] };

function generatorFor(protocol: Protocol, { builtIn, guard }: BenchOptions): LoadGenerator {
  if (protocol === "stream") return streamLoad;
  if (protocol === "rest") return !builtIn && isInstalled("wrk") ? wrkLoad : autocannonLoad;
  return !builtIn && guard === "none" && isInstalled("h2load") ? h2loadLoad : http2Load;
}

function say(text: string): void {
  process.stderr.write(`${text}\n`);
}

/** The first warm-up is longer, because no system's code has been optimised yet. */
const FIRST_WARM_UP_SECONDS = 5;

function etcdFor(options: BenchOptions) {
  return etcd({ generator: generatorFor("grpc", options), guard: options.guard });
}

/** The requested systems that are installed. */
function installedSystems(options: BenchOptions): OtherSystem[] {
  const systems: Record<SystemName, readonly OtherSystem[]> = {
    etcd: [etcdFor(options)],
    redis: [redis],
    postgresql: [false, true].map((hasStandby) => postgresql({ guard: options.guard, hasStandby })),
  };
  return options.against
    .flatMap((name) => systems[name])
    .flatMap((system) => {
      if (system.isInstalled()) return system;
      say(`${system.name} is not installed and not compared`);
      return [];
    });
}

type GoClients = ReadonlyMap<GoSystem, GoClient>;

/** The Go clients that can be built here. */
async function buildGoClients(systems: readonly OtherSystem[], options: BenchOptions): Promise<GoClients> {
  const built = new Map<GoSystem, GoClient>();
  if (!options.goClients) return built;
  try {
    say("building the Go clients ...");
    built.set("folio", await buildGoClient("folio", options.guard));
    if (systems.some(({ name }) => name === ETCD)) built.set("etcd", await buildGoClient("etcd", options.guard));
  } catch (error) {
    say(`a Go client could not be built and is not compared (bench/README.md lists what it needs): ${error}`);
  }
  return built;
}

function grpcAddresses(cluster: LocalCluster): string[] {
  return cluster.ids.map((id) => cluster.grpc(id));
}

function goContenders(cluster: LocalCluster, others: Others, clients: GoClients): Contender[] {
  const folio = {
    guarantee: GUARANTEE,
    pids: () => pidsOf(cluster),
    count: (prefix: string) => generatedAt(cluster.rest(1), prefix),
    goClient: { program: "folio", addresses: grpcAddresses(cluster) } as const,
  };
  return [folio, ...others.contenders].flatMap(({ goClient, ...contender }) => {
    const client = goClient && clients.get(goClient.program);
    if (goClient === undefined || client === undefined) return [];
    const system = withGoClient(goClient.program === "folio" ? "Folio" : "etcd");
    const plain = { ...contender, system, draw: client.inLoop(goClient.addresses) };
    const working = { ...contender, system: withWork(system), draw: client.inLoop(goClient.addresses, WORK_MS) };
    return goClient.program === "folio" ? [plain, working] : [plain];
  });
}

/** etcd's plain `put`, which only counts. h2load can send that, and costs as little as wrk does for Folio's REST. */
function plainPut(others: Others, options: BenchOptions): Contender[] {
  const style = { generator: generatorFor("grpc", { ...options, guard: "none" }), guard: "none" } as const;
  return others.contenders
    .filter(({ system }) => system === ETCD && options.guard === "document")
    .map((contender) => ({
      ...contender,
      system: ETCD_PLAIN_PUT,
      guarantee: PUT_GUARANTEE,
      draw: (counter, inFlight, seconds) => contender.draw(counter, inFlight, seconds, style),
    }));
}

/** The systems take turns under each load, run by run: the machine's own speed changes within minutes. */
async function measureLoads(cluster: LocalCluster, others: Others, goClients: GoClients, options: BenchOptions) {
  const generators = options.protocols.map((protocol) => generatorFor(protocol, options));
  const contenders = [
    ...goContenders(cluster, others, goClients),
    ...others.contenders.filter(({ goClient }) => generators.length > 0 || goClient === undefined),
    ...(generators.length > 0 ? plainPut(others, options) : []),
  ];
  const rows: Row[] = [];
  const compared: Compared[] = [];
  let warmUpSeconds = Math.max(FIRST_WARM_UP_SECONDS, options.warmUpSeconds);
  for (const inFlight of options.inFlight) {
    const runs: (Compared & { readonly row?: Row })[] = [];
    for (let run = 1; run <= options.runs; run++) {
      const plan = { ...options, warmUpSeconds, run };
      for (const generator of generators) {
        say(`${generator.protocol} by ${generator.name}, ${inFlight} in flight, run ${run} ...`);
        const row = await measure(cluster, generator, inFlight, plan);
        runs.push({ ...asCompared(row), row });
      }
      for (const contender of contenders) {
        say(`${contender.system}, ${inFlight} in flight, run ${run} ...`);
        runs.push(await compare(contender, `BENCH-${inFlight}-${runs.length}`, inFlight, plan));
      }
      warmUpSeconds = options.warmUpSeconds;
    }
    for (const system of new Set(runs.map((run) => run.system))) {
      const { row, ...median } = medianRun(runs.filter((run) => run.system === system));
      compared.push(median);
      if (row !== undefined) rows.push(row);
    }
  }
  rows.sort((a, b) => options.protocols.indexOf(a.protocol) - options.protocols.indexOf(b.protocol));
  return { rows, compared };
}

async function measureKills(cluster: LocalCluster, { kills: count, guard }: BenchOptions): Promise<Kill[]> {
  if (count === 0) return [];
  const draw = (await buildGoClient("folio", guard)).inLoop(grpcAddresses(cluster));
  const kills: Kill[] = [];
  for (let kill = 1; kill <= count; kill++) {
    say(`killing the leader, ${kill} of ${count} ...`);
    kills.push(await killLeader(cluster, draw, `BENCH-KILL-${kill}`));
  }
  return kills;
}

async function measureWarm(cluster: LocalCluster, others: Others, goClients: GoClients, options: BenchOptions) {
  const loads = await measureLoads(cluster, others, goClients, options);
  const spread: Spread[] = [];
  for (const sequences of options.sequences) {
    say(`draws from ${sequences} sequences ...`);
    spread.push(await drawFromMany(cluster, sequences, options));
  }
  const stock: StockChanges[] = [];
  if (options.stock) {
    say("changes of stock ...");
    stock.push(await changeStock(cluster, options));
  }
  return { ...loads, spread, stock, kills: await measureKills(cluster, options) };
}

function show(results: Results, { json, page, ...run }: BenchOptions): void {
  process.stdout.write(`${formatTables(results).join("\n")}\n`);
  writeFileSync(page, pageOf(results));
  say(`with plots: ${page}`);
  if (json !== undefined) writeFileSync(json, asJson(results, run));
}

/** Starts a cluster that archives to a folder, as the one in docker-compose.yml does. */
/** @param links if given, the nodes reach each other through them */
async function startFolio(
  folder: string,
  { nodes }: BenchOptions,
  checkout?: string,
  { links, env }: { readonly links?: DelayedLinks | undefined; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<LocalCluster> {
  const ports = await freePorts(nodes, host);
  const peers: string[] = [];
  for (const id of initialMemberIds(nodes)) {
    const { peer } = ports(id);
    peers.push(`${id}=${host}:${(await links?.toPort(peer)) ?? peer}`);
  }
  const archive = join(folder, "archive");
  mkdirSync(archive);
  const cluster = new LocalCluster({
    nodes,
    dataDir: join(folder, "data"),
    ports,
    command: nodeCommand(checkout && builtProgram(checkout)),
    env: {
      LOG_LEVEL: "warn",
      ADMIN_API_KEYS: STOCK_KEY,
      AUTO_CREATE: "true",
      TIME_ZONE: "UTC",
      BACKUP_TO: archive,
      PEERS: peers.join(","),
      ...env,
    },
  });
  await cluster.start().catch(async (error: unknown) => {
    await cluster.stop();
    throw error;
  });
  return cluster;
}

function freshSystems(
  newFolder: () => string,
  installed: readonly OtherSystem[],
  options: BenchOptions,
): FreshSystem[] {
  const folio: FreshSystem = {
    name: "Folio",
    async start() {
      const cluster = await startFolio(newFolder(), options);
      const [, port] = cluster.grpc(await leaderOf(cluster)).split(":");
      return {
        grpc: { host, port: Number(port), call: getNext },
        goClient: { program: "folio", addresses: grpcAddresses(cluster) },
        pids: pidsOf(cluster),
        count: (prefix) => generatedAt(cluster.rest(1), prefix),
        stop: () => cluster.stop(),
      };
    },
  };
  if (!installed.some(({ name }) => name === ETCD)) return [folio];
  return [folio, { name: "etcd", start: () => etcdFor(options).start(newFolder()) }];
}

async function measureOwnCluster(options: BenchOptions): Promise<Results> {
  const top = mkdtempSync(join(tmpdir(), "folio-bench-"));
  const newFolder = () => mkdtempSync(join(top, "cluster-"));
  const others = new Others();
  let cluster: LocalCluster | undefined;
  try {
    const installed = installedSystems(options);
    const goClients = await buildGoClients(installed, options);
    const fresh = freshSystems(newFolder, installed, options);
    const arrivals = await measureArrivals(fresh, { ...options, seconds: options.arrivalSeconds, goClients, say });
    cluster = await startFolio(newFolder(), options);
    await others.start(installed);
    return { ...arrivals, ...(await measureWarm(cluster, others, goClients, options)) };
  } finally {
    await others.stop();
    await cluster?.stop();
    rmSync(top, { recursive: true, force: true });
  }
}

async function measureRunningCluster(server: URL, options: BenchOptions): Promise<Results> {
  say(`drawing at ${server.origin} for ${options.inFlight.length * options.runs * options.seconds} s ...`);
  const generator = generatorFor("rest", options);
  const compared = await measureServer(server, generator, options, process.env["FOLIO_API_KEY"]);
  return { ...NO_RESULTS, compared };
}

async function measureWorkloads(options: BenchOptions): Promise<Results> {
  const { baseline, against } = options;
  const top = mkdtempSync(join(tmpdir(), "folio-bench-"));
  const newFolder = () => mkdtempSync(join(top, "cluster-"));
  const systems: WorkloadSystem[] = [];
  try {
    for (const checkout of new Set([undefined, baseline])) {
      systems.push(await folioSystem(await startFolio(newFolder(), options, checkout), STOCK_KEY, checkout));
    }
    const hasRival = against.includes("etcd") && options.workloads.includes("status");
    if (hasRival && installedSystems({ ...options, against: ["etcd"] }).length > 0) {
      systems.push(etcdSystem(await etcdFor(options).start(newFolder())));
    }
    const workloads: WorkloadCost[] = [];
    for (const workload of options.workloads) {
      say(`${workload} ...`);
      workloads.push(
        ...(await measureWorkload(workload, systems, { ...options, warmUpSeconds: FIRST_WARM_UP_SECONDS })),
      );
    }
    return { ...NO_RESULTS, workloads };
  } finally {
    await Promise.all(systems.map((system) => system.stop()));
    rmSync(top, { recursive: true, force: true });
  }
}

async function measureWholeInvoices(options: BenchOptions): Promise<Results> {
  if (postgresqlPrograms() === undefined) throw new UsageError("--invoices needs PostgreSQL (Debian: postgresql)");
  const top = mkdtempSync(join(tmpdir(), "folio-bench-"));
  const builds: Build[] = [];
  const links = options.standby ? new DelayedLinks() : undefined;
  try {
    if (links !== undefined)
      say(`a round trip over a delayed link takes ${(await links.measureRoundTripMs()).toFixed(1)} ms`);
    for (const checkout of new Set([undefined, options.baseline])) {
      const cluster = await startFolio(mkdtempSync(join(top, "cluster-")), options, checkout, { links });
      builds.push({ checkout, cluster });
    }
    const workloads = await measureInvoices(builds, { ...options, warmUpSeconds: FIRST_WARM_UP_SECONDS, links, say });
    return { ...NO_RESULTS, workloads };
  } finally {
    await Promise.all(builds.map(({ cluster }) => cluster.stop()));
    await links?.close();
    rmSync(top, { recursive: true, force: true });
  }
}

async function measureEveryFeature(options: BenchOptions, chosen: NonNullable<BenchOptions["features"]>) {
  const top = mkdtempSync(join(tmpdir(), "folio-bench-"));
  const start = (folder: string, checkout: string | undefined, env: NodeJS.ProcessEnv) =>
    startFolio(folder, options, checkout, { env });
  try {
    const features = await measureFeatures({ ...options, ...chosen, apiKey: STOCK_KEY, top, start, say });
    return { ...NO_RESULTS, features };
  } finally {
    rmSync(top, { recursive: true, force: true });
  }
}

function measureChosen(options: BenchOptions): Promise<Results> {
  if (options.features !== undefined) return measureEveryFeature(options, options.features);
  if (options.server !== undefined) return measureRunningCluster(options.server, options);
  if (options.invoices.length > 0) return measureWholeInvoices(options);
  return options.workloads.length > 0 ? measureWorkloads(options) : measureOwnCluster(options);
}

/** Creates the output files' folders before the run, so that a bad path doesn't lose its results. */
function prepareOutputs({ json, page }: BenchOptions): void {
  for (const [option, path] of Object.entries({ json, page })) {
    if (path === undefined) continue;
    try {
      mkdirSync(dirname(path), { recursive: true });
      const isNew = !existsSync(path);
      appendFileSync(path, "");
      if (isNew) rmSync(path);
    } catch (error) {
      throw new UsageError(`--${option} takes a file that can be written: ${errorText(error)}`);
    }
  }
}

/** @returns the exit code: 1 if a sequence's status disagrees with what was acknowledged, or too many requests failed */
async function bench(options: BenchOptions): Promise<number> {
  const { baseline } = options;
  if (baseline !== undefined && !existsSync(builtProgram(baseline))) {
    throw new UsageError(`--baseline takes a built checkout, but ${builtProgram(baseline)} is missing`);
  }
  prepareOutputs(options);
  // Ctrl-C ends this process, and with it the nodes.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
  const results = await measureChosen(options);
  show(results, options);
  if (results.features !== undefined) return results.features.costs.some((cost) => "failure" in cost) ? 1 : 0;
  if (results.workloads !== undefined) return results.workloads.every((row) => row.disagreement === "") ? 0 : 1;
  const counted = [...results.compared, ...results.stock, ...results.kills];
  const failures = [...counted, ...results.spread].flatMap(({ outcome }) => tooManyFailed(outcome) || []);
  for (const failure of failures) say(`bench: a load ${failure}`);
  const isRight = failures.length === 0 && counted.every((row) => row.disagreement === "");
  const areArrivalsRight = [...results.steady, ...results.warm].every(
    (row) => row.disagreement === "" && row.answered > 0,
  );
  return isRight && areArrivalsRight && results.compared.length > 0 ? 0 : 1;
}

try {
  const options = parseOptions(process.argv.slice(2));
  if (options === undefined) process.stdout.write(help);
  else process.exitCode = await bench(options);
} catch (error) {
  if (!(error instanceof UsageError || error instanceof LaunchError || error instanceof LoadFailure)) throw error;
  process.stderr.write(`bench: ${error.message}${error instanceof UsageError ? "; --help says more" : ""}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
