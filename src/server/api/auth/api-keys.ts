import { hash, timingSafeEqual } from "node:crypto";
import type { NamedKey } from "./caller-name.js";
import type { Bearer, KnownTokens } from "./jwt.js";
import {
  type CallSource,
  isWellKnownKey,
  type KeylessSettings,
  keylessRefusal,
  LOOPBACK_ONLY,
  secretNeeded,
} from "./keyless.js";
import { RateLimiter } from "./rate-limit.js";
import { isRole, mayActAs, type Role } from "./roles.js";

/** The principal of calls that need no key and carry none. */
export const ANONYMOUS = "anonymous";

/** NOT_EXECUTED: this node can't check the credentials now, so the caller should try another. */
type RefusalCode = "UNAUTHENTICATED" | "FORBIDDEN" | "NOT_EXECUTED";

export type Authorisation =
  | {
      readonly ok: true;
      /** ANONYMOUS, the caller's name, or for an unnamed key, a name derived from its digest. */
      readonly principal: string;
      /**
       * Names under which the caller may have drawn before, so that its retries still find their idempotency keys: the
       * names derived from its keys, its names before a rename, and ANONYMOUS.
       */
      readonly earlierPrincipals?: readonly string[];
      readonly isAdministrator?: true;
      /** The id of the cluster key. Absent for a key from this node's settings, or none. */
      readonly keyId?: string;
      /** The key's own rate limit at each node. */
      readonly callsPerMinute?: number;
      /** The key is restricted to some sequences or sites. */
      readonly isRestricted?: true;
      /** The only sequences that the key may read or change, as prefixes or patterns. Absent: it reads all. */
      readonly readablePrefixes?: readonly string[];
      /** The only sites that the key may change. Absent: all. */
      readonly sites?: readonly string[];
    }
  | {
      readonly ok: false;
      readonly refusal: {
        readonly code: RefusalCode;
        /** A sentence for the caller. */
        readonly detail: string;
        /** The error's `cause`, if the token is at fault and not the key. */
        readonly kind?: "tokenRejected";
        /** The caller, if it is known. */
        readonly principal?: string;
      };
    };

/** The keys from the environment, with or without their caller's name. */
export interface KeySettings {
  readonly clients: readonly (string | NamedKey)[];
  readonly admins: readonly (string | NamedKey)[];
  /** Where callers need no secret. Default: LOOPBACK_ONLY. */
  readonly keyless?: KeylessSettings | undefined;
}

/** A key that is stored in the cluster, as opposed to this node's settings. */
interface ClusterKey {
  readonly holder: {
    readonly name: string;
    readonly role: string;
    readonly formerNames: readonly string[];
    readonly limits: {
      readonly prefixes: readonly string[];
      readonly sites: readonly string[];
      readonly callsPerMinute: number;
    };
  };
  readonly key: { readonly digest: string };
}

/** Every key that `folio keys` has ever created starts with this. */
export const CLUSTER_KEY_PREFIX = "folio_";

/** What the node's state, and so its copy of the cluster's keys, still lacks (raft/replica/catch-up.ts), least first. */
const LAGS = ["none", "entries", "snapshot", "everything"] as const;
export type KeyLag = (typeof LAGS)[number];

/** The cluster's keys, as this node currently knows them. */
export interface ClusterKeys {
  /** Default: "none". */
  readonly lag?: KeyLag;
  /** Why the node can't serve requests now; "" or absent if it has no reason to give. */
  readonly refusal?: string;
  /** The roles of all clients that have a key. */
  readonly roles: ReadonlySet<string>;
  /** API keys are mandatory. */
  readonly isClosed: boolean;
  /** @param digest SHA-256, in hexadecimal */
  find(digest: string): FoundKey | undefined;
  /** @param id as returned by `find` */
  findById(id: string): FoundKey | undefined;
  /**
   * Resolves once this copy has every change that was made before the call. Absent: it is always current.
   * @throws OperatingFailure NOT_EXECUTED
   */
  catchUp?(deadlineMs: number): Promise<void>;
}

