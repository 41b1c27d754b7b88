import fc from "fast-check";
import t, { type Test } from "tap";
import { shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { startTestServer } from "../../../server/api/harness/rest.js";
import { stockOf } from "../inventory/stock-edge.js";
import { callsOf, startServices } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const ORDER = { user_id: 1, product_id: "PROD-001", quantity: 2, total_price: 99.98 };
const OUTDATED = { status: 412, body: { success: false, error: { code: "PRECONDITION_FAILED", message: String } } };

async function start(t: Test, options: Parameters<typeof startServices>[1] = {}) {
  const services = await startServices(t, options);
  await services.users("POST", "/api/v1/users", USER);
  return services;
}

const ifMatch = (etag: unknown) => ({ "if-match": String(etag) });

t.test("a conditional order update succeeds only if If-Match matches the current version", async (t) => {
  const { orders } = await start(t);
  const { headers } = await orders("POST", "/api/v1/orders", ORDER);
  t.equal(headers["etag"], '"1"');
  t.match(await orders("GET", "/api/v1/orders/1"), { headers: { etag: '"1"' } });
  const shipped = await orders("PUT", "/api/v1/orders/1", { status: "shipped" }, ifMatch('"1"'));
  t.match(shipped, { status: 200, headers: { etag: '"2"' } });
  for (const stale of ['"1"', 'W/"2"', '"elsewhere"']) {
    t.match(await orders("PUT", "/api/v1/orders/1", { status: "cancelled" }, ifMatch(stale)), OUTDATED, stale);
    t.match(await orders("PUT", "/api/v1/orders/1", {}, ifMatch(stale)), OUTDATED, stale);
    t.match(await orders("DELETE", "/api/v1/orders/1", undefined, ifMatch(stale)), OUTDATED, stale);
    t.match(await orders("GET", "/api/v1/orders/1", undefined, ifMatch(stale)), OUTDATED, stale);
  }
  t.match(await orders("PUT", "/api/v1/orders/1", { status: "delivered" }, ifMatch("*")), { status: 200 });
  t.match(await orders("PUT", "/api/v1/orders/1", { status: "shipped" }), { status: 200 });
  t.match(await orders("PUT", "/api/v1/orders/1", { status: "shipped" }, ifMatch("what")), { status: 400 });
  t.match(await orders("DELETE", "/api/v1/orders/1", undefined, ifMatch('"1", "4"')), { status: 200 });
  t.match(await orders("DELETE", "/api/v1/orders/1", undefined, ifMatch('"4"')), { status: 404 });
});

t.test("a conditional user update succeeds only if If-Match matches the current version", async (t) => {
  const { users } = await start(t);
  const { headers } = await users("GET", "/api/v1/users/1");
  const first = headers["etag"];
  t.match(await users("PUT", "/api/v1/users/1", { age: 37 }, ifMatch(first)), {
    status: 200,
    body: { data: { age: 37 } },
  });
  t.match(await users("PUT", "/api/v1/users/1", { age: 38 }, ifMatch(first)), OUTDATED);
  t.match(await users("DELETE", "/api/v1/users/1", undefined, ifMatch(first)), OUTDATED);
  const { headers: now, body } = await users("GET", "/api/v1/users/1");
  t.match(body, { data: { age: 37 } });
  t.match(await users("DELETE", "/api/v1/users/1", undefined, ifMatch(now["etag"])), { status: 200 });
});

t.test("unsupported precondition and idempotency headers are rejected instead of ignored", async (t) => {
  const { users, orders } = await start(t);
  const key = { "idempotency-key": "k" };
  for (const answer of [
    await users("POST", "/api/v1/users", { ...USER, email: "b@example.com" }, key),
    await users("PUT", "/api/v1/users/1", { age: 40 }, key),
    await orders("POST", "/api/v1/orders", ORDER, ifMatch('"1"')),
    await users("PUT", "/api/v1/users/1", { age: 40 }, { "if-unmodified-since": "Fri, 20 Nov 2026 08:00:00 GMT" }),
  ]) {
    t.match(answer, { status: 400, body: { error: { code: "VALIDATION_ERROR" } } });
  }
  t.match((await users("GET", "/api/v1/users")).body, { data: [{ age: 36 }], meta: { total_count: 1 } });
});

t.test("an order's idempotency key can be sent in the request body", async (t) => {
  const { orders } = await start(t);
  const written = { ...ORDER, idempotency_key: "cart" };
  const { body } = await orders("POST", "/api/v1/orders", written);
  t.notOk("idempotency_key" in Object(body.data));
  t.same((await orders("POST", "/api/v1/orders", written)).body, body);
  t.same((await orders("POST", "/api/v1/orders", ORDER, { "idempotency-key": "cart" })).body, body);
  t.match(await orders("POST", "/api/v1/orders", written, { "idempotency-key": "other" }), { status: 400 });
  t.match(await orders("POST", "/api/v1/orders", { ...written, quantity: 3 }), { status: 409 });
  t.match(await orders("POST", "/api/v1/orders", { ...written, idempotency_key: "" }), { status: 400 });
});

t.test("a second order with the same idempotency key is either replayed or rejected", async (t) => {
  const services = await start(t);
  await services.users("POST", "/api/v1/users", { ...USER, email: "b@example.com" });
  const { app } = await startTestServer(t, {
    plugins: [shopRoutes({ orders: services.backend, stock: stockOf(services.replica) })],
  });
  const surfaces = { port: services.orders, rest: callsOf(app) };
  const request = fc.record({
    user_id: fc.constantFrom(1, 2),
    product_id: fc.constantFrom("MUG", "mug", "CUP"),
    quantity: fc.integer({ min: 1, max: 2 }),
    total_price: fc.constantFrom(1, 1.5),
  });
  const surface = fc.constantFrom("port", "rest");
  const sent = fc.record({ request, surface, inBody: fc.boolean(), isCancelled: fc.boolean() });
  let round = 0;
  await fc.assert(
    fc.asyncProperty(sent, sent, fc.boolean(), async (first, another, isRepeated) => {
      const second = isRepeated ? { ...another, request: first.request } : another;
      const key = `cart ${++round}`;
      const place = ({ request, surface, inBody }: typeof first) =>
        inBody
          ? surfaces[surface]("POST", "/api/v1/orders", { ...request, idempotency_key: key })
          : surfaces[surface]("POST", "/api/v1/orders", request, { "idempotency-key": key });
      const one = await place(first);
      const { id } = one.body.data as { readonly id: number };
      if (first.isCancelled) await services.orders("PUT", `/api/v1/orders/${id}`, { status: "cancelled" });
      const other = await place(second);
      const isSame = JSON.stringify(first.request) === JSON.stringify(second.request);
      return isSame ? (other.body.data as { readonly id: number }).id === id : other.status === 409;
    }),
    { numRuns: 40, seed: 27 },
  );
  t.pass("the property holds for 40 random pairs");
});
