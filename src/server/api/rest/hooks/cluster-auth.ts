import { type ApiKeys, type Authorisation, bearerToken, type KeyLag } from "../../auth/api-keys.js";
import type { Bearer } from "../../auth/jwt.js";
import type { CallSource } from "../../auth/keyless.js";
import type { Role } from "../../auth/roles.js";
import { tenantProblem } from "../../endpoint/restricted-keys.js";
import { authProblem, keyLimitProblem, Problem } from "../../schema/problem.js";

interface Credentials {
  readonly authorization: string | undefined;
  /** undefined: no key was sent, or keys don't apply. */
  readonly key: string | undefined;
}

export interface CheckOptions {
  /** false if the request has already counted against the key's rate limit. */
  readonly isCounted?: boolean | undefined;
  /** As for `ApiKeys.authorise`. */
  readonly toleratedLag?: KeyLag | undefined;
  /** The request changes something through the cluster, so it may have to wait for the current keys. */
  readonly isChange?: boolean | undefined;
}

/**
 * Authenticates tokens and cluster keys (API keys created with `folio keys`) for the plugins' ports, which otherwise
 * have their own authentication. A caller then has the same name there as on the main API.
 */
export class ClusterCallers {
  readonly #access: ApiKeys;

  constructor(access: ApiKeys) {
    this.#access = access;
  }

  /** Whether the node may not know yet that keys have become mandatory. */
  get isCatchingUp(): boolean {
    return this.#access.isCatchingUp;
  }

  /**
   * @returns undefined if the request has neither a token nor a cluster key
   * @throws Problem UNAUTHENTICATED, FORBIDDEN, RATE_LIMIT_EXCEEDED, or NOT_EXECUTED while the node lacks the keys
   */
  async find(
    { authorization, key }: Credentials,
    needed: Role,
    options: CheckOptions = {},
  ): Promise<(Authorisation & { readonly ok: true }) | undefined> {
    const access = this.#access;
    const token = access.tokens && bearerToken(authorization, key);
    const sent = token === undefined ? undefined : await access.tokens?.bearer(token);
    // Ignore an invalid token if there is also a key: a proxy may have added a token that is meant for another service.
    const bearer = sent !== undefined && "fault" in sent && (key ?? "") !== "" && key !== token ? undefined : sent;
    if (bearer === undefined && (key ?? "") === "") return undefined;
    const found = await this.#authorise(key, needed, bearer, options);
    // The port judges other keys itself, unless this node can't tell yet which keys the cluster has.
    const isUndecided = !found.ok && found.refusal.code === "NOT_EXECUTED";
    if (bearer === undefined && !isUndecided && !access.isClusterKey(key)) return undefined;
    if (!found.ok) throw authProblem(found);
    const tenantError = tenantProblem(found);
    if (tenantError !== undefined) throw tenantError;
    if (found.isRestricted === true && needed !== "reader") {
      const why = `the API key ${found.principal} is restricted to specific sequences or sites, and can't make changes on this port`;
      throw new Problem("FORBIDDEN", why, { principal: found.principal });
    }
    const waitsMs = options.isCounted === false ? undefined : access.rateLimitDelay(found);
    if (waitsMs !== undefined) throw keyLimitProblem(found, waitsMs);
    return found;
  }

  /** Judges a caller that `find` doesn't know as the main API does: by a key from the node's settings, or without one. */
  bySettings(
    key: string | undefined,
    needed: Role,
    source: CallSource,
    toleratedLag: KeyLag | undefined,
  ): Authorisation {
    return this.#access.authorise(key, needed, undefined, toleratedLag, source);
  }

  async #authorise(key: string | undefined, needed: Role, bearer: Bearer | undefined, options: CheckOptions) {
    const access = this.#access;
    const found = access.authorise(key, needed, bearer, options.toleratedLag);
    if (options.isChange !== true || !access.needsCurrentKeys(found, needed)) return found;
    await access.catchUp();
    return access.authorise(key, needed, bearer, options.toleratedLag);
  }
}
