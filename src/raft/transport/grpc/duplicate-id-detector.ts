/** The replacements in a row that indicate a duplicate. One or two are normal when both sides dial. */
const TAKEN_MAX = 3;
/** A stream that lasted this long shows that only one process uses the id. */
const UNDISPUTED_MS = 10_000;

/** Detects two processes with the same node id, which keep replacing each other's stream. */
export class DuplicateIdDetector {
  #inARow = 0;

  /**
   * Records that a stream was replaced by one that another process opened.
   * @returns true once per conflict, when it should be reported
   */
  taken(afterMs: number): boolean {
    this.#inARow = afterMs < UNDISPUTED_MS ? this.#inARow + 1 : 1;
    return this.#inARow === TAKEN_MAX;
  }
}
