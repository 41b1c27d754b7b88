import type { Clock, ReplicaObserver } from "../ports.js";

const DAY_MS = 86_400_000;

interface ClockAheadOptions {
  /** How far a leader's clock may be from the median; this node's may be as far on the other side. */
  readonly skewMaxMs: number;
  /** Effective time of the newest applied entry, ms since the epoch. */
  readonly stampedAt: () => number;
  readonly clock: Pick<Clock, "wall">;
  readonly observer: Pick<ReplicaObserver, "notice">;
}

/**
 * Entry time never goes back by itself: after all clocks were ahead, or with a clock that is behind here, numbers get a
 * future date. The node warns its operator and keeps serving.
 */
export class ClockAhead {
  readonly #toleranceMs: number;
  readonly #options: ClockAheadOptions;
  #isReported = false;

  constructor(options: ClockAheadOptions) {
    this.#options = options;
    this.#toleranceMs = 2 * options.skewMaxMs;
  }

  /** How far the cluster's time is ahead of this node's clock. */
  get aheadMs(): number {
    return Math.max(0, this.#options.stampedAt() - this.#options.clock.wall());
  }

  /** A warning for operators; "" if the clocks agree. */
  get warning(): string {
    const { aheadMs } = this;
    if (aheadMs <= this.#toleranceMs) return "";
    const far = aheadMs >= 2 * DAY_MS ? `${Math.round(aheadMs / DAY_MS)} days` : `${Math.round(aheadMs / 1000)} s`;
    return (
      `The cluster's clock is ${far} ahead of this node's, and numbers are dated by it. ` +
      "Set the clocks of all nodes right, then the cluster's: `folio clock set-back`."
    );
  }

  /** Called periodically. */
  watch(): void {
    const { warning } = this;
    if (this.#isReported === (warning !== "")) return;
    this.#isReported = warning !== "";
    if (this.#isReported) this.#options.observer.notice("warn", warning);
    else this.#options.observer.notice("info", "The cluster's clock is not ahead of this node's any more.");
  }
}
