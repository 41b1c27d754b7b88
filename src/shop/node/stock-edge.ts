import type { ApiKeys } from "../../access/api-keys.js";
import { ClusterCallers } from "../../api/cluster-callers.js";
import { RefusalLog } from "../../api/refusal-log.js";
import type { RestApp } from "../../api/rest/edge.js";
import type { NodeBackend } from "../../node/node-backend.js";
import type { NodeOptions, SecuredOptions } from "../../node/node-replica.js";
import { doorOf } from "../../node/port-door.js";
import type { Replica } from "../../replica/replica.js";
import type { StateStore } from "../../storage/state-store.js";
import { systemClock, systemPause } from "../../system-ports.js";
import { type KnownCallers, StockAccess } from "../api/inventory/access.js";
import { buildStockApp } from "../api/inventory/app.js";
import { CallLimit } from "../api/inventory/call-limit.js";
import type { StockMetrics } from "../api/inventory/stock-metrics.js";
import { StockBackend } from "../backend/stock-backend.js";
import type { InventoryMachine } from "../domain/inventory/machine/inventory-machine.js";
import { InventoryQueries } from "../domain/inventory/machine/queries.js";
import type { StockConfig } from "../settings/stock-variables.js";

/** As long as the old system remembered them. */
const KEY_RETENTION_MS = 120_000;

export function stockBackendOf(
  { requestDeadlineMs }: Pick<NodeOptions["config"], "requestDeadlineMs">,
  parts: {
    readonly state: StateStore;
    readonly machine: InventoryMachine;
    readonly replica: Replica;
    readonly backend: NodeBackend;
  },
): StockBackend {
  const { state, machine, replica, backend } = parts;
  const queries = new InventoryQueries(state, machine, systemPause);
  return new StockBackend({ replica, machine, queries, requestDeadlineMs, prepareDraws: () => backend.prepareDraws() });
}

/** The port for stock. */
export async function buildStockEdge(
  options: SecuredOptions,
  parts: {
    readonly settings: StockConfig;
    readonly stock: StockBackend;
    readonly metrics: StockMetrics;
    readonly access: ApiKeys;
  },
): Promise<RestApp> {
  const { config, version, logger, fatal } = options;
  const { settings, stock, metrics } = parts;
  return await buildStockApp({
    stock,
    metrics,
    ...knownCallers(config, parts.access),
    allowedOrigins: config.allowedOrigins,
    limit: config.rateLimitEnabled ? new CallLimit({ ...settings, now: systemClock.wall }) : undefined,
    keyRetentionMs: KEY_RETENTION_MS,
    version,
    logger,
    refusals: new RefusalLog(logger),
    ...doorOf(options, "stock"),
    crash: fatal,
  });
}

/** @param access of the node's other ports */
export function knownCallers({ apiKeys, adminApiKeys }: NodeOptions["config"], access: ApiKeys): KnownCallers {
  const keys = { clients: apiKeys, admins: adminApiKeys };
  return { access: new StockAccess(keys, () => access.isClosed), callers: new ClusterCallers(access) };
}
