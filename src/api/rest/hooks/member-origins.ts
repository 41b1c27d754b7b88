import type { ClusterView } from "../../backend.js";
import type { RestOptions } from "../types.js";

const LOOPBACK = new Set(["localhost", "127.0.0.1", "[::1]"]);

export type Scheme = "http" | "https";

/** All members use TLS if this one does. */
export function schemeOf({ tls }: Pick<RestOptions, "tls">): Scheme {
  return tls === undefined ? "http" : "https";
}

/** The origins of the members' REST ports, such as http://10.0.0.2:8080 */
export function memberOrigins({ nodes }: ClusterView, scheme: Scheme): readonly string[] {
  return nodes.map(({ restAddress }) => `${scheme}://${restAddress}`).filter((url) => URL.canParse(url));
}

/** Whether the origin is a member's. All loopback names count as the same host. */
export function isOriginOfMember(origin: string, view: ClusterView, scheme: Scheme): boolean {
  if (!URL.canParse(origin)) return false;
  const { host, hostname, port, protocol } = new URL(origin);
  if (protocol !== `${scheme}:`) return false;
  return memberOrigins(view, scheme).some((url) => {
    const member = new URL(url);
    return member.host === host || (member.port === port && LOOPBACK.has(member.hostname) && LOOPBACK.has(hostname));
  });
}
