import { createHash } from "node:crypto";
import t, { type Test } from "tap";
import { listGaps } from "../../../../src/sequence/public/queries.js";
import { type Services, startServices, stockUp } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const CART = {
  user_id: 1,
  currency: "EUR",
  taxes_included: true,
  lines: [
    { product_id: "LAMP", quantity: 2, unit_price: 39.9, tax_rate: 19 },
    { product_id: "TEAPOT", quantity: 1, unit_price: 24.5, discount: 4.5, tax_rate: 7 },
  ],
};

async function start(t: Test, stock: Readonly<Record<string, number>> = { LAMP: 5, TEAPOT: 2 }) {
  const services = await startServices(t);
  await services.users("POST", "/api/v1/users", USER);
  await stockUp(services, stock);
  return services;
}

/** The available units, as [lamps, teapots]. */
function left({ replica }: Services): readonly (number | undefined)[] {
  return ["LAMP", "TEAPOT"].map((id) => replica.inventory.tables.product(id)?.available);
}

t.test(
  "a cart becomes one order with one invoice number, and deducts stock for all of its line items or none",
  async (t) => {
    const services = await start(t);
    const { orders } = services;
    const placed = await orders("POST", "/api/v1/orders", { ...CART, total_price: 99.8 });
    t.match(placed, {
      status: 201,
      body: {
        data: { id: 1, invoice_number: "INV000001", total_price: 99.8, lines: [{ amount: 79.8 }, { amount: 20 }] },
      },
    });
    t.strictSame(left(services), [3, 1]);
    const tooMany = { ...CART, lines: [CART.lines[0], { product_id: "TEAPOT", quantity: 2 }] };
    t.match(await orders("POST", "/api/v1/orders", tooMany), {
      status: 409,
      body: { error: { message: /^TEAPOT: insufficient inventory: 1 available/ } },
    });
    t.strictSame(left(services), [3, 1]);
    t.match(await orders("PUT", "/api/v1/orders/1", { status: "cancelled" }), { status: 200 });
    t.strictSame(left(services), [5, 2]);
    t.match(await orders("GET", "/api/v1/orders?product_id=TEAPOT"), { body: { meta: { total_count: 1 } } });
  },
);

t.test("line totals are computed and checked against the caller's total", async (t) => {
  const { orders } = await start(t);
  for (const [change, message] of [
    [{ total_price: 99.81 }, "total_price: expected 99.8 (the total of the lines) or no value"],
    [
      { lines: [{ product_id: "LAMP", quantity: 1, unit_price: 39.999 }] },
      /lines\[0\].unit_price: .* 2 decimal places/,
    ],
    [{ currency: "JPY" }, /lines\[0\].unit_price: expected an amount with at most 0 decimal places/],
    [{ lines: [{ product_id: "LAMP", quantity: 1, discount: 2 }] }, /lines\[0\].discount: expected no more/],
    [
      { lines: [{ product_id: "BULB", quantity: 1 }] },
      /lines\[0\].unit_price: expected an amount, because the product BULB is not in the inventory/,
    ],
    [{ lines: [{ product_id: "LAMP", quantity: 1, tax_rate: 8.87512 }] }, /lines\[0\].tax_rate/],
    [
      { lines: [{ product_id: "LAMP", quantity: 1e9, unit_price: 1e9 }] },
      /lines\[0\].quantity: expected a smaller value/,
    ],
    [{ lines: [] }, /^lines: expected a list of 1 to 100 lines/],
    [{ currency: "EURO" }, /^currency: expected an ISO 4217 currency/],
    [{ tax_included: true }, /^tax_included .*taxes_included/],
    [{ discount: 5 }, /^discount is not a field/],
    [{ hold_minutes: 15 }, /^hold_minutes .*hold_seconds/],
    [{ lines: [{ ...CART.lines[0], vat_rate: 7, discount_percent: 5 }] }, /\].vat_rate .*\].discount_percent/],
    [{ quantity: 3 }, "quantity: expected 2 or no value"],
  ] as const) {
    const refused = { status: 400, body: { error: { code: "VALIDATION_ERROR", message } } };
    t.match(await orders("POST", "/api/v1/orders", { ...CART, ...change }), refused, JSON.stringify(change));
  }
  const { lines: _, ...others } = CART;
  t.match((await orders("POST", "/api/v1/orders", others)).body, { error: { message: /^product_id: / } });
  // A line without a price gets the product's price in the inventory.
  const unpriced = { ...CART, lines: [{ product_id: "lamp", quantity: 3, tax_rate: 19 }], taxes_included: false };
  t.match(await orders("POST", "/api/v1/orders", unpriced), {
    body: { data: { invoice_number: "INV000001", total_price: 3.57, lines: [{ product_id: "LAMP", unit_price: 1 }] } },
  });
});

