import { Gauge, type Registry } from "prom-client";
import { localName } from "../../../sequence/tenants.js";

const LABELLED_MAX = 100;

/** How much of their range sequences have used, as of the last draw at this node. */
export class RangeMetrics {
  readonly #used: Gauge<"prefix">;
  readonly #shown = new Map<string, { readonly prefix: string; readonly ratio: number }>();

  constructor(registry: Registry) {
    this.#used = new Gauge({
      name: "sequence_range_used_ratio",
      help:
        "Fraction of a sequence's range that has been used, updated at node startup " +
        "and on each draw. Only reported for sequences with a maximum.",
      labelNames: ["prefix"],
      registers: [registry],
    });
  }

  /** Tenants share the label of their sequence's name, which shows the one that has used the most. */
  record(prefix: string, ratio: number): void {
    const label = localName(prefix);
    const shown = this.#shown.get(label);
    if (shown === undefined ? this.#shown.size >= LABELLED_MAX : shown.prefix !== prefix && shown.ratio > ratio) return;
    this.#shown.set(label, { prefix, ratio });
    this.#used.set({ prefix: label }, ratio);
  }
}
