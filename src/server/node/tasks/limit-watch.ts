import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import { listUpcomingLimits, type UpcomingLimits } from "../../../sequence/public/queries.js";
import type { Backend } from "../../api/backend.js";
import type { RangeMetrics } from "../telemetry/metrics/ranges.js";

/** The pause after a scan, as a multiple of the scan's duration. `restAfter` may shorten it. */
const REST_FACTOR = 20;
const REST_MS_MIN = 2000;
/** The pause is shortened so that the data in the metrics doesn't get older than this. */
const AGE_MS_MAX = 60_000;
/**
 * The metrics are cleared once a scan is this much overdue, so that a node that is cut off doesn't keep an alert firing
 * with old data. It is long enough to outlast an election.
 */
const STALE_MS = 60_000;

/**
 * Repeatedly scans for sequences that will soon run out of numbers or pass their last valid day, and updates their
 * metrics, until the node stops.
 */
export async function watchLimits(
  backend: Pick<Backend, "query" | "cluster">,
  metrics: Pick<RangeMetrics, "show">,
  { logger, signal }: { readonly logger: Logger; readonly signal: AbortSignal },
): Promise<void> {
  let dueMs = performance.now();
  let wasFailing = false;
  while (!signal.aborted) {
    const startMs = performance.now();
    let isShown = false;
    try {
      // Until the node has caught up, its state may lack the last draws.
      if (backend.cluster().ready) {
        // `nearestByName` has, for each prefix, the counter or date that is closest to its limit among all tenants.
        metrics.show((await finishScan(backend, signal)).nearestByName);
        [isShown, wasFailing] = [true, false];
      }
    } catch (error) {
      if (!wasFailing && !signal.aborted) logger.warn({ err: error }, "the sequences' limits could not be checked");
      wasFailing = true;
    }
    const endMs = performance.now();
    const restMs = restAfter(endMs - startMs);
    if (isShown) dueMs = endMs + restMs;
    else if (endMs - dueMs > STALE_MS) metrics.show([]);
    await wait(restMs, undefined, { ref: false, signal }).catch(() => undefined);
  }
}

/**
 * How long to pause after a scan. A result is shown during its pause and the next scan, so its data can be as old as
 * two scans plus the pause. The pause is never shorter than the scan, which leaves at least half the time to draws.
 */
function restAfter(scanMs: number): number {
  return Math.max(REST_MS_MIN, scanMs, Math.min(REST_FACTOR * scanMs, AGE_MS_MAX - 2 * scanMs));
}

/** A query may return before it has scanned all sequences (`isScanning`), so this asks until the scan is complete. */
async function finishScan(backend: Pick<Backend, "query">, signal: AbortSignal): Promise<UpcomingLimits> {
  for (;;) {
    const { answer } = await backend.query(listUpcomingLimits, {}, "local");
    if (!answer.isScanning || signal.aborted) return answer;
  }
}