t.test(
  "an invoice doesn't change when its user is renamed or deleted, and HTML in user input is escaped",
  async (t) => {
    const { orders, users } = await start(t);
    await users("PUT", "/api/v1/users/1", { name: "<b>Ada</b>" });
    await orders("POST", "/api/v1/orders", { ...CART, billing_address: "</p><script>1</script>" });
    await orders("POST", "/api/v1/orders", { user_id: 1, product_id: "LAMP", quantity: 1, total_price: 0.01 });
    const first = await orders("GET", "/api/v1/orders/1/invoice");
    t.match(first.body, {
      data: {
        number: "INV000001",
        order_id: 1,
        seller: /^Lamps & More/,
        customer: { name: "<b>Ada</b>" },
        void: false,
        total_price: 99.8,
        taxes: [
          { tax_rate: 7, net: 18.69, tax: 1.31 },
          { tax_rate: 19, net: 67.06, tax: 12.74 },
        ],
      },
    });
    const legacyInvoice = await orders("GET", "/api/v1/orders/2/invoice");
    t.match(legacyInvoice.body, {
      data: { lines: [{ product_id: "LAMP", quantity: 1, amount: 0.01 }], total_price: 0.01 },
    });
    await users("PUT", "/api/v1/users/1", { name: "Eve" });
    await users("DELETE", "/api/v1/users/1");
    await orders("DELETE", "/api/v1/orders/1");
    t.same((await orders("GET", "/api/v1/orders/1/invoice")).body, first.body);
    t.same((await orders("GET", "/api/v1/orders/2/invoice")).body, legacyInvoice.body);
    const page = await orders("GET", "/api/v1/orders/1/invoice", undefined, { accept: "text/html,*/*;q=0.8" });
    t.match(page.headers, {
      "content-type": /^text\/html/,
      "content-security-policy": /^default-src 'none'; style-src 'sha256-/,
    });
    const style = createHash("sha256").update(/<style>(.*)<\/style>/s.exec(page.text)?.[1] ?? "");
    t.match(page.headers["content-security-policy"], `style-src 'sha256-${style.digest("base64")}'`);
    t.match(page.text, "&#60;b&#62;Ada&#60;/b&#62;");
    t.notMatch(page.text, /<b>|<script/);
    t.equal((await orders("GET", "/api/v1/orders/9/invoice")).status, 404);
  },
);

t.test("a delivered order can be credited per line item, but never for more than was invoiced", async (t) => {
  const services = await start(t);
  const { orders } = services;
  await orders("POST", "/api/v1/orders", CART);
  await orders("PUT", "/api/v1/orders/1", { status: "delivered" });
  t.match(await orders("PUT", "/api/v1/orders/1", { status: "cancelled" }), {
    status: 409,
    body: { error: { message: "order 1 was already delivered: issue a credit note for returned items" } },
  });
  const notes = "/api/v1/orders/1/credit-notes";
  const broken = { lines: [{ line: 1, quantity: 1 }], reason: "it arrived broken" };
  const key = { "idempotency-key": "parcel 7" };
  const note = await orders("POST", notes, broken, key);
  t.match(note, {
    status: 201,
    body: { data: { number: "INV000002", invoice_number: "INV000001", total_price: 39.9, lines: [{ quantity: 1 }] } },
  });
  t.same((await orders("POST", notes, broken, key)).body, note.body, "a retry returns the same credit note");
  t.equal((await orders("POST", notes, { ...broken, reason: "another" }, key)).status, 409);
  t.match(await orders("POST", notes, { lines: [{ line: 1, quantity: 2 }] }), {
    status: 409,
    body: { error: { message: "line 1 of order 1 has only 1 units left to credit" } },
  });
  // A line number beyond the maximum length of an array must be rejected like any other.
  const nowhere = await orders("POST", notes, { lines: [{ line: 5_000_000_000, quantity: 1 }] });
  t.match(nowhere.body, { error: { message: "order 1 has no line 5000000000" } });
  t.match((await orders("POST", notes, { lines: [{ line: 3, quantity: 1 }] })).body, {
    error: { message: /no line 3/ },
  });
  t.strictSame(left(services), [3, 1], "damaged goods aren't restocked");
  t.match((await orders("POST", notes, { restock: true })).body, { data: { number: "INV000003", total_price: 59.9 } });
  t.strictSame(left(services), [4, 2]);
  t.match((await orders("POST", notes, {})).body, { error: { message: "order 1 is already fully credited" } });
  t.match((await orders("GET", "/api/v1/orders/1/invoice")).body, {
    data: { total_price: 99.8, credit_notes: [{ id: 1, number: "INV000002", total_price: 39.9 }, { id: 2 }] },
  });
  t.match((await orders("GET", `${notes}/2`)).body, { data: { number: "INV000003" } });
  await orders("POST", "/api/v1/orders", { user_id: 1, product_id: "LAMP", quantity: 1, total_price: 1 });
  t.match((await orders("POST", "/api/v1/orders/2/credit-notes", { lines: [{ line: 1, quantity: 2 }] })).body, {
    error: { message: /without line items.*in full/ },
  });
});

