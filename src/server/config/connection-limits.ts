import { readFileSync } from "node:fs";

/** The most connections per server, whatever the descriptor limit: each also costs memory. */
const CONNECTIONS_MAX = 10_000;
/** Used if the system doesn't report its limit. */
const CONNECTIONS_MAX_FALLBACK = 1000;
/** Each server's share of the file descriptors. gRPC needs fewer, because one connection carries many calls. */
const SHARES = { rest: 3 / 8, grpc: 2 / 8, idlePeers: 1 / 16 };

/** How many connections each of a node's public ports may have at once. */
export interface ConnectionsMax {
  readonly rest: number;
  readonly grpc: number;
}

/**
 * Each connection takes a file descriptor, and once none is left, LevelDB can't create its next file and the node
 * exits. The limits derive from the process's soft limit, which Node raises to the hard one at startup. Node has no
 * getrlimit, but Linux reports it in /proc/self/limits.
 */
export function connectionsMax(): ConnectionsMax {
  return connectionsMaxFor(descriptorLimit());
}

/**
 * Divides the descriptor limit between REST and gRPC. The rest is left for the peers and for LevelDB, which memory-maps
 * its first thousand tables and uses at most a fifth of the descriptors for the others.
 * @param limit the process's descriptor limit; undefined if unknown
 */
export function connectionsMaxFor(limit: number | undefined): ConnectionsMax {
  return { rest: shareOf(limit, SHARES.rest), grpc: shareOf(limit, SHARES.grpc) };
}

/**
 * How many connections all ports for callers may have together. That includes the ports of plugins, and connections
 * that the node has accepted but no worker process has taken yet.
 */
export function callerConnectionsMax(): number {
  return Math.floor((descriptorLimit() ?? Number.POSITIVE_INFINITY) * (SHARES.rest + SHARES.grpc));
}

/** How many idle connections, with no call in progress, the peer port may have. */
export function idlePeerConnectionsMax(): number {
  return shareOf(descriptorLimit(), SHARES.idlePeers);
}

function shareOf(limit: number | undefined, share: number): number {
  if (limit === undefined) return CONNECTIONS_MAX_FALLBACK;
  return Math.min(CONNECTIONS_MAX, Math.max(1, Math.floor(limit * share)));
}

function descriptorLimit(): number | undefined {
  let table: string;
  try {
    table = readFileSync("/proc/self/limits", "utf8");
  } catch {
    // Not Linux, or /proc is hidden.
    return undefined;
  }
  return parseDescriptorLimit(table);
}

/** @param table the text of /proc/self/limits: name, soft limit, hard limit, unit */
export function parseDescriptorLimit(table: string): number | undefined {
  const soft = /^Max open files +(\d+|unlimited) /m.exec(table)?.[1];
  if (soft === undefined) return undefined;
  return soft === "unlimited" ? Number.POSITIVE_INFINITY : Number(soft);
}
