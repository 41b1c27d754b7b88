import { invariant } from "../../lib/assert.js";
import { type LogShape, RaftLog } from "./log.js";
import type { Progress } from "./progress.js";
import type {
  Entry,
  HardState,
  LogCut,
  LogIndex,
  NodeId,
  OutgoingMessage,
  ReadOutcome,
  Term,
  Transition,
} from "./types.js";

export interface CoreOptions {
  readonly id: NodeId;
  /** Election timeouts are drawn from [T, 2T). */
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  /** The maximum number of append requests with entries in flight to one peer. */
  readonly inFlightMax: number;
  /** The limits of one request. A single larger entry is sent alone. */
  readonly appendBytesMax: number;
  readonly appendEntriesMax: number;
  /** How long entries may be held back for a peer that no majority needs; default 0. */
  readonly spareDelayMs?: number;
  /** The maximum number of reads waiting at the leader. Further ones are rejected. */
  readonly readsMax: number;
  /** Seeds the election timeouts: the core's only randomness. Unsigned 32 bits. */
  readonly seed: number;
  /** The cluster id to use if this node becomes the very first leader. */
  readonly foundingClusterId: string;
}

/** A read at the leader, waiting for the term's first commit or for a round to be acknowledged (§6.4). */
export interface PendingRead {
  readonly from: NodeId;
  readonly readId: number;
  /** Set once the term's first entry has committed. */
  readonly assigned: { readonly readIndex: LogIndex; readonly round: number } | undefined;
}

export interface Follower {
  readonly name: "follower";
  readonly leader: NodeId | undefined;
}

/** The PreVote replies received so far (§9.6). */
export type PreVotes = Map<NodeId, boolean>;

export interface PreCandidate {
  readonly name: "preCandidate";
  readonly preVotes: PreVotes;
}

export interface Candidate {
  readonly name: "candidate";
  /** The candidate's own vote is added once it is durable. */
  readonly votes: Map<NodeId, boolean>;
  /**
   * Set when the election timed out and the candidate runs another PreVote. Votes of this term still count meanwhile,
   * because on slow disks they always take longer than an election timeout.
   */
  preVotes: PreVotes | undefined;
}

export interface Leader {
  readonly name: "leader";
  /** All other members, and removed peers that are still departing. */
  readonly progress: Map<NodeId, Progress>;
  /** The index of the newest configuration while it is uncommitted. No other change may start meanwhile (§4.1). */
  changeIndex: LogIndex | undefined;
  /** The leader's own removal has committed, so it steps down at the end of the turn (§4.2.2). */
  leaves: boolean;
  /**
   * A learner that holds this entry has caught up (§4.2.1): the term's first entry, or the commit index at the last
   * quorum check.
   */
  caughtUpIndex: LogIndex;
  /** The term's first entry. Earlier entries are never committed by counting replicas (§3.6.2). */
  readonly openingIndex: LogIndex;
  /** Monotonic ms of the last heartbeat. */
  heartbeatAt: number;
  /** When the leader next checks that a majority still responds (CheckQuorum, §6.2). */
  quorumDeadline: number;
  /** When `resume` last reported a stall. The peers get an election timeout from then to respond. */
  resumedAt: number;
  /**
   * The current heartbeat round. Followers echo it, which proves that they still followed this leader after the round
   * began.
   */
  round: number;
  /** The next requests should start a new round, to confirm a read or to tell a peer that its removal has committed. */
  roundWanted: boolean;
  heartbeatDue: boolean;
  reads: PendingRead[];
  transfer: { readonly target: NodeId; readonly deadline: number; isSent: boolean } | undefined;
}

/** The state of a role, created anew for each term so that leader state never lingers on a follower. */
export type Role = Follower | PreCandidate | Candidate | Leader;

/** The changes for the next write. */
export interface PendingWrite {
  hardStateChanged: boolean;
  truncateFrom: LogIndex | undefined;
  base: LogCut | undefined;
  entries: Entry[];
  /** Messages that may only be sent after this write. */
  after: OutgoingMessage[];
}

export interface InFlightWrite {
  readonly ticket: number;
  /** Monotonic ms at which the replica took it. */
  readonly takenAt: number;
  readonly hardStateChanged: boolean;
  readonly movesBase: boolean;
  /**
   * The last entry that is durable once this write completes. It is lowered if entries are truncated or replaced
   * meanwhile.
   */
  lastIndex: LogIndex;
  readonly after: OutgoingMessage[];
}

/** Work for the replica, collected until it calls `takeEffects`. */
export interface Effects {
  /** Messages that may be sent at once. */
  send: OutgoingMessage[];
  /** Newly appended entries, in order. An entry at an existing index replaces that entry and all later ones. */
  appended: Entry[];
  reads: ReadOutcome[];
  transitions: Transition[];
  /** The replica should fetch the leader's snapshot. Repeated until one is installed. */
  snapshotWanted: { readonly from: NodeId; readonly least: LogIndex } | undefined;
}

/** The whole state of one core: plain data that can be printed, copied and replayed. */
export interface CoreState {
  readonly options: CoreOptions;
  term: Term;
  votedFor: NodeId | undefined;
  readonly log: RaftLog;
  commitIndex: LogIndex;
  /**
   * The log is durable up to this index. It is only below the base while the write that moves the base is pending or in
   * flight.
   */
  durableIndex: LogIndex;
  /** The log was handed to the disk up to here; an installed snapshot counts as handed over. */
  writtenIndex: LogIndex;
  role: Role;
  /** Monotonic ms of the newest input. */
  now: number;
  /** When a follower or candidate starts its next election. */
  electionDeadline: number;
  /** A rejected PreVote told this node of a higher term. It retries the PreVote as soon as that term is durable. */
  preVotesOnceDurable: boolean;
  /** The newest term in which this node delayed its own election for another candidate. */
  deferredInTerm: Term;
  /** The node started with a term on disk, and hasn't heard a leader, granted a PreVote, or changed its term or vote since. */
  hasJustRestarted: boolean;
  /** The replica doesn't want this node to lead. It still votes. */
  abstains: boolean;
  /** How long the last write took; 0 before the first. */
  writeMs: number;
  /** When this node last heard a leader, or a vote request caused by a leadership transfer, in monotonic ms. */
  leaderHeardAt: number;
  /** Generator state of the election timeouts. */
  random: number;
  pending: PendingWrite;
  inFlight: InFlightWrite | undefined;
  nextTicket: number;
  effects: Effects;
}

