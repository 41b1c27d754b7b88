import type { Cluster } from "../../api-calls/responses.js";
import { CallFailure } from "../api/connection.js";

/**
 * The state of the cluster, as far as the page can tell.
 * - "degraded": a node is down, but draws continue.
 * - "stopped": draws fail for another reason than a missing majority, such as an election.
 * - "unknown": a node responds, but doesn't give its status, for example because it needs a key.
 */
export type Condition = "connecting" | "healthy" | "degraded" | "noMajority" | "stopped" | "unreachable" | "unknown";

/** @param error why the latest poll failed, in which case `cluster` is outdated */
export function conditionOf(cluster: Cluster | undefined, error: Error | undefined): Condition {
  if (error !== undefined) return isUnanswered(error) ? "unreachable" : "unknown";
  if (cluster === undefined) return "connecting";
  if (cluster.healthy) return cluster.nodes.every(({ reachable }) => reachable) ? "healthy" : "degraded";
  const { up, all } = countVoters(cluster);
  // A node that hasn't joined a cluster yet knows no voters.
  return all > 0 && 2 * up <= all ? "noMajority" : "stopped";
}

/** Whether the cluster serves no calls, so that nothing on a page is being updated. */
export function isOutage(condition: Condition): boolean {
  return condition === "noMajority" || condition === "stopped" || condition === "unreachable";
}

/** Whether a read failed because nothing served it. A proxy reports that as 502 to 504. */
export function isUnanswered(error: Error): boolean {
  return error instanceof CallFailure && error.isRead && [0, 502, 503, 504].includes(error.status);
}

export function countVoters({ nodes }: Cluster): { readonly up: number; readonly all: number } {
  const voters = nodes.filter(({ kind }) => kind === "voter");
  return { up: voters.filter(({ reachable }) => reachable).length, all: voters.length };
}
