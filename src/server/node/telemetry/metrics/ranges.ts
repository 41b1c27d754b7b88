import { Gauge, type Registry } from "prom-client";
import { localName } from "../../../../sequence/public/names.js";

/** What the metrics need of a limit (sequence/draws/stops.ts). */
type Limit = { readonly definition: { readonly prefix: string } } & (
  | { readonly kind: "range"; readonly usedShare: number }
  | { readonly kind: "validity"; readonly daysLeft: number }
);

/**
 * Gauges for how close sequences are to their limits. All sites and tenants of a sequence share one label, which shows
 * the one that is closest to its limit.
 */
export class RangeMetrics {
  readonly #used: Gauge<"prefix">;
  readonly #daysLeft: Gauge<"prefix">;

  constructor(registry: Registry) {
    this.#used = new Gauge({
      name: "sequence_range_used_ratio",
      help: "Fraction of its range that a sequence's fullest counter has used. Only for active sequences with a limit.",
      labelNames: ["prefix"],
      registers: [registry],
    });
    this.#daysLeft = new Gauge({
      name: "sequence_valid_days_left",
      help: "Days until a sequence's last valid day: 0 on that day, negative after it. Only for active sequences that have one.",
      labelNames: ["prefix"],
      registers: [registry],
    });
  }

  /** @param limits at most one of each kind for each name */
  show(limits: readonly Limit[]): void {
    this.#used.reset();
    this.#daysLeft.reset();
    for (const limit of limits) {
      // The label is the prefix without its tenant: INV for acme:INV.
      const labels = { prefix: localName(limit.definition.prefix) };
      if (limit.kind === "range") this.#used.set(labels, limit.usedShare);
      else this.#daysLeft.set(labels, limit.daysLeft);
    }
  }
}
