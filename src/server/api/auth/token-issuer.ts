import { decodeProtectedHeader, errors, type JWTPayload, jwtVerify, SignJWT } from "jose";
import type { Bearer, KnownTokens } from "./jwt.js";

const ALGORITHM = "HS256";

interface SignerSettings {
  /** All nodes share it. */
  readonly secret: string;
  readonly issuer: string;
  readonly audience: string;
  /** The header's `typ`. */
  readonly type: "JWT" | "at+jwt";
  readonly lifetimeSeconds: number;
  readonly clockToleranceSeconds: number;
  readonly lengthMax: number;
}

/** Signs and verifies tokens (JWT, RFC 7519). Every node with the same secret accepts them. */
export class TokenSigner {
  readonly #settings: SignerSettings;
  readonly #key: Uint8Array;
  readonly #now: () => number;

  /** @param now ms since the epoch */
  constructor(settings: SignerSettings, now: () => number) {
    this.#settings = settings;
    this.#key = new TextEncoder().encode(settings.secret);
    this.#now = now;
  }

  /** @param claims gets the time of issue in seconds @returns `expiresAt` in ms since the epoch */
  async sign(
    claims: (issuedAt: number) => JWTPayload,
  ): Promise<{ readonly token: string; readonly expiresAt: number }> {
    const { issuer: iss, audience: aud, type: typ, lifetimeSeconds } = this.#settings;
    const iat = Math.floor(this.#now() / 1000);
    const exp = iat + lifetimeSeconds;
    const jwt = new SignJWT({ iss, aud, ...claims(iat), iat, exp }).setProtectedHeader({ alg: ALGORITHM, typ });
    return { token: await jwt.sign(this.#key), expiresAt: exp * 1000 };
  }

  /**
   * Verifies a token. `isExpired` implies that the token is otherwise genuine, because the library checks the
   * signature, issuer and audience before the expiry.
   */
  async verify(
    token: string,
  ): Promise<{ readonly payload: JWTPayload } | { readonly fault: string; readonly isExpired?: boolean }> {
    const { issuer, audience, clockToleranceSeconds: clockTolerance, lengthMax } = this.#settings;
    if (token.length > lengthMax) return { fault: "the token is too long" };
    const rules = { issuer, audience, clockTolerance, algorithms: [ALGORITHM], requiredClaims: ["exp", "sub"] };
    try {
      return await jwtVerify(token, this.#key, { ...rules, currentDate: new Date(this.#now()) });
    } catch (error) {
      if (!(error instanceof errors.JOSEError)) throw error;
      return { fault: error.message, isExpired: error instanceof errors.JWTExpired };
    }
  }
}

const KEY_TOKENS = {
  issuer: "folio-key",
  audience: "folio-key",
  type: "at+jwt",
  lifetimeSeconds: 3600,
  clockToleranceSeconds: 0,
  lengthMax: 2048,
} as const;

/**
 * Issues tokens that stand for a cluster key for an hour, for programs that can use OAuth but can't send a key. A token
 * has the key's current permissions, and becomes invalid when the key is revoked.
 */
export class KeyTokens implements KnownTokens {
  /** Whether every call needs a key or a token. That is true only if an identity provider is configured too. */
  readonly areNeeded: boolean;
  readonly #signer: TokenSigner;
  readonly #others: KnownTokens | undefined;

  /**
   * @param secret the signing secret, which all nodes share
   * @param now ms since the epoch
   * @param others verifies an identity provider's tokens
   */
  constructor(secret: string, now: () => number, others?: KnownTokens) {
    this.#signer = new TokenSigner({ ...KEY_TOKENS, secret }, now);
    this.#others = others;
    this.areNeeded = others?.areNeeded === true;
  }

  /** @param keyId the id of a cluster key */
  async issue(keyId: string): Promise<{ readonly token: string; readonly seconds: number }> {
    const { token } = await this.#signer.sign(() => ({ sub: keyId }));
    return { token, seconds: KEY_TOKENS.lifetimeSeconds };
  }

  async bearer(token: string): Promise<Bearer> {
    if (this.#others !== undefined && !isSignedHere(token)) return this.#others.bearer(token);
    const verified = await this.#signer.verify(token);
    return "fault" in verified ? { fault: verified.fault } : { keyId: verified.payload.sub ?? "" };
  }
}

function isSignedHere(token: string): boolean {
  try {
    return decodeProtectedHeader(token).alg === ALGORITHM;
  } catch {
    return false;
  }
}
