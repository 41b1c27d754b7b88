import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import type { Allotment, Outcome, Sale, Settle } from "../../../../src/generated/folio/inventory/v1/inventory.js";
import type { StockCommand } from "../../../../src/shop/domain/inventory/command.js";
import { MemoryInventory } from "./memory-inventory.js";

// The model and the real machine describe each outcome as a text: "5 2" is success with 5 units left at version 2, and
// anything that doesn't start with a digit is a refusal.

const RETENTION_MS = 1000;
const TWO_MINUTES_MS = 120_000;
const DAY_MS = 24 * 3_600_000;

interface NaiveProduct {
  name: string;
  available: number;
  price: number;
  version: number;
  setAside: number;
}

interface NaiveKey {
  /** The outcome that a retry gets, as a text. */
  readonly told: string;
  readonly until: number;
  /** The request's store, product and quantity. */
  readonly request: string;
  readonly version: number;
  readonly since: number;
}

/** A naive model of stock: a map, a list of events, and keys that are never deleted. */
class Model {
  readonly products = new Map<string, NaiveProduct>();
  readonly events: string[] = [];
  readonly offlineSales: { pieces: number; time: number; missing: number }[] = [];
  readonly shares = new Map<string, number>();
  readonly #settled = new Map<string, number>();
  readonly #keys = new Map<string, NaiveKey>();

  run({ author, body }: StockCommand, now: number): string[] {
    switch (body.$case) {
      case "update":
        return body.value.changes.map((change, place, all) => {
          const { productId: id, idempotencyKey: key } = change;
          const isTwice = all.slice(0, place).some((other) => other.productId !== "" && other.idempotencyKey === key);
          if (id !== "" && key !== "" && isTwice) return "invalid_idempotency_key";
          return this.#update(change, author?.storeId ?? "", now);
        });
      case "create":
        return body.value.products.map(({ productId, name, available, price }) => {
          if (productId === "" || name === "" || available < 0 || price < 0) return "validation_error";
          if (this.products.has(productId)) return "validation_error";
          return this.#put("product_created", productId, { name, available, price, version: 1, setAside: 0 });
        });
      case "set":
        return body.value.products.map(({ productId, name, available, price, version }) => {
          const old = this.products.get(productId);
          if (old === undefined) return "not_found";
          if ((available ?? 0) < 0 || (price ?? 0) < 0) return "validation_error";
          if (version !== undefined && version !== old.version) return conflict(old);
          return this.#put("product_updated", productId, {
            ...old,
            name: name ?? old.name,
            available: available ?? old.available,
            price: price ?? old.price,
            version: old.version + 1,
          });
        });
      case "delete":
        return body.value.productIds.map((productId) => {
          const old = this.products.get(productId);
          if (old === undefined) return "not_found";
          if (old.setAside > 0) return "validation_error";
          const told = this.#put("product_deleted", productId, { ...old, version: old.version + 1 });
          this.products.delete(productId);
          return told;
        });
      case "allot":
        return body.value.allotments.map((allotment) => this.#allot(allotment));
      case "settle":
        return body.value.sales.map((sale) => this.#settle(body.value, sale, now));
      case "openStore":
        throw new Error("see the store's tests");
    }
  }

  #allot({ storeId, productId, quantity, force }: Allotment): string {
    if (quantity < 0) return "validation_error";
    const old = this.products.get(productId);
    if (old === undefined) return "not_found";
    const place = `${storeId}/${productId}`;
    const more = quantity - (this.shares.get(place) ?? 0);
    if (more === 0) return `${old.available} ${old.version}`;
    if (more < 0 && !force) return "share_in_use";
    if (old.available < more) return "insufficient_inventory";
    this.shares.set(place, quantity);
    const { available, setAside, version } = old;
    const changed = { ...old, available: available - more, setAside: setAside + more, version: version + 1 };
    return this.#put("product_updated", productId, changed);
  }

  #settle(
    { storeId, journal }: Settle,
    { number, productId, quantity, time, idempotencyKey: key, version: saleVersion = 0 }: Sale,
    now: number,
  ): string {
    const settled = this.#settled.get(journal) ?? 0;
    if (number <= settled) return "0 0";
    this.#settled.set(journal, number);
    const kept = this.#keys.get(key);
    const request = `${storeId} ${productId} ${-quantity}`;
    const isKept = kept !== undefined && kept.until > now && kept.request === request;
    if (isKept && /^\d/.test(kept.told)) return kept.told;
    const exists = this.products.has(productId);
    const old = this.products.get(productId) ?? { name: "", available: 0, price: 0, version: 0, setAside: 0 };
    const place = `${storeId}/${productId}`;
    const share = this.shares.get(place) ?? 0;
    const ofShare = Math.min(share, quantity);
    const available = Math.max(0, old.available - quantity + ofShare);
    this.shares.set(place, share - ofShare);
    const changed = { ...old, available, setAside: old.setAside - ofShare, version: old.version + 1 };
    const told = this.#put(exists ? "product_updated" : "product_deleted", productId, changed);
    if (!exists) this.products.delete(productId);
    this.offlineSales.push({ pieces: quantity, time, missing: Math.max(0, quantity - share - old.available) });
    this.#keys.set(key, { told, until: now + DAY_MS, request, version: saleVersion, since: time });
    return told;
  }

  #update(
    change: {
      readonly productId: string;
      readonly delta: number;
      readonly version: number;
      readonly idempotencyKey: string;
    },
    storeId: string,
    now: number,
  ): string {
    const { productId, delta, version, idempotencyKey: key } = change;
    const request = `${storeId} ${productId} ${delta}`;
    if (productId === "") return "missing_product_id";
    if (key === "") return "invalid_request";
    const kept = this.#keys.get(key);
    if (kept !== undefined && kept.until > now) {
      // A retry may carry another product version, but only within two minutes of the first attempt.
      const isSame = kept.request === request && (kept.version === version || now < kept.since + TWO_MINUTES_MS);
      return isSame ? kept.told : "invalid_idempotency_key";
    }
    const old = this.products.get(productId);
    let told: string;
    if (old === undefined) told = "product_not_found";
    else if (old.version !== version) told = conflict(old);
    else if (old.available + delta < 0) told = "insufficient_inventory";
    else
      told = this.#put("product_updated", productId, {
        ...old,
        available: old.available + delta,
        version: version + 1,
      });
    const until = now + (/^\d/.test(told) ? DAY_MS : RETENTION_MS);
    this.#keys.set(key, { told, until, request, version, since: now });
    return told;
  }

  #put(kind: string, productId: string, product: NaiveProduct): string {
    this.products.set(productId, product);
    this.events.push(`${kind} ${productId} ${JSON.stringify(product)}`);
    return `${product.available} ${product.version}`;
  }
}

