import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { errorText } from "../../src/lib/thrown.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { median } from "../endurance/pauses.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { childrenOf, preciseProcessorMs } from "../lib/processor-time.js";
import { UsageError } from "../lib/usage.js";
import type { Caller } from "./caller.js";
import { findClientPrograms, openCallers } from "./callers.js";

/** The large state is this many times the small one. */
const GROWTH = 10;
/** A round repeats a call for about this long, within a limit that keeps the writes from changing the state much. */
const ROUND_MS = 200;
const REPEATS_MAX = 20;
/** The unit of all costs. It has a long warm-up, so that it depends little on which calls ran before. */
const DRAW = { name: "rest drawNumber", warmUps: 1000, repeats: 200 };
const IDLE_READINGS = 8;
const IDLE_READING_MS = 500;

/** One call's medians on the large state. A call that failed has no figures. */
export type FeatureCost = { readonly call: string } & (
  | { readonly failure: string }
  | {
      /** The CPU time of all nodes. */
      readonly nodesMs: number;
      /** The CPU time of the client or command. */
      readonly callerMs: number;
      /** Their sum, as a multiple of that on the small state. */
      readonly growth: number;
      /** Their sum, as a multiple of the baseline's; NaN without one. */
      readonly ratio: number;
      /** The longest time that a node's thread worked without a break; 0 if it was too short for the probe. */
      readonly blockMs: number;
    }
);

export interface FeatureCosts {
  /** The CPU time of all nodes for one REST draw. */
  readonly drawMs: number;
  readonly costs: readonly FeatureCost[];
  /** The calls that have no sample, by caller. */
  readonly leftOut: Readonly<Record<string, readonly string[]>>;
}

/** A filled cluster with its callers. */
export interface Subject {
  /** Such as "the small state". */
  readonly name: string;
  readonly pids: readonly number[];
  readonly callers: readonly Caller[];
  /** The file that thread-probe.ts appends to. */
  readonly blocks: string;
  /** The share of a processor that the nodes use without any calls. */
  readonly idleShare: number;
}

function namedCalls(callers: readonly Caller[]) {
  return callers.flatMap(({ name, calls, pid }) =>
    calls.map((call) => ({ ...call, name: `${name} ${call.name}`, pid })),
  );
}

/** Makes a call several times, one after the other. @returns the averages, and the longest block */
async function timeCall(subject: Subject, name: string, repeats: number) {
  const call = namedCalls(subject.callers).find((one) => one.name === name);
  if (call === undefined) throw new Error(`${subject.name} doesn't have this call`);
  const callerPids = [call.pid ?? process.pid];
  const prepared: (() => Promise<unknown>)[] = [];
  for (let repeat = 0; repeat < repeats; repeat++) prepared.push(await call.prepare());
  writeFileSync(subject.blocks, "");
  const nodesBefore = preciseProcessorMs(subject.pids);
  const [callerBefore, start] = [preciseProcessorMs(callerPids), performance.now()];
  for (const send of prepared) {
    await send().catch((error: unknown) => Promise.reject(new Error(`on ${subject.name}: ${errorText(error)}`)));
  }
  const [elapsedMs, callerMs] = [performance.now() - start, preciseProcessorMs(callerPids) - callerBefore];
  const nodesMs = Math.max(0, preciseProcessorMs(subject.pids) - nodesBefore - subject.idleShare * elapsedMs);
  const blockMs = Math.max(...readFileSync(subject.blocks, "utf8").split("\n").map(Number));
  return { nodesMs: nodesMs / repeats, callerMs: callerMs / repeats, elapsedMs: elapsedMs / repeats, blockMs };
}

type Timing = Awaited<ReturnType<typeof timeCall>>;

/**
 * The subjects take turns, because the machine's own speed changes within minutes. The first call only warms up, but
 * its block counts.
 * @param subjects the large state, the small one, and optionally the baseline's large state
 */
