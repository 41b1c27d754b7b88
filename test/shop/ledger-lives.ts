import { deepStrictEqual as deepEqual, equal, ok, rejects } from "node:assert/strict";
import { readFileSync } from "node:fs";
import fc from "fast-check";
import type { Test } from "tap";
import { eachJournalEntry } from "../../src/raft/machine.js";
import { EMPTY_SCOPE } from "../../src/sequence/definition/template/template.js";
import { findCounter, isAbsent } from "../../src/sequence/public/queries.js";
import type { Backend } from "../../src/server/api/backend.js";
import { resolveNumber } from "../../src/server/api/numbers/resolve-number.js";
import type { Question } from "../sequence/questions.js";
import { configure, NOBODY } from "../sequence/world.js";
import { stockOf } from "./api/inventory/stock-edge.js";
import { invoiceTotal, type LedgerOrder } from "./ledger.js";
import { backUp, restore, Trial } from "./ledger-restores.js";

// Runs random shop requests, and compares stock, invoices and numbers with `ShopLedger`, a simple model of the books.

type Shop = Trial["shop"];
interface Step {
  /** The books are checked before such a step, which could otherwise hide a mistake. */
  readonly losesData?: boolean;
  /** Sends the request, and records it in the test's ledger if the shop accepted it. */
  run(trial: Trial): Promise<void>;
}

const AUTHOR = { principal: "", requestId: "r", storeId: "" };
const PRODUCTS = ["LAMP", "TEAPOT"];
const STORES = ["s1", "s2"];
const cents = (amount: number) => Math.round(amount * 100);

/** Returns the response's data, or undefined if the request was refused. */
async function send({ shop }: Trial, request: string, body?: object, key?: string) {
  const [method, path] = request.split(" ") as ["GET" | "POST" | "PUT" | "DELETE", string];
  const call = path.startsWith("/users") ? shop.users : shop.orders;
  const response = await call(method, `/api/v1${path}`, body, key === undefined ? {} : { "idempotency-key": key });
  ok(response.status !== 500, `${request} failed: ${response.text}`);
  return response.status < 300 ? Object(response.body.data) : undefined;
}

async function changeStock({ shop }: Trial, body: object): Promise<boolean> {
  const { status } = await shop.change(body);
  ok(status !== 500, `${JSON.stringify(body)} failed`);
  return status === 200;
}

/** Runs a command that only administrators or stores send. */
async function command({ shop }: Trial, body: Parameters<ReturnType<typeof stockOf>["change"]>[0]["body"]) {
  const outcomes = await stockOf(shop.replica)
    .change({ author: AUTHOR, body })
    .catch((error: { code: string }) => equal(error.code, "NOT_EXECUTED"));
  return outcomes?.[0]?.refusal === "";
}

function step<Fields>(
  name: string,
  fields: { readonly [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> },
  run: (trial: Trial, fields: Fields) => Promise<unknown>,
): fc.Arbitrary<Step> {
  return fc.record<Fields>(fields).map((values) => ({
    run: async (trial) => void (await run(trial, values as Fields)),
    toString: () => `${name} ${JSON.stringify(values)}`,
  }));
}

const maybe = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined, freq: 2 });
const product = fc.constantFrom(...PRODUCTS);
const store = fc.constantFrom(...STORES);
/** Quantities, orders and keys come from small ranges, so that steps often meet the same order or key. */
const few = fc.integer({ min: 1, max: 3 });
const key = fc.integer({ min: 1, max: 9 });
const line = fc.record({
  product,
  quantity: few,
  unitPrice: maybe(fc.constantFrom(3, 333, 1999)),
  discount: fc.constantFrom(0, 1, 2),
  taxPercent: fc.constantFrom(0, 7, 19),
});

/** The id of the nth order, from 1, or an unused id. Ids have gaps after a restore. */
function orderId({ ledger }: Trial, nth: number): number {
  return [...ledger.orders.keys()][nth - 1] ?? 999;
}

