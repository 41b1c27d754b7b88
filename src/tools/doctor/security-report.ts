import { hasCluster, type NodeReport } from "./node-report.js";

/** A security warning that one or more nodes report. */
export interface SecurityWarning {
  /** The ids of the nodes that report it; "" if all do. */
  readonly nodes: string;
  readonly problem: string;
  readonly remedy: string;
  /** Whether the risk is real now, because other machines can reach the node. */
  readonly is_exposed: boolean;
}

/** Merges the nodes' security warnings. @returns undefined if no node reports any, as for a tenant's key */
export function securityReport(reports: readonly NodeReport[]): readonly SecurityWarning[] | undefined {
  const reporting = reports.filter(hasCluster).filter(({ cluster }) => Array.isArray(cluster.safety));
  if (reporting.length === 0) return undefined;
  const lines = new Map<string, SecurityWarning & { readonly ids: string[] }>();
  for (const { cluster } of reporting) {
    for (const note of cluster.safety ?? []) {
      // The findings already cover missing and old backups.
      if (note.about === "backups") continue;
      const { problem, remedy } = note;
      const line = lines.get(problem) ?? { nodes: "", problem, remedy, is_exposed: false, ids: [] };
      line.ids.push(String(cluster.node_id));
      lines.set(problem, { ...line, is_exposed: note.is_exposed });
    }
  }
  return [...lines.values()].map(({ ids, ...line }) => {
    return ids.length === reporting.length ? line : { ...line, nodes: ids.join(", ") };
  });
}

/** Formats the answer to "Is this cluster safe?". */
export function formatSecurityReport(lines: readonly SecurityWarning[]): string {
  const isExposed = lines.some((line) => line.is_exposed);
  const verdict = isExposed
    ? "No:"
    : lines.length === 0
      ? "Yes: every request requires an API key that you created."
      : "It is only reachable from this machine. Before you expose it:";
  const bullets = lines.map(({ nodes, problem, remedy }) => {
    const where = nodes === "" ? "" : `node ${nodes}: `;
    return `\n  - ${where}${problem}. To fix: ${remedy}.`;
  });
  return `Is this cluster safe? ${verdict}${bullets.join("")}`;
}