type FoundKey = ClusterKey & { readonly id: string };

const NO_KEYS: ClusterKeys = {
  roles: new Set(),
  isClosed: false,
  find: () => undefined,
  findById: () => undefined,
};

interface ConfiguredKey {
  readonly digest: Buffer;
  readonly authorisation: Authorisation & { readonly ok: true };
}

/** The part of ApiKeys that servers use to authorize a request. */
export type CallerAccess = Pick<ApiKeys, "tokens" | "authorise" | "needsCurrentKeys" | "catchUp" | "rateLimitDelay">;

/** Longer than any real key, and short enough to hash cheaply. */
const KEY_LENGTH_MAX = 512;
const PRINCIPAL_DIGITS = 8;
const MINUTE_MS = 60_000;
const CATCHING_UP = "The node is still catching up, and doesn't have the cluster's API keys yet.";

/**
 * Authenticates callers by X-API-Key (REST) or x-api-key (gRPC metadata). It stores only the keys' SHA-256 digests. A
 * presented key is hashed once and compared with every configured digest by timingSafeEqual, without stopping at a
 * match, so that the time taken says nothing about any key. Results are not cached: a lookup by the presented text
 * would not be constant time, and the digest costs about a microsecond.
 */
export class ApiKeys {
  #clients: readonly ConfiguredKey[] = [];
  #admins: readonly ConfiguredKey[] = [];
  #keyless = LOOPBACK_ONLY;
  readonly #anonymous: Authorisation = { ok: true, principal: ANONYMOUS };
  readonly #cluster: ClusterKeys;

  /** Undefined: callers send keys only. */
  readonly tokens: KnownTokens | undefined;
  readonly #keyLimiter: RateLimiter;

  /**
   * @param cluster default: no cluster keys
   * @param tokens default: no token is accepted
   * @param now a monotonic clock, in ms
   */
  constructor(keys: KeySettings, cluster: ClusterKeys = NO_KEYS, tokens?: KnownTokens, now = () => performance.now()) {
    this.tokens = tokens;
    this.#keyLimiter = new RateLimiter({ limit: Number.POSITIVE_INFINITY, windowMs: MINUTE_MS, now });
    this.#cluster = cluster;
    this.replace(keys);
  }

