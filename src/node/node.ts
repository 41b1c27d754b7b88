import type { Logger } from "pino";
import { ApiKeys, type ClusterKeys, type KeySettings } from "../access/api-keys.js";
import { EventTickets } from "../access/event-tickets.js";
import type { KeyTokens } from "../access/key-tokens.js";
import { neededKeys } from "../access/needed-keys.js";
import { FixedWindowLimiter } from "../access/rate-limit.js";
import type { KnownTokens } from "../access/tokens.js";
import { BY_FILE, TrustedProxies } from "../access/trusted-proxies.js";
import type { GrpcServer } from "../api/grpc/grpc-port.js";
import { buildGrpcServer } from "../api/grpc/grpc-server.js";
import type { Administration, Backend, SafetyNote } from "../api/port.js";
import { buildRestApp } from "../api/rest/app.js";
import type { RestApp } from "../api/rest/edge.js";
import type { NodeConfig } from "../config/config.js";
import { connectionsMax } from "../config/connections-max.js";
import { clearDirectory, writeClaim } from "../data-directory/identity-claim.js";
import { closeStores, directoriesOf, openStores, type Stores } from "../data-directory/node-stores.js";
import { Admission } from "../front/admission.js";
import { joinCluster, joiningOf, NodeMembership } from "../joining/node-membership.js";
import { askNamedPeers, namedPeers, ownPeerAddress } from "../joining/node-peers.js";
import { requirePorts } from "../joining/node-ports.js";
import { type NodeSecurity, openSecurity } from "../joining/node-security.js";
import { mountMachines } from "../mounted-machines.js";
import type { Replica } from "../replica/replica.js";
import { SequenceQueries } from "../sequence/machine/queries.js";
import type { SequenceMachine } from "../sequence/machine/sequence-machine.js";
import type { OrdersPort } from "../shop/api/orders/port.js";
import type { StockBackend } from "../shop/backend/stock-backend.js";
import { buildServiceEdges, ordersBackendOf, type ServiceEdge, userDirectoryOf } from "../shop/node/orders-edge.js";
import { stockBackendOf } from "../shop/node/stock-edge.js";
import { StockPorts } from "../shop/node/stock-ports.js";
import type { StateStore } from "../storage/state-store.js";
import { systemClock, systemPause } from "../system-ports.js";
import { registerCertificateGauge } from "../telemetry/certificate-gauge.js";
import { registerClusterGauges } from "../telemetry/cluster-gauges.js";
import { registerDiskGauges } from "../telemetry/disk-gauges.js";
import { registerLogMetrics } from "../telemetry/log-metrics.js";
import { MeasuredBackend } from "../telemetry/measured-backend.js";
import { createMetrics, type NodeMetrics } from "../telemetry/metrics.js";
import { registerSafetyGauge } from "../telemetry/safety-gauge.js";
import type { Tracing } from "../telemetry/tracing.js";
import { registerTransportCounters } from "../telemetry/transport-counters.js";
import type { GrpcTransport } from "../transport/grpc-transport.js";
import { PeerClient } from "../transport/peer-client.js";
import type { PeerAddress } from "../transport/transport.js";
import { NOTHING_DEFINED, readBeginning } from "./beginning.js";
import { CheckpointKey } from "./checkpoint-key.js";
import { HeldKeys } from "./cluster-keys.js";
import { Founding } from "./founding.js";
import type { FrontProcesses } from "./front-processes.js";
import { noteMemberChange } from "./member-notes.js";
import { sequencesInMemory } from "./memory-share.js";
import { monitorsOf } from "./monitors.js";
import { NodeAdministration } from "./node-administration.js";
import { NodeBackend } from "./node-backend.js";
import { buildReplica, buildTransport, type NodeOptions, type SecuredOptions } from "./node-replica.js";
import { startScrub } from "./node-scrub.js";
import { startUpkeep } from "./node-upkeep.js";
import { watchRanges } from "./range-watch.js";
import { safetyNotes, tellSafety } from "./safety.js";
import { seedOf, tellZone } from "./seed.js";
import { startTracing } from "./tracing.js";
import { watchYearEnd } from "./year-end.js";
import { compareZones } from "./zone-tables.js";

const HOUR_MS = 3_600_000;

type Safety = readonly SafetyNote[];

