/** The event loop turns to wait for callers' next requests. By then their sockets have been read. */
const TURNS_MAX = 5;
/** The longest wait for more callers, however few turns have passed. */
const WAIT_MAX_MS = 2;

/**
 * Callers that have just been answered often ask again at once. An entry costs nearly the same however much is in it, so
 * the leader lets them come in before it packs the next one. A single caller never waits.
 */
export class BatchWindow {
  #expected = 0;
  #turnsLeft = 0;
  #until = Number.NEGATIVE_INFINITY;

  /** @param now monotonic ms */
  answered(callers: number, now: number): void {
    if (callers === 0) return;
    this.#expected = callers;
    this.#turnsLeft = TURNS_MAX;
    this.#until = now + WAIT_MAX_MS;
  }

  /** Whether the next entry should wait for another turn, with `queued` commands in it so far. */
  waits(queued: number, now: number): boolean {
    if (this.#turnsLeft === 0) return false;
    this.#turnsLeft = queued >= this.#expected || now >= this.#until ? 0 : this.#turnsLeft - 1;
    return this.#turnsLeft > 0;
  }
}
