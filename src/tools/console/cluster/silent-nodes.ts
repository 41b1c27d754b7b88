import type { Cluster } from "../../api-calls/responses.js";

/**
 * Marks the members as unreachable that the responding node no longer hears. A frozen node's connection stays open, so
 * its `reachable` is true for some ten seconds after its link is reported as down.
 */
export function markSilentNodes(cluster: Cluster): Cluster {
  const { links = [] } = cluster.nodes.find(({ id }) => id === cluster.node_id) ?? {};
  const silent = links.filter(({ up }) => !up).map(({ id }) => id);
  const nodes = cluster.nodes.map((node) => (silent.includes(node.id) ? { ...node, reachable: false } : node));
  return { ...cluster, nodes };
}
