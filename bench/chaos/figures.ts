import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { http2Load } from "../drivers/http2-load.js";
import { disagreement, rate } from "../drivers/load.js";
import { processorSeconds } from "../lib/processor-time.js";
import { SEQUENCES } from "./callers.js";
import { LONGER_ROUTE, VARYING_DELAY } from "./changing-delay.js";
import { FROZEN_LEADER } from "./frozen-leader.js";
import { issuing } from "./history.js";
import { measureOverload, OVERLOAD } from "./overload.js";
import { pausesIn } from "./pauses.js";
import { counterAt, type Trial, takeAway, waitUntil } from "./trial.js";

const CALLERS = 64;
const MISSED_BYTES = 1_000_000;
const JOIN_DRAWS = 50_000;
const DRAWS_AT_ONCE = 250;
const WARM_UP_SECONDS = 8;
const RATE_SECONDS = 5;
const KILLS = 5;
const QUIET_MS = 1200;

/** @returns a function that says how many bytes have passed between these nodes since now */
function meter({ system }: Trial, senders: readonly number[], receivers: readonly number[]): () => number {
  const total = () =>
    senders
      .flatMap((from) => receivers.filter((to) => to !== from).map((to) => system.network.bytes(from, to)))
      .reduce((sum, bytes) => sum + bytes, 0);
  const before = total();
  return () => total() - before;
}

async function lastFollower({ nodes, leaders }: Trial): Promise<number> {
  const leader = await leaders.current();
  return nodes.findLast((node) => node !== leader) as number;
}

/** Runs a preparation step without the links' delay and bandwidth limit, so that it finishes quickly. */
async function onLoopback({ system, link }: Trial, prepare: () => Promise<void>): Promise<void> {
  system.network.shape(() => ({}));
  await prepare();
  system.network.shape(() => link);
}

/** Times a node from its first byte to a peer, which leaves out the start of its process. */
async function timeReturn(trial: Trial, node: number, bringBack: () => Promise<unknown>): Promise<void> {
  const sent = meter(trial, [node], trial.nodes);
  const received = meter(trial, trial.nodes, [node]);
  let startMs = 0;
  const catchUp = async () => {
    await waitUntil(`node ${node} reached no peer`, () => sent() > 0);
    startMs = performance.now();
    await counterAt(trial, node, SEQUENCES.draw);
  };
  await Promise.all([catchUp(), bringBack()]).finally(() => trial.record("kB received", received() / 1000));
  trial.record("ms", performance.now() - startMs);
}

async function measureBurst(trial: Trial): Promise<void> {
  const { callers, nodes, burst, record } = trial;
  // Opens the connections.
  await callers.burst(nodes.length);
  const links = nodes.flatMap((from) => nodes.map((to) => meter(trial, [from], [to])));
  const stalls = monitorEventLoopDelay();
  stalls.enable();
  // The monitor only measures from its first tick on.
  await waitUntil("the monitor didn't start", () => stalls.count > 0);
  const startMs = performance.now();
  await callers.burst(burst).finally(() => {
    stalls.disable();
    record("ms longest stall of the proxies", stalls.max / 1e6);
  });
  record("ms", performance.now() - startMs);
  record("bytes per draw, busiest link", Math.max(...links.map((bytes) => bytes())) / burst);
}

async function measureCatchUp(trial: Trial): Promise<void> {
  const { callers, leaders, nodes, link, record } = trial;
  const absent = await lastFollower(trial);
  const bringBack = await takeAway(trial, "kill", absent);
  let missedBytes = 0;
  const earlier = callers.calls.length;
  await onLoopback(trial, async () => {
    while (missedBytes < MISSED_BYTES) {
      // The absent node misses what a follower receives. Choose that follower each time, since it may become the leader.
      const leader = await leaders.current();
      const follower = nodes.find((node) => node !== leader && node !== absent) as number;
      const received = meter(trial, nodes, [follower]);
      await callers.burst(CALLERS, [leader]);
      missedBytes += received();
    }
  });
  record("draws missed", callers.calls.length - earlier);
  if (link.bitsPerSecond !== undefined) record("ms that the link needs", (missedBytes * 8000) / link.bitsPerSecond);
  await timeReturn(trial, absent, bringBack);
}

