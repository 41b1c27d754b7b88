import { Gauge, type Registry } from "prom-client";

const LABELLED_MAX = 100;

/** How much of their range sequences have used, as of the last draw at this node. */
export class RangeMetrics {
  readonly #used: Gauge<"prefix">;
  readonly #labelled = new Set<string>();

  constructor(registry: Registry) {
    this.#used = new Gauge({
      name: "sequence_range_used_ratio",
      help: "Share of the range up to the maximum that was used as of this node's start or last draw; only for sequences with a maximum.",
      labelNames: ["prefix"],
      registers: [registry],
    });
  }

  record(prefix: string, ratio: number): void {
    if (!this.#labelled.has(prefix)) {
      if (this.#labelled.size >= LABELLED_MAX) return;
      this.#labelled.add(prefix);
    }
    this.#used.set({ prefix }, ratio);
  }
}