const sell = step(
  "sell",
  { lines: fc.array(line, { minLength: 1, maxLength: 3 }), isHeld: fc.boolean(), taxesIncluded: fc.boolean(), key },
  async (trial, { lines, isHeld, taxesIncluded, key }) => {
    const sent = lines.map(({ product, quantity, unitPrice, discount, taxPercent }) => {
      const prices = { unit_price: unitPrice && unitPrice / 100, discount: discount / 100, tax_rate: taxPercent };
      return { product_id: product, quantity, ...prices };
    });
    const cart = { user_id: 1, currency: "EUR", taxes_included: taxesIncluded, lines: sent };
    const placed = await send(trial, "POST /orders", { ...cart, ...(isHeld && { hold_seconds: 60 }) }, `cart ${key}`);
    if (placed === undefined || trial.ledger.orders.has(placed.id)) return;
    const { prices } = trial.ledger;
    const priced = lines.map((one) => ({
      ...one,
      unitPrice: one.unitPrice ?? prices.get(one.product) ?? 0,
      credited: 0,
    }));
    const order = { lines: priced, cart: { taxesIncluded }, status: "pending", isHeld, isDeleted: false };
    trial.ledger.sell(placed.id, { ...order, notes: new Map() });
  },
);

const sellOne = step("sell one product", { product, quantity: few, key }, async (trial, { product, quantity, key }) => {
  const body = { user_id: 1, product_id: product, quantity, total_price: quantity };
  const placed = await send(trial, "POST /orders", body, `one ${key}`);
  if (placed === undefined || trial.ledger.orders.has(placed.id)) return;
  const lines = [{ product, quantity, unitPrice: 100, discount: 0, taxPercent: 0, credited: 0 }];
  const order = { lines, cart: undefined, status: "pending", isHeld: false, isDeleted: false };
  trial.ledger.sell(placed.id, { ...order, notes: new Map() });
});

const status = fc.constantFrom("pending", "confirmed", "shipped", "delivered", "cancelled");
const setStatus = step("set status", { nth: few, status }, async (trial, { nth, status }) => {
  const id = orderId(trial, nth);
  const order = trial.ledger.orders.get(id);
  if ((await send(trial, `PUT /orders/${id}`, { status })) === undefined) return;
  ok(order !== undefined);
  // The shop ignores a late "pending" or "confirmed" for a cart order that has already shipped.
  const isLate = order.cart !== undefined && order.status === "shipped" && ["pending", "confirmed"].includes(status);
  if (!isLate) trial.ledger.setStatus(order, status);
});

const credit = step(
  "credit",
  { nth: few, part: maybe(fc.record({ line: few, quantity: few })), restock: fc.boolean(), key },
  async (trial, { nth, part, restock, key }) => {
    const id = orderId(trial, nth);
    const note = await send(
      trial,
      `POST /orders/${id}/credit-notes`,
      { lines: part && [part], restock },
      `note ${key}`,
    );
    const order = trial.ledger.orders.get(id);
    if (note === undefined || order?.notes.has(key) !== false) return;
    const pieces = trial.ledger.credit(order, part, restock);
    order.notes.set(key, { total: cents(note.total_price), pieces, isVoid: false });
  },
);

const voidNote = step("void a credit note", { choice: fc.nat(20) }, async (trial, { choice }) => {
  const { shop, ledger } = trial;
  const notes = [...ledger.orders].flatMap(([id, order]) =>
    [...order.notes.values()].map((note, index) => ({ order, note, path: `/orders/${id}/credit-notes/${index + 1}` })),
  );
  const chosen = notes[choice % notes.length];
  if (chosen === undefined) return;
  const { order, note, path } = chosen;
  const isPossible = !order.isDeleted && (order.status === "cancelled" || ledger.canTakeBack(note));
  const isReachable = shop.replica.failure === undefined;
  const voided = await send(trial, `POST ${path}/void`, { reason: "a mistake" });
  if (isReachable) equal(voided !== undefined, isPossible, `whether ${path} was voided`);
  if (voided !== undefined) ledger.voidNote(order, note);
});

