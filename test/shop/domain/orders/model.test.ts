import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import { openMemoryStateStore } from "../../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import type { OrdersCommand } from "../../../../src/shop/domain/orders/command.js";
import { encodeCommand, OrdersMachine } from "../../../../src/shop/domain/orders/machine/orders-machine.js";
import { OrdersQueries } from "../../../../src/shop/domain/orders/machine/queries.js";
import { ORDER_STATUSES } from "../../../../src/shop/domain/orders/orders.js";

const ALL = { offset: 0, limit: 1000 };

/** The orders machine on an in-memory disk, with one command per entry. */
class MemoryOrders {
  readonly #disk: MemoryDisk;
  readonly #state: StateStore;
  readonly #machine: OrdersMachine;
  readonly queries: OrdersQueries;
  #index = 0;

  constructor(disk = new MemoryDisk()) {
    this.#disk = disk;
    this.#state = openMemoryStateStore({ disk, nodeId: 1, storeId: "0".repeat(32), defer: queueMicrotask });
    this.#machine = new OrdersMachine(this.#state);
    this.queries = new OrdersQueries(this.#state, this.#machine, () => Promise.resolve());
  }

  /** Applies a command, and returns its refusal; "" on success. */
  run(body: OrdersCommand["body"]): string {
    const payload = encodeCommand({ author: undefined, body });
    const index = ++this.#index;
    const context = { index, ordinal: 0, time: index, steadyTime: index, stamp: index, level: NEWEST_LEVEL };
    const judged = this.#machine.prepare(payload, context);
    const { record } = this.#machine.apply(payload, context);
    const { refusal } = this.#machine.outcomeOf(payload, record);
    deepEqual(
      judged.verdict === "refuses",
      refusal !== "",
      "prepare and apply agree on whether the command is rejected",
    );
    return refusal;
  }

  /** Restarts the node after a flush. */
  async restarted(): Promise<MemoryOrders> {
    this.#machine.writeBack();
    await new Promise((resolve) => this.#state.flush(resolve));
    this.#disk.crash("lost");
    const shop = new MemoryOrders(this.#disk);
    shop.#index = this.#index;
    return shop;
  }
}

interface NaiveOrder {
  readonly id: number;
  readonly userId: number;
  readonly productId: string;
  readonly reference: string;
  status: string;
  revision: number;
  deleted: boolean;
}

/** A naive model: lists of all users and orders ever created. */
class Model {
  readonly users: { id: number; email: string; name: string; active: boolean; deleted: boolean }[] = [];
  readonly orders: NaiveOrder[] = [];
  #lastUserId = 0;
  #lastOrderId = 0;

  run({ $case, value }: OrdersCommand["body"]): string {
    const user = this.users.find(({ id, deleted }) => id === Object(value).id && !deleted);
    const order = this.orders.find(({ id, deleted }) => id === Object(value).id && !deleted);
    if ($case === "skipIds") return this.#skip(value);
    if ($case === "createUser") {
      if (this.users.some(({ email }) => email.toLowerCase() === value.email.toLowerCase())) return "conflict";
      this.users.push({
        id: ++this.#lastUserId,
        email: value.email,
        name: value.name,
        active: true,
        deleted: false,
      });
      return "";
    }
    if ($case === "createOrder") return this.#place(value);
    if ($case === "changeUser" || $case === "deleteUser") {
      if (user === undefined) return "not_found";
      if ($case === "deleteUser") user.deleted = true;
      else Object.assign(user, { name: value.name ?? user.name, active: value.active ?? user.active });
      return "";
    }
    if (order === undefined) return "not_found";
    if ($case === "changeOrder" && order.revision !== value.revision) return "changed_meanwhile";
    order.revision++;
    if ($case === "changeOrder") order.status = value.status;
    else order.deleted = true;
    return "";
  }

  #skip({ users, orders }: { readonly users: number; readonly orders: number }) {
    this.#lastUserId = Math.max(this.#lastUserId, users);
    this.#lastOrderId = Math.max(this.#lastOrderId, orders);
    return "";
  }

  #place({
    userId,
    productId,
    reference,
  }: {
    readonly userId: number;
    readonly productId: string;
    readonly reference: string;
  }) {
    const known = this.orders.find((order) => order.reference === reference);
    if (known !== undefined) return known.userId === userId && known.productId === productId ? "" : "conflict";
    const user = this.users.find(({ id, deleted }) => id === userId && !deleted);
    if (user === undefined) return "not_found";
    if (!user.active) return "bad_request";
    const state = { status: "pending", revision: 1, deleted: false };
    this.orders.push({ id: ++this.#lastOrderId, userId, productId, reference, ...state });
    return "";
  }
}

/** An index with an element for each id up to this one would not fit in memory. */
const FAR = 10 ** 12;
const id = fc.oneof({ weight: 5, arbitrary: fc.integer({ min: 1, max: 5 }) }, fc.constantFrom(FAR + 1, FAR + 2));
const skipped = fc.constantFrom(0, 0, 1, 2, 3, FAR);
const productId = fc.constantFrom("A", "B");
const status = fc.constantFrom(...ORDER_STATUSES);
const name = fc.constantFrom("Ada", "Bob");
const maybe = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });
const body: fc.Arbitrary<OrdersCommand["body"]> = fc.oneof(
  fc.record({ users: skipped, orders: skipped }).map((value) => ({ $case: "skipIds" as const, value })),
  fc
    .record({ email: fc.constantFrom("a@x.y", "A@x.y", "b@x.y", "c@x.y", "d@x.y"), name, age: fc.constant(30) })
    .map((value) => ({ $case: "createUser" as const, value })),
  fc
    .record({ id, name: maybe(name), age: fc.constant(undefined), active: maybe(fc.boolean()) })
    .map((value) => ({ $case: "changeUser" as const, value })),
  id.map((own) => ({ $case: "deleteUser" as const, value: { id: own } })),
  fc.record({ userId: id, productId, reference: fc.oneof(fc.uuid(), fc.constantFrom("r", "s")) }).map((value) => ({
    $case: "createOrder" as const,
    value: {
      ...value,
      quantity: 1,
      totalPrice: 1,
      foreignUser: false,
      takesStock: false,
      uncheckedUser: false,
      askedProductId: "",
    },
  })),
  fc
    .record({
      id,
      status,
      revision: fc.integer({ min: 1, max: 3 }),
      movesStock: fc.constant(false),
      userChecked: fc.constant(false),
      productId: fc.constant(""),
    })
    .map((value) => ({ $case: "changeOrder" as const, value })),
  id.map((own) => ({ $case: "deleteOrder" as const, value: { id: own } })),
);

