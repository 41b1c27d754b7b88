import { Gauge, type Registry } from "prom-client";

/** @param usage read at each scrape */
export function registerKeyGauges(
  registry: Registry,
  usage: () => { readonly count: number; readonly max: number },
): void {
  const registers = [registry];
  const count: Gauge = new Gauge({
    name: "idempotency_keys",
    help: "Idempotency keys that the cluster remembers; a client's lane counts as one.",
    registers,
    collect: () => count.set(usage().count),
  });
  const max: Gauge = new Gauge({
    name: "idempotency_keys_max",
    help: "With this many idempotency keys, calls with a new key are rejected.",
    registers,
    collect: () => max.set(usage().max),
  });
}
