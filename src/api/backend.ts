import type { Command } from "../sequence/command.js";
import type { Query, QueryAnswer } from "../sequence/query.js";
import type { CommandResult, LastBackup } from "../sequence/result.js";

export type Consistency = "linearizable" | "local";

export interface ProposeOptions {
  /** Milliseconds from now; at most REQUEST_DEADLINE_MS, which is also the default. */
  readonly deadlineMs?: number;
  /** Whether the caller has disconnected. A read then ends early. */
  readonly isAborted?: (() => boolean) | undefined;
}

export interface QueryResult {
  readonly answer: QueryAnswer;
  readonly servedBy: number;
  readonly leaderId: number | undefined;
  /** The log index that the answer reflects. */
  readonly appliedIndex: number;
  /** How many committed entries this node knows of and has not applied. */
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
  readonly reachable: boolean;
  readonly term: number | undefined;
  readonly lastIndex: number | undefined;
  readonly commitIndex: number | undefined;
  readonly appliedIndex: number | undefined;
  /** Durable and equal to the leader's log up to here, as far as the asked node knows. */
  readonly matchIndex: number | undefined;
  /** Entries behind the leader's last one. */
  readonly lag: number | undefined;
  /** Of its software, as it last said; "" where it was never heard. */
  readonly version: string;
  /** The newest level that its version knows; undefined where it was never heard. */
  readonly newestLevel: number | undefined;
}

export interface ClusterView {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly leaderId: number | undefined;
  readonly term: number;
  /** What the cluster decides by: it rises once every member runs a version that knows the next one. */
  readonly level: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** What this node's log holds since it was last cut, or since the snapshot that it began anew with. */
  readonly logEntries: number;
  readonly logBytes: number;
  readonly nodes: readonly MemberView[];
  /** A leader is known and a quorum was in touch lately, as far as this node can tell. */
  readonly healthy: boolean;
  /** This node serves: it belongs to a cluster, has a session, knows a leader, and is not stopping. */
  readonly ready: boolean;
  /** Why it is not ready, in a sentence; "" when it is. */
  readonly reason: string;
  /** How far the cluster's time, by which numbers are dated, is ahead of this node's clock. */
  readonly timeAheadMs: number;
  /** A problem that doesn't stop requests yet, in a sentence; "": none. */
  readonly warning: string;
  /** The default for sequences without a time zone; "": none was chosen, so UTC. */
  readonly timeZone: string;
  /** The last verified backup; undefined if none was reported. */
  readonly lastBackup: LastBackup | undefined;
}

/**
 * All that an edge sees of the node. Both calls reject with OperatingFailure only
 * (src/lib/errors.ts); what the domain refuses is a value.
 */
export interface Backend {
  propose(command: Command, options?: ProposeOptions): Promise<CommandResult>;
  /** @param options where another call follows, which must end in time as well */
  query(query: Query, consistency: Consistency, options?: ProposeOptions): Promise<QueryResult>;
  cluster(): ClusterView;
  /** Cheap enough to read for every draw, unlike `cluster`. Absent where there is no other node to choose. */
  readonly isLeader?: boolean | undefined;
}

/** The part of it that draws need. */
export type DrawBackend = Pick<Backend, "propose" | "isLeader">;

/** A risk that the operator should fix before production. */
export interface SecurityWarning {
  readonly about: "draws" | "stock" | "administration" | "orders" | "demonstrations" | "callers" | "peers" | "backups";
  /** A sentence without its full stop. */
  readonly problem: string;
  /** What to do, naming the setting. */
  readonly remedy: string;
  /** Others than this machine can make use of it. */
  readonly isExposed: boolean;
}

/** Signs what callers keep as evidence, with this node's own key. */
export interface CheckpointSigner {
  /** Ed25519. */
  sign(text: string): Promise<{
    /** SubjectPublicKeyInfo in DER, base64. */
    readonly publicKey: string;
    /** base64 */
    readonly signature: string;
  }>;
}

/** What an operator wants of the membership. */
export type MembershipChange =
  /**
   * The node that answers at the address (host:port of its peer listener) becomes a learner, and with `voter` a voter
   * once it has caught up. A member stays what it is.
   */
  | { readonly kind: "add"; readonly id: number; readonly address: string; readonly voter: boolean }
  /** A learner that has caught up becomes a voter. */
  | { readonly kind: "promote"; readonly id: number }
  | { readonly kind: "remove"; readonly id: number }
  /** Leadership is handed over; undefined: to the voter with the most complete log. */
  | { readonly kind: "transfer"; readonly id: number | undefined };

export interface ClusterMember {
  readonly id: number;
  readonly kind: "voter" | "learner";
  /** Peer address, host:port. */
  readonly address: string;
}

export type MembershipOutcome =
  /** It is so now. */
  | {
      readonly kind: "done";
      readonly members: readonly ClusterMember[];
      /** As the answering node knows it. */
      readonly leaderId: number | undefined;
    }
  /** The cluster will not have it, or not now; nothing changed. */
  | { readonly kind: "refused"; readonly detail: string }
  /** There is no such member; nothing changed. */
  | { readonly kind: "absent"; readonly detail: string };

/** What operators do to the cluster itself. Any node takes it and sees to it that the leader hears of it. */
export interface Administration {
  /**
   * Resolves when the change has committed. Rejects with OperatingFailure only.
   *
   * @param deadlineMs from now; at most REQUEST_DEADLINE_MS, which is also the default
   * @param by for the audit trail; absent: this node
   */
  changeMembers(
    change: MembershipChange,
    deadlineMs?: number,
    by?: { readonly principal: string; readonly requestId: string },
  ): Promise<MembershipOutcome>;
  /**
   * A consistent copy of this node's state, in the format of a backup file, read while it is iterated; to end the
   * iteration early lets go of it. Iterating throws OperatingFailure where it cannot be taken.
   * @param consistency undefined: linearizable if the node catches up soon, otherwise local
   */
  backup(consistency?: Consistency): AsyncIterable<Uint8Array>;
}
