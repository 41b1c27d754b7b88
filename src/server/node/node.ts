import { setTimeout as wait } from "node:timers/promises";
import { getHeapStatistics } from "node:v8";
import type { Logger } from "pino";
import type { Administration } from "../../lib/administration.js";
import { systemClock, systemPause, systemTimers } from "../../lib/system-clock.js";
import { HOUR_MS } from "../../lib/time.js";
import { type Replica, ReplicaHost } from "../../raft/host.js";
import type { StateStore } from "../../raft/machine.js";
import { SEQUENCES_KEPT, SequenceMachine, SequenceQueries } from "../../sequence/public/host.js";
import type { Backend, CheckpointSigner } from "../api/backend.js";
import { MeasuredBackend } from "../api/observability/measured-backend.js";
import type { Tracing } from "../api/observability/spans.js";
import { Archiver } from "../recovery/archive/archiver.js";
import { openTarget } from "../recovery/archive/target.js";
import { withFrozenRules } from "../recovery/frozen-rules.js";
import { certificateAdvice, lostMajorityAdvice } from "../recovery/lost-majority.js";
import { fillPlaceholders, nameOf } from "../recovery/placeholders.js";
import { NodeBackend } from "./backend.js";
import { checkFirstZones, zoneToAgreeOn } from "./bootstrap/first-zones.js";
import { ignoredSettings, logSettings } from "./bootstrap/ignored-settings.js";
import { NO_INITIAL_SEQUENCES, readInitialSequences } from "./bootstrap/initial-sequences.js";
import { Seeder, seedCommand } from "./bootstrap/seeder.js";
import { ReplicatedKeys } from "./cluster-keys.js";
import { DrawPause, logPause, pausedNames } from "./draw-pause.js";
import { reportFailedCommands } from "./failed-commands.js";
import { openSecurity } from "./join/tls.js";
import { noteMemberChange } from "./member-changes.js";
import { hostOptions, type NodeOptions, type SecuredOptions } from "./options.js";
import type { MountedPlugin } from "./plugins/plugin.js";
import { PLUGINS } from "./plugins/registry.js";
import { logAccess } from "./security-warnings.js";
import { buildServers, type Servers } from "./servers.js";
import { startKeySweep } from "./tasks/idempotency-sweep.js";
import { watchLimits } from "./tasks/limit-watch.js";
import { compareZones } from "./tasks/time-zone-check.js";
import { watchDraws, watchYearEnd } from "./tasks/warnings.js";
import { registerClusterGauges } from "./telemetry/metrics/cluster.js";
import { watchCpuWait } from "./telemetry/metrics/cpu-wait.js";
import { fullDiskCheck, registerDiskGauges, registerStateGauges } from "./telemetry/metrics/disk.js";
import { registerPauseGauge } from "./telemetry/metrics/pause.js";
import { createMetrics, type NodeMetrics } from "./telemetry/metrics/registry.js";
import {
  registerCertificateGauge,
  registerKeyGauges,
  registerLogMetrics,
  registerTransportCounters,
} from "./telemetry/metrics/scraped.js";
import { startTracing } from "./tracing.js";

const RESTORED_WITHOUT_ARCHIVE =
  "This cluster was restored from an archive, but BACKUP_TO isn't set. Unless it is a drill, set it, or the next restore repeats its numbers.";

const READY_CHECK_MS = 250;

export interface RunningNode {
  readonly backend: Backend;
  readonly administration: Administration;
  readonly signer: CheckpointSigner;
  /** Whether a plugin listens on its own port. */
  readonly hasPluginPorts: boolean;
  /** Reads the key files now, as the node does every minute. */
  rereadKeys(): void;
  /**
   * Shuts down gracefully: waits while the majority depends on this node, reports not ready, transfers leadership,
   * finishes calls for up to `graceMs` and fails the rest, flushes the state, and closes listeners and stores.
   */
  stop(graceMs: number): Promise<void>;
}

interface Parts extends Servers {
  readonly host: ReplicaHost;
  readonly backend: NodeBackend;
  /** Undefined without BACKUP_TO. */
  readonly archiver: Archiver | undefined;
  /** Undefined: tracing is off. */
  readonly tracing: Tracing | undefined;
}