t.test("users, orders and their lists match a naive model for any sequence of requests", async (t) => {
  const step = fc.record({ body, looks: fc.boolean(), restarts: fc.boolean() });
  const filter = fc.record({ userId: maybe(id), productId: maybe(productId), status: maybe(status) });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 40, size: "max" }), filter, async (steps, wanted) => {
      const model = new Model();
      let shop = new MemoryOrders();
      for (const { body, looks, restarts } of steps) {
        deepEqual(shop.run(body), model.run(body));
        // The first query builds the in-memory index. Query at random times, to test its incremental updates too.
        if (looks) await shop.queries.orders({}, ALL);
        if (restarts) shop = await shop.restarted();
      }
      const orders = model.orders.filter(
        (order) =>
          !order.deleted &&
          Object.entries(wanted).every(([field, value]) => value === undefined || Object(order)[field] === value),
      );
      const { productId, ...others } = wanted;
      const listed = await shop.queries.orders({ ...others, productIds: productId && [productId] }, ALL);
      deepEqual(
        [listed.items.map((order) => order.id), listed.total],
        [orders.map((order) => order.id).reverse(), orders.length],
      );
      const users = await shop.queries.users({ search: "ADA", active: true }, ALL);
      const named = model.users.filter((user) => !user.deleted && user.active && user.name === "Ada");
      deepEqual(
        users.items.map((user) => user.id),
        named.map((user) => user.id).reverse(),
      );
    }),
    { numRuns: 200 },
  );
  t.pass("the property holds for 200 random histories");
});

t.test("the first list includes the changes that are applied while it is read", async (t) => {
  const shop = new MemoryOrders();
  const register = (name: string) => shop.run({ $case: "createUser", value: { email: `${name}@x.y`, name, age: 30 } });
  for (const name of ["Ada", "Bob"]) register(name);
  const reading = shop.queries.users({}, ALL);
  shop.run({ $case: "skipIds", value: { users: FAR, orders: 0 } });
  register("Eve");
  shop.run({ $case: "deleteUser", value: { id: 1 } });
  t.match(await reading, { total: 2, items: [{ id: FAR + 1 }, { id: 2 }] });
  t.match(await shop.queries.users({}, { ...ALL, beside: { id: 500, direction: "older" } }), { items: [{ id: 2 }] });
});
