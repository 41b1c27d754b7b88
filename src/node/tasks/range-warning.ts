import type { Logger } from "pino";
import { rangeUse } from "../../sequence/draws/remaining.js";
import type { Drawn } from "../../sequence/result.js";
import { scopeKeyOf } from "../../sequence/state/series-identity.js";
import type { RangeMetrics } from "../telemetry/metrics/ranges.js";

/** After this many counters the set is cleared, so a warning may repeat. */
const REPORTED_MAX = 1000;

/**
 * Warns before a sequence runs out of numbers: once per counter in the log, and continuously in a metric.
 * @returns the listener for draws
 */
export function watchRanges(metrics: Pick<RangeMetrics, "record">, logger: Logger): (drawn: Drawn) => void {
  const reported = new Set<string>();
  return ({ definition, ranges, prefix, period, scope, reused }) => {
    const last = ranges.at(-1)?.last;
    // A reused number says nothing about the counter's position.
    const use = last === undefined || reused !== undefined ? undefined : rangeUse(definition, last);
    if (use === undefined) return;
    if (definition.explicit) metrics.record(prefix, use.usedShare);
    if (!use.isEnding) return;
    const counter = JSON.stringify([prefix, definition.version, period, scopeKeyOf(definition.scope, scope)]);
    if (reported.has(counter)) return;
    if (reported.size >= REPORTED_MAX) reported.clear();
    reported.add(counter);
    logger.warn(
      { prefix, period, left: use.left, maximum: definition.maximum },
      "a sequence is about to run out of numbers: raise its maximum, or have its next range ready",
    );
  };
}
