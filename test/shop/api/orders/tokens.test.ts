import t, { type Test } from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { isRole } from "../../../../src/server/api/auth/roles.js";
import { ClusterCallers } from "../../../../src/server/api/rest/hooks/cluster-auth.js";
import { type LoginSettings, LoginTokens } from "../../../../src/shop/api/users/token-issuer.js";
import { type Call, startServices } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const ORDER = { user_id: 1, product_id: "PROD-001", quantity: 2, total_price: 99.98 };
const TIME = "2026-11-20T08:00:00.000Z";
const SETTINGS: LoginSettings = {
  secret: "0123456789abcdef0123456789abcdef",
  issuer: "folio",
  audience: "folio",
  lifetimeMinutes: 60,
  clientId: "admin",
  clientSecret: "s3cret",
  clientRoles: ["admin", "user"],
  serviceSubject: "order-service",
  serviceRoles: ["service"],
};
const CREDENTIALS = { client_id: "admin", client_secret: "s3cret" };

async function start(t: Test) {
  const clock = { now: Date.UTC(2026, 10, 20, 8) };
  const tokens = new LoginTokens(SETTINGS, () => clock.now);
  const services = await startServices(t, { tokens });
  /** Logs in with these roles. */
  const as = async (...roles: string[]): Promise<{ readonly users: Call; readonly orders: Call }> => {
    const { body } = await services.users("POST", "/api/v1/auth/token", { ...CREDENTIALS, roles });
    const { access_token: token } = body.data as { readonly access_token: string };
    return withToken(services, token);
  };
  return { ...services, clock, tokens, as };
}

function withToken({ users, orders }: { readonly users: Call; readonly orders: Call }, token: string) {
  const authorization = `Bearer ${token}`;
  const over =
    (call: Call): Call =>
    (method, url, body, headers) =>
      call(method, url, body, { authorization, ...headers });
  return { users: over(users), orders: over(orders) };
}

t.test("callers log in with a client id and secret, and can request a subset of their roles", async (t) => {
  const { users, clock, as } = await start(t);
  const login = (body: object) => users("POST", "/api/v1/auth/token", body);
  t.match(await login(CREDENTIALS), {
    status: 200,
    headers: { "cache-control": "no-store" },
    body: { data: { token_type: "Bearer", expires_at: "2026-11-20T09:00:00.000Z", roles: ["admin", "user"] } },
  });
  const wrong = { status: 401, body: { error: { code: "UNAUTHORIZED" } } };
  t.match(await login({ ...CREDENTIALS, client_secret: "S3cret" }), wrong);
  t.match(await login({ ...CREDENTIALS, client_id: "root" }), wrong);
  t.match(await login({ ...CREDENTIALS, roles: ["service"] }), { status: 403, body: { error: { code: "FORBIDDEN" } } });
  t.match(await login({ client_id: "admin" }), { status: 400, body: { error: { code: "VALIDATION_ERROR" } } });
  const admin = await as("admin");
  t.equal((await admin.users("GET", "/api/v1/users")).status, 200);
  clock.now += 61 * 60_000;
  t.match(await admin.users("GET", "/api/v1/users"), wrong, "the token expires after an hour");
});

t.test("bearer tokens that are valid on the node's other ports are accepted alongside login tokens", async (t) => {
  const theirs = {
    areNeeded: true,
    bearer: async (token: string) =>
      isRole(token) ? { principal: "token:ada", role: token } : { fault: "it is none of theirs" },
  };
  const callers = new ClusterCallers(new ApiKeys({ clients: [], admins: [] }, undefined, theirs));
  const services = await startServices(t, { tokens: new LoginTokens(SETTINGS, Date.now), callers });
  const ended = await new LoginTokens(SETTINGS, () => Date.UTC(2020, 0, 1)).ofService();
  t.match(
    await withToken(services, ended).users("GET", "/api/v1/users"),
    { status: 401, body: { error: { message: /expired: log in again/ } } },
    "an expired login token gets the login service's error message",
  );
  const [reader, drawer, nobody] = [
    withToken(services, "reader"),
    withToken(services, "drawer"),
    withToken(services, "forged"),
  ];
  t.match(await drawer.users("POST", "/api/v1/users", USER), { status: 201 });
  t.match(await reader.users("GET", "/api/v1/users"), { status: 200 });
  t.match(await reader.users("POST", "/api/v1/users", USER), {
    status: 403,
    body: { error: { code: "FORBIDDEN", message: /requires the drawer role/ } },
  });
  t.match(await nobody.users("GET", "/api/v1/users"), { status: 401, body: { error: { message: /none of theirs/ } } });
});