async function measureJoin(trial: Trial): Promise<void> {
  await onLoopback(trial, async () => {
    for (let drawn = 0; drawn < JOIN_DRAWS; drawn += DRAWS_AT_ONCE) await trial.callers.burst(DRAWS_AT_ONCE);
    for (const node of trial.nodes) await counterAt(trial, node, SEQUENCES.draw);
  });
  const node = await lastFollower(trial);
  await timeReturn(trial, node, await takeAway(trial, "member", node));
}

async function measureRate(trial: Trial): Promise<void> {
  const draw = async (sequence: string, inFlight: number, seconds: number) => {
    const leader = await trial.leaders.current();
    const cpuSeconds = () => processorSeconds([trial.system.pid(leader) as number]);
    const cpuBefore = cpuSeconds();
    const outcome = await http2Load.run({ ...trial.system.loadTarget(leader, sequence), inFlight, seconds });
    const cpuUs = ((cpuSeconds() - cpuBefore) * 1e6) / outcome.acknowledged;
    const wrong = disagreement(await counterAt(trial, leader, sequence), outcome);
    if (wrong !== "") throw new Error(wrong);
    return { perSecond: rate(outcome), cpuUs };
  };
  // Warm up on the shaped links. After a warm-up on loopback, the nodes would still be adapting to the longer round
  // trip during the measurement.
  await draw("WARM-UP", 4 * CALLERS, WARM_UP_SECONDS);
  await sleep(QUIET_MS);
  for (const inFlight of [CALLERS, 4 * CALLERS]) {
    const { perSecond, cpuUs } = await draw(`RATE-${inFlight}`, inFlight, RATE_SECONDS);
    trial.record(`draws/s, ${inFlight} callers`, perSecond);
    if (Number.isFinite(cpuUs)) trial.record(`µs of the leader's CPU per draw, ${inFlight} callers`, cpuUs);
  }
}

async function measureFailover(trial: Trial): Promise<void> {
  const { callers, leaders, record } = trial;
  callers.start();
  for (let kill = 0; kill < KILLS; kill++) {
    await sleep(QUIET_MS);
    const leader = await leaders.current();
    const fromMs = performance.now();
    const bringBack = await takeAway(trial, "kill", leader);
    const deadAtUs = performance.now() * 1000;
    await waitUntil("no draw succeeded", () => issuing(callers.calls).some(({ start_us }) => start_us > deadAtUs));
    const issuedAtMs = issuing(callers.calls).map(({ end_us }) => end_us / 1000);
    const [longest] = pausesIn({ fromMs, toMs: performance.now() }, issuedAtMs, []);
    if (longest !== undefined) record("pause ms", longest.pauseMs);
    await bringBack();
  }
  await callers.stop();
}

/** Each is measured on a new cluster. Its `measure` rejects if the cluster doesn't finish. */
export const FIGURES = {
  burst: { about: "how long a burst takes, and its elections", measure: measureBurst },
  "catch-up": { about: `how long a voter needs after it missed ${MISSED_BYTES / 1e6} MB`, measure: measureCatchUp },
  rate: { about: `draws per second at the leader, with ${CALLERS} and ${4 * CALLERS} callers`, measure: measureRate },
  failover: { about: `the pause when the leader is killed, ${KILLS} times`, measure: measureFailover },
  "frozen-leader": FROZEN_LEADER,
  join: { about: `how long a new member needs for ${JOIN_DRAWS} draws`, measure: measureJoin },
  snapshot: { about: "the same join after the log was truncated", measure: measureJoin },
  "varying-delay": VARYING_DELAY,
  "longer-route": LONGER_ROUTE,
  overload: {
    about: `draws arrive at ${OVERLOAD} times the capacity, whatever the responses do`,
    measure: measureOverload,
  },
} as const;
export type FigureName = keyof typeof FIGURES;
/** What `--measure` takes. An overload is chosen with `--faults`. */
export const FIGURE_NAMES = (Object.keys(FIGURES) as FigureName[]).filter((name) => name !== "overload");
