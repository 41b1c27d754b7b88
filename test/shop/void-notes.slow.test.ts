import t, { type Test } from "tap";
import { formatCivilDate } from "../../src/sequence/definition/civil-date.js";
import { findNumber } from "../../src/sequence/public/queries.js";
import { toNumberRef } from "../../src/sequence/public/requests.js";
import { stockOf } from "./api/inventory/stock-edge.js";
import { stockUp } from "./api/orders/services.js";
import { CART, openShop, SINGLE } from "./api/whole-shop.js";

const ONE_LAMP = { lines: [{ line: 1, quantity: 1 }], restock: true };
const conflict = (message: RegExp) => ({ status: 409, body: { error: { message } } });

/** A shop with ten lamps, and one order that has the first number. */
async function start(t: Test, order: object = CART, settings: Parameters<typeof openShop>[1] = {}) {
  const shop = await openShop(t, settings);
  const { orders, operate, numbers } = shop;
  await shop.place(order);
  const find = async (counter: number) =>
    Object(await numbers.run(findNumber, { prefix: "INV", fullNumber: `INV00000${counter}` }, 0)).numbers[0];
  return {
    ...shop,
    find,
    read: async (path = "") => Object((await orders("GET", `/api/v1/orders/1${path}`)).body.data),
    credit: (body: object = ONE_LAMP) => orders("POST", "/api/v1/orders/1/credit-notes", body),
    voidNote: (note = 1, reason = "a mistake") =>
      orders("POST", `/api/v1/orders/1/credit-notes/${note}/void`, { reason }),
    endNumber: async (counter: number, kind = "void") =>
      operate({ kind, ...toNumberRef(await find(counter)), reservation: "", reason: "by hand" }),
    close: async () =>
      operate({ kind: "closePeriod", period: formatCivilDate((await find(1)).date), mode: "hard", reason: "audited" }),
  };
}

t.test("voiding a credit note voids its number and takes back its stock, once", async (t) => {
  const { credit, voidNote, lamps, find, read, audits, history, setStatus } = await start(t);
  const request = { restock: true, idempotency_key: "k" };
  await credit(request);
  const voided = { body: { data: { number: "INV000002", void: true, total_price: 2 } } };
  t.match([...(await Promise.all([voidNote(), voidNote()])), await voidNote()], [voided, voided, voided]);
  t.match(await credit(request), voided, "a late retry doesn't issue the note again");
  t.equal(lamps(), 8);
  t.match(await find(2), { state: "void" });
  t.match(await read(), { voided_credit_notes: [1], fully_credited: false });
  t.match((await audits("GET", "/api/v1/audit-logs?action=order.void_credit")).body.data, [
    { description: "Order 1 had a credit note voided (INV000002): a mistake" },
  ]);
  t.match(Object(await history())[0], { pieces: -2, reference: "order 1", reason: /INV000002 was voided/ });
  t.match(await voidNote(2), { status: 404, text: /no credit note 2/ });
  t.match(await voidNote(1, " "), { status: 400, text: /reason/ });
  t.strictSame([(await setStatus(1, "cancelled")).status, lamps()], [200, 10]);
});

t.test("issued notes keep their amounts, and a new one gets what the valid ones leave", async (t) => {
  const { credit, voidNote, read } = await start(t, {
    ...CART,
    lines: [{ product_id: "LAMP", quantity: 3, discount: 2 }],
  });
  for (let note = 1; note <= 3; note++) await credit();
  await voidNote(2);
  await credit({});
  t.match(await read("/invoice"), {
    credit_notes: [0.33, 0.34, 0.33, 0.34].map((total, index) => ({ total_price: total, void: index === 1 })),
    credited: { total_price: 1, lines: [{ quantity: 3 }] },
  });
});

