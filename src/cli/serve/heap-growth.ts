import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

const PERCENT_MAX = 300;
const PERCENT_MIN = 20;
/** Up to this size, the old generation may fill with garbage. */
const ROOMY_BYTES = 192 * 1024 * 1024;
const CHECK_EVERY_MS = 1000;

/** By how much an old generation of this size may grow until the next full collection. */
export function growthPercent(oldBytes: number): number {
  return Math.min(PERCENT_MAX, Math.max(PERCENT_MIN, Math.round((ROOMY_BYTES / oldBytes - 1) * 100)));
}

/**
 * A node's heap is usually small, so under load V8 would run a full collection every few seconds. With many sequences it
 * is large, and would grow to several times that size. This affects the whole process, so an embedded node leaves it to
 * its host. Don't also lower the priority of V8's threads: on a busy machine, a collection then waits for them for so
 * long that followers start elections.
 */
export function collectLessOften(): void {
  // After many sequences are created, V8 would allocate each draw's short-lived objects in the old generation: 4 kB of
  // garbage that only a full collection frees.
  setFlagsFromString("--no-allocation-site-pretenuring");
  let percent = 0;
  const adjust = () => {
    const wanted = growthPercent(oldSpaceBytes());
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`);
    percent = wanted;
  };
  adjust();
  setInterval(adjust, CHECK_EVERY_MS).unref();
}

/** Includes garbage, which can cost an extra collection. The size after the last one would miss a heap that grows fast. */
function oldSpaceBytes(): number {
  return getHeapSpaceStatistics().find((space) => space.space_name === "old_space")?.space_used_size ?? 0;
}
