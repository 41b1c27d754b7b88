import type { Administration } from "../../lib/administration.js";
import { ConnectionBudget, ConnectionLimit, type ConnectionLimitOptions } from "../../lib/net/connection-limit.js";
import { systemClock } from "../../lib/system-clock.js";
import { ApiKeys, type ClusterKeys } from "../api/auth/api-keys.js";
import { EventTickets } from "../api/auth/event-tickets.js";
import type { KnownTokens } from "../api/auth/jwt.js";
import { RateLimiter } from "../api/auth/rate-limit.js";
import type { KeyTokens } from "../api/auth/token-issuer.js";
import { TrustedProxies, UNIX_SOCKET } from "../api/auth/trusted-proxies.js";
import type { Backend, SecurityWarning } from "../api/backend.js";
import type { GrpcServer } from "../api/grpc/server.js";
import { withRetryDates } from "../api/numbers/retry-date.js";
import type { Tracing } from "../api/observability/spans.js";
import type { RestApp } from "../api/rest/types.js";
import type { NodeConfig } from "../config/config.js";
import { callerConnectionsMax, connectionsMax } from "../config/connection-limits.js";
import { ConfiguredKeys } from "./configured-keys.js";
import { buildGrpcServer } from "./grpc-server.js";
import type { SecuredOptions } from "./options.js";
import type { MountedPlugin, OpenPlugin, PluginHost, PluginPort } from "./plugins/plugin.js";
import { portOptions } from "./plugins/port-options.js";
import { PLUGINS } from "./plugins/registry.js";
import { withRemovalChecks } from "./plugins/removal-checks.js";
import { buildRestApp } from "./rest-app.js";
import { securityWarnings } from "./security-warnings.js";
import { CheckpointKey } from "./signing-key.js";
import type { NodeMetrics } from "./telemetry/metrics/registry.js";
import { registerSafetyGauge } from "./telemetry/metrics/scraped.js";
import { Admission } from "./workers/admission.js";
import type { WorkerPool } from "./workers/pool.js";

interface ServerParts extends Pick<PluginHost, "stores" | "replica" | "numbers"> {
  readonly backend: Backend;
  readonly administration: Administration;
  readonly metrics: NodeMetrics;
  readonly tracing: Tracing | undefined;
  readonly keys: ClusterKeys;
  readonly mounted: readonly MountedPlugin[];
}

/** All of a node's client-facing servers. */
export interface Servers {
  readonly rest: RestApp;
  readonly grpc: GrpcServer;
  /** undefined if clients connect to the servers above directly. */
  readonly workers: WorkerPool | undefined;
  readonly plugins: OpenPlugins;
  readonly configuredKeys: ConfiguredKeys;
  readonly signer: CheckpointKey;
  readonly safety: () => readonly SecurityWarning[];
}

/** Builds the servers without binding any port. */
export async function buildServers(options: SecuredOptions, parts: ServerParts): Promise<Servers> {
  const { config, version, logger, security, workers, plugins = PLUGINS, fatal } = options;
  const { access, configuredKeys, keyTokens, signer } = await buildAccess(options, parts.keys);
  const { monitors } = configuredKeys;
  const accessProblems = () => security.problems.list();
  const window = { limit: config.rateLimitMax, windowMs: config.rateLimitWindowMs, now: systemClock.monotonic };
  const limiter = config.rateLimitEnabled ? new RateLimiter(window) : undefined;
  const { requestDeadlineMs } = config;
  const { backend, administration, metrics, tracing } = parts;
  const isBehindWorkers = workers !== undefined;
  // Workers proxy requests over a Unix socket, so the client addresses that they forward must be trusted.
  const trusted = isBehindWorkers ? [...config.trustedProxies, UNIX_SOCKET] : config.trustedProxies;
  const proxies = trusted.length === 0 ? undefined : new TrustedProxies(trusted);
  const measured = { logger, logRequests: config.logRequests, requestMetrics: metrics.requests, tracing };
  // The options that the REST and gRPC servers share.
  const edge = { ...measured, backend, signer, access, limiter, proxies, version, tls: security.callers, crash: fatal };
  const facts = { config, access, plugins, hasPeerPort: options.opens?.peers !== false };
  const safety = () => securityWarnings({ ...facts, lastBackup: backend.cluster().lastBackup });
  registerSafetyGauge(metrics.registry, safety);
  const budget = new ConnectionBudget(callerConnectionsMax());
  const host: PluginHost = {
    ...parts,
    config,
    logger,
    access,
    configuredKeys,
    metrics: metrics.registry,
    measureNumbers: metrics.numbers.measure,
    portOptions: (name) => portOptions(options, { access, monitors }, budget, name),
  };
  const opened = await Promise.all(parts.mounted.map((plugin) => plugin.open(host)));
  const limits = connectionsMax();
  const rest = await buildRestApp({
    ...edge,
    administration: withRemovalChecks(administration, opened),
    keyTokens,
    safety,
    accessProblems,
    // A ticket authorizes an event stream for a browser's EventSource, which can't send a key in a header.
    tickets: new EventTickets(config.tokenSecret),
    metrics: metrics.registry,
    monitors,
    requestDeadlineMs,
    isBehindWorkers,
    keepAliveTimeoutMs: config.keepAliveTimeoutMs,
    allowedOrigins: config.allowedOrigins,
    demo: config.demoEnabled ? { kill: () => process.kill(process.pid, "SIGKILL") } : undefined,
    connectionsMax: limits.rest,
    budget,
    plugins: opened.flatMap(({ routes }) => routes),
  });
  const tls = isBehindWorkers ? undefined : security.callers;
  const services = opened.flatMap((plugin) => plugin.services);
  const grpc = buildGrpcServer({
    ...edge,
    tls,
    isBehindWorkers,
    plugins: services,
    connectionsMax: limits.grpc,
    budget,
  });
  const { nodeId } = config;
  const { requests: requestMetrics } = metrics;
  // Handles workers' draws. Workers can't read the state, so `withRetryDates` looks up the dates of retries here.
  const admission = new Admission({ access, backend: withRetryDates(backend), logger, crash: fatal });
  return {
    rest,
    grpc,
    configuredKeys,
    signer,
    safety,
    plugins: new OpenPlugins(opened, config),
    workers: workers?.({
      nodeId,
      logger,
      admission,
      requestMetrics,
      queueLimitAt: queueLimits(config, { budget, logger }),
    }),
  };
}

