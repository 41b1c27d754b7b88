import { Gauge, type Registry } from "prom-client";
import type { SecurityWarning } from "../../../api/backend.js";

/** The warnings that mean unprotected access over the network. */
const WATCHED: readonly SecurityWarning["about"][] = ["draws", "peers"];

/** @param notes read at each scrape */
export function registerSafetyGauge(registry: Registry, notes: () => readonly SecurityWarning[]): void {
  const gauge = new Gauge({
    name: "unprotected_access",
    help: "1 where others than this machine can draw without a key (draws), or speak as a node without a certificate (peers).",
    labelNames: ["to"],
    registers: [registry],
    collect: () => {
      const exposed = new Set(notes().flatMap(({ about, isExposed }) => (isExposed ? [about] : [])));
      for (const to of WATCHED) gauge.set({ to }, exposed.has(to) ? 1 : 0);
    },
  });
}
