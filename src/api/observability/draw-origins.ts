import { Counter, type Registry } from "prom-client";

/** Callers can send any number of names, so only the first ones get their own label. */
const LABELLED_MAX = 100;
const OTHER = "other";

/** The site and person that numbers are drawn for. */
export interface DrawOrigin {
  readonly site: string;
  readonly partition: string;
  /** `generated_by`, or else the key's name. */
  readonly person: string;
}

/** Counts numbers by site and by person. */
export class DrawOrigins {
  readonly #bySite: CappedCounter<"site" | "partition">;
  readonly #byPerson: CappedCounter<"person">;

  constructor(registry: Registry) {
    this.#bySite = new CappedCounter(registry, ["site", "partition"], {
      name: "numbers_drawn_by_site_total",
      help: "Numbers handed out, by the site and partition that they were drawn for.",
    });
    this.#byPerson = new CappedCounter(registry, ["person"], {
      name: "numbers_drawn_by_person_total",
      help: "Numbers handed out, by who drew them.",
    });
  }

  record({ site, partition, person }: DrawOrigin, count: number): void {
    this.#bySite.add(count, site, partition);
    this.#byPerson.add(count, person);
  }
}

class CappedCounter<Label extends string> {
  readonly #counter: Counter<Label>;
  readonly #labelled = new Map<string, Counter.Internal>();
  readonly #other: Counter.Internal;

  constructor(registry: Registry, labelNames: Label[], named: { readonly name: string; readonly help: string }) {
    this.#counter = new Counter({ ...named, labelNames, registers: [registry] });
    this.#other = this.#counter.labels(...labelNames.map(() => OTHER));
  }

  add(count: number, ...values: string[]): void {
    const name = values.join("\0");
    let counter = this.#labelled.get(name);
    if (counter === undefined) {
      counter = this.#labelled.size < LABELLED_MAX ? this.#counter.labels(...values) : this.#other;
      if (counter !== this.#other) this.#labelled.set(name, counter);
    }
    counter.inc(count);
  }
}
