import { parseArgs } from "node:util";
import { oneOf, UsageError, wholeNumber } from "../load/options.js";
import { INTERFACES } from "../offered/generators.js";
import { FIGURE_NAMES, FIGURES, type FigureName } from "./figures.js";
import { PLANTS, type Plant } from "./history.js";
import { FAULT_KINDS, FAULTS, type FaultKind, type ScheduleOptions, TARGETS } from "./schedule.js";
import { COMPOSE_FAULTS } from "./systems/compose-folio.js";
import type { LoadOptions } from "./trial.js";
import type { LinkShape } from "./wire.js";

export interface ChaosOptions extends ScheduleOptions, LoadOptions {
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
checks every response. Writes a page with the verdict and plots. Exits with 1 if a check fails. See bench/README.md.

Options:
  --seconds N        how long the schedule is (default 62); slow restarts make it longer.
                     Also how long overload, varying-delay and longer-route last (default 12)
  --nodes 3|5        (default 3)
  --clients N        callers, each with its own connections (default 24); 12 cover every kind of call
  --rate N           calls per second from all callers (default 300)
  --seed N           decides the schedule (default: random, and printed)
  --faults LIST      the kinds of fault (default: all but overload, which runs alone)
${FAULT_KINDS.map((kind) => `                       ${kind.padEnd(10)} ${FAULTS[kind]}`).join("\n")}
                       overload   ${FIGURES.overload.about}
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
  --baseline FOLDER  also run the Folio of another built checkout, such as an earlier release
  --against etcd     also run etcd, which has the same election timeout
  --compose          run docker-compose.yml as a separate project; faults: ${COMPOSE_FAULTS.join(", ")}
  --image NAME       with --compose, use this image instead of building one
  --page FILE        the page (default dist/chaos.html)
  --json FILE        also write the page's data as JSON
  --history FILE     write every call as a line of JSON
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
  orders: ["rate", "against", "baseline", "compose", "page", "json", "history", "plant", "burst", "measure"],
  measure: ["faults", "target", "compose", "page", "history", "plant"],
  compose: ["round-trip", "bandwidth", "baseline", "burst"],
};
const OVERLOAD_IGNORES = ["clients", "rate", "target", "burst", "orders", "compose", "history", "plant"];
/** The figures whose draws come from a load generator. */
const GENERATED: readonly FigureName[] = ["overload", "varying-delay", "longer-route"];
/** These options don't change what happens in a run. */
const OUTPUTS = ["page", "json", "history"];
/** The whole history is kept in memory. */
const CALLS_MAX = 2_000_000;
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
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

function commandLine(values: Readonly<Record<string, string | boolean>>): string {
  const quoted = (value: string) => (/^[\w,.:/@-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`);
  const words = Object.entries(values)
    .filter(([name]) => !OUTPUTS.includes(name))
    .map(([name, value]) => (typeof value === "string" ? `--${name} ${quoted(value)}` : `--${name}`));
  return `npm run chaos -- ${words.join(" ")}`;
}

function rejectConflicts(values: ReturnType<typeof readArguments>): void {
  for (const [kind, ignored] of Object.entries(CONFLICTS)) {
    const clash = kind in values ? ignored.find((name) => name in values) : undefined;
    if (clash !== undefined) throw new UsageError(`--${clash} can't be combined with --${kind}`);
  }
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
      : wholeNumber("seconds", values.seconds ?? "62", 3600),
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

/** @returns undefined for --help; @throws UsageError */
export function parseChaosOptions(parameters: readonly string[]): ChaosOptions | undefined {
  const values = readArguments(parameters);
  if (values.help === true) return undefined;
  rejectConflicts(values);
  const compose = values.compose === true;
  const kinds = compose ? COMPOSE_FAULTS : FAULT_KINDS.filter((kind) => kind !== "burst" || !("orders" in values));
  const readFault = (name: string) => oneOf("faults", FORMER_NAMES.get(name.trim()) ?? name.trim(), kinds);
  const seed = values.seed ?? String(1 + Math.floor(Math.random() * 999_999));
  const measure = readFigures(values);
  const load = readLoad(values, measure);
  return {
    ...load,
    nodes: readNodes(values.nodes),
    clients: wholeNumber("clients", values.clients ?? "24", 1000),
    rate: wholeNumber("rate", values.rate ?? "300", Math.min(20_000, Math.floor(CALLS_MAX / load.seconds))),
    seed: wholeNumber("seed", seed, 4_294_967_295),
    faults: measure.length > 0 ? [] : (values.faults?.split(",").map(readFault) ?? kinds),
    target: oneOf("target", values.target ?? "any", TARGETS),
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
    command: commandLine({ ...values, seed }),
  };
}
