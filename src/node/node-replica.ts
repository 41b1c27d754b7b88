import type { Logger } from "pino";
import type { NodeConfig } from "../config/config.js";
import { addressAt } from "../config/config-values.js";
import type { ClaimedStore } from "../data-directory/identity-claim.js";
import type { Stores } from "../data-directory/node-stores.js";
import { namedPeers, ownPeerAddress } from "../joining/node-peers.js";
import type { NodeSecurity } from "../joining/node-security.js";
import type { Machine } from "../machine/machine.js";
import type { BegunMemberChange } from "../replica/ports.js";
import { Replica } from "../replica/replica.js";
import { systemClock, systemRandomness, systemTimers } from "../system-ports.js";
import type { LineCounts } from "../telemetry/log-metrics.js";
import type { NodeMetrics } from "../telemetry/metrics.js";
import { ReplicaTelemetry } from "../telemetry/replica-telemetry.js";
import { GrpcTransport } from "../transport/grpc-transport.js";
import type { PeerSecurity } from "../transport/peer-security.js";
import type { PeerAddress } from "../transport/transport.js";
import type { FrontDesk, FrontProcesses } from "./front-processes.js";
import type { Guest } from "./guest.js";

const UINT32_RANGE = 0x1_0000_0000;

export interface NodeOptions {
  readonly config: NodeConfig;
  /** The store that the data directory must hold, or is made with; undefined: any. */
  readonly store?: ClaimedStore | undefined;
  readonly version: string;
  readonly logger: Logger;
  /** What becomes of the logger's lines, for the metrics. */
  readonly logLines?: LineCounts;
  /** Which of its ports it opens; default: all. A node without ports runs alone, embedded in a program. */
  readonly opens?: { readonly rest: boolean; readonly grpc: boolean; readonly peers: boolean };
  /** Default: those of guests.ts. */
  readonly guests?: readonly Guest[];
  /** Its front processes, which run the program that this process runs. Default: none. */
  readonly fronts?: ((desk: FrontDesk) => FrontProcesses) | undefined;
  /** How long a founder that is alone listens before it founds, and a lone voter before it serves, ms; for tests. */
  readonly loneFounderMs?: number;
  /** Aborted if the node is stopped during startup, which ends its attempts to join. */
  readonly stopping?: AbortSignal;
  /** The process must end now: this node can no longer be trusted. Called at most once. */
  readonly fatal: (failure: Error) => void;
}

export type SecuredOptions = NodeOptions & { readonly security: NodeSecurity };

export function buildTransport(
  { config, logger, opens }: Pick<NodeOptions, "config" | "logger" | "opens">,
  security: PeerSecurity,
): GrpcTransport {
  return new GrpcTransport({
    nodeId: config.nodeId,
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
    /** Whom a node that joins keeps streams with until it is a member. */
    readonly contacts: readonly PeerAddress[];
    /** Says which sequences this founder begins with. */
    readonly sequencesHash: string;
    readonly memberChangeBegun: (change: BegunMemberChange) => void;
  },
): Replica {
  const { stores, machines, transport, metrics, contacts, sequencesHash, memberChangeBegun } = parts;
  const reach = (port: number) => addressAt(config.advertiseAddress, port);
  return new Replica(
    {
      nodeId: config.nodeId,
      address: ownPeerAddress(config),
      restAddress: reach(config.port),
      grpcAddress: reach(config.grpcPort),
      version,
      holdsLevel: config.holdLevel,
      founders: config.peers,
      sequencesHash,
      contacts,
      named: namedPeers(config),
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
      observer: new ReplicaTelemetry(metrics.replica, logger),
      memberChangeBegun,
      fatal,
    },
  );
}
