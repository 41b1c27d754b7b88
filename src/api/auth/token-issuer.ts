import { decodeProtectedHeader, errors, jwtVerify, SignJWT } from "jose";
import type { Bearer, KnownTokens } from "./jwt.js";

const TOKEN_SECONDS = 3600;
const ALGORITHM = "HS256";
const NAME = "folio-key";
const TOKEN_LENGTH_MAX = 2048;

/**
 * Issues tokens that stand for a cluster key for an hour, for programs that can use OAuth but can't send a key. A token
 * has the key's current permissions, and becomes invalid when the key is revoked.
 */
export class KeyTokens implements KnownTokens {
  /** Enabling these tokens doesn't make credentials mandatory. Only keys do. */
  readonly areNeeded: boolean;
  readonly #key: Uint8Array;
  readonly #now: () => number;
  readonly #others: KnownTokens | undefined;

  /**
   * @param secret the signing secret, which all nodes share
   * @param now ms since the epoch
   * @param others verifies an identity provider's tokens
   */
  constructor(secret: string, now: () => number, others?: KnownTokens) {
    this.#key = new TextEncoder().encode(secret);
    this.#now = now;
    this.#others = others;
    this.areNeeded = others?.areNeeded === true;
  }

  /** @param keyId the id of a cluster key */
  async issue(keyId: string): Promise<{ readonly token: string; readonly seconds: number }> {
    const issuedAt = Math.floor(this.#now() / 1000);
    const token = await new SignJWT({})
      .setProtectedHeader({ alg: ALGORITHM, typ: "at+jwt" })
      .setIssuer(NAME)
      .setAudience(NAME)
      .setSubject(keyId)
      .setIssuedAt(issuedAt)
      .setExpirationTime(issuedAt + TOKEN_SECONDS)
      .sign(this.#key);
    return { token, seconds: TOKEN_SECONDS };
  }

  async bearer(token: string): Promise<Bearer> {
    if (this.#others !== undefined && !isSignedHere(token)) return this.#others.bearer(token);
    if (token.length > TOKEN_LENGTH_MAX) return { fault: "the token is too long" };
    try {
      const { payload } = await jwtVerify(token, this.#key, {
        algorithms: [ALGORITHM],
        issuer: NAME,
        audience: NAME,
        requiredClaims: ["exp", "sub"],
        currentDate: new Date(this.#now()),
      });
      return { keyId: payload.sub ?? "" };
    } catch (error) {
      if (error instanceof errors.JOSEError) return { fault: error.message };
      throw error;
    }
  }
}

function isSignedHere(token: string): boolean {
  try {
    return decodeProtectedHeader(token).alg === ALGORITHM;
  } catch {
    return false;
  }
}