/** One running node. */
export interface RunningNode {
  readonly backend: Backend;
  /** Keys that took the place of those in its settings. */
  takeKeys(keys: KeySettings): void;
  /**
   * Ends in order: no longer ready, leadership handed over, calls under way answered (at most
   * `graceMs`; what still waits then is told so), a last checkpoint, listeners closed, stores closed.
   */
  stop(graceMs: number): Promise<void>;
}

interface Parts {
  readonly transport: GrpcTransport;
  readonly replica: Replica;
  readonly backend: NodeBackend;
  readonly rest: RestApp;
  readonly grpc: GrpcServer;
  /** Undefined: callers reach the two above by themselves. */
  readonly fronts: FrontProcesses | undefined;
  readonly stock: StockPorts;
  /** For users and orders. */
  readonly services: readonly ServiceEdge[];
  readonly membership: NodeMembership;
  /** Undefined: nobody keeps traces. */
  readonly tracing: Tracing | undefined;
}

/**
 * The one composition root: opens the stores, joins the parts, listens. When it fails, nothing is
 * left open. A node that joins a cluster first asks until it is let in.
 * @throws StorageFailure when a store cannot be opened or trusted, Error when a port is taken, Interrupted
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
    // Before anything is promised in its name: from now on a missing store is a lost one.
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
  const metrics = createMetrics();
  const machines = mountMachines(state, sequencesInMemory());
  const seed = { command: seedOf(config, machines.sequence.isSeeded), isApplied: () => machines.sequence.isSeeded };
  const isFounder = config.join.length === 0;
  // Of a cluster that has begun the file changes nothing: whatever is in it by now must not keep a node from starting.
  const isDefining = isFounder && config.sequencesFile !== "" && !seed.isApplied();
  const beginning = isDefining ? await readBeginning(config, systemClock.wall()) : NOTHING_DEFINED;
  const transport = buildTransport(options, security.peers);
  const replica = buildReplica(options, {
    stores,
    machines: Object.values(machines),
    transport,
    metrics,
    contacts,
    sequencesHash: beginning.hash,
    memberChangeBegun: (change) => noteMemberChange(change, inner, logger),
  });
  const tracing = await startTracing(options, { metrics, machine: machines.sequence, replica });
  const inner = new NodeBackend({
    nodeId: config.nodeId,
    replica,
    queries: queriesOf(state, machines.sequence, replica),
    requestDeadlineMs: config.requestDeadlineMs,
    wall: systemClock.wall,
    seed,
    // Whoever joins does not know whether the founders have a file.
    seedIsAwaited: isDefining || !isFounder || config.timeZone !== "",
    remembered: machines.sequence,
  });
  const backend = new MeasuredBackend(inner, metrics.draws, metrics.origins, watchRanges(metrics.ranges, logger));
  registerViews(metrics, options, { backend, transport });
  const administration = administrationOf(config, replica, security);
  const joining = joiningOf(config, logger, security);
  const members = () => replica.view().members;
  const membership = new NodeMembership({ config, storeId: log.storeId, joining, logger, members });
  const stockBackend = stockBackendOf(config, { state, machine: machines.inventory, replica, backend: inner });
  const orders = ordersBackendOf(config, { state, machines, replica, backend: inner, stock: stockBackend });
  const keys = keysOf(machines, replica);
  const edges = { backend, stock: stockBackend, orders, administration, metrics, tracing, keys };
  const { rest, grpc, fronts, access, safety } = await buildEdges(options, edges);
  const stock = await StockPorts.open(options, { stock: stockBackend, replica, metrics, stores, access });
  const services = await buildServiceEdges(options, orders, access);
  const parts: Parts = { transport, replica, backend: inner, rest, grpc, fronts, stock, services, membership, tracing };
  try {
    await listen(parts, options);
  } catch (error) {
    await stopParts(parts, 0);
    throw error;
  }
  tellListening(config, log.storeId, logger, keys);
  tellSafety(safety(), config, logger);
  const founding = new Founding({ beginning, seed, backend: inner, logger });
  const founded = isFounder ? founding.run() : Promise.resolve();
  founded.then(() => tellZone(config.timeZone, machines.sequence, logger)).catch(fatal);
  membership.start();
  const named = askNamedPeers(namedPeers(config), {
    calls: new PeerClient(security.peers),
    replica,
  });
  const upkeep = startUpkeep(machines.sequence, replica, logger);
  const scrub = scrubOf(options, stores, metrics);
  const stopping = new AbortController();
  const zones = watchZones(inner, logger, stopping.signal);
  return {
    backend,
    takeKeys: (changed) => access.replace(changed),
    stop: async (graceMs) => {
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

function scrubOf({ config, logger, fatal }: SecuredOptions, stores: Stores, { storage }: NodeMetrics) {
  return startScrub({
    directories: () => directoriesOf(stores, config.dataDir),
    intervalMs: config.scrubIntervalHours * HOUR_MS,
    logger,
    finished: ({ bytes }) => storage.scrubbed(bytes),
    fatal,
  });
}

/** @throws Error when a port is taken */
async function listen(
  { replica, rest, grpc, fronts, stock, services }: Parts,
  { config, opens }: NodeOptions,
): Promise<void> {
  await replica.start();
  if (fronts === undefined) {
    if (opens?.rest !== false) await rest.listenAt(config.host, config.port);
    if (opens?.grpc !== false) await grpc.listen(config.host, config.grpcPort);
  } else {
    await rest.listen({ path: fronts.inner.rest });
    await grpc.listenByFile(fronts.inner.grpc);
    await fronts.start();
  }
  await stock.listen(config.host);
  for (const { app, port } of services) await app.listenAt(config.host, port);
}

