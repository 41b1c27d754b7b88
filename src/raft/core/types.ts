/** The data types of the consensus core. Terms follow Ongaro's dissertation, whose sections are cited as §n. */

/** A server's id in the cluster: a small positive integer. */
export type NodeId = number;

/** One step of logical time; 0 before the first election. */
export type Term = number;

/** A position in the log. The first entry has index 1. */
export type LogIndex = number;

/** The pair that uniquely identifies an entry (Log Matching, §3.5). */
export interface Position {
  readonly index: LogIndex;
  readonly term: Term;
}

export type MemberKind = "voter" | "learner";

export interface Member {
  readonly id: NodeId;
  /** Learners receive the log, but never vote and never count (§4.2.1). */
  readonly kind: MemberKind;
  /** The store that holds the member's vote and log. A server that returns with another store is not this member. */
  readonly storeId: string;
  /** host:port of the peer listener. */
  readonly address: string;
}

/** The cluster's members. A configuration takes effect as soon as it is in the log (§4.1). */
export interface Configuration {
  /** Empty only in the initial configuration, until the first entry sets it. */
  readonly clusterId: string;
  readonly members: readonly Member[];
  /** Absent until every member's version can store it. The core only replicates it. */
  readonly history?: ClusterHistory;
}

/** What a cluster remembers beside its current members (replica/membership/README.md). */
export interface ClusterHistory {
  /**
   * When the cluster's data was first created, in ms since the epoch; 0 if that wasn't recorded yet. A restore keeps it.
   */
  readonly createdAt: number;
  /** It was created from empty nodes, and not restored or recovered. */
  readonly startedEmpty: boolean;
  /** The highest id that a former member had. */
  readonly highestId: NodeId;
  /** Ids that only an administrator can add again. */
  readonly retiredIds: readonly NodeId[];
  readonly olderClusters: readonly OlderCluster[];
}

/** An older cluster that shares addresses with this one, and so may already have issued the same numbers. */
export interface OlderCluster {
  readonly clusterId: string;
  /** host:port of the older cluster's voter that connected to this cluster. */
  readonly address: string;
  /** An administrator has decided that this cluster may issue numbers despite the older one. */
  readonly isDismissed: boolean;
}

export const NO_HISTORY: ClusterHistory = {
  createdAt: 0,
  startedEmpty: false,
  highestId: 0,
  retiredIds: [],
  olderClusters: [],
};

export type EntryBody =
  /** Opens a term, so that entries of earlier terms commit (§3.6.2, §6.4). */
  | { readonly kind: "noop" }
  /** Opaque to the core. */
  | { readonly kind: "command"; readonly payload: Uint8Array }
  | { readonly kind: "configuration"; readonly configuration: Configuration };

export interface Entry extends Position {
  readonly body: EntryBody;
}

/**
 * Stands for no heartbeat round. A request with it only announces the commit index, and gets no reply unless it is
 * rejected. A reply with it acknowledges no round.
 */
export const NO_ROUND = 0;

/** Term and vote, which are written together and must be durable before any message relies on them (§3.8). */
export interface HardState {
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
}

/** A new start of the log. Entries up to it are only in the state (§5.1). */
export interface LogCut {
  /** The position just before the log's first entry. */
  readonly position: Position;
  /** The configuration at that position. */
  readonly configuration: Configuration;
  /**
   * If false, the entries after `position` are deleted too, because a snapshot replaced a log that was shorter or
   * diverged.
   */
  readonly keepsTail: boolean;
  /** Set when a snapshot was installed: the state generation that takes effect with this write. */
  readonly stateGeneration?: number;
}

/**
 * One durable write. At most one is in flight; writes happen in order, each atomically:
 * hard state, then truncation, then the new base, then the new entries.
 */
export interface LogWrite {
  /** Absent: unchanged. */
  readonly hardState?: HardState;
  /** Remove every entry from this index on before appending. */
  readonly truncateFrom?: LogIndex;
  /** Absent: unchanged. */
  readonly base?: LogCut;
  /** Consecutive; may be empty. */
  readonly entries: readonly Entry[];
}

/**
 * A write for the replica. Once it is durable, the replica calls `persisted(ticket)`, which releases the messages that
 * waited.
 */
export interface Write {
  readonly ticket: number;
  readonly log: LogWrite;
}

