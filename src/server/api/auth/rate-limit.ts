/** A caller's rate limit after a call was counted. */
export interface Spent {
  readonly allowed: boolean;
  /** Calls per window. */
  readonly limit: number;
  /** Calls in this window so far, this one included; may exceed the limit. */
  readonly current: number;
  readonly remaining: number;
  /** The time until the caller's budget is full again; always positive. */
  readonly resetMs: number;
}

export interface RateLimit {
  /** Calls per window. */
  readonly limit: number;
  readonly windowMs: number;
  /**
   * When a budget is refilled: for all callers at the same time (the default), one window after the caller's first call,
   * or steadily, as in a token bucket.
   */
  readonly refill?: "together" | "after-first-call" | "steadily";
  /** The clock, in ms. */
  readonly now: () => number;
}

interface Budget {
  used: number;
  updatedAt: number;
  fullAt: number;
}

/** The most callers that are tracked separately. Any more share one budget, so that memory stays bounded. */
const CALLERS_MAX = 100_000;
const OTHERS = "others";

/** Counts calls per caller. REST and gRPC share one limiter, so that a caller has one budget at each node. */
export class RateLimiter {
  readonly #budgets = new Map<string, Budget>();
  #sweepAt = Number.NEGATIVE_INFINITY;

  constructor(readonly options: RateLimit) {}

  /** Counts one call against the budget of the caller that `key` identifies. */
  spend(key: string, time = this.options.now()): Spent {
    const { limit, windowMs, refill } = this.options;
    const budget = this.#find(key, time);
    if (refill === "steadily") budget.used = Math.max(0, budget.used - ((time - budget.updatedAt) * limit) / windowMs);
    const current = budget.used + 1;
    const allowed = current <= limit;
    // A rejected call takes no token from a bucket.
    if (allowed || refill !== "steadily") budget.used = current;
    if (refill === "steadily") budget.fullAt = time + (budget.used * windowMs) / limit;
    budget.updatedAt = time;
    return { allowed, limit, current, remaining: Math.max(0, limit - current), resetMs: budget.fullAt - time };
  }

  /** The budgets that callers have used and that haven't been refilled yet, by caller. */
  active(): ReadonlyMap<string, Readonly<Budget>> {
    this.#sweep(this.options.now());
    return this.#budgets;
  }

  reset(): void {
    this.#budgets.clear();
  }

  #find(key: string, time: number): Budget {
    if (time >= this.#sweepAt) this.#sweep(time);
    const counted = this.#budgets.has(key) || this.#budgets.size < CALLERS_MAX ? key : OTHERS;
    const known = this.#budgets.get(counted);
    if (known !== undefined && time < known.fullAt) return known;
    const { windowMs, refill = "together" } = this.options;
    const budget = { used: 0, updatedAt: time, fullAt: refill === "together" ? this.#sweepAt : time + windowMs };
    this.#budgets.set(counted, budget);
    return budget;
  }

  #sweep(time: number): void {
    const { windowMs } = this.options;
    this.#sweepAt = (Math.floor(time / windowMs) + 1) * windowMs;
    for (const [key, { fullAt }] of this.#budgets) if (time >= fullAt) this.#budgets.delete(key);
  }
}
