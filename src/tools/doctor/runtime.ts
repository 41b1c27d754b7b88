import { describeNode, hasCluster, type NodeReport } from "./node-report.js";

/** By major version, the first Node.js with the fixes for uses after free in HTTP/2 (CVE-2026-56848, nodejs/node#64166). */
const FIXED_IN = [
  [22, 23, 3],
  [24, 18, 1],
] as const;

function lacksFixes(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(".").map(Number);
  const fixed = FIXED_IN.find(([line]) => line >= major);
  return fixed !== undefined && (major - fixed[0] || minor - fixed[1] || patch - fixed[2]) < 0;
}

/** A note for each version of Node.js that isn't fit for production. It doesn't change the exit code. */
export function runtimeNotes(reports: readonly NodeReport[]): readonly string[] {
  const nodesByVersion = new Map<string, string[]>();
  for (const report of reports.filter(hasCluster)) {
    const version = /^nodejs_version_info\{[^}]*\bversion="v(\d+\.\d+\.\d+)/m.exec(report.metrics)?.[1];
    if (version === undefined || !lacksFixes(version)) continue;
    nodesByVersion.set(version, [...(nodesByVersion.get(version) ?? []), describeNode(report)]);
  }
  const advised = FIXED_IN.map((version) => version.join(".")).join(" or ");
  return [...nodesByVersion].map(
    ([version, nodes]) =>
      `Node.js ${version} on ${nodes.join(", ")} lacks fixes for crashes in HTTP/2; in production, use at least ${advised}`,
  );
}
