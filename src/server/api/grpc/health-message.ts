import { type HealthResponse, HealthResponse_Status } from "../../../generated/sequentialid/sequential_id.js";
import type { ClusterView } from "../backend.js";

// Separate from health.ts, whose library can't be bundled into `folio-numbers/testing`.

/** The response of the Health and HealthCheck RPCs. */
export function healthMessage(view: ClusterView, version: string): HealthResponse {
  return {
    status: view.ready ? HealthResponse_Status.SERVING : HealthResponse_Status.NOT_SERVING,
    message: view.ready ? "serving" : view.reason,
    details: {
      version,
      node_id: String(view.nodeId),
      leader_id: view.leaderId === undefined ? "" : String(view.leaderId),
      term: String(view.term),
      commit_index: String(view.commitIndex),
      applied_index: String(view.appliedIndex),
      cluster_id: view.clusterId,
      cluster_healthy: String(view.healthy),
    },
  };
}
