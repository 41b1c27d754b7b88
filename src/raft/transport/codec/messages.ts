import {
  type AppendReply as WireAppendReply,
  type Entry as WireEntry,
  WitnessReport_Finding as WireFinding,
  Entry_Kind as WireKind,
  type Message as WireMessage,
  ForwardRejected_Reason as WireReason,
  NodeStatus_Role as WireRole,
  type StateReport as WireStateReport,
  type NodeStatus as WireStatus,
  type Vitals as WireVitals,
} from "../../../generated/folio/peer/v1/peer.js";
import { invariant, unreachable } from "../../../lib/assert.js";
import {
  decodeConfiguration,
  encodeConfiguration,
  fromConfigurationRecord,
  toConfigurationRecord,
} from "../../configuration-codec.js";
import type { AppendReply, Entry, NodeId, RoleName } from "../../core/types.js";
import type { ForwardRejected, PeerMessage, StateDigest, StateReport, Vitals, WitnessReport } from "../transport.js";
import { MalformedFrame } from "./bytes.js";

// Converts the messages between peers to and from their protobuf form (peer.proto). transport.ts describes their
// fields.

export function messageToWire(message: PeerMessage): WireMessage {
  for (const value of Object.values(message)) {
    const isEncodable = typeof value !== "number" || (Number.isSafeInteger(value) && value >= 0);
    invariant(isEncodable, () => `${value} cannot be encoded as an unsigned integer`);
  }
  return { body: bodyToWire(message) };
}

/** The generated encoder ignores properties that aren't fields, such as `from`, `to` and `type`. */
function bodyToWire(message: PeerMessage): NonNullable<WireMessage["body"]> {
  switch (message.type) {
    case "appendRequest":
      return { $case: "appendRequest", value: { ...message, entries: message.entries.map(entryToWire) } };
    case "appendReply":
      return { $case: "appendReply", value: { ...message, outcome: outcomeToWire(message.outcome) } };
    case "forward":
      return { $case: "forward", value: message };
    case "voteRequest":
      return { $case: "voteRequest", value: message };
    case "voteReply":
      return { $case: "voteReply", value: message };
    case "installSnapshot":
      return { $case: "installSnapshot", value: message };
    case "timeoutNow":
      return { $case: "timeoutNow", value: message };
    case "readRequest":
      return { $case: "readRequest", value: message };
    case "readReply":
      return { $case: "readReply", value: message };
    case "piece":
      return { $case: "piece", value: message };
    case "receiptRequest":
      return { $case: "receiptRequest", value: message };
    case "receipt":
      return { $case: "receipt", value: message };
    case "forwardRejected":
      return {
        $case: "forwardRejected",
        value: {
          forwardId: message.forwardId,
          reason: REASON_TO_WIRE[message.reason],
          leaderId: message.leaderId ?? 0,
        },
      };
    case "hello": {
      const { configuration, seen } = message;
      const wire = configuration === undefined ? undefined : toConfigurationRecord(configuration);
      return { $case: "hello", value: { ...message, seen: [...seen], configuration: wire } };
    }
    case "status":
      return {
        $case: "status",
        value: {
          ...message,
          role: ROLE_TO_WIRE[message.role],
          matches: [...message.matches],
          stateDigest: message.stateDigest,
          rowsDigest: message.rowsDigest,
          vitals: { ...message.vitals, links: [...message.vitals.links] },
          witness: { ...message.witness, finding: FINDING_TO_WIRE[message.witness.finding] },
        },
      };
    default:
      return unreachable(message);
  }
}

export interface StreamEnds {
  /** The sender, at the other end of the stream. */
  readonly from: NodeId;
  readonly to: NodeId;
}

/**
 * @returns undefined for a message that only a newer version knows, or an incomplete status
 * @throws MalformedFrame
 */