/** Voids or releases the number of a valid invoice or credit note. An older node releases it without a check. */
const endNumber = step(
  "end a number",
  { nth: few, place: fc.nat(5), how: fc.constantFrom("void", "release", "release on an older node") },
  async (trial, { nth, place, how }) => {
    const id = orderId(trial, nth);
    const { shop, ledger } = trial;
    const order = ledger.orders.get(id);
    const invoice = await send(trial, `GET /orders/${id}/invoice`);
    if (order === undefined || invoice === undefined || order.status === "cancelled") return;
    const index = place % (1 + order.notes.size);
    const document = [order, ...order.notes.values()][index];
    if (document === undefined || document.isVoid || shop.replica.failure !== undefined) return;
    const request = { prefix: "INV", full_number: [invoice, ...invoice.credit_notes][index].number };
    const backend = {
      query: async (...[query, fields]: Question) => ({ answer: await shop.numbers.run(query, fields, 0) }),
    } as unknown as Backend;
    const target = resolveNumber(request, backend, how === "release" ? NOBODY : undefined);
    if (how === "release" && ledger.reuses) return rejects(target, /belongs to a valid invoice or credit note/);
    shop.operate({ kind: how === "void" ? "void" : "release", ...(await target), reason: "by hand" });
    document.isVoid = true;
  },
);

function setGapPolicy({ shop, ledger }: Trial, reuses: boolean): void {
  if (shop.replica.failure !== undefined) return;
  shop.operate(configure("INV", { gapPolicy: reuses ? "reuse" : "keep" }));
  ledger.reuses = reuses;
}

const others = [
  step("set gap policy", { reuses: fc.boolean() }, async (trial, { reuses }) => setGapPolicy(trial, reuses)),
  step("delete order", { nth: few }, async (trial, { nth }) => {
    const id = orderId(trial, nth);
    if (await send(trial, `DELETE /orders/${id}`))
      Object.assign(trial.ledger.orders.get(id) ?? {}, { isDeleted: true });
  }),
  step("wait", {}, async ({ shop, ledger }) => {
    shop.replica.time += 60_000;
    shop.replica.failure = undefined;
    // Every node releases expired holds on its own timer, so simulate two doing it at once.
    await Promise.all([shop.backend.releaseHeld(AUTHOR), shop.backend.releaseHeld(AUTHOR)]);
    for (const order of ledger.orders.values()) if (order.isHeld) ledger.setStatus(order, "cancelled");
  }),
  step("top up", { product, pieces: fc.constantFrom(-30, -2, 5) }, async (trial, { product, pieces }) => {
    if (await changeStock(trial, { product_id: product, pieces })) trial.ledger.add(product, pieces);
  }),
  step(
    "count",
    { product, counted: fc.nat(20), all: maybe(fc.boolean()) },
    async (trial, { product, counted, all }) => {
      const body = { product_id: product, counted, subtract_unshipped: all };
      if (await changeStock(trial, body)) trial.ledger.count(product, counted, all);
    },
  ),
  step(
    "move",
    { product, pieces: few, from: maybe(store), to: store },
    async (trial, { product, pieces, from, to }) => {
      const body = { product_id: product, pieces, from_store: from, to_store: to, force: true };
      if (await changeStock(trial, body)) trial.ledger.move(product, pieces, from ?? "", to);
    },
  ),
  step("allot", { productId: product, storeId: store, quantity: fc.nat(4) }, async (trial, share) => {
    if (!(await command(trial, { $case: "allot", value: { allotments: [{ ...share, force: true }] } }))) return;
    const { productId, storeId, quantity } = share;
    trial.ledger.move(productId, quantity - trial.ledger.at(productId, storeId), "", storeId);
  }),
  step(
    "report an offline sale",
    { product, storeId: store, quantity: few },
    async (trial, { product, storeId, quantity }) => {
      const journal = `journal of ${storeId}`;
      await command(trial, { $case: "openStore", value: { storeId, journal, closes: false } });
      if (trial.ledger.at(product, storeId) < quantity) return;
      const number = trial.shop.replica.appliedIndex;
      const sales = [{ number, productId: product, quantity, idempotencyKey: `sale ${number}`, version: 0, time: 0 }];
      const settle = { $case: "settle" as const, value: { storeId, journal, sales, keyRetentionMs: 1 } };
      if (!(await command(trial, settle))) return;
      trial.ledger.add(product, -quantity, storeId);
      await command(trial, settle);
    },
  ),
  step("set price", { productId: product, price: fc.constantFrom(0.07, 12.5) }, async (trial, change) => {
    if (await command(trial, { $case: "set", value: { products: [change] } })) {
      trial.ledger.prices.set(change.productId, cents(change.price));
    }
  }),
  step("replace product", { product, isBack: fc.boolean() }, async (trial, { product, isBack }) => {
    if (await command(trial, { $case: "delete", value: { productIds: [product] } }))
      trial.ledger.pieces.delete(product);
    if (isBack) await create(trial, product);
  }),
  step("replace customer", { active: fc.boolean() }, async (trial, { active }) => {
    await send(trial, "PUT /users/1", { active });
    await send(trial, "DELETE /users/1");
    await send(trial, "POST /users/1/restore");
    await send(trial, "PUT /users/1", { active: true });
    await send(trial, "POST /users", { email: "eve@example.com", name: "Eve", age: 40 });
  }),
];

