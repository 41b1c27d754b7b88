import type { Logger } from "pino";
import { HOUR_MS } from "../../lib/time.js";
import type { HostOptions } from "../../raft/host.js";
import type { NodeConfig } from "../config/config.js";
import { idlePeerConnectionsMax } from "../config/connection-limits.js";
import { addressAt } from "../config/parsers.js";
import { peerHost } from "../config/peer-port.js";
import type { ArchiveLimits } from "../recovery/archive/limits.js";
import { memberOptions } from "./join/membership.js";
import { requirePorts } from "./join/port-check.js";
import type { NodeSecurity } from "./join/tls.js";
import type { Plugin } from "./plugins/plugin.js";
import { PLUGINS } from "./plugins/registry.js";
import type { LineCounts } from "./telemetry/metrics/scraped.js";
import type { WorkerHost, WorkerPool } from "./workers/pool.js";

export interface NodeOptions {
  readonly config: NodeConfig;
  /** The store that the data directory must hold, or is created with; undefined for any. */
  readonly store?: HostOptions["store"];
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
   * How long a node that is alone waits to hear from an existing cluster before it creates one or serves, in ms. Only
   * tests and embedded nodes without a peer port change it.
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

/** Translates the node's configuration into the options of its replica's host. */
export function hostOptions(options: SecuredOptions): HostOptions {
  const { config, store, version, opens, loneFounderMs, fatal } = options;
  const member = memberOptions(options);
  return {
    ...member,
    nodeId: config.nodeId,
    store,
    listen: {
      host: peerHost(config),
      port: opens?.peers === false ? undefined : config.peerPort,
      idleConnectionsMax: idlePeerConnectionsMax(),
    },
    whileJoining: (wait) => requirePorts(config).then(() => member.whileJoining(wait)),
    restAddress: addressAt(config.advertiseAddress, config.port),
    grpcAddress: addressAt(config.advertiseAddress, config.grpcPort),
    name: (options.plugins ?? PLUGINS).flatMap((plugin) => plugin.nodeName?.(config) ?? [])[0],
    version,
    // HOLD_LEVEL keeps the cluster at its current level, so that an upgrade can still be rolled back.
    holdsLevel: config.holdLevel,
    ...(loneFounderMs === undefined ? {} : { loneFounderMs }),
    electionTimeoutMs: config.electionTimeoutMs,
    heartbeatMs: config.heartbeatMs,
    maxClockSkewMs: config.maxClockSkewMs,
    requestDeadlineMs: config.requestDeadlineMs,
    logEntriesMax: config.logEntriesMax,
    logBytesMax: config.logBytesMax,
    logTailEntries: config.logTailEntries,
    snapshotBytesPerSecond: config.snapshotBytesPerSecond,
    scrubIntervalMs: config.scrubIntervalHours * HOUR_MS,
    fatal,
  };
}
