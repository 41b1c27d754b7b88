import Table from "cli-table3";
import { type LoadOutcome, type Protocol, rate, withWork } from "../drivers/load.js";
import type { FeatureCosts } from "../features/measure.js";
import type { Sharing, TimeLine } from "../lib/metrics.js";
import { machine, plainTable } from "../lib/printing.js";
import { ETCD } from "../systems/etcd.js";
import { POSTGRESQL, WITH_STANDBY } from "../systems/postgresql.js";
import type { Compared } from "./comparison.js";
import type { Kill } from "./leader-kills.js";
import type { Spread } from "./many-sequences.js";
import type { Arrivals } from "./random-arrivals.js";
import type { WorkloadCost } from "./workload-costs.js";

/** One measurement of the cluster, and of the baseline server (echo.ts) under the same load. */
export interface Row extends Sharing {
  readonly protocol: Protocol;
  readonly generator: string;
  readonly inFlight: number;
  readonly cluster: LoadOutcome;
  readonly echo: LoadOutcome;
  /** CPU time per number, summed over all nodes; NaN if unknown. */
  readonly processorUsPerNumber: number;
  /** CPU time per number of the leader's main thread, which limits the rate; NaN if unknown. */
  readonly mainThreadUsPerNumber: number;
  /** undefined: the load went to a follower. */
  readonly timeLine: TimeLine | undefined;
  /** How the sequence's status disagrees with what was acknowledged; "" when it agrees. */
  readonly disagreement: string;
}

/** The cluster's CPU time for reading all products page by page. */
export interface ProductListing {
  readonly products: number;
  readonly processorMs: number;
}

/** Concurrent changes of stock, each to a different product. */
export interface StockChanges {
  readonly listings: readonly ProductListing[];
  readonly outcome: LoadOutcome;
  readonly processorUsPerNumber: number;
  /** How the products' versions disagree with what was acknowledged; "" when they agree. */
  readonly disagreement: string;
}

/** All that one run measured. */
export interface Results {
  readonly rows: readonly Row[];
  /** All systems' results, including Folio's. */
  readonly compared: readonly Compared[];
  /** Calls at random times, at a steady average rate, on a new cluster. */
  readonly steady: readonly Arrivals[];
  /** Calls at random times, at the same rates, on a warm cluster. */
  readonly warm: readonly Arrivals[];
  readonly spread: readonly Spread[];
  readonly stock: readonly StockChanges[];
  readonly kills: readonly Kill[];
  readonly workloads?: readonly WorkloadCost[];
  readonly features?: FeatureCosts;
}

export const GUARANTEE =
  "on the disks of a majority of the nodes, with who drew it and when; a repeated call gets the same number";

const SYSTEMS: Readonly<Record<Protocol, string>> = {
  rest: "Folio REST",
  grpc: "Folio gRPC",
  stream: "Folio gRPC, one stream",
};

/** Converts one of Folio's rows to the form used for comparisons. */
export function asCompared({
  protocol,
  inFlight,
  cluster: outcome,
  processorUsPerNumber,
  disagreement,
}: Row): Compared {
  const system = SYSTEMS[protocol];
  return { system, guarantee: GUARANTEE, inFlight, outcome, processorUsPerNumber, disagreement };
}

function decimal(value: number | undefined, digits: number): string {
  return value === undefined || !Number.isFinite(value) ? "-" : value.toFixed(digits);
}

/** The table of all systems, with each one's guarantee. */
export function comparisonTable(compared: readonly Compared[]): string {
  const rows = compared.map(({ system, inFlight, outcome, processorUsPerNumber, disagreement }) => [
    system,
    inFlight,
    Math.round(rate(outcome)),
    decimal(outcome.latencyMs.p50, 2),
    decimal(outcome.latencyMs.p99, 2),
    outcome.failed,
    decimal(processorUsPerNumber, 0),
    disagreement === "" ? "agrees" : disagreement,
  ]);
  const guarantees = new Map(compared.map(({ system, guarantee }) => [system, guarantee]));
  const words = [...guarantees].map(([system, guarantee]) => `${system}: ${guarantee}.`);
  const head = ["system", "in flight", "numbers/s", "p50 ms", "p99 ms", "failed", "CPU µs/number", "count"];
  return [plainTable(head, rows), "A number that was returned is", ...words].join("\n");
}

