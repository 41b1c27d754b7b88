import { Gauge, type Registry } from "prom-client";
import { OperatingFailure } from "../../../../lib/errors.js";
import { localName } from "../../../../sequence/public/names.js";
import { listPaused } from "../../../../sequence/public/queries.js";
import type { Backend } from "../../../api/backend.js";

/** A scrape reads no more paused sequences than this. Those without a tenant come first. */
const SEQUENCES_MAX = 1000;
const NAMES_MAX = 20;

/** Lets an alert name the sequences that a restore has paused. */
export function registerPauseGauge(registry: Registry, backend: Pick<Backend, "cluster" | "query">): void {
  const gauge = new Gauge({
    name: "sequence_paused",
    help: `1 for each of the first ${NAMES_MAX} sequences that a restore has paused. All tenants share their sequence's name.`,
    labelNames: ["prefix"],
    registers: [registry],
    collect: async () => {
      const names = await pausedNames(backend);
      gauge.reset();
      for (const prefix of names.slice(0, NAMES_MAX)) gauge.set({ prefix }, 1);
    },
  });
}

async function pausedNames(backend: Pick<Backend, "cluster" | "query">): Promise<readonly string[]> {
  if (backend.cluster().pause === undefined) return [];
  try {
    const { answer } = await backend.query(listPaused, { after: "", limit: SEQUENCES_MAX }, "local");
    return [...new Set(answer?.sequences.map(({ prefix }) => localName(prefix)))];
  } catch (error) {
    // A node that can't read its state must still give its other metrics.
    if (error instanceof OperatingFailure) return [];
    throw error;
  }
}
