import {
  Description as WireDescription,
  ChangeMembersReply_Outcome as WireOutcome,
  ChangeMembersReply as WireReply,
  ChangeMembersRequest as WireRequest,
} from "../../../generated/folio/peer/v1/peer.js";
import { fromConfigurationRecord, toConfigurationRecord } from "../../configuration-codec.js";
import type { NodeId } from "../../core/types.js";
import { NODE_ID_MAX } from "../protocol.js";
import type { ChangeMembersReply, ChangeMembersRequest, Description } from "../transport.js";
import { MalformedFrame, readOrReject, toBuffer } from "./bytes.js";

// Encodes and validates the peer port's two administrative calls, ChangeMembers and Describe. On the wire, 0 and ""
// stand for an absent value.

/** Longer than any host:port and any store id. */
const TEXT_BYTES_MAX = 320;

export function encodeChangeRequest(request: ChangeMembersRequest): Buffer {
  // `by` names the caller who asked for the change, for the audit trail.
  const by = request.by && { ...request.by, principal: truncate(request.by.principal) };
  return toBuffer(WireRequest.encode({ change: changeToWire(request), by }).finish());
}

/** Truncates a name from an identity provider to the limit, between characters. */
function truncate(text: string): string {
  const bytes = Buffer.from(text);
  return bytes.length <= TEXT_BYTES_MAX
    ? text
    : new TextDecoder().decode(bytes.subarray(0, TEXT_BYTES_MAX), { stream: true });
}

function changeToWire(request: ChangeMembersRequest): NonNullable<WireRequest["change"]> {
  switch (request.kind) {
    case "add": {
      const { nodeId, storeId, address, level = 0, leastId: leastNodeId = 0, replaces = false } = request;
      return { $case: "add", value: { nodeId, storeId, address, level, leastNodeId, replaces } };
    }
    case "promote":
    case "trust":
      return { $case: request.kind, value: { nodeId: request.nodeId } };
    case "remove":
      return { $case: "remove", value: { nodeId: request.nodeId, storeId: request.storeId ?? "" } };
    case "retire":
      return { $case: "retire", value: { nodeId: request.nodeId } };
    case "dismiss":
      return { $case: "dismiss", value: { clusterId: request.clusterId } };
    case "transfer":
      return { $case: "transfer", value: { nodeId: request.nodeId ?? 0 } };
  }
}

/** @throws MalformedFrame with a sentence for the caller */
export function decodeChangeRequest(bytes: Uint8Array): ChangeMembersRequest {
  const { change, by } = readOrReject(() => WireRequest.decode(bytes));
  const wanted = changeFromWire(change);
  if (by === undefined) return wanted;
  checkText("principal", by.principal);
  checkText("request_id", by.requestId);
  return { ...wanted, by };
}

function changeFromWire(change: WireRequest["change"]): ChangeMembersRequest {
  switch (change?.$case) {
    case "add": {
      const { nodeId, storeId, address, level, leastNodeId: leastId, replaces } = change.value;
      for (const id of [nodeId, leastId]) if (id !== 0) checkNodeId(id);
      checkText("store_id", storeId);
      checkText("address", address);
      const optional = { ...(level === 0 ? {} : { level }), ...(leastId === 0 ? {} : { leastId }) };
      return { kind: "add", nodeId, storeId, address, ...optional, ...(replaces ? { replaces } : {}) };
    }
    case "promote":
    case "trust":
    case "retire":
      checkNodeId(change.value.nodeId);
      return { kind: change.$case, nodeId: change.value.nodeId };
    case "dismiss":
      checkText("cluster_id", change.value.clusterId);
      return { kind: "dismiss", clusterId: change.value.clusterId };
    case "remove": {
      const { nodeId, storeId } = change.value;
      checkNodeId(nodeId);
      if (storeId === "") return { kind: "remove", nodeId };
      checkText("store_id", storeId);
      return { kind: "remove", nodeId, storeId };
    }
    case "transfer": {
      const { nodeId } = change.value;
      if (nodeId !== 0) checkNodeId(nodeId);
      return { kind: "transfer", nodeId: nodeId === 0 ? undefined : nodeId };
    }
    default:
      throw new MalformedFrame("unknown type of membership change");
  }
}

function checkNodeId(nodeId: NodeId): void {
  if (nodeId >= 1 && nodeId <= NODE_ID_MAX) return;
  throw new MalformedFrame(`node_id must be between 1 and ${NODE_ID_MAX}, got ${nodeId}`);
}

function checkText(name: string, text: string): void {
  if (text !== "" && Buffer.byteLength(text) <= TEXT_BYTES_MAX) return;
  throw new MalformedFrame(`${name} is required and must be at most ${TEXT_BYTES_MAX} bytes`);
}

export function encodeChangeReply({ leaderId, configuration, ...reply }: ChangeMembersReply): Buffer {
  const wire: WireReply = {
    ...reply,
    outcome: OUTCOME_TO_WIRE[reply.outcome],
    leaderId: leaderId ?? 0,
    configuration: configuration === undefined ? undefined : toConfigurationRecord(configuration),
  };
  return toBuffer(WireReply.encode(wire).finish());
}

/** @throws MalformedFrame */
export function decodeChangeReply(bytes: Uint8Array): ChangeMembersReply {
  const { outcome, reason, leaderId, leaderAddress, nodeId, configuration } = readOrReject(() =>
    WireReply.decode(bytes),
  );
  return {
    outcome: outcomeFromWire(outcome),
    reason,
    ...(leaderId === 0 ? {} : { leaderId }),
    leaderAddress,
    nodeId,
    ...(configuration === undefined
      ? {}
      : { configuration: readOrReject(() => fromConfigurationRecord(configuration)) }),
  };
}

const OUTCOME_TO_WIRE: Record<ChangeMembersReply["outcome"], WireOutcome> = {
  done: WireOutcome.OUTCOME_DONE,
  notLeader: WireOutcome.OUTCOME_NOT_LEADER,
  refused: WireOutcome.OUTCOME_REFUSED,
  unknown: WireOutcome.OUTCOME_UNKNOWN,
};

/** An outcome that only a newer version knows counts as unknown. */
function outcomeFromWire(outcome: WireOutcome): ChangeMembersReply["outcome"] {
  if (outcome === WireOutcome.OUTCOME_DONE) return "done";
  if (outcome === WireOutcome.OUTCOME_NOT_LEADER) return "notLeader";
  return outcome === WireOutcome.OUTCOME_REFUSED ? "refused" : "unknown";
}

export function encodeDescription({ configuration, ...description }: Description): Buffer {
  const record = configuration === undefined ? undefined : toConfigurationRecord(configuration);
  return toBuffer(WireDescription.encode({ ...description, configuration: record }).finish());
}

/** @throws MalformedFrame */
export function decodeDescription(bytes: Uint8Array): Description {
  const { configuration, ...description } = readOrReject(() => WireDescription.decode(bytes));
  if (configuration === undefined) return description;
  return { ...description, configuration: readOrReject(() => fromConfigurationRecord(configuration)) };
}
