import { localName } from "../../../sequence/public/names.js";

/**
 * Limits the number of labels. With AUTO_CREATE, any caller can create a sequence by drawing from it, so only sequences
 * that were defined explicitly get their own label, up to this many.
 */
const LABELLED_PREFIXES_MAX = 100;
const OTHER = "other";

/** Keeps the time series of each value of the label `prefix`. */
export class ByPrefix<Metrics> {
  readonly #create: (prefix: string) => Metrics;
  readonly #labelled = new Map<string, Metrics>();
  readonly #other: Metrics;

  constructor(create: (prefix: string) => Metrics) {
    this.#create = create;
    this.#other = create(OTHER);
  }

  /** @param explicit whether the sequence was defined explicitly, if that is known */
  of(fullPrefix: string, explicit: boolean | undefined): Metrics {
    // acme:INV is labelled INV. There may be very many tenants, and their ids shouldn't show in monitoring.
    const prefix = localName(fullPrefix);
    const known = this.#labelled.get(prefix);
    if (known !== undefined) return known;
    if (explicit !== true || this.#labelled.size >= LABELLED_PREFIXES_MAX) return this.#other;
    const metrics = this.#create(prefix);
    this.#labelled.set(prefix, metrics);
    return metrics;
  }
}