interface Addressed {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

export interface VoteRequest extends Addressed {
  readonly type: "voteRequest";
  /** A PreVote, which changes no state: would you vote for me in `term`? (§9.6) */
  readonly preVote: boolean;
  readonly lastLogIndex: LogIndex;
  readonly lastLogTerm: Term;
  /** The leader told the candidate to campaign (§3.10), so voters consider it even if they still hear that leader. */
  readonly leadershipTransfer: boolean;
}

export interface VoteReply extends Addressed {
  readonly type: "voteReply";
  readonly preVote: boolean;
  readonly granted: boolean;
}

export interface AppendRequest extends Addressed {
  readonly type: "appendRequest";
  readonly prevLogIndex: LogIndex;
  readonly prevLogTerm: Term;
  readonly leaderCommit: LogIndex;
  /** The leader's heartbeat round in this term, starting at 1 and echoed in replies (ReadIndex, §6.4). */
  readonly round: number;
  readonly entries: readonly Entry[];
}

export interface AppendReply extends Addressed {
  readonly type: "appendReply";
  readonly round: number;
  readonly outcome: /** The sender's *durable* log matches the leader's up to this index, as verified by the request. */
    | { readonly kind: "match"; readonly matchIndex: LogIndex }
    | {
        readonly kind: "conflict";
        /** The rejected request's prevLogIndex, which lets the leader ignore stale rejections. */
        readonly rejectedIndex: LogIndex;
        /** The last index at which the logs may still agree, as far as the follower can tell. */
        readonly hintIndex: LogIndex;
        /** The follower's term at hintIndex. */
        readonly hintTerm: Term;
      }
    /** The sender is fetching a snapshot. The reply only counts as contact and for its round. */
    | { readonly kind: "installing" };
}

/**
 * The leader no longer has the follower's next entry, so the follower must fetch a snapshot that includes
 * `lastIncludedIndex` (§5.2). The message counts as a heartbeat. The snapshot is sent on a separate channel.
 */
export interface InstallSnapshot extends Addressed {
  readonly type: "installSnapshot";
  readonly lastIncludedIndex: LogIndex;
  readonly lastIncludedTerm: Term;
  /** As in an append request; echoed in the reply. */
  readonly round: number;
}

export interface TimeoutNow extends Addressed {
  readonly type: "timeoutNow";
}

/** A follower asks for a read index on behalf of its clients (§6.4). */
export interface ReadRequest extends Addressed {
  readonly type: "readRequest";
  /** Never reused, even after a restart, because a reply to the previous process may still arrive. */
  readonly readId: number;
}

export interface ReadReply extends Addressed {
  readonly type: "readReply";
  readonly readId: number;
  readonly readIndex: LogIndex;
}

/** A message that the core receives. */
export type RaftMessage =
  VoteRequest | VoteReply | AppendRequest | AppendReply | InstallSnapshot | TimeoutNow | ReadRequest | ReadReply;

/**
 * An AppendRequest as it leaves the core: the range of entries to send instead of the entries.
 * The core keeps terms and sizes only; the replica fills in the bytes from its cache or its log.
 */
export interface OutgoingAppend extends Omit<AppendRequest, "entries"> {
  /** First entry to send: prevLogIndex + 1. */
  readonly firstIndex: LogIndex;
  /** Last entry to send, inclusive; firstIndex - 1 for none. */
  readonly lastIndex: LogIndex;
}

/** A message that the core sends. */
export type OutgoingMessage = Exclude<RaftMessage, AppendRequest> | OutgoingAppend;

export type RoleName = "follower" | "preCandidate" | "candidate" | "leader";

/** An event for logs and metrics. The core itself neither counts nor logs. */
export type Transition =
  | { readonly kind: "roleChanged"; readonly role: RoleName; readonly term: Term; readonly why: string }
  | { readonly kind: "leaderChanged"; readonly leader: NodeId | undefined; readonly term: Term }
  | { readonly kind: "termOpened"; readonly term: Term; readonly index: LogIndex }
  | { readonly kind: "configurationChanged"; readonly configuration: Configuration; readonly index: LogIndex }
  | { readonly kind: "truncated"; readonly from: LogIndex; readonly to: LogIndex }
  | { readonly kind: "transferEnded"; readonly target: NodeId; readonly outcome: "handedOver" | "timedOut" };

/** A snapshot that the replica has fetched and stored durably, but that hasn't taken effect yet. */
export interface InstalledSnapshot {
  /** The last entry that the snapshot contains. */
  readonly position: Position;
  /**
   * The sender's term when the transfer began, which the receiver adopts. The snapshot committed in that term or
   * earlier, so every leader from that term on has its entries. A receiver that stayed in an older term could
   * acknowledge them to a deposed leader that doesn't have them.
   */
  readonly term: Term;
  /** The configuration at that position. */
  readonly configuration: Configuration;
  /** Identifies the new state, which takes effect with the log's next write. */
  readonly stateGeneration: number;
}

/**
 * The result of installing a snapshot. overtaken: this node already has that much, or leads, and nothing changed.
 * tailKept: the log holds the snapshot's last entry, and later entries stay (§5.2). logReplaced: the log was shorter or
 * diverged.
 */
export type InstallOutcome = "overtaken" | "tailKept" | "logReplaced";

/** One membership change, which adds or removes at most one voter (§4.1). */
export type MemberChange = {
  /** Replaces the configuration's history in the same entry. */
  readonly history?: ClusterHistory | undefined;
} /** A learner receives the log, but counts towards no majority (§4.2.1). */ & (
  | { readonly kind: "addLearner"; readonly member: Omit<Member, "kind"> }
  /** A learner that has caught up becomes a voter. */
  | { readonly kind: "promote"; readonly id: NodeId }
  /** Any member, the leader included (§4.2.2). */
  | { readonly kind: "remove"; readonly id: NodeId }
  | { readonly kind: "readdress"; readonly id: NodeId; readonly address: string }
  /** Changes only the history. */
  | { readonly kind: "record"; readonly history: ClusterHistory }
);

export type MemberChangeRejection =
  | "notLeader"
  /** Leadership is being handed over. */
  | "transferring"
  /** No entry of this term has committed yet. */
  | "termNotOpen"
  /** The previous change has not committed yet. */
  | "changeUnderway"
  /** A learner is promoted when it holds nearly all of the log (§4.2.1). */
  | "notCaughtUp"
  | "unknownMember"
  /** Another store has that id, or that store has another id. */
  | "identityTaken"
  /** The new configuration has no responsive majority, so the change and all later entries might never commit. */
  | "quorumAtRisk"
  /** A cluster needs at least one voter. */
  | "lastVoter";

export type MemberChangeResult =
  /** The change is in effect, and is complete once the entry at `position` commits. */
  | { readonly kind: "appended"; readonly position: Position }
  /** A committed configuration already has this change. */
  | { readonly kind: "unchanged" }
  | { readonly kind: "refused"; readonly reason: MemberChangeRejection };

/** The result of `readIndex`. */
export type ReadOutcome =
  | { readonly readId: number; readonly kind: "ready"; readonly readIndex: LogIndex }
  /** No leader took the read, so the replica must retry it. */
  | { readonly readId: number; readonly kind: "refused" };
