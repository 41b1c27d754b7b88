import { parseArgs } from "node:util";
import { errorText } from "../../src/lib/thrown.js";
import { PROTOCOLS, type Protocol } from "../drivers/load.js";
import { addressOf, oneOf, UsageError, wholeNumber } from "../lib/usage.js";

export interface BenchOptions {
  /** Seconds of each measurement, after a shorter run to warm up. */
  readonly seconds: number;
  /** Seconds of each run with calls at random times. It is longer, because a p99 needs hundreds of calls. */
  readonly arrivalSeconds: number;
  readonly warmUpSeconds: number;
  /** How often each load is measured; the median is reported. */
  readonly runs: number;
  /** A node of a running cluster; undefined: the benchmark starts its own. */
  readonly server: URL | undefined;
  readonly protocols: readonly Protocol[];
  /** Whether to also measure Folio and etcd with their Go clients. */
  readonly goClients: boolean;
  /** How often the leader is killed under the Go client's load. */
  readonly kills: number;
  readonly inFlight: readonly number[];
  readonly nodes: number;
  /** Which node the load goes to. */
  readonly at: "leader" | "follower";
  /** Use the generators written in JavaScript even where wrk and h2load are installed. */
  readonly builtIn: boolean;
  /** Names of the systems to compare with, where they are installed. */
  readonly against: readonly SystemName[];
  /** The rates, in calls per second, at which to measure latency with random arrivals, on a new and a warm cluster. */
  readonly rates: readonly number[];
  /** How many draws make a cluster warm. */
  readonly warmAfter: number;
  /** For each of these counts, one measurement draws at random from that many sequences. */
  readonly sequences: readonly number[];
  /** "document" sends a new `document_ref` with each draw. */
  readonly guard: "document" | "none";
  /** Whether to also measure changes of stock. */
  readonly stock: boolean;
  /** If there are any, only these are measured. */
  readonly workloads: readonly WorkloadName[];
  /** If there are any, only whole invoices are measured, numbered in these ways. */
  readonly invoices: readonly InvoiceWay[];
  /** Whether the invoices' database has a synchronous standby. Its link and Folio's peer links are then delayed. */
  readonly standby: boolean;
  /** If above 0, `folio number-rows` numbers this many waiting invoices instead of keeping up with workers. */
  readonly backlog: number;
  /** Whether this build's `folio number-rows` runs with --touch and serves metrics. A baseline's never does. */
  readonly touchAndMetrics: boolean;
  /** If given, only the features are timed: the calls whose names match, on a state with this many documents. */
  readonly features: { readonly calls: RegExp; readonly size: number } | undefined;
  /** Another built checkout that runs the workloads, invoices or features too. */
  readonly baseline: string | undefined;
  /** Where to write the results as JSON. */
  readonly json: string | undefined;
  /** Where to write the page with plots. */
  readonly page: string;
}

const systemNames = ["etcd", "redis", "postgresql"] as const;
export type SystemName = (typeof systemNames)[number];

/** The only sequence that is used on a running cluster. */
export const SERVER_PREFIX = "FOLIO-BENCH";
/** The options that can be combined with --server. All others concern servers that the benchmark starts itself. */
const SERVER_OPTIONS = ["server", "quick", "seconds", "runs", "in-flight", "built-in", "no-documents", "page", "json"];
const WORKLOAD_OPTIONS = ["workloads", "baseline", "quick", "seconds", "runs", "nodes", "against", "page", "json"];
const FEATURE_OPTIONS = ["features", "calls", "size", "baseline", "quick", "runs", "page", "json"];
/** A tenth of this is the smallest state on which every call has something to find. */
const SIZE_MIN = 100;
export const WORKLOAD_NAMES = [
  "draw",
  "confirm",
  "confirm-batch",
  "list",
  "list-confirm",
  "reserve",
  "status",
  "daily-status",
] as const;
export type WorkloadName = (typeof WORKLOAD_NAMES)[number];
const INVOICE_OPTIONS = [
  "invoices",
  "standby",
  "backlog",
  "touch-and-metrics",
  "baseline",
  "quick",
  "seconds",
  "runs",
  "nodes",
  "in-flight",
  "page",
  "json",
];
export const INVOICE_WAYS = [
  "unnumbered",
  "row-first",
  "row-last",
  "afterwards",
  "timer",
  "unguarded",
  "transactions",
] as const;
export type InvoiceWay = (typeof INVOICE_WAYS)[number];
const LOADS = [...PROTOCOLS, "go"] as const;

