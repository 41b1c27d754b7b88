import { decodeProtectedHeader, errors, jwtVerify, SignJWT } from "jose";
import type { Bearer, KnownTokens } from "./jwt.js";

const TOKEN_SECONDS = 3600;
const ALGORITHM = "HS256";
const NAME = "folio-key";
const TOKEN_LENGTH_MAX = 2048;

/**
 * Tokens that stand for a key of the cluster's for an hour: for programs that can get a token and send no key. They are worth
 * what the key is worth at the time, and nothing once it has ended.
 */
export class KeyTokens implements KnownTokens {
  /** Enabling these tokens doesn't make credentials mandatory. Only keys do. */
  readonly areNeeded: boolean;
  readonly #key: Uint8Array;
  readonly #now: () => number;
  readonly #others: KnownTokens | undefined;

  /**
   * @param secret what they are signed with, the same on all nodes
   * @param now ms since the epoch
   * @param others those of an identity provider
   */
  constructor(secret: string, now: () => number, others?: KnownTokens) {
    this.#key = new TextEncoder().encode(secret);
    this.#now = now;
    this.#others = others;
    this.areNeeded = others?.areNeeded === true;
  }

  /** @param keyId by which the cluster knows the key */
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
