import { Counter, type Registry } from "prom-client";

/** The increments of one series since the last scrape. */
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
  constructor(
    registry: Registry,
    metric: { readonly name: string; readonly help: string; readonly labelNames: readonly string[] },
    seriesMax = Number.POSITIVE_INFINITY,
  ) {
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
