/**
 * What a generator reads from its stdin. It prints an empty line when its clock starts, and then its `Draw[]` as JSON.
 * The generators are `generator.ts`, `../go/load/plan.go` and `../python/generator.py`.
 */
export interface Plan {
  /** host:port of all nodes for a client library, and otherwise of the one node to call. */
  readonly addresses: readonly string[];
  readonly sequence: string;
  readonly deadlineMs: number;
  /** This many callers draw for `loopMs`, and each waits for its response before it draws again. */
  readonly callers: number;
  readonly loopMs: number;
  /** A draw starts at each of these times, however many are in flight. */
  readonly arrivalsMs: readonly number[];
  /** Only for unary gRPC: the calls take turns on this many connections. */
  readonly connections: number;
  /** Only for unary gRPC: while this many calls are in flight, a new draw fails unsent. */
  readonly inFlightMax: number | undefined;
}

/** The times are on the generator's clock. The outcome is "ok", "NOT_EXECUTED" or another error code. */
export type Draw = readonly [startMs: number, endMs: number, outcome: string];

/** A stretch of time in which draws arrive at one average rate. */
export interface Step {
  readonly perSecond: number;
  readonly seconds: number;
}

/** The times of a Poisson process that goes through these steps. */
export function arrivalTimes(steps: readonly Step[]): number[] {
  const times: number[] = [];
  let fromMs = 0;
  for (const { perSecond, seconds } of steps) {
    const gapMs = () => (-Math.log(1 - Math.random()) * 1000) / perSecond;
    const toMs = fromMs + seconds * 1000;
    for (let atMs = fromMs + gapMs(); atMs < toMs; atMs += gapMs()) times.push(atMs);
    fromMs = toMs;
  }
  return times;
}

export function succeeded(draws: readonly Draw[]): Draw[] {
  return draws.filter(([, , outcome]) => outcome === "ok");
}

export function startedBetween(draws: readonly Draw[], fromMs: number, toMs: number): Draw[] {
  return draws.filter(([startMs]) => startMs >= fromMs && startMs < toMs);
}

export function endedBetween(draws: readonly Draw[], fromMs: number, toMs: number): Draw[] {
  return draws.filter(([, endMs]) => endMs >= fromMs && endMs < toMs);
}

const LATE_MS = 500;
const LATE_SHARE_MAX = 0.05;

/** @throws Error if the generator fell behind its plan in this stretch, since the figures then describe another load */
export function requireOffered(arrivalsMs: readonly number[], draws: readonly Draw[], fromMs: number, toMs: number) {
  const startsMs = draws.map(([startMs]) => startMs).sort((one, other) => one - other);
  const delaysMs = arrivalsMs.flatMap((atMs, index) =>
    atMs >= fromMs && atMs < toMs ? (startsMs[index] ?? Infinity) - atMs : [],
  );
  const late = delaysMs.filter((delayMs) => delayMs > LATE_MS).length;
  if (late <= delaysMs.length * LATE_SHARE_MAX) return;
  throw new Error(
    `the load generator was too slow: ${late} of ${delaysMs.length} draws started over ${LATE_MS} ms late`,
  );
}
