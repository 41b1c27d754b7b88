import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../cluster/free-ports.js";
import { LaunchError } from "../src/cli/launcher/errors.js";
import { LocalCluster } from "../src/cli/launcher/launcher.js";
import { autocannonLoad } from "./autocannon-load.js";
import { isInstalled } from "./child.js";
import { type Compared, type Contender, compare, Others } from "./comparison.js";
import { goLoad } from "./go-load.js";
import { getNext } from "./grpc-frame.js";
import { h2loadLoad } from "./h2load-load.js";
import { http2Load } from "./http2-load.js";
import { type Kill, killLeader } from "./leader-kills.js";
import { type Guard, type LoadGenerator, medianRun, type Protocol } from "./load.js";
import { drawFromMany, type Spread } from "./many-sequences.js";
import { measure } from "./measure.js";
import { generatedAt, leaderOf, pidsOf } from "./measured-cluster.js";
import { type BenchOptions, help, parseOptions, type SystemName, UsageError } from "./options.js";
import { pageOf } from "./page.js";
import {
  asCompared,
  asJson,
  ETCD_BY_H2LOAD,
  formatTables,
  GUARANTEE,
  type Results,
  type Row,
  type Steady,
  type StockChanges,
  withGoClient,
} from "./report.js";
import { measureServer } from "./running-cluster.js";
import { steadyLoad } from "./steady-load.js";
import { changeStock, STOCK_KEY } from "./stock-changes.js";
import { streamLoad } from "./stream-load.js";
import { ETCD, etcd } from "./systems/etcd.js";
import type { OtherSystem } from "./systems/other-system.js";
import { postgresql } from "./systems/postgresql.js";
import { redis } from "./systems/redis.js";
import { wrkLoad } from "./wrk-load.js";

const host = "127.0.0.1";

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

/** The requested systems that are installed. */
function installedSystems(options: BenchOptions): OtherSystem[] {
  const systems: Record<SystemName, OtherSystem> = { etcd: etcd(generatorFor("grpc", options)), redis, postgresql };
  return options.against.flatMap((name) => {
    const system = systems[name];
    if (system.isInstalled()) return system;
    say(`${system.name} is not installed and not compared`);
    return [];
  });
}

function folioGoLoad(cluster: LocalCluster, guard: Guard) {
  return goLoad(
    "folio",
    cluster.ids.map((id) => cluster.grpc(id)),
    guard,
  );
}

/** The systems whose Go client can be built here. */
async function goContenders(cluster: LocalCluster, others: Others, guard: Guard): Promise<Contender[]> {
  const built: Contender[] = [];
  try {
    say("building the Go clients ...");
    const draw = await folioGoLoad(cluster, guard);
    const count = (prefix: string) => generatedAt(cluster.rest(1), prefix);
    built.push({ system: withGoClient("Folio"), guarantee: GUARANTEE, pids: () => pidsOf(cluster), draw, count });
    for (const { goClient, ...other } of others.contenders) {
      if (goClient === undefined) continue;
      const { program, addresses } = goClient;
      built.push({ ...other, system: withGoClient(program), draw: await goLoad(program, addresses, guard) });
    }
  } catch (error) {
    say(`a Go client could not be built and is not compared (bench/README.md lists what it needs): ${error}`);
  }
  return built;
}

/** etcd under h2load, if its usual generator is written in JavaScript: that would flatter Folio's REST under wrk. */
function rivalsOfWrk(others: Others, generators: readonly LoadGenerator[], options: BenchOptions): Contender[] {
  if (!generators.includes(wrkLoad) || generatorFor("grpc", options) === h2loadLoad || !isInstalled("h2load"))
    return [];
  return others.contenders
    .filter(({ system }) => system === ETCD)
    .map((one) => ({
      ...one,
      system: ETCD_BY_H2LOAD,
      draw: (counter, inFlight, seconds) => one.draw(counter, inFlight, seconds, h2loadLoad),
    }));
}

