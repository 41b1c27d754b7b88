import { type Static, Type } from "typebox";
import {
  described,
  flag,
  integer,
  optionalPort,
  type PluginSettings,
  port,
} from "../../server/config/variable-schemas.js";
import { type OrdersConfig, ordersConfig, orderVariables } from "./order-variables.js";

const LIMIT_TYPES = ["ip", "global", "both"] as const;

/** The variables of the inventory and store ports. The rate limits keep the names that the older system used. */
const stockVariables = {
  INVENTORY_PORT: optionalPort(),
  INVENTORY_METRICS_PORT: optionalPort(),
  STORE_ID: described(
    Type.String({ default: "", pattern: "^[A-Za-z0-9_-]{0,50}$" }),
    "at most 50 letters, digits, hyphens and underscores",
  ),
  STORE_PORT: port(8083),
  STORE_PAGE_PORT: optionalPort(),
  RATE_LIMIT_TYPE: described(Type.Enum(LIMIT_TYPES, { default: "ip" }), `one of ${LIMIT_TYPES.join(", ")}`),
  RATE_LIMIT_REQUESTS_PER_MINUTE: integer(1, 1_000_000_000, 100),
  RATE_LIMIT_ADMIN_REQUESTS_PER_MINUTE: integer(1, 1_000_000_000, 50),
  RATE_LIMIT_WINDOW_MINUTES: integer(1, 1440, 1),
};

export interface StockConfig {
  readonly port: number;
  /** The port for the old system's metric names; undefined if there is none. */
  readonly metricsPort: number | undefined;
  /** The limits per window, for clients and for administrators. */
  readonly calls: number;
  readonly administratorCalls: number;
  readonly type: (typeof LIMIT_TYPES)[number];
  readonly windowMinutes: number;
}

export interface StoreConfig {
  readonly id: string;
  readonly port: number;
  /** undefined if the store has no page. */
  readonly pagePort: number | undefined;
}

const stockSchema = Type.Object(stockVariables);

/** Reads the inventory port's settings; undefined if it is not configured. */
function stockConfig(variables: Static<typeof stockSchema>): StockConfig | undefined {
  const { INVENTORY_PORT: port } = variables;
  if (port === undefined) return undefined;
  return {
    port,
    metricsPort: variables.INVENTORY_METRICS_PORT,
    calls: variables.RATE_LIMIT_REQUESTS_PER_MINUTE,
    administratorCalls: variables.RATE_LIMIT_ADMIN_REQUESTS_PER_MINUTE,
    type: variables.RATE_LIMIT_TYPE,
    windowMinutes: variables.RATE_LIMIT_WINDOW_MINUTES,
  };
}

/** Reads the store's settings; undefined unless this node is a store. */
function storeConfig(variables: Static<typeof stockSchema>): StoreConfig | undefined {
  const { STORE_ID: id, STORE_PORT, STORE_PAGE_PORT: pagePort } = variables;
  return id === "" ? undefined : { id, port: STORE_PORT, pagePort };
}

export interface ShopConfig {
  /** The inventory port; undefined if this node has none. */
  readonly stock: StockConfig | undefined;
  /** undefined unless this node is a store. */
  readonly store: StoreConfig | undefined;
  /** The ports for users and orders. */
  readonly orders: OrdersConfig;
  readonly rejectsUnknownFields: boolean;
}

const variables = { ...stockVariables, ...orderVariables, SHOP_REJECT_UNKNOWN_FIELDS: flag(false) };

export const shopSettings: PluginSettings<typeof variables, ShopConfig> = {
  variables,
  formerNames: {
    USER_SERVICE_PORT: "USERS_PORT",
    ORDER_SERVICE_PORT: "ORDERS_PORT",
    AUDIT_LOG_SERVICE_PORT: "AUDIT_LOGS_PORT",
    CENTRAL_API_URL: "STORE_ID and STORE_PORT, with the cluster's peer addresses in JOIN and VOTER=false",
    DATA_PATH: "DATA_DIR",
  },
  obsolete: {
    // biome-ignore format: several to a line
    names: [
      "INVENTORY_WORKER_COUNT", "INVENTORY_QUEUE_BUFFER_SIZE", "ENABLE_JSON_PERSISTENCE", "MAX_EVENTS_IN_QUEUE",
      "EVENTS_FILE_PATH", "IDEMPOTENCY_CACHE_TTL", "IDEMPOTENCY_CACHE_CLEANUP_INTERVAL", "CENTRAL_API_KEY",
      "SYNC_INTERVAL_SECONDS", "SYNC_INTERVAL_MINUTES", "EVENT_WAIT_TIMEOUT_SECONDS", "EVENT_BATCH_LIMIT",
    ],
    why: "Folio doesn't need this setting of the old inventory system. See docs/shop/settings.md for the valid ones.",
  },
  read: (values) => ({
    stock: stockConfig(values),
    store: storeConfig(values),
    orders: ordersConfig(values),
    rejectsUnknownFields: values.SHOP_REJECT_UNKNOWN_FIELDS,
  }),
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