function arrivalsTable(cluster: "new" | "warm", arrivals: readonly Arrivals[]): string {
  const rows = arrivals.map(({ system, ratePerSecond, failed, latencyMs, processorUsPerNumber, disagreement }) => {
    const { p50, p99, p999, max } = latencyMs;
    const rival = system.replace("Folio", "etcd");
    const theirs = arrivals.find(
      (row) => rival !== system && row.system === rival && row.ratePerSecond === ratePerSecond,
    );
    const ratios =
      theirs === undefined ? [undefined, undefined] : [p50 / theirs.latencyMs.p50, p99 / theirs.latencyMs.p99];
    const figures = [p50, p99, p999, max, ...ratios].map((value) => decimal(value, 2));
    return [system, ratePerSecond, ...figures, failed, decimal(processorUsPerNumber, 0), disagreement || "agrees"];
  });
  const latencies = ["p50 ms", "p99 ms", "p99.9 ms", "max ms", "p50 ÷ etcd", "p99 ÷ etcd"];
  return plainTable(
    [`at random, ${cluster} cluster`, "calls/s", ...latencies, "failed", "CPU µs/number", "count"],
    rows,
  );
}

function stockTable(stock: readonly StockChanges[]): string {
  const rows = stock.map(({ outcome, processorUsPerNumber, disagreement }) => [
    Math.round(rate(outcome)),
    decimal(outcome.latencyMs.p50, 2),
    decimal(outcome.latencyMs.p99, 2),
    outcome.failed,
    decimal(processorUsPerNumber, 0),
    disagreement || "agrees",
  ]);
  return plainTable(["changes of stock/s", "p50 ms", "p99 ms", "failed", "CPU µs/change", "count"], rows);
}

function listingTable(stock: readonly StockChanges[]): string {
  const rows = stock.flatMap(({ listings }) => listings.map((one) => [one.products, decimal(one.processorMs, 0)]));
  return plainTable(["products read page by page", "CPU ms"], rows);
}

function spreadTable(spread: readonly Spread[]): string {
  const rows = spread.map(({ sequences, outcome, processorUsPerNumber }) => [
    sequences,
    Math.round(rate(outcome)),
    decimal(outcome.latencyMs.p99, 2),
    decimal(processorUsPerNumber, 0),
  ]);
  return plainTable(["sequences drawn from", "numbers/s", "p99 ms", "CPU µs/number"], rows);
}

export function table(rows: readonly Row[]): string {
  const output = new Table({
    // biome-ignore format: several to a line
    head: [
      "load", "in flight", "draws/s", "p50 ms", "p95", "p99", "max", "failed",
      "commands/entry", "entries/sync", "bare/s", "ratio", "main thread µs", "status",
    ],
    style: { head: [], border: [], compact: true },
    colAligns: ["left", ...Array.from({ length: 12 }, () => "right" as const), "left"],
  });
  for (const row of rows) {
    const { p50, p95, p99, max } = row.cluster.latencyMs;
    output.push([
      `${row.protocol} ${row.generator}`,
      row.inFlight,
      Math.round(rate(row.cluster)),
      ...[p50, p95, p99, max].map((value) => decimal(value, 2)),
      row.cluster.failed,
      decimal(row.commandsPerEntry, 1),
      decimal(row.entriesPerSync, 2),
      Math.round(rate(row.echo)),
      decimal(rate(row.cluster) / rate(row.echo), 2),
      decimal(row.mainThreadUsPerNumber, 0),
      row.disagreement === "" ? "agrees" : row.disagreement,
    ]);
  }
  return output.toString();
}

/** The stages of a draw, for the loads that went to the leader. */
export function timeLineTable(rows: readonly Row[]): string {
  const lines = rows.flatMap(({ protocol, inFlight, timeLine }) => {
    if (timeLine === undefined) return [];
    const { waits, written, applied, atEdge } = timeLine;
    return [[protocol, inFlight, ...[waits, written, applied, atEdge].map((value) => decimal(value, 2))]];
  });
  const head = ["where a draw's ms go", "in flight", "waits for its entry", "log write", "others, apply", "API"];
  return plainTable(head, lines);
}

/** The name of the rows measured with a system's Go client. */
export function withGoClient(system: "Folio" | "etcd"): string {
  return `${system}, Go client`;
}

export const ETCD_PLAIN_PUT = "etcd, put without a document";

/** Each way to call Folio, and the rows that it is compared with. */
const RIVALS: Readonly<Record<string, readonly string[]>> = {
  [withGoClient("Folio")]: [withGoClient("etcd"), POSTGRESQL, WITH_STANDBY],
  [withWork(withGoClient("Folio"))]: [withWork(POSTGRESQL)],
  [SYSTEMS.rest]: [ETCD, ETCD_PLAIN_PUT],
  [SYSTEMS.grpc]: [ETCD],
};