export const help = `Usage: npm run bench [-- OPTIONS]

Starts clusters on free loopback ports and measures latency with calls at random times, then throughput over REST and
gRPC. It compares with a bare fastify and a bare grpc-js server, and with etcd, Redis and PostgreSQL where they are
installed. After each load, the count must agree with what was acknowledged. See bench/README.md.

Options:
  --server ADDRESS     measure a running cluster instead, at a node's REST port, such as http://10.0.0.1:8080.
                       Draws from the sequence ${SERVER_PREFIX}, which you must define first, and whose records
                       stay. FOLIO_API_KEY holds a key, NODE_EXTRA_CA_CERTS names a private authority
  --workloads LIST     measure confirms, lists and status reads beside the plain draw instead:
                       ${WORKLOAD_NAMES.join(",")}, or all
  --invoices LIST      measure whole invoices in PostgreSQL instead, numbered in these ways:
                       ${INVOICE_WAYS.join(",")}, or all.
                       With timer, folio number-rows numbers them, and with unguarded, in a table without triggers
  --standby            with --invoices: PostgreSQL has a synchronous standby. Its link and the links between Folio's
                       nodes take 1 to 2 ms for a round trip
  --backlog N          with --invoices timer: number N waiting invoices instead. A run lasts until all have a number
  --touch-and-metrics  with --invoices timer: this build's folio number-rows runs with --touch, and its metrics are
                       scraped every second. A baseline runs without them
  --features           time every endpoint, client method and command instead, on a large and a small state
  --calls PATTERN      with --features: only the calls whose names match this regular expression, such as "^rest list"
  --size N             with --features: the large state's documents (default 100000, and 10000 with --quick)
  --baseline FOLDER    with --workloads, --invoices or --features: take turns with another built checkout, such as
                       the last release
  --quick              one short run per load, and no draws from many sequences unless you ask for them
  --seconds N          seconds per run (default 10, and 30 for --rates)
  --runs N             runs per load, of which the median is reported (default 3)
  --only LIST          of rest, grpc (a call for each draw), stream (many draws on one gRPC stream) and go (Folio's and
                       etcd's own Go clients); default: all
  --kills N            kill the leader N times under 64 goroutines, and report the longest waits
  --in-flight 1,64     requests in flight (default 1,64,256); with --invoices, workers (default 1,16,64)
  --nodes 1|3|5        (default 3)
  --at leader|follower which node gets the requests (default leader)
  --built-in           use the JavaScript load generators, even where wrk and h2load are installed
  --against LIST       systems to compare with: etcd,redis,postgresql (default: all that are installed), or none
  --rates LIST         average calls a second, at random times on a new and a warm cluster (default 20,1000), or none
  --warm-after N       how many draws make a cluster warm (default 30000)
  --sequences LIST     numbers of sequences to draw from at random (default 1,1000,10000), or none
  --no-documents       draw without a document_ref; by default each draw has a new, random one
  --no-stock           skip the stock benchmark
  --page FILE          the page with plots (default dist/bench.html)
  --json FILE          also write the results as JSON
  --help               this text
`;

function listOf<Value>(text: string, read: (part: string) => Value): Value[] {
  return text === "none" ? [] : text.split(",").map(read);
}

/** Reads a list of names, or "all". */
function someOf<Name extends string>(
  option: string,
  text: string | undefined,
  names: readonly Name[],
): readonly Name[] {
  return text === "all" ? names : [...new Set(text?.split(","))].map((part) => oneOf(option, part, names));
}

/** Rejects options that would have no effect beside the others. */
function requireOneMode(given: readonly string[]): void {
  const modes = {
    server: SERVER_OPTIONS,
    workloads: WORKLOAD_OPTIONS,
    invoices: INVOICE_OPTIONS,
    features: FEATURE_OPTIONS,
  };
  for (const [mode, allowed] of Object.entries(modes)) {
    const unused = given.includes(mode) ? given.find((name) => !allowed.includes(name)) : undefined;
    if (unused !== undefined) throw new UsageError(`--${unused} can't be combined with --${mode}`);
  }
  if (given.includes("baseline") && !["workloads", "invoices", "features"].some((mode) => given.includes(mode)))
    throw new UsageError("--baseline needs --workloads, --invoices or --features");
  const forFeatures = ["calls", "size"].find((name) => given.includes(name));
  if (forFeatures !== undefined && !given.includes("features"))
    throw new UsageError(`--${forFeatures} needs --features`);
  if (given.includes("standby") && !given.includes("invoices")) throw new UsageError("--standby needs --invoices");
}

