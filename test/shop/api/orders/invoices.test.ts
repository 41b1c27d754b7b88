import t from "tap";
import { findNumber } from "../../../../src/sequence/public/queries.js";
import { LoneReplica } from "../inventory/stock-edge.js";
import { CART, openShop, SINGLE, serveShop } from "../whole-shop.js";

const HTML = { accept: "text/html" };
const INVOICE = "/api/v1/orders/1/invoice";
const NOTES = "/api/v1/orders/1/credit-notes";

t.test("inventory prices are used only for orders in the shop's currency", async (t) => {
  const { orders, place } = await openShop(t, { currency: "EUR" });
  t.match(await orders("POST", "/api/v1/orders", { ...CART, currency: "JPY" }), {
    status: 400,
    body: { error: { message: "lines[0].unit_price: expected an amount in JPY, because inventory prices are in EUR" } },
  });
  await place();
  await place({ ...CART, currency: "JPY", lines: [{ ...CART.lines[0], unit_price: 160 }] });
});

t.test("without a configured currency, inventory prices are in that of the first order with lines", async (t) => {
  const { orders, place, replica } = await openShop(t);
  await place(SINGLE);
  t.equal((await orders("POST", "/api/v1/orders", { ...CART, currency: "USD", user_id: 9 })).status, 404);
  await place();
  await place({ ...CART, currency: "JPY", lines: [{ ...CART.lines[0], unit_price: 160 }] });
  await orders("DELETE", "/api/v1/orders/2");
  t.match(await orders("POST", "/api/v1/orders", { ...CART, currency: "JPY" }), {
    status: 400,
    body: { error: { message: /^lines\[0\].unit_price: expected an amount in JPY, .* are in EUR.*ORDERS_CURRENCY/ } },
  });
  await place({ ...CART, idempotency_key: "cart-1" });
  const configured = await serveShop(t, { replica, currency: "USD" });
  await configured.place({ ...CART, currency: "USD" });
  await configured.place({ ...CART, idempotency_key: "cart-1" });
});

t.test(
  "from level 18, two simultaneous first orders can't take inventory prices in different currencies",
  async (t) => {
    for (const [level, currencies, statuses] of [
      [17, ["EUR", "USD"], [201, 201]],
      [18, ["EUR", "USD"], [201, 400]],
      [18, ["EUR", "EUR"], [201, 201]],
    ] as const) {
      const { orders, replica } = await openShop(t, { replica: new LoneReplica(level) });
      // Hold back both orders until each has found that the shop has no currency yet.
      const propose = replica.propose.bind(replica);
      const waiting: (() => void)[] = [];
      replica.propose = (...call) => {
        waiting.push(() => propose(...call));
        if (waiting.length === 2) for (const go of waiting) go();
      };
      const responses = await Promise.all(
        currencies.map((currency) => orders("POST", "/api/v1/orders", { ...CART, currency })),
      );
      t.same(responses.map(({ status }) => status).sort(), statuses, `${currencies.join(" and ")} at level ${level}`);
      for (const { body } of responses.filter(({ status }) => status === 400))
        t.match(body, { error: { message: /unit_price.*inventory prices are in .*ORDERS_CURRENCY/ } });
    }
  },
);

t.test(
  "invoices and credit notes are dated in their sequence's time zone, even after the sequence is deleted",
  async (t) => {
    const { orders, place, operate, replica } = await openShop(t);
    // The replica's clock starts at 08:00 UTC on 20 November, when it is still the 19th in Honolulu.
    const zone = { timeZone: "Pacific/Honolulu", zoneTransitions: [{ from: 0, offsetSeconds: -36_000 }] };
    operate({ kind: "configure", ifAbsent: false, change: { template: "{PREFIX}-{YYYY}{MM}{DD}-{SEQ}", ...zone } });
    await place();
    replica.time += 2 * 86_400_000;
    t.match((await orders("POST", NOTES, {})).body.data, { number: /20261121/, date: "2026-11-21" });
    operate({ kind: "delete", reason: "test", force: true });
    t.match((await orders("GET", INVOICE)).body.data, { number: /20261119/, date: "2026-11-19", issued_at: /-20T08/ });
    t.match((await orders("GET", INVOICE, undefined, HTML)).text, "<p>2026-11-19 · ");
  },
);

t.test("a credit note and its invoice link to each other", async (t) => {
  const { orders, place, numbers } = await openShop(t);
  await place();
  const find = async (number: string) => (await orders("GET", `/api/v1/orders?invoice_number=${number}`)).body;
  t.match(await find("INV000002"), { meta: { total_count: 0 } });
  await orders("POST", NOTES, { lines: [{ line: 1, quantity: 1 }] });
  t.match(await find("INV000002"), {
    data: [{ id: 1, credit_notes: [{ id: 1, number: "INV000002" }], fully_credited: false }],
  });
  await orders("POST", NOTES, {});
  t.match(await find("INV000001"), { data: [{ fully_credited: true }] });
  t.match(await numbers.run(findNumber, { prefix: "INV", fullNumber: "INV000003" }, 0), {
    numbers: [{ draw: { correlationId: "order 1, credit note for INV000001" } }],
  });
  t.match((await orders("GET", INVOICE, undefined, HTML)).text, `<a href="${NOTES}/2">INV000003</a>`);
  t.match((await orders("GET", `${NOTES}/2`, undefined, HTML)).text, `<a href="${INVOICE}">INV000001</a>`);
});

t.test("the header repeated on each printed page shows the invoice number but not the total", async (t) => {
  const { orders, place } = await openShop(t);
  await place();
  const { text } = await orders("GET", INVOICE, undefined, HTML);
  const repeated = text.match(/<(thead|tfoot)>.*?<\/\1>/gs)?.join();
  t.match(repeated, "Invoice INV000001");
  t.notMatch(repeated, "Total");
  t.match(text, /@page .*counter\(page\)/);
});

t.test("the Amount column adds up to the total, whether or not prices include tax", async (t) => {
  for (const [isIncluded, amounts, taxLine] of [
    [true, [119, 119], "Includes 19% tax on 100.00: 19.00"],
    [false, [119, 22.61, 141.61], "19% tax on 119.00"],
  ] as const) {
    const { orders } = await openShop(t);
    const lines = [{ product_id: "LAMP", quantity: 1, unit_price: 119, tax_rate: 19 }];
    await orders("POST", "/api/v1/orders", { ...CART, lines, taxes_included: isIncluded });
    await orders("POST", NOTES, {});
    for (const path of [INVOICE, `${NOTES}/1`]) {
      const { text } = await orders("GET", path, undefined, HTML);
      const lastCells = text.matchAll(/<td>(?:<strong>)?([\d.]+)[^<]*(?:<\/strong>)?<\/td><\/tr>/g);
      t.same(
        [...lastCells].map(([, amount]) => Number(amount)),
        amounts,
      );
      t.match(text, taxLine);
    }
  }
});
