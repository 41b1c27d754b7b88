import { isNear, type Limit, type Stop, urgency } from "../../../draws/stops.js";
import { localName, sortKey } from "../../../tenants.js";

/** The most limits that a result lists as near or reached. */
const NEAR_MAX = 1000;
/** The most sequence names in `nearestByName`. Each becomes a label of a metric. */
const NAMES_MAX = 100;

/** The most urgent stops that a scan has found. The order in which it visits the sequences doesn't matter. */
export class StopFindings {
  /** It keeps one more than it lists, to know whether the list is complete. */
  readonly #near = new MostUrgent<Stop>(NEAR_MAX + 1);
  readonly #byName = { range: new MostUrgent(NAMES_MAX), validity: new MostUrgent(NAMES_MAX) };
  /** The urgency of each stop that `without` left out, until it is added again with at least that urgency. */
  readonly #removed = new Map<string, number>();

  add(stop: Stop | undefined): void {
    if (stop === undefined) return;
    const id = idOf(stop);
    if (urgency(stop) >= (this.#removed.get(id) ?? Number.POSITIVE_INFINITY)) this.#removed.delete(id);
    if (stop.kind !== "future_date") this.#byName[stop.kind].add(localName(stop.definition.prefix), stop);
    if (stop.kind === "future_date" || isNear(stop)) this.#near.add(id, stop);
  }

  /** A copy that lacks these sequences' stops, so that their current ones can be added. */
  without(prefixes: ReadonlySet<string>): StopFindings {
    const copy = new StopFindings();
    for (const stop of [...this.#near.list(), ...this.#nearestByName()]) {
      if (prefixes.has(stop.definition.prefix)) copy.#removed.set(idOf(stop), urgency(stop));
      else copy.add(stop);
    }
    return copy;
  }

  /** Whether a stop is gone or less urgent since `without`. One that wasn't kept may then deserve its place. */
  get mayLackStops(): boolean {
    return this.#removed.size > 0;
  }

  result() {
    const near = this.#near.list();
    return { near: near.slice(0, NEAR_MAX), isComplete: near.length <= NEAR_MAX, nearestByName: this.#nearestByName() };
  }

  #nearestByName(): Limit[] {
    return [...this.#byName.range.list(), ...this.#byName.validity.list()];
  }
}

function idOf(stop: Stop): string {
  const period = stop.kind === "range" ? stop.laterPeriod : "";
  return `${stop.kind}/${stop.definition.prefix}/${period}/${stop.kind === "validity" ? "" : stop.scopeKey}`;
}

/** Sorts the most urgent stop first, and equally urgent ones by their sequences. */
function compareStops(a: Stop, b: Stop): number {
  const [first, second] = [sortKey(a.definition.prefix), sortKey(b.definition.prefix)];
  return urgency(b) - urgency(a) || Number(first > second) - Number(first < second);
}

/** Keeps the most urgent limit of each key, for the most urgent keys. */
class MostUrgent<Item extends Stop = Limit> {
  readonly #keysMax: number;
  #limits = new Map<string, Item>();

  constructor(keysMax: number) {
    this.#keysMax = keysMax;
  }

  add(key: string, limit: Item): void {
    const known = this.#limits.get(key);
    if (known === undefined || compareStops(limit, known) < 0) this.#limits.set(key, limit);
    if (this.#limits.size >= 2 * this.#keysMax) this.#limits = new Map(this.#ranked());
  }

  list(): Item[] {
    return this.#ranked().map(([, limit]) => limit);
  }

  #ranked(): [string, Item][] {
    return [...this.#limits].sort(([, a], [, b]) => compareStops(a, b)).slice(0, this.#keysMax);
  }
}
