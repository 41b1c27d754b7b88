import type { LinkView } from "../../lib/topology.js";
import type { Configuration, LogIndex, NodeId, OlderCluster, RaftMessage, RoleName, Term } from "../core/types.js";

/** How a node introduces itself on a stream. Empty nodes also use it to agree on creating a cluster. */
export interface Hello {
  readonly type: "hello";
  readonly nodeId: NodeId;
  readonly storeId: string;
  /** The cluster's id from a committed configuration; empty until there is one. */
  readonly clusterId: string;
  /** The sender has neither voted nor stored anything. */
  readonly empty: boolean;
  /**
   * The initial members (PEERS) in ascending order, including the sender. `storeId` is "" for those that the sender
   * hasn't heard from yet.
   */
  readonly seen: readonly { readonly nodeId: NodeId; readonly storeId: string }[];
  /** The sender's current configuration. */
  readonly configuration: Configuration | undefined;
  /** host:port of the sender's peer listener. */
  readonly address: string;
  readonly version: string;
  /** The newest level that the sender supports (src/raft/state-machine/feature-levels.ts). */
  readonly level: number;
  /** The hash of the sequences that the sender would create the cluster with (SEQUENCES_FILE); "" or absent: none. */
  readonly sequencesHash?: string | undefined;
  /** The time zone that the sender would create the cluster with; absent if it doesn't say. */
  readonly timeZone?: string | undefined;
  /** The level at which the sender wants to hold the cluster, although it knows a newer one. */
  readonly heldAt?: number | undefined;
  /**
   * Another cluster, created before the sender's, that has contacted it. Only set until the sender's configuration
   * records that.
   */
  readonly olderCluster?: OlderCluster | undefined;
}

/** Tagged commands forwarded to the leader. */
export interface Forward {
  readonly type: "forward";
  readonly forwardId: number;
  /** An encoded folio.log.v1.Group. */
  readonly group: Uint8Array;
  readonly commandCount: number;
}

/** It is certain that none of the forwarded commands was proposed. */
export interface ForwardRejected {
  readonly type: "forwardRejected";
  readonly forwardId: number;
  /**
   * "clockSkew": the leader's clock is too far from the other nodes'. "stopped": the leader accepts no commands from
   * any node, for example because the cluster may have lost entries.
   */
  readonly reason: "notLeader" | "overloaded" | "clockSkew" | "stopped";
  readonly leaderId: NodeId | undefined;
}

/** A hash of a node's state after the entry at `index`. If two nodes differ, one of them is wrong. */
export interface StateDigest {
  readonly index: LogIndex;
  /** 16 bytes. */
  readonly hash: Uint8Array;
}

/** How far a node's digests of one kind, entries or rows (see StateReport), are known to be right. */
export interface Confirmation {
  /** Up to here a majority has the same digest, or an operator trusted it. */
  readonly confirmedIndex: LogIndex;
  /** Increases with each `folio members trust`, so that an operator's later decision overrides an earlier one. */
  readonly ruling: number;
}

/** What a node knows about the correctness of its own state. */
export interface StateReport {
  /** The digest at the newest applied entry. */
  readonly applied: StateDigest;
  /** For the running digest of all applied entries and their results. */
  readonly entries: Confirmation;
  /** For the digest of the stored rows, which is only computed at certain entries. */
  readonly rows: Confirmation;
  /** Entries up to here came with a snapshot that no majority has confirmed; 0: none. */
  readonly copiedIndex: LogIndex;
  /** The node's digest differs from the majority's, so its state is wrong. */
  readonly out: boolean;
}

/**
 * How a node's log compares with its witness: an outside record of how far the log has reached, such as the archive.
 * This detects disks that were rolled back (raft/replica/health/rollback-alarm.ts).
 */
export interface WitnessReport {
  /** The witness's location; "" if the node has none. */
  readonly name: string;
  /** The last entry that the witness has. */
  readonly end: LogIndex;
  /**
   * "agrees": the node's log matches the witness. "overtaken": the witness has an entry that this leader lacks.
   * "withdrawn": the log matches now, but this process reported "overtaken" earlier. "none": no conclusion.
   */
  readonly finding: "none" | "agrees" | "overtaken" | "withdrawn";
}

