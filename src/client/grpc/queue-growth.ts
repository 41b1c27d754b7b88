const PERIOD_MS = 1000;

/** Tells lasting overload from a burst: a burst fills the queue once, and overload adds to it every second. */
export class QueueGrowth {
  #periodBeganAt = Number.NEGATIVE_INFINITY;
  #queued = 0;
  #succeeded = 0;
  /** For how long more draws have been queued than have succeeded, and their longest deadline. */
  #growingMs = 0;
  #deadlineMs = 0;

  countQueued(now: number, deadlineMs: number): void {
    if (now - this.#periodBeganAt >= PERIOD_MS) this.#beginPeriod(now);
    this.#queued += 1;
    this.#deadlineMs = Math.max(this.#deadlineMs, deadlineMs);
  }

  countSuccess(): void {
    this.#succeeded += 1;
  }

  /** The longest deadline counts, so that a patient run that is still starting doesn't cut short a checkout's wait. */
  isLasting(now: number): boolean {
    return !this.#hasPaused(now) && this.#growingMs >= this.#deadlineMs;
  }

  #beginPeriod(now: number): void {
    if (this.#hasPaused(now) || this.#queued <= this.#succeeded) {
      this.#growingMs = 0;
      this.#deadlineMs = 0;
    } else if (this.#succeeded > 0) {
      // A period without a success is an outage, which says nothing about the cluster's capacity.
      this.#growingMs += now - this.#periodBeganAt;
    }
    this.#periodBeganAt = now;
    this.#queued = 0;
    this.#succeeded = 0;
  }

  #hasPaused(now: number): boolean {
    return now - this.#periodBeganAt >= 2 * PERIOD_MS;
  }
}
