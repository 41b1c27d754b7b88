import type { Clock, Randomness, Timers } from "../../lib/clock.js";
import type { Reason } from "../causes.js";
import type { NodeId } from "../core/types.js";
import type { Machine } from "../state-machine/state-machine.js";
import type { LogStore, StorageFailure } from "../storage/log-store.js";
import type { StateStore } from "../storage/state-store.js";
import type { PeerAddress, Transport } from "../transport/transport.js";
import type { LostMajority, ReplicaObserver, StartedMemberChange } from "./ports.js";

/** The replica's settings. "The host" is the code that runs the replica: raft/host on a real node, or the simulator. */
export interface ReplicaOptions {
  readonly nodeId: NodeId;
  /** host:port of this node's peer listener, as others reach it. */
  readonly address: string;
  readonly restAddress: string;
  readonly grpcAddress: string;
  /** What people call this node, if not by its id. It is only passed on to the other nodes' views. */
  readonly name?: string | undefined;
  readonly version: string;
  /**
   * The newest level that this node supports (raft/state-machine/feature-levels.ts); default: NEWEST_LEVEL. Simulated
   * nodes may be older.
   */
  readonly newestLevel?: number;
  /**
   * Keeps the cluster at the level of this node's data, so that the previous version can still take over; default:
   * false.
   */
  readonly holdsLevel?: boolean;
  /** The nodes that create the cluster, including this one; empty on a node that joins. */
  readonly founders: readonly PeerAddress[];
  /** A hash of the initial sequences, on which all founders must agree. "" or absent: none. */
  readonly sequencesHash?: string;
  /** A new cluster's time zone, on which all founders that name one must agree. */
  readonly timeZone?: string | undefined;
  /** The peers that a joining node connects to until it is a member. */
  readonly contacts?: readonly PeerAddress[];
  /** host:port of the other nodes in PEERS or JOIN. The host asks them for their cluster id (`Replica.noteCluster`). */
  readonly named?: readonly string[];
  /** How long a lone founder listens before it creates a cluster, and a lone voter before it serves. */
  readonly loneFounderMs?: number;
  /** The host asks the leader to readmit this node at each start (AUTO_REJOIN). */
  readonly autoRejoin?: boolean;
  /** The host asks for this node's promotion, and the node isn't ready before that. */
  readonly awaitsVote?: boolean;
  /**
   * How long a store must be silent before another may take its node id; default: LIMITS.replaceAfterSilenceMs. The
   * simulator sets its own value, because its runs are too short for the default.
   */
  readonly replaceAfterSilenceMs?: number;
  /** As leader, removes learners with an id of at least `leastId` after this much silence; absent: never. */
  readonly learnerExpiry?: { readonly leastId: NodeId; readonly silenceMs: number };
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly maxClockSkewMs: number;
  /** The maximum time that a command may wait. */
  readonly requestDeadlineMs: number;
  /** The log is compacted when the entries whose results are already flushed exceed either limit; default: DEFAULTS. */
  readonly logEntriesMax?: number;
  readonly logBytesMax?: number;
  /** The entries that compaction keeps for peers that lag a little. */
  readonly logTailEntries?: number;
  /** The rate limit shared by all snapshots that this node sends. */
  readonly snapshotBytesPerSecond?: number;
  /** Replaces LIMITS.snapshotNoRoomRetryMs in the simulator, whose runs are too short for it. */
  readonly snapshotNoRoomRetryMs?: number;
  /** Replaces the schedule of health/rows-digest.ts with every multiple of this index, for tests. */
  readonly rowsDigestIntervalEntries?: number;
  /** How long one turn applies entries; absent: LIMITS. Simulated nodes have 0, and pause after every command. */
  readonly applyMsPerTurnMax?: number;
}

/** The replica's interfaces to the outside world. */
export interface ReplicaPorts {
  readonly log: LogStore;
  readonly state: StateStore;
  readonly machines: readonly Machine[];
  readonly transport: Transport;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly randomness: Randomness;
  readonly observer: ReplicaObserver;
  /** Reports a membership change for the audit trail. */
  readonly memberChangeStarted?: (change: StartedMemberChange) => void;
  /** Why this node must not create a cluster, as a clause; "" if it may. It can still join one. Polled while it is empty. */
  readonly bootstrapVeto?: () => string;
  /** The advice for an operator; NO_REASON for none. Polled while the majority is missing. */
  readonly lostMajorityAdvice?: (lost: LostMajority) => Reason;
  /** The process must end: what is on disk can no longer be trusted or reached. */
  readonly fatal: (failure: StorageFailure | Error) => void;
}

