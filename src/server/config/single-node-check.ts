import { isLoopback } from "../../lib/net/loopback.js";
import { ConfigError, portOf, quoted } from "./parsers.js";
import type { Misspelt } from "./unknown-variables.js";

const loopback = "127.0.0.1";
const defaultPeerPort = 7070;

/** The default for PEERS: a single node on loopback. */
export function defaultPeers(peerPort: number): string {
  return `1=${loopback}:${peerPort === 0 ? defaultPeerPort : peerPort}`;
}

/** Finds a hint that a node without PEERS and JOIN is meant to be one of several. */
function hintOfOtherNodes(env: NodeJS.ProcessEnv, misspelt: readonly Misspelt[]): string | undefined {
  const nearly = misspelt.find(({ meant }) => meant === "PEERS" || meant === "JOIN");
  if (nearly !== undefined) return `${nearly.given} is set`;
  const { NODE_ID = "", ADVERTISE_ADDRESS = "" } = env;
  if (NODE_ID !== "" && NODE_ID !== "1") return `NODE_ID is ${quoted(NODE_ID)}`;
  if (ADVERTISE_ADDRESS === "" || isLoopback(ADVERTISE_ADDRESS)) return undefined;
  return `ADVERTISE_ADDRESS is ${quoted(ADVERTISE_ADDRESS)}`;
}

/**
 * Checks a node without PEERS and JOIN: after a typo in either name it would create its own cluster and issue the other
 * nodes' numbers again. HOST and PEER_PORT don't count as hints, because a single node can be reachable from elsewhere
 * too.
 * @throws ConfigError if anything suggests that there are other nodes
 */
export function requireAlone(env: NodeJS.ProcessEnv, misspelt: readonly Misspelt[]): void {
  const hint = hintOfOtherNodes(env, misspelt);
  if (hint === undefined) return;
  throw new ConfigError(
    "PEERS",
    `PEERS and JOIN are empty, but ${hint}; expected all nodes of a new cluster in PEERS, or members of an existing cluster in JOIN. ` +
      "To run a single node, list only the node itself: PEERS=1=127.0.0.1:7070, with its own NODE_ID, address and PEER_PORT.",
  );
}

/** For a node that creates a cluster: warnings about settings that are valid but may be a mistake. */
export function founderWarnings(
  config: {
    readonly nodeId: number | "auto";
    readonly peerPort: number;
    readonly peers: readonly { readonly id: number; readonly address: string }[];
  },
  env: NodeJS.ProcessEnv,
): readonly string[] {
  const { nodeId, peerPort, peers } = config;
  const thisNode = peers.find(({ id }) => id === nodeId);
  if (thisNode === undefined) return [];
  if ((env["PEERS"] ?? "") === "") {
    return [
      "PEERS and JOIN are empty: this node creates its own cluster unless its data directory already belongs to one",
    ];
  }
  if (portOf(thisNode.address) === peerPort) return [];
  return [
    `PEERS lists this node at ${thisNode.address}, but it listens on PEER_PORT ` +
      `${peerPort}: that address must be forwarded to this port`,
  ];
}