function conflict({ available, version }: NaiveProduct): string {
  return `version_conflict ${available} ${version}`;
}

function told({ refusal, quantity, version }: Outcome): string {
  if (refusal === "") return `${quantity} ${version}`;
  return refusal === "version_conflict" ? `${refusal} ${quantity} ${version}` : refusal;
}

const productId = fc.constantFrom("", "A", "B", "C", "ä b/c", "D");
const whole = fc.integer({ min: -2, max: 12 });
const change = fc.record({
  productId,
  delta: fc.integer({ min: -6, max: 4 }),
  version: fc.integer({ min: 0, max: 5 }),
  idempotencyKey: fc.oneof(
    { weight: 5, arbitrary: fc.uuid() },
    { weight: 2, arbitrary: fc.constantFrom("", "k", "l") },
  ),
});
const created = fc.record({
  productId,
  name: fc.constantFrom("", "N"),
  available: whole,
  price: whole,
  version: fc.constant(0),
});
const optional = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });
const set = fc.record({
  productId,
  name: optional(fc.constant("M")),
  available: optional(whole),
  price: optional(whole),
  version: optional(fc.integer({ min: 1, max: 4 })),
});
const storeId = fc.constantFrom("s1", "s2");
const allotment = fc.record({
  storeId,
  productId: fc.constantFrom("A", "B", "C"),
  quantity: whole,
  force: fc.boolean(),
});
const sale = fc.record({
  number: fc.integer({ min: 1, max: 6 }),
  productId: fc.constantFrom("A", "B", "D"),
  quantity: fc.integer({ min: 1, max: 6 }),
  idempotencyKey: fc.oneof({ weight: 5, arbitrary: fc.uuid() }, { weight: 2, arbitrary: fc.constantFrom("k", "l") }),
  time: fc.constantFrom(0, 1, 2),
  version: fc.integer({ min: 0, max: 5 }),
});
const some = <Value>(value: fc.Arbitrary<Value>) => fc.array(value, { minLength: 1, maxLength: 4 });

const body: fc.Arbitrary<StockCommand["body"]> = fc.oneof(
  {
    weight: 8,
    arbitrary: some(change).map((changes) => ({
      $case: "update" as const,
      value: { changes, keyRetentionMs: RETENTION_MS },
    })),
  },
  { weight: 3, arbitrary: some(created).map((products) => ({ $case: "create" as const, value: { products } })) },
  { weight: 2, arbitrary: some(set).map((products) => ({ $case: "set" as const, value: { products } })) },
  { weight: 3, arbitrary: some(allotment).map((allotments) => ({ $case: "allot" as const, value: { allotments } })) },
  {
    weight: 3,
    arbitrary: fc
      .record({ storeId, journal: fc.constantFrom("i", "j"), sales: some(sale) })
      .map((settlement) => ({ $case: "settle" as const, value: { ...settlement, keyRetentionMs: DAY_MS } })),
  },
  { weight: 1, arbitrary: some(productId).map((productIds) => ({ $case: "delete" as const, value: { productIds } })) },
);

