import { setTimeout as pause } from "node:timers/promises";
import { fetchClusterView, type NodeAccess, serves } from "./readiness.js";

/** Whether a node that isn't serving is still a member, according to the running nodes. */
export type Belonging = "member" | "out" | "not known yet";

/** One other node's view of whether the node is a member. */
type PeerView = "serves with it" | "serves without it" | "may serve without it" | "nothing";

const pollMs = 100;

/**
 * The serving nodes decide. While none serves, the answer stays open, unless all running nodes count this one as a
 * member. If no node answers, it remains a member.
 */
export async function checkMembership(id: number, others: readonly NodeAccess[]): Promise<Belonging> {
  const views = await Promise.all(others.map((other) => askPeer(other, id)));
  if (views.includes("serves with it")) return "member";
  if (views.includes("serves without it")) return "out";
  return views.includes("may serve without it") ? "not known yet" : "member";
}

async function askPeer(other: NodeAccess, id: number): Promise<PeerView> {
  const report = await fetchClusterView(other);
  // It serves but doesn't report its members, so waiting wouldn't help.
  if (report === undefined)
    return (await serves(other.origin, other.ca)()) === undefined ? "nothing" : "may serve without it";
  const counts = report.nodes.some((node) => node.id === id);
  if (report.ready) return counts ? "serves with it" : "serves without it";
  return counts ? "nothing" : "may serve without it";
}

/**
 * Polls until it is known whether the node was removed.
 * @param others the running nodes, read again for each poll
 * @param isOver checked before each poll; if it returns true, the node counts as a member
 */
export async function isOut(
  id: number,
  { others, isOver }: { readonly others: () => readonly NodeAccess[]; readonly isOver: () => boolean },
): Promise<boolean> {
  for (;;) {
    const belonging = await checkMembership(id, others());
    if (belonging !== "not known yet") return belonging === "out";
    if (isOver()) return false;
    await pause(pollMs);
  }
}
