import { Counter, collectDefaultMetrics, Gauge, Registry } from "prom-client";
import { DrawMetrics } from "../../../api/observability/draw-metrics.js";
import { DrawOrigins } from "../../../api/observability/draw-origins.js";
import { RequestMetrics } from "../../../api/observability/request-metrics.js";
import { measureEventLoopLag } from "./event-loop-lag.js";
import { RangeMetrics } from "./ranges.js";
import { ReplicaMetrics } from "./replica.js";

/** All metrics of one node. Each has its own registry, so that two nodes can share a process. */
export interface NodeMetrics {
  readonly registry: Registry;
  readonly draws: DrawMetrics;
  readonly origins: DrawOrigins;
  readonly ranges: RangeMetrics;
  readonly requests: RequestMetrics;
  readonly replica: ReplicaMetrics;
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
    ranges: new RangeMetrics(registry),
    requests: new RequestMetrics(registry),
    replica: new ReplicaMetrics(registry),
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
      help: "Bytes of tables on disk that were checked while the node ran.",
      registers,
    });
    this.#scrubbedAt = new Gauge({
      name: "storage_scrub_timestamp_seconds",
      help: "When a directory's tables last passed their check, since the epoch; 0 before the first time.",
      registers,
    });
  }

  /** Records that a directory was checked completely. */
  scrubbed(bytes: number): void {
    this.#scrubbedBytes.inc(bytes);
    this.#scrubbedAt.setToCurrentTime();
  }
}
