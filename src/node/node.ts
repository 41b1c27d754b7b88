import { getHeapStatistics } from "node:v8";
import type { Logger } from "pino";
import type { ClusterKeys, KeySettings } from "../api/auth/api-keys.js";
import { describeKeyRequirements } from "../api/auth/startup-summary.js";
import type { Backend } from "../api/backend.js";
import { MeasuredBackend } from "../api/observability/measured-backend.js";
import type { Tracing } from "../api/observability/spans.js";
import { HOUR_MS } from "../lib/time.js";
import type { Replica } from "../raft/replica/replica.js";
import type { StateStore } from "../raft/storage/state-store.js";
import { systemClock, systemPause, systemTimers } from "../raft/system-clock.js";
import { PeerClient } from "../raft/transport/grpc/client.js";
import type { GrpcTransport } from "../raft/transport/grpc/transport.js";
import type { PeerAddress } from "../raft/transport/transport.js";
import { SequenceQueries } from "../sequence/machine/queries/queries.js";
import { SequenceMachine } from "../sequence/machine/sequence-machine.js";
import { SEQUENCES_KEPT } from "../sequence/machine/tables/sequence-cache.js";
import { NodeAdministration, noteMemberChange } from "./administration.js";
import { NodeBackend } from "./backend.js";
import { NO_INITIAL_SEQUENCES, readInitialSequences } from "./bootstrap/initial-sequences.js";
import { logZone, Seeder, seedCommand } from "./bootstrap/seeder.js";
import { ReplicatedKeys } from "./cluster-keys.js";
import type { NodeConfig } from "./config/config.js";
import { clearDirectory, writeClaim } from "./data-dir/identity.js";
import { replacedDataVeto } from "./data-dir/known-files.js";
import { closeStores, directoriesOf, openStores, type Stores } from "./data-dir/stores.js";
import { reportFailedCommands } from "./failed-commands.js";
import { joinCluster, joinOptions } from "./join/membership.js";
import { OwnMembership } from "./join/own-membership.js";
import { namedPeers, ownPeerAddress, probeNamedPeers } from "./join/peers.js";
import { requirePorts } from "./join/port-check.js";
import { type NodeSecurity, openSecurity } from "./join/tls.js";
import { PLUGINS } from "./plugins/registry.js";
import { Archiver } from "./recovery/archive/archiver.js";
import { openTarget } from "./recovery/archive/target.js";
import { fillPlaceholders } from "./recovery/placeholders.js";
import { buildReplica, buildTransport, type NodeOptions, type SecuredOptions } from "./replica.js";
import { caughtUp } from "./replica-calls.js";
import { logSecurityWarnings } from "./security-warnings.js";
import { buildServers, type Servers } from "./servers.js";
import { startKeySweep } from "./tasks/idempotency-sweep.js";
import { startScrub } from "./tasks/scrub.js";
import { compareZones } from "./tasks/time-zone-check.js";
import { loadRanges, watchDraws, watchYearEnd } from "./tasks/warnings.js";
import { registerClusterGauges } from "./telemetry/metrics/cluster.js";
import { fullDiskCheck, registerDiskGauges } from "./telemetry/metrics/disk.js";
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

export interface RunningNode {
  readonly backend: Backend;
  /** Replaces the API keys from the node's settings. */
  replaceKeys(keys: KeySettings): void;
  /**
   * Shuts down gracefully: reports not ready, transfers leadership, finishes calls for up to `graceMs` and fails the
   * rest, writes a checkpoint, and closes listeners and stores.
   */
  stop(graceMs: number): Promise<void>;
}

interface Parts extends Servers {
  readonly transport: GrpcTransport;
  readonly replica: Replica;
  readonly backend: NodeBackend;
  readonly membership: OwnMembership;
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
  const { config, store, logger } = options;
  const { dataDir, nodeId } = config;
  const security = await openSecurity(config, logger);
  const notice = (message: string) => logger.warn(message);
  const stores = await openStores({ dataDir, nodeId, store, notice }).catch((error: unknown) => {
    security.close();
    throw error;
  });
  try {
    // Record this before the store promises anything: from now on, a missing store is a lost one.
    if (store?.exists === false) await writeClaim(dataDir, { nodeId, storeId: store.id, stage: "opened" });
    const { recovery } = stores.log;
    const isJoining = config.join.length > 0 && recovery.empty && recovery.baseConfiguration === undefined;
    if (isJoining) await requirePorts(config);
    const contacts = isJoining ? await joinCluster({ ...options, security }, stores.log.storeId) : [];
    return await startOn(stores, contacts, { ...options, security });
  } catch (error) {
    security.close();
    await closeStores(stores);
    throw error;
  }
}

