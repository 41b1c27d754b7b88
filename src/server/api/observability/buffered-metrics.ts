import { Counter, Histogram, type Registry } from "prom-client";

interface MetricName {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly string[];
}

/** The increments since the last scrape of one Prometheus time series, that is, one combination of label values. */
export interface Series {
  count: number;
}

/**
 * A counter for the hot path. prom-client validates and hashes the labels on every `inc`, so increments are plain additions here,
 * and reach prom-client only when the metric is collected.
 */
export class BufferedCounter {
  readonly #series = new Map<string, Series & { readonly labels: readonly string[] }>();
  readonly #seriesMax: number;

  /** @param seriesMax further label values are counted as "other" */
  constructor(registry: Registry, metric: MetricName, seriesMax = Number.POSITIVE_INFINITY) {
    this.#seriesMax = seriesMax;
    const collect = () => {
      for (const series of this.#series.values()) {
        counter.labels(...series.labels).inc(series.count);
        series.count = 0;
      }
    };
    const counter = new Counter({ ...metric, registers: [registry], collect });
  }

  /** Finds a series, or creates it at 0. */
  series(...labels: readonly string[]): Series {
    const found = this.#series.get(labels.join("\0"));
    if (found !== undefined) return found;
    const kept = this.#series.size < this.#seriesMax ? labels : labels.map(() => "other");
    const series = this.#series.get(kept.join("\0")) ?? { labels: kept, count: 0 };
    this.#series.set(kept.join("\0"), series);
    return series;
  }
}

export const DURATION_BUCKETS_SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
/** The batch size. It is small enough that passing a batch to prom-client doesn't noticeably delay a request. */
const DURATIONS_BUFFERED_MAX = 128;

/** Records a duration in one series. */
export type Observe = (seconds: number) => void;

/**
 * A histogram of durations for the hot path. Calling prom-client's `observe` many times in a loop is cheaper than
 * calling it once in every request. So durations are buffered, and passed on in batches and whenever the metric is
 * collected.
 */
export class BufferedDurations {
  readonly #histogram: Histogram;
  readonly #flushes: (() => void)[] = [];

  constructor(registry: Registry, metric: MetricName) {
    const collect = () => {
      for (const flush of this.#flushes) flush();
    };
    this.#histogram = new Histogram({ ...metric, buckets: DURATION_BUCKETS_SECONDS, registers: [registry], collect });
  }

  /** Call it once for each series, and keep the result. */
  series(...labels: readonly string[]): Observe {
    const series = this.#histogram.labels(...labels);
    const buffered: number[] = [];
    const flush = () => {
      for (const seconds of buffered.splice(0)) series.observe(seconds);
    };
    this.#flushes.push(flush);
    return (seconds) => {
      if (buffered.push(seconds) >= DURATIONS_BUFFERED_MAX) flush();
    };
  }
}
