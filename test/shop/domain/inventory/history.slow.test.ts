import { deepEqual, equal } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import type { StockCommand } from "../../../../src/shop/domain/inventory/command.js";
import { MemoryInventory } from "./memory-inventory.js";

const PRODUCTS = ["A", "B"] as const;
const STORES = ["s1", "s2"] as const;
const EVERYTHING = { productId: undefined, before: Number.MAX_SAFE_INTEGER, from: 0, to: Number.MAX_SAFE_INTEGER };

const LAMP = { productId: "A", name: "Lamp", available: 5, price: 1, version: 0 };

const productId = fc.constantFrom(...PRODUCTS);
const pieces = fc.integer({ min: 1, max: 6 });
/** Where units are: in a store's share, or in the central stock (""). */
const place = fc.constantFrom("", ...STORES);
const step = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("delivery"), productId, pieces }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("sale"), productId, pieces }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("return"), productId, pieces }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("order"), productId, pieces }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("count"), productId, pieces }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("transfer"), productId, pieces, from: place, to: place }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("sold offline"), productId, pieces, from: place }) },
  // A retry, as after a lost response.
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("retry"), ago: fc.integer({ min: 1, max: 5 }) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("flush") }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("kill") }) },
);
type Step = typeof step extends fc.Arbitrary<infer One> ? One : never;

interface Request {
  readonly command: StockCommand;
  readonly isOrder: boolean;
  /** The model's prediction: each [place, product, change] that the request causes, given the current stock `at`. */
  readonly moves: (at: (place: string, productId: string) => number) => readonly (readonly [string, string, number])[];
}

function change(key: string, productId: string, more: object): StockCommand["body"] {
  const plain = { productId, delta: 0, version: 0, anyVersion: true, idempotencyKey: `${key} ${productId}` };
  return { $case: "update", value: { changes: [{ ...plain, ...more }], keyRetentionMs: 1000 } };
}

function openStores(inventory: MemoryInventory): void {
  for (const storeId of STORES) {
    inventory.run({ author: undefined, body: { $case: "openStore", value: { storeId, journal: "j", closes: false } } });
  }
}

function requestOf(asked: Step, number: number): Request {
  const {
    kind,
    productId = "",
    pieces = 0,
    from = "",
    to = "",
  } = asked as Partial<Record<string, string>> & {
    readonly kind: string;
    readonly pieces?: number;
  };
  const key = `request ${number}`;
  const author = { principal: "ada", storeId: "", requestId: "" };
  const plain = (more: object) => ({ author, reason: kind, body: change(key, productId, more) });
  if (kind === "count") {
    const moves: Request["moves"] = (at) => [["", productId, pieces - at("", productId)]];
    return { command: plain({ counted: pieces }), isOrder: false, moves };
  }
  if (kind === "transfer") {
    const command = plain({ delta: pieces, transfer: { fromStore: from, toStore: to, force: true } });
    const moves = () => [[from, productId, -pieces] as const, [to, productId, pieces] as const];
    return { command, isOrder: false, moves };
  }
  if (kind === "order") {
    const bodies = PRODUCTS.map((id) => change(key, id, { delta: -pieces }));
    const changes = bodies.flatMap((body) => (body.$case === "update" ? body.value.changes : []));
    const body = { $case: "update" as const, value: { changes, keyRetentionMs: 1000, ofOrder: true } };
    const moves = () => PRODUCTS.map((id) => ["", id, -pieces] as const);
    return { command: { author, body }, isOrder: true, moves };
  }
  if (kind === "sold offline") {
    const sale = { number, productId, quantity: pieces, idempotencyKey: key, time: 0 };
    const value = { storeId: from || "s1", journal: "j", sales: [sale], keyRetentionMs: 1000 };
    const moves: Request["moves"] = (at) => {
      const ofShare = Math.min(pieces, at(value.storeId, productId));
      const others = Math.min(pieces - ofShare, at("", productId));
      return [[value.storeId, productId, -ofShare] as const, ["", productId, -others] as const];
    };
    return { command: { author, body: { $case: "settle", value } }, isOrder: false, moves };
  }
  const delta = kind === "sale" ? -pieces : pieces;
  return { command: plain({ delta }), isOrder: false, moves: () => [["", productId, delta]] };
}

