import { join } from "node:path";
import { bytesIn } from "../../lib/disk-space.js";
import { systemClock } from "../../lib/system-clock.js";
import type { OpenPlugin, PluginHost, PluginPort } from "../../server/node/plugins/plugin.js";
import { StockAccess } from "../api/inventory/access.js";
import { buildStockApp } from "../api/inventory/app.js";
import { KEY_RETENTION_MS } from "../api/inventory/backend.js";
import { buildMetricsApp } from "../api/inventory/base-app.js";
import { CallLimit } from "../api/inventory/rate-limit.js";
import { registerStoreGauge, StockMetrics } from "../api/inventory/stock-metrics.js";
import { buildServiceApp, serviceLimiter } from "../api/orders/app.js";
import type { OrdersPort } from "../api/orders/backend.js";
import { buildStoreApp } from "../api/store/app.js";
import type { UserDirectory } from "../api/users/directory.js";
import { RemoteUsers } from "../api/users/remote-directory.js";
import type { LoginTokens } from "../api/users/token-issuer.js";
import { SalesJournal } from "../backend/sales-journal.js";
import type { StockBackend } from "../backend/stock-backend.js";
import { StoreBackend } from "../backend/store-backend.js";
import type { OrdersConfig } from "../settings/order-variables.js";

const SERVICES = [
  ["users", "user-service"],
  ["orders", "order-service"],
  ["auditLogs", "audit-log-service"],
] as const;

/** Builds the configured ports for users, orders and audit logs. */
export async function servicePorts(host: PluginHost, orders: OrdersPort): Promise<readonly PluginPort[]> {
  const { config, portOptions } = host;
  const ports: PluginPort[] = [];
  for (const [name, service] of SERVICES) {
    const settings = config.orders[name];
    if (settings === undefined) continue;
    const app = await buildServiceApp({
      ...portOptions(service),
      service,
      rejectsUnknownFields: config.rejectsUnknownFields,
      orders,
      directory: name === "orders" ? await userDirectoryOf(host) : undefined,
      tokens: await tokensOf(config.orders),
      limit: serviceLimiter(settings.rateLimit, systemClock.monotonic),
    });
    ports.push({ name: `${name}Port`, port: settings.port, app });
  }
  return ports;
}

/** Creates a client for the external user service, if one is configured. The app that uses it closes it on shutdown. */
export async function userDirectoryOf({ config, logger }: PluginHost): Promise<UserDirectory | undefined> {
  const { userService } = config.orders;
  return userService && new RemoteUsers(userService.url, { ...userService, logger }, await tokensOf(config.orders));
}

async function tokensOf({ login }: OrdersConfig): Promise<LoginTokens | undefined> {
  // The token library is loaded on demand, since few nodes need logins.
  return login && new (await import("../api/users/token-issuer.js")).LoginTokens(login, systemClock.wall);
}

/**
 * The directory of a store's offline sales. It is separate from the log and the state, so the sales survive when the
 * node installs a snapshot or leaves the cluster.
 */
const SALES = "store-sales";

/** Builds the older inventory system's central port and its metrics port, if they are configured. */
export async function inventoryPorts(host: PluginHost, stock: StockBackend): Promise<readonly PluginPort[]> {
  const metrics = new StockMetrics(host.metrics);
  const { stock: settings, rateLimitEnabled } = host.config;
  if (settings === undefined) return [];
  const limit = rateLimitEnabled ? new CallLimit({ ...settings, now: systemClock.wall }) : undefined;
  const options = { ...optionsOf(host, "stock"), stock, metrics, limit, keyRetentionMs: KEY_RETENTION_MS };
  const central = { name: "inventoryPort", port: settings.port, app: await buildStockApp(options) };
  if (settings.metricsPort === undefined) return [central];
  const app = buildMetricsApp(host.metrics, host.portOptions("stock metrics"), options.monitors);
  return [central, { name: "inventoryMetricsPort", port: settings.metricsPort, app }];
}

/** Opens this node's store, if it is one. @throws StorageFailure if its sales journal can't be read */
export async function openStore(host: PluginHost, stock: StockBackend): Promise<Pick<OpenPlugin, "ports" | "work">> {
  const { config, replica, stores, logger } = host;
  if (config.store === undefined) return { ports: [] };
  const { id: storeId, port, pagePort } = config.store;
  const journal = await SalesJournal.open(join(config.dataDir, SALES));
  const storedBytes = () => bytesIn(...stores.directories);
  const store = new StoreBackend({ storeId, journal, stock, replica, storedBytes, clock: systemClock, logger });
  registerStoreGauge(host.metrics, storeId, () => store.blockedPieces);
  const app = await buildStoreApp({ ...optionsOf(host, "store"), store, hasPage: false });
  const ports = [{ name: "storePort", port, app }];
  if (pagePort !== undefined) {
    const page = await buildStoreApp({ ...optionsOf(host, "store page"), store, hasPage: true });
    ports.push({ name: "storePagePort", port: pagePort, app: page });
  }
  return { ports, work: store };
}

function optionsOf({ config, access, configuredKeys, portOptions }: PluginHost, name: string) {
  const stockAccess = new StockAccess(configuredKeys.current, () => access.areMandatory);
  configuredKeys.onChange((keys) => stockAccess.replace(keys));
  const { rejectsUnknownFields } = config;
  return { ...portOptions(name), rejectsUnknownFields, access: stockAccess };
}
