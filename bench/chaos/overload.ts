import type { Plot } from "../lib/html.js";
import { arrivalTimes, type Draw, endedBetween, requireOffered, startedBetween, succeeded } from "../offered/plan.js";
import { limitCpu } from "./cpu-quota.js";
import { electionsBetween } from "./leaders.js";
import { countIssued, keepBusy, offer, type Trial } from "./trial.js";

/** The offered rates, as multiples of the capacity: during the overload, and before and after it. */
export const OVERLOAD = 2;
const LIGHT_LOAD = 0.25;
const DEADLINE_MS = 2000;
const SEQUENCE = "OVERLOAD";
const LEAD_IN_SECONDS = 2;
const RECOVERY_SECONDS_MIN = 4;
/** A cluster has recovered once all draws that start within this time succeed. */
const STEADY_MS = 1000;
const BUCKET_MS = 500;

/** When the overload starts and ends, and when the light load after it ends. */
interface Phases {
  readonly fromMs: number;
  readonly toMs: number;
  readonly endMs: number;
}

/** The time from the end of the overload until draws succeed again; undefined if they never do. */
export function recoveryMs(draws: readonly Draw[], { toMs, endMs }: Phases): number | undefined {
  const failedAtMs = startedBetween(draws, toMs, endMs)
    .flatMap(([startMs, , outcome]) => (outcome === "ok" ? [] : startMs))
    .sort((one, other) => one - other);
  const steadyFromMs = [toMs, ...failedAtMs].find((atMs, next) => (failedAtMs[next] ?? endMs) - atMs >= STEADY_MS);
  return steadyFromMs === undefined ? undefined : steadyFromMs - toMs;
}

/**
 * The rows of the table. A success counts at the time when it ended, so that draws that were queued during the
 * overload but finished after it don't raise the rate.
 */
export function overloadRows(draws: readonly Draw[], { fromMs, toMs }: Phases, capacity: number, issued: number) {
  const seconds = (toMs - fromMs) / 1000;
  const offered = startedBetween(draws, fromMs, toMs);
  const successful = succeeded(draws);
  const successRate = endedBetween(successful, fromMs, toMs).length / seconds;
  const lateRate = endedBetween(successful, (fromMs + toMs) / 2, toMs).length / (seconds / 2);
  const unreceived = issued - successful.length;
  return {
    "offered/s": offered.length / seconds,
    "successful/s": successRate,
    "% of the capacity succeeded": (100 * successRate) / capacity,
    "% in the second half": (100 * lateRate) / capacity,
    "numbers reached no caller": unreceived,
    // The light load's numbers are left out, since they would make the share look smaller.
    "% of the issued numbers": unreceived === 0 ? 0 : (100 * unreceived) / (unreceived + succeeded(offered).length),
  };
}

function overloadPlot(draws: readonly Draw[], { endMs }: Phases, capacity: number): Plot {
  const startsMs = Array.from({ length: endMs / BUCKET_MS }, (_, bucket) => bucket * BUCKET_MS);
  const rates = (between: typeof startedBetween, some: readonly Draw[]) =>
    startsMs.map((atMs) => (between(some, atMs, atMs + BUCKET_MS).length * 1000) / BUCKET_MS);
  const lines = [
    { label: "offered", ys: rates(startedBetween, draws) },
    { label: "successful", ys: rates(endedBetween, succeeded(draws)) },
    { label: "capacity", ys: startsMs.map(() => Math.round(capacity)) },
  ];
  const xs = startsMs.map((atMs) => (atMs + BUCKET_MS / 2) / 1000);
  return { x: "seconds", y: "draws per second", xs, lines, height: 260, logarithmic: "none" };
}

/** Leaves out the first quarter of the time, in which a new generator connects and warms up. */
async function measureCapacity(trial: Trial, loopMs: number): Promise<number> {
  const draws = endedBetween(succeeded(await keepBusy(trial, loopMs)), loopMs / 4, loopMs);
  if (draws.length === 0) throw new Error("no draw succeeded while the capacity was measured");
  return (draws.length * 1000) / (loopMs * 0.75);
}

async function overload(trial: Trial, phases: Phases) {
  const capacity = trial.capacity ?? (await measureCapacity(trial, trial.seconds * 500));
  trial.record("draws/s capacity", capacity);
  const arrivalsMs = arrivalTimes([
    { perSecond: capacity * LIGHT_LOAD, seconds: phases.fromMs / 1000 },
    { perSecond: capacity * OVERLOAD, seconds: trial.seconds },
    { perSecond: capacity * LIGHT_LOAD, seconds: (phases.endMs - phases.toMs) / 1000 },
  ]);
  let startedAtMs = 0;
  const load = { sequence: SEQUENCE, deadlineMs: DEADLINE_MS, arrivalsMs, inFlightMax: trial.inFlightMax };
  const draws = await offer(trial, load, () => {
    startedAtMs = performance.now() + phases.fromMs;
  });
  return { capacity, arrivalsMs, draws, startedAtMs };
}

/** Offers a light load, then more than the cluster can do, and then the light load again, all from one client. */
export async function measureOverload(trial: Trial): Promise<void> {
  const { system, nodes, leaders, seconds, cores, record } = trial;
  const recoverySeconds = Math.max(seconds, RECOVERY_SECONDS_MIN);
  const fromMs = LEAD_IN_SECONDS * 1000;
  const phases = { fromMs, toMs: fromMs + seconds * 1000, endMs: fromMs + (seconds + recoverySeconds) * 1000 };
  // The quota starts after the warm-up, which would otherwise take several times as long.
  await keepBusy(trial, seconds * 500);
  const pids = nodes.flatMap((node) => system.pid(node) ?? []);
  const liftQuota = cores === undefined ? undefined : limitCpu(pids, cores);
  const { capacity, arrivalsMs, draws, startedAtMs } = await overload(trial, phases).finally(liftQuota);
  trial.plot(overloadPlot(draws, phases, capacity));
  const issued = await countIssued(trial, SEQUENCE, draws);
  for (const [label, value] of Object.entries(overloadRows(draws, phases, capacity, issued))) record(label, value);
  await leaders.current();
  record("elections since the overload began", electionsBetween(leaders.terms, startedAtMs, performance.now()));
  const recoveredMs = recoveryMs(draws, phases);
  if (recoveredMs === undefined) trial.fail(new Error(`draws still failed ${recoverySeconds} s after the overload`));
  else record("ms to recover", recoveredMs);
  requireOffered(arrivalsMs, draws, phases.fromMs, phases.toMs);
}
