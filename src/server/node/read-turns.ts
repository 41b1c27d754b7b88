/** Lets other work run. A long read calls it between slices, which are short pieces of its work. */
type Pause = () => Promise<void>;

/**
 * Shares the node's thread between the reads of one query. Each caller's reads run one at a time, in order. Those of
 * different callers alternate slice by slice, so a short page never waits for another caller's whole search. Only one
 * slice starts per turn of the event loop, so that any number of readers can't hold up draws.
 */
export class ReadTurns {
  readonly #yieldToNode: Pause;
  /** For each caller with an unfinished read: settles when its newest read has ended or failed. */
  readonly #newestRead = new Map<string, Promise<unknown>>();
  /** Resolves when the read that paused last may continue. */
  #newestTurn = Promise.resolve();

  constructor(yieldToNode: Pause) {
    this.#yieldToNode = yieldToNode;
  }

  /** Waits until every read that paused earlier has had its turn. */
  readonly pause: Pause = () => {
    this.#newestTurn = this.#newestTurn.then(this.#yieldToNode);
    return this.#newestTurn;
  };

  /** Starts `read` after the caller's earlier reads. It must call `pause` before each slice, including the first. */
  enqueue<Result>(caller: string, read: () => Promise<Result>): Promise<Result> {
    const result = (this.#newestRead.get(caller) ?? Promise.resolve()).then(read);
    const forget = () => this.#newestRead.get(caller) === ended && this.#newestRead.delete(caller);
    const ended: Promise<unknown> = result.then(forget, forget);
    this.#newestRead.set(caller, ended);
    return result;
  }
}
