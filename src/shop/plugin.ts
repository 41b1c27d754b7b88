import { systemClock } from "../lib/system-clock.js";
import type { Exposure, OpenPlugin, Plugin, PluginHost, Risk } from "../server/node/plugins/plugin.js";
import { stockProtocol, stockService } from "./api/grpc/stock-rpcs.js";
import { shopRoutes } from "./api/rest-scope.js";
import { SHOP_DOCUMENTS } from "./backend/order-parts.js";
import { OrdersBackend } from "./backend/orders-backend.js";
import { StockBackend } from "./backend/stock-backend.js";
import { InventoryQueries } from "./domain/inventory/machine/queries.js";
import { AuditTrail } from "./domain/orders/machine/audit-trail.js";
import { OrdersQueries } from "./domain/orders/machine/queries.js";
import { measureCommands } from "./node/metrics.js";
import { inventoryPorts, openStore, servicePorts, userDirectoryOf } from "./node/ports.js";
import { storeNodeName, storeRemovalRefusal } from "./node/store-removal.js";
import type { ShopConfig } from "./settings/settings.js";
import { shopMachines } from "./state-machines.js";

/** The plugin for stock, users and orders. */
export const shop: Plugin = {
  protocols: [stockProtocol],
  nodeName: ({ store }) => store && storeNodeName(store.id),
  risks,
  mount: (state, senderRefusal) => {
    const machines = shopMachines(state, senderRefusal);
    return { machines: Object.values(machines), documentOwner: SHOP_DOCUMENTS, open: (host) => open(host, machines) };
  },
};

async function open(host: PluginHost, machines: ReturnType<typeof shopMachines>): Promise<OpenPlugin> {
  const { config, replica, numbers } = host;
  const { state, pauseRead } = host.stores;
  const log = {
    replica,
    requestDeadlineMs: config.requestDeadlineMs,
    admitDraw: numbers.admit.bind(numbers),
    onProposed: measureCommands(host, machines.inventory),
    // The steady time, by which idempotency keys and the holds of unconfirmed orders expire.
    steadyNow: () => systemClock.wall() + replica.setBackMs,
  };
  const products = new InventoryQueries(state, machines.inventory, pauseRead);
  const queries = new OrdersQueries(state, machines.orders, pauseRead);
  const stock = new StockBackend({ ...log, machine: machines.inventory, queries: products, orders: queries });
  const orders = new OrdersBackend({
    ...log,
    ...config.orders,
    queries,
    trail: new AuditTrail(state, pauseRead),
    products,
    numbers,
  });
  // If STORE_ID is set, this node also runs a store (a branch of the shop).
  const store = await openStore(host, stock);
  return {
    routes: config.orders.atRest
      ? [
          shopRoutes({
            orders,
            stock,
            currency: config.orders.currency,
            rejectsUnknownFields: config.rejectsUnknownFields,
            directory: await userDirectoryOf(host),
          }),
        ]
      : [],
    services: [stockService(stock)],
    ports: [...(await inventoryPorts(host, stock)), ...store.ports, ...(await servicePorts(host, orders))],
    work: store.work,
    removalRefusal: (nodeId, deadlineMs) => storeRemovalRefusal(host, products, { nodeId, deadlineMs }),
  };
}

/** The security warnings for shop ports that work without a secret, each as [topic, problem, remedy]. */
function risks({ stock, store, orders }: ShopConfig, { isOpen, anyone }: Exposure): readonly Risk[] {
  const found: Risk[] = [];
  if (isOpen && (stock ?? store) !== undefined) {
    found.push(["stock", `${anyone} can change stock with the built-in key demo`, "set API_KEYS"]);
  }
  if (isOpen && (orders.users ?? orders.orders) !== undefined && orders.login === undefined) {
    const problem = `${anyone} can change users and orders at USERS_PORT and ORDERS_PORT without a key`;
    found.push(["orders", problem, "set API_KEYS"]);
  }
  return found;
}