t.test("stock equals deliveries plus returns minus sales, adjusted by counts", async (t) => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 60, size: "max" }), async (steps) => {
      let inventory = new MemoryInventory();
      for (const id of PRODUCTS) inventory.create(id, 5);
      openStores(inventory);
      inventory = inventory.restarted();
      const ledger = new Map(PRODUCTS.map((id) => [`/${id}`, 5]));
      const at = (place: string, id: string) => ledger.get(`${place}/${id}`) ?? 0;
      const asked: Request[] = [];
      const done = new Set<Request>();
      let sinceFlush: Request[] = [];
      const run = ({ command, isOrder }: Request) =>
        isOrder ? inventory.order(command, "order 7") : inventory.run(command);
      for (const [number, one] of steps.entries()) {
        if (one.kind === "kill" || one.kind === "flush") {
          inventory = one.kind === "kill" ? inventory.killed() : inventory.restarted();
          // A kill loses everything since the last flush, so apply those requests again, as replaying the log would.
          if (one.kind === "kill") sinceFlush.forEach(run);
          else sinceFlush = [];
          continue;
        }
        const request = "ago" in one ? asked.at(-one.ago) : requestOf(one, number + 1);
        // The orders machine recognises a repeated order, so stock never sees it (test/shop/ledger.test.ts).
        if (request === undefined || (request.isOrder && done.has(request))) continue;
        asked.push(request);
        sinceFlush.push(request);
        const outcomes = run(request);
        if (done.has(request) || outcomes.some(({ refusal }) => refusal !== "")) continue;
        done.add(request);
        for (const [place, id, more] of request.moves(at)) ledger.set(`${place}/${id}`, at(place, id) + more);
      }
      const { changes, next } = await inventory.queries.history({ ...EVERYTHING, limit: 1000 });
      equal(next, undefined);
      for (const id of PRODUCTS) {
        const { available, setAside } = inventory.machine.tables.product(id) ?? {};
        const shares = STORES.map((store) => inventory.machine.tables.share(store, id));
        deepEqual([available, ...shares], [at("", id), ...STORES.map((store) => at(store, id))]);
        const told = changes.filter(({ product }) => product.productId === id).map(({ movement }) => movement);
        const sum = (field: "available" | "setAside") => told.reduce((all, one) => all + (one?.[field] ?? 0), 0);
        deepEqual([sum("available"), sum("setAside")], [available, setAside], "the history adds up to the stock");
      }
    }),
    { numRuns: 150 },
  );
  t.pass("the property holds for 150 random histories");
});

t.test(
  "the stock history shows who changed what and why, newest first, with pagination and product and time filters",
  async (t) => {
    const inventory = new MemoryInventory();
    inventory.create("A", 5);
    inventory.create("B", 5);
    const begin = inventory.time;
    for (let number = 1; number <= 5; number++) {
      inventory.time += 1000;
      const author = { principal: "till", storeId: "s1", requestId: "" };
      const told = { author, reference: `order ${number}`, reason: "sold", generatedBy: "Ada" };
      inventory.run({ ...told, body: change(`k${number}`, number === 3 ? "B" : "A", { delta: -1 }) });
    }
    const pageOf = async (filter: object) => {
      const { changes, next } = await inventory.queries.history({ ...EVERYTHING, limit: 2, ...filter });
      return { orders: changes.map(({ movement }) => movement?.reference), next, changes };
    };
    const first = await pageOf({ productId: "A" });
    t.strictSame([first.orders, first.next], [["order 5", "order 4"], 5]);
    t.match(first.changes[0]?.movement, {
      kind: "changed",
      available: -1,
      principal: "till",
      storeId: "s1",
      reason: "sold",
      generatedBy: "Ada",
    });
    t.strictSame((await pageOf({ productId: "A", before: first.next })).orders, ["order 2", "order 1"]);
    t.match(await pageOf({ before: 1 }), { orders: [""], next: undefined });
    t.match(await pageOf({ from: begin + 2000, to: begin + 4000 }), {
      orders: ["order 3", "order 2"],
      next: undefined,
    });
  },
);

t.test("one event is emitted when a product drops to its reorder level", async (t) => {
  const inventory = new MemoryInventory();
  const lamp = { ...LAMP, reorderLevel: 3 };
  inventory.run({ author: undefined, body: { $case: "create", value: { products: [lamp] } } });
  const deltas = [-1, -1, -1, 4, -4];
  for (const [place, delta] of deltas.entries())
    inventory.run({ author: undefined, body: change(`${place}`, "A", { delta }) });
  const { events } = await inventory.queries.events({ offset: 1, limit: 100 });
  const told = events.filter(({ kind }) => kind === "reorder_level_reached").map(({ product }) => product.available);
  t.strictSame(told, [3, 2]);
  t.match(inventory.restarted().machine.tables.product("A"), { details: { reorderLevel: 3, supplier: "" } });
});

t.test("a transfer is rejected if the total allocated to stores would exceed the maximum safe integer", async (t) => {
  const inventory = new MemoryInventory();
  const most = Number.MAX_SAFE_INTEGER;
  inventory.create("A", most);
  openStores(inventory);
  const move = (delta: number, toStore: string) =>
    inventory.run({ author: undefined, body: change(toStore, "A", { delta, transfer: { fromStore: "", toStore } }) });
  t.match(move(most, "s1"), [{ refusal: "" }]);
  inventory.run({ author: undefined, body: change("delivery", "A", { delta: 1 }) });
  t.match(move(1, "s2"), [{ refusal: "invalid_request" }]);
  t.match(inventory.restarted().machine.tables.product("A"), { available: 1, setAside: most });
});

t.test("before feature level 5, a stock change's author and reference aren't stored", async (t) => {
  const inventory = new MemoryInventory(undefined, undefined, 4);
  const told = { author: { principal: "till", storeId: "", requestId: "" }, reference: "order 1" };
  inventory.run({ ...told, body: { $case: "create", value: { products: [LAMP] } } });
  inventory.run({ ...told, body: change("k", "A", { delta: -1 }) });
  t.strictSame((await inventory.queries.events({ offset: 1, limit: 1 })).events[0]?.movement, undefined);
  const page = { offset: 1, limit: 5 };
  t.match(await inventory.queries.changesOf("A", page), { changes: [{ offset: 1 }] }, "its feed needs no index");
  t.match(await inventory.queries.changesOf("B", page), { changes: [] });
  // These rows index each product's history, and are only written from level 5 on.
  t.strictSame(
    inventory.rows().filter((key) => key.startsWith("m2/h/")),
    [],
  );
});
