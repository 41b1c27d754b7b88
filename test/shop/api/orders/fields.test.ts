import t, { type Test } from "tap";
import { LoginTokens } from "../../../../src/shop/api/users/token-issuer.js";
import { startServices } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const ORDER = { user_id: 1, product_id: "PROD-001", quantity: 2, total_price: 99.98 };

async function start(t: Test) {
  const services = await startServices(t);
  await services.users("POST", "/api/v1/users", USER);
  await services.orders("POST", "/api/v1/orders", ORDER);
  return services;
}

const refused = (message: RegExp) => ({
  status: 400,
  body: { success: false, error: { code: "VALIDATION_ERROR", message } },
});

t.test("a request field that would have no effect is rejected, and the error suggests a fix", async (t) => {
  const { users, orders } = await start(t);
  for (const [call, method, url, body, message] of [
    [orders, "PUT", "/api/v1/orders/1", { quantity: 1 }, /quantity is read-only/],
    [orders, "PUT", "/api/v1/orders/1", { Status: "cancelled" }, /did you mean status\?/],
    [orders, "PUT", "/api/v1/orders/1", { order_status: "cancelled" }, /did you mean status\?/],
    [
      orders,
      "PUT",
      "/api/v1/orders/1",
      { status: "shipped", idempotency_key: "k" },
      /only a new order accepts an idempotency key/,
    ],
    [orders, "POST", "/api/v1/orders", { ...ORDER, status: "shipped" }, /status: expected pending or no value/],
    [orders, "POST", "/api/v1/orders", { ...ORDER, id: 77 }, /id: expected no value/],
    [orders, "POST", "/api/v1/orders", { ...ORDER, invoice_number: "A-1" }, /invoice_number: expected no value/],
    [orders, "POST", "/api/v1/orders", { ...ORDER, idempotencyKey: "k" }, /did you mean idempotency_key\?/],
    [users, "PUT", "/api/v1/users/1", { email: "eve@example.com" }, /email is read-only/],
    [users, "PUT", "/api/v1/users/1", { status: "inactive" }, /did you mean active\?/],
    [users, "POST", "/api/v1/users", { ...USER, email: "b@example.com", active: false }, /active: expected true/],
    [orders, "GET", "/api/v1/orders?userid=999", undefined, /did you mean user_id\?/],
    [orders, "GET", "/api/v1/orders?id=999", undefined, /expected one of .*user_id, product_id/],
    [orders, "GET", "/api/v1/orders?limit=5", undefined, /expected one of page, page_size/],
    [users, "GET", "/api/v1/users?email=ada", undefined, /expected one of .*search/],
    [orders, "GET", "/api/v1/orders?invoice_nr=X", undefined, /^invoice_nr .*invoice_number/],
    [orders, "GET", "/api/v1/orders/1/invoice?format=pdf", undefined, /^format/],
    [users, "PUT", "/api/v1/users/1", { emial: "eve@example.com" }, /^emial/],
    [users, "POST", "/api/v1/users/1/restore", { active: true }, /^active/],
  ] as const) {
    t.match(await call(method, url, body), refused(message), `${method} ${url} ${JSON.stringify(body)}`);
  }
  t.match((await orders("GET", "/api/v1/orders")).body, { data: [{ status: "pending" }], meta: { total_count: 1 } });
  t.match((await users("GET", "/api/v1/users")).body, { data: [USER], meta: { total_count: 1 } });
});

t.test("a fetched record can be modified and sent back, even if the fetched copy is now stale", async (t) => {
  const { users, orders } = await start(t);
  const { data: order } = (await orders("GET", "/api/v1/orders/1")).body;
  for (const status of ["confirmed", "shipped"]) {
    const sent = { ...Object(order), status, created_at: "2026-11-20T08:00:00+00:00", note: "by truck" };
    t.match(await orders("PUT", "/api/v1/orders/1", sent), { status: 200, body: { data: { status } } });
  }
  const { data: user } = (await users("GET", "/api/v1/users/1")).body;
  t.match(await users("PUT", "/api/v1/users/1", { ...Object(user), age: 37 }), { status: 200 });
  t.match(await users("PUT", "/api/v1/users/1", { ...Object(user), active: false }), { status: 200 });
  const moved = { ...Object(order), user_id: 2, created_at: "2025-01-01T00:00:00Z" };
  t.match(await orders("PUT", "/api/v1/orders/1", moved), refused(/user_id is read-only .*created_at is read-only/));
});

t.test("create requests accept unknown fields and zero values in server-assigned fields", async (t) => {
  const { users, orders } = await start(t);
  const empty = { id: 0, status: "", invoice_number: "", created_at: "0001-01-01T00:00:00Z", colour: "red" };
  t.match(await orders("POST", "/api/v1/orders", { ...ORDER, ...empty }), { status: 201 });
  t.match(await orders("POST", "/api/v1/orders", { ...ORDER, status: "pending" }), { status: 201 });
  t.match(await users("POST", "/api/v1/users", { ...USER, email: "b@example.com", active: true }), { status: 201 });
  t.match(await orders("GET", "/api/v1/orders/1?colour=red"), { status: 200 });
  t.match(await orders("POST", "/api/v1/orders", { ...ORDER, currency: "USD", state: "CA", discount: 0 }), {
    status: 201,
  });
  t.match(await users("PUT", "/api/v1/users/1", { active: false, reason: "moved", state: "CA" }), { status: 200 });
});

t.test("with login enabled, an order's progress is updated through `order_status`, not `status`", async (t) => {
  const tokens = new LoginTokens(
    {
      secret: "0123456789abcdef0123456789abcdef",
      issuer: "folio",
      audience: "folio",
      lifetimeMinutes: 60,
      clientId: "admin",
      clientSecret: "s3cret",
      clientRoles: ["admin"],
      serviceSubject: "order-service",
      serviceRoles: ["service"],
    },
    () => Date.UTC(2026, 10, 20, 8),
  );
  const { users, orders } = await startServices(t, { tokens });
  const login = await users("POST", "/api/v1/auth/token", {
    client_id: "admin",
    client_secret: "s3cret",
    grant_type: "client_credentials",
  });
  const headers = { authorization: `Bearer ${Object(login.body.data).access_token}` };
  await users("POST", "/api/v1/users", USER, headers);
  const { data } = (await orders("POST", "/api/v1/orders", ORDER, headers)).body;
  t.match(await orders("PUT", "/api/v1/orders/1", { status: "cancelled" }, headers), refused(/use order_status/));
  const sent = { ...Object(data), order_status: "shipped" };
  t.match(await orders("PUT", "/api/v1/orders/1", sent, headers), { body: { data: { order_status: "shipped" } } });
});
