import type { NodeId } from "../../core/types.js";
import type { DroppedEnd } from "../../storage/log-store.js";
import { LIMITS } from "../options.js";

// What a node with a dropped end of its log tells operators. docs/troubleshooting.md quotes these texts.

const FINDING: Readonly<Record<DroppedEnd, string>> = {
  torn: "This node dropped an incomplete write from the end of its log",
  damaged: "This node dropped a damaged record from the end of its log",
};

const RISK: Readonly<Record<DroppedEnd, string>> = {
  torn: "A crash explains that write. If the disk damaged it instead, the last numbers before the restart can repeat",
  damaged: "The last numbers before the restart can repeat",
};

const REMEDY = "compare them with your documents (`folio reconcile`). Restarting the node clears this warning";

export const UNMARKED = "This node's log has every committed entry again, so it votes as usual.";

export function droppedNotice(end: DroppedEnd): string {
  return `${FINDING[end]}. Until it has caught up with a leader, it compares logs with all other voters before it votes.`;
}

export function aloneWarning(end: DroppedEnd): string {
  return `${FINDING[end]}, and has no other voter to compare logs with. ${RISK[end]}: ${REMEDY}.`;
}

export function wentOnWarning(end: DroppedEnd, ignored: readonly NodeId[]): string {
  return `${FINDING[end]}, and went on without ${names(ignored)}. ${RISK[end]}: ${REMEDY}.`;
}

interface Wait {
  readonly awaited: readonly NodeId[];
  /** The node will go on without them. */
  readonly isLimited: boolean;
  /** The reachable node with the newest log. */
  readonly newest: NodeId;
}

export function waitingReason(end: DroppedEnd, { awaited, isLimited, newest }: Wait): string {
  const waits = `${FINDING[end]}, and doesn't vote without ${names(awaited)}, which may have numbers that it lost.`;
  const them = awaited.length === 1 ? "it" : "them";
  if (isLimited)
    return `${waits} It waits ${LIMITS.missingVoterMs / 1000} s for ${them}, and then goes on with a warning.`;
  const recover = `\`folio recover --new-cluster --safety-distance COUNT\` on node ${newest}, which has the newest log`;
  const count = "COUNT must exceed the draws that any sequence may have lost";
  if (awaited.includes(newest)) return `${waits} Stop all nodes, and run ${recover}. ${count}.`;
  return `${waits} Start ${them}. To go on without ${them}, stop all nodes, and run ${recover} of the rest. ${count}.`;
}

function names(ids: readonly NodeId[]): string {
  return ids.map((id) => `node ${id}`).join(" and ");
}
