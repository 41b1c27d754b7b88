import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import type { Backend } from "../../api/backend.js";
import type { Found } from "../../sequence/query.js";
import type { RangeMetrics } from "../telemetry/metrics/ranges.js";

/** A node rests this many times as long as its last scan took, unless the result would get too old. */
const REST_FACTOR = 20;
const REST_MS_MIN = 2000;
const AGE_MS_MAX = 60_000;
/** An election is shorter. A node that is cut off for longer must not keep an alert firing that the others have ended. */
const STALE_MS = 60_000;

/** Keeps the scan for what will stop soon going, and its metrics current, until the node stops. */
export async function watchStops(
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

/** A result serves until the next scan has ended. Draws matter more than its age, so scans never take over half the time. */
function restAfter(scanMs: number): number {
  return Math.max(REST_MS_MIN, scanMs, Math.min(REST_FACTOR * scanMs, AGE_MS_MAX - 2 * scanMs));
}

async function finishScan(backend: Pick<Backend, "query">, signal: AbortSignal): Promise<Found<"stops">> {
  for (;;) {
    const { answer } = await backend.query({ kind: "stops" }, "local");
    if (!answer.isScanning || signal.aborted) return answer;
  }
}