/** The systems take turns under each load, run by run: the machine's own speed changes within minutes. */
async function measureLoads(cluster: LocalCluster, others: Others, options: BenchOptions) {
  const generators = options.protocols.map((protocol) => generatorFor(protocol, options));
  const contenders = [
    ...(options.goClients ? await goContenders(cluster, others, options.guard) : []),
    ...(generators.length > 0 ? others.contenders : []),
    ...rivalsOfWrk(others, generators, options),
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
  rows.sort((one, other) => options.protocols.indexOf(one.protocol) - options.protocols.indexOf(other.protocol));
  return { rows, compared };
}

async function measureKills(cluster: LocalCluster, { kills: count, guard }: BenchOptions): Promise<Kill[]> {
  if (count === 0) return [];
  const draw = await folioGoLoad(cluster, guard);
  const kills: Kill[] = [];
  for (let kill = 1; kill <= count; kill++) {
    say(`killing the leader, ${kill} of ${count} ...`);
    kills.push(await killLeader(cluster, draw, `BENCH-KILL-${kill}`));
  }
  return kills;
}

async function measureAll(cluster: LocalCluster, others: Others, options: BenchOptions): Promise<Results> {
  const loads = await measureLoads(cluster, others, options);
  const steady: Steady[] = [];
  const [host = "", port] = cluster.grpc(await leaderOf(cluster)).split(":");
  const folio = { system: "Folio", host, port: Number(port), call: getNext("BENCH-STEADY", options.guard) };
  for (const ratePerSecond of options.rates) {
    for (const { system, call, ...at } of [folio, ...others.overGrpc]) {
      say(`${system}, ${ratePerSecond} calls a second ...`);
      const { seconds } = options;
      steady.push({ system, ...(await steadyLoad(at, call, { ratePerSecond, seconds })) });
    }
  }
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
  return { ...loads, steady, spread, stock, kills: await measureKills(cluster, options) };
}

function show(results: Results, { json, page, ...run }: BenchOptions): void {
  process.stdout.write(`${formatTables(results).join("\n")}\n`);
  writeFileSync(page, pageOf(results));
  say(`with plots: ${page}`);
  if (json !== undefined) writeFileSync(json, asJson(results, run));
}

async function measureOwnCluster(options: BenchOptions): Promise<Results> {
  const dataDir = mkdtempSync(join(tmpdir(), "folio-bench-"));
  const cluster = new LocalCluster({
    nodes: options.nodes,
    dataDir,
    ports: await freePorts(options.nodes, host),
    env: { LOG_LEVEL: "warn", ADMIN_API_KEYS: STOCK_KEY },
  });
  // Ctrl-C ends this process, and with it the nodes.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
  const others = new Others();
  try {
    await cluster.start();
    await others.start(installedSystems(options));
    return await measureAll(cluster, others, options);
  } finally {
    await others.stop();
    await cluster.stop();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function measureRunningCluster(server: URL, options: BenchOptions): Promise<Results> {
  say(`drawing at ${server.origin} for ${options.inFlight.length * options.runs * options.seconds} s ...`);
  const generator = generatorFor("rest", options);
  const compared = await measureServer(server, generator, options, process.env["FOLIO_API_KEY"]);
  return { rows: [], compared, steady: [], spread: [], stock: [], kills: [] };
}

/** @returns the exit code: 1 if a sequence's status disagrees with what was acknowledged, or a load got no answer */
async function bench(options: BenchOptions): Promise<number> {
  const { server } = options;
  const results = await (server === undefined ? measureOwnCluster(options) : measureRunningCluster(server, options));
  show(results, options);
  const counted = [...results.compared, ...results.stock, ...results.kills];
  const isRight = counted.every((row) => row.disagreement === "" && row.outcome.acknowledged > 0);
  return isRight && results.compared.length > 0 ? 0 : 1;
}

try {
  const options = parseOptions(process.argv.slice(2));
  if (options === undefined) process.stdout.write(help);
  else process.exitCode = await bench(options);
} catch (error) {
  if (!(error instanceof UsageError || error instanceof LaunchError)) throw error;
  process.stderr.write(`bench: ${error.message}${error instanceof UsageError ? "; --help says more" : ""}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
