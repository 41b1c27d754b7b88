import { createHash, timingSafeEqual } from "node:crypto";
import { errors, jwtVerify, SignJWT } from "jose";

/** The settings for callers who log in with a client id and secret instead of sending a key. */
export interface LoginSettings {
  /** The key that signs tokens. It must be the same on all nodes. */
  readonly secret: string;
  readonly issuer: string;
  readonly audience: string;
  readonly lifetimeMinutes: number;
  readonly clientId: string;
  readonly clientSecret: string;
  /** The roles of a client that logs in. */
  readonly clientRoles: readonly string[];
  /** The subject and roles that this node uses when it calls other services. */
  readonly serviceSubject: string;
  readonly serviceRoles: readonly string[];
}

export interface Login {
  readonly token: string;
  /** ms since the epoch. */
  readonly expiresAt: number;
  readonly roles: readonly string[];
}

export type LoginOutcome =
  | Login
  | { readonly refusal: "unknown" }
  | { readonly refusal: "role"; readonly role: string };

export type TokenBearer =
  | { readonly subject: string; readonly roles: readonly string[] }
  /** `hasEnded`: the token was issued here and has expired, so no other verifier need be tried. */
  | { readonly fault: string; readonly hasEnded?: boolean };

const ALGORITHM = "HS256";
const CLOCK_TOLERANCE_SECONDS = 30;
const TOKEN_LENGTH_MAX = 8192;

/** Issues and verifies tokens (JWT, RFC 7519). Every node with the same secret accepts them. */
export class LoginTokens {
  readonly #settings: LoginSettings;
  readonly #key: Uint8Array;
  readonly #now: () => number;

  /** @param now ms since the epoch */
  constructor(settings: LoginSettings, now: () => number) {
    this.#settings = settings;
    this.#key = new TextEncoder().encode(settings.secret);
    this.#now = now;
  }

  /** @param roles the roles requested; default: all of the client's */
  async login(clientId: string, clientSecret: string, roles?: readonly string[]): Promise<LoginOutcome> {
    const { clientRoles, ...known } = this.#settings;
    // Always compare both, so that timing doesn't reveal which was wrong.
    const isKnown = [isSame(clientId, known.clientId), isSame(clientSecret, known.clientSecret)].every(Boolean);
    if (!isKnown) return { refusal: "unknown" };
    const foreign = roles?.find((role) => !clientRoles.includes(role));
    if (foreign !== undefined) return { refusal: "role", role: foreign };
    return this.#issue(clientId, roles === undefined || roles.length === 0 ? clientRoles : roles);
  }

  /** Issues a token for this node's own calls to other services. */
  async ofService(): Promise<string> {
    const { serviceSubject, serviceRoles } = this.#settings;
    return (await this.#issue(serviceSubject, serviceRoles)).token;
  }

  async #issue(subject: string, roles: readonly string[]): Promise<Login> {
    const { issuer, audience, lifetimeMinutes } = this.#settings;
    const issuedAt = Math.floor(this.#now() / 1000);
    const expiresAt = issuedAt + lifetimeMinutes * 60;
    const token = await new SignJWT({ roles })
      .setProtectedHeader({ alg: ALGORITHM, typ: "JWT" })
      .setIssuer(issuer)
      .setAudience(audience)
      .setSubject(subject)
      .setIssuedAt(issuedAt)
      .setNotBefore(issuedAt)
      .setExpirationTime(expiresAt)
      .sign(this.#key);
    return { token, expiresAt: expiresAt * 1000, roles };
  }

  async bearer(token: string): Promise<TokenBearer> {
    if (token.length > TOKEN_LENGTH_MAX) return { fault: "the token is too long" };
    const { issuer, audience } = this.#settings;
    try {
      const { payload } = await jwtVerify(token, this.#key, {
        ...{ issuer, audience, algorithms: [ALGORITHM], requiredClaims: ["exp", "sub"] },
        clockTolerance: CLOCK_TOLERANCE_SECONDS,
        currentDate: new Date(this.#now()),
      });
      return { subject: payload.sub ?? "", roles: [payload["roles"]].flat().map(String) };
    } catch (error) {
      // The library checks signature, issuer and audience before expiry.
      if (error instanceof errors.JWTExpired) return { fault: "it has expired: log in again", hasEnded: true };
      if (error instanceof errors.JOSEError) return { fault: error.message };
      throw error;
    }
  }
}

/** A constant-time comparison. */
function isSame(given: string, known: string): boolean {
  const [one, other] = [given, known].map((text) => createHash("sha256").update(text).digest());
  return one !== undefined && other !== undefined && timingSafeEqual(one, other);
}
