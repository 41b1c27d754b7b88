import t from "tap";
import { LoginTokens } from "../../../../src/shop/api/users/token-issuer.js";
import { AuditTrail } from "../../../../src/shop/domain/orders/machine/audit-trail.js";
import { draw, NumberingWorld } from "../../../sequence/world.js";
import { startServices, stockUp } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const ORDER = { user_id: 1, product_id: "P", quantity: 2, total_price: 5 };

t.test("the audit log lists every change to a user or an order", async (t) => {
  const services = await startServices(t);
  const { users, orders, audits } = services;
  await stockUp(services, { P: 10 });
  const list = async (query = "") => (await audits("GET", `/api/v1/audit-logs${query}`)).body;
  t.match(await list(), { data: [], meta: { total_count: 0 } });
  await users("POST", "/api/v1/users", USER);
  await users("POST", "/api/v1/users", USER);
  await orders("POST", "/api/v1/orders", ORDER, { "x-request-id": "r-1", "idempotency-key": "k" });
  await orders("POST", "/api/v1/orders", ORDER, { "idempotency-key": "k" });
  await orders("PUT", "/api/v1/orders/1", { status: "shipped" });
  await orders("PUT", "/api/v1/orders/1", { status: "cancelled" });
  await orders("GET", "/api/v1/orders/1");
  const described = (body: { readonly data?: unknown }) =>
    (body.data as { readonly description: string }[]).map(({ description }) => description);
  const all = ["Order 1 is cancelled", "Order 1 is shipped", "Order 1 was placed", "User 1 was created"];
  t.same(described(await list()), all, "rejections, retries and reads aren't logged");
  const [placed] = (await list("?action=order.create")).data as { readonly metadata: string }[];
  t.match(placed, {
    id: 2,
    actor: "anonymous",
    resource_type: "order",
    resource_id: "1",
    status: "active",
    created_at: String,
  });
  t.match(JSON.parse(placed?.metadata ?? ""), { request_id: "r-1", message_id: /^\d+-\d+$/ });
  t.match(await list("?resource_type=order&resource_id=1&page_size=1&page=2"), { meta: { total_pages: 3 } });
  t.same(described(await list("?search=SHIPPED")), ["Order 1 is shipped"]);
  t.same(described(await list("?resource_type=user&resource_id=2")), []);
  t.same(described(await list("?status=deleted")), []);
  t.same(described(await list("?actor=nobody")), []);
  t.match(await audits("GET", "/api/v1/audit-logs/1"), { status: 200, body: { data: { action: "user.create" } } });
  t.match(await audits("GET", "/api/v1/audit-logs/9"), { status: 404, body: { error: { code: "NOT_FOUND" } } });
  t.match(await audits("GET", "/health"), { body: { status: "healthy", service: "audit-log-service" } });
  t.match((await audits("GET", "/metrics")).text, /audit_log_service_requests_total\{/);
});

t.test("the retry of a credit note doesn't read like a second refund", async (t) => {
  const { users, orders, audits } = await startServices(t);
  await users("POST", "/api/v1/users", USER);
  await orders("POST", "/api/v1/orders", {
    user_id: 1,
    currency: "EUR",
    lines: [{ product_id: "P", quantity: 2, unit_price: 1 }],
  });
  for (const key of ["first", "second", "first"]) {
    await orders("POST", "/api/v1/orders/1/credit-notes", { lines: [{ line: 1, quantity: 1 }], idempotency_key: key });
  }
  t.has((await audits("GET", "/api/v1/audit-logs?action=order.credit")).body.data, [
    { id: 5, description: "Order 1 was credited (a retry, without a new credit note)" },
    { id: 4, description: "Order 1 was credited" },
    { id: 3, description: "Order 1 was credited" },
  ]);
});

t.test("when token login is enabled, the audit log records the logged-in caller", async (t) => {
  const settings = { secret: "0123456789abcdef0123456789abcdef", issuer: "i", audience: "a", lifetimeMinutes: 5 };
  const client = { clientId: "erp", clientSecret: "s", clientRoles: ["admin"], serviceSubject: "s", serviceRoles: [] };
  const { users, audits } = await startServices(t, { tokens: new LoginTokens({ ...settings, ...client }, Date.now) });
  t.equal((await audits("GET", "/api/v1/audit-logs")).status, 401);
  const { body } = await users("POST", "/api/v1/auth/token", { client_id: "erp", client_secret: "s" });
  const headers = { authorization: `Bearer ${(body.data as { readonly access_token: string }).access_token}` };
  await users("POST", "/api/v1/users", USER, headers);
  const found = await audits("GET", "/api/v1/audit-logs?actor=erp", undefined, headers);
  t.match(found.body.data, [{ actor: "erp", created_by: "erp", action: "user.create" }]);
});

t.test("the audit log's first read pauses within a few large log entries", async (t) => {
  const world = new NumberingWorld();
  for (let entry = 0; entry < 20; entry++) world.entry(Array.from({ length: 250 }, () => draw("INV")));
  let pauses = 0;
  const trail = new AuditTrail(world.state, async () => void pauses++);
  t.equal(await trail.entry(1), undefined);
  t.ok(pauses >= 5, `${pauses} pauses in a read of 5000 commands`);
});
