import t from "tap";
import { encodeCommand } from "../../../../src/sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../../../src/sequence/machine/sequence-machine.js";
import { findNumber } from "../../../../src/sequence/public/queries.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { serviceLimiter } from "../../../../src/shop/api/orders/app.js";
import { reset } from "../../../sequence/world.js";
import { type Services, startServices, stockUp } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const ORDER = { user_id: 1, product_id: "PROD-001", quantity: 2, total_price: 99.98 };
const TIME = "2026-11-20T08:00:00.000Z";

async function available({ replica }: Services, productId: string): Promise<number | undefined> {
  return replica.inventory.tables.product(productId)?.available;
}

t.test("a user can be created, read, updated and deleted", async (t) => {
  const { users } = await startServices(t);
  const times = { created_at: TIME, updated_at: TIME };
  const created = await users("POST", "/api/v1/users", USER);
  t.strictSame(
    [created.status, created.body],
    [201, { success: true, data: { id: 1, ...USER, active: true, ...times } }],
  );
  t.match(await users("POST", "/api/v1/users", { ...USER, email: "ADA@example.com" }), {
    status: 409,
    body: { success: false, error: { code: "CONFLICT", message: String } },
  });
  t.match(await users("PUT", "/api/v1/users/1", { active: false }), {
    status: 200,
    body: { data: { age: 36, active: false } },
  });
  t.match(await users("GET", "/api/v1/users/1"), { status: 200, body: { data: { id: 1, active: false } } });
  t.match(await users("DELETE", "/api/v1/users/1"), { status: 200, body: { data: { message: String } } });
  const gone = { status: 404, body: { success: false, error: { code: "NOT_FOUND" } } };
  t.match(await users("GET", "/api/v1/users/1"), gone);
  t.match(await users("DELETE", "/api/v1/users/1"), gone);
  t.match(await users("PUT", "/api/v1/users/1", { age: 2 }), gone);
  t.equal((await users("POST", "/api/v1/users", USER)).status, 409, "a deleted user's email address can't be reused");
});

t.test(
  "an end-to-end user and order flow works with the returned ids, and excess requests are rate limited",
  async (t) => {
    const limit = serviceLimiter(100, () => 0);
    const { users, orders } = await startServices(t, { limit });
    const idIn = ({ body }: { readonly body: { readonly data?: unknown } }) =>
      (body.data as { readonly id: number }).id;
    const user = idIn(await users("POST", "/api/v1/users", USER));
    t.match(await users("GET", "/api/v1/users?page=1&page_size=10&search=ada&active=true"), {
      body: { data: [{ id: user }], meta: { total_count: 1 } },
    });
    const order = idIn(await orders("POST", "/api/v1/orders", { ...ORDER, user_id: user }));
    t.match(await orders("GET", `/api/v1/orders/${order}`), {
      body: { data: { status: "pending", user: { id: user } } },
    });
    for (const status of ["confirmed", "shipped", "delivered"]) {
      t.match(await orders("PUT", `/api/v1/orders/${order}`, { status }), { body: { data: { status } } });
    }
    t.match(await orders("GET", `/api/v1/orders?user_id=${user}&status=delivered`), {
      body: { data: [{ id: order }] },
    });
    t.match(await orders("DELETE", `/api/v1/orders/${order}`), { status: 200 });
    t.match(await users("DELETE", `/api/v1/users/${user}`), { status: 200 });
    const loop = await Promise.all(Array.from({ length: 250 }, () => users("GET", "/api/v1/users")));
    const statuses = new Set(loop.map(({ status }) => status));
    t.same([...statuses].sort(), [200, 429]);
  },
);