/**
 * The composition root: opens the stores, assembles the parts and listens. A joining node first waits until the cluster
 * has added it. On failure, nothing is left open.
 * @throws StorageFailure if a store can't be opened or trusted, Error if a port is in use, Interrupted
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const secured = { ...options, security: await openSecurity(options.config, options.logger) };
  let host: ReplicaHost | undefined;
  try {
    host = await ReplicaHost.open(hostOptions(secured));
    return await startOn(host, secured);
  } catch (error) {
    secured.security.close();
    await host?.close();
    throw error;
  }
}

async function startOn(host: ReplicaHost, options: SecuredOptions): Promise<RunningNode> {
  const { config, logger, security, fatal } = options;
  const { state } = host;
  const metrics = createMetrics();
  const sequence = new SequenceMachine(state, sequencesInMemory());
  // Only the sequence machine stores API keys, so plugins get its check of a command's sender (`senderRefusal`).
  const mounted = (options.plugins ?? PLUGINS).map((plugin) => plugin.mount(state, sequence.senderRefusal));
  // The seed is the command that stores a new cluster's settings, such as its time zone (bootstrap/seeder.ts).
  const seed = { command: seedCommand(config, sequence.isSeeded), isApplied: () => sequence.isSeeded };
  const isFounder = config.join.length === 0;
  // Read SEQUENCES_FILE only for a new cluster, so that an invalid file can't keep an existing node from starting.
  const isDefining = isFounder && config.sequencesFile !== "" && !seed.isApplied();
  const initial = isDefining ? await readInitialSequences(config, systemClock.wall()) : NO_INITIAL_SEQUENCES;
  const zoneVeto = isFounder && host.wasEmpty ? checkFirstZones(config, initial, logger) : "";
  const archiver = await createArchiver(options, state, sequence);
  const machines = [sequence, ...mounted.flatMap((plugin) => plugin.machines)];
  const replica = host.mount(withFrozenRules(state, machines), {
    metrics: metrics.replica,
    scrubbed: (bytes) => metrics.storage.scrubbed(bytes),
    forLog: (message) => fillPlaceholders(message, config),
    sequencesHash: initial.hash,
    timeZone: host.wasEmpty ? zoneToAgreeOn(config) : undefined,
    memberChangeStarted: (change) => noteMemberChange(change, inner, logger),
    // Empty nodes must not create a cluster while the archive holds numbers that it would issue again.
    bootstrapVeto: () => archiver?.bootstrapVeto() || zoneVeto,
    lostMajorityAdvice: lostMajorityAdviser(options, archiver),
  });
  const tracing = await startTracing(options, { metrics, machine: sequence, replica });
  const inner = new NodeBackend({
    nodeId: config.nodeId,
    replica,
    queries: createQueries(host, sequence, replica, mounted),
    requestDeadlineMs: config.requestDeadlineMs,
    wallClock: systemClock.wall,
    seed,
    // Requests are rejected until the seed is applied, if the initial sequences or the time zone must be set first. A
    // joining node always waits, because it can't know whether the initial members have a SEQUENCES_FILE.
    seedIsAwaited: isDefining || !isFounder || config.timeZone !== "",
    clusterFacts: sequence,
    drawPause: new DrawPause(replica, sequence),
    archive: () => archiver && config.archive && { ...archiver.status(), location: nameOf(config.archive) },
    isJoining: () => host.isJoining,
    isDiskFull: fullDiskCheck(config.dataDir),
    ignoredSettings: () => ignoredSettings(config, sequence.tables),
  });
  // Callers use this wrapper, which adds metrics and warnings about draws. The node's own tasks use `inner`.
  const backend = measured(inner, metrics, logger);
  registerViews(metrics, options, { backend, host, sequence });
  reportFailedCommands(sequence, { state, registry: metrics.registry, logger });
  const administration = host.createAdministration();
  const keys = createKeys(sequence, replica);
  const forPlugins = { mounted, stores: host, replica, numbers: inner };
  const servers = await buildServers(options, { ...forPlugins, backend, administration, metrics, tracing, keys });
  const parts: Parts = { ...servers, host, backend: inner, archiver, tracing };
  try {
    archiver?.start(replica);
    await host.start(() => listen(servers, options));
  } catch (error) {
    await stopParts(parts, 0);
    throw error;
  }
  logListening(options, host.storeId, servers);
  const stopping = new AbortController();
  logAccess({ config, keys, warnings: servers.safety, logger, signal: stopping.signal }).catch(fatal);
  const seeder = new Seeder({ initial, seed, backend: inner, logger });
  if (isFounder) seeder.run().catch(fatal);
  const keySweep = startKeySweep(sequence, logger);
  watchCpuWait(metrics.registry, stopping.signal);
  const watchers = watchSequences(inner, metrics, logger, stopping.signal);
  return {
    backend,
    administration,
    signer: servers.signer,
    hasPluginPorts: servers.plugins.ports.length > 0,
    rereadKeys: () => servers.configuredKeys.reread(),
    stop: async (graceMs) => {
      await host.waitUntilDispensable(config.shutdownWaitMs);
      if (config.shutdownDrainMs > 0) await inner.announceStop(config.shutdownDrainMs);
      stopping.abort();
      seeder.stop();
      await Promise.all([host.stopTasks(), keySweep.stop(), watchers]);
      await stopParts(parts, graceMs).finally(() => security.close());
    },
  };
}

function lostMajorityAdviser({ config, security }: SecuredOptions, archiver: Archiver | undefined) {
  return (lost: Parameters<typeof lostMajorityAdvice>[0]) =>
    certificateAdvice(lost, security.problems.list()) ??
    archiver?.lostMajorityAdvice(lost) ??
    lostMajorityAdvice(lost, config.nodeId, undefined);
}

async function createArchiver(
  { config, logger, archiveLimits = {} }: NodeOptions,
  state: StateStore,
  sequence: SequenceMachine,
): Promise<Archiver | undefined> {
  if (config.archive === undefined) {
    if (sequence.isRestoredFromArchive) logger.warn(RESTORED_WITHOUT_ARCHIVE);
    return undefined;
  }
  return new Archiver({
    nodeId: config.nodeId,
    target: await openTarget(config.archive),
    keepMs: config.archiveKeepDays * 24 * HOUR_MS,
    state,
    restore: () => sequence.tables.restore(),
    hasResumed: () => sequence.hasResumed,
    clock: systemClock,
    timers: systemTimers,
    notice: (level, message, details = {}) => logger[level](details, fillPlaceholders(message, config)),
    limits: archiveLimits,
  });
}

/** @throws Error when a port is taken */
async function listen({ rest, grpc, workers, plugins }: Servers, { config, opens }: NodeOptions): Promise<void> {
  if (workers === undefined) {
    if (opens?.rest !== false) await rest.listenAt(config.host, config.port);
    if (opens?.grpc !== false) await grpc.listen(config.host, config.grpcPort);
  } else {
    await rest.listen({ path: workers.inner.rest });
    await grpc.listenOnUnixSocket(workers.inner.grpc);
    await workers.start();
  }
  await plugins.listen(config.host);
}