  /** Replaces the keys from this node's settings. */
  replace(keys: KeySettings): void {
    this.#keyless = keys.keyless ?? LOOPBACK_ONLY;
    const all = [...keys.clients, ...keys.admins];
    // Once keys are mandatory, ANONYMOUS counts as a former name of every caller, so that a draw made without a key can
    // be retried with one. While keys are optional, it isn't a former name: other callers may still be drawing without
    // a key, and their idempotency keys must not match this caller's.
    const before = keys.clients.length === 0 && this.#servesKeyless ? [] : [ANONYMOUS];
    this.#clients = keys.clients.map((key) => configuredKey(key, all, before));
    this.#admins = keys.admins.map((key) => {
      const { digest, authorisation } = configuredKey(key, all, before);
      return { digest, authorisation: { ...authorisation, isAdministrator: true } };
    });
  }

  /**
   * Checks that the caller has the needed role or a higher one. Until keys are mandatory, any caller that
   * `keylessRefusal` admits may read and draw. Calls for operators and administrators always need credentials, so they
   * are rejected if no such key exists.
   * @param key as presented; undefined or empty if there is none
   * @param bearer a verified token, which takes precedence over the key
   * @param tolerated the greatest lag at which the node's copy of the cluster's keys may still admit this call
   */
  authorise(
    key: string | undefined,
    needed: Role,
    bearer?: Bearer,
    tolerated: KeyLag = "entries",
    source?: CallSource,
  ): Authorisation {
    const verdict =
      bearer === undefined ? this.#authoriseKey(key, needed, source) : this.#authoriseBearer(bearer, key, needed);
    const { lag = "none" } = this.#cluster;
    if (lag === "none" || !this.#dependsOnCluster(verdict, key, bearer)) return verdict;
    const isTolerated = LAGS.indexOf(lag) <= LAGS.indexOf(tolerated);
    // A key that was created while this node was away must not be rejected, or be mistaken for no key at all.
    const mayBeNewer = bearer !== undefined || key?.startsWith(CLUSTER_KEY_PREFIX) === true;
    const isMisjudged = !verdict.ok || (verdict.keyId === undefined && tolerated !== "everything");
    if (isTolerated && !(mayBeNewer && isMisjudged)) return verdict;
    return refused("NOT_EXECUTED", this.#cluster.refusal || CATCHING_UP);
  }

  /**
   * Whether a change must wait for `catchUp`, and then be authorized again. Apply rejects the command of a revoked
   * key, but it doesn't check roles, and changes of members never pass through it. So operators and administrators
   * always wait. A drawer's calls can't afford that round trip, and only wait on a node that knows that it is behind.
   */
  needsCurrentKeys(authorisation: Authorisation, needed: Role): boolean {
    if (!authorisation.ok || authorisation.keyId === undefined || needed === "reader") return false;
    return needed !== "drawer" || this.isCatchingUp;
  }

  /** Waits until this node has the cluster's current keys. @throws OperatingFailure NOT_EXECUTED */
  async catchUp(deadlineMs = Number.POSITIVE_INFINITY): Promise<void> {
    await this.#cluster.catchUp?.(deadlineMs);
  }

  /** Whether keys that this node doesn't have yet could change the verdict. */
  #dependsOnCluster(verdict: Authorisation, key: string | undefined, bearer: Bearer | undefined): boolean {
    if (bearer !== undefined) return "keyId" in bearer;
    // Once keys are mandatory, they stay so.
    if (key === undefined || key === "" || key.length > KEY_LENGTH_MAX) return verdict.ok;
    return match([...this.#admins, ...this.#clients], sha256(key)) === undefined;
  }

  #authoriseKey(key: string | undefined, needed: Role, source: CallSource | undefined): Authorisation {
    const { roles } = this.#cluster;
    const isForClients = mayActAs("drawer", needed);
    if (!isForClients && this.#admins.length === 0 && !roles.has("operator") && !roles.has("administrator")) {
      const disabled = refused(
        "FORBIDDEN",
        "administrator requests are disabled: ADMIN_API_KEYS is not set on this node",
      );
      return this.areMandatory ? disabled : this.#withoutSecret(disabled, key, source);
    }
    // `open`: this call needs no credentials, because it only reads or draws and keys aren't mandatory yet.
    const open = isForClients && !this.areMandatory;
    const hasKey = key !== undefined && key !== "";
    // On a node without any key, there is nothing to compare with.
    const hasHolders = !open || this.#admins.length > 0 || roles.size > 0;
    const verdict = hasKey && hasHolders ? this.#compare(key, needed, open) : undefined;
    if (verdict !== undefined) return isWellKnownKey(key) ? this.#withoutSecret(verdict, key, source) : verdict;
    if (open) return this.#withoutSecret(this.#anonymous, key, source);
    return hasKey ? unknownKey() : refused("UNAUTHENTICATED", "this request requires an API key in X-API-Key");
  }

  /** Lets a verdict about a caller who has shown no secret stand only where none is needed. */
  #withoutSecret(verdict: Authorisation, key: string | undefined, source: CallSource | undefined): Authorisation {
    const reason = keylessRefusal(this.#keyless, source);
    return reason === undefined ? verdict : refused("UNAUTHENTICATED", secretNeeded(key, reason));
  }

  /** false: the node's address makes a key necessary, even if it has no client keys. */
  get #servesKeyless(): boolean {
    return keylessRefusal(this.#keyless, undefined) === undefined;
  }

  /** Whether clients need a key or a token wherever they call from. */
  get areMandatory(): boolean {
    return this.tokens?.areNeeded === true || this.#clients.length > 0 || this.#cluster.isClosed;
  }

  get isCatchingUp(): boolean {
    return (this.#cluster.lag ?? "none") !== "none";
  }

  /** Whether the key is one of the cluster's, rather than from this node's settings. */
  isClusterKey(key: string | undefined): boolean {
    if (key === undefined || key.length > KEY_LENGTH_MAX) return false;
    return this.#cluster.find(sha256(key).toString("hex")) !== undefined;
  }

  /**
   * Counts a call against the key's own rate limit, if it has one.
   * @returns how many ms to wait if the limit is exceeded
   */
  rateLimitDelay({ principal, callsPerMinute }: Authorisation & { readonly ok: true }): number | undefined {
    if (callsPerMinute === undefined) return undefined;
    const { current, resetMs } = this.#keyLimiter.spend(principal);
    return current <= callsPerMinute ? undefined : resetMs;
  }

  /** @returns undefined if the key is unknown */
  #compare(key: string, needed: Role, open: boolean): Authorisation | undefined {
    if (key.length > KEY_LENGTH_MAX) return undefined;
    const digest = sha256(key);
    const admin = match(this.#admins, digest);
    const client = match(this.#clients, digest);
    if (admin !== undefined) return admin.authorisation;
    if (client !== undefined) return requireRole(client.authorisation, "drawer", needed);
    const held = this.#cluster.find(digest.toString("hex"));
    return held && this.#authoriseClusterKey(held, needed, open);
  }

  #authoriseBearer(bearer: Bearer, key: string | undefined, needed: Role): Authorisation {
    if ("fault" in bearer) return refusedToken(bearer, key);
    if ("keyId" in bearer) {
      const held = this.#cluster.findById(bearer.keyId);
      const ended = "the API key that this token was issued for has expired or was revoked";
      return held === undefined ? invalidToken(ended) : this.#authoriseClusterKey(held, needed, false);
    }
    const { principal, role, tenants } = bearer;
    if (tenants !== undefined) {
      const readablePrefixes = tenants.map((tenant) => `${tenant}:*`);
      // A tenant's token is at most an operator, because administration affects all tenants.
      const ownRole = role === "administrator" ? "operator" : role;
      return requireRole({ ok: true, principal, isRestricted: true, readablePrefixes }, ownRole, needed);
    }
    return requireRole(
      { ok: true, principal, ...(role === "administrator" ? { isAdministrator: true } : {}) },
      role,
      needed,
    );
  }

  #authoriseClusterKey(held: FoundKey, needed: Role, open: boolean): Authorisation {
    if (!isRole(held.holder.role)) return unknownKey();
    const { name, formerNames, limits } = held.holder;
    const isRestricted = limits.prefixes.length + limits.sites.length > 0;
    // Earlier versions allowed restricted administrator keys, but administration concerns all sequences.
    const isDemoted = isRestricted && held.holder.role === "administrator";
    const role = isDemoted ? "operator" : held.holder.role;
    const authorisation: Authorisation = {
      ok: true,
      principal: name,
      // As with keys from settings: this client may have called anonymously before.
      earlierPrincipals: [...formerNames, ...(open && this.#servesKeyless ? [] : [ANONYMOUS])],
      keyId: held.id,
      ...(limits.callsPerMinute === 0 ? {} : { callsPerMinute: limits.callsPerMinute }),
      ...(isRestricted ? { isRestricted: true } : {}),
      ...(limits.prefixes.length === 0 ? {} : { readablePrefixes: limits.prefixes }),
      ...(limits.sites.length === 0 ? {} : { sites: limits.sites }),
      ...(role === "administrator" ? { isAdministrator: true } : {}),
    };
    if (!isDemoted || needed !== "administrator") return requireRole(authorisation, role, needed);
    const why = `the API key ${name} is restricted to specific sequences or sites, so it only has the operator role`;
    return refused("FORBIDDEN", why, name);
  }
}

const BEARER = /^Bearer +(?<token>\S+) *$/i;
/** Three parts in base64url, of which the first is a JSON object. */
const JWT = /^e[wy][\w-]+\.[\w-]+\.[\w-]+$/;

/**
 * Extracts a bearer token from the Authorization header. Some generated clients, such as hey-api's, send their one
 * credential in both headers. It then counts as a token only if it has a token's form.
 * @param key the request's X-API-Key
 */
export function bearerToken(authorization: string | undefined, key?: unknown): string | undefined {
  const token = authorization === undefined ? undefined : BEARER.exec(authorization)?.groups?.["token"];
  return token !== undefined && token === key && !JWT.test(token) ? undefined : token;
}

function requireRole(authorisation: Authorisation & { readonly ok: true }, role: Role, needed: Role): Authorisation {
  if (mayActAs(role, needed)) return authorisation;
  const detail = `this request requires the ${needed} role, but ${authorisation.principal} has the ${role} role`;
  return refused("FORBIDDEN", detail, authorisation.principal);
}

function match(held: readonly ConfiguredKey[], digest: Buffer): ConfiguredKey | undefined {
  let found: ConfiguredKey | undefined;
  for (const candidate of held) {
    if (timingSafeEqual(candidate.digest, digest)) found = candidate;
  }
  return found;
}

/**
 * Prepares a key from this node's settings. A named key's caller may have drawn before it had a name, so the names
 * derived from all its keys count as its former names.
 * @param all every key in the settings
 * @param before further former names
 */
function configuredKey(
  setting: string | NamedKey,
  all: readonly (string | NamedKey)[],
  before: readonly string[],
): ConfiguredKey {
  if (typeof setting === "string") {
    const digest = sha256(setting);
    return { digest, authorisation: { ok: true, principal: derivedName(digest), ...earlier(before) } };
  }
  const { name, key } = setting;
  const digest = sha256(key);
  const others = all.flatMap((other) => (typeof other === "object" && other.name === name ? [other.key] : []));
  const names = [key, ...others].map((one) => derivedName(sha256(one)));
  return { digest, authorisation: { ok: true, principal: name, ...earlier([...new Set([...names, ...before])]) } };
}

function earlier(names: readonly string[]): { readonly earlierPrincipals?: readonly string[] } {
  return names.length === 0 ? {} : { earlierPrincipals: names };
}

/** The name that identifies a key without a client name. */
function derivedName(digest: Buffer): string {
  return `key:${digest.toString("hex").slice(0, PRINCIPAL_DIGITS)}`;
}

function sha256(key: string): Buffer {
  return hash("sha256", key, "buffer");
}

function unknownKey(): Authorisation {
  return refused("UNAUTHENTICATED", "the API key in X-API-Key is not valid");
}

function refusedToken({ fault, isUnchecked }: Extract<Bearer, { fault: string }>, key = ""): Authorisation {
  if (isUnchecked) return refused("NOT_EXECUTED", `this node can't check the bearer token: ${fault}`);
  const advice =
    key === ""
      ? ""
      : ". X-API-Key is ignored beside a token, so send only one of them; a sign-on proxy may have added the token";
  return invalidToken(`the bearer token is invalid: ${fault}${advice}`);
}

function invalidToken(detail: string): Authorisation {
  return { ok: false, refusal: { code: "UNAUTHENTICATED", detail, kind: "tokenRejected" } };
}

function refused(code: RefusalCode, detail: string, principal?: string): Authorisation {
  return { ok: false, refusal: { code, detail, ...(principal !== undefined && { principal }) } };
}