export function messageFromWire(wire: WireMessage, ends: StreamEnds): PeerMessage | undefined {
  const { body } = wire;
  switch (body?.$case) {
    case "appendRequest": {
      const { entries, prevLogIndex } = body.value;
      // Indices aren't sent, because they follow from prevLogIndex.
      const indexed = entries.map((entry, offset) => entryFromWire(entry, prevLogIndex + 1 + offset));
      return { type: "appendRequest", ...ends, ...body.value, entries: indexed };
    }
    case "appendReply": {
      const outcome = outcomeFromWire(body.value.outcome);
      return outcome && { type: "appendReply", ...ends, ...body.value, outcome };
    }
    case "forward":
    case "piece":
    case "receiptRequest":
    case "receipt":
      return { type: body.$case, ...body.value } as PeerMessage;
    case "voteRequest":
    case "voteReply":
    case "installSnapshot":
    case "timeoutNow":
    case "readRequest":
    case "readReply":
      return { type: body.$case, ...ends, ...body.value } as PeerMessage;
    case "forwardRejected":
      return {
        type: "forwardRejected",
        forwardId: body.value.forwardId,
        reason: reasonFromWire(body.value.reason),
        leaderId: body.value.leaderId === 0 ? undefined : body.value.leaderId,
      };
    case "hello": {
      const { configuration } = body.value;
      const known = configuration === undefined ? undefined : fromConfigurationRecord(configuration);
      return { type: "hello", ...body.value, configuration: known };
    }
    case "status":
      return statusFromWire(body.value);
    default:
      return undefined;
  }
}

function statusFromWire(wire: WireStatus): PeerMessage | undefined {
  const {
    stateDigest,
    rowsDigest,
    stateReport,
    witness,
    lastTerm,
    blockage,
    blockageKind,
    vitals,
    role,
    name,
    ...status
  } = wire;
  // A version that is too old to take part omits some of these. Failing its stream would hide its hello, which says so.
  if (lastTerm === undefined || !stateReport || !witness || !vitals) return undefined;
  return {
    type: "status",
    ...status,
    role: roleFromWire(role),
    lastTerm,
    stateReport: stateReportFromWire(stateReport),
    witness: { ...witness, finding: findingFromWire(witness.finding) },
    vitals: vitalsFromWire(vitals),
    ...(blockage === undefined ? {} : { blockage }),
    ...(blockageKind === undefined ? {} : { blockageKind }),
    ...(name === undefined ? {} : { name }),
    ...(stateDigest === undefined ? {} : { stateDigest: copyDigest(stateDigest) }),
    ...(rowsDigest === undefined ? {} : { rowsDigest: copyDigest(rowsDigest) }),
  };
}

const NO_PAYLOAD = new Uint8Array(0);

function entryToWire({ index, term, body }: Entry, offset: number, entries: readonly Entry[]): WireEntry {
  invariant(index - offset === entries[0]?.index, "the entries of an append request must be consecutive");
  if (body.kind === "command") return { term, kind: WireKind.KIND_COMMAND, payload: body.payload };
  if (body.kind === "noop") return { term, kind: WireKind.KIND_NOOP, payload: NO_PAYLOAD };
  return { term, kind: WireKind.KIND_CONFIGURATION, payload: encodeConfiguration(body.configuration) };
}

function entryFromWire({ term, kind, payload }: WireEntry, index: number): Entry {
  if (term === 0) throw new MalformedFrame("an entry has no term");
  if (kind === WireKind.KIND_COMMAND) return { index, term, body: { kind: "command", payload: detached(payload) } };
  if (kind === WireKind.KIND_NOOP) return { index, term, body: { kind: "noop" } };
  if (kind !== WireKind.KIND_CONFIGURATION) {
    throw new MalformedFrame(`an entry has the unknown type ${kind}`);
  }
  return { index, term, body: { kind: "configuration", configuration: decodeConfiguration(payload) } };
}

/**
 * Copies a payload that fills less than half of its buffer. Payloads live on in the log's cache, which counts only their own
 * bytes, and a view would keep the whole receive buffer alive.
 */
function detached(payload: Uint8Array): Uint8Array {
  return payload.byteLength * 2 < payload.buffer.byteLength ? new Uint8Array(payload) : payload;
}

