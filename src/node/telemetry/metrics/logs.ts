import { Counter, Gauge, type Registry } from "prom-client";

/** What became of the lines of the log. */
export interface LineCounts {
  readonly dropped: number;
  readonly waiting: number;
}

/** Registers what is read from the log's output when metrics are. */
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
