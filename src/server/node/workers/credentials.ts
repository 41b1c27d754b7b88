import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import type { Authorisation, CallerAccess, KeyLag } from "../../api/auth/api-keys.js";
import type { Bearer, KnownTokens } from "../../api/auth/jwt.js";
import type { CallSource } from "../../api/auth/keyless.js";
import type { Role } from "../../api/auth/roles.js";

/** The key or token that a caller sent. */
export interface Credentials {
  readonly kind: "none" | "key" | "token";
  /** If a key came with the token, it follows after a space. */
  readonly text: string;
  readonly source?: CallSource;
}

const CIPHER = "aes-256-ctr";
const COUNTER_BYTES = 16;

/**
 * Authorization in a worker process. A worker knows no keys, so it accepts every call and leaves the check to the node.
 * To get the caller's key or token through the shared request code, it returns them as the principal's name, and `open`
 * recovers them when the draw is forwarded. They are encrypted, because principals are logged.
 */
export class SealedCredentials implements CallerAccess {
  readonly tokens: KnownTokens | undefined;
  readonly #secret = randomBytes(32);
  /** Counts the encrypted credentials, to give each its own nonce. */
  #sealed = 0n;

  /** @param takesTokens whether the node reads Authorization at all */
  constructor(takesTokens: boolean) {
    const bearer = async (token: string): Promise<Bearer> => ({ principal: token, role: "drawer" });
    this.tokens = takesTokens ? { areNeeded: true, bearer } : undefined;
  }

  authorise(
    key: string | undefined,
    _needed: Role,
    bearer?: Bearer,
    _tolerated?: KeyLag,
    source?: CallSource,
  ): Authorisation {
    const sealed = this.#seal(credentialsOf(key ?? "", bearer));
    return { ok: true, principal: source === undefined ? sealed : `${sealed} ${JSON.stringify(source)}` };
  }

  /** The node waits for its keys itself (admission.ts). */
  needsCurrentKeys(): boolean {
    return false;
  }

  async catchUp(): Promise<void> {}

  /** A worker never delays a call: the node applies each key's rate limit. */
  rateLimitDelay(): undefined {
    return undefined;
  }

  /** @param principal as returned by `authorise` */
  open(principal: string): Credentials {
    const space = principal.indexOf(" ");
    if (space < 0) return this.#unseal(principal);
    return { ...this.#unseal(principal.slice(0, space)), source: JSON.parse(principal.slice(space + 1)) };
  }

  #unseal(text: string): Credentials {
    const [kind = "none", counter = "", sealed = ""] = text.split(":");
    if (kind !== "key" && kind !== "token") return { kind: "none", text: "" };
    const cipher = createDecipheriv(CIPHER, this.#secret, Buffer.from(counter, "base64"));
    return { kind, text: cipher.update(Buffer.from(sealed, "base64")).toString() };
  }

  /** @returns a text without spaces */
  #seal({ kind, text }: Credentials): string {
    if (kind === "none") return kind;
    // A fresh nonce each time, or an observer of two sealed texts could work out their difference.
    this.#sealed += 1n;
    const counter = Buffer.alloc(COUNTER_BYTES);
    counter.writeBigUInt64BE(this.#sealed);
    const sealed = createCipheriv(CIPHER, this.#secret, counter).update(text, "utf8").toString("base64");
    return `${kind}:${counter.toString("base64")}:${sealed}`;
  }
}

function credentialsOf(key: string, bearer: Bearer | undefined): Credentials {
  if (bearer === undefined || !("principal" in bearer)) return { kind: key === "" ? "none" : "key", text: key };
  return { kind: "token", text: key === "" ? bearer.principal : `${bearer.principal} ${key}` };
}