t.test("stock, versions, idempotency keys and events match a naive model for any sequence of requests", async (t) => {
  const waitMs = fc.constantFrom(0, 0, 10, 400, 1100, TWO_MINUTES_MS, DAY_MS);
  const step = fc.record({ storeId, body, waitMs, restarts: fc.boolean() });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 40, size: "max" }), async (steps) => {
      const model = new Model();
      let inventory = new MemoryInventory();
      for (const { storeId, body, waitMs, restarts } of steps) {
        inventory.time += waitMs;
        const command: StockCommand = { author: { principal: "", storeId, requestId: "" }, body };
        deepEqual(inventory.run(command).map(told), model.run(command, inventory.time));
        if (restarts) inventory = inventory.restarted();
      }
      const { products, total } = await inventory.queries.products({ offset: 0, limit: 100 });
      deepEqual(
        products.map(({ productId: id, lastUpdated: _time, ...product }) => [id, product]),
        [...model.products].sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b))),
      );
      deepEqual(total, model.products.size);
      const { events, end } = await inventory.queries.events({ offset: 0, limit: 1000 });
      const texts = events.map(({ kind, product: { productId: id, lastUpdated: _time, ...product } }) => {
        return `${kind} ${id} ${JSON.stringify(product)}`;
      });
      deepEqual(texts, model.events);
      deepEqual(
        events.flatMap(({ movement }) => movement?.sold ?? []),
        model.offlineSales,
      );
      for (const [id, { setAside }] of model.products) {
        const [one, two] = [model.shares.get(`s1/${id}`) ?? 0, model.shares.get(`s2/${id}`) ?? 0];
        deepEqual(
          ["s1", "s2"].map((store) => inventory.machine.tables.share(store, id)),
          [one, two],
        );
        deepEqual(one + two, setAside, "setAside is the sum of the stores' shares");
      }
      deepEqual(end, model.events.length);
    }),
    { numRuns: 200 },
  );
  t.pass("the property holds for 200 random histories");
});

t.test("expired idempotency keys are deleted, so their rows don't accumulate", async (t) => {
  const inventory = new MemoryInventory();
  inventory.create("A", 1000);
  for (let version = 1; version <= 60; version++) {
    inventory.update({ productId: "A", delta: -1, version, idempotencyKey: `key ${version}` });
    inventory.time += DAY_MS / 10;
  }
  // Each stored key has two rows, under these prefixes. About ten keys are younger than a day.
  const rows = inventory.rows().filter((key) => key.startsWith("m2/k/") || key.startsWith("m2/o/"));
  t.ok(rows.length <= 2 * 12, `${rows.length} rows`);
});

t.test("syncing an offline sale that exceeds the stock deducts what is left and reports the shortfall", async (t) => {
  const inventory = new MemoryInventory();
  inventory.create("A", 6);
  const allot = (quantity: number) => {
    const allotments = [{ storeId: "s1", productId: "A", quantity, force: true }];
    return inventory.run({ author: undefined, body: { $case: "allot", value: { allotments } } });
  };
  allot(5);
  allot(2);
  inventory.update({ productId: "A", delta: -3, version: 3, idempotencyKey: "elsewhere" });
  const sales = [{ number: 1, productId: "A", quantity: 5, idempotencyKey: "k", time: 0 }];
  const value = { storeId: "s1", journal: "j", sales, keyRetentionMs: RETENTION_MS };
  const [outcome] = inventory.run({ author: undefined, body: { $case: "settle", value } });
  t.match(outcome, { refusal: "", quantity: 0, version: 5, detail: /^2 of the 5 / });
  t.match(inventory.machine.tables.product("A"), { available: 0, setAside: 0 });
  t.equal(inventory.machine.tables.share("s1", "A"), 0);
  const again = inventory.update({ productId: "A", delta: -5, version: 4, idempotencyKey: "k" }, { storeId: "s1" });
  t.match(again, { refusal: "", version: 5 }, "a retry of the synced sale isn't applied again");
});

t.test("stock allocations and versions never exceed the maximum safe integer", async (t) => {
  const most = Number.MAX_SAFE_INTEGER;
  let inventory = new MemoryInventory();
  inventory.create("A", most);
  inventory.create("B", most);
  const allotments = ["A", "B"].map((productId) => ({ storeId: "s1", productId, quantity: most, force: false }));
  const allot = { author: undefined, body: { $case: "allot" as const, value: { allotments } } };
  t.strictSame(
    inventory.run(allot).map(({ refusal }) => refusal),
    ["", "validation_error"],
  );
  const products = [{ productId: "A", name: undefined, available: 1, price: undefined }];
  inventory.run({ author: undefined, body: { $case: "set", value: { products } } });
  const other = [{ storeId: "s2", productId: "A", quantity: 1, force: false }];
  t.match(inventory.run({ author: undefined, body: { $case: "allot", value: { allotments: other } } }), [
    { refusal: "validation_error" },
  ]);
  const created = [most, 2 ** 52 + 1, 2 ** 52].map((version) => ({
    productId: `C${version}`,
    name: "C",
    available: 1,
    price: 1,
    version,
  }));
  t.strictSame(
    inventory.run({ author: undefined, body: { $case: "create", value: { products: created } } }).map(told),
    ["validation_error", "validation_error", `1 ${2 ** 52}`],
  );
  inventory = inventory.restarted();
  t.equal(inventory.machine.tables.store("s1").setAside, most);
  t.equal(inventory.machine.tables.product("A")?.setAside, most);
});
