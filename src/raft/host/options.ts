import type { Logger } from "pino";
import type { ClaimedStore } from "../data-dir/identity.js";
import type { ReplicaOptions, ReplicaPorts } from "../replica/options.js";
import type { PeerTls } from "../transport/grpc/tls.js";
import type { PeerAddress } from "../transport/transport.js";
import type { ReplicaEvents } from "./logging-observer.js";

/** A node's identity, and the addresses at which it finds its cluster. */
export interface MemberOptions {
  /** Unique in the cluster, from 1. For "auto", see `claimIdentity`. */
  readonly nodeId: number | "auto";
  /** The folder for the log and the state. It is created if it is missing. */
  readonly dataDir: string;
  /** host:port at which the others reach this node's peer port. */
  readonly address: string;
  /** The nodes that create the cluster, including this one. A node that joins has none. */
  readonly peers?: readonly PeerAddress[];
  /** Peer addresses of a running cluster, which an empty node asks to add it. */
  readonly join?: readonly string[];
  /** More peer addresses to probe, so that the node notices if another cluster is running there. */
  readonly otherAddresses?: readonly string[];
  /** A node that joins asks to be promoted to voter once it has caught up; default: true. */
  readonly voter?: boolean;
  /** A learner leaves the cluster when it stops, and its data is deleted; default: false. */
  readonly leave?: boolean;
  /** The node asks to be added again at each start, also after it has lost its data; default: false. */
  readonly autoRejoin?: boolean;
  /** The leader removes learners with assigned ids after this much silence; default: 0, never. */
  readonly learnerExpiryMs?: number;
  /** Mutual TLS between the nodes; default: none. */
  readonly tls?: PeerTls | undefined;
  readonly logger: Logger;
  /** Ends the attempts to join, which then reject with Interrupted. */
  readonly stopping?: AbortSignal | undefined;
  /**
   * Wraps the wait for the cluster to admit this node, for example to answer health probes meanwhile. It must call
   * `wait`, which keeps the given status up to date.
   */
  readonly whileJoining?: <Result>(wait: (status: JoinStatus | undefined) => Promise<Result>) => Promise<Result>;
}

export interface HostOptions
  extends MemberOptions,
    Pick<ReplicaOptions, "electionTimeoutMs" | "heartbeatMs" | "maxClockSkewMs" | "requestDeadlineMs">,
    Pick<ReplicaOptions, "logEntriesMax" | "logBytesMax" | "logTailEntries" | "snapshotBytesPerSecond">,
    Pick<ReplicaOptions, "holdsLevel" | "loneFounderMs">,
    Partial<Pick<ReplicaOptions, "version" | "restAddress" | "grpcAddress" | "name">> {
  readonly nodeId: number;
  /** Where the node listens for its peers. Without a port, it runs alone. */
  readonly listen: {
    readonly host: string;
    readonly port: number | undefined;
    /** The limit for connections that carry no call. Default: 64. */
    readonly idleConnectionsMax?: number;
  };
  /** From `claimIdentity`: the store that the data directory must hold, or is created with; default: any. */
  readonly store?: ClaimedStore | undefined;
  /** The time between two checks of the files for damage; default: 0, never. */
  readonly scrubIntervalMs?: number;
  /** Must end the process, because this node can no longer be trusted. */
  readonly fatal: (failure: Error) => void;
}

/** Optional callbacks for the replica's events, and conditions for creating a cluster. */
export interface HostHooks
  extends Pick<ReplicaOptions, "sequencesHash" | "timeZone">,
    Pick<ReplicaPorts, "memberChangeStarted" | "bootstrapVeto" | "lostMajorityAdvice"> {
  readonly metrics?: ReplicaEvents;
  /** Fills in placeholders, such as paths, that the log may show but responses must not. */
  readonly forLog?: (message: string) => string;
  /** A check of a store's files found no damage. */
  readonly scrubbed?: (bytes: number) => void;
}

export type Defaulted<Options> = Options &
  Required<
    Pick<MemberOptions, "peers" | "join" | "otherAddresses" | "voter" | "leave" | "autoRejoin" | "learnerExpiryMs">
  >;

export function withDefaults<Options extends MemberOptions>(options: Options): Defaulted<Options> {
  const lists = { peers: [], join: [], otherAddresses: [] };
  return { ...lists, voter: true, leave: false, autoRejoin: false, learnerExpiryMs: 0, ...options };
}

/** Receives what a node that waits to be added should tell those who ask about it. */
export interface JoinStatus {
  setReason(reason: string): void;
  /** Whether the node's id was removed permanently. */
  setRetired(isRetired: boolean): void;
}