/** Metrics that are computed at each scrape. */
function registerViews(
  { registry }: NodeMetrics,
  { config, logLines, security }: SecuredOptions,
  { backend, host, sequence }: { backend: Backend; host: ReplicaHost; sequence: SequenceMachine },
): void {
  registerClusterGauges(registry, () => backend.cluster());
  registerPauseGauge(registry, () => pausedNames(backend));
  registerKeyGauges(registry, () => sequence.idempotencyKeys(systemClock.wall()));
  registerCertificateGauge(registry, () => security.certificates());
  registerDiskGauges(registry, config.dataDir);
  registerStateGauges(registry, host.stateSize);
  registerTransportCounters(registry, () => host.transportStats);
  if (logLines !== undefined) registerLogMetrics(registry, logLines);
}

function measured(inner: NodeBackend, metrics: NodeMetrics, logger: Logger): MeasuredBackend {
  const listeners = { ...watchDraws(metrics, inner, logger), onProposed: metrics.numbers.measure };
  return new MeasuredBackend(inner, metrics.draws, metrics.origins, listeners);
}

/** Watches the sequences' limits, time zones, the cluster-wide settings and the pause until the node stops. */
async function watchSequences(
  backend: NodeBackend,
  metrics: NodeMetrics,
  logger: Logger,
  signal: AbortSignal,
): Promise<void> {
  const zoneChecks = untilReady(backend, signal).then(() =>
    Promise.all([
      compareZones(backend, { logger, pause: systemPause, signal }),
      watchYearEnd(backend, { logger, now: systemClock.wall, signal }),
    ]),
  );
  await Promise.all([
    watchLimits(backend, metrics.ranges, { logger, signal }),
    logSettings(backend, logger, signal),
    logPause(backend, logger, signal),
    zoneChecks.catch((error: unknown) => logger.warn({ err: error }, "the sequences' time zones could not be checked")),
  ]);
}

