import { type IntervalHistogram, monitorEventLoopDelay } from "node:perf_hooks";
import { Counter, collectDefaultMetrics, Gauge, Registry } from "prom-client";
import type { ReplicaEvents } from "../../../../raft/host.js";
import { DrawMetrics } from "../../../api/observability/draw-metrics.js";
import { DrawOrigins } from "../../../api/observability/draw-origins.js";
import { NumberMetrics } from "../../../api/observability/number-metrics.js";
import { RequestMetrics } from "../../../api/observability/request-metrics.js";
import { RangeMetrics } from "./ranges.js";
import { replicaMetrics } from "./replica.js";

/** All metrics of one node. Each has its own registry, so that two nodes can share a process. */
export interface NodeMetrics {
  readonly registry: Registry;
  readonly draws: DrawMetrics;
  /** Counts drawn numbers by site and by person. */
  readonly origins: DrawOrigins;
  readonly numbers: NumberMetrics;
  readonly ranges: RangeMetrics;
  readonly requests: RequestMetrics;
  readonly replica: ReplicaEvents;
  readonly storage: StorageMetrics;
}

/** The longest timer interval, which turns off prom-client's sampling of the event loop. */
const NEVER_MS = 2 ** 31 - 1;

/** Call registerClusterGauges later, once there is a view of the cluster. */
export function createMetrics(): NodeMetrics {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: NEVER_MS });
  measureEventLoopLag(registry);
  return {
    registry,
    draws: new DrawMetrics(registry),
    origins: new DrawOrigins(registry),
    numbers: new NumberMetrics(registry),
    ranges: new RangeMetrics(registry),
    requests: new RequestMetrics(registry),
    replica: replicaMetrics(registry),
    storage: new StorageMetrics(registry),
  };
}

/** Metrics of the periodic check of the files on disk. */
class StorageMetrics {
  readonly #scrubbedBytes: Counter;
  readonly #scrubbedAt: Gauge;

  constructor(registry: Registry) {
    const registers = [registry];
    this.#scrubbedBytes = new Counter({
      name: "storage_scrubbed_bytes_total",
      help: "Bytes of on-disk tables verified by the background scrub.",
      registers,
    });
    this.#scrubbedAt = new Gauge({
      name: "storage_scrub_timestamp_seconds",
      help: "Time of the last successful scrub, in seconds since the epoch; 0 before the first.",
      registers,
    });
  }

  /** Records that a directory was checked completely. */
  scrubbed(bytes: number): void {
    this.#scrubbedBytes.inc(bytes);
    this.#scrubbedAt.setToCurrentTime();
  }
}

const RESOLUTION_MS = 100;
const NS_PER_MS = 1e6;

/**
 * The gauges keep prom-client's names and descriptions. Each measured delay includes the sampling timer's own interval,
 * which isn't lag, so `lateBy` subtracts it.
 */
const GAUGES: readonly (readonly [name: string, help: string, ms: (delays: IntervalHistogram) => number])[] = [
  ["nodejs_eventloop_lag_seconds", "Lag of event loop in seconds.", lateBy(({ mean }) => mean)],
  ["nodejs_eventloop_lag_min_seconds", "The minimum recorded event loop delay.", lateBy(({ min }) => min)],
  ["nodejs_eventloop_lag_max_seconds", "The maximum recorded event loop delay.", lateBy(({ max }) => max)],
  ["nodejs_eventloop_lag_mean_seconds", "The mean of the recorded event loop delays.", lateBy(({ mean }) => mean)],
  [
    "nodejs_eventloop_lag_stddev_seconds",
    "The standard deviation of the recorded event loop delays.",
    ({ stddev }) => stddev / NS_PER_MS,
  ],
  ...([50, 90, 99] as const).map(
    (percent) =>
      [
        `nodejs_eventloop_lag_p${percent}_seconds`,
        `The ${percent}th percentile of the recorded event loop delays.`,
        lateBy((delays) => delays.percentile(percent)),
      ] as const,
  ),
];

function lateBy(ns: (delays: IntervalHistogram) => number): (delays: IntervalHistogram) => number {
  return (delays) => Math.max(0, ns(delays) / NS_PER_MS - RESOLUTION_MS);
}

/**
 * Measures the event loop's lag since the last scrape. Replaces prom-client's gauges, whose hundred samples a second
 * cause most of an idle node's wakeups.
 */
function measureEventLoopLag(registry: Registry): void {
  const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  delays.enable();
  const setAll = () => {
    if (delays.count === 0) return;
    for (const { gauge, ms } of gauges) gauge.set(ms(delays) / 1000);
    delays.reset();
  };
  const gauges = GAUGES.map(([name, help, ms], index) => {
    registry.removeSingleMetric(name);
    // The first gauge is collected first, and sets them all.
    const gauge = new Gauge({ name, help, registers: [registry], ...(index === 0 ? { collect: setAll } : {}) });
    return { gauge, ms };
  });
}
