import {
  type GetStatusRequest,
  type GetStatusResponse,
  type HealthResponse,
  HealthResponse_Status,
} from "../../generated/sequentialid/sequential_id.js";
import { numbersLeft } from "../../sequence/draws/remaining.js";
import type { Query, StatusAnswer } from "../../sequence/query.js";
import type { ClusterView, Consistency, QueryResult } from "../backend.js";
import { instantText } from "../endpoint/number-formatter.js";
import { scopeValues } from "../schema/caller.js";
import { consistencyRule, prefixRule, textRule } from "../schema/grpc-validators.js";
import { configInfoOf } from "../sequences/definition-message.js";

/** @throws Problem VALIDATION_ERROR */
export function statusQueryOf(request: GetStatusRequest): { readonly query: Query; readonly consistency: Consistency } {
  prefixRule(request.prefix, "prefix");
  consistencyRule(request.consistency, "consistency");
  textRule(request.site, "site");
  textRule(request.partition, "partition");
  textRule(request.documentType, "document_type");
  return {
    query: { kind: "status", prefix: request.prefix, scope: scopeValues(request) },
    consistency: request.consistency === "local" ? "local" : "linearizable",
  };
}

/** Without next_counter the maximum is reached. leader_id 0: none is known. */
export function statusResponseOf(status: StatusAnswer, reading: QueryResult): GetStatusResponse {
  const { definition } = status;
  const remaining = numbersLeft(status);
  return {
    prefix: definition.prefix,
    currentCounter: BigInt(status.currentCounter),
    isActive: definition.isActive,
    lastGenerated: status.lastGenerated === undefined ? "" : instantText(status.lastGenerated),
    totalGenerated: BigInt(status.totalGenerated),
    config: configInfoOf(definition),
    nextCounter: status.nextCounter === undefined ? undefined : BigInt(status.nextCounter),
    nextFullNumber: status.nextFullNumber ?? "",
    period: status.period,
    clusterHealthy: reading.clusterHealthy,
    servedBy: BigInt(reading.servedBy),
    leaderId: BigInt(reading.leaderId ?? 0),
    appliedIndex: BigInt(reading.appliedIndex),
    lag: BigInt(reading.lag),
    released: BigInt(status.released),
    reserved: BigInt(status.reserved),
    remaining: remaining === undefined ? undefined : BigInt(remaining),
  };
}

export function healthResponseOf(view: ClusterView, version: string): HealthResponse {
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