/** Resolves when the node is ready or stops. Until then, it may refuse queries. */
async function untilReady(backend: NodeBackend, signal: AbortSignal): Promise<void> {
  while (!signal.aborted && !backend.cluster().ready) {
    await wait(READY_CHECK_MS, undefined, { ref: false, signal }).catch(() => undefined);
  }
}

function logListening({ config, logger }: NodeOptions, storeId: string, { plugins, workers }: Servers): void {
  const { host, port, grpcPort, peerPort, dataDir } = config;
  const ports = { port, grpcPort, peerPort, ...Object.fromEntries(plugins.ports.map((one) => [one.name, one.port])) };
  logger.info({ host, ...ports, dataDir, storeId, workers: workers?.size ?? 0 }, "folio node listens");
}

/** The memory of one cached sequence, with its series and the head of its audit chain. */
const SEQUENCE_BYTES = 2048;
const HEAP_SHARE = 1 / 8;

/**
 * How many decoded sequences the node caches: as many as fit into an eighth of the heap, but at least SEQUENCES_KEPT.
 */
function sequencesInMemory(): number {
  return Math.max(SEQUENCES_KEPT, Math.floor((getHeapStatistics().heap_size_limit * HEAP_SHARE) / SEQUENCE_BYTES));
}

function createKeys(sequence: SequenceMachine, replica: Replica): ReplicatedKeys {
  return new ReplicatedKeys(
    () => sequence.tables.keyRing(),
    // The steady time, by which keys expire.
    () => systemClock.wall() + replica.setBackMs,
    replica,
  );
}

function createQueries(
  { state, pauseRead }: ReplicaHost,
  machine: SequenceMachine,
  replica: Replica,
  plugins: readonly MountedPlugin[],
): SequenceQueries {
  return new SequenceQueries(state, machine, {
    pause: pauseRead,
    appliedIndex: () => replica.appliedIndex,
    setBackMs: () => replica.setBackMs,
    documentOwners: plugins.flatMap(({ documentOwner }) => documentOwner ?? []),
  });
}

async function stopParts(parts: Parts, graceMs: number): Promise<void> {
  const { host, backend, rest, grpc, workers, plugins, archiver, tracing } = parts;
  const deadline = systemClock.monotonic() + graceMs;
  // With workers, the clients of the node's own gRPC server are those workers. They must stay connected until they have
  // sent their own clients away.
  if (workers === undefined) grpc.disconnectClients();
  // Plugins finish their background work first, because that may need to propose commands.
  const [mayLeave] = await Promise.all([plugins.retire(), workers?.disconnectClients() ?? rest.endKeepAlive()]);
  await host.handOver(deadline - systemClock.monotonic(), () => backend.callsWaiting === 0);
  await archiver?.stop();
  // `host.stop` calls this. `mayLeave` is false if a plugin still has data that the cluster lacks.
  const closeServers = async () => {
    const closed = [workers?.close(), rest.close(), plugins.close()];
    await Promise.all([grpc.drain(), ...closed]);
    grpc.close();
    await tracing?.stop();
  };
  await host.stop({ mayLeave, closeServers });
}
