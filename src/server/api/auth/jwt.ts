import { decodeJwt, errors } from "jose";
import type { AccessProblem } from "../../../lib/access-problem.js";
import { KeysUnavailable, ProviderKeys, type ProviderOptions } from "./provider-keys.js";
import { callerOf, type TokenCaller, type TokenSettings } from "./token-claims.js";

/**
 * A verified token: its subject and role, the cluster key that it stands for, or why it isn't accepted. With
 * `isUnchecked`, it may be valid, and another node may be able to tell.
 */
export type Bearer = TokenCaller | { readonly keyId: string } | { readonly fault: string; readonly isUnchecked?: true };

export interface KnownTokens {
  /** Every call needs a key or a token. */
  readonly areNeeded: boolean;
  bearer(token: string): Promise<Bearer>;
}

/** The only accepted algorithms, whatever the token's header or the provider's keys say (RFC 8725 §3.1). */
const ALGORITHMS = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"];
const CLOCK_TOLERANCE_SECONDS = 30;
/** Longer tokens are rejected without parsing. One with 200 groups, Entra ID's limit, has about 12 000 characters. */
const TOKEN_LENGTH_MAX = 16_384;

const TENANT_ADMINISTRATOR: AccessProblem = {
  cause: "tenant_administrator",
  problem:
    "a token had both the administrator role and a tenant; if the provider ever omits the tenant, that caller administers the whole cluster",
  remedy: "map tenants' administrators to operator in JWT_ROLES; restarting the node clears this warning",
};

/** Verifies an identity provider's access tokens (RFC 9068, or plain JWTs). */
export class Tokens implements KnownTokens {
  readonly areNeeded = true;
  readonly #settings: TokenSettings;
  readonly #keys: ProviderKeys;
  readonly #report: ProviderOptions["report"];

  /** Starts to fetch the provider's keys. */
  constructor(settings: TokenSettings, options: ProviderOptions = {}) {
    this.#settings = settings;
    this.#keys = new ProviderKeys(settings.keysUrl, options);
    this.#report = options.report;
  }

  async bearer(token: string): Promise<Bearer> {
    if (token.length > TOKEN_LENGTH_MAX) return { fault: "the token is too long" };
    const { issuer } = this.#settings;
    const rules = { issuer, algorithms: ALGORITHMS, requiredClaims: ["exp"], clockTolerance: CLOCK_TOLERANCE_SECONDS };
    try {
      // This needs no keys, so another issuer's token is rejected even while the provider is down.
      if (decodeJwt(token).iss !== issuer) return { fault: `its "iss" claim isn't JWT_ISSUER` };
      const { payload, protectedHeader } = await this.#keys.verify(token, rules);
      if (!/^(application\/)?(at\+)?jwt$/i.test(protectedHeader.typ ?? "JWT"))
        return { fault: "it is not an access token" };
      const caller = callerOf(payload, this.#settings);
      if ("tenants" in caller && caller.role === "administrator") this.#report?.("JWT_ROLES", [TENANT_ADMINISTRATOR]);
      return caller;
    } catch (error) {
      if (error instanceof KeysUnavailable) {
        return { fault: "the identity provider's signing keys could not be fetched", isUnchecked: true };
      }
      // jose throws other errors for a key that it can't use, such as an RSA key below 2048 bits.
      return { fault: error instanceof errors.JOSEError ? error.message : `it can't be verified: ${String(error)}` };
    }
  }
}
