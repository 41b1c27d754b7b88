import type { Registry } from "prom-client";
import type { Draw } from "../../../sequence/public/requests.js";
import { BufferedCounter } from "./buffered-metrics.js";

/** Callers can send any number of names, so only the first ones get their own label. */
export const LABELLED_MAX = 100;

/** The site and person that numbers are drawn for. */
interface DrawOrigin {
  readonly site: string;
  readonly partition: string;
  /** `generated_by`, or else the key's name. */
  readonly person: string;
}

export function drawOrigin({ scope, provenance }: Pick<Draw, "scope" | "provenance">): DrawOrigin {
  const { site, partition } = scope;
  return { site, partition, person: provenance.generatedBy || provenance.principal };
}

/** Counts numbers by site and by person. */
export class DrawOrigins {
  readonly #bySite: BufferedCounter;
  readonly #byPerson: BufferedCounter;

  constructor(registry: Registry) {
    const bySite = { name: "numbers_drawn_by_site_total", help: "Numbers issued, by site and partition." };
    const byPerson = { name: "numbers_drawn_by_person_total", help: "Numbers issued, by caller." };
    this.#bySite = new BufferedCounter(registry, { ...bySite, labelNames: ["site", "partition"] }, LABELLED_MAX);
    this.#byPerson = new BufferedCounter(registry, { ...byPerson, labelNames: ["person"] }, LABELLED_MAX);
  }

  record({ site, partition, person }: DrawOrigin, count: number): void {
    this.#bySite.series(site, partition).count += count;
    this.#byPerson.series(person).count += count;
  }
}
