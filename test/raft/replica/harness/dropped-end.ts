import { LIMITS } from "../../../../src/raft/replica/options.js";
import type { DroppedEnd } from "../../../../src/raft/storage/log-store.js";
import type { PeerMessage } from "../../../../src/raft/transport/transport.js";
import { readyCluster, type VirtualCluster, type VirtualNode } from "./virtual-cluster.js";

// A node is "flagged" if it dropped an invalid last log record when it started. That record may have been an entry or
// a vote that the node had acknowledged, so it compares logs with the other voters before it votes again.
// The record was "torn" if a power cut during its write could explain it, and "damaged" if not.

/** How long a node whose last log record was torn waits for missing voters before it votes without them. */
export const MINUTE_MS = LIMITS.missingVoterMs;
export const ENDS: readonly DroppedEnd[] = ["torn", "damaged"];

export function draw(cluster: VirtualCluster, line: string, node = cluster.leader): number | undefined {
  const answer = node.propose(line);
  cluster.time.until(() => answer.result !== undefined || answer.failure !== undefined, 20_000);
  return answer.result;
}

export const hasLeader = ({ nodes }: VirtualCluster) => nodes.some(({ replica }) => replica?.isLeader === true);
/** Why a node isn't ready. */
export const reasonOf = ({ replica }: VirtualNode) => replica?.view().reason;
export const warningOf = ({ replica }: VirtualNode) => replica?.view().warning;

export async function crash(...nodes: readonly VirtualNode[]): Promise<void> {
  for (const node of nodes) await node.crash();
}

export async function start(...nodes: readonly VirtualNode[]): Promise<void> {
  for (const node of nodes) await node.start();
}

export function untilUnflagged({ time, nodes }: VirtualCluster): void {
  time.until(() => nodes.every(({ replica, logDisk }) => replica === undefined || logDisk.droppedEnd === undefined));
}

/**
 * Commits the line "first", then "last" on a bare majority, crashes all nodes, and drops "last" from one node's log.
 * @returns the nodes by role: `flagged` lost the line, `holders` still have it, and `lagging` never got it
 */
export async function loseLastDraw(end: DroppedEnd, { size = 3, isLeaderHit = false } = {}) {
  const cluster = await readyCluster(size);
  const { leader, followers } = cluster;
  draw(cluster, "first");
  cluster.settledLines();
  const lagging = followers.slice(0, (size - 1) / 2);
  const majority = [leader, ...followers.slice(lagging.length)];
  await crash(...lagging);
  draw(cluster, "last");
  await crash(...majority);
  const [flagged, ...holders] = (isLeaderHit ? majority : majority.toReversed()) as [VirtualNode, ...VirtualNode[]];
  flagged.logDisk.dropEnd(1, end);
  return { cluster, flagged, lagging, holders, holder: holders[0] as VirtualNode };
}

/** From now on, loses exactly the messages that `isLost` selects. */
export function dropMessages(
  { network }: VirtualCluster,
  isLost: (message: PeerMessage, from: number, to: number) => boolean,
): void {
  network.filter = (from, to, messages) => messages.filter((message) => !isLost(message, from, to));
}

export async function addLearner(cluster: VirtualCluster, id: number): Promise<VirtualNode> {
  const node = cluster.joiner(id);
  await node.start();
  cluster.changed({ kind: "add", nodeId: id, storeId: node.storeId, address: node.address });
  cluster.untilReady();
  return node;
}
