import { isIPv4 } from "node:net";
import { isLoopback } from "../../../lib/net/loopback.js";

/** The administrator's key of local clusters and of the manual's examples. */
export const DEMO_ADMIN_KEY = "admin-demo";
/** The key that callers of the older inventory system send by default. */
export const DEMO_KEY = "demo";

/** A stray quote in a setting, as in `ops: "admin-demo`, becomes part of the key, but doesn't make it a secret. */
const WELL_KNOWN = new RegExp(`^["']*(?:${DEMO_ADMIN_KEY}|${DEMO_KEY})["']*$`);

/** Anyone can know these keys, so they only work where a call without a key would. */
export function isWellKnownKey(key: string | undefined): boolean {
  return key !== undefined && WELL_KNOWN.test(key);
}

/** The settings that decide where a node serves callers who have no secret. */
export interface KeylessSettings {
  /** The address that the node listens on. */
  readonly host: string;
  readonly advertiseAddress: string;
  readonly allowAnonymous: boolean;
}

/** The defaults of those settings. */
export const LOOPBACK_ONLY: KeylessSettings = {
  host: "127.0.0.1",
  advertiseAddress: "127.0.0.1",
  allowAnonymous: false,
};

/** What a call's headers say about where it comes from. */
export interface CallSource {
  /** The Host header as it was sent. Absent over gRPC, which web pages can't call. */
  readonly host?: string;
  /** The call has passed a proxy, so its caller may be on any machine. */
  readonly isForwarded?: boolean;
}

const OWN_KEYS = "set your own keys in API_KEYS or ADMIN_API_KEYS and send one";
const CURES = `${OWN_KEYS}, or set ALLOW_ANONYMOUS=true`;
const OTHER_MACHINES = `other machines can reach this node: ${CURES}`;
const FORWARDED = `it came through a proxy, as a header such as X-Forwarded-For shows: ${CURES}`;
const OTHER_NAME = `the Host header is not localhost or a loopback address: ${CURES}`;
const DOMAIN =
  `the Host header is a domain name: ${OWN_KEYS}. ` +
  "ALLOW_ANONYMOUS=true only covers IP addresses, names without a dot, names under .localhost or .internal, " +
  "and the node's ADVERTISE_ADDRESS";

const PORT = /:\d*$/;
/** These top-level domains are reserved, and never in the public DNS. */
const RESERVED_DOMAIN = /\.(?:localhost|internal)$/;

/**
 * Decides whether a call needs a secret because of where it may come from. Listening on loopback isn't enough: a web
 * page can point its own domain at any address (DNS rebinding), and only the Host header then gives it away.
 * A proxy on this machine also connects over loopback.
 * @returns why the call is rejected; undefined if it may come without a secret
 */
export function keylessRefusal(settings: KeylessSettings, source: CallSource = {}): string | undefined {
  const { host, advertiseAddress, allowAnonymous } = settings;
  if (!allowAnonymous && !isLoopback(host)) return OTHER_MACHINES;
  if (!allowAnonymous && source.isForwarded === true) return FORWARDED;
  if (source.host === undefined) return undefined;
  const name = source.host.replace(PORT, "").toLowerCase();
  if (isLoopback(name)) return undefined;
  if (!allowAnonymous) return OTHER_NAME;
  // No stranger can register these names. The console and `folio doctor` call each member by its advertised one.
  const isPrivate = !name.includes(".") || isIPv4(name) || RESERVED_DOMAIN.test(name);
  return isPrivate || name === advertiseAddress.toLowerCase() ? undefined : DOMAIN;
}

/** The message of a 401, for a reason from `keylessRefusal`. */
export function secretNeeded(key: string | undefined, reason: string): string {
  const wellKnown = isWellKnownKey(key) ? `the key ${key} is no secret, and ` : "";
  return `${wellKnown}this request requires a valid API key, because ${reason}`;
}
