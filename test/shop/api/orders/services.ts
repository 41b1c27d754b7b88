import type { Test } from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { SequenceQueries } from "../../../../src/sequence/machine/queries/queries.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { ClusterCallers } from "../../../../src/server/api/rest/hooks/cluster-auth.js";
import type { RestApp } from "../../../../src/server/api/rest/types.js";
import { buildServiceApp, type ServiceName, type ServiceOptions } from "../../../../src/shop/api/orders/app.js";
import { SHOP_DOCUMENTS } from "../../../../src/shop/backend/order-parts.js";
import { OrdersBackend } from "../../../../src/shop/backend/orders-backend.js";
import { AuditTrail } from "../../../../src/shop/domain/orders/machine/audit-trail.js";
import { recordResponses } from "../../../server/api/harness/documented-responses.js";
import { admitDraw, LoneReplica, stockOf } from "../inventory/stock-edge.js";

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly text: string;
  readonly body: {
    readonly success?: boolean;
    readonly data?: unknown;
    readonly error?: unknown;
    readonly meta?: unknown;
  };
}

type Method = "GET" | "POST" | "PUT" | "DELETE" | "OPTIONS";
export type Call = (
  method: Method,
  url: string,
  body?: object | string,
  headers?: Record<string, string>,
) => Promise<Answer>;

export interface Services {
  readonly replica: LoneReplica;
  readonly users: Call;
  readonly orders: Call;
  readonly audits: Call;
  readonly numbers: SequenceQueries;
  readonly backend: OrdersBackend;
  /** The servers that `users`, `orders` and `audits` call. */
  readonly apps: Readonly<Record<"users" | "orders" | "audits", RestApp>>;
}

interface Settings extends Partial<ServiceOptions> {
  /** The cluster's level. */
  readonly level?: number;
  readonly replica?: LoneReplica;
  readonly sellsStockOnly?: boolean;
  readonly currency?: string;
}

const READING = { servedBy: 1, leaderId: 1, appliedIndex: 0, lag: 0, clusterHealthy: true };

/** Starts the three services over the real state machines, until the test ends. */
export async function startServices(
  t: Test,
  {
    level = NEWEST_LEVEL,
    replica = new LoneReplica(level),
    sellsStockOnly = false,
    currency = "",
    directory,
    ...options
  }: Settings = {},
): Promise<Services> {
  const pause = () => Promise.resolve();
  const numbers = new SequenceQueries(replica.state, replica.sequence, {
    pause,
    appliedIndex: () => replica.appliedIndex,
    setBackMs: () => 0,
    documentOwners: [SHOP_DOCUMENTS],
  });
  const backend = new OrdersBackend({
    replica,
    queries: replica.orderQueries,
    trail: new AuditTrail(replica.state, pause),
    products: replica.queries,
    sellsStockOnly,
    currency,
    numbers: { query: async (query, fields) => ({ ...READING, answer: await numbers.run(query, fields, Date.now()) }) },
    invoicePrefix: "INV",
    requestDeadlineMs: 1000,
    seller: "Lamps & More\n1 Main St, Springfield",
    steadyNow: () => replica.time,
    admitDraw,
  });
  const start = async (service: ServiceName): Promise<RestApp> => {
    const app = await buildServiceApp({
      service,
      orders: backend,
      directory: service === "order-service" ? directory : undefined,
      callers: new ClusterCallers(new ApiKeys({ clients: [], admins: [] })),
      limit: undefined,
      version: "1.2.3",
      logger: {
        error: (...parts: unknown[]) => t.fail(String(parts.map((part) => JSON.stringify(part)))),
        info: () => undefined,
      },
      crash: (violation) => t.fail(violation.message),
      ...options,
    });
    t.teardown(recordResponses(app, options.tokens === undefined ? service : `${service} with tokens`));
    t.teardown(() => app.close());
    return app;
  };
  const apps = {
    users: await start("user-service"),
    orders: await start("order-service"),
    audits: await start("audit-log-service"),
  };
  const audits = callsOf(apps.audits);
  return { replica, numbers, backend, apps, audits, users: callsOf(apps.users), orders: callsOf(apps.orders) };
}

export function callsOf(app: RestApp): Call {
  return async (method, url, body, headers = {}) => {
    const payload = typeof body === "object" ? JSON.stringify(body) : body;
    const response = await app.inject({
      method,
      url,
      headers: { ...(payload === undefined ? {} : { "content-type": "application/json" }), ...headers },
      ...(payload === undefined ? {} : { payload }),
    });
    const isJson = String(response.headers["content-type"]).includes("json");
    const { statusCode: status, body: text } = response;
    return { status, headers: response.headers, text, body: isJson ? response.json() : {} };
  };
}

/** Creates products with these numbers of pieces. */
export async function stockUp({ replica }: Services, products: Readonly<Record<string, number>>): Promise<void> {
  const created = Object.entries(products).map(([productId, available]) => {
    return { productId, name: productId, available, price: 1, version: 0 };
  });
  await stockOf(replica).change({ author: undefined, body: { $case: "create", value: { products: created } } });
}
