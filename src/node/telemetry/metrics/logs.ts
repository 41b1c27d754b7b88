import { Counter, Gauge, type Registry } from "prom-client";

/** Counts of dropped and queued log lines. */
export interface LineCounts {
  readonly dropped: number;
  readonly waiting: number;
}

/** Registers metrics for the log's output, read at each scrape. */
export function registerLogMetrics(registry: Registry, counts: LineCounts): void {
  const registers = [registry];
  let seen = 0;
  new Counter({
    name: "log_lines_dropped_total",
    help: "Lines of the log that were dropped, since stdout did not take them.",
    registers,
    collect() {
      const { dropped } = counts;
      this.inc(dropped - seen);
      seen = dropped;
    },
  });
  new Gauge({
    name: "log_lines_waiting",
    help: "Lines of the log that stdout has not taken yet.",
    registers,
    collect() {
      this.set(counts.waiting);
    },
  });
}