/** Metrics that are read when somebody asks for them. */
function registerViews(
  { registry }: NodeMetrics,
  { config, logLines, security }: SecuredOptions,
  { backend, transport }: { readonly backend: Backend; readonly transport: GrpcTransport },
): void {
  registerClusterGauges(registry, () => backend.cluster());
  registerCertificateGauge(registry, () => security.certificates());
  registerDiskGauges(registry, config.dataDir);
  registerTransportCounters(registry, () => transport.stats);
  if (logLines !== undefined) registerLogMetrics(registry, logLines);
}

/** What is told of the sequences' time zones; it ends with the node. */
async function watchZones(backend: NodeBackend, logger: Logger, signal: AbortSignal): Promise<void> {
  try {
    await compareZones(backend, { logger, pause: systemPause, signal });
    await watchYearEnd(backend, { logger, now: systemClock.wall, signal });
  } catch (error) {
    logger.warn({ err: error }, "the sequences' time zones could not be compared with this node's");
  }
}

/** Where, and who may call there. */
function tellListening(config: NodeConfig, storeId: string, logger: Logger, keys: ClusterKeys): void {
  const { host, port, grpcPort, peerPort, dataDir, stock, store, orders } = config;
  const [usersPort, ordersPort, auditLogsPort] = [orders.users?.port, orders.orders?.port, orders.auditLogs?.port];
  const ofServices = { usersPort, ordersPort, auditLogsPort };
  const ports = { port, grpcPort, peerPort, inventoryPort: stock?.port, storePort: store?.port, ...ofServices };
  logger.info({ host, ...ports, dataDir, storeId }, "folio node listens");
  logger.info(neededKeys({ clients: config.apiKeys, admins: config.adminApiKeys }, keys, config.tokens !== undefined));
}

function keysOf({ sequence }: { readonly sequence: SequenceMachine }, replica: Replica): HeldKeys {
  return new HeldKeys(
    () => sequence.tables.keyRing(),
    () => systemClock.wall() + replica.setBackMs,
  );
}

function queriesOf(state: StateStore, machine: SequenceMachine, replica: Replica): SequenceQueries {
  return new SequenceQueries(state, machine, {
    pause: systemPause,
    appliedIndex: () => replica.appliedIndex,
    setBackMs: () => replica.setBackMs,
  });
}

function administrationOf(config: NodeConfig, replica: Replica, security: NodeSecurity): NodeAdministration {
  return new NodeAdministration({
    node: {
      address: ownPeerAddress(config),
      clusterId: () => replica.view().clusterId,
      members: () => replica.view().members,
      changeMembers: (request, done) => replica.changeMembers(request, done),
      openSnapshot: (done) => replica.openSnapshot(done),
    },
    calls: new PeerClient(security.peers),
    deadlineMs: config.requestDeadlineMs,
  });
}