t.test("invalid input returns a 400 that names the field and the expected value", async (t) => {
  const { users, orders } = await startServices(t);
  for (const [call, method, url, body, message] of [
    [users, "POST", "/api/v1/users", { ...USER, email: "ada" }, "email: expected an email address"],
    [users, "POST", "/api/v1/users", { ...USER, age: "36" }, "age: expected an integer from 1 to 150"],
    [users, "POST", "/api/v1/users", { email: USER.email }, /name: .*; age: /],
    [users, "PUT", "/api/v1/users/1", { name: "" }, "name: expected a string of 2 to 100 characters"],
    [users, "PUT", "/api/v1/users/1", { age: 0 }, /age/],
    [users, "GET", "/api/v1/users/ada", undefined, "id: expected an integer"],
    [users, "GET", "/api/v1/users?page_size=101", undefined, /page_size: expected an integer from 1 to 100/],
    [orders, "POST", "/api/v1/orders", { ...ORDER, total_price: 0 }, "total_price: expected a number above 0"],
    [orders, "POST", "/api/v1/orders", { ...ORDER, quantity: 0 }, /quantity/],
    [orders, "PUT", "/api/v1/orders/1", { status: "lost" }, /status: expected one of pending, confirmed/],
  ] as const) {
    const error = { code: "VALIDATION_ERROR", message };
    t.match(await call(method, url, body), { status: 400, body: { success: false, error } }, `${method} ${url}`);
  }
  t.match(await users("POST", "/api/v1/users", "{"), { status: 400, body: { error: { code: "BAD_REQUEST" } } });
});

t.test("a cross-site POST that needs no preflight can't place an order", async (t) => {
  const { users, apps } = await startServices(t);
  await users("POST", "/api/v1/users", USER);
  for (const type of ["text/plain", "application/x-www-form-urlencoded", "multipart/form-data", undefined]) {
    const headers = { origin: "https://elsewhere.example", ...(type === undefined ? {} : { "content-type": type }) };
    const payload = Buffer.from(JSON.stringify(ORDER));
    const { statusCode } = await apps.orders.inject({ method: "POST", url: "/api/v1/orders", headers, payload });
    t.equal(statusCode, 403, String(type));
  }
});

t.test("null in an optional field is treated as if the field were omitted", async (t) => {
  const { users, orders } = await startServices(t);
  t.match(await users("POST", "/api/v1/users", { ...USER, active: null }), { status: 201 });
  const changed = await users("PUT", "/api/v1/users/1", { name: null, age: 37, active: null });
  t.match(changed, { status: 200, body: { data: { name: USER.name, age: 37, active: true } } });
  t.match(await users("POST", "/api/v1/users", { ...USER, email: "b@example.com", name: null }), {
    status: 400,
    body: { error: { message: /^name: / } },
  });
  await orders("POST", "/api/v1/orders", ORDER);
  t.match(await orders("PUT", "/api/v1/orders/1", { status: "shipped", reason: null }), { status: 200 });
});

t.test("lists are sorted newest first, and support pagination and filters", async (t) => {
  const { users, orders } = await startServices(t);
  t.strictSame((await users("GET", "/api/v1/users")).body, {
    success: true,
    data: [],
    meta: { page: 1, page_size: 10, total_pages: 0, total_count: 0 },
  });
  for (let n = 1; n <= 12; n++) {
    await users("POST", "/api/v1/users", { email: `u${n}@example.com`, name: n % 2 ? "Odd Ölaf" : "Even Eve", age: n });
  }
  await users("DELETE", "/api/v1/users/12");
  await users("PUT", "/api/v1/users/11", { active: false });
  const ids = async (call: typeof users, url: string) => {
    const { data, meta } = (await call("GET", url)).body as {
      readonly data: readonly { readonly id: number }[];
      readonly meta: { readonly total_count: number };
    };
    return [data.map(({ id }) => id), meta.total_count];
  };
  t.strictSame(await ids(users, "/api/v1/users?page=2&page_size=4"), [[7, 6, 5, 4], 11]);
  t.strictSame(await ids(users, "/api/v1/users?page=0&page_size=0&search=%C3%B6LAF&active=true"), [[9, 7, 5, 3, 1], 5]);
  t.strictSame(await ids(users, "/api/v1/users?search=u1%40"), [[1], 1]);
  for (let n = 0; n < 6; n++) {
    await orders("POST", "/api/v1/orders", { ...ORDER, user_id: (n % 2) + 1, product_id: `P${n % 3}` });
  }
  await orders("PUT", "/api/v1/orders/1", { status: "shipped" });
  await orders("DELETE", "/api/v1/orders/6");
  t.strictSame(await ids(orders, "/api/v1/orders"), [[5, 4, 3, 2, 1], 5]);
  t.strictSame(await ids(orders, "/api/v1/orders?user_id=1&page_size=2"), [[5, 3], 3]);
  t.strictSame(await ids(orders, "/api/v1/orders?product_id=P0"), [[4, 1], 2]);
  t.strictSame(await ids(orders, "/api/v1/orders?status=shipped&user_id=1&product_id=P0"), [[1], 1]);
  t.strictSame(await ids(orders, "/api/v1/orders?product_id=nothing"), [[], 0]);
});

