import type { Consistency } from "../../lib/administration.js";
import type { LinkView } from "../../lib/topology.js";
import type { Query } from "../../sequence/public/queries.js";
import type { Command, CommandResult, LastBackup } from "../../sequence/public/requests.js";

export interface ProposeOptions {
  /** Milliseconds from now; at most REQUEST_DEADLINE_MS, which is also the default. */
  readonly deadlineMs?: number | undefined;
  /** How much longer to wait for the result of a command that was already sent to the leader. */
  readonly graceMs?: number | undefined;
  /** Whether the caller has disconnected. A read then ends early, and a draw that is still queued is dropped. */
  readonly isAborted?: (() => boolean) | undefined;
  /** Identifies the caller, for the per-caller limit on slow reads. Absent for the node's own reads. */
  readonly callerKey?: string | undefined;
  /** The read only looks up a few records. So it is neither limited nor queued, even if its query is marked as long. */
  readonly isBrief?: true;
}

export interface QueryResult<Answer> {
  readonly answer: Answer;
  readonly servedBy: number;
  readonly leaderId: number | undefined;
  /** The log index that the result reflects. */
  readonly appliedIndex: number;
  /** How many committed entries this node knows of but hasn't applied. */
  readonly lag: number;
  readonly clusterHealthy: boolean;
}

export interface MemberView {
  readonly id: number;
  readonly kind: "voter" | "learner";
  readonly role: "leader" | "follower" | "candidate" | "learner" | "unknown";
  /** Peer address, host:port. */
  readonly address: string;
  readonly restAddress: string;
  readonly grpcAddress: string;
  /** Such as "Store s1"; absent if the member only has its id. */
  readonly name?: string | undefined;
  readonly reachable: boolean;
  readonly term: number | undefined;
  readonly lastIndex: number | undefined;
  readonly commitIndex: number | undefined;
  readonly appliedIndex: number | undefined;
  /** The member's log is durable and matches the leader's up to here, as far as this node knows. */
  readonly matchIndex: number | undefined;
  /** Entries behind the leader's last one. */
  readonly lag: number | undefined;
  /** The software version that the member last reported; "" if it never did. */
  readonly version: string;
  /** The highest level that the member supports; undefined if it never reported one. */
  readonly newestLevel: number | undefined;
  /** This and the next two fields are what the member reports about itself; absent while no reports arrive from it. */
  readonly ready?: boolean | undefined;
  readonly syncMs?: number | undefined;
  readonly links?: readonly (LinkView & { readonly streamsReplaced: number })[] | undefined;
}

export interface ClusterView {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly leaderId: number | undefined;
  readonly term: number;
  /** The current feature level. It rises once every member supports the next one. */
  readonly level: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The size of this node's log since its last compaction or snapshot. */
  readonly logEntries: number;
  readonly logBytes: number;
  readonly nodes: readonly MemberView[];
  /** A leader is known and a quorum was reachable recently, as far as this node can tell. */
  readonly hasQuorum: boolean;
  /** Some node can issue numbers, as far as this node can tell. */
  readonly healthy: boolean;
  /** Why a draw that reached this node now would fail, in a sentence; "" if it wouldn't. */
  readonly refusal: string;
  /** What an operator should do if the majority is lost; absent or "" otherwise. `refusal` ends with the same text. */
  readonly remedy?: string;
  /** The kinds of the causes in `refusal`, or in `reason` if there is no refusal. */
  readonly causes?: readonly string[] | undefined;
  /** The kinds of the causes that `remedy` is based on. */
  readonly remedyCauses?: readonly string[] | undefined;
  /** This node serves requests: it belongs to a cluster, has a session, knows a leader, and isn't stopping. */
  readonly ready: boolean;
  /** Why the node isn't ready, in a sentence; "" if it is. */
  readonly reason: string;
  /** The node expects the cluster to add or promote it, without an operator's help. */
  readonly isJoining?: boolean | undefined;
  /** How far the cluster's time, by which numbers are dated, is ahead of this node's clock. */
  readonly timeAheadMs: number;
  /** How far this node's clock is ahead of the other voters' clocks; negative if it is behind. */
  readonly clockSkewMs?: number | undefined;
  /** How many elections there were in the last ten minutes, not counting leadership transfers. */
  readonly recentElections?: number | undefined;
  /** A problem that doesn't stop requests yet, in a sentence; "": none. */
  readonly warning: string;
  /** The default time zone for sequences; "": none was chosen, so UTC applies. */
  readonly timeZone: string;
  /** The last verified backup; undefined if none was reported. */
  readonly lastBackup: LastBackup | undefined;
  /** Absent if this node has no BACKUP_TO. */
  readonly archive?: ArchiveView | undefined;
  /** Present from a restore until all sequences have resumed. The node is still ready and healthy. */
  readonly pause?: { readonly time: number; readonly distance: number } | undefined;
  readonly isRestoredFromArchive?: boolean;
  readonly ignoredSettings?: readonly IgnoredSetting[] | undefined;
}

