import { deepStrictEqual as deepEqual, fail, ok } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { EMPTY_SCOPE } from "../../../../src/sequence/definition/template/template.js";
import { creditedPieces } from "../../../../src/shop/domain/orders/money.js";
import type { Order } from "../../../../src/shop/domain/orders/state.js";
import { type Services, startServices, stockUp } from "./services.js";

const DELIVERED = 20;
const PRODUCTS = ["LAMP", "TEAPOT"] as const;
const AUTHOR = { principal: "", requestId: "r" };

const pieces = fc.integer({ min: 1, max: 3 });
const lines = fc.array(fc.record({ product_id: fc.constantFrom(...PRODUCTS), quantity: pieces }), {
  minLength: 1,
  maxLength: 2,
});
const id = fc.integer({ min: 1, max: 3 });
const key = fc.integer({ min: 1, max: 5 });
const credited = fc.option(fc.record({ line: fc.integer({ min: 1, max: 2 }), quantity: pieces }), { nil: undefined });
const status = fc.constantFrom("pending", "confirmed", "delivered", "cancelled");
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ does: fc.constant("sell" as const), lines, held: fc.boolean(), key }) },
  { weight: 3, arbitrary: fc.record({ does: fc.constant("change" as const), id, status }) },
  {
    weight: 4,
    arbitrary: fc.record({ does: fc.constant("credit" as const), id, credited, restock: fc.boolean(), key }),
  },
  { weight: 1, arbitrary: fc.record({ does: fc.constant("wait" as const) }) },
);
/** The node fails before anything happens, or the answer is lost, and whoever called calls again. */
const called = fc.record({ step, fails: fc.boolean(), repeats: fc.boolean() });
type Step = Parameters<Parameters<typeof step.map>[0]>[0];

async function take({ orders, backend, replica }: Services, asked: Step): Promise<void> {
  if (asked.does === "wait") {
    replica.time += 60_000;
    // As every node does by itself.
    await Promise.allSettled([backend.releaseHeld(AUTHOR), backend.releaseHeld(AUTHOR)]);
    return;
  }
  if (asked.does === "change") {
    await orders("PUT", `/api/v1/orders/${asked.id}`, { status: asked.status });
    return;
  }
  const { key, ...given } = asked;
  const headers = { "idempotency-key": `${asked.does} ${key}` };
  if (given.does === "sell") {
    const cart = { user_id: 1, currency: "EUR", lines: given.lines, ...(given.held ? { hold_seconds: 60 } : {}) };
    await orders("POST", "/api/v1/orders", cart, headers);
    return;
  }
  const { credited: part, restock } = given;
  await orders("POST", `/api/v1/orders/${given.id}/credit-notes`, { ...(part && { lines: [part] }), restock }, headers);
}

/** All that were drawn; of the others it is known why they are void. */
async function numbersInUse({ numbers }: Services): Promise<readonly string[]> {
  const inUse: string[] = [];
  for (let counter = 1; ; counter++) {
    const answer = await numbers.run({ kind: "counter", prefix: "INV", counter, period: "", scope: EMPTY_SCOPE }, 0);
    const [found] = answer.kind === "number" ? answer.numbers : [];
    if (found === undefined) return inUse;
    if (found.state !== "void") inUse.push(found.fullNumber);
    else ok(found.changes.at(-1)?.reason, `${found.fullNumber} is a gap, and nobody says why`);
  }
}

/** What stock must have, by what became of the orders. */
function leftOf(orders: readonly Order[]): ReadonlyMap<string, number> {
  const left = new Map<string, number>(PRODUCTS.map((product) => [product, DELIVERED]));
  const move = (product = "", delta = 0) => left.set(product, (left.get(product) ?? 0) + delta);
  for (const { cart = fail(), status, creditNotes } of orders) {
    const credited = creditedPieces(
      cart,
      creditNotes.flatMap(({ lines: back }) => back),
    );
    ok(
      cart.lines.every(({ quantity }, place) => (credited[place] ?? 0) <= quantity),
      "no more is credited than invoiced",
    );
    for (const { productId, quantity } of status === "cancelled" ? [] : cart.lines) move(productId, -quantity);
    const restocked = creditNotes.flatMap((note) => (note.restocks ? note.lines : []));
    for (const { line, quantity } of restocked) move(cart.lines[line - 1]?.productId, quantity);
  }
  return left;
}

t.test(
  "whatever is repeated or fails, each number is an invoice, a credit note or an explained gap, and no piece is lost",
  async (t) => {
    const run = async (
      steps: readonly { readonly step: Step; readonly fails: boolean; readonly repeats: boolean }[],
    ) => {
      const services = await startServices(t);
      const { replica, users } = services;
      await users("POST", "/api/v1/users", { email: "ada@example.com", name: "Ada", age: 36 });
      await stockUp(services, Object.fromEntries(PRODUCTS.map((product) => [product, DELIVERED])));
      for (const { step: asked, fails, repeats } of steps) {
        if (fails) replica.failure = ["NOT_EXECUTED", "no leader", undefined];
        await take(services, asked);
        replica.failure = undefined;
        if (repeats) await take(services, asked);
      }
      const { tables } = replica.orders;
      const orders = Array.from({ length: tables.orderCount }, (_, place) => tables.order(place + 1) ?? fail());
      const inUse = orders.flatMap(({ invoiceNumber, status, creditNotes }) => [
        ...(invoiceNumber === "" || status === "cancelled" ? [] : [invoiceNumber]),
        ...creditNotes.map(({ number }) => number),
      ]);
      deepEqual(await numbersInUse(services), inUse.sort());
      deepEqual(new Map(PRODUCTS.map((id) => [id, replica.inventory.tables.product(id)?.available])), leftOf(orders));
    };
    await fc.assert(fc.asyncProperty(fc.array(called, { minLength: 10, maxLength: 30 }), run), {
      seed: 33,
      numRuns: 25,
    });
    t.pass("in 25 histories");
  },
);
