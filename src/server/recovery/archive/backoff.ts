import type { Clock } from "../../../lib/clock.js";

/** Spaces out the attempts at one kind of work: the pause doubles with each failure in a row. */
export class Backoff {
  readonly #clock: Clock;
  readonly #firstMs: number;
  /** Why the last attempt failed; "" if it didn't. */
  failure = "";
  /** The number of failures in a row. */
  count = 0;
  #notBefore = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, firstMs: number) {
    this.#clock = clock;
    this.#firstMs = firstMs;
  }

  get isDue(): boolean {
    return this.#clock.monotonic() >= this.#notBefore;
  }

  fail(why: string, pauseMaxMs: number): void {
    this.failure = why;
    this.#notBefore = this.#clock.monotonic() + Math.min(this.#firstMs * 2 ** this.count++, pauseMaxMs);
  }

  /** Allows the next attempt now, and starts again with short pauses. */
  hurry(): void {
    this.count = 0;
    this.#notBefore = Number.NEGATIVE_INFINITY;
  }

  succeed(): void {
    this.failure = "";
    this.hurry();
  }
}
