import type { Timer, Timers } from "./ports.js";

interface RepeatingTimerOptions {
  readonly timers: Timers;
  readonly intervalMs: number;
  readonly idleIntervalMs: number;
  readonly run: () => void;
}

/**
 * A periodic timer that slows down while the node is idle. Input that arrived during a stall is handled first, so that
 * no deadline expires while its response is waiting to be read.
 */
export class RepeatingTimer {
  readonly #options: RepeatingTimerOptions;
  #timer: Timer | undefined;
  /** The timer is set to the longer interval. */
  #isIdle = false;
  #isCancelled = false;

  constructor(options: RepeatingTimerOptions) {
    this.#options = options;
  }

  start(): void {
    this.#sleep(this.#options.intervalMs);
  }

  /** Allows the longer interval before the next call. Must be repeated in every call. */
  idle(): void {
    this.#isIdle = true;
  }

  /** Returns to the short interval, because work is pending. */
  hasten(): void {
    if (!this.#isIdle || this.#isCancelled) return;
    this.#isIdle = false;
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#sleep(this.#options.intervalMs);
  }

  #sleep(delayMs: number): void {
    this.#timer = this.#options.timers.after(delayMs, () => {
      this.#timer = undefined;
      this.#options.timers.afterInput(() => {
        if (this.#isCancelled) return;
        this.#isIdle = false;
        this.#options.run();
        if (!this.#isCancelled) this.#sleep(this.#isIdle ? this.#options.idleIntervalMs : this.#options.intervalMs);
      });
    });
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#timer?.cancel();
  }
}
