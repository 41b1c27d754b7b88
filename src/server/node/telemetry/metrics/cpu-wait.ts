import { readFileSync } from "node:fs";
import { Gauge, type Registry } from "prom-client";

const INTERVAL_MS = 5000;
/** Keep ten minutes of samples, so that an operator who looks after a slowdown still sees it. */
const SHARES_KEPT = 120;
const NS_PER_MS = 1e6;

/** How long the main thread has been ready to run without getting a CPU, in ms; NaN on systems other than Linux. */
export function readCpuWaitMs(): number {
  try {
    return Number(readFileSync("/proc/self/schedstat", "utf8").split(" ")[1]) / NS_PER_MS;
  } catch {
    return Number.NaN;
  }
}

/**
 * Measures how much a CPU limit or other programs hold the node back, until the signal aborts. The event loop's lag
 * can't tell that, because the node's own work causes lag too.
 */
export function watchCpuWait(
  registry: Registry,
  signal: AbortSignal,
  read = () => ({ atMs: performance.now(), waitMs: readCpuWaitMs() }),
): void {
  let last = read();
  if (Number.isNaN(last.waitMs)) return;
  const gauge = new Gauge({
    name: "process_cpu_wait_ratio",
    help: "Share of time that the main thread waited for a CPU, in the worst five seconds of the last ten minutes.",
    registers: [registry],
  });
  let shares: readonly number[] = [];
  const timer = setInterval(() => {
    const next = read();
    // The read fails if the node is out of file descriptors, and the next one then covers both intervals.
    if (Number.isNaN(next.waitMs)) return;
    shares = [...shares, (next.waitMs - last.waitMs) / (next.atMs - last.atMs)].slice(-SHARES_KEPT);
    last = next;
    gauge.set(Math.min(1, Math.max(...shares)));
  }, INTERVAL_MS).unref();
  signal.addEventListener("abort", () => clearInterval(timer));
}