/** An environment variable of this node that differs from the cluster's setting, and so has no effect. */
export interface IgnoredSetting {
  readonly variable: string;
  /** Both values, and what to do. */
  readonly message: string;
}

/** The archive as one node sees it. */
export interface ArchiveView {
  /** The folder or URL in BACKUP_TO, which has no credentials. Only administrators may see it. */
  readonly location?: string;
  /** The newest archived entry and its time; undefined if none is known. */
  readonly end: { readonly index: number; readonly time: number } | undefined;
  /** How long the oldest entry that isn't archived has been waiting, or full backups have been failing. */
  readonly lagMs: number;
  /** When the newest full backup was taken; undefined if none is known. */
  readonly fullBackupTime: number | undefined;
  /** What keeps the archive from working, or damage found in the last hour, in a sentence; "": nothing. */
  readonly problem: string;
  /** The kinds of the causes in `problem`. */
  readonly causes?: readonly string[] | undefined;
}

/**
 * The API's only view of the node. `propose` and `query` reject only with OperatingFailure (src/lib/errors.ts). A
 * command that the domain rejects is a normal result.
 */
export interface Backend {
  propose(command: Command, options?: ProposeOptions): Promise<CommandResult>;
  /**
   * Calls one of the functions in sequence/public/queries.ts with this node's state and `fields`.
   * @param options pass the deadline if a proposal follows that must also finish in time
   */
  query<Fields, Answer>(
    query: Query<Fields, Answer>,
    fields: NoInfer<Fields>,
    consistency: Consistency,
    options?: ProposeOptions,
  ): Promise<QueryResult<Awaited<Answer>>>;
  cluster(): ClusterView;
  /**
   * Whether this node is the leader. gRPC draws report it, so that clients can prefer this node. Unlike `cluster`, it
   * is cheap enough to read for every draw. Absent if clients have no other node to choose.
   */
  readonly isLeader?: boolean | undefined;
}

/** The part of the backend that draws need. */
export type DrawBackend = Pick<Backend, "propose" | "isLeader">;

/** A risk that the operator should fix before production. */
export interface SecurityWarning {
  readonly about:
    | "draws"
    | "keys"
    | "stock"
    | "administration"
    | "orders"
    | "demonstrations"
    | "callers"
    | "peers"
    | "backups";
  /** A sentence without its full stop. */
  readonly problem: string;
  /** What to do, naming the setting. */
  readonly remedy: string;
  /** Other machines can exploit it. */
  readonly isExposed: boolean;
}

/** Signs checkpoints with this node's key, so that callers can keep them as evidence. */
export interface CheckpointSigner {
  /** Whether SIGNING_KEY_FILE is set; absent if the key is in no file. */
  readonly isConfigured?: boolean;
  /** As `sign` returns it; undefined until the key has been read or created. */
  readonly publicKey?: string | undefined;
  /** Ed25519. */
  sign(text: string): Promise<{
    /** SubjectPublicKeyInfo in DER, base64. */
    readonly publicKey: string;
    /** base64 */
    readonly signature: string;
  }>;
}
