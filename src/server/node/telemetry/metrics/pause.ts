import { Gauge, type Registry } from "prom-client";

const NAMES_MAX = 20;

/** Lets an alert name the sequences that a restore has paused. @param readNames without their tenants */
export function registerPauseGauge(registry: Registry, readNames: () => Promise<readonly string[]>): void {
  const gauge = new Gauge({
    name: "sequence_paused",
    help: `1 for each of the first ${NAMES_MAX} sequences that a restore has paused. All tenants share their sequence's name.`,
    labelNames: ["prefix"],
    registers: [registry],
    collect: async () => {
      const names = await readNames();
      gauge.reset();
      for (const prefix of names.slice(0, NAMES_MAX)) gauge.set({ prefix }, 1);
    },
  });
}
