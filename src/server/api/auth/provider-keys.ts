import { setTimeout as pause } from "node:timers/promises";
import {
  createLocalJWKSet,
  createRemoteJWKSet,
  customFetch,
  decodeProtectedHeader,
  errors,
  type JWTVerifyOptions,
  type JWTVerifyResult,
  jwtVerify,
} from "jose";
import type { ReportProblems } from "../../../lib/access-problem.js";
import { propertiesOf } from "../../../lib/properties.js";

/** A key that the provider has revoked stays valid for at most this long, plus the time of the fetch. */
const REFRESH_MS = 300_000;
/** Tokens with unknown key ids trigger a lookup at most this often. */
const LOOKUP_MS = 30_000;
/** The size limit of the provider's response, in bytes. */
const KEYS_LENGTH_MAX = 512 * 1024;
/** A failed fetch is repeated this often. */
const RETRY_MS = 10_000;
/** Just after the start, tokens wait this long for the first fetch. Later, their callers had better try another node. */
const FIRST_FETCH_MS = 2000;
const REMEDY =
  "check JWT_KEYS_URL and the provider; a private authority needs NODE_EXTRA_CA_CERTS, and a proxy NODE_USE_ENV_PROXY (docs/identity-providers.md)";

export interface ProviderOptions {
  readonly report?: ReportProblems;
  /** Ends the periodic fetches. */
  readonly closed?: AbortSignal;
  /** For tests: a monotonic clock, in ms, and the timer. */
  readonly now?: () => number;
  readonly repeat?: (work: () => Promise<void>, everyMs: number) => void;
}

/** This node lacks a token's signing key and can't fetch it, so it can't tell whether the token is valid. */
export class KeysUnavailable extends Error {
  override readonly name = "KeysUnavailable";
}

/**
 * Caches the identity provider's signing keys, and keeps using them while the provider is unreachable. A token with a
 * known key never waits for a fetch.
 */
export class ProviderKeys {
  readonly #provider: ReturnType<typeof createRemoteJWKSet>;
  readonly #now: () => number;
  readonly #report: ReportProblems | undefined;
  readonly #started: Promise<void>;
  #set: ReturnType<typeof createLocalJWKSet> | undefined;
  #fetchedAt = Number.NEGATIVE_INFINITY;
  #fetching: Promise<void> = Promise.resolve();
  #hasFailed = false;

  constructor(
    url: string,
    { report, closed, now = () => performance.now(), repeat = repeatUntil(closed) }: ProviderOptions,
  ) {
    this.#provider = createRemoteJWKSet(new URL(url), { timeoutDuration: 5000, [customFetch]: fetchLimited });
    this.#now = now;
    this.#report = report;
    this.#started = Promise.race([this.#fetch(), pause(FIRST_FETCH_MS, undefined, { ref: false })]);
    repeat(() => this.#fetch(), REFRESH_MS);
    repeat(async () => (this.#hasFailed ? this.#fetch() : undefined), RETRY_MS);
  }

  /** @throws KeysUnavailable, or JOSEError if the token is invalid */
  async verify(token: string, rules: JWTVerifyOptions): Promise<JWTVerifyResult> {
    if (this.#set === undefined) await this.#started;
    try {
      return await this.#verified(token, rules);
    } catch (error) {
      if (!mayNeedNewKey(error, token)) throw error;
      if (!this.#hasFailed) await this.#fetchIfDue();
      if (this.#hasFailed) throw new KeysUnavailable();
      return await this.#verified(token, rules);
    }
  }

  async #verified(token: string, rules: JWTVerifyOptions): Promise<JWTVerifyResult> {
    if (this.#set === undefined) throw new KeysUnavailable();
    try {
      return await jwtVerify(token, this.#set, rules);
    } catch (error) {
      if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
      for await (const key of error) {
        const verified = await jwtVerify(token, key, rules).catch(ignoreBadSignature);
        if (verified !== undefined) return verified;
      }
      throw new errors.JWSSignatureVerificationFailed();
    }
  }

  /** Fetches the keys at most once every LOOKUP_MS. */
  #fetchIfDue(): Promise<void> {
    return this.#now() - this.#fetchedAt < LOOKUP_MS ? this.#fetching : this.#fetch();
  }

  #fetch(): Promise<void> {
    this.#fetchedAt = this.#now();
    this.#fetching = this.#reload();
    return this.#fetching;
  }

  async #reload(): Promise<void> {
    try {
      await this.#provider.reload();
      this.#set = createLocalJWKSet(this.#provider.jwks() ?? { keys: [] });
      this.#hasFailed = false;
      this.#report?.("JWT_KEYS_URL", []);
    } catch (error) {
      this.#hasFailed = true;
      const effect = this.#set === undefined ? "its tokens can't be checked" : "the previous ones stay in use";
      const problem = `the identity provider's keys could not be fetched, so ${effect}: ${describeFailure(error)}`;
      this.#report?.("JWT_KEYS_URL", [{ cause: "provider_keys", problem, remedy: REMEDY }]);
    }
  }
}

function repeatUntil(closed: AbortSignal | undefined): NonNullable<ProviderOptions["repeat"]> {
  return (work, everyMs) => {
    const timer = setInterval(() => void work(), everyMs).unref();
    closed?.addEventListener("abort", () => clearInterval(timer));
  };
}

/** fetch only says "fetch failed", and has the reason in `cause`. A URL is left out: it may contain a password. */
function describeFailure(error: unknown): string {
  const { message, code } = propertiesOf(propertiesOf(error)["cause"] ?? error);
  return String(message || code)
    .replace(/https?:\/\/\S+/g, "JWT_KEYS_URL")
    .trim();
}

/** Like fetch, but stops reading a response that is too long for a key set. */
async function fetchLimited(url: string, options: RequestInit): Promise<Response> {
  const response = await fetch(url, options);
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of response.body ?? []) {
    length += part.length;
    if (length > KEYS_LENGTH_MAX) throw new Error("the identity provider's response is too large");
    parts.push(part);
  }
  if (response.status !== 200) throw new Error(`it responded with HTTP ${response.status}`);
  return new Response(Buffer.concat(parts));
}

/**
 * Whether the provider may have rotated its keys, so that fetching them again could help. The sign is an unknown key
 * id, or a failed signature if the token has no key id.
 */
function mayNeedNewKey(error: unknown, token: string): boolean {
  if (error instanceof errors.JWKSNoMatchingKey) return true;
  return error instanceof errors.JWSSignatureVerificationFailed && decodeProtectedHeader(token).kid === undefined;
}

function ignoreBadSignature(error: unknown): undefined {
  if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
}