async function buildEdges(
  { config, version, logger, security, fronts, fatal }: SecuredOptions,
  parts: {
    readonly backend: Backend;
    readonly stock: StockBackend;
    readonly orders: OrdersPort;
    readonly administration: Administration;
    readonly metrics: NodeMetrics;
    readonly tracing: Tracing | undefined;
    readonly keys: ClusterKeys;
  },
): Promise<Pick<Parts, "rest" | "grpc" | "fronts"> & { readonly access: ApiKeys; readonly safety: () => Safety }> {
  // Few have an identity provider, and each start would load what only they need.
  const ofProvider = config.tokens && new (await import("../access/tokens.js")).Tokens(config.tokens);
  const keyTokens = await keyTokensOf(config, ofProvider);
  const keys = { clients: config.apiKeys, admins: config.adminApiKeys };
  const access = new ApiKeys(keys, parts.keys, keyTokens ?? ofProvider);
  const window = { limit: config.rateLimitMax, windowMs: config.rateLimitWindowMs, now: systemClock.monotonic };
  const limiter = config.rateLimitEnabled ? new FixedWindowLimiter(window) : undefined;
  const { requestDeadlineMs } = config;
  const { backend, administration, metrics, tracing } = parts;
  const isBehindFronts = fronts !== undefined;
  const trusted = isBehindFronts ? [...config.trustedProxies, BY_FILE] : config.trustedProxies;
  const proxies = trusted.length === 0 ? undefined : new TrustedProxies(trusted);
  const measured = { logger, logRequests: config.logRequests, requestMetrics: metrics.requests, tracing };
  const signer = new CheckpointKey(config.dataDir);
  const edge = { ...measured, backend, signer, access, limiter, proxies, version, tls: security.callers, crash: fatal };
  const safety = () => safetyNotes({ config, access, lastBackup: backend.cluster().lastBackup });
  registerSafetyGauge(metrics.registry, safety);
  const most = connectionsMax();
  const rest = await buildRestApp({
    ...edge,
    administration,
    keyTokens,
    safety,
    tickets: new EventTickets(config.tokenSecret),
    metrics: metrics.registry,
    monitors: monitorsOf(config),
    requestDeadlineMs,
    isBehindFronts,
    keepAliveTimeoutMs: config.keepAliveTimeoutMs,
    allowedOrigins: config.allowedOrigins,
    demo: config.demoEnabled ? { kill: () => process.kill(process.pid, "SIGKILL") } : undefined,
    connectionsMax: most.rest,
    orders: config.orders.atRest
      ? { orders: parts.orders, stock: parts.stock, directory: await userDirectoryOf(config) }
      : undefined,
  });
  const tls = isBehindFronts ? undefined : security.callers;
  const grpc = buildGrpcServer({ ...edge, tls, isBehindFronts, stock: parts.stock, connectionsMax: most.grpc });
  const { nodeId } = config;
  const { requests: requestMetrics } = metrics;
  const admission = new Admission({ access, backend, logger, crash: fatal });
  return { rest, grpc, access, safety, fronts: fronts?.({ nodeId, logger, admission, requestMetrics }) };
}

const POLL_MS = 10;

/** @returns whether the node has left the cluster, so that its directory counts no more */
async function stopParts(
  { transport, replica, backend, rest, grpc, fronts, stock, services, membership, tracing }: Parts,
  graceMs: number,
): Promise<boolean> {
  const deadline = systemClock.monotonic() + graceMs;
  const until = async (isDone: () => boolean) => {
    while (!isDone() && systemClock.monotonic() < deadline)
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  };
  membership.stop();
  // While this node still serves, and may tell the cluster something.
  const ports = [...(fronts === undefined ? [rest] : []), ...services.map(({ app }) => app)];
  // Front processes ask the node until they have sent their callers away.
  if (fronts === undefined) grpc.sendAway();
  const partings = [fronts?.sendAway(), ...ports.map((app) => app.endKeepAlive())];
  const [mayLeave] = await Promise.all([stock.retire(), ...partings]);
  replica.drain();
  // A successor that does not take over in time must not use up the grace of the calls under way.
  if (replica.transferLeadership()) await until(() => !replica.isHandingOver);
  await until(() => backend.callsWaiting === 0);
  const hasLeft = mayLeave && (await membership.giveUp());
  // What outlasted the grace is told so: the edges end when their calls have.
  await replica.stop();
  const closed = [fronts?.close(), rest.close(), stock.close(), ...services.map(({ app }) => app.close())];
  await Promise.all([grpc.drain(), ...closed, transport.stop()]);
  grpc.close();
  await tracing?.stop();
  return hasLeft;
}

async function keyTokensOf(
  { tokenSecret }: NodeConfig,
  others: KnownTokens | undefined,
): Promise<KeyTokens | undefined> {
  if (tokenSecret === "") return undefined;
  const { KeyTokens: Tokens } = await import("../access/key-tokens.js");
  return new Tokens(tokenSecret, systemClock.wall, others);
}
