import t from "tap";
import { create, type StockServer } from "./inventory/stock-edge.js";
import { CART, openShop, SINGLE } from "./whole-shop.js";

// Tries the defaults that the shop's OpenAPI documents state.

const readerOf = (stock: StockServer) => async (url: string) => (await stock.call("GET", url)).body;

t.test("an order line defaults to the product's price, with no discount and no tax", async (t) => {
  const { orders } = await openShop(t);
  t.has((await orders("POST", "/api/v1/orders", CART)).body.data, {
    taxes_included: false,
    total_price: 2,
    lines: [{ unit_price: 1, discount: 0, tax_rate: 0 }],
  });
});

t.test("a credit note covers all that is left, and doesn't restock", async (t) => {
  const { orders, place, lamps } = await openShop(t);
  await place();
  const credit = (body: object) => orders("POST", "/api/v1/orders/1/credit-notes", body);
  await credit({ lines: [{ line: 1, quantity: 1 }] });
  t.has((await credit({})).body.data, { lines: [{ quantity: 1 }], total_price: 1 });
  t.equal(lamps(), 8);
});

t.test("by default, a stock count only subtracts unshipped units once an order with lines has shipped", async (t) => {
  const { place, setStatus, change } = await openShop(t);
  for (const order of [SINGLE, CART, CART]) await place(order);
  await setStatus(1, "shipped");
  t.has((await change({ counted: 10 })).body["data"], { available: 10, held: 0 });
  await setStatus(2, "shipped");
  t.has((await change({ counted: 10 })).body["data"], { available: 8, held: 2 });
});

t.test("a transfer uses central stock for the store that it omits", async (t) => {
  const { stock, change } = await openShop(t);
  const allotments = [{ storeId: "s1", productId: "LAMP", quantity: 1 }];
  await stock.call("PUT", "/v1/admin/allotments/set", { allotments });
  t.has((await change({ pieces: 2, to_store: "s1" })).body["data"], { available: 7 });
  t.has(await change({ pieces: 1, from_store: "s1" }), { status: 409 });
  t.has((await change({ pieces: 1, from_store: "s1", force: true })).body["data"], { available: 8 });
});

t.test("a new product has version 1, no stock and no price, and stays unchanged by default", async (t) => {
  const { stock } = await openShop(t);
  const read = readerOf(stock);
  await stock.call("POST", "/v1/admin/products/create", { products: [{ productId: "A", name: "first" }] });
  for (const name of ["first", "second"]) {
    await stock.call("PUT", "/api/v1/products", { products: [{ product_id: "B", name }] }, "admin-demo");
  }
  for (const id of ["A", "B"])
    t.has(await read(`/v1/inventory/${id}`), { name: "first", version: 1, available: 0, price: 0 });
  await stock.call("POST", "/v1/inventory/updates", { productId: "A", version: 1, idempotencyKey: "no delta" });
  t.has(await read("/v1/inventory/A"), { version: 2, available: 0 });
});

t.test("lists start at their first page, with the documented size", async (t) => {
  const { users, orders, audits, stock } = await openShop(t);
  const read = readerOf(stock);
  await create(stock, ...Array.from({ length: 101 }, (_, index) => [`P${index}`, 1] as const));
  const meta = { page: 1, page_size: 10 };
  t.has((await users("GET", "/api/v1/users")).body, { meta });
  t.has((await orders("GET", "/api/v1/orders")).body, { meta });
  t.has((await audits("GET", "/api/v1/audit-logs")).body, { meta });
  t.match(await read("/api/v1/products"), { meta, data: { length: 10 } });
  for (const query of ["", "?after=0"]) t.match(await read(`/api/v1/stock/changes${query}`), { data: { length: 10 } });
  t.match(await read("/v1/inventory"), { pagination: { offset: 0 }, products: { length: 50 } });
  t.has(await read("/v1/inventory?limit=201"), { pagination: { limit: 200 } });
  for (const query of ["", "&limit=1001"]) t.has(await read(`/v1/inventory/events?offset=0${query}`), { count: 100 });
});

t.test("a request for stock events only long-polls if it has a valid wait parameter", async (t) => {
  const { stock } = await openShop(t);
  const read = readerOf(stock);
  const { nextOffset } = await read("/v1/inventory/events?offset=0&limit=1000");
  const timers = t.capture(AbortSignal, "timeout", () => AbortSignal.abort());
  for (const query of ["", "&wait=61", "&wait=2"]) await read(`/v1/inventory/events?offset=${nextOffset}${query}`);
  t.same(timers.args(), [[2000]], "only a valid wait starts a timer");
});