function outcomeToWire(outcome: AppendReply["outcome"]): WireAppendReply["outcome"] {
  if (outcome.kind === "match") return { $case: "matchIndex", value: outcome.matchIndex };
  return outcome.kind === "conflict" ? { $case: "conflict", value: outcome } : { $case: "installing", value: true };
}

/** @returns undefined for an outcome that only a newer version knows */
function outcomeFromWire(outcome: WireAppendReply["outcome"]): AppendReply["outcome"] | undefined {
  if (outcome?.$case === "matchIndex") return { kind: "match", matchIndex: outcome.value };
  if (outcome?.$case === "conflict") return { kind: "conflict", ...outcome.value };
  return outcome && { kind: "installing" };
}

/** Copies the hash, because a status is kept and a view would keep its whole frame alive. */
function copyDigest({ index, hash }: StateDigest): StateDigest {
  return { index, hash: new Uint8Array(hash) };
}

function stateReportFromWire({ applied, entries, rows, copiedIndex, out }: WireStateReport): StateReport {
  if (applied === undefined || entries === undefined || rows === undefined) {
    throw new MalformedFrame("a state report is incomplete");
  }
  return { applied: copyDigest(applied), entries, rows, copiedIndex, out };
}

function vitalsFromWire({ sentAtMs, echoMs, links, syncMs, isStopping }: WireVitals): Vitals {
  return {
    sentAtMs: checkedTime(sentAtMs),
    echoMs: checkedTime(echoMs),
    links: links.map((link) => ({
      ...link,
      silenceMs: checkedTime(link.silenceMs),
      roundTripMs: checkedTime(link.roundTripMs),
    })),
    syncMs: checkedTime(syncMs),
    isStopping,
  };
}

function checkedTime<Ms extends number | undefined>(ms: Ms): Ms {
  if (ms === undefined || (Number.isFinite(ms) && ms >= 0)) return ms;
  throw new MalformedFrame(`a status message has the invalid time ${ms}`);
}

const FINDING_TO_WIRE: Record<WitnessReport["finding"], WireFinding> = {
  none: WireFinding.FINDING_UNSPECIFIED,
  agrees: WireFinding.FINDING_AGREES,
  overtaken: WireFinding.FINDING_OVERTAKEN,
  withdrawn: WireFinding.FINDING_WITHDRAWN,
};

/** A finding that only a newer version knows neither raises nor ends an alarm. */
function findingFromWire(finding: WireFinding): WitnessReport["finding"] {
  if (finding === WireFinding.FINDING_AGREES) return "agrees";
  if (finding === WireFinding.FINDING_OVERTAKEN) return "overtaken";
  return finding === WireFinding.FINDING_WITHDRAWN ? "withdrawn" : "none";
}

const REASON_TO_WIRE: Record<ForwardRejected["reason"], WireReason> = {
  notLeader: WireReason.REASON_NOT_LEADER,
  overloaded: WireReason.REASON_OVERLOADED,
  clockSkew: WireReason.REASON_CLOCK_SKEW,
  stopped: WireReason.REASON_STOPPED,
};

/** A reason that only a newer version knows counts as overload: the forward was still rejected. */
function reasonFromWire(reason: WireReason): ForwardRejected["reason"] {
  if (reason === WireReason.REASON_NOT_LEADER) return "notLeader";
  if (reason === WireReason.REASON_CLOCK_SKEW) return "clockSkew";
  return reason === WireReason.REASON_STOPPED ? "stopped" : "overloaded";
}

const ROLE_TO_WIRE: Record<RoleName, WireRole> = {
  follower: WireRole.ROLE_FOLLOWER,
  preCandidate: WireRole.ROLE_PRE_CANDIDATE,
  candidate: WireRole.ROLE_CANDIDATE,
  leader: WireRole.ROLE_LEADER,
};

function roleFromWire(role: WireRole): RoleName {
  for (const [name, wire] of Object.entries(ROLE_TO_WIRE)) if (wire === role) return name as RoleName;
  throw new MalformedFrame(`a status message has the unknown role ${role}`);
}
