import { list, property } from "../json.js";
import type { NodeReport } from "./node-report.js";

/** What a node says that it leaves open, or lacks. */
export interface SafetyLine {
  /** Which nodes say so; "" where all do. */
  readonly nodes: string;
  readonly problem: string;
  readonly remedy: string;
  readonly is_exposed: boolean;
}

/** @returns undefined: none of the nodes tells, since their version does not know */
export function safetyLines(looks: readonly NodeReport[]): readonly SafetyLine[] | undefined {
  const reporting = looks.filter(({ cluster }) => Array.isArray(property(cluster, "safety")));
  if (reporting.length === 0) return undefined;
  const lines = new Map<string, SafetyLine & { readonly ids: string[] }>();
  for (const { cluster } of reporting) {
    for (const note of list(cluster, "safety")) {
      // The findings already cover missing and old backups.
      if (property(note, "about") === "backups") continue;
      const [problem, remedy] = [String(property(note, "problem")), String(property(note, "remedy"))];
      const line = lines.get(problem) ?? { nodes: "", problem, remedy, is_exposed: false, ids: [] };
      line.ids.push(String(property(cluster, "node_id")));
      lines.set(problem, { ...line, is_exposed: property(note, "is_exposed") === true });
    }
  }
  return [...lines.values()].map(({ ids, ...line }) => {
    return ids.length === reporting.length ? line : { ...line, nodes: ids.join(", ") };
  });
}

/** The answer to "Is this cluster safe?", for people. */
export function safetyText(lines: readonly SafetyLine[]): string {
  const isExposed = lines.some((line) => line.is_exposed);
  const verdict = isExposed
    ? "No:"
    : lines.length === 0
      ? "Yes: every call needs a key of your own."
      : "Only this machine can reach it. Before others do:";
  const bullets = lines.map(({ nodes, problem, remedy }) => {
    const where = nodes === "" ? "" : `node ${nodes}: `;
    return `\n  - ${where}${problem}. To change that: ${remedy}.`;
  });
  return `Is this cluster safe? ${verdict}${bullets.join("")}`;
}
