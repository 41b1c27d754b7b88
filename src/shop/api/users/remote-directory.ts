import CircuitBreaker from "opossum";
import type { Logger } from "pino";
import { type Static, Type } from "typebox";
import { fieldCheck } from "../../../server/api/schema/validator.js";
import type { UserDirectory, UserLookup } from "./directory.js";
import type { LoginTokens } from "./token-issuer.js";

export interface CircuitSettings {
  /** The window in which the circuit breaker counts calls, ms. */
  readonly intervalMs: number;
  /** How long the circuit stays open, ms. */
  readonly openMs: number;
  /** How many calls in a row must succeed before the circuit closes; default 1. */
  readonly trials?: number;
  /** The timeout of a call, ms; default 10 000. */
  readonly timeoutMs?: number;
}

interface RemoteOptions extends CircuitSettings {
  readonly logger?: Pick<Logger, "warn">;
}

const TIMEOUT_MS = 10_000;
/** The circuit opens after at least this many calls, if half of them or more have failed. */
const CALLS_MIN = 3;
/** Just under 50, because opossum only opens the circuit when the failure rate exceeds this percentage. */
const FAILED_PERCENT = 49.9;

const responseSchema = Type.Object({
  data: Type.Object({
    id: Type.Integer(),
    email: Type.String(),
    name: Type.String(),
    age: Type.Integer(),
    // A user has `active` or `status`, depending on the service's dialect.
    active: Type.Optional(Type.Boolean()),
    status: Type.Optional(Type.String()),
  }),
});
const check = fieldCheck(responseSchema);

function rejectionWarning(status: number): string {
  return (
    `the user service rejects this node with status ${status}, so orders are accepted without a check of their user. ` +
    "Give both the same AUTH_JWT_SECRET: see docs/reference/older-services.md#an-external-user-service"
  );
}

/** Calls a user service through a circuit breaker. An unknown user is a valid response, and never opens the circuit. */
export class RemoteUsers implements UserDirectory {
  readonly #create: () => CircuitBreaker<[id: number], UserLookup>;
  #breaker: CircuitBreaker<[id: number], UserLookup>;

  /**
   * @param url the service's address, such as http://users.example:8081
   * @param tokens undefined if the service needs no token
   */
  constructor(
    url: string,
    { intervalMs, openMs, trials = 1, timeoutMs = TIMEOUT_MS, logger }: RemoteOptions,
    tokens?: Pick<LoginTokens, "ofService">,
  ) {
    const fetchUser = async (id: number): Promise<UserLookup> => {
      const signal = AbortSignal.timeout(timeoutMs);
      const headers = tokens === undefined ? {} : { authorization: `Bearer ${await tokens.ofService()}` };
      const response = await fetch(new URL(`/api/v1/users/${id}`, url), { signal, headers });
      if (response.status === 404) return { kind: "unknown" };
      // Unlike an outage, this doesn't end by itself. The circuit breaker limits how often it is logged.
      if (response.status === 401 || response.status === 403) logger?.warn(rejectionWarning(response.status));
      const body: unknown = await response.json();
      if (!response.ok || check(body).length > 0)
        throw new Error(`unexpected response from the user service: status ${response.status}`);
      const { active, status, ...user } = (body as Static<typeof responseSchema>).data;
      return { kind: "known", user: { ...user, active: active ?? status === "active" } };
    };
    // opossum closes a half-open circuit after one success. To require `trials` successes, its one test call fetches
    // the user that many times.
    const fetchWithTrials = async (id: number): Promise<UserLookup> => {
      for (let left = this.#breaker.halfOpen ? trials - 1 : 0; left > 0; left--) await fetchUser(id);
      return fetchUser(id);
    };
    this.#create = () => {
      const breaker = new CircuitBreaker(fetchWithTrials, {
        // The request has its own timeout.
        timeout: false,
        errorThresholdPercentage: FAILED_PERCENT,
        volumeThreshold: CALLS_MIN,
        rollingCountTimeout: intervalMs,
        resetTimeout: openMs,
      });
      // Replace the breaker once it closes. opossum can't reset its statistics, and old failures would reopen it early.
      breaker.once("close", () => {
        breaker.shutdown();
        this.#breaker = this.#create();
      });
      return breaker;
    };
    this.#breaker = this.#create();
  }

  get circuit(): 0 | 1 | 2 {
    if (this.#breaker.halfOpen) return 1;
    return this.#breaker.opened ? 2 : 0;
  }

  async find(id: number): Promise<UserLookup> {
    // Don't call an open breaker: opossum would count the rejected call as a success in its failure rate.
    if (!this.#breaker.closed && !this.#breaker.pendingClose) return { kind: "unreachable" };
    try {
      return await this.#breaker.fire(id);
    } catch {
      // The service is down or slow. Orders are still accepted, and their users are checked later.
      return { kind: "unreachable" };
    }
  }

  close(): void {
    this.#breaker.shutdown();
  }
}