t.test("a credit note request with an unknown field is rejected instead of crediting the whole order", async (t) => {
  const { orders } = await start(t);
  await orders("POST", "/api/v1/orders", CART);
  const line = { line: 1, quantity: 1 };
  for (const [query, body, message] of [
    ["", { amount: 5 }, /^amount/],
    ["", { percent: 10 }, /^percent/],
    ["", { items: [line] }, /^items/],
    ["", { line: [line] }, /^line.* lines/],
    ["", { lines: [{ ...line, amount: 5 }] }, /^lines.0.+amount/],
    ["?amount=5", {}, /^amount/],
  ] as const) {
    const answer = await orders("POST", `/api/v1/orders/1/credit-notes${query}`, body);
    t.match(answer, { status: 400, body: { error: { message } } }, JSON.stringify(body));
  }
  t.strictSame(Object((await orders("GET", "/api/v1/orders/1/invoice")).body.data).credit_notes, []);
});

t.test(
  "an unpaid order holds its stock temporarily, and leaves no gap in the invoice numbers if it expires",
  async (t) => {
    const services = await start(t);
    const { orders, replica, backend, numbers } = services;
    const author = { principal: "", requestId: "r" };
    const key = { "idempotency-key": "cart" };
    const held = await orders("POST", "/api/v1/orders", { ...CART, hold_seconds: 900 }, key);
    t.match(held.body, { data: { invoice_number: "", status: "pending", held_until: "2026-11-20T08:15:00.000Z" } });
    t.same((await orders("POST", "/api/v1/orders", { ...CART, hold_seconds: 900 }, key)).body, held.body);
    await orders("POST", "/api/v1/orders", { ...CART, lines: [CART.lines[0]], hold_seconds: 900 });
    t.strictSame(left(services), [1, 1]);
    t.match(await orders("GET", "/api/v1/orders/1/invoice"), {
      status: 404,
      body: { error: { message: /confirmed/ } },
    });
    t.equal((await orders("DELETE", "/api/v1/orders/1")).status, 409);
    t.match((await orders("PUT", "/api/v1/orders/2", { status: "confirmed" })).body, {
      data: { invoice_number: "INV000001", held_until: undefined },
    });
    replica.time += 899_000;
    await backend.releaseHeld(author);
    t.strictSame(left(services), [1, 1]);
    replica.time += 1000;
    await Promise.all([backend.releaseHeld(author), backend.releaseHeld(author)]);
    t.strictSame(left(services), [3, 2]);
    t.match((await orders("GET", "/api/v1/orders/1")).body, { data: { status: "cancelled", invoice_number: "" } });
    t.match((await orders("PUT", "/api/v1/orders/1", { status: "confirmed" })).body, {
      data: { invoice_number: "INV000002" },
    });
    const gaps = await numbers.run(
      listGaps,
      { prefix: "INV", after: undefined, limit: 10, states: ["void", "released"] },
      0,
    );
    t.match(gaps, { gaps: [] });
  },
);

t.test("orders can be filtered by invoice number, time and total, and deleted customers can be restored", async (t) => {
  const { orders, users, replica } = await start(t, { LAMP: 50 });
  for (const total of [5, 10, 20]) {
    replica.time += 60_000;
    await orders("POST", "/api/v1/orders", { user_id: 1, product_id: "LAMP", quantity: 1, total_price: total });
  }
  const ids = async (query: string) =>
    ((await orders("GET", `/api/v1/orders?${query}`)).body.data as { readonly id: number }[]).map(({ id }) => id);
  t.strictSame(await ids("invoice_number=INV000002"), [2]);
  t.strictSame(await ids("invoice_number=INV000009"), []);
  t.strictSame(await ids("from=2026-11-20T08:02:00Z&to=2026-11-20T08:03:00Z"), [2]);
  t.strictSame(await ids("min_total=10&max_total=20.00&page_size=1"), [3]);
  t.equal((await orders("GET", "/api/v1/orders?from=2026-02-30T08:02:00Z")).status, 400);
  await users("POST", "/api/v1/users", { email: "s@example.com", name: "Søren Müller", age: 40 });
  t.match((await users("GET", "/api/v1/users?search=soren%20mul")).body, { meta: { total_count: 1 } });
  await users("DELETE", "/api/v1/users/2");
  t.match((await users("POST", "/api/v1/users", { email: "S@example.com", name: "Søren", age: 40 })).body, {
    error: { code: "CONFLICT", message: /is in use by user 2, who was deleted/ },
  });
  t.match(await users("POST", "/api/v1/users/2/restore"), { status: 200, body: { data: { name: "Søren Müller" } } });
  t.match((await users("GET", "/api/v1/users/2")).status, 200);
  t.equal((await users("POST", "/api/v1/users/9/restore")).status, 404);
});

t.test("an order from before level 5 stores no customer, so its invoice shows the user's details", async (t) => {
  const { orders, users, replica } = await startServices(t, { level: 4 });
  await users("POST", "/api/v1/users", USER);
  await orders("POST", "/api/v1/orders", { user_id: 1, product_id: "LAMP", quantity: 1, total_price: 1 });
  replica.upgrade();
  const { customer, seller, invoicedAt, invoiceNumber } = replica.orders.tables.order(1) ?? {};
  t.strictSame([customer, seller, invoicedAt, invoiceNumber], [undefined, undefined, undefined, "INV000001"]);
  t.match((await orders("GET", "/api/v1/orders/1/invoice")).body, { data: { customer: { name: USER.name } } });
});
