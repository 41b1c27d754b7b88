import { setTimeout as pause } from "node:timers/promises";
import { clusterReportedBy, type NodeAccess, serves } from "./readiness.js";

/** Whether a node that isn't serving is still a member, according to the running nodes. */
export type Belonging = "member" | "out" | "not known yet";

/** What one of the others has to say about it. */
type Word = "serves with it" | "serves without it" | "may serve without it" | "nothing";

const pollMs = 100;

/**
 * The serving nodes decide. While none serves, the answer stays open, unless all running nodes count this one as a
 * member. If no node answers, it remains a member.
 */
export async function belongingOf(id: number, others: readonly NodeAccess[]): Promise<Belonging> {
  const words = await Promise.all(others.map((other) => wordOf(other, id)));
  if (words.includes("serves with it")) return "member";
  if (words.includes("serves without it")) return "out";
  return words.includes("may serve without it") ? "not known yet" : "member";
}

async function wordOf(other: NodeAccess, id: number): Promise<Word> {
  const report = await clusterReportedBy(other);
  // It serves but doesn't report its members, so waiting wouldn't help.
  if (report === undefined)
    return (await serves(other.origin, other.ca)()) === undefined ? "nothing" : "may serve without it";
  const counts = report.nodes.some((node) => node.id === id);
  if (report.ready) return counts ? "serves with it" : "serves without it";
  return counts ? "nothing" : "may serve without it";
}

/**
 * Asks until it is known.
 *
 * @param others who runs, asked anew each time
 * @param isOver asked before each further time; what is not known by then is taken for a member
 */
export async function isOut(
  id: number,
  { others, isOver }: { readonly others: () => readonly NodeAccess[]; readonly isOver: () => boolean },
): Promise<boolean> {
  for (;;) {
    const belonging = await belongingOf(id, others());
    if (belonging !== "not known yet") return belonging === "out";
    if (isOver()) return false;
    await pause(pollMs);
  }
}
