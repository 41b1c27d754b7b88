import type { ClientHttp2Session } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";
import type { Draws, GoClient, GoSystem } from "../drivers/go-load.js";
import { spread } from "../drivers/grpc-frame.js";
import { callOn, http2Load, sessionsTo } from "../drivers/http2-load.js";
import {
  type ArrivalOutcome,
  type ArrivalPlan,
  disagreement,
  type GrpcCall,
  type Guard,
  latencyHistogram,
  toPercentiles,
} from "../drivers/load.js";
import type { RunningSystem } from "../systems/other-system.js";
import { withProcessorTime } from "./comparison.js";

const COUNTER = "BENCH-RANDOM";
/**
 * The concurrency of the warm-up. The load with random arrivals opens as many connections as this many callers would.
 */
const CALLERS = 64;
/** The load gives up with this many calls pending, since more would only use up memory. */
const PENDING_MAX = 20_000;

/** Calls at random times to one system. The latencies are each the median of the runs. */
export interface Arrivals {
  readonly system: string;
  readonly ratePerSecond: number;
  readonly answered: number;
  readonly failed: number;
  readonly latencyMs: { readonly p50: number; readonly p99: number; readonly p999: number; readonly max: number };
  /** The servers' CPU time per number, summed over all nodes; NaN if unknown. */
  readonly processorUsPerNumber: number;
  /** How a run's counter disagrees with what was acknowledged; "" when all agree. */
  readonly disagreement: string;
}

type FreshCluster = Required<Pick<RunningSystem, "grpc" | "goClient" | "pids" | "count" | "stop">>;

/** A system that is started anew for each run, because a node at a low rate stays cold for a long time. */
export interface FreshSystem {
  readonly name: string;
  start(): Promise<FreshCluster>;
}

interface Options {
  readonly rates: readonly number[];
  readonly runs: number;
  readonly seconds: number;
  readonly guard: Guard;
  /** How many draws make a cluster warm. */
  readonly warmAfter: number;
  /** The Go load generators that could be built. A system without one gets unary calls from `node:http2`. */
  readonly goClients: ReadonlyMap<GoSystem, GoClient>;
  readonly say: (text: string) => void;
}

/** The systems take turns at each rate, run by run. Each run measures one cluster twice: new, and warm. */
export async function measureArrivals(systems: readonly FreshSystem[], options: Options) {
  const results = { steady: [] as Arrivals[], warm: [] as Arrivals[] };
  for (const ratePerSecond of options.rates) {
    const runs: { readonly steady: Run; readonly warm: Run }[] = [];
    for (let run = 1; run <= options.runs; run++) {
      for (const system of systems) {
        options.say(`${system.name}, ${ratePerSecond} calls a second on a new cluster and a warm one, run ${run} ...`);
        runs.push(await runOnce(system, { ratePerSecond, seconds: options.seconds }, options));
      }
    }
    for (const phase of ["steady", "warm"] as const) {
      const all = runs.map((run) => run[phase]);
      for (const system of new Set(all.map((run) => run.system))) {
        results[phase].push({ system, ratePerSecond, ...summarize(all.filter((run) => run.system === system)) });
      }
    }
  }
  return results;
}

interface Run {
  readonly system: string;
  readonly outcome: ArrivalOutcome;
  readonly processorUsPerNumber: number;
  readonly disagreement: string;
}

async function runOnce(system: FreshSystem, plan: ArrivalPlan, { goClients, guard, warmAfter }: Options) {
  const cluster = await system.start();
  const { grpc, goClient } = cluster;
  const client = goClients.get(goClient.program);
  const measure = async (counter: string): Promise<Run> => {
    const { outcome, processorUsPerNumber } = await withProcessorTime(
      () => cluster.pids,
      () =>
        client === undefined
          ? callAtRandom(grpc, grpc.call(counter, guard), plan)
          : client.atRandom(goClient.addresses, counter, plan),
    );
    return {
      system: `${system.name}, ${client === undefined ? "node:http2" : "Go client"}`,
      outcome,
      processorUsPerNumber,
      disagreement: disagreement(await cluster.count(counter), outcome),
    };
  };
  const inLoop: Draws =
    client?.inLoop(goClient.addresses) ??
    ((prefix, inFlight, seconds) =>
      http2Load.run({ ...grpc, call: grpc.call(prefix, guard), prefix, inFlight, seconds, guard }));
  try {
    const steady = await measure(COUNTER);
    for (let drawn = steady.outcome.acknowledged; drawn < warmAfter; ) {
      const { acknowledged } = await inLoop(`${COUNTER}-WARM-UP`, CALLERS, 1);
      if (acknowledged === 0) throw new Error(`${system.name} answered no call for a second while it was warmed up`);
      drawn += acknowledged;
    }
    return { steady, warm: await measure(`${COUNTER}-WARM`) };
  } finally {
    await cluster.stop();
  }
}

export function summarize(runs: readonly Omit<Run, "system">[]): Omit<Arrivals, "system" | "ratePerSecond"> {
  const middle = (values: number[]) => values.sort((a, b) => a - b)[runs.length >> 1] ?? Number.NaN;
  const median = (name: keyof Arrivals["latencyMs"]) => middle(runs.map(({ outcome }) => outcome.latencyMs[name]));
  const total = (name: "acknowledged" | "failed") => runs.reduce((sum, { outcome }) => sum + outcome[name], 0);
  return {
    answered: total("acknowledged"),
    failed: total("failed"),
    latencyMs: { p50: median("p50"), p99: median("p99"), p999: median("p999"), max: median("max") },
    processorUsPerNumber: middle(runs.map((run) => run.processorUsPerNumber)),
    disagreement: runs.find((run) => run.disagreement !== "")?.disagreement ?? "",
  };
}

/** Sends unary calls at random times (a Poisson process), like `atRandom` in go/load/load.go. */
export async function callAtRandom(
  at: { readonly host: string; readonly port: number },
  call: GrpcCall,
  { ratePerSecond, seconds }: ArrivalPlan,
): Promise<ArrivalOutcome> {
  const sessions = await sessionsTo(at.host, at.port, spread(CALLERS).connections);
  const histogram = latencyHistogram();
  const pending = new Set<Promise<void>>();
  let failed = 0;
  const send = async (session: ClientHttp2Session): Promise<void> => {
    const sentAt = performance.now();
    if ((await callOn(session, call)) !== "0") failed++;
    else histogram.recordValue(Math.max(1, Math.round((performance.now() - sentAt) * 1000)));
  };
  const start = performance.now();
  const gapMs = () => (-Math.log(1 - Math.random()) * 1000) / ratePerSecond;
  let sent = 0;
  for (let due = start; due < start + seconds * 1000; due += gapMs()) {
    if (due > performance.now()) await pause(due - performance.now());
    if (pending.size >= PENDING_MAX) {
      failed++;
      continue;
    }
    const sending = send(sessions[sent++ % sessions.length] as ClientHttp2Session).finally(() =>
      pending.delete(sending),
    );
    pending.add(sending);
  }
  await Promise.all(pending);
  for (const session of sessions) session.close();
  const latencyMs = { ...toPercentiles(histogram), p999: histogram.getValueAtPercentile(99.9) / 1000 };
  return { acknowledged: histogram.totalCount, failed, unknownMax: failed, seconds, latencyMs };
}
