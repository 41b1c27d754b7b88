// What operators can ask of a cluster. The API takes these requests, and the replicated log carries them out.

export type Consistency = "linearizable" | "local";

/** A membership change that an operator requests. */
export type MembershipChange =
  /**
   * Adds the node at `address` (host:port of its peer listener) as a learner. With `voter`, it is promoted once it has
   * caught up. An existing member is left as it is.
   */
  | { readonly kind: "add"; readonly id: number; readonly address: string; readonly voter: boolean }
  /** Makes a learner that has caught up a voter. */
  | { readonly kind: "promote"; readonly id: number }
  | { readonly kind: "remove"; readonly id: number }
  /** Removes the node if it is a member, and keeps its id from rejoining by itself. */
  | { readonly kind: "retire"; readonly id: number }
  /**
   * Declares the older cluster `clusterId` obsolete, so that this cluster issues numbers again. A cluster that started
   * empty stops issuing when a voter of an older cluster contacts it, because it may be repeating the older cluster's
   * numbers.
   */
  | { readonly kind: "dismiss"; readonly clusterId: string }
  /** Marks a voter's state as correct, when nodes have diverged and there is no majority. */
  | { readonly kind: "trust"; readonly id: number }
  /** Transfers leadership. Without an id, it goes to an up-to-date voter with a short round trip. */
  | { readonly kind: "transfer"; readonly id: number | undefined };

export interface ClusterMember {
  readonly id: number;
  readonly kind: "voter" | "learner";
  /** Peer address, host:port. */
  readonly address: string;
}

export type MembershipOutcome =
  /** The change has committed, or was already in effect. */
  | {
      readonly kind: "done";
      readonly members: readonly ClusterMember[];
      /** The leader, as far as this node knows. */
      readonly leaderId: number | undefined;
    }
  /** The cluster rejected the change, at least for now. Nothing changed. */
  | {
      readonly kind: "refused";
      readonly detail: string;
      /** Set if a plugin still needs the member, so that retrying doesn't help. */
      readonly cause?: "memberInUse";
    }
  /** There is no such member; nothing changed. */
  | { readonly kind: "absent"; readonly detail: string };

/** Operations on the cluster itself. Any node accepts them, and forwards them to the leader if needed. */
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
   * A consistent copy of this node's state, in the backup file format. It is read lazily, and ending the iteration
   * early releases it. Iterating throws OperatingFailure if no copy can be taken.
   * @param consistency undefined: linearizable if the node catches up soon, otherwise local
   */
  backup(consistency?: Consistency): AsyncIterable<Uint8Array>;
}
