import type { ApiKeys } from "../../access/api-keys.js";
import type { OwnTokens } from "../../access/own-tokens.js";
import { ClusterCallers } from "../../api/cluster-callers.js";
import { RefusalLog } from "../../api/refusal-log.js";
import type { RestApp } from "../../api/rest/edge.js";
import type { mountMachines } from "../../mounted-machines.js";
import { monitorsOf } from "../../node/monitors.js";
import type { NodeBackend } from "../../node/node-backend.js";
import type { NodeOptions, SecuredOptions } from "../../node/node-replica.js";
import { doorOf } from "../../node/port-door.js";
import type { Replica } from "../../replica/replica.js";
import type { StateStore } from "../../storage/state-store.js";
import { systemClock, systemPause } from "../../system-ports.js";
import { buildServiceApp, type ServiceName } from "../api/orders/app.js";
import type { OrdersPort } from "../api/orders/port.js";
import { RemoteUsers } from "../api/orders/remote-users.js";
import { TokenBuckets } from "../api/orders/token-buckets.js";
import type { UserDirectory } from "../api/orders/user-directory.js";
import { OrdersBackend } from "../backend/orders-backend.js";
import type { StockBackend } from "../backend/stock-backend.js";
import { AuditTrail } from "../domain/orders/machine/audit-trail.js";
import { OrdersQueries } from "../domain/orders/machine/queries.js";
import type { ServiceConfig } from "../settings/order-variables.js";

interface Parts {
  readonly state: StateStore;
  readonly machines: ReturnType<typeof mountMachines>;
  readonly replica: Replica;
  readonly backend: NodeBackend;
  readonly stock: StockBackend;
}

/** What the ports for users and orders and the node's own REST port see of it. */
export function ordersBackendOf(
  { requestDeadlineMs, orders }: NodeOptions["config"],
  { state, machines, replica, backend, stock }: Parts,
): OrdersBackend {
  return new OrdersBackend({
    replica,
    queries: new OrdersQueries(state, machines.orders, systemPause),
    trail: new AuditTrail(state, systemPause),
    products: stock.local,
    sellsStockOnly: orders.sellsStockOnly,
    numbers: backend,
    invoicePrefix: orders.invoicePrefix,
    requestDeadlineMs,
    seller: orders.seller,
    steadyNow: () => systemClock.wall() + replica.setBackMs,
    prepareDraws: () => backend.prepareDraws(),
  });
}

async function tokensOf({ login }: NodeOptions["config"]["orders"]): Promise<OwnTokens | undefined> {
  // Few log in, and each start would load what only they need.
  return login && new (await import("../../access/own-tokens.js")).OwnTokens(login, systemClock.wall);
}

/** Undefined: users live here. Whoever is given it closes it. */
export async function userDirectoryOf({ orders }: NodeOptions["config"]): Promise<UserDirectory | undefined> {
  const { userService } = orders;
  return userService && new RemoteUsers(userService.url, userService, await tokensOf(orders));
}

/** A port of its own, and who answers there. */
export interface ServiceEdge {
  readonly port: number;
  readonly app: RestApp;
}

/** The ports for users and for orders, as far as this node has them. */
export async function buildServiceEdges(
  options: SecuredOptions,
  orders: OrdersPort,
  access: ApiKeys,
): Promise<readonly ServiceEdge[]> {
  const { users, orders: orderSettings, auditLogs } = options.config.orders;
  const wanted: readonly (readonly [ServiceName, ServiceConfig | undefined])[] = [
    ["user-service", users],
    ["order-service", orderSettings],
    ["audit-log-service", auditLogs],
  ];
  const edges: ServiceEdge[] = [];
  for (const [service, settings] of wanted) {
    if (settings === undefined) continue;
    edges.push({ port: settings.port, app: await buildServiceEdge(options, { service, settings, orders, access }) });
  }
  return edges;
}

async function buildServiceEdge(
  options: SecuredOptions,
  {
    service,
    settings,
    orders,
    access,
  }: {
    readonly service: ServiceName;
    readonly settings: ServiceConfig;
    readonly orders: OrdersPort;
    readonly access: ApiKeys;
  },
): Promise<RestApp> {
  const { config, version, logger, fatal } = options;
  return buildServiceApp({
    service,
    orders,
    directory: service === "order-service" ? await userDirectoryOf(config) : undefined,
    tokens: await tokensOf(config.orders),
    callers: new ClusterCallers(access),
    refusals: new RefusalLog(logger),
    limit: new TokenBuckets(settings.rateLimit, systemClock.monotonic),
    monitors: monitorsOf(config),
    version,
    logger,
    ...doorOf(options, service),
    crash: fatal,
  });
}