export async function measureCall(subjects: readonly Subject[], call: string, runs: number): Promise<FeatureCost> {
  const takeTurns = async (repeats: number) => {
    const timings: Timing[] = [];
    for (const subject of subjects) timings.push(await timeCall(subject, call, repeats));
    return timings as [Timing, ...Timing[]];
  };
  try {
    const [first] = await takeTurns(1);
    const repeats = Math.min(REPEATS_MAX, Math.ceil(ROUND_MS / first.elapsedMs));
    const rounds: [Timing, ...Timing[]][] = [];
    for (let round = 0; round < runs; round++) rounds.push(await takeTurns(repeats));
    const totalOf = (timing?: Timing) => (timing === undefined ? Number.NaN : timing.nodesMs + timing.callerMs);
    const ratioTo = (other: number) => median(rounds.map((round) => totalOf(round[0]) / totalOf(round[other])));
    return {
      call,
      nodesMs: median(rounds.map(([large]) => large.nodesMs)),
      callerMs: median(rounds.map(([large]) => large.callerMs)),
      growth: ratioTo(1),
      ratio: ratioTo(2),
      blockMs: Math.max(first.blockMs, ...rounds.map(([large]) => large.blockMs)),
    };
  } catch (error) {
    return { call, failure: errorText(error) };
  }
}

/** Takes the least of several readings, because the nodes may still be compacting what was written. */
async function withIdleShare(subject: Omit<Subject, "idleShare">): Promise<Subject> {
  const { pids } = subject;
  const shares: number[] = [];
  while (shares.length < IDLE_READINGS) {
    const [before, start] = [preciseProcessorMs(pids), performance.now()];
    await pause(IDLE_READING_MS);
    shares.push((preciseProcessorMs(pids) - before) / (performance.now() - start));
  }
  return { ...subject, idleShare: Math.min(...shares) };
}

interface Plan {
  readonly size: number;
  readonly calls: RegExp;
  readonly runs: number;
  readonly baseline: string | undefined;
  readonly apiKey: string;
  /** An empty folder for all files. */
  readonly top: string;
  start(folder: string, checkout: string | undefined, env: NodeJS.ProcessEnv): Promise<LocalCluster>;
  say(text: string): void;
}

async function measureAll(subjects: readonly [Subject, ...Subject[]], plan: Plan): Promise<FeatureCosts> {
  const [large] = subjects;
  const chosen = namedCalls(large.callers).filter(({ name }) => plan.calls.test(name));
  if (chosen.length === 0) throw new UsageError(`--calls ${plan.calls.source} matches no call`);
  const costs: FeatureCost[] = [];
  for (const { name } of chosen.toSorted((a, b) => Number(b.isRead) - Number(a.isRead))) {
    plan.say(`${name} ...`);
    costs.push(await measureCall(subjects, name, plan.runs));
  }
  await timeCall(large, DRAW.name, DRAW.warmUps);
  const { nodesMs: drawMs } = await timeCall(large, DRAW.name, DRAW.repeats);
  return { drawMs, costs, leftOut: Object.fromEntries(large.callers.map(({ name, leftOut }) => [name, leftOut])) };
}

export async function measureFeatures(plan: Plan): Promise<FeatureCosts> {
  const { size, baseline, apiKey, say } = plan;
  const programs = await findClientPrograms(say);
  const clusters: LocalCluster[] = [];
  const allCallers: Caller[] = [];
  const open = async (name: string, size: number, checkout?: string) => {
    say(`filling ${name} with ${size} documents ...`);
    const folder = mkdtempSync(join(plan.top, "cluster-"));
    const blocks = join(folder, "blocks");
    const probe = import.meta.resolve("../endurance/thread-probe.js");
    const env = { ORDERS_ENABLED: "true", NODE_OPTIONS: `--import=${probe}`, THREAD_PROBE_FILE: blocks };
    const cluster = await plan.start(folder, checkout, env);
    clusters.push(cluster);
    const callers = await openCallers(cluster, { ...programs, apiKey, folder, size, checkout });
    allCallers.push(...callers);
    const pids = pidsOf(cluster).flatMap((pid) => [pid, ...childrenOf(pid)]);
    return { name, pids, callers, blocks };
  };
  try {
    const large = await open("the large state", size);
    const small = await open("the small state", Math.ceil(size / GROWTH));
    const others = baseline === undefined ? [] : [await open("the baseline", size, baseline)];
    const subjects = await Promise.all([withIdleShare(large), withIdleShare(small), ...others.map(withIdleShare)]);
    return await measureAll(subjects, plan);
  } finally {
    for (const caller of allCallers) caller.close?.();
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
}
