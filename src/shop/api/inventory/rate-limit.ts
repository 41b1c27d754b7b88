import type { FastifyReply } from "fastify";
import { instantText } from "../../../lib/time.js";
import { RateLimiter } from "../../../server/api/auth/rate-limit.js";
import { Problem } from "../../../server/api/schema/problem.js";

export interface CallLimitOptions {
  /** Whether calls are counted per address, in total, or both. */
  readonly type: "ip" | "global" | "both";
  /** The limits per window, for clients and for administrators. */
  readonly calls: number;
  readonly administratorCalls: number;
  readonly windowMinutes: number;
  /** ms since the epoch */
  readonly now: () => number;
}

const MINUTE_MS = 60_000;
/** The key of the budget that all addresses share. */
const ALL_CALLERS = "";

export interface LimitedCall {
  readonly address: string;
  readonly isAdministration: boolean;
  /** The call came without a valid key. */
  readonly isUnknown: boolean;
}

/**
 * The older inventory system's rate limit. A window starts with its first call. Each address has separate budgets for
 * clients, administrators, and calls without a valid key.
 */
export class CallLimit {
  readonly #options: CallLimitOptions;
  readonly #limiters: Readonly<Record<"client" | "administrator" | "unknown", RateLimiter>>;

  constructor(options: CallLimitOptions) {
    const { calls, administratorCalls, windowMinutes, now } = options;
    const limiter = (limit: number) =>
      new RateLimiter({ limit, windowMs: windowMinutes * MINUTE_MS, refill: "after-first-call", now });
    this.#options = options;
    this.#limiters = { client: limiter(calls), administrator: limiter(administratorCalls), unknown: limiter(calls) };
  }

  /** Counts the call, and sets the response's rate limit headers. @throws Problem 429 */
  spend({ address, isAdministration, isUnknown }: LimitedCall, reply: FastifyReply): void {
    const { type, calls, administratorCalls, windowMinutes, now } = this.#options;
    // A call without a valid key has its own counter, but the same limit as a valid call to that route.
    const limit = isAdministration ? administratorCalls : calls;
    const limiter = this.#limiters[isUnknown ? "unknown" : isAdministration ? "administrator" : "client"];
    const keys = { ip: [address], global: [ALL_CALLERS], both: [ALL_CALLERS, address] }[type];
    const time = now();
    // Count the call in each budget that applies, and report the one that is used most.
    const { current, resetMs } = keys
      .map((key) => limiter.spend(key, time))
      .reduce((a, b) => (b.current > a.current ? b : a));
    reply.header("x-ratelimit-limit", String(limit));
    reply.header("x-ratelimit-remaining", String(limit - current));
    reply.header("x-ratelimit-reset", String(Math.ceil((time + resetMs) / 1000)));
    if (current <= limit) return;
    const waitSeconds = Math.ceil(resetMs / 1000);
    const details = [
      { field: "rate_limit", issue: `${limit} calls in ${windowMinutes} minutes` },
      { field: "retry_after", issue: String(waitSeconds) },
    ];
    const message = `too many requests: try again in ${waitSeconds} seconds`;
    // `older` has the fields for the older system's error format.
    throw new Problem("RATE_LIMIT_EXCEEDED", message, { retryAfterMs: waitSeconds * 1000, older: { details } });
  }

  status(): object {
    const { type, calls, administratorCalls, windowMinutes, now } = this.#options;
    const overall = this.#limiters.client.active().get(ALL_CALLERS);
    const addresses = new Set(Object.values(this.#limiters).flatMap((limiter) => [...limiter.active().keys()]));
    addresses.delete(ALL_CALLERS);
    return {
      enabled: true,
      type,
      requests_per_minute: calls,
      window_minutes: windowMinutes,
      admin_requests_per_minute: administratorCalls,
      active_ip_limits: addresses.size,
      ...(type !== "ip" && {
        global_count: overall?.used ?? 0,
        global_reset_time: instantText(overall?.fullAt ?? now()),
      }),
    };
  }

  reset(): void {
    for (const limiter of Object.values(this.#limiters)) limiter.reset();
  }
}
