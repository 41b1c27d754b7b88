import CircuitBreaker from "opossum";
import { type Static, Type } from "typebox";
import { fieldCheck } from "../../../api/schema/validator.js";
import type { Found, UserDirectory } from "./directory.js";
import type { OwnTokens } from "./token-issuer.js";

export interface CircuitSettings {
  /** Calls are counted for so long, ms. */
  readonly intervalMs: number;
  /** How long the service is not called once it is open, ms. */
  readonly openMs: number;
  /** How often the service must then answer in a row before all ask it again; default 1. */
  readonly trials?: number;
  /** How long a call may take; default 10 000. */
  readonly timeoutMs?: number;
}

const TIMEOUT_MS = 10_000;
/** So many calls must have been counted, and at least half of them failed, before it opens. */
const CALLS_MIN = 3;
/** The library opens beyond this, not at it. */
const FAILED_PERCENT = 49.9;

const answer = Type.Object({
  data: Type.Object({
    id: Type.Integer(),
    email: Type.String(),
    name: Type.String(),
    age: Type.Integer(),
    // Either, by the dialect that the service speaks.
    active: Type.Optional(Type.Boolean()),
    status: Type.Optional(Type.String()),
  }),
});
const check = fieldCheck(answer);

/** Asks a user service behind a circuit breaker. An unknown user is an answer like any other: it never opens the circuit. */
export class RemoteUsers implements UserDirectory {
  readonly #create: () => CircuitBreaker<[id: number], Found>;
  #breaker: CircuitBreaker<[id: number], Found>;

  /**
   * @param url of the service, such as http://users.example:8081
   * @param tokens undefined: it asks for none
   */
  constructor(
    url: string,
    { intervalMs, openMs, trials = 1, timeoutMs = TIMEOUT_MS }: CircuitSettings,
    tokens?: Pick<OwnTokens, "ofService">,
  ) {
    const ask = async (id: number): Promise<Found> => {
      const signal = AbortSignal.timeout(timeoutMs);
      const headers = tokens === undefined ? {} : { authorization: `Bearer ${await tokens.ofService()}` };
      const response = await fetch(new URL(`/api/v1/users/${id}`, url), { signal, headers });
      if (response.status === 404) return { kind: "unknown" };
      const body: unknown = await response.json();
      if (!response.ok || check(body).length > 0) throw new Error(`the user service answered ${response.status}`);
      const { active, status, ...user } = (body as Static<typeof answer>).data;
      return { kind: "known", user: { ...user, active: active ?? status === "active" } };
    };
    // The library closes after one call that went well: that one asks as often as it takes to be sure.
    const askSurely = async (id: number): Promise<Found> => {
      for (let left = this.#breaker.halfOpen ? trials - 1 : 0; left > 0; left--) await ask(id);
      return ask(id);
    };
    this.#create = () => {
      const breaker = new CircuitBreaker(askSurely, {
        // The call ends itself.
        timeout: false,
        errorThresholdPercentage: FAILED_PERCENT,
        volumeThreshold: CALLS_MIN,
        rollingCountTimeout: intervalMs,
        resetTimeout: openMs,
      });
      // Once it closes, what was counted before is no sign of the next outage. The library has no other way to forget it.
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

  async find(id: number): Promise<Found> {
    // The library would count a call that it rejects as one that went well.
    if (!this.#breaker.closed && !this.#breaker.pendingClose) return { kind: "unreachable" };
    try {
      return await this.#breaker.fire(id);
    } catch {
      // Down, slow, or not asked at all: the order goes on without it.
      return { kind: "unreachable" };
    }
  }

  close(): void {
    this.#breaker.shutdown();
  }
}
