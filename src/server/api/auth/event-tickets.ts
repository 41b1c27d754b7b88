import { createHash, randomBytes } from "node:crypto";
import { EncryptJWT, errors, jwtDecrypt } from "jose";

/** The values of the X-API-Key and Authorization headers. */
export interface Credentials {
  readonly key?: string | undefined;
  readonly authorization?: string | undefined;
}

export const TICKET_SECONDS = 60;

/**
 * Issues short-lived tickets for event streams. A browser's EventSource can't send headers, so it sends a ticket in the
 * URL instead. A ticket contains the caller's key or token, encrypted, so revoking that also ends the stream that the
 * ticket opened.
 */
export class EventTickets {
  readonly #key: Uint8Array;
  readonly #now: () => number;

  /**
   * @param secret nodes that share it accept each other's tickets; "": only this node's are valid
   * @param now ms since the epoch
   */
  constructor(secret: string, now: () => number = Date.now) {
    this.#key = secret === "" ? randomBytes(32) : createHash("sha256").update(`folio events ${secret}`).digest();
    this.#now = now;
  }

  async issue(credentials: Credentials): Promise<string> {
    return new EncryptJWT({ ...credentials })
      .setProtectedHeader({ alg: "dir", enc: "A256GCM" })
      .setExpirationTime(Math.floor(this.#now() / 1000) + TICKET_SECONDS)
      .encrypt(this.#key);
  }

  /** @returns undefined if the ticket has expired or is invalid */
  async open(ticket: string): Promise<Credentials | undefined> {
    try {
      const rules = { requiredClaims: ["exp"], currentDate: new Date(this.#now()) };
      const { payload } = await jwtDecrypt<Credentials>(ticket, this.#key, rules);
      return { key: payload.key, authorization: payload.authorization };
    } catch (error) {
      if (error instanceof errors.JOSEError) return undefined;
      throw error;
    }
  }
}