t.test("each endpoint requires a token with an authorized role", async (t) => {
  const { users, tokens, as, ...services } = await start(t);
  const [admin, user] = [await as("admin"), await as("user")];
  const service = withToken({ users, ...services }, await tokens.ofService());
  await admin.users("POST", "/api/v1/users", USER);
  await user.orders("POST", "/api/v1/orders", ORDER);
  const others = new LoginTokens({ ...SETTINGS, secret: "another secret, as long as the first" }, () =>
    Date.UTC(2026, 10, 20, 8),
  );
  const foreign = withToken({ users, ...services }, await others.ofService());
  const expected: readonly (readonly [Call, "GET" | "PUT" | "DELETE", string, number])[] = [
    [users, "GET", "/api/v1/users/1", 401],
    [foreign.users, "GET", "/api/v1/users/1", 401],
    [service.users, "GET", "/api/v1/users/1", 200],
    [service.users, "GET", "/api/v1/users", 403],
    [user.users, "GET", "/api/v1/users/1", 403],
    [user.orders, "GET", "/api/v1/orders/1", 200],
    [user.orders, "PUT", "/api/v1/orders/1", 403],
    [user.orders, "DELETE", "/api/v1/orders/1", 403],
    [admin.orders, "DELETE", "/api/v1/orders/1", 200],
    [users, "GET", "/health", 200],
    [users, "GET", "/openapi.json", 200],
  ];
  for (const [call, method, url, status] of expected) {
    const answer = await call(method, url, method === "PUT" ? {} : undefined);
    t.equal(answer.status, status, `${method} ${url}`, answer);
  }
});

t.test("with login enabled, records include the status fields and show who created and updated them", async (t) => {
  const { as } = await start(t);
  const { users, orders } = await as();
  const authorship = { created_by: "admin", updated_by: "admin", created_at: TIME, updated_at: TIME };
  const user = { id: 1, ...USER, status: "active" };
  t.strictSame((await users("POST", "/api/v1/users", USER)).body.data, { ...user, ...authorship });
  t.strictSame((await orders("POST", "/api/v1/orders", ORDER)).body.data, {
    id: 1,
    ...ORDER,
    order_status: "pending",
    status: "active",
    ...authorship,
    invoice_number: "INV000001",
    user,
  });
  const shipped = { order_status: "shipped", status: "active" };
  t.match((await orders("PUT", "/api/v1/orders/1", { order_status: "shipped" })).body.data, shipped);
  t.match(await orders("PUT", "/api/v1/orders/1", { order_status: "lost" }), { status: 400 });
  t.match((await users("PUT", "/api/v1/users/1", { status: "inactive" })).body.data, { status: "inactive" });
  t.equal((await orders("POST", "/api/v1/orders", ORDER)).status, 400, "an inactive user can't order");
  const ids = async (call: Call, url: string) =>
    ((await call("GET", `/api/v1/${url}`)).body.data as { readonly id: number }[]).map(({ id }) => id);
  t.same(await ids(users, "users?status=inactive"), [1]);
  t.same(await ids(orders, "orders?order_status=shipped&status=active"), [1]);
  await users("DELETE", "/api/v1/users/1");
  await orders("DELETE", "/api/v1/orders/1");
  t.same([await ids(users, "users"), await ids(orders, "orders")], [[], []]);
  t.same([await ids(users, "users?status=deleted&search=ADA"), await ids(orders, "orders?status=deleted")], [[1], [1]]);
  t.same(await ids(orders, "orders?status=deleted&order_status=pending"), []);
});

t.test(
  "with a login, a valid API key works too, but a node without client keys admits no anonymous caller",
  async (t) => {
    const callers = new ClusterCallers(new ApiKeys({ clients: [], admins: ["own"] }));
    const { users } = await startServices(t, { tokens: new LoginTokens(SETTINGS, () => 0), callers });
    const statusWith = async (headers: Record<string, string>) =>
      (await users("GET", "/api/v1/users", undefined, headers)).status;
    const sent = [{}, { "x-api-key": "made-up" }, { authorization: "Bearer made-up" }, { "x-api-key": "own" }];
    t.same(await Promise.all(sent.map(statusWith)), [401, 401, 401, 200]);
  },
);
