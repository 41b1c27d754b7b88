import { invalid, type Refused, refused } from "../refusal.js";
import { selects } from "../tenants.js";

/** One of a caller's keys. Only its digest is stored. */
export interface HeldKey {
  /** SHA-256, in hexadecimal. */
  readonly digest: string;
  /** ms since the epoch. */
  readonly madeAt: number;
  /** When the key expires, in steady time; undefined: never. */
  readonly endsAt?: number | undefined;
}

export interface KeyLimits {
  /** The sequences that the key may change and read, as prefixes or patterns (../tenants.ts); empty: all. */
  readonly prefixes: readonly string[];
  /** The sites whose counters the key may change; empty: all, including draws without a site. */
  readonly sites: readonly string[];
  /** The key's rate limit, which each node's API enforces separately. 0: the default limit. */
  readonly callsPerMinute: number;
}

export const NO_LIMITS: KeyLimits = { prefixes: [], sites: [], callsPerMinute: 0 };

/**
 * The role of administrators. Creating a key with this role leaves API keys optional. Creating a key with any other
 * role makes them mandatory for all callers.
 */
export const ADMINISTRATOR = "administrator";

/**
 * Rejects limits that couldn't be enforced for this role: prefixes or sites for an administrator, sites for a reader.
 */
export function limitsRefusal(role: string, { prefixes = [], sites = [] }: Partial<KeyLimits>): Refused | undefined {
  if (role === ADMINISTRATOR && prefixes.length + sites.length > 0) {
    const field = prefixes.length > 0 ? "prefixes" : "sites";
    return invalid(field, "restrictedAdministrator", { field });
  }
  if (role !== "reader" || sites.length === 0) return undefined;
  return invalid("sites", "restrictedReader");
}

/** A caller with API keys. Its identity survives renames and key rotations. */
export interface KeyHolder {
  readonly name: string;
  /** Enforced by the API. */
  readonly role: string;
  readonly limits: KeyLimits;
  readonly formerNames: readonly string[];
  readonly keys: readonly HeldKey[];
  readonly changedAt: number;
  readonly changedBy: string;
}

export interface Held {
  readonly holder: KeyHolder;
  readonly key: HeldKey;
}

const ID_DIGITS = 16;

/** The id by which a command names the API key it was sent with. */
export function keyIdOf(digest: string): string {
  return digest.slice(0, ID_DIGITS);
}

/** All API keys stored in the cluster. Immutable: a change replaces the ring. */
export class KeyRing {
  readonly holders: readonly KeyHolder[];
  readonly roles: ReadonlySet<string>;
  /** API keys are mandatory. This stays true even if all keys are revoked. */
  readonly isClosed: boolean;
  readonly #byId = new Map<string, Held>();

  constructor(holders: readonly KeyHolder[], isClosed: boolean) {
    this.isClosed = isClosed;
    this.holders = holders;
    this.roles = new Set(holders.map(({ role }) => role));
    for (const holder of holders) for (const key of holder.keys) this.#byId.set(keyIdOf(key.digest), { holder, key });
  }

  /** The key with this id, unless it has expired at `time`. */
  key(id: string, time: number): Held | undefined {
    const held = this.#byId.get(id);
    return held === undefined || hasEnded(held.key, time) ? undefined : held;
  }

  /** The client with this current or former name. Names are never reused, so that clients can't be confused. */
  named(name: string): KeyHolder | undefined {
    return this.holders.find((holder) => holder.name === name || holder.formerNames.includes(name));
  }
}

export function hasEnded({ endsAt }: HeldKey, time: number): boolean {
  return endsAt !== undefined && endsAt <= time;
}

/** The principal of a caller without a key. */
const ANONYMOUS = "anonymous";

/**
 * Rejects a command without an API key once keys are mandatory. The API checks this too, but the node that received the
 * call may not yet have applied the entry that made them mandatory.
 */
export function keylessRefusal(ring: KeyRing, principal: string): Refused | undefined {
  if (!ring.isClosed || principal !== ANONYMOUS) return undefined;
  return refused("UNAUTHENTICATED", "", "apiKeyRequired");
}

/**
 * Rejects a command whose API key has expired, was revoked, or doesn't cover the command. The API checks this too, but
 * the node that received the call may not yet have applied the latest change to the key.
 * @param about the sequence and site that the command changes
 */
export function keyRefusal(
  ring: KeyRing,
  id: string,
  about: {
    readonly prefix: string | undefined;
    readonly site: () => string;
    /** If true, a command without a prefix counts as changing the cluster, which a restricted key may not do. */
    readonly isOfCluster?: boolean;
  },
  time: number,
): Refused | undefined {
  const held = ring.key(id, time);
  if (held === undefined) return refused("UNAUTHENTICATED", "", "apiKeyEnded");
  const { name, limits } = held.holder;
  const { prefix } = about;
  if (prefix === undefined) {
    if (about.isOfCluster !== true || limits.prefixes.length + limits.sites.length === 0) return undefined;
    const own = [...limits.prefixes, ...limits.sites];
    return refused("FORBIDDEN", "", "keyNotForCluster", { name, own });
  }
  if (limits.prefixes.length > 0 && !limits.prefixes.some((pattern) => selects(pattern, prefix))) {
    return refused("FORBIDDEN", "prefix", "keyOtherSequence", { name, prefixes: limits.prefixes, prefix });
  }
  if (limits.sites.length === 0 || limits.sites.includes(about.site())) return undefined;
  const values = { name, sites: limits.sites, site: about.site() };
  return refused("FORBIDDEN", "site", values.site === "" ? "keyNeedsSite" : "keyOtherSite", values);
}

/** Lets a key that is restricted to sites settle a number of a counter that all sites share. */
export interface DrawnSite {
  /** The normalized site of the draw that the command's `messageId` names. The API reads it from the journal. */
  readonly drawnSite?: string | undefined;
}