t.test("a note isn't voided while its pieces are sold again", async (t) => {
  const { credit, voidNote, place, find, change, lamps } = await start(t);
  await credit();
  await place({ ...SINGLE, quantity: 9 });
  t.match(await voidNote(), conflict(/0 available, 1 requested.*add the missing pieces/));
  t.match(await find(2), { state: "issued" });
  await change({ pieces: 1 });
  t.strictSame([(await voidNote()).status, lamps()], [200, 0]);
});

t.test("an invoice says which pieces each note covers, and whether they were restocked", async (t) => {
  const lines = [
    { product_id: "LAMP", quantity: 2 },
    { product_id: "ADVICE", quantity: 3, unit_price: 1 },
  ];
  const { credit, read } = await start(t, { ...CART, lines });
  await credit({ lines: [{ line: 1, quantity: 1 }], restock: false });
  await credit({ restock: true });
  const lamp = { line: 1, quantity: 1 };
  t.match((await read("/invoice")).credit_notes, [
    { pieces: [{ ...lamp, restocked: false }] },
    {
      pieces: [
        { ...lamp, restocked: true },
        { line: 2, quantity: 3, restocked: false },
      ],
    },
  ]);
});

t.test("pieces that a deleted product never got back aren't taken from its successor", async (t) => {
  const shop = await start(t);
  await stockOf(shop.replica).change({ author: undefined, body: { $case: "delete", value: { productIds: ["LAMP"] } } });
  await shop.credit();
  await stockUp(shop, { LAMP: 5 });
  t.strictSame([(await shop.voidNote()).status, shop.lamps()], [200, 5]);
});

for (const kind of ["void", "release"]) {
  t.test(`in a closed period, a note can only be voided after a ${kind} of its number`, async (t) => {
    const { credit, voidNote, endNumber, close, lamps, setStatus } = await start(t);
    await credit();
    await credit();
    await endNumber(2, kind);
    for (const rejected of [await credit(), await setStatus(1, "cancelled")]) {
      t.match(rejected, conflict(/INV000002 is void.*credit-notes.1.void/));
    }
    await close();
    t.match(await voidNote(2), conflict(/permanently closed.*place a new order/));
    t.strictSame([(await voidNote(1)).status, lamps()], [200, 9]);
  });

  t.test(`after a ${kind} of its invoice number, a delivered order can be cancelled but not credited`, async (t) => {
    const { credit, voidNote, endNumber, close, lamps, setStatus, read } = await start(t);
    const earlier = { ...ONE_LAMP, idempotency_key: "k" };
    await setStatus(1, "delivered");
    await credit(earlier);
    await endNumber(1, kind);
    t.match(await credit(), conflict(/INV000001 is void, so it can't be credited: cancel order 1 instead/));
    t.match(await credit(earlier), { status: 201, body: { data: { number: "INV000002" } } });
    if (kind === "release") await close();
    t.strictSame([(await setStatus(1, "cancelled")).status, lamps()], [200, 10]);
    t.match(await read("/credit-notes/1"), { void: false }, "its number is still valid");
    if (kind === "void") t.strictSame([(await voidNote()).status, lamps()], [200, 10]);
  });
}

t.test("a credited order without lines can't be cancelled, so its void invoice doesn't advise that", async (t) => {
  const { credit, endNumber, setStatus } = await start(t, SINGLE);
  await credit({});
  await endNumber(1);
  t.match(await credit({}), conflict(/order 1 is already fully credited/));
  t.match(await setStatus(1, "cancelled"), conflict(/nothing left to cancel/));
});

t.test("a voided note keeps its invoice when an order without lines is reopened", async (t) => {
  const { credit, voidNote, setStatus, read, lamps } = await start(t, SINGLE);
  await credit();
  await voidNote();
  await setStatus(1, "cancelled");
  await setStatus(1, "pending");
  t.match((await credit()).body.data, { invoice_number: "INV000003" });
  t.match(await read("/credit-notes/1"), { invoice_number: "INV000001", void: true });
  t.equal(lamps(), 10);
});