async function startOn(
  stores: Stores,
  contacts: readonly PeerAddress[],
  options: SecuredOptions,
): Promise<RunningNode> {
  const { config, logger, security, fatal } = options;
  const { log, state } = stores;
  state.loadFilter();
  const metrics = createMetrics();
  const sequence = new SequenceMachine(state, sequencesInMemory());
  const mounted = (options.plugins ?? PLUGINS).map((plugin) => plugin.mount(state, sequence.senderProblem));
  const seed = { command: seedCommand(config, sequence.isSeeded), isApplied: () => sequence.isSeeded };
  const isFounder = config.join.length === 0;
  // The file only matters to a new cluster, so an invalid one must not keep an existing node from starting.
  const isDefining = isFounder && config.sequencesFile !== "" && !seed.isApplied();
  const beginning = isDefining ? await readInitialSequences(config, systemClock.wall()) : NO_INITIAL_SEQUENCES;
  const archiver = await createArchiver(options, state, sequence);
  const transport = buildTransport(options, security.peers, log.storeId);
  const replica = buildReplica(options, {
    stores,
    machines: [sequence, ...mounted.flatMap(({ machines }) => machines)],
    transport,
    metrics,
    contacts,
    sequencesHash: beginning.hash,
    memberChangeStarted: (change) => noteMemberChange(change, inner, logger),
    bootstrapVeto: () => replacedDataVeto(config.dataDir) || (archiver?.bootstrapVeto() ?? ""),
  });
  const tracing = await startTracing(options, { metrics, machine: sequence, replica });
  const inner = new NodeBackend({
    nodeId: config.nodeId,
    replica,
    queries: createQueries(state, sequence, replica),
    requestDeadlineMs: config.requestDeadlineMs,
    wallClock: systemClock.wall,
    seed,
    // A joining node does not know whether the founders have a file.
    seedIsAwaited: isDefining || !isFounder || config.timeZone !== "",
    clusterFacts: sequence,
    archive: () => archiver?.status(),
    isDiskFull: fullDiskCheck(config.dataDir),
  });
  const backend = new MeasuredBackend(inner, metrics.draws, metrics.origins, watchDraws(metrics, inner, logger));
  registerViews(metrics, options, { backend, transport, sequence });
  reportFailedCommands(sequence, { state, registry: metrics.registry, logger });
  const administration = createAdministration(config, replica, security);
  const joining = joinOptions(config, logger, security);
  const calls = new PeerClient(security.peers);
  const membership = new OwnMembership({ config, replica, calls, joining, logger, hasJustJoined: contacts.length > 0 });
  const keys = createKeys(sequence, replica);
  const forPlugins = { mounted, stores, replica, numbers: inner };
  const servers = await buildServers(options, { ...forPlugins, backend, administration, metrics, tracing, keys });
  const parts: Parts = { ...servers, transport, replica, backend: inner, membership, archiver, tracing };
  await listen(parts, options).catch(async (error: unknown) => {
    await stopParts(parts, 0);
    throw error;
  });
  logListening(options, log.storeId, servers, keys);
  logSecurityWarnings(servers.safety(), config, logger);
  const founding = new Seeder({ beginning, seed, backend: inner, logger });
  (isFounder ? founding.run() : Promise.resolve()).then(() => logZone(config.timeZone, sequence, logger)).catch(fatal);
  membership.start();
  const named = probeNamedPeers(namedPeers(config), { calls, replica });
  const upkeep = startKeySweep(sequence, replica, logger);
  const scrub = startNodeScrub(options, stores, metrics);
  const stopping = new AbortController();
  const zones = watchSequences(inner, metrics, logger, stopping.signal);
  return {
    backend,
    replaceKeys: (changed) => servers.access.replace(changed),
    stop: async (graceMs) => {
      if (config.shutdownDrainMs > 0) await inner.announceStop(config.shutdownDrainMs);
      stopping.abort();
      named.stop();
      founding.stop();
      await Promise.all([upkeep.stop(), scrub.stop(), zones]);
      const hasLeft = await stopParts(parts, graceMs);
      security.close();
      await closeStores(stores);
      if (hasLeft) await clearDirectory(config.dataDir);
    },
  };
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
    clock: systemClock,
    timers: systemTimers,
    notice: (level, message, details = {}) => logger[level](details, fillPlaceholders(message, config)),
    limits: archiveLimits,
  });
}

function startNodeScrub({ config, logger, fatal }: SecuredOptions, stores: Stores, { storage }: NodeMetrics) {
  return startScrub({
    directories: () => directoriesOf(stores, config.dataDir),
    intervalMs: config.scrubIntervalHours * HOUR_MS,
    logger,
    finished: ({ bytes }) => storage.scrubbed(bytes),
    fatal,
  });
}

