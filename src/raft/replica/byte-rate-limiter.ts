import type { Clock, Timers } from "./ports.js";

/** Limits the bytes per second across all senders. The first chunk passes at once, later ones when they are due. */
export class ByteRateLimiter {
  readonly #bytesPerSecond: number;
  readonly #clock: Clock;
  readonly #timers: Timers;
  /** The time at which the next bytes may pass, in monotonic ms. */
  #freeAt = Number.NEGATIVE_INFINITY;

  constructor(options: { readonly bytesPerSecond: number; readonly clock: Clock; readonly timers: Timers }) {
    this.#bytesPerSecond = options.bytesPerSecond;
    this.#clock = options.clock;
    this.#timers = options.timers;
  }

  /** Calls `pass` when the bytes are due. It is never called synchronously, so other work can run in between. */
  spend(bytes: number, pass: () => void): void {
    const now = this.#clock.monotonic();
    const dueAt = Math.max(now, this.#freeAt);
    this.#freeAt = dueAt + (bytes * 1000) / this.#bytesPerSecond;
    if (dueAt <= now) this.#timers.afterInput(pass);
    else this.#timers.after(dueAt - now, pass);
  }
}