function ratioRows(compared: readonly Compared[]): (string | number)[][] {
  return compared.flatMap(({ system, inFlight, outcome: ours }) =>
    compared
      .filter((row) => RIVALS[system]?.includes(row.system) && row.inFlight === inFlight)
      .map(({ system: rival, outcome: theirs }) => {
        const ratios = [rate(ours) / rate(theirs), ours.latencyMs.p50 / theirs.latencyMs.p50];
        return [`${system} ÷ ${rival}`, inFlight, ...ratios.map((ratio) => decimal(ratio, 2))];
      }),
  );
}

function killTable(kills: readonly Kill[]): string {
  const rows = kills.map(({ outcome, disagreement }, index) => [
    index + 1,
    decimal(outcome.latencyMs.max, 0),
    outcome.failed,
    disagreement || "agrees",
  ]);
  return plainTable(["leader killed", "longest wait ms", "failed", "count"], rows);
}

function workloadTable(costs: readonly WorkloadCost[]): string {
  const rows = costs.map(({ workload, system, perSecond, rateRatio, processorUs, ratio, disagreement }) => [
    workload,
    system,
    Math.round(perSecond),
    decimal(rateRatio, 2),
    decimal(processorUs, 0),
    decimal(ratio, 2),
    disagreement || "passed",
  ]);
  const head = [
    "workload",
    "system",
    "per second",
    "Folio's rate ÷ this",
    "CPU µs each",
    "Folio's CPU ÷ this",
    "check",
  ];
  return plainTable(head, rows);
}

function waitRows(costs: readonly WorkloadCost[]): string[][] {
  return costs.flatMap(({ workload, system, waitForNumberMs: wait }) =>
    wait === undefined ? [] : [[workload, system, decimal(wait.p50, 0), decimal(wait.p99, 0)]],
  );
}

function featureTable({ drawMs, costs, leftOut }: FeatureCosts): string {
  const rows = costs.map((cost) => {
    if ("failure" in cost) return [cost.call, "FAILED", "", "", "", "", ""];
    const { call, nodesMs, callerMs, growth, ratio, blockMs } = cost;
    const figures = [nodesMs / drawMs, nodesMs, callerMs, growth].map((value) => decimal(value, 1));
    return [call, ...figures, blockMs || "", decimal(ratio, 2)];
  });
  const head = ["call", "draws", "nodes' CPU ms", "caller's CPU ms", "growth", "longest block ms", "÷ baseline"];
  return [
    plainTable(head, rows),
    `One draw over REST takes ${decimal(drawMs, 2)} ms of the nodes' CPU time.`,
    ...Object.entries(leftOut).map(([caller, names]) => `Left out of ${caller}: ${names.join(", ") || "nothing"}.`),
    ...costs.flatMap((cost) => ("failure" in cost ? `${cost.call} FAILED ${cost.failure}` : [])),
  ].join("\n");
}

/** The tables of what was measured. */
export function formatTables({
  rows,
  compared,
  steady,
  warm,
  spread,
  stock,
  kills,
  workloads = [],
  features,
}: Results): string[] {
  const shown = <One>(list: readonly One[], write: (list: readonly One[]) => string) =>
    list.length > 0 ? [write(list)] : [];
  return [
    shown(steady, (list) => arrivalsTable("new", list)),
    shown(warm, (list) => arrivalsTable("warm", list)),
    shown(rows, table),
    shown(rows, timeLineTable),
    shown(compared, comparisonTable),
    shown(ratioRows(compared), (ratios) => plainTable(["ratio", "in flight", "numbers/s", "p50"], ratios)),
    shown(spread, spreadTable),
    shown(stock, stockTable),
    shown(stock, listingTable),
    shown(kills, killTable),
    shown(workloads, workloadTable),
    shown(waitRows(workloads), (waits) => plainTable(["from commit to number", "system", "p50 ms", "p99 ms"], waits)),
    features === undefined ? [] : [featureTable(features)],
  ].flat();
}

/** All results as JSON, with the machine and the options. */
export function asJson({ rows, ...more }: Results, run: Readonly<Record<string, unknown>>): string {
  const measured = rows.map((row) => ({ ...row, drawsPerSecond: rate(row.cluster), barePerSecond: rate(row.echo) }));
  return `${JSON.stringify({ at: new Date().toISOString(), machine: machine(), run, rows: measured, ...more }, undefined, 2)}\n`;
}