/** @throws Error when a port is taken */
async function listen(parts: Parts, { config, opens }: NodeOptions): Promise<void> {
  const { replica, archiver, rest, grpc, workers, plugins } = parts;
  archiver?.start(replica);
  await replica.start();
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
  { backend, transport, sequence }: { backend: Backend; transport: GrpcTransport; sequence: SequenceMachine },
): void {
  registerClusterGauges(registry, () => backend.cluster());
  registerKeyGauges(registry, () => sequence.idempotencyKeys(systemClock.wall()));
  registerCertificateGauge(registry, () => security.certificates());
  registerDiskGauges(registry, config.dataDir);
  registerTransportCounters(registry, () => transport.stats);
  if (logLines !== undefined) registerLogMetrics(registry, logLines);
}

/** Loads the sequences' ranges, and logs warnings about their time zones until the node stops. */
async function watchSequences(
  backend: NodeBackend,
  metrics: NodeMetrics,
  logger: Logger,
  signal: AbortSignal,
): Promise<void> {
  try {
    await compareZones(backend, { logger, pause: systemPause, signal });
    await Promise.all([
      loadRanges(backend, metrics.ranges, signal),
      watchYearEnd(backend, { logger, now: systemClock.wall, signal }),
    ]);
  } catch (error) {
    logger.warn({ err: error }, "the sequences' ranges and time zones could not be checked");
  }
}

/** Logs the ports, and which calls need an API key. */
function logListening(
  { config, logger }: NodeOptions,
  storeId: string,
  { plugins, workers }: Servers,
  keys: ClusterKeys,
): void {
  const { host, port, grpcPort, peerPort, dataDir } = config;
  const ports = { port, grpcPort, peerPort, ...Object.fromEntries(plugins.ports.map((one) => [one.name, one.port])) };
  logger.info({ host, ...ports, dataDir, storeId, workers: workers?.size ?? 0 }, "folio node listens");
  logger.info(
    describeKeyRequirements(
      { clients: config.apiKeys, admins: config.adminApiKeys },
      keys,
      config.tokens !== undefined,
    ),
  );
}

/** The memory of one cached sequence, with its series and the head of its audit chain. */
const SEQUENCE_BYTES = 2048;
const HEAP_SHARE = 1 / 8;

/** How many sequences the node keeps decoded: what an eighth of the heap holds, so a small container keeps few. */
function sequencesInMemory(): number {
  return Math.max(SEQUENCES_KEPT, Math.floor((getHeapStatistics().heap_size_limit * HEAP_SHARE) / SEQUENCE_BYTES));
}

function createKeys(sequence: SequenceMachine, replica: Replica): ReplicatedKeys {
  return new ReplicatedKeys(
    () => sequence.tables.keyRing(),
    () => systemClock.wall() + replica.setBackMs,
  );
}

function createQueries(state: StateStore, machine: SequenceMachine, replica: Replica): SequenceQueries {
  return new SequenceQueries(state, machine, {
    pause: systemPause,
    appliedIndex: () => replica.appliedIndex,
    setBackMs: () => replica.setBackMs,
  });
}

function createAdministration(config: NodeConfig, replica: Replica, security: NodeSecurity): NodeAdministration {
  return new NodeAdministration({
    node: {
      address: ownPeerAddress(config),
      clusterId: () => replica.view().clusterId,
      members: () => replica.view().members,
      changeMembers: (request, done) => replica.changeMembers(request, done),
      caughtUp: (deadlineMs) => caughtUp(replica, deadlineMs),
      openSnapshot: (done) => replica.openSnapshot(done),
    },
    calls: new PeerClient(security.peers),
    deadlineMs: config.requestDeadlineMs,
  });
}

const POLL_MS = 10;

/** @returns whether the node has left the cluster, so that its directory can be cleared */
async function stopParts(
  { transport, replica, backend, rest, grpc, workers, plugins, membership, archiver, tracing }: Parts,
  graceMs: number,
): Promise<boolean> {
  const deadline = systemClock.monotonic() + graceMs;
  const until = async (isDone: () => boolean) => {
    while (!isDone() && systemClock.monotonic() < deadline)
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  };
  membership.stop();
  // Workers keep calling the node until they have disconnected their clients.
  if (workers === undefined) grpc.disconnectClients();
  // Plugins retire while this node can still propose commands.
  const [mayLeave] = await Promise.all([plugins.retire(), workers?.disconnectClients() ?? rest.endKeepAlive()]);
  replica.drain();
  // A successor that doesn't take over in time must not use up the grace period of the calls in flight.
  if (replica.transferLeadership()) await until(() => !replica.isHandingOver);
  await until(() => backend.callsWaiting === 0);
  await archiver?.stop();
  const hasLeft = mayLeave && (await membership.leave());
  // Fails the calls that outlasted the grace period, so that the servers can close.
  await replica.stop();
  const closed = [workers?.close(), rest.close(), plugins.close()];
  await Promise.all([grpc.drain(), ...closed, transport.stop()]);
  grpc.close();
  await tracing?.stop();
  return hasLeft;
}
