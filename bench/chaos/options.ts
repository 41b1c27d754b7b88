import { parseArgs } from "node:util";
import { errorText } from "../../src/lib/thrown.js";
import { addressOf, oneOf, UsageError, wholeNumber } from "../lib/usage.js";
import { INTERFACES } from "../offered/generators.js";
import { FIGURE_NAMES, FIGURES, type FigureName } from "./figures.js";
import { PLANTS, type Plant } from "./history.js";
import { PAUSE_MAX_MS } from "./run.js";
import {
  estimateMs,
  FAULT_KINDS,
  FAULTS,
  type FaultKind,
  type GivenFault,
  hitsAllNodes,
  type PlannedFault,
  planGiven,
  planSchedule,
  type ScheduleOptions,
  SHORT_LOG_BYTES,
  TARGETS,
  type Target,
} from "./schedule.js";
import { listSettings, readSettings, type Settings } from "./settings.js";
import { COMPOSE_FAULTS } from "./systems/compose-folio.js";
import type { RunningCluster } from "./systems/running-folio.js";
import type { LoadOptions } from "./trial.js";
import type { LinkShape } from "./wire.js";

export interface ChaosOptions extends ScheduleOptions, LoadOptions {
  readonly schedule: readonly PlannedFault[];
  readonly pauseMaxMs: number | undefined;
  readonly settings: Settings;
  /** Call this cluster instead of starting one. */
  readonly server: RunningCluster | undefined;
  /** Check this saved history instead of running. */
  readonly check: string | undefined;
  /** Another built checkout of Folio to run instead of this one. */
  readonly build: string | undefined;
  readonly clients: number;
  readonly rate: number;
  /** Place this many orders instead of drawing numbers; 0 for none. */
  readonly orders: number;
  readonly link: LinkShape;
  readonly burst: number;
  /** Measure these figures instead of running a schedule. */
  readonly measure: readonly FigureName[];
  readonly runs: number;
  readonly againstEtcd: boolean;
  /** Another built checkout of Folio to compare with. */
  readonly baseline: string | undefined;
  readonly compose: boolean;
  readonly image: string | undefined;
  readonly plant: Plant | undefined;
  readonly page: string;
  readonly json: string | undefined;
  readonly history: string | undefined;
  /** Repeats the run with the same schedule. */
  readonly command: string;
}

export const chaosHelp = `Usage: npm run chaos [-- OPTIONS]

Starts a cluster on free loopback ports, calls it over REST and gRPC while nodes, links, disks and clocks fail, and
checks every response. Writes a page with the verdict and plots. See docs/chaos.md.
Exits with 1 if a check fails, with 2 if the run can't start, and with 130 if it is interrupted.

Options:
  --seconds N        how long the schedule is (default 74); slow restarts make it longer.
                     Also how long overload, varying-delay and longer-route last (default 12)
  --nodes 3|5        (default 3)
  --clients N        callers, each with its own connections (default 24); 12 cover every kind of call
  --rate N           calls per second from all callers (default 300)
  --seed N           decides the schedule (default: random, and printed)
  --faults LIST      the kinds of fault (default: all but overload, which runs alone)
${FAULT_KINDS.map((kind) => `                       ${kind.padEnd(10)} ${FAULTS[kind]}`).join("\n")}
                       overload   ${FIGURES.overload.about}
  --schedule LIST    exactly these faults in this order, each as KIND[:ROLE][:SECONDS],
                     such as kill:leader:5,partition:follower,power-cut
  --max-pause MS     fail if no number is issued for longer (default ${PAUSE_MAX_MS}), except while a fault stops a majority
  --set NAME=VALUE   a setting for every node, such as HEARTBEAT_MS=100; can be repeated
  --server LIST      call a running cluster for --seconds instead, while you inject the faults: each node's REST
                     address, such as https://10.0.0.1:8080. Only writes to three new sequences. FOLIO_API_KEY holds a key
  --grpc LIST        with --server, the same nodes' gRPC addresses, such as 10.0.0.1:9090
  --ca FILE          with --server and https, the certificate of a private authority
  --cores N          with overload, each node's CPU quota, such as 0.25; needs cgroup v1 and usually root
  --capacity N       with overload, assume this many draws per second instead of measuring them
  --through NAME     how overload, varying-delay and longer-route draw: ${INTERFACES.join(", ")}
                     (default typescript). etcd gets its own Go client with go, and otherwise unary gRPC
  --connections N    with overload through grpc, spread the calls over this many connections (default 1)
  --in-flight N      with overload through grpc, fail a draw unsent while this many are in flight (default: no limit)
  --target ROLE      leader, follower or any (default: any, which hits the leader two times in three)
  --round-trip MS    the round trip between any two nodes, such as 30 (default: loopback's)
  --bandwidth MBIT   Mbit/s from each node to each other node, such as 2 or 0.5 (default: unlimited)
  --burst N          draws in a burst (default 1000, and 5000 with --measure)
  --measure LIST     measure these figures instead, each on a new cluster; writes no page
${FIGURE_NAMES.map((name) => `                       ${name.padEnd(13)} ${FIGURES[name].about}`).join("\n")}
  --runs N           with --measure or overload, how often the systems take turns (default 1)
  --build FOLDER     run the Folio of another built checkout instead of this one
  --baseline FOLDER  also run the Folio of another built checkout, such as the last release
  --against etcd     also run etcd, which has the same election timeout
  --compose          run docker-compose.yml as a separate project; faults: ${COMPOSE_FAULTS.join(", ")}
  --image NAME       with --compose, use this image instead of building one
  --page FILE        the page (default dist/chaos.html)
  --json FILE        also write the page's data as JSON
  --history FILE     write every call as a line of JSON, and the rest of the run to FILE.run.json
  --check FILE       check a saved history again instead; starts no node and writes no page
  --plant KIND       falsify one response to see the checks fail: ${PLANTS.join(" or ")}
  --orders N         place this many orders instead, and check their invoices, credit notes and stock; writes no page
  --help             this text
`;

