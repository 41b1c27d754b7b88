import type { Body, Cluster } from "../../api-calls/responses.js";

export type Timeline = NonNullable<Body<"demoFailover">["timeline"]>;

/** The cluster's status, and when the page received it. */
export interface Sighting {
  readonly atMs: number;
  readonly cluster: Pick<Cluster, "leader_id" | "term"> & {
    readonly nodes: readonly Pick<Cluster["nodes"][number], "id" | "reachable" | "term">[];
  };
}

/** What only the cluster's status can tell about a failover. A field is undefined until the page has seen it. */
export interface Aftermath {
  /** The new leader's term. */
  readonly term?: number | undefined;
  /** The killed node was back at most this long after it was killed. */
  readonly backMs?: number | undefined;
}

/**
 * Adds what a status shows to what is already known.
 * @param killedAtMs when the leader was killed, on the clock of `atMs`
 */
export function observe(
  known: Aftermath,
  { atMs, cluster }: Sighting,
  killedId: number,
  killedAtMs: number,
): Aftermath {
  if (atMs < killedAtMs || known.backMs !== undefined) return known;
  const hasNewLeader = cluster.leader_id !== null && cluster.leader_id !== killedId;
  const term = known.term ?? (hasNewLeader ? cluster.term : undefined);
  if (term === undefined) return known;
  // A dead node may still be listed as reachable for a moment, but it can't have reported the new term.
  const isBack = cluster.nodes.some((node) => node.id === killedId && node.reachable && (node.term ?? 0) >= term);
  return { term, backMs: isBack ? atMs - killedAtMs : undefined };
}

/**
 * The longest time after the kill in which no caller got a number, give or take one interval. Undefined if no draw
 * succeeded after the election.
 */
export function pauseMs({ drawn, interval_ms: intervalMs, killed_ms, elected_ms }: Timeline): number | undefined {
  const busy = drawn.flatMap((numbers, place) => (numbers > 0 ? [place] : []));
  if ((busy.at(-1) ?? -1) < Math.floor(elected_ms / intervalMs)) return undefined;
  const killed = Math.floor(killed_ms / intervalMs);
  const after = [killed, ...busy.filter((place) => place > killed)];
  return Math.max(1, ...after.map((place, index) => place - (after[index - 1] ?? place))) * intervalMs;
}
