import type { Test } from "tap";
import { MemoryReplica } from "../../../../src/raft/offline/memory-replica.js";
import type { Replica } from "../../../../src/raft/replica/replica.js";
import type { ProposedCommand, Waiter } from "../../../../src/raft/replica/requests/proposals.js";
import { NEWEST_LEVEL, OLDEST_LIVE_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import type { SequenceMachine } from "../../../../src/sequence/machine/sequence-machine.js";
import type { RestApp } from "../../../../src/server/api/rest/types.js";
import type { AdmitDraw } from "../../../../src/server/node/replica-calls.js";
import type { mountMachines } from "../../../../src/server/recovery/state-machines.js";
import { StockAccess } from "../../../../src/shop/api/inventory/access.js";
import { buildStockApp, type StockServerOptions } from "../../../../src/shop/api/inventory/app.js";
import { StockBackend } from "../../../../src/shop/backend/stock-backend.js";
import type { InventoryMachine } from "../../../../src/shop/domain/inventory/machine/inventory-machine.js";
import { InventoryQueries } from "../../../../src/shop/domain/inventory/machine/queries.js";
import type { OrdersMachine } from "../../../../src/shop/domain/orders/machine/orders-machine.js";
import { OrdersQueries } from "../../../../src/shop/domain/orders/machine/queries.js";
import { recordResponses } from "../../../server/api/harness/documented-responses.js";
import { replicaWithOldLevels } from "../../../support/old-levels.js";

export type AppliedState = Pick<
  MemoryReplica<ReturnType<typeof mountMachines>>,
  "state" | "machines" | "appliedIndex" | "level" | "apply"
>;

/** A fake replica that applies each command to the real state machines at once, without Raft. */
export class LoneReplica {
  /** If set, the next command fails with this instead of being applied. */
  failure: Parameters<Waiter["fail"]> | undefined;
  /** The time of the next entries. */
  time = Date.UTC(2026, 10, 20, 8);
  readonly state: StateStore;
  readonly inventory: InventoryMachine;
  readonly sequence: SequenceMachine;
  readonly orders: OrdersMachine;
  readonly queries: InventoryQueries;
  readonly orderQueries: OrdersQueries;
  readonly #memory: AppliedState;

  /** @param existing a state to continue with, which has its own level */
  constructor(level: number, existing?: AppliedState) {
    this.#memory = existing ?? replicaWithOldLevels({ now: () => this.time, level, defer: queueMicrotask });
    const { state, machines } = this.#memory;
    this.state = state;
    this.inventory = machines.inventory;
    this.sequence = machines.sequence;
    this.orders = machines.orders;
    this.orderQueries = new OrdersQueries(state, this.orders, () => Promise.resolve());
    this.queries = new InventoryQueries(state, this.inventory, () => Promise.resolve());
  }

  get appliedIndex(): number {
    return this.#memory.appliedIndex;
  }

  /** Never too low to serve, so that a test can write data under an old level's rules before it calls `upgrade`. */
  get level(): number {
    return Math.max(this.#memory.level, OLDEST_LIVE_LEVEL);
  }

  upgrade(): void {
    if (!(this.#memory instanceof MemoryReplica)) throw new Error("an existing state raises its own level");
    this.#memory.raiseLevel(NEWEST_LEVEL);
  }

  read(_deadlineMs: number, waiter: { ready(): void }): void {
    waiter.ready();
  }

  propose(command: ProposedCommand, _deadlineMs: number, waiter: Waiter): void {
    const { failure } = this;
    this.failure = undefined;
    if (failure === undefined) waiter.resolve(this.#memory.apply(command));
    else waiter.fail(...failure);
  }
}

/** Builds the stock backend of a `LoneReplica`. @param replica a wrapper that intercepts calls to the node */
export function stockOf(node: LoneReplica, replica: Pick<Replica, "propose" | "read" | "level"> = node): StockBackend {
  const { inventory: machine, queries, orderQueries: orders } = node;
  return new StockBackend({
    replica,
    machine,
    queries,
    orders,
    requestDeadlineMs: 1000,
    admitDraw,
    steadyNow: () => node.time,
  });
}

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly text: string;
  readonly body: Readonly<Record<string, unknown>>;
}

export interface StockServer {
  readonly app: RestApp;
  readonly replica: LoneReplica;
  /** @param body an object to send as JSON, or a string to send unchanged */
  call(method: "GET" | "POST" | "PUT" | "DELETE", url: string, body?: object | string, key?: string): Promise<Answer>;
}

/** Starts the inventory server over the real state machines, until the test ends. */
export async function startStockServer(
  t: Test,
  {
    level = NEWEST_LEVEL,
    replica = new LoneReplica(level),
    ...options
  }: Partial<StockServerOptions> & { readonly level?: number; readonly replica?: LoneReplica } = {},
): Promise<StockServer> {
  const app = await buildStockApp({
    stock: stockOf(replica),
    access: new StockAccess({ clients: ["demo", "central-api-key"], admins: ["admin-demo"] }),
    limit: undefined,
    keyRetentionMs: 120_000,
    version: "1.2.3",
    logger: { error: (...parts: unknown[]) => t.fail(String(parts)), info: () => undefined },
    crash: (violation) => t.fail(violation.message),
    ...options,
  });
  t.teardown(recordResponses(app, "stock"));
  t.teardown(() => app.close());
  return {
    app,
    replica,
    call: async (method, url, body, key = url.startsWith("/v1/admin") ? "admin-demo" : "demo") => {
      const payload = typeof body === "object" ? JSON.stringify(body) : body;
      const response = await app.inject({
        method,
        url,
        headers: { ...(key === "" ? {} : { "x-api-key": key }), "content-type": "application/json" },
        ...(payload === undefined ? {} : { payload }),
      });
      const text = response.body;
      const isJson = String(response.headers["content-type"]).includes("json") && text !== "";
      return { status: response.statusCode, headers: response.headers, text, body: isJson ? response.json() : {} };
    },
  };
}

export async function create(edge: StockServer, ...products: readonly (readonly [string, number])[]): Promise<void> {
  const body = {
    products: products.map(([productId, available]) => ({ productId, name: productId, available, price: 1.5 })),
  };
  await edge.call("POST", "/v1/admin/products/create", body);
}

/** Stands in for a node that is seeded and not paused. */
export const admitDraw: AdmitDraw = (_draw, deadlineMs, propose) => propose(deadlineMs);
