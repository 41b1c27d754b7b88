import type { Cluster } from "../api-calls/responses.js";
import type { Finding } from "./finding.js";
import { describeNode, hasCluster, type NodeReport } from "./node-report.js";
import { mergeNodes } from "./outage.js";

/** The node can't tell whether this is a mistake, so it doesn't change the exit code. */
const NOTE = "tenant_administrator";

/** What the nodes report about their keys, identity provider and certificates. */
export function accessFindings(reports: readonly NodeReport[]): readonly Finding[] {
  return withCause(reports, (cause) => cause !== NOTE);
}

export function accessNotes(reports: readonly NodeReport[]): readonly Finding[] {
  return withCause(reports, (cause) => cause === NOTE);
}

/** Whether a node reports a TLS problem that explains why its link to `peer` is down. */
export function hasTlsProblem(node: Cluster | undefined, peer: number): boolean {
  return (node?.access_problems ?? []).some(({ cause, peer_id: id }) => cause === "peer_certificate" || id === peer);
}

function withCause(reports: readonly NodeReport[], isWanted: (cause: string) => boolean): readonly Finding[] {
  const findings = reports
    .filter(hasCluster)
    .flatMap((report) =>
      (report.cluster.access_problems ?? [])
        .filter(({ cause }) => isWanted(cause))
        .map(({ problem, remedy }) => ({ about: describeNode(report), problem, remedy })),
    );
  return mergeNodes(findings);
}
