import { OperatingFailure } from "../../../lib/errors.js";

/**
 * Limits how many long reads, exports or event streams are open, so that no caller can take them all. There are twice
 * as many slots as one caller may have, and a caller gets another only while it holds fewer than are free. So one caller
 * can take half of them, the next a quarter, and so on.
 */
export class CallerLimit {
  readonly #what: string;
  readonly #perCallerMax: number;
  /** Only callers that hold a slot. */
  readonly #held = new Map<string, number>();
  #free: number;

  /** @param what a plural, for the error message */
  constructor(what: string, perCallerMax: number) {
    this.#what = what;
    this.#perCallerMax = perCallerMax;
    this.#free = 2 * perCallerMax;
  }

  /**
   * @param caller from `callerKey`; omitted for the node's own work
   * @returns a function that frees the slot. Call it once.
   * @throws OperatingFailure NOT_EXECUTED if the caller already holds as many slots as it may
   */
  take(caller = ""): () => void {
    if ((this.#held.get(caller) ?? 0) >= this.#free) {
      const limit = `the limit is ${this.#perCallerMax} per caller, and lower while other callers have some`;
      throw new OperatingFailure("NOT_EXECUTED", `too many ${this.#what} on this node (${limit})`, 1000);
    }
    this.#add(caller, 1);
    return () => this.#add(caller, -1);
  }

  #add(caller: string, slots: number): void {
    const held = (this.#held.get(caller) ?? 0) + slots;
    this.#free -= slots;
    if (held === 0) this.#held.delete(caller);
    else this.#held.set(caller, held);
  }
}
