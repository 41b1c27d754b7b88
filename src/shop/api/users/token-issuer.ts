import { createHash, timingSafeEqual } from "node:crypto";
import { TokenSigner } from "../../../server/api/auth/token-issuer.js";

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
  Login | { readonly refusal: "unknown" } | { readonly refusal: "role"; readonly role: string };

export type TokenBearer =
  | { readonly subject: string; readonly roles: readonly string[] }
  /** `isExpired`: the token was issued here and has expired, so no other verifier need be tried. */
  | { readonly fault: string; readonly isExpired?: boolean };

const LOGIN_TOKENS = { type: "JWT", clockToleranceSeconds: 30, lengthMax: 8192 } as const;

/** Issues and verifies the tokens of callers who log in. */
export class LoginTokens {
  readonly #settings: LoginSettings;
  readonly #signer: TokenSigner;

  /** @param now ms since the epoch */
  constructor(settings: LoginSettings, now: () => number) {
    this.#settings = settings;
    this.#signer = new TokenSigner(
      { ...settings, ...LOGIN_TOKENS, lifetimeSeconds: settings.lifetimeMinutes * 60 },
      now,
    );
  }

  /** @param roles the roles requested; default: all of the client's */
  async login(clientId: string, clientSecret: string, roles?: readonly string[]): Promise<LoginOutcome> {
    const { clientRoles, ...known } = this.#settings;
    // Always compare both, so that timing doesn't reveal which was wrong.
    const isKnown = [safeEqual(clientId, known.clientId), safeEqual(clientSecret, known.clientSecret)].every(Boolean);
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

  /** `sub` and `nbf` are the JWT claims for the subject and for the time from which the token is valid. */
  async #issue(sub: string, roles: readonly string[]): Promise<Login> {
    return { ...(await this.#signer.sign((nbf) => ({ roles, sub, nbf }))), roles };
  }

  /** Verifies a token, and returns whom it was issued to, or why it is invalid. */
  async bearer(token: string): Promise<TokenBearer> {
    const verified = await this.#signer.verify(token);
    if ("fault" in verified)
      return verified.isExpired ? { fault: "it has expired: log in again", isExpired: true } : verified;
    return { subject: verified.payload.sub ?? "", roles: [verified.payload["roles"]].flat().map(String) };
  }
}

/** A constant-time comparison. */
function safeEqual(given: string, known: string): boolean {
  const [a, b] = [given, known].map((text) => createHash("sha256").update(text).digest());
  return a !== undefined && b !== undefined && timingSafeEqual(a, b);
}
