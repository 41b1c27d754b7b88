import type { Logger } from "pino";
import { FIRST_JOINER_ID } from "../lib/tls/node-names.js";
import type { StartedMemberChange } from "../raft/replica/ports.js";
import { Replica } from "../raft/replica/replica.js";
import type { Machine } from "../raft/state-machine/state-machine.js";
import { systemClock, systemRandomness, systemTimers } from "../raft/system-clock.js";
import type { PeerSecurity } from "../raft/transport/grpc/tls.js";
import { GrpcTransport } from "../raft/transport/grpc/transport.js";
import type { PeerAddress } from "../raft/transport/transport.js";
import type { NodeConfig } from "./config/config.js";
import { addressAt } from "./config/parsers.js";
import type { ClaimedStore } from "./data-dir/identity.js";
import type { Stores } from "./data-dir/stores.js";
import { namedPeers, ownPeerAddress } from "./join/peers.js";
import type { NodeSecurity } from "./join/tls.js";
import type { Plugin } from "./plugins/plugin.js";
import type { ArchiveLimits } from "./recovery/archive/limits.js";
import { fillPlaceholders } from "./recovery/placeholders.js";
import type { NodeMetrics } from "./telemetry/metrics/registry.js";
import { ReplicaTelemetry } from "./telemetry/metrics/replica-observer.js";
import type { LineCounts } from "./telemetry/metrics/scraped.js";
import type { WorkerHost, WorkerPool } from "./workers/pool.js";

const UINT32_RANGE = 0x1_0000_0000;

export interface NodeOptions {
  readonly config: NodeConfig;
  /** The store that the data directory must hold, or is created with; undefined for any. */
  readonly store?: ClaimedStore | undefined;
  readonly version: string;
  readonly logger: Logger;
  /** Counts written and dropped log lines, for the metrics. */
  readonly logLines?: LineCounts;
  /** The ports to open; default: all. A node without ports runs alone, embedded in a program. */
  readonly opens?: { readonly rest: boolean; readonly grpc: boolean; readonly peers: boolean };
  /** Default: those of plugins/registry.ts. */
  readonly plugins?: readonly Plugin[];
  /** Creates the worker processes, which run the same program as this one. Default: none. */
  readonly workers?: ((host: WorkerHost) => WorkerPool) | undefined;
  /**
   * For tests: how long a single initial member listens before it creates a cluster, and a single voter before it
   * serves, ms.
   */
  readonly loneFounderMs?: number;
  /** For tests: shorter waits for the archive. */
  readonly archiveLimits?: Partial<ArchiveLimits>;
  /** Aborted if the node is stopped during startup, which ends its attempts to join. */
  readonly stopping?: AbortSignal;
  /** Ends the process, because this node can no longer be trusted. Called at most once. */
  readonly fatal: (failure: Error) => void;
}

export type SecuredOptions = NodeOptions & { readonly security: NodeSecurity };

export function buildTransport(
  { config, logger, opens }: Pick<NodeOptions, "config" | "logger" | "opens">,
  security: PeerSecurity,
  storeId: string,
): GrpcTransport {
  return new GrpcTransport({
    nodeId: config.nodeId,
    storeId,
    host: config.host,
    port: opens?.peers === false ? undefined : config.peerPort,
    security,
    wall: systemClock.wall,
    random: () => systemRandomness.uint32() / UINT32_RANGE,
    notice: (level, message, details) => logger[level](details === undefined ? {} : { details }, message),
  });
}

/** @throws StorageFailure DAMAGED when log and state contradict each other */
export function buildReplica(
  { config, version, logger, loneFounderMs, fatal }: NodeOptions,
  parts: {
    readonly stores: Stores;
    readonly machines: readonly Machine[];
    readonly transport: GrpcTransport;
    readonly metrics: NodeMetrics;
    /** The peers that a joining node stays connected to until it is a member. */
    readonly contacts: readonly PeerAddress[];
    /** The hash of the sequences that this node would create a cluster with. */
    readonly sequencesHash: string;
    readonly memberChangeStarted: (change: StartedMemberChange) => void;
    readonly bootstrapVeto: () => string;
  },
): Replica {
  const { stores, machines, transport, metrics, contacts, sequencesHash, memberChangeStarted, bootstrapVeto } = parts;
  const advertised = (port: number) => addressAt(config.advertiseAddress, port);
  const silenceMs = config.learnerExpiryMs;
  return new Replica(
    {
      nodeId: config.nodeId,
      address: ownPeerAddress(config),
      restAddress: advertised(config.port),
      grpcAddress: advertised(config.grpcPort),
      version,
      holdsLevel: config.holdLevel,
      founders: config.peers,
      sequencesHash,
      contacts,
      named: namedPeers(config),
      autoRejoin: config.autoRejoin,
      awaitsVote: config.autoRejoin && config.voter,
      ...(silenceMs === 0 ? {} : { learnerExpiry: { leastId: FIRST_JOINER_ID, silenceMs } }),
      ...(loneFounderMs === undefined ? {} : { loneFounderMs }),
      electionTimeoutMs: config.electionTimeoutMs,
      heartbeatMs: config.heartbeatMs,
      maxClockSkewMs: config.maxClockSkewMs,
      requestDeadlineMs: config.requestDeadlineMs,
      logEntriesMax: config.logEntriesMax,
      logBytesMax: config.logBytesMax,
      logTailEntries: config.logTailEntries,
      snapshotBytesPerSecond: config.snapshotBytesPerSecond,
    },
    {
      ...stores,
      machines,
      transport,
      clock: systemClock,
      timers: systemTimers,
      randomness: systemRandomness,
      observer: new ReplicaTelemetry(metrics.replica, logger, (message) => fillPlaceholders(message, config)),
      memberChangeStarted,
      bootstrapVeto,
      fatal,
    },
  );
}