const FORMER_NAMES: ReadonlyMap<string, FaultKind> = new Map([
  ["stop", "pause"],
  ["hold", "partition"],
]);
/** For each kind of run, the options that it would ignore. */
const CONFLICTS = {
  orders: [
    "rate",
    "against",
    "baseline",
    "compose",
    "page",
    "json",
    "history",
    "plant",
    "burst",
    "measure",
    "max-pause",
  ],
  measure: ["faults", "target", "compose", "page", "history", "plant", "max-pause"],
  compose: ["round-trip", "bandwidth", "baseline", "build", "burst"],
  schedule: ["faults", "seconds", "orders", "measure"],
};
/** For the kinds of run that start no node, the only other options that they take. */
const COMPANIONS = {
  server: ["grpc", "ca", "seconds", "clients", "rate", "max-pause", "page", "json", "history", "plant"],
  check: ["max-pause"],
};
const OVERLOAD_IGNORES = ["clients", "rate", "target", "burst", "orders", "compose", "history", "plant", "max-pause"];
/** The figures whose draws come from a load generator. */
const GENERATED: readonly FigureName[] = ["overload", "varying-delay", "longer-route"];
/** These options don't change what happens in a run. */
const OUTPUTS = ["page", "json", "history"];
/** The whole history is kept in memory. */
const CALLS_MAX = 2_000_000;
const SECONDS_MAX = 3600;
const BURST_MAX = 20_000;
/** A load generator keeps every draw in memory, too. */
const GENERATED_SECONDS_MAX = 60;
const CAPACITY_MAX = 20_000;

function readArguments(parameters: readonly string[]) {
  const text = { type: "string" } as const;
  const flag = { type: "boolean" } as const;
  const options = {
    seconds: text,
    nodes: text,
    clients: text,
    rate: text,
    seed: text,
    faults: text,
    schedule: text,
    "max-pause": text,
    set: { type: "string", multiple: true },
    server: text,
    grpc: text,
    ca: text,
    check: text,
    build: text,
    target: text,
    orders: text,
    "round-trip": text,
    bandwidth: text,
    burst: text,
    measure: text,
    runs: text,
    through: text,
    cores: text,
    capacity: text,
    connections: text,
    "in-flight": text,
    baseline: text,
    against: text,
    compose: flag,
    image: text,
    page: text,
    json: text,
    history: text,
    plant: text,
    help: flag,
  } as const;
  try {
    return parseArgs({ args: [...parameters], options }).values;
  } catch (error) {
    throw new UsageError(errorText(error));
  }
}