async function create(trial: Trial, productId: string): Promise<void> {
  const products = [{ productId, name: productId, available: 10, price: 1, version: 0 }];
  if (!(await command(trial, { $case: "create", value: { products } }))) return;
  trial.ledger.pieces.set(productId, new Map([["", 10]]));
  trial.ledger.prices.set(productId, 100);
}

function checkPieces({ shop, ledger }: Trial): void {
  const { tables } = shop.replica.inventory;
  for (const id of PRODUCTS) {
    const shares = STORES.map((storeId) => ledger.at(id, storeId));
    const { available, setAside } = tables.product(id) ?? {};
    const expected = ledger.pieces.has(id) ? [ledger.at(id), shares.reduce((one, other) => one + other)] : [];
    deepEqual([available, setAside].filter(Number.isInteger), expected, `available and set aside of ${id}`);
    deepEqual(
      STORES.map((storeId) => tables.share(storeId, id)),
      shares,
      `shares of ${id}`,
    );
  }
}

/** Checks an order's invoice and credit notes against the ledger, and returns their numbers, except void ones. */
async function checkMoney(trial: Trial, id: number, order: LedgerOrder): Promise<readonly string[]> {
  const invoice = await send(trial, `GET /orders/${id}/invoice`);
  if (invoice === undefined) {
    ok(order.isHeld || order.status === "cancelled", `order ${id} has no invoice`);
    return [];
  }
  const total = invoiceTotal(order);
  equal(cents(invoice.total_price), total, `the total of order ${id}`);
  equal(invoice.void, order.status === "cancelled" || order.isVoid === true);
  const refunded = [...order.notes.values()].reduce((sum, one) => sum + (one.pieces.length > 0 ? one.total : 0), 0);
  equal(cents(invoice.credited?.total_price ?? 0), refunded);
  ok(refunded <= total, `order ${id} refunds more than it charged`);
  if (order.lines.every(({ credited, quantity }) => credited === quantity)) equal(refunded, total);
  for (const [index, { isVoid, total: issued }] of [...order.notes.values()].entries()) {
    const note = await send(trial, `GET /orders/${id}/credit-notes/${index + 1}`);
    equal(cents(note.total_price), issued, `the amount of ${note.number}`);
    deepEqual([note.void, invoice.credit_notes[index].void], [isVoid, isVoid], `credit note ${note.number}`);
  }
  return [invoice, ...invoice.credit_notes].flatMap((document) => (document.void ? [] : document.number));
}

