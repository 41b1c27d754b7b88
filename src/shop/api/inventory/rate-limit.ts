import type { FastifyReply } from "fastify";
import { instantText } from "../../../api/endpoint/number-formatter.js";
import { Problem } from "../../../api/schema/problem.js";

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

interface Window {
  count: number;
  readonly end: number;
}

const MINUTE_MS = 60_000;
/** More addresses than this share one count: memory stays bounded. */
const ADDRESSES_MAX = 100_000;
/** The prefixes of the counters' keys, one for each kind of call. */
const ORDINARY = "o ";
const ADMINISTRATORS = "a ";
const UNKNOWN = "u ";
const ALL_CALLERS = "";
const OTHERS = "others";

export interface LimitedCall {
  readonly address: string;
  readonly isAdministration: boolean;
  /** The call came without a valid key. */
  readonly isUnknown: boolean;
}

/**
 * A fixed-window rate limit. A window starts with its first call. Each address has separate counters for clients,
 * administrators, and calls without a valid key.
 */
export class CallLimit {
  readonly #options: CallLimitOptions;
  readonly #windows = new Map<string, Window>();
  #forgetAt = 0;

  constructor(options: CallLimitOptions) {
    this.#options = options;
  }

  /** Counts the call, and sets the response's rate limit headers. @throws Problem 429 */
  spend({ address, isAdministration, isUnknown }: LimitedCall, reply: FastifyReply): void {
    const { type, calls, administratorCalls, now } = this.#options;
    const most = isAdministration ? administratorCalls : calls;
    const places = { ip: [address], global: [ALL_CALLERS], both: [ALL_CALLERS, address] }[type];
    const kind = isUnknown ? UNKNOWN : isAdministration ? ADMINISTRATORS : ORDINARY;
    const windows = places.map((place) => this.#windowOf(kind, place));
    for (const window of windows) window.count++;
    const fullest = windows.reduce((one, other) => (other.count > one.count ? other : one));
    const resetSeconds = Math.ceil(fullest.end / 1000);
    reply.header("x-ratelimit-limit", String(most));
    reply.header("x-ratelimit-remaining", String(most - fullest.count));
    reply.header("x-ratelimit-reset", String(resetSeconds));
    if (fullest.count <= most) return;
    const waitSeconds = Math.max(1, Math.ceil((fullest.end - now()) / 1000));
    const details = [
      { field: "rate_limit", issue: `${most} calls in ${this.#options.windowMinutes} minutes` },
      { field: "retry_after", issue: String(waitSeconds) },
    ];
    const message = `too many calls: try again in ${waitSeconds} seconds`;
    throw new Problem("RATE_LIMIT_EXCEEDED", message, { retryAfterMs: waitSeconds * 1000, older: { details } });
  }

  #windowOf(kind: string, place: string): Window {
    const key = kind + place;
    const time = this.#options.now();
    const known = this.#windows.get(key);
    if (known !== undefined && time < known.end) return known;
    if (time >= this.#forgetAt) {
      this.#forgetAt = time + MINUTE_MS;
      this.#forgetEnded(time);
    }
    if (this.#windows.size >= ADDRESSES_MAX && place !== OTHERS && !this.#windows.has(key)) {
      return this.#windowOf(kind, OTHERS);
    }
    const window = { count: 0, end: time + this.#options.windowMinutes * MINUTE_MS };
    this.#windows.set(key, window);
    return window;
  }

  #forgetEnded(time: number): void {
    for (const [key, { end }] of this.#windows) if (time >= end) this.#windows.delete(key);
  }

  status(): object {
    const { type, calls, administratorCalls, windowMinutes, now } = this.#options;
    this.#forgetEnded(now());
    const overall = this.#windows.get(ORDINARY + ALL_CALLERS);
    const places = new Set([...this.#windows.keys()].map((key) => key.slice(ORDINARY.length)));
    places.delete(ALL_CALLERS);
    return {
      enabled: true,
      type,
      requests_per_minute: calls,
      window_minutes: windowMinutes,
      admin_requests_per_minute: administratorCalls,
      active_ip_limits: places.size,
      ...(type === "ip"
        ? {}
        : { global_count: overall?.count ?? 0, global_reset_time: instantText(overall?.end ?? now()) }),
    };
  }

  reset(): void {
    this.#windows.clear();
  }
}
