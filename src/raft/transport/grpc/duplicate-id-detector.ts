/** In a row: one or two may cross when both sides dial. */
const TAKEN_MAX = 3;
/** A stream that lasted this long shows that only one process uses the id. */
const UNDISPUTED_MS = 10_000;

/** Notices two processes of one id: they take a peer's stream from each other, again and again. */
export class DuplicateIdDetector {
  #inARow = 0;

  /**
   * A stream was replaced by one that another process opened.
   * @returns whether it is time to say so: once, until the id is undisputed again
   */
  taken(afterMs: number): boolean {
    this.#inARow = afterMs < UNDISPUTED_MS ? this.#inARow + 1 : 1;
    return this.#inARow === TAKEN_MAX;
  }
}