function featuresOf(values: ReturnType<typeof readParameters>["values"]): BenchOptions["features"] {
  if (values.features !== true) return undefined;
  const size = wholeNumber("size", values.size ?? (values.quick === true ? "10000" : "100000"), 10_000_000);
  if (size < SIZE_MIN) throw new UsageError(`--size must be at least ${SIZE_MIN}`);
  try {
    return { calls: new RegExp(values.calls), size };
  } catch (error) {
    throw new UsageError(`--calls takes a regular expression: ${errorText(error)}`);
  }
}

/** @returns undefined when only help was asked for; @throws UsageError */
export function parseOptions(parameters: readonly string[]): BenchOptions | undefined {
  const { values, tokens } = readParameters(parameters);
  if (values.help === true) return undefined;
  const seconds = wholeNumber("seconds", values.seconds ?? (values.quick === true ? "2" : "10"), 600);
  const long = (list: string): string => (values.quick === true ? "none" : list);
  const loads = values.only.split(",").map((text) => oneOf("only", text, LOADS));
  const given = tokens.flatMap((token) => (token.kind === "option" ? token.name : []));
  requireOneMode(given);
  const invoices = someOf("invoices", values.invoices, INVOICE_WAYS);
  const forTimer = (["backlog", "touch-and-metrics"] as const).find((name) => values[name] !== undefined);
  if (forTimer !== undefined && values.invoices !== "timer")
    throw new UsageError(`--${forTimer} needs --invoices timer`);
  const inFlight = values["in-flight"] ?? (invoices.length > 0 ? "1,16,64" : "1,64,256");
  if (values.kills !== undefined && values.nodes === "1") throw new UsageError("--kills needs 3 or 5 nodes");
  return {
    seconds,
    arrivalSeconds: values.seconds === undefined ? 3 * seconds : seconds,
    runs: wholeNumber("runs", values.runs ?? (values.quick === true ? "1" : "3"), 99),
    server: values.server === undefined ? undefined : addressOf(values.server),
    goClients: loads.includes("go"),
    kills: values.kills === undefined ? 0 : wholeNumber("kills", values.kills, 1000),
    warmUpSeconds: Math.max(2, Math.ceil(seconds / 5)),
    protocols: loads.filter((load) => load !== "go"),
    inFlight: inFlight.split(",").map((text) => wholeNumber("in-flight", text, 4096)),
    nodes: Number(oneOf("nodes", values.nodes, ["1", "3", "5"])),
    at: oneOf("at", values.at, ["leader", "follower"]),
    builtIn: values["built-in"] === true,
    against: listOf(values.against, (text) => oneOf("against", text, systemNames)),
    rates: listOf(values.rates ?? "20,1000", (text) => wholeNumber("rates", text, 100_000)),
    warmAfter: wholeNumber("warm-after", values["warm-after"], 10_000_000),
    sequences: listOf(values.sequences ?? long("1,1000,10000"), (text) => wholeNumber("sequences", text, 999_999)),
    guard: values["no-documents"] === true ? "none" : "document",
    stock: values["no-stock"] !== true,
    workloads: someOf("workloads", values.workloads, WORKLOAD_NAMES),
    invoices,
    standby: values.standby === true,
    backlog: values.backlog === undefined ? 0 : wholeNumber("backlog", values.backlog, 1_000_000),
    touchAndMetrics: values["touch-and-metrics"] === true,
    features: featuresOf(values),
    baseline: values.baseline,
    json: values.json,
    page: values.page,
  };
}

function readParameters(parameters: readonly string[]) {
  try {
    return parseArgs({
      args: [...parameters],
      tokens: true,
      options: {
        quick: { type: "boolean" },
        "no-stock": { type: "boolean" },
        "no-documents": { type: "boolean" },
        seconds: { type: "string" },
        only: { type: "string", default: LOADS.join(",") },
        runs: { type: "string" },
        kills: { type: "string" },
        server: { type: "string" },
        "in-flight": { type: "string" },
        nodes: { type: "string", default: "3" },
        at: { type: "string", default: "leader" },
        "built-in": { type: "boolean" },
        against: { type: "string", default: systemNames.join(",") },
        rates: { type: "string" },
        "warm-after": { type: "string", default: "30000" },
        sequences: { type: "string" },
        workloads: { type: "string" },
        invoices: { type: "string" },
        standby: { type: "boolean" },
        backlog: { type: "string" },
        "touch-and-metrics": { type: "boolean" },
        features: { type: "boolean" },
        calls: { type: "string", default: "" },
        size: { type: "string" },
        baseline: { type: "string" },
        json: { type: "string" },
        page: { type: "string", default: "dist/bench.html" },
        help: { type: "boolean", short: "h" },
      },
    });
  } catch (error) {
    throw new UsageError(errorText(error));
  }
}