/** Sets up the checks of keys and tokens, and the signing key. None of this waits for the identity provider. */
async function buildAccess({ config, logger, security }: SecuredOptions, clusterKeys: ClusterKeys) {
  const {
    problems: { report },
    closed,
  } = security;
  // The JWT library is loaded on demand, since few nodes have an identity provider.
  const providerTokens =
    config.tokens && new (await import("../api/auth/jwt.js")).Tokens(config.tokens, { report, closed });
  // Folio's own short-lived tokens, which callers get in exchange for an API key.
  const keyTokens = await loadKeyTokens(config, providerTokens);
  const configuredKeys = new ConfiguredKeys(config, logger, report);
  const access = new ApiKeys(configuredKeys.current, clusterKeys, keyTokens ?? providerTokens);
  configuredKeys.onChange((keys) => access.replace(keys));
  configuredKeys.watch(closed);
  const signer = new CheckpointKey(config, report);
  signer.watch(closed);
  return { access, configuredKeys, keyTokens, signer };
}

/** As many connections may wait for a worker as their port allows. */
function queueLimits({ grpcPort }: NodeConfig, shared: Pick<ConnectionLimitOptions, "budget" | "logger">) {
  const limits = connectionsMax();
  const rest = new ConnectionLimit({ ...shared, edge: "REST", connectionsMax: limits.rest });
  const grpc = new ConnectionLimit({ ...shared, edge: "gRPC", connectionsMax: limits.grpc });
  return (port: number) => (port === grpcPort ? grpc : rest);
}

async function loadKeyTokens(
  { tokenSecret }: NodeConfig,
  others: KnownTokens | undefined,
): Promise<KeyTokens | undefined> {
  if (tokenSecret === "") return undefined;
  const { KeyTokens: Tokens } = await import("../api/auth/token-issuer.js");
  return new Tokens(tokenSecret, systemClock.wall, others);
}

/** Starts and stops the ports and the background work of a node's plugins. */
class OpenPlugins {
  readonly ports: readonly PluginPort[];
  readonly #work: readonly NonNullable<OpenPlugin["work"]>[];
  readonly #leavesCluster: boolean;

  constructor(plugins: readonly OpenPlugin[], { leave }: { readonly leave: boolean }) {
    this.ports = plugins.flatMap(({ ports }) => ports);
    this.#work = plugins.flatMap(({ work }) => work ?? []);
    this.#leavesCluster = leave;
  }

  /** @throws Error when a port is taken */
  async listen(host: string): Promise<void> {
    for (const { app, port } of this.ports) await app.listenAt(host, port);
    for (const work of this.#work) work.start();
  }

  /** Ends keep-alive on the plugins' ports, and retires their work. @returns whether this node may leave its cluster */
  async retire(): Promise<boolean> {
    await Promise.all(this.ports.map(({ app }) => app.endKeepAlive()));
    return !this.#leavesCluster || (await Promise.all(this.#work.map((work) => work.retire()))).every(Boolean);
  }

  async close(): Promise<void> {
    await Promise.all(this.ports.map(({ app }) => app.close()));
    await Promise.all(this.#work.map((work) => work.stop()));
  }
}