/** Limits on everything that could grow. */
export const LIMITS = {
  /** Pending commands on the node that accepted them. */
  waitersMax: 32_768,
  /** The maximum distance between the newest request number and the oldest pending one. */
  requestSpanMax: 1_048_576,
  /** The maximum commands and bytes per entry. A single larger command gets its own entry. */
  entryCommandsMax: 1_024,
  entryBytesMax: 65_536,
  /**
   * The append requests in flight to one peer, and the size of each. A lagging peer makes the leader read and send
   * appendsInFlightMax × appendBytesMax in one turn, which must take less than an election timeout and fit the
   * transport's buffer. A larger window gains nothing, because waiting entries are batched into the next request.
   */
  appendsInFlightMax: 8,
  appendBytesMax: 1_048_576,
  appendEntriesMax: 256,
  /**
   * How long the leader batches entries for a spare peer. If a follower that the majority needs stalls, callers wait up
   * to this long until the spare peer gets their entries.
   */
  spareDelayMs: 10,
  /** Forwarded commands waiting at the leader to be packed. */
  forwardedMax: 65_536,
  /** The leader stops appending while it has this many uncommitted entries. */
  uncommittedEntriesMax: 256,
  /** Reads waiting at one node. */
  readsMax: 32_768,
  /**
   * How long one turn applies entries before it yields to input, such as heartbeats. The current command still
   * finishes.
   */
  applyMsPerTurnMax: 10,
  /** Entries read from the log at once, when they aren't cached. */
  applyEntriesPerReadMax: 8,
  /** Recent entries kept in memory for peers and for apply. */
  cacheBytesMax: 33_554_432,
  /** The state is flushed when the overlay holds this much, or when the last flush is this old. */
  flushBytes: 8_388_608,
  flushIntervalMs: 500,
  /** The interval for checking deadlines, retries and status reports. */
  housekeepingMs: 100,
  /** The housekeeping interval while the node is idle. */
  idleHousekeepingMs: 1000,
  statusIntervalMs: 500,
  /**
   * The status interval during the second after each applied entry, so that differing digests are found within that
   * second.
   */
  busyStatusIntervalMs: 200,
  /** A log write that takes this long makes the node unready. */
  diskStallMs: 5_000,
  /** The maximum number of entries that one write removes during compaction. */
  cutEntriesMax: 4_096,
  /**
   * While a snapshot is in transit, the entries after it are kept ("pinned") until the log reaches this multiple of its
   * limits.
   */
  pinnedEntriesFactor: 2,
  pinnedBytesFactor: 4,
  /** The maximum number of snapshots that this node sends at once. */
  snapshotsServedMax: 2,
  /** A snapshot is sent in chunks of about this size; a single larger row goes alone. */
  snapshotChunkBytes: 262_144,
  /** A transfer is abandoned after this long without progress. */
  snapshotStallMs: 15_000,
  /** How long the log after a sent snapshot is kept for a peer that makes no progress. */
  snapshotPinMs: 60_000,
  /** The initial backoff after a failed transfer. */
  snapshotRetryMs: 500,
  /** How often consecutive failures double the backoff. It stays short, because a majority may be waiting for this node. */
  snapshotRetryDoublingsMax: 2,
  /** The backoff after a transfer that filled this node's disk. */
  snapshotNoRoomRetryMs: 60_000,
  /**
   * How long a lone founder listens before it creates a cluster: longer than a peer's longest reconnect backoff. A lone
   * voter with other nodes in PEERS or JOIN listens this long before it serves.
   */
  loneFounderMs: 2_500,
  /**
   * How long every founder listens with `autoRejoin`: long enough for a surviving node of an earlier cluster to give up
   * on a dead address, back off and connect.
   */
  rejoinListenMs: 6_000,
  /** How long a membership change may wait, in the queue and for its commit. */
  memberChangeMs: 4_000,
  memberChangesMax: 64,
  /** A store must be silent this long before another takes its id: several times the transport's longest backoff. */
  replaceAfterSilenceMs: 10_000,
  /**
   * How long a node that dropped a torn write from its log waits for a missing voter before it votes without that
   * voter's log.
   */
  missingVoterMs: 60_000,
  /** A majority must be missing this long before a node says what to do about it. Nodes rarely start together. */
  lostMajorityMs: 5_000,
  /** The digests of this many of the newest entries can be compared. */
  recentDigestsKept: 1_024,
  /** For peers that lag, `digestsKept` digests at multiples of this index are kept too. */
  digestIntervalEntries: 64,
  digestsKept: 256,
  /** How long callers wait for a majority to confirm this node's state, before they are rejected. */
  doubtPauseMs: 1_000,
  /** The minimum time between a voter's requests for a new digest of the rows, when two other voters' digests differ. */
  tieBreakRetryMs: 10_000,
  /** The rate limit for hashing rows in the background. */
  rowsDigestBytesPerSecond: 16_777_216,
  /** The bytes of rows that are hashed at a time. It is small, because hashing a page blocks the event loop. */
  rowsDigestPageBytes: 16_384,
  /** After this long without a connection, a node tries the member's other address. */
  addressTimeoutMs: 3_000,
} as const;

/** Used for options that are omitted. */
export const DEFAULTS = {
  logEntriesMax: 100_000,
  logBytesMax: 67_108_864,
  logTailEntries: 10_000,
  snapshotBytesPerSecond: 33_554_432,
  rowsDigestIntervalEntries: 131_072,
} as const;
