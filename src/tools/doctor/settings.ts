import { hasCluster, type NodeReport } from "./node-report.js";

/** One note for each environment variable that nodes ignore. Nodes that report the same message share a note. */
export function settingNotes(reports: readonly NodeReport[]): readonly string[] {
  const nodesByMessage = new Map<string, Set<number>>();
  for (const { cluster } of reports.filter(hasCluster)) {
    for (const { message } of cluster.ignored_settings ?? []) {
      nodesByMessage.set(message, (nodesByMessage.get(message) ?? new Set<number>()).add(cluster.node_id));
    }
  }
  return [...nodesByMessage].map(([message, nodes]) => {
    const ids = [...nodes].sort((left, right) => left - right);
    return `on node${ids.length === 1 ? "" : "s"} ${ids.join(", ")}, ${message}`;
  });
}