t.test(
  "placing an order takes stock and an invoice number atomically; cancelling returns the stock and voids the number",
  async (t) => {
    const services = await startServices(t);
    const { users, orders, numbers } = services;
    await users("POST", "/api/v1/users", USER);
    await stockUp(services, { "PROD-001": 5 });
    const placed = await orders("POST", "/api/v1/orders", ORDER);
    t.match(placed, {
      status: 201,
      body: {
        data: {
          id: 1,
          ...ORDER,
          status: "pending",
          created_at: TIME,
          user: { id: 1, ...USER, active: true },
          invoice_number: "INV000001",
        },
      },
    });
    t.equal(await available(services, "PROD-001"), 3);
    t.match(await orders("POST", "/api/v1/orders", { ...ORDER, quantity: 4 }), {
      status: 409,
      body: { error: { code: "CONFLICT", message: /insufficient inventory/ } },
    });
    const cancelled = await orders("PUT", "/api/v1/orders/1", { status: "cancelled" });
    t.match(cancelled, { status: 200, body: { data: { status: "cancelled", invoice_number: "INV000001" } } });
    t.notOk("user" in Object(cancelled.body.data));
    t.equal(await available(services, "PROD-001"), 5);
    const found = await numbers.run(findNumber, { prefix: "INV", fullNumber: "INV000001" }, Date.now());
    t.match(found, { numbers: [{ state: "void", changes: [{ reason: "order 1 was cancelled" }] }] });
    t.match(await orders("PUT", "/api/v1/orders/1", { status: "confirmed" }), {
      body: { data: { status: "confirmed", invoice_number: "INV000002" } },
    });
    t.equal(await available(services, "PROD-001"), 3, "rejected orders took no stock");
    t.match(await orders("PUT", "/api/v1/orders/1", {}), { status: 200, body: { data: { status: "confirmed" } } });
  },
);

t.test("an order with an idempotency key is placed exactly once", async (t) => {
  const services = await startServices(t);
  const { users, orders } = services;
  await users("POST", "/api/v1/users", USER);
  await stockUp(services, { "PROD-001": 5 });
  const key = { "idempotency-key": "cart 17" };
  await users("PUT", "/api/v1/users/1", { active: false });
  t.match(await orders("POST", "/api/v1/orders", ORDER, key), {
    status: 400,
    body: { error: { code: "BAD_REQUEST" } },
  });
  await users("PUT", "/api/v1/users/1", { active: true });
  const first = await orders("POST", "/api/v1/orders", ORDER, key);
  t.equal(first.status, 201, "a rejected order doesn't use up its key");
  t.same((await orders("POST", "/api/v1/orders", ORDER, key)).body, first.body);
  t.equal(
    (await orders("POST", "/api/v1/orders", { ...ORDER, quantity: 1 }, key)).status,
    409,
    "the key can't be reused for a different order",
  );
  await orders("PUT", "/api/v1/orders/1", { status: "cancelled" });
  t.match((await orders("POST", "/api/v1/orders", ORDER, key)).body, { data: { id: 1, status: "cancelled" } });
  t.equal(await available(services, "PROD-001"), 5);
});

t.test(
  "cancelling an order doesn't void its invoice number if a forced reset has reissued that number to another order",
  async (t) => {
    const { users, orders, numbers, replica } = await startServices(t);
    await users("POST", "/api/v1/users", USER);
    await orders("POST", "/api/v1/orders", ORDER, { "idempotency-key": "cart" });
    const payload = encodeCommand(reset("INV", 0, { force: true }));
    await new Promise<void>((resolve, fail) => {
      const waiter = { resolve: () => resolve(), fail: () => fail(new Error("no reset")) };
      replica.propose({ machine: SEQUENCE_MACHINE_ID, payload }, 1000, waiter);
    });
    const second = await orders("POST", "/api/v1/orders", ORDER, { "idempotency-key": "cart 2" });
    t.match(second.body, { data: { id: 2, invoice_number: "INV000001" } });
    t.equal((await orders("PUT", "/api/v1/orders/1", { status: "cancelled" })).status, 200);
    const found = await numbers.run(findNumber, { prefix: "INV", fullNumber: "INV000001" }, Date.now());
    t.match(found, { numbers: [{}, { state: "issued", changes: [] }] });
  },
);

