import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { directoriesOf } from "../../node/data-dir/stores.js";
import type { Host, OpenPlugin, PluginPort } from "../../node/plugins/plugin.js";
import { systemClock } from "../../raft/system-clock.js";
import { StockAccess } from "../api/inventory/access.js";
import { buildStockApp } from "../api/inventory/app.js";
import { KEY_RETENTION_MS } from "../api/inventory/backend.js";
import { buildMetricsApp } from "../api/inventory/metrics-app.js";
import { CallLimit } from "../api/inventory/rate-limit.js";
import { StockMetrics } from "../api/inventory/stock-metrics.js";
import { buildStoreApp } from "../api/store/app.js";
import { SalesJournal } from "../backend/sales-journal.js";
import type { StockBackend } from "../backend/stock-backend.js";
import { StoreBackend } from "../backend/store-backend.js";

/**
 * The sales journal's directory. It is beside the log and the state, so neither a snapshot nor leaving the cluster
 * touches it.
 */
const SALES = "store-sales";

/** Builds the older inventory system's central port and its metrics port, if they are configured. */
export async function inventoryPorts(host: Host, stock: StockBackend): Promise<readonly PluginPort[]> {
  const metrics = new StockMetrics(host.metrics);
  const { stock: settings, rateLimitEnabled } = host.config;
  if (settings === undefined) return [];
  const limit = rateLimitEnabled ? new CallLimit({ ...settings, now: systemClock.wall }) : undefined;
  const options = { ...optionsOf(host, "stock"), stock, metrics, limit, keyRetentionMs: KEY_RETENTION_MS };
  const centre = { name: "inventoryPort", port: settings.port, app: await buildStockApp(options) };
  if (settings.metricsPort === undefined) return [centre];
  const app = buildMetricsApp(host.metrics, host.portOptions("stock metrics"), options.monitors);
  return [centre, { name: "inventoryMetricsPort", port: settings.metricsPort, app }];
}

/** Opens this node's store, if it is one. @throws StorageFailure if its sales journal can't be read */
export async function openStore(host: Host, stock: StockBackend): Promise<Pick<OpenPlugin, "ports" | "work">> {
  const { config, replica, stores, logger } = host;
  if (config.store === undefined) return { ports: [] };
  const { id: storeId, port, pagePort } = config.store;
  const journal = await SalesJournal.open(join(config.dataDir, SALES));
  const storedBytes = () => bytesIn(directoriesOf(stores, config.dataDir));
  const store = new StoreBackend({ storeId, journal, stock, replica, storedBytes, clock: systemClock, logger });
  const app = await buildStoreApp({ ...optionsOf(host, "store"), store, hasPage: false });
  const ports = [{ name: "storePort", port, app }];
  if (pagePort !== undefined) {
    const page = await buildStoreApp({ ...optionsOf(host, "store page"), store, hasPage: true });
    ports.push({ name: "storePagePort", port: pagePort, app: page });
  }
  return { ports, work: store };
}

function optionsOf({ config, access, portOptions }: Host, name: string) {
  const keys = { clients: config.apiKeys, admins: config.adminApiKeys };
  return { ...portOptions(name), access: new StockAccess(keys, () => access.isClosed) };
}

/** Adds up the sizes of files. LevelDB removes files at any time, so a missing one counts as 0. */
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
