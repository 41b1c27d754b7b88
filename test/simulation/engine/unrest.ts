import type { RaftCore } from "../../../src/raft/core/raft.js";
import { LIMITS } from "../../../src/raft/replica/options.js";
import type { Plan } from "./plan/plan.js";
import type { SimulatedNode } from "./simulated-node.js";

/**
 * Why an idle, healthy cluster hasn't converged yet; undefined once one member leads and replicates only to members,
 * and all have applied everything and compacted their logs.
 */
export function whyNotConverged(members: readonly SimulatedNode[], { log }: Pick<Plan, "log">): string | undefined {
  const leader = members.find(({ isLeader }) => isLeader)?.core;
  if (leader === undefined) return "there is no leader";
  const stranger = leader.peers.find((peer) => !leader.configuration.members.some(({ id }) => id === peer));
  if (stranger !== undefined) return `n${leader.id} still replicates to n${stranger}, which is not a member`;
  const entriesMax = Math.max(LIMITS.pinnedEntriesFactor * log.logEntriesMax, log.logTailEntries);
  for (const node of members) {
    const unrest = unrestAt(node, leader, entriesMax);
    if (unrest !== undefined) return `${node.name} ${unrest}`;
  }
  return undefined;
}

function unrestAt(node: SimulatedNode, leader: RaftCore, entriesMax: number): string | undefined {
  const { core, appliedIndex, replica, flushedIndex, durable } = node;
  if (core === undefined) return "is not a member";
  if (core.leader !== leader.id) return `follows ${core.leader === undefined ? "nobody" : `n${core.leader}`}`;
  if (!core.hasQuorum) return "reports that it has no quorum";
  if (core.lastIndex !== leader.lastIndex) return `has ${core.lastIndex} of the leader's ${leader.lastIndex} entries`;
  if (appliedIndex !== core.lastIndex) return `has applied ${appliedIndex} of ${core.lastIndex} entries`;
  if (node.integrity === "endDropped") return "still has a flag on its log";
  if (replica?.waitingCount !== 0) return `has ${replica?.waitingCount} pending requests`;
  const spare = flushedIndex - durable.base.index;
  return spare > entriesMax
    ? `keeps ${spare} entries below its flushed state, but only ${entriesMax} are allowed`
    : undefined;
}