/** Builds the initial state from what was on disk. */
export function initialState(
  options: CoreOptions,
  recovered: { readonly hardState: HardState; readonly log: LogShape; readonly commitIndex: LogIndex },
  now: number,
): CoreState {
  const log = new RaftLog(recovered.log);
  const { commitIndex, hardState } = recovered;
  invariant(commitIndex >= log.base.index && commitIndex <= log.lastIndex, "the applied index must be within the log");
  const state: CoreState = {
    options,
    term: hardState.term,
    votedFor: hardState.votedFor,
    log,
    commitIndex,
    durableIndex: log.lastIndex,
    writtenIndex: log.lastIndex,
    role: { name: "follower", leader: undefined },
    now,
    electionDeadline: now,
    preVotesOnceDurable: false,
    deferredInTerm: 0,
    hasJustRestarted: hardState.term > 0,
    abstains: false,
    writeMs: 0,
    leaderHeardAt: Number.NEGATIVE_INFINITY,
    random: options.seed >>> 0,
    pending: emptyPendingWrite(),
    inFlight: undefined,
    nextTicket: 1,
    effects: emptyEffects(),
  };
  state.electionDeadline = now + drawElectionTimeout(state, shortTimeoutMs(options));
  return state;
}

export function emptyPendingWrite(): PendingWrite {
  return { hardStateChanged: false, truncateFrom: undefined, base: undefined, entries: [], after: [] };
}

export function emptyEffects(): Effects {
  return { send: [], appended: [], reads: [], transitions: [], snapshotWanted: undefined };
}

/** Whether every change to the term, vote and log has been handed to the disk. */
export function isPendingWriteEmpty(pending: PendingWrite): boolean {
  const { hardStateChanged, truncateFrom, base, entries } = pending;
  return !hardStateChanged && truncateFrom === undefined && base === undefined && entries.length === 0;
}

export function leaderOf(state: CoreState): NodeId | undefined {
  switch (state.role.name) {
    case "leader":
      return state.options.id;
    case "follower":
      return state.role.leader;
    default:
      return undefined;
  }
}

/** Uniform in [T, 2T) by mulberry32: small, seedable, and its state is one number. */
export function drawElectionTimeout(state: CoreState, timeoutMs = state.options.electionTimeoutMs): number {
  state.random = (state.random + 0x6d2b79f5) >>> 0;
  let mixed = state.random;
  mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
  mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
  const unit = ((mixed ^ (mixed >>> 14)) >>> 0) / 0x1_0000_0000;
  return timeoutMs * (1 + unit);
}

/** Whether term and vote, as they are in memory, are on disk. */
export function isHardStateDurable(state: CoreState): boolean {
  return !state.pending.hardStateChanged && state.inFlight?.hardStateChanged !== true;
}

/**
 * Sends a message that depends on the current term, vote and log: at once if they are durable, and otherwise after the
 * write that makes them durable (§3.8).
 */
export function sendWhenDurable(state: CoreState, message: OutgoingMessage): void {
  const queue = !isPendingWriteEmpty(state.pending) ? state.pending.after : state.inFlight?.after;
  if (queue === undefined) {
    state.effects.send.push(message);
    return;
  }
  const superseded = queue.findIndex((queued) => supersedes(message, queued));
  if (superseded >= 0) queue.splice(superseded, 1);
  queue.push(message);
}

/** A later match for the same leader implies the earlier one, so one reply per write is enough. */
function supersedes(later: OutgoingMessage, earlier: OutgoingMessage): boolean {
  return (
    later.type === "appendReply" &&
    earlier.type === "appendReply" &&
    later.to === earlier.to &&
    later.term === earlier.term &&
    later.outcome.kind === "match" &&
    earlier.outcome.kind === "match" &&
    later.outcome.matchIndex >= earlier.outcome.matchIndex &&
    later.round >= earlier.round
  );
}

/** Appends an entry to the log and to the next write, and reports it to the replica, which keeps the payloads. */
export function appendEntry(state: CoreState, entry: Entry): void {
  state.log.append(entry);
  state.pending.entries.push(entry);
  state.effects.appended.push(entry);
}

export function report(state: CoreState, transition: Transition): void {
  state.effects.transitions.push(transition);
}

const SHORT_TIMEOUT = { share: 0.3, leastMs: 300 };

/**
 * The unit of the waits that can't depose a healthy leader. The election timeout is long enough for a busy leader's
 * pauses, and multiples of it would use up a request's deadline.
 */
export function shortTimeoutMs({ electionTimeoutMs }: Pick<CoreOptions, "electionTimeoutMs">): number {
  return Math.min(electionTimeoutMs, Math.max(SHORT_TIMEOUT.leastMs, SHORT_TIMEOUT.share * electionTimeoutMs));
}

/** The time between two heartbeats of an idle cluster. By default that is 100 ms. */
export function quietHeartbeatMs(options: CoreOptions): number {
  return Math.max(options.heartbeatMs, shortTimeoutMs(options) / 3);
}
