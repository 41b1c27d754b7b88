/** A caller's rate limit after a call was counted. */
export interface Spent {
  readonly allowed: boolean;
  /** Calls per window. */
  readonly limit: number;
  /** Calls in this window so far, this one included; may exceed the limit. */
  readonly current: number;
  readonly remaining: number;
  /** The time until the window ends; always positive. */
  readonly resetMs: number;
}

/** REST and gRPC share one limiter, so that a caller has one budget at each node. */
export interface RateLimiter {
  /** Calls per window. */
  readonly limit: number;
  readonly windowMs: number;
  spend(key: string): Spent;
}

/** Further callers in the same window share one budget, so that memory stays bounded. */
const CALLERS_MAX = 100_000;
const OTHERS = "others";

export interface FixedWindow {
  readonly limit: number;
  readonly windowMs: number;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
}

/** Counts calls per caller in windows of fixed length that begin at the same time for all. */
export class FixedWindowLimiter implements RateLimiter {
  readonly #window: FixedWindow;
  readonly #counts = new Map<string, number>();
  #windowEnd = Number.NEGATIVE_INFINITY;

  constructor(window: FixedWindow) {
    this.#window = window;
  }

  get limit(): number {
    return this.#window.limit;
  }

  get windowMs(): number {
    return this.#window.windowMs;
  }

  spend(key: string): Spent {
    const { limit, windowMs, now } = this.#window;
    const time = now();
    if (time >= this.#windowEnd) {
      this.#counts.clear();
      this.#windowEnd = (Math.floor(time / windowMs) + 1) * windowMs;
    }
    const counted = this.#counts.has(key) || this.#counts.size < CALLERS_MAX ? key : OTHERS;
    const current = (this.#counts.get(counted) ?? 0) + 1;
    this.#counts.set(counted, current);
    return {
      allowed: current <= limit,
      limit,
      current,
      remaining: Math.max(0, limit - current),
      resetMs: this.#windowEnd - time,
    };
  }
}