t.test(
  "an order for an unknown user returns 404, but a product that isn't in the inventory can be ordered",
  async (t) => {
    const { users, orders } = await startServices(t);
    t.match(await orders("POST", "/api/v1/orders", ORDER), { status: 404, body: { error: { code: "NOT_FOUND" } } });
    await users("POST", "/api/v1/users", USER);
    t.match(await orders("POST", "/api/v1/orders", ORDER), {
      status: 201,
      body: { data: { invoice_number: "INV000001" } },
    });
  },
);

t.test("two orders with the same request id are separate orders", async (t) => {
  const services = await startServices(t);
  const { users, orders } = services;
  await users("POST", "/api/v1/users", USER);
  await stockUp(services, { "PROD-001": 9 });
  const same = { "x-request-id": "r" };
  await orders("POST", "/api/v1/orders", ORDER, same);
  t.equal((await orders("POST", "/api/v1/orders", ORDER, same)).status, 201);
  t.equal(await available(services, "PROD-001"), 5);
});

t.test("concurrent orders for the last units in stock never oversell", async (t) => {
  const services = await startServices(t);
  await services.users("POST", "/api/v1/users", USER);
  await stockUp(services, { "PROD-001": 7 });
  const buyers = Array.from({ length: 12 }, () => services.orders("POST", "/api/v1/orders", { ...ORDER, quantity: 1 }));
  const statuses = (await Promise.all(buyers)).map(({ status }) => status);
  t.equal(statuses.filter((status) => status === 201).length, 7, statuses.join(" "));
  t.equal(await available(services, "PROD-001"), 0);
});

t.test("headers, health, metrics and unknown paths match the legacy services", async (t) => {
  const { users, orders } = await startServices(t);
  const health = await users("GET", "/health", undefined, { "x-request-id": "r 1" });
  t.strictSame(health.body, { status: "healthy", service: "user-service" });
  t.match(health.headers, { "x-request-id": "r 1" });
  t.match((await orders("GET", "/health")).headers, { "x-request-id": /^[0-9a-f-]{36}$/ });
  t.equal((await orders("OPTIONS", "/api/v1/whatever")).status, 204);
  t.match(await orders("GET", "/api/v1/users"), { status: 404, text: "404 page not found" });
  t.equal((await orders("GET", "/api/v1/orders/")).status, 200, "a trailing slash is accepted");
  await orders("GET", "/api/v1/orders/1");
  const { text } = await orders("GET", "/metrics");
  t.match(text, 'order_service_requests_total{method="GET",path="/api/v1/orders/:id",status="404"} 1');
  t.match(text, 'order_service_errors_total{type="client_error"} 2');
});

t.test("the metrics endpoint requires a monitoring key if any are configured", async (t) => {
  const { orders } = await startServices(t, { monitors: new ApiKeys({ clients: ["watch"], admins: [] }) });
  t.equal((await orders("GET", "/metrics")).status, 401);
  t.equal((await orders("GET", "/metrics", undefined, { authorization: "Bearer watch" })).status, 200);
  t.equal((await orders("GET", "/health")).status, 200);
});

t.test("each client IP address has a per-second rate limit, with bursts of up to twice the limit", async (t) => {
  let now = 0;
  const { users } = await startServices(t, { limit: serviceLimiter(5, () => now) });
  const statuses = async (calls: number) => {
    const answers = await Promise.all(Array.from({ length: calls }, () => users("GET", "/health")));
    return answers.filter(({ status }) => status === 429).length;
  };
  t.equal(await statuses(12), 2);
  now += 1000;
  t.equal(await statuses(7), 2);
  t.match((await users("GET", "/health")).body, { success: false, error: { code: "RATE_LIMIT_EXCEEDED" } });
});
