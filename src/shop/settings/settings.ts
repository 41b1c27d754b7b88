import type { PluginSettings } from "../../node/config/variable-schemas.js";
import { type OrdersConfig, ordersConfig, orderVariables } from "./order-variables.js";
import { type StockConfig, type StoreConfig, stockConfig, stockVariables, storeConfig } from "./stock-variables.js";

export interface ShopConfig {
  /** The inventory port; undefined if this node has none. */
  readonly stock: StockConfig | undefined;
  /** undefined unless this node is a store. */
  readonly store: StoreConfig | undefined;
  /** The ports for users and orders. */
  readonly orders: OrdersConfig;
}

const variables = { ...stockVariables, ...orderVariables };

export const shopSettings: PluginSettings<typeof variables, ShopConfig> = {
  variables,
  formerNames: {
    USER_SERVICE_PORT: "USERS_PORT",
    ORDER_SERVICE_PORT: "ORDERS_PORT",
    AUDIT_LOG_SERVICE_PORT: "AUDIT_LOGS_PORT",
    CENTRAL_API_URL: "STORE_ID and STORE_PORT, with the cluster's peer addresses in JOIN and VOTER=false",
    INVENTORY_WORKER_COUNT: "INVENTORY_PORT",
    DATA_PATH: "DATA_DIR",
  },
  read: (values) => ({ stock: stockConfig(values), store: storeConfig(values), orders: ordersConfig(values) }),
  ports: ({ stock, store, orders }) => ({
    INVENTORY_PORT: stock?.port,
    INVENTORY_METRICS_PORT: stock?.metricsPort,
    STORE_PORT: store?.port,
    STORE_PAGE_PORT: store?.pagePort,
    USERS_PORT: orders.users?.port,
    ORDERS_PORT: orders.orders?.port,
    AUDIT_LOGS_PORT: orders.auditLogs?.port,
  }),
};