/** Lists the numbers in use, each once, and counts how often one was reused. A gap must have a reason. */
async function readNumbers({ numbers }: Shop) {
  const inUse: string[] = [];
  let reused = 0;
  for (let counter = 1; ; counter++) {
    const answer = await numbers.run(findCounter, { prefix: "INV", counter, period: "", scope: EMPTY_SCOPE }, 0);
    const draws = isAbsent(answer) ? [] : answer.numbers;
    const found = draws.at(-1);
    if (found === undefined) return { inUse, reused };
    reused += draws.length - 1;
    if (found.state === "issued") inUse.push(found.fullNumber);
    else ok(found.changes.at(-1)?.reason, `${found.fullNumber} is a gap without a reason`);
  }
}

/** Reads a state machine's command types from its .proto file, so that the test fails if it never sends one. */
function commandsOf(machine: string, label: string): readonly string[] {
  const proto = readFileSync(new URL(`../../../proto/folio/${machine}/v1/${machine}.proto`, import.meta.url), "utf8");
  const names = [...(/oneof body \{([^}]*)/.exec(proto)?.[1] ?? "").matchAll(/ (\w+) = \d+;/g)];
  return names.map(([, name = ""]) => `${label} ${name.replace(/_(.)/g, (_, letter) => letter.toUpperCase())}`);
}

async function* journaledCommands({ replica: { state, inventory, orders } }: Shop) {
  for await (const { commands } of eachJournalEntry(state, { first: 0, limit: 1000 }, () => Promise.resolve())) {
    for (const { machine, payload } of commands) {
      for (const one of [inventory, orders]) if (one.id === machine) yield one.describe(payload);
    }
  }
}

/** Plays `count` lives, starting with the one at `from`. Returns the kinds of commands that none of them sent. */
export async function playShopLives(t: Test, from: number, count: number): Promise<string[]> {
  const weighted = (weight: number, arbitrary: fc.Arbitrary<Step>) => ({ weight, arbitrary });
  const anyStep: fc.Arbitrary<Step> = fc.oneof(
    weighted(5, sell),
    sellOne,
    weighted(5, setStatus),
    weighted(7, credit),
    weighted(3, voidNote),
    weighted(6, endNumber),
    ...others,
    weighted(3, backUp),
    restore,
  );
  // Each step runs once, fails without being applied, or runs twice, as when a caller retries after a lost response.
  const steps = fc.array(fc.tuple(anyStep, fc.constantFrom("once", "once", "fails", "twice")), { minLength: 50 });
  const applied = new Set<string | undefined>();
  let reuses = 0;
  let lostIds = 0;
  const audit = async (trial: Trial) => {
    const documents: string[] = [];
    for (const [id, order] of trial.ledger.orders) documents.push(...(await checkMoney(trial, id, order)));
    const { inUse, reused } = await readNumbers(trial.shop);
    // So no two valid documents share a number.
    deepEqual(documents.sort(), inUse);
    reuses += reused;
    await trial.checkIds();
    for await (const name of journaledCommands(trial.shop)) applied.add(name);
  };
  const property = fc.asyncProperty(steps, async (list) => {
    const trial = await Trial.open(t);
    trial.ledger.pieces.set("LAMP", new Map([["", 10]]));
    trial.ledger.prices.set("LAMP", 100);
    await create(trial, "TEAPOT");
    setGapPolicy(trial, true);
    await trial.backUp();
    for (const [next, how] of list) {
      if (next.losesData) await audit(trial);
      const { replica } = trial.shop;
      if (how === "fails") replica.failure = ["NOT_EXECUTED", "no leader", undefined];
      await next.run(trial);
      replica.failure = undefined;
      if (how === "twice") await next.run(trial);
      checkPieces(trial);
    }
    await audit(trial);
    lostIds += trial.lost.size;
  });
  await fc.assert(property, { seed: 33, path: String(from), numRuns: count });
  t.ok(lostIds > 0, `restores lost ${lostIds} users and orders`);
  t.ok(reuses > 0, `they reused ${reuses} numbers`);
  const commands = [...commandsOf("inventory", "stock"), ...commandsOf("orders", "orders")];
  t.strictSame(
    [...applied].filter((name) => !commands.includes(name ?? "")),
    [],
    "every command is in a .proto file",
  );
  return commands.filter((name) => !applied.has(name));
}
