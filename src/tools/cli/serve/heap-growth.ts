import { constants, type NodeGCPerformanceDetail, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

/** The bounds for how much V8's old generation may grow between two full collections, in percent of its size. */
const PERCENT_MAX = 300;
const PERCENT_MIN = 20;
/** A small old generation may grow to this size, garbage included, before the next full collection. */
const ROOMY_BYTES = 192 * 1024 * 1024;
/**
 * We only start a collection early if we want it at most this far (in percent) towards V8's limit. Beyond that, V8
 * starts incremental marking by itself.
 */
const TRIGGER_PERCENT_MAX = 70;
const RECENT_COLLECTIONS = 3;

/** By how much an old generation of this size may grow until the next full collection. */
export function growthPercent(oldBytes: number): number {
  return Math.min(PERCENT_MAX, Math.max(PERCENT_MIN, Math.round((ROOMY_BYTES / oldBytes - 1) * 100)));
}

/**
 * Adapts V8's heap growth to the heap's size. By default, a small heap would get a full collection every few seconds
 * under load, and a large one (with many sequences) would grow to several times its live size.
 * The flags affect the whole process, so a node that is embedded in another program doesn't call this. Don't also lower
 * the priority of V8's threads: on a busy machine, a collection then waits for them so long that followers start
 * elections.
 */
export function collectLessOften(): void {
  // After many sequences are created, V8 would allocate each draw's short-lived objects in the old generation: 4 kB of
  // garbage that only a full collection frees.
  setFlagsFromString("--no-allocation-site-pretenuring");
  const growth = new HeapGrowth(oldSpaceBytes());
  setFlagsFromString(`--heap-growing-percent=${growth.percent}`);
  new PerformanceObserver((list) => {
    if (!list.getEntries().some(isFullCollection)) return;
    setFlagsFromString(`--incremental-marking-hard-trigger=${growth.collected(oldSpaceBytes())}`);
    setFlagsFromString(`--heap-growing-percent=${growth.percent}`);
  }).observe({ entryTypes: ["gc"] });
}

/** Follows the old generation's size after each full collection, when it is closest to the live size. */
export class HeapGrowth {
  /** For the limit that V8 sets at the next full collection. */
  percent: number;
  #recent: number[] = [];

  constructor(oldBytes: number) {
    this.percent = growthPercent(oldBytes);
  }

  /**
   * Call this after each full collection. V8 has just set its next limit with the previous percentage, which is too
   * generous if the heap has grown. For example, if it used 300 % and we now want 60 %, the next collection must start
   * 20 % of the way to that limit.
   * @returns that share in percent; 0 to let V8 decide
   */
  collected(oldBytes: number): number {
    const wanted = growthPercent(oldBytes);
    const trigger = Math.round((wanted / this.percent) * 100);
    // What was allocated during marking survives, so a slow collection overstates the live size. So go by the smallest
    // recent size, which is the one with the highest percentage.
    this.#recent = [...this.#recent, wanted].slice(-RECENT_COLLECTIONS);
    this.percent = Math.max(...this.#recent);
    return trigger <= TRIGGER_PERCENT_MAX ? trigger : 0;
  }
}

function isFullCollection(entry: PerformanceEntry): boolean {
  const { detail } = entry as PerformanceEntry & { readonly detail: NodeGCPerformanceDetail };
  return detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}

function oldSpaceBytes(): number {
  return getHeapSpaceStatistics().find((space) => space.space_name === "old_space")?.space_used_size ?? 0;
}