export interface LinkReport extends LinkView {
  /** The time since the last frame; undefined while the link is down. */
  readonly silenceMs: number | undefined;
  /** How often the link has reconnected since the node started. */
  readonly streamsReplaced: number;
}

/** What a node measures about its links and its disk. */
export interface Vitals {
  /** The sender's monotonic clock. */
  readonly sentAtMs: number;
  /**
   * The receiver's last `sentAtMs` on this stream, plus the time since it arrived. The receiver subtracts this from its
   * clock to get the round-trip time.
   */
  readonly echoMs: number | undefined;
  /**
   * The sender's links to voters. Links to learners are left out, so that the message doesn't grow with their number.
   */
  readonly links: readonly LinkReport[];
  /** The median duration of its last log writes. */
  readonly syncMs: number | undefined;
  /** The sender was told to stop, although it may still serve. */
  readonly isStopping: boolean;
}

/** A node's status, sent periodically to every peer so that each node can show the whole cluster. */
export interface PeerStatus {
  readonly type: "status";
  readonly role: RoleName;
  readonly term: Term;
  readonly lastIndex: LogIndex;
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: Term;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** The leader's match index for each member; empty from other nodes. */
  readonly matches: readonly { readonly nodeId: NodeId; readonly matchIndex: LogIndex }[];
  /** Where clients reach the sender, host:port. */
  readonly restAddress: string;
  readonly grpcAddress: string;
  /** Absent if the sender has none. */
  readonly name?: string;
  readonly ready: boolean;
  /** A rolling hash of everything applied, at the newest multiple of 64; absent before the first. */
  readonly stateDigest?: StateDigest;
  /** The latest hash of all rows. Every node computes these at the same indexes. Absent before the first. */
  readonly rowsDigest?: StateDigest;
  readonly stateReport: StateReport;
  readonly witness: WitnessReport;
  /** Why this leader can't commit any node's commands; absent if it can. */
  readonly blockage?: string;
  /** The kind of cause that `blockage` describes. */
  readonly blockageKind?: string;
  readonly vitals: Vitals;
}

