import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import type { ApiKeys } from "../../access/api-keys.js";
import type { RestApp } from "../../api/rest/edge.js";
import { directoriesOf, type Stores } from "../../data-directory/node-stores.js";
import { monitorsOf } from "../../node/monitors.js";
import type { SecuredOptions } from "../../node/node-replica.js";
import { doorOf } from "../../node/port-door.js";
import type { Replica } from "../../replica/replica.js";
import { systemClock } from "../../system-ports.js";
import type { NodeMetrics } from "../../telemetry/metrics.js";
import { buildMetricsApp } from "../api/inventory/metrics-app.js";
import { buildStoreApp } from "../api/store/app.js";
import { SalesJournal } from "../backend/sales-journal.js";
import type { StockBackend } from "../backend/stock-backend.js";
import { StoreBackend } from "../backend/store-backend.js";
import type { StoreConfig } from "../settings/stock-variables.js";
import { buildStockEdge, knownCallers } from "./stock-edge.js";

/** Beside the stores of log and state: neither a snapshot nor leaving the cluster touches it. */
const SALES = "store-sales";

interface StockParts {
  readonly stock: StockBackend;
  readonly replica: Replica;
  readonly metrics: NodeMetrics;
  readonly stores: Stores;
  /** Who may call at the node's other ports. */
  readonly access: ApiKeys;
}

interface Listener {
  readonly app: RestApp;
  readonly port: number;
}

/** Whatever this node has ports for: the centre, its metrics under their old names, a store and its page. */
export class StockPorts {
  readonly #listeners: readonly Listener[];
  readonly #store: StoreBackend | undefined;
  readonly #leaves: boolean;

  private constructor(listeners: readonly Listener[], store: StoreBackend | undefined, leaves: boolean) {
    this.#listeners = listeners;
    this.#store = store;
    this.#leaves = leaves;
  }

  /** @throws StorageFailure when what the store sold cannot be read */
  static async open(options: SecuredOptions, parts: StockParts): Promise<StockPorts> {
    const { stock: settings, store: storeSettings, leave } = options.config;
    const { stock, metrics, access } = parts;
    const listeners: Listener[] = [];
    if (settings !== undefined) {
      const app = await buildStockEdge(options, { settings, stock, metrics: metrics.stock, access });
      listeners.push({ app, port: settings.port });
      const { metricsPort } = settings;
      if (metricsPort !== undefined)
        listeners.push({
          app: buildMetricsApp(metrics.registry, doorOf(options, "stock metrics"), monitorsOf(options.config)),
          port: metricsPort,
        });
    }
    if (storeSettings === undefined) return new StockPorts(listeners, undefined, leave);
    const store = await openStore(options, storeSettings, parts);
    const { port, pagePort } = storeSettings;
    listeners.push({ app: await storeApp(options, access, store, false), port });
    if (pagePort !== undefined) listeners.push({ app: await storeApp(options, access, store, true), port: pagePort });
    return new StockPorts(listeners, store, leave);
  }

  /** @throws Error when a port is taken */
  async listen(host: string): Promise<void> {
    for (const { app, port } of this.#listeners) await app.listenAt(host, port);
    this.#store?.start();
  }

  /** Calls under way are answered, and the last ones of their connections. @returns whether this node may leave its cluster */
  async retire(): Promise<boolean> {
    await Promise.all(this.#listeners.map(({ app }) => app.endKeepAlive()));
    return !this.#leaves || this.#store === undefined || (await this.#store.retire());
  }

  async close(): Promise<void> {
    await Promise.all(this.#listeners.map(({ app }) => app.close()));
    await this.#store?.stop();
  }
}

async function openStore(
  { config, logger }: SecuredOptions,
  { id: storeId }: StoreConfig,
  { stock, replica, stores }: StockParts,
): Promise<StoreBackend> {
  const journal = await SalesJournal.open(join(config.dataDir, SALES));
  return new StoreBackend({
    storeId,
    journal,
    stock,
    replica,
    storedBytes: () => bytesIn(directoriesOf(stores, config.dataDir)),
    clock: systemClock,
    logger,
  });
}

function storeApp(options: SecuredOptions, access: ApiKeys, store: StoreBackend, hasPage: boolean) {
  const { config, version, logger, fatal } = options;
  return buildStoreApp({
    store,
    ...knownCallers(config, access),
    allowedOrigins: config.allowedOrigins,
    version,
    logger,
    hasPage,
    ...doorOf(options, hasPage ? "store page" : "store"),
    crash: fatal,
  });
}

/** LevelDB removes files at any time: one that is gone has no bytes. */
async function bytesIn(directories: readonly string[]): Promise<number> {
  const sizes = directories.map(async (directory) => {
    const names = await readdir(directory);
    const files = names.map((name) =>
      stat(join(directory, name)).then(
        ({ size }) => size,
        () => 0,
      ),
    );
    return (await Promise.all(files)).reduce((sum, size) => sum + size, 0);
  });
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}
