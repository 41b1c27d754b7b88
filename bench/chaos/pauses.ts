/** Milliseconds on the run's clock. */
export interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A time in which no caller got a new number. */
export interface Pause extends Interval {
  /** Its length without the stalls that `pausesIn` was given. */
  readonly pauseMs: number;
}

const TICK_MS = 20;
/** A timer that is later than this shows that the benchmark itself didn't run. */
export const STALL_MS = 100;

/** Records when this process doesn't run. It then sends no calls, and its proxies pass nothing between the nodes. */
export function watchOwnStalls(now: () => number): { readonly stalls: readonly Interval[]; stop(): void } {
  const stalls: Interval[] = [];
  let dueMs = now() + TICK_MS;
  const timer = setInterval(() => {
    const nowMs = now();
    if (nowMs - dueMs > STALL_MS) stalls.push({ fromMs: Math.round(dueMs), toMs: Math.round(nowMs) });
    dueMs = nowMs + TICK_MS;
  }, TICK_MS);
  return { stalls, stop: () => clearInterval(timer) };
}

/** How much of `interval` the others cover. They must not overlap each other. */
export function overlapMs({ fromMs, toMs }: Interval, others: readonly Interval[]): number {
  return others.reduce(
    (sum, other) => sum + Math.max(0, Math.min(toMs, other.toMs) - Math.max(fromMs, other.fromMs)),
    0,
  );
}

/** The stretches of an interval between the times at which numbers were issued, longest first. There is at least one. */
export function pausesIn(within: Interval, ascendingMs: readonly number[], stalls: readonly Interval[]): Pause[] {
  const ends = [...ascendingMs.filter((timeMs) => timeMs > within.fromMs && timeMs < within.toMs), within.toMs];
  const pauses = ends.map((toMs, position) => {
    const fromMs = ends[position - 1] ?? within.fromMs;
    const stalledMs = toMs - fromMs > STALL_MS ? overlapMs({ fromMs, toMs }, stalls) : 0;
    return { fromMs, toMs, pauseMs: Math.round(toMs - fromMs - stalledMs) };
  });
  return pauses.sort((one, other) => other.pauseMs - one.pauseMs);
}
