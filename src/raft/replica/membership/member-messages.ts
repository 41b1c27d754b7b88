import type { RaftCore } from "../../core/raft.js";
import type { Member, MemberChange, MemberChangeRefusal, NodeId } from "../../core/types.js";
import { LIMITS } from "../options.js";

const ID_MAX = 65_535;

/**
 * Picks an id above all ids seen so far, so that an id in old logs names one node. If none is left, picks the lowest
 * free one.
 */
export function freeId(taken: readonly (NodeId | 0)[], highestSeen: NodeId, least: NodeId = 1): NodeId {
  const next = Math.max(highestSeen, least - 1, ...taken) + 1;
  if (next <= ID_MAX) return next;
  let id = least;
  while (taken.includes(id)) id++;
  return id;
}

/** Why a change has to wait, in a sentence. */
export function retryLaterReason(reason: "transferring" | "termNotOpen" | "changeUnderway"): string {
  switch (reason) {
    case "transferring":
      return "Leadership is being handed over.";
    case "termNotOpen":
      return "The leader was elected just now and has not committed an entry of its own yet.";
    case "changeUnderway":
      return "Another change of membership is under way.";
  }
}

export function notSilentReason({ id, address }: Member): string {
  return (
    `Node ${id} has another store, at ${address}. It is replaced once it has been silent for ` +
    `${LIMITS.replaceAfterSilenceMs / 1000} s. If it is still running, give this node its own NODE_ID.`
  );
}

/** Explains why the core refused a change. */
export function refusalReason(
  core: RaftCore,
  change: MemberChange,
  reason: Exclude<MemberChangeRefusal, "notLeader" | "transferring" | "termNotOpen" | "changeUnderway">,
): string {
  const id = change.kind === "addLearner" ? change.member.id : change.id;
  switch (reason) {
    case "notCaughtUp": {
      const match = core.matchIndexOf(id) ?? 0;
      const lag = core.lastIndex - match;
      return `Node ${id} has not caught up yet: it is ${lag} of ${core.lastIndex} entries behind, or does not answer.`;
    }
    case "unknownMember":
      return `Node ${id} is not a member.`;
    case "identityTaken":
      return identityTaken(core, change);
    case "lastVoter":
      return `Node ${id} is the last voter: without it the cluster could not decide anything.`;
    case "quorumAtRisk":
      return quorumAtRisk(core, id);
  }
}

/** Doesn't suggest reviving the node that is being removed: that wouldn't help. */
function quorumAtRisk(core: RaftCore, id: NodeId): string {
  const behind = core.votersBehind.filter((voter) => voter !== id);
  return (
    "Too few of the voters that there would be answer and keep up now: the change might never commit. Those that do not: " +
    `${behind.join(", ")}. First start them and let them catch up, or remove what is lost for good.`
  );
}

function identityTaken({ configuration }: RaftCore, change: MemberChange): string {
  if (change.kind !== "addLearner") return "The id is taken.";
  const { id, storeId } = change.member;
  const holder = configuration.members.find((member) => member.id === id);
  if (holder !== undefined && holder.storeId !== storeId) {
    return `Node ${id} has another store: if that is lost for good, remove node ${id} first.`;
  }
  const other = configuration.members.find((member) => member.storeId === storeId);
  return `That store is a member already, as node ${other?.id}.`;
}
