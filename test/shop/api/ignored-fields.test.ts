import t from "tap";
import { startStockServer } from "./inventory/stock-edge.js";
import { CART, openShop, SINGLE } from "./whole-shop.js";

const NOTES = "/api/v1/orders/1/credit-notes";
const HEADER = "folio-ignored-fields";

t.test("the routes and request shapes that Folio added reject every unknown field", async (t) => {
  const { orders, place, stock, lamps } = await openShop(t);
  await place();
  const [line] = CART.lines;
  const allotments = [{ storeId: "s1", productId: "LAMP", quantity: 1, till: 3 }];
  const administer = (...[method, url, body]: Parameters<typeof stock.call>) =>
    stock.call(method, url, body, "admin-demo");
  for (const [field, response] of [
    ["positions", await orders("POST", NOTES, { positions: [{ line: 1, quantity: 1 }] })],
    ["dry", await orders("POST", `${NOTES}?dry=1`, {})],
    ["dry_run", await orders("POST", "/api/v1/orders", { ...CART, dry_run: true })],
    ["dry_run", await orders("POST", "/api/v1/orders?dry_run=true", CART)],
    ["name", await orders("POST", "/api/v1/orders", { ...CART, lines: [{ ...line, name: "A red lamp" }] })],
    ["language", await orders("GET", "/api/v1/orders/1/invoice?language=de")],
    ["till", await stock.call("POST", "/api/v1/stock/changes", { product_id: "LAMP", pieces: 1, till: 3 })],
    ["till", await administer("PUT", "/v1/admin/allotments/set", { allotments })],
    ["colour", await administer("PUT", "/api/v1/products", { products: [{ product_id: "A", colour: "red" }] })],
  ] as const) {
    t.equal(response.status, 400, field);
    t.match(JSON.stringify(response.body), `${field} is not a field of this request`);
  }
  t.same([lamps(), (await orders("GET", `${NOTES}/1`)).status], [8, 404], "nothing has changed");
  const { lines } = Object((await orders("GET", "/api/v1/orders/1")).body.data);
  await place({ ...CART, lines });
});

t.test("a response in an older service's shape lists every request field that was ignored", async (t) => {
  const { orders, stock } = await openShop(t);
  const plain = await orders("POST", "/api/v1/orders", SINGLE);
  t.strictSame([Object.keys(plain.body), plain.headers[HEADER]], [["success", "data"], undefined]);
  const placed = await orders("POST", "/api/v1/orders?dry=1", { ...SINGLE, till: 5 });
  t.match(placed, { status: 201, body: { ignored_fields: ["till", "dry"] } });
  t.equal(placed.headers[HEADER], "till, dry");
  const escaped = await orders("POST", "/api/v1/orders", { ...SINGLE, "größe\n": 1 });
  t.match(escaped, { status: 201, headers: { [HEADER]: /^gr%C3%B6%C3%9Fe\S+$/ } });
  const deleted = await orders("DELETE", "/api/v1/orders/2?restock=true", { why: "a test" });
  t.strictSame(
    Object(deleted.body).ignored_fields,
    ["why", "restock"],
    "fields are also reported for a route that takes no body or query",
  );

  const update = { productId: "LAMP", delta: -1, version: 1, idempotencyKey: "k", till: 3 };
  for (const body of [update, { updates: [update] }]) {
    const { headers } = await stock.call("POST", "/v1/inventory/updates", body);
    t.equal(headers[HEADER], body === update ? "till" : "updates[].till");
  }
});

for (const rejectsUnknownFields of [false, true]) {
  t.test(
    `an order without lines names the fields that need lines (strict mode: ${rejectsUnknownFields})`,
    async (t) => {
      const { orders } = await openShop(t, { rejectsUnknownFields });
      const reported = async (method: "POST" | "PUT", path: string, body: object) => {
        const response = await orders(method, `/api/v1/orders${path}`, body);
        return [response.status, Object(response.body).ignored_fields, response.headers[HEADER]];
      };
      const terms = { currency: "EUR", taxes_included: true, billing_address: "12 Mill Lane" };
      const named = [Object.keys(terms), "currency, taxes_included, billing_address"];
      t.strictSame(await reported("POST", "", { ...SINGLE, ...terms }), [201, ...named]);
      t.strictSame(await reported("PUT", "/1", { status: "confirmed", ...terms }), [200, ...named]);
      t.strictSame(await reported("PUT", "/1", terms), [200, ...named]);
      const unset = { lines: null, currency: null, taxes_included: false, billing_address: "" };
      t.strictSame(await reported("POST", "", { ...SINGLE, ...unset }), [201, undefined, undefined]);
      t.strictSame(await reported("POST", "", { ...CART, ...terms }), [201, undefined, undefined]);
      t.strictSame(await reported("PUT", "/3", { status: "confirmed", ...terms }), [200, undefined, undefined]);
      if (rejectsUnknownFields) return;
      const mixed = await reported("POST", "", { ...SINGLE, till: 3, currency: "EUR" });
      t.strictSame(mixed, [201, ["till", "currency"], "till, currency"]);
    },
  );
}

t.test("in strict mode, a request with an unknown field is rejected and changes nothing", async (t) => {
  const { orders, place, replica, lamps } = await openShop(t, { rejectsUnknownFields: true });
  await place();
  const rejected = await orders("POST", "/api/v1/orders", { ...SINGLE, till: 5 });
  t.match(rejected, { status: 400, body: { error: { message: /till/ } } });
  const stock = await startStockServer(t, { replica, rejectsUnknownFields: true });
  t.match(await stock.call("GET", "/v1/inventory/LAMP?till=3"), { status: 400, body: { message: /till/ } });
  t.equal(lamps(), 8);

  t.equal((await orders("POST", NOTES, { lines: [{ line: 1, quantity: 1 }] })).status, 201);
  const { data } = Object((await orders("GET", "/api/v1/orders/1")).body);
  const sentBack = await orders("PUT", "/api/v1/orders/1", { ...data, status: "confirmed" });
  t.equal(sentBack.status, 200, "a record can still be sent back as it was read");
  await place({ ...CART, lines: data.lines });
});