function commandLine(values: Readonly<Record<string, string | boolean | readonly string[]>>): string {
  const quoted = (value: string) => (/^[\w,.:/@=-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`);
  const words = Object.entries(values)
    .filter(([name]) => !OUTPUTS.includes(name))
    .flatMap(([name, value]) => [value].flat().map((one) => [name, one] as const))
    .map(([name, value]) => (typeof value === "string" ? `--${name} ${quoted(value)}` : `--${name}`));
  return `npm run chaos -- ${words.join(" ")}`;
}

function rejectConflicts(values: ReturnType<typeof readArguments>): void {
  for (const [kind, ignored] of Object.entries(CONFLICTS)) {
    const clash = kind in values ? ignored.find((name) => name in values) : undefined;
    if (clash !== undefined) throw new UsageError(`--${clash} can't be combined with --${kind}`);
  }
  for (const [kind, allowed] of Object.entries(COMPANIONS)) {
    const clash = Object.keys(values).find((name) => name !== kind && !allowed.includes(name));
    if (kind in values && clash !== undefined) throw new UsageError(`--${clash} can't be combined with --${kind}`);
  }
  if (values.build !== undefined && values.build === values.baseline)
    throw new UsageError("--build and --baseline must be different folders");
  if ("image" in values && !("compose" in values)) throw new UsageError("--image needs --compose");
  if ("compose" in values && "against" in values) {
    throw new UsageError("--against can't be combined with --compose: only Folio would run in containers");
  }
}

function readFigures(values: ReturnType<typeof readArguments>): FigureName[] {
  if (!values.faults?.split(",").some((name) => name.trim() === "overload")) {
    return values.measure?.split(",").map((name) => oneOf("measure", name.trim(), FIGURE_NAMES)) ?? [];
  }
  if (values.faults.includes(",")) throw new UsageError("overload can't be combined with other faults");
  const clash = OVERLOAD_IGNORES.find((name) => name in values);
  if (clash !== undefined) throw new UsageError(`--${clash} can't be combined with --faults overload`);
  return ["overload"];
}

function readCores(text: string): number {
  const cores = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0;
  if (cores >= 0.05 && cores <= 64) return cores;
  throw new UsageError(`--cores takes a number from 0.05 to 64, not "${text}"`);
}

function readLoad(values: ReturnType<typeof readArguments>, figures: readonly FigureName[]): LoadOptions {
  const isGenerated = figures.some((figure) => GENERATED.includes(figure));
  const requireFor = (names: readonly string[], isMet: boolean, needed: string) => {
    const unused = isMet ? undefined : names.find((name) => name in values);
    if (unused !== undefined) throw new UsageError(`--${unused} needs ${needed}`);
  };
  requireFor(["runs"], figures.length > 0, "--measure or --faults overload");
  requireFor(["cores", "capacity", "connections", "in-flight"], figures.includes("overload"), "--faults overload");
  requireFor(["connections", "in-flight"], values.through === "grpc", "--through grpc");
  requireFor(["through"], isGenerated, `one of ${GENERATED.join(", ")}`);
  requireFor(["seconds"], isGenerated || figures.length === 0, `a schedule, or one of ${GENERATED.join(", ")}`);
  return {
    seconds: isGenerated
      ? wholeNumber("seconds", values.seconds ?? "12", GENERATED_SECONDS_MAX)
      : wholeNumber("seconds", values.seconds ?? "74", SECONDS_MAX),
    through: oneOf("through", values.through ?? "typescript", INTERFACES),
    cores: values.cores === undefined ? undefined : readCores(values.cores),
    capacity: values.capacity === undefined ? undefined : wholeNumber("capacity", values.capacity, CAPACITY_MAX),
    connections: wholeNumber("connections", values.connections ?? "1", 1000),
    inFlightMax:
      values["in-flight"] === undefined ? undefined : wholeNumber("in-flight", values["in-flight"], BURST_MAX),
  };
}

function readNodes(text = "3"): number {
  if (text !== "3" && text !== "5") throw new UsageError(`--nodes takes 3 or 5, not "${text}"`);
  return Number(text);
}

function readBandwidth(text: string): number {
  const megabits = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0;
  if (megabits >= 0.1 && megabits <= 10_000) return Math.round(megabits * 1e6);
  throw new UsageError(`--bandwidth takes a number of Mbit/s from 0.1 to 10000, not "${text}"`);
}

function readLink({ "round-trip": roundTrip, bandwidth }: ReturnType<typeof readArguments>): LinkShape {
  return {
    ...(roundTrip !== undefined && { roundTripMs: wholeNumber("round-trip", roundTrip, 1000) }),
    ...(bandwidth !== undefined && { bitsPerSecond: readBandwidth(bandwidth) }),
  };
}

function readServer({ server, grpc, ca }: ReturnType<typeof readArguments>): RunningCluster | undefined {
  if (server === undefined) {
    if ((grpc ?? ca) !== undefined) throw new UsageError(`--${grpc === undefined ? "ca" : "grpc"} needs --server`);
    return undefined;
  }
  const urls = server.split(",").map((text) => addressOf(text.trim()));
  if (new Set(urls.map(({ protocol }) => protocol)).size > 1)
    throw new UsageError("--server takes either http or https addresses, not both");
  if (ca !== undefined && urls[0]?.protocol !== "https:")
    throw new UsageError("--ca needs https addresses in --server");
  const grpcAddresses = grpc?.split(",").map((text) => text.trim()) ?? [];
  if (grpcAddresses.length !== urls.length || !grpcAddresses.every((address) => /^[^/\s]+:\d{1,5}$/.test(address)))
    throw new UsageError("--server needs --grpc with a host:port for each of its nodes, such as 10.0.0.1:9090");
  return { origins: urls.map(({ origin }) => origin), grpcAddresses, caFile: ca };
}

function readKind(option: string, name: string, kinds: readonly FaultKind[]): FaultKind {
  return oneOf(option, FORMER_NAMES.get(name.trim()) ?? name.trim(), kinds);
}

function readGivenFault(text: string, kinds: readonly FaultKind[], target: Target): GivenFault {
  const [, name, role, seconds] = /^([^:]+)(?::(leader|follower|any))?(?::(\d+(?:\.\d+)?)s?)?$/.exec(text.trim()) ?? [];
  if (name === undefined)
    throw new UsageError(
      `--schedule takes KIND[:ROLE][:SECONDS], such as kill:leader:5 or pause:follower, not "${text}"`,
    );
  const kind = readKind("schedule", name, kinds);
  if (role !== undefined && hitsAllNodes(kind))
    throw new UsageError(`--schedule: ${kind} hits all nodes, so it takes no role`);
  if (seconds !== undefined && kind === "burst")
    throw new UsageError("--schedule: a burst lasts until its draws are done, so it takes no length");
  const durationMs = seconds === undefined ? undefined : Math.round(Number(seconds) * 1000);
  return { kind, target: (role as Target | undefined) ?? target, durationMs };
}

/** @param hasFaults false for a run in which the benchmark follows no schedule */
function readSchedule(values: ReturnType<typeof readArguments>, seconds: number, hasFaults: boolean) {
  const kinds = values.compose
    ? COMPOSE_FAULTS
    : FAULT_KINDS.filter((kind) => (kind !== "burst" && kind !== "lag") || !("orders" in values));
  const nodes = readNodes(values.nodes);
  const seed = wholeNumber("seed", values.seed ?? String(1 + Math.floor(Math.random() * 999_999)), 4_294_967_295);
  const target = oneOf("target", values.target ?? "any", TARGETS);
  const common = { nodes, seed, target, seconds };
  if (!hasFaults) return { ...common, faults: [], schedule: [] };
  if (values.schedule === undefined) {
    const faults = values.faults?.split(",").map((name) => readKind("faults", name, kinds)) ?? kinds;
    return { ...common, faults, schedule: planSchedule({ ...common, faults }, seconds) };
  }
  const given = values.schedule.split(",").map((text) => readGivenFault(text, kinds, target));
  const schedule = planGiven(given, seed, nodes);
  const length = Math.ceil(estimateMs(schedule) / 1000);
  if (length > SECONDS_MAX) throw new UsageError(`--schedule can last at most ${SECONDS_MAX} s, not ${length}`);
  return { ...common, seconds: length, faults: given.map(({ kind }) => kind), schedule };
}

/** @returns undefined for --help; @throws UsageError */
export function parseChaosOptions(
  parameters: readonly string[],
  env: NodeJS.ProcessEnv = {},
): ChaosOptions | undefined {
  const values = readArguments(parameters);
  if (values.help === true) return undefined;
  rejectConflicts(values);
  const compose = values.compose === true;
  const server = readServer(values);
  const measure = readFigures(values);
  const load = readLoad(values, measure);
  const plan = readSchedule(values, load.seconds, measure.length === 0 && server === undefined);
  const settings = readSettings(values.set ?? [], compose || server !== undefined ? {} : env);
  const shortLog = plan.schedule.some(({ kind }) => kind === "lag") && { LOG_BYTES_MAX: String(SHORT_LOG_BYTES) };
  const { "max-pause": pauseMax } = values;
  return {
    ...load,
    ...plan,
    nodes: server?.origins.length ?? plan.nodes,
    pauseMaxMs: pauseMax === undefined ? undefined : wholeNumber("max-pause", pauseMax, SECONDS_MAX * 1000),
    settings: { ...shortLog, ...settings },
    server,
    check: values.check,
    build: values.build,
    clients: wholeNumber("clients", values.clients ?? "24", 1000),
    rate: wholeNumber("rate", values.rate ?? "300", Math.min(20_000, Math.floor(CALLS_MAX / plan.seconds))),
    orders: values.orders === undefined ? 0 : wholeNumber("orders", values.orders, 1_000_000),
    againstEtcd: values.against !== undefined && oneOf("against", values.against, ["etcd"]) === "etcd",
    baseline: values.baseline,
    link: readLink(values),
    burst: wholeNumber("burst", values.burst ?? ("measure" in values ? "5000" : "1000"), BURST_MAX),
    measure,
    runs: wholeNumber("runs", values.runs ?? "1", 99),
    compose,
    image: values.image,
    plant: values.plant === undefined ? undefined : oneOf("plant", values.plant, PLANTS),
    page: values.page ?? "dist/chaos.html",
    json: values.json,
    history: values.history,
    command: commandLine(
      server === undefined ? { ...values, set: listSettings(settings), seed: String(plan.seed) } : values,
    ),
  };
}
