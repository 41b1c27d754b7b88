import type { Cluster } from "../api-calls/responses.js";

/** What one node reports about itself and the cluster. */
export interface NodeReport {
  /** host:port of its REST listener. */
  readonly address: string;
  /** The response of GET /api/v1/cluster; undefined if the call failed. */
  readonly cluster: Cluster | undefined;
  /** The response of GET /health, which gives a reason if the node isn't serving. */
  readonly health: { readonly warning?: string } | undefined;
  /** The text of GET /metrics; "" if it is unavailable. */
  readonly metrics: string;
  /** The HTTP status if /metrics returned an error; undefined on success or if there was no response. */
  readonly metricsErrorStatus?: number | undefined;
  /** Why /metrics gave no response, although the node did. */
  readonly metricsFailure?: string;
  /** Why `cluster` is missing; "" if it isn't. */
  readonly failure: string;
  /** The HTTP status of that failure; undefined if there was no response. */
  readonly failureStatus?: number | undefined;
  /** Set if the node is asking a cluster to add or promote it. It has no id yet if the cluster is to assign one. */
  readonly joining?: { readonly nodeId: number | undefined; readonly reason: string } | undefined;
  /** The node was discovered through the cluster, not named by the user. */
  readonly isDiscovered: boolean;
}

/** The report of a node that responded. */
export type FullReport = NodeReport & { readonly cluster: Cluster };

export function hasCluster(report: NodeReport): report is FullReport {
  return report.cluster !== undefined;
}

export function describeNode({ cluster, address }: FullReport): string {
  return `node ${cluster.node_id} (${address})`;
}

/** Why the node doesn't serve, without the advice for a lost majority; "" if it serves. */
export function reasonOf({ refusal, reason, remedy = "" }: Cluster): string {
  return (refusal || reason).replace(remedy, "").trim();
}

/** The kinds of the causes in `reasonOf`. */
export function causesOf({ causes = [] }: Cluster): readonly string[] {
  return causes;
}