/** Part of a large AppendRequest or Forward (codec/pieces.ts). */
export interface Piece {
  readonly type: "piece";
  readonly messageId: number;
  /** The position of these bytes in the encoded message. */
  readonly offset: number;
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

/** Asks for a receipt at once. It comes last in its frame. */
export interface ReceiptRequest {
  readonly type: "receiptRequest";
  /** The sender's count of the bytes that it has sent on this stream. */
  readonly offset: number;
  /** More bytes are waiting at the sender. */
  readonly hasBacklog: boolean;
}

/** Confirms that bytes have arrived, so that the sender can send more. It doesn't mean that they are stored. */
export interface Receipt {
  readonly type: "receipt";
  /** The `offset` of the ReceiptRequest that this answers. For a snapshot, how many of its bytes have arrived. */
  readonly offset: number;
  readonly isForSnapshot: boolean;
  /** How long one event loop iteration takes on the node that sends this receipt. */
  readonly turnMs: number;
}

/** The messages of flow control (raft/replica/flow). */
export type FlowMessage = Piece | ReceiptRequest | Receipt;

export type PeerMessage = RaftMessage | Hello | Forward | ForwardRejected | PeerStatus | FlowMessage;

/** Nothing larger is sent or accepted. */
export const MESSAGE_LIMIT_BYTES = 16 * 1024 * 1024;

export interface PeerAddress {
  readonly id: NodeId;
  /** host:port */
  readonly address: string;
}

/** Consumes a snapshot at the receiving node. */
export interface SnapshotSink {
  /**
   * Delivers a chunk, which may be kept but not modified. The next one comes after `taken`, which may be called
   * synchronously.
   */
  chunk(bytes: Uint8Array, taken: () => void): void;
  /** The last call, unless the fetch was cancelled. No failure means that the whole snapshot was sent and taken. */
  ended(failure: Error | undefined): void;
}

/** Produces a snapshot at the sending node. */
export interface SnapshotSource {
  /**
   * Called when the previous chunk has left this node. Calls `done` once, possibly synchronously, with a failure, a
   * chunk of at most about 256 KiB, or neither at the end. It may still be in flight when `close` is called.
   * @param pieceBytes asks for a smaller chunk, if the receiver takes pieces
   */
  next(done: (failure: Error | undefined, chunk: Uint8Array | undefined) => void, pieceBytes?: number): void;
  /** Called exactly once, however the transfer ends, and always last. */
  close(): void;
}

/** Reads a source to its end. The caller closes it. */
export async function* chunksOf(source: SnapshotSource): AsyncGenerator<Uint8Array, undefined> {
  const next = () =>
    new Promise<Uint8Array | undefined>((resolve, reject) => {
      source.next((failure, chunk) => (failure === undefined ? resolve(chunk) : reject(failure)));
    });
  for (let chunk = await next(); chunk !== undefined; chunk = await next()) yield chunk;
}

export type SnapshotResponse =
  | { readonly source: SnapshotSource }
  /** The refusal is a sentence for the operator. */
  | { readonly refusal: string };

/** The caller on whose behalf a change is requested. */
export interface Asker {
  readonly principal: string;
  readonly requestId: string;
}

/** A membership change requested by an operator or by a joining node. */
export type ChangeMembersRequest = MembershipChange & {
  /** Absent if a node requests the change itself. */
  readonly by?: Asker | undefined;
};

type MembershipChange =
  /** Adds a learner at this address (host:port). With `nodeId` 0, the leader chooses the id. */
  | {
      readonly kind: "add";
      readonly nodeId: NodeId | 0;
      readonly storeId: string;
      readonly address: string;
      /** The lowest id that the leader may choose; default 1. */
      readonly leastId?: NodeId;
      /** If the id belongs to another store that has gone silent, remove that store first. */
      readonly replaces?: boolean;
      /** The newest level that the joining node supports (src/raft/state-machine/feature-levels.ts); absent: the first. */
      readonly level?: number;
    }
  /** Makes a learner that has caught up a voter. */
  | { readonly kind: "promote"; readonly nodeId: NodeId }
  /** With a `storeId`, removes the node only if that store is the member, and otherwise counts as done. */
  | { readonly kind: "remove"; readonly nodeId: NodeId; readonly storeId?: string }
  /** Removes the node if it is a member. Only an administrator can add its id again. */
  | { readonly kind: "retire"; readonly nodeId: NodeId }
  /**
   * Resumes issuing numbers. A cluster stops when an older cluster contacts it, because it may be repeating that one's
   * numbers.
   */
  | { readonly kind: "dismiss"; readonly clusterId: string; readonly nodeId?: undefined }
  /** Marks the node's state as trusted when no majority can decide. It is sent to that node, and needs no leader. */
  | { readonly kind: "trust"; readonly nodeId: NodeId }
  /** Hands leadership over; undefined: to an up-to-date voter with a short round trip. */
  | { readonly kind: "transfer"; readonly nodeId: NodeId | undefined };

export interface ChangeMembersReply {
  /**
   * done: the change has committed, or wasn't needed. notLeader: retry at the leader named here. refused: it was
   * rejected, temporarily or permanently. unknown: it may still take effect.
   */
  readonly outcome: "done" | "notLeader" | "refused" | "unknown";
  /** The reason as a sentence; "" when done. */
  readonly reason: string;
  readonly leaderId?: NodeId;
  /** host:port of the leader's peer listener; "" when it is not known. */
  readonly leaderAddress: string;
  /** The affected node, including an id that the leader chose; 0 if there is none. */
  readonly nodeId: NodeId | 0;
  /** The responding node's current configuration. */
  readonly configuration?: Configuration;
}

/** Describes the node at an address. */
export interface Description {
  readonly nodeId: NodeId;
  readonly storeId: string;
  /** The cluster's id from a committed configuration; "" while the node belongs to no cluster. */
  readonly clusterId: string;
  /** The node has neither voted nor stored anything. */
  readonly empty: boolean;
  readonly version: string;
  /** The newest level that the node supports (src/raft/state-machine/feature-levels.ts). */
  readonly level: number;
  /** The node's current configuration. */
  readonly configuration?: Configuration;
}

export interface TransportEvents {
  /**
   * A frame arrived, with all messages of one turn at `from`. `clock` is the sender's wall clock when it was sent, in
   * ms. Raft messages have `from` and `to` filled in.
   */
  readonly received: (from: NodeId, messages: readonly PeerMessage[], clock: number) => void;
  /** A stream to the peer is up; called again after every reconnect. */
  readonly connected: (peer: NodeId) => void;
  readonly disconnected: (peer: NodeId) => void;
  /**
   * A node, not necessarily a peer, requests a snapshot that includes the entry at `least`. Call `done` once, possibly
   * synchronously. Its source is always closed, even if the requesting node has gone.
   */
  readonly snapshotRequested: (from: NodeId, least: LogIndex, done: (response: SnapshotResponse) => void) => void;
  /** Any machine on the peer network may call this. Call `done` once, possibly synchronously. */
  readonly membersChangeRequested: (request: ChangeMembersRequest, done: (reply: ChangeMembersReply) => void) => void;
  /** Any machine on the peer network may ask. */
  readonly describeRequested: () => Description;
  /**
   * Whether a caller with this store id is a second process using a member's node id, while the real member is
   * connected.
   */
  readonly isDuplicate?: (peer: NodeId, storeId: string) => boolean;
}

/** A snapshot that this node is fetching. */
export interface SnapshotFetch {
  /** Cancels the fetch, after which the sink gets no calls. It does nothing if the fetch has ended. */
  cancel(): void;
}

/**
 * Carries messages between peers: best effort, in order within a stream, and at most once. Each pair has one stream,
 * opened by the node with the higher id (or by the other after a delay), and reconnected with backoff.
 */
export interface Transport {
  /** Begins to listen and to dial. Events never fire synchronously from within a call. */
  start(events: TransportEvents): Promise<void>;
  /** Replaces the set of peers to keep streams with (self excluded). Streams to others are closed. */
  setPeers(peers: readonly PeerAddress[]): void;
  /**
   * Sends the messages as one frame, split if it exceeds the size limit. They are dropped if there is no stream or its
   * buffer is full, so the sender must retry. An AppendRequest shares its entries with the log: the transport must not
   * modify or keep them.
   */
  send(to: NodeId, messages: readonly PeerMessage[]): void;
  /**
   * Fetches a snapshot that includes the entry at `least`, on a separate channel and paced by the sink. It isn't
   * retried. The sink is never called synchronously.
   */
  fetchSnapshot(from: NodeId, least: LogIndex, sink: SnapshotSink): SnapshotFetch;
  /** Stops all events and calls to sinks, and closes every source. */
  stop(): Promise<void>;
}

/** Calls the node at an address. The caller needs no membership and no id. */
export interface PeerCalls {
  /**
   * @throws PeerCallFailure with a sentence that names the address. If it is "unanswered", the change may have
   * happened.
   */
  changeMembers(address: string, request: ChangeMembersRequest, deadlineMs: number): Promise<ChangeMembersReply>;
  /** @throws PeerCallFailure with a sentence that names the address */
  describe(address: string, deadlineMs: number): Promise<Description>;
}

export class PeerCallFailure extends Error {
  override readonly name = "PeerCallFailure";
  /** unreachable: the request never arrived. unanswered: it may have arrived. refused: the node rejected it. */
  readonly kind: "unreachable" | "unanswered" | "refused";
  /** Something accepted the connection, so the node may be running. For example, only the TLS handshake failed. */
  readonly isListening: boolean;

  constructor(kind: PeerCallFailure["kind"], message: string, isListening = kind === "refused") {
    super(message);
    this.kind = kind;
    this.isListening = isListening;
  }
}

/** A transport's counters since it was created. */
export interface TransportStats {
  readonly framesSent: number;
  readonly framesReceived: number;
  /** Frames dropped for lack of a stream or of buffer space, or because they were too large. */
  readonly framesDropped: number;
  readonly bytesSent: number;
  readonly bytesReceived: number;
  /** Messages of kinds that only a newer version knows. */
  readonly messagesUnknown: number;
  /** Streams that came up. */
  readonly streamsOpened: number;
  /** Streams ended because of a malformed frame. */
  readonly streamsMalformed: number;
  /** The nodes, including ones that aren't peers, that currently have a stream. */
  readonly peersConnected: number;
}

export type TransportCounters = { -readonly [name in Exclude<keyof TransportStats, "peersConnected">]: number };

export function newCounters(): TransportCounters {
  return {
    framesSent: 0,
    framesReceived: 0,
    framesDropped: 0,
    bytesSent: 0,
    bytesReceived: 0,
    messagesUnknown: 0,
    streamsOpened: 0,
    streamsMalformed: 0,
  };
}
