import t from "tap";
import { formatCivilDate } from "../../../../src/sequence/definition/civil-date.js";
import { EMPTY_SCOPE } from "../../../../src/sequence/definition/template/template.js";
import { findNumber, listGaps } from "../../../../src/sequence/public/queries.js";
import { stockPart } from "../../../../src/shop/backend/parts.js";
import { CART, openShop, SINGLE } from "../whole-shop.js";

// `openShop` starts a shop with 10 lamps, and `lamps` returns how many are available. `CART` is an order with line
// items, and `SINGLE` a legacy order without any. `operate` applies a command to the invoice sequence.

const RESET = { kind: "reset", newValue: 0, reason: "test", force: true, scope: EMPTY_SCOPE, period: "" };
const DELETE = { kind: "delete", reason: "test", force: true };
/** Changes the format, so that the same counter gives a different number. */
const NEW_FORMAT = { kind: "configure", change: { template: "{PREFIX}-{SEQ}" }, ifAbsent: false };

t.test("a repeated payment webhook doesn't reopen a cancelled invoice", async (t) => {
  const { place, setStatus, lamps } = await openShop(t);
  await place({ ...CART, hold_seconds: 60 });
  await setStatus(1, "confirmed");
  await setStatus(1, "cancelled");
  for (const status of ["pending", "confirmed", "shipped", "delivered"]) {
    t.match(await setStatus(1, status), { status: 409, body: { error: { message: /place a new order/ } } });
  }
  t.match(await setStatus(1, "cancelled"), { status: 200 });
  t.equal(lamps(), 10);
  await place(SINGLE);
  await setStatus(2, "cancelled");
  t.match(
    (await setStatus(2, "confirmed")).body,
    { data: { invoice_number: "INV000003" } },
    "a cancelled order without lines can be reopened",
  );
});

t.test(
  "cancelling an order after its sequence was reset or deleted succeeds, and doesn't void another order's number",
  async (t) => {
    const { place, setStatus, lamps, operate, audits, numbers } = await openShop(t);
    let id = 0;
    const entries: object[] = [];
    for (const commands of [[DELETE], [RESET], [RESET, NEW_FORMAT]]) {
      for (const isDrawnAgain of [false, true]) {
        await place(SINGLE);
        const cancelled = ++id;
        entries.unshift({ resource_id: `${cancelled}` });
        commands.forEach(operate);
        if (isDrawnAgain) await place({ ...SINGLE, product_id: `other ${++id}` });
        const answer = await setStatus(cancelled, "cancelled");
        // `number_gone` means that the invoice number could not be voided. The audit log says so too, in one entry per
        // cancelled order.
        const history = await audits("GET", "/api/v1/audit-logs?search=gone");
        const found = await numbers.run(listGaps, { prefix: "INV", after: undefined, limit: 9, states: ["void"] }, 0);
        t.match(
          [answer.body.data, lamps(), history.body.data, Object(found).gaps?.length ?? 0],
          [{ cancellation: { number_gone: true } }, 10, entries, 0],
        );
        if (isDrawnAgain || commands[0] !== DELETE) operate(DELETE);
      }
    }
  },
);

t.test("the stock and order histories record why units were returned to stock", async (t) => {
  const { place, setStatus, history, audits, orders, replica, backend } = await openShop(t);
  for (const hold of [60, 60, undefined]) await place({ ...CART, hold_seconds: hold });
  const cancellation = { reason: "wrong colour", number_gone: false };
  t.match((await setStatus(1, "cancelled", "wrong colour")).body, { data: { cancellation } });
  t.match((await audits("GET", "/api/v1/audit-logs?search=colour")).body, {
    data: [{ description: "Order 1 is cancelled: wrong colour" }],
  });
  t.match(
    (await setStatus(1, "cancelled")).body,
    { data: { cancellation } },
    "a retry keeps the original cancellation",
  );
  replica.time += 60_000;
  await backend.releaseHeld({ principal: "", requestId: "r" });
  await orders("POST", "/api/v1/orders/3/credit-notes", { restock: true, reason: "too bright" });
  const reasons = ["too bright", "its hold expired", "wrong colour", /^$/, /^$/, /^$/];
  // Newest first. The three empty reasons belong to the orders' original deductions.
  t.match(await history(), [...reasons.map((reason) => ({ kind: "changed", reason })), { kind: "created" }]);
  t.match((await setStatus(2, "confirmed")).body, { data: { status: "confirmed", cancellation: undefined } });
});

t.test(
  "an order in a hard-closed period can be credited but not cancelled, even if it has no line items",
  async (t) => {
    const { place, setStatus, lamps, operate, numbers, orders, replica } = await openShop(t);
    await place({ ...SINGLE, quantity: 3, total_price: 29.97 });
    const before = lamps();
    const found = await numbers.run(findNumber, { prefix: "INV", fullNumber: "INV000001" }, 0);
    operate({
      kind: "closePeriod",
      period: formatCivilDate(Object(found).numbers[0].date),
      mode: "hard",
      reason: "audited",
    });
    t.match(await setStatus(1, "cancelled"), {
      status: 409,
      body: { error: { message: /INV000001 can't be voided.*credit note/ } },
    });
    t.equal(lamps(), before);

    replica.time += 86_400_000;
    const credit = (body: object) => orders("POST", "/api/v1/orders/1/credit-notes", body);
    t.match(await credit({ lines: [{ line: 1, quantity: 1 }] }), {
      status: 409,
      body: { error: { message: /in full/ } },
    });
    const note = {
      number: "INV000002",
      invoice_number: "INV000001",
      total_price: 29.97,
      lines: [{ quantity: 3, amount: 29.97 }],
    };
    for (const attempt of ["first", "retry"]) {
      t.match(await credit({ restock: true, idempotency_key: "k" }), { status: 201, body: { data: note } }, attempt);
    }
    t.match(await credit({}), { status: 409, body: { error: { message: /fully credited/ } } });
    t.match((await orders("GET", "/api/v1/orders/1")).body, { data: { fully_credited: true } });
    t.equal(lamps(), 10);
  },
);

t.test(
  "a credited order without line items can't also be cancelled, which would restock its units twice",
  async (t) => {
    const { place, setStatus, lamps, orders } = await openShop(t);
    await place(SINGLE);
    await orders("POST", "/api/v1/orders/1/credit-notes", { restock: true });
    t.match(await setStatus(1, "cancelled"), { status: 409, body: { error: { message: /credited in full/ } } });
    t.equal(lamps(), 10);
  },
);

t.test("cancelling voids an invoice from the first releases, whose stock part came before the order's", async (t) => {
  const { replica, place, setStatus, numbers } = await openShop(t, { level: 4 });
  const propose = replica.propose.bind(replica);
  // The first releases didn't tell the stock about the order.
  const change = { productId: "LAMP", delta: -SINGLE.quantity, version: 0, anyVersion: true, idempotencyKey: "k" };
  const body = { $case: "update" as const, value: { changes: [change], keyRetentionMs: 1000 } };
  const stock = stockPart({ author: undefined, body });
  replica.propose = (command, ...rest) =>
    propose({ ...command, joined: [stock, ...(command.joined ?? []).slice(0, 1)] }, ...rest);
  await place(SINGLE);
  replica.propose = propose;
  replica.upgrade();
  await setStatus(1, "cancelled");
  const found = await numbers.run(findNumber, { prefix: "INV", fullNumber: "INV000001" }, 0);
  t.match(found.numbers, [{ state: "void", owner: { name: "shop" } }]);
});
