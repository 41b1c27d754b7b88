import { createHash } from "node:crypto";
import { createConfig, lintFromString } from "@redocly/openapi-core";
import t, { type Test } from "tap";
import { findNumber } from "../../../../src/sequence/public/queries.js";
import { KeyRing } from "../../../../src/sequence/state/api-keys.js";
import { ApiKeys, type ClusterKeys } from "../../../../src/server/api/auth/api-keys.js";
import { type ShopDependencies, shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { FolioOrders } from "../../../../src/shop/client/folio-orders.js";
import { call, startTestServer } from "../../../server/api/harness/rest.js";
import { stockOf } from "../inventory/stock-edge.js";
import { type Services, startServices } from "./services.js";

// Tests the user, order and product routes on the node's own REST port, as opposed to the legacy services' ports.

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const ORDER = { user_id: 1, product_id: "SKU-001", quantity: 2, total_price: 79.8 };
const LAMP = { product_id: "SKU-001", name: "Lamp", available: 10, price: 39.9 };

type Method = "GET" | "POST" | "PUT" | "DELETE";

/** Starts the node's own REST port over the real state machines. */
async function start(t: Test, more: Partial<ShopDependencies> = {}) {
  const services: Services = await startServices(t);
  const access = new ApiKeys({ clients: ["c"], admins: ["a"] }, HELD);
  const { app, log } = await startTestServer(t, {
    access,
    plugins: [shopRoutes({ orders: services.backend, stock: stockOf(services.replica), ...more })],
  });
  const calls =
    (key: string | undefined) =>
    (method: Method, path: string, payload?: object, headers = {}) =>
      call(app, {
        method,
        url: `/api/v1/${path}`,
        headers: { ...headers, ...(key === undefined ? {} : { "x-api-key": key }) },
        ...(payload === undefined ? {} : { payload }),
      });
  return {
    ...services,
    app,
    log,
    nobody: calls(undefined),
    client: calls("c"),
    administrator: calls("a"),
    held: calls("h"),
  };
}

/** The cluster's one API key, "h", which is restricted to the sequence INV. */
const HELD: ClusterKeys = {
  roles: new Set(["operator"]),
  isClosed: true,
  find: (digest) => {
    if (digest !== createHash("sha256").update("h").digest("hex")) return undefined;
    const limits = { prefixes: ["INV"], sites: [], callsPerMinute: 0 };
    return { id: "h", holder: { name: "shop", role: "operator", formerNames: [], limits }, key: { digest } };
  },
  findById: () => undefined,
};

t.test(
  "through the REST port, placing an order takes stock and an invoice number, and cancelling it returns the stock",
  async (t) => {
    const { client, administrator, replica, numbers } = await start(t);
    t.match(await administrator("POST", "products", LAMP), { status: 201, body: { data: LAMP } });
    t.match(await administrator("POST", "products", LAMP), { status: 409, body: { error: { code: "CONFLICT" } } });
    t.match(await client("POST", "users", USER), { status: 201, body: { data: { id: 1, ...USER } } });
    const headers = { "idempotency-key": "cart-1" };
    const placed = { id: 1, invoice_number: "INV000001", user: { name: USER.name } };
    t.match(await client("POST", "orders", ORDER, headers), { status: 201, body: { data: placed } });
    t.match(await client("POST", "orders", ORDER, headers), { status: 201, body: { data: placed } });
    t.match(await client("GET", "products/SKU-001"), { body: { data: { name: "Lamp", available: 8 } } });
    const cancelled = { status: "cancelled", reason: "the customer moved" };
    t.match(await client("PUT", "orders/1", cancelled), { body: { data: { status: "cancelled" } } });
    t.match(await client("GET", "products?page_size=5"), {
      body: { data: [{ available: 10 }], meta: { total_count: 1 } },
    });
    const query = { prefix: undefined, fullNumber: "INV000001" } as const;
    const [found] = ((await numbers.run(findNumber, query, 0)) as { readonly numbers: readonly object[] }).numbers;
    const reason = "order 1 was cancelled: the customer moved";
    t.match(found, { state: "void", changes: [{ kind: "voided", reason, principal: String }] });
    t.equal(replica.orders.tables.order(1)?.status, "cancelled");
  },
);

t.test("order routes require the node's API keys, and reject requests in the order API's error format", async (t) => {
  const { nobody, client, log } = await start(t);
  const refused = { success: false, error: { code: "UNAUTHORIZED", message: String } };
  t.match(await nobody("GET", "orders"), { status: 401, body: refused });
  t.match(await nobody("POST", "users", USER), { status: 401, body: refused });
  t.match(await client("POST", "products", LAMP), { status: 403, body: { error: { code: "FORBIDDEN" } } });
  t.match(
    log.filter(({ msg }) => msg === "change refused"),
    [
      { role: "drawer", url: "/api/v1/users", code: "UNAUTHENTICATED" },
      { role: "operator", url: "/api/v1/products", code: "FORBIDDEN" },
    ],
  );
  t.match(await client("GET", "products/none"), { status: 404, body: { error: { code: "NOT_FOUND" } } });
  t.match(await client("POST", "users", { ...USER, age: 0 }), {
    status: 400,
    body: { error: { code: "VALIDATION_ERROR", message: /^age: / } },
  });
  t.match(
    await client("POST", "users", USER, { "idempotency-key": "k" }),
    { status: 400 },
    "an unsupported idempotency key is rejected instead of ignored",
  );
});

t.test("the FolioOrders client can call the order API", async (t) => {
  const { app } = await start(t);
  const servers = [`127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`];
  const shop = new FolioOrders({ servers, apiKey: "a" });
  const lamp = { productId: "SKU-001", name: "Lamp", available: 10, price: 39.9 };
  t.strictSame(await shop.addProduct(lamp), lamp);
  const { id: userId } = await shop.addUser(USER);
  const wanted = { userId, productId: "SKU-001", quantity: 2, totalPrice: 79.8, key: "cart-1" };
  const order = await shop.place(wanted);
  t.match(order, { id: 1, invoiceNumber: "INV000001", status: "pending", userId: 1, totalPrice: 79.8 });
  t.match(await shop.place(wanted), { id: 1, invoiceNumber: "INV000001" });
  await t.rejects(shop.place({ ...wanted, quantity: 9, key: "cart-2" }), { code: "CONFLICT", message: /8 available/ });
  await t.rejects(shop.addUser({ ...USER, age: 0 }), { code: "VALIDATION_ERROR", message: /^age: / });
  await t.rejects(new FolioOrders({ servers }).products(), { code: "UNAUTHENTICATED" });
  const { version } = await shop.order(1);
  t.match(await shop.setStatus(1, "confirmed", undefined, version), { version: Number(version) + 1 });
  await t.rejects(shop.setStatus(1, "cancelled", "too late", version), { code: "PRECONDITION_FAILED" });
  t.match(await shop.setStatus(1, "cancelled", "a test"), { status: "cancelled" });
  t.match(await shop.orders({ userId, status: "cancelled", pageSize: 1 }), { items: [{ id: 1 }], total: 1 });
  t.match(await shop.orders({ status: "shipped" }), { items: [], total: 0 });
  await shop.place({ ...wanted, key: "cart-3" });
  const { nextCursor: cursor } = await shop.orders({ pageSize: 1 });
  await shop.place({ ...wanted, key: "cart-4" });
  t.match(await shop.orders({ pageSize: 1, cursor }), { items: [{ id: 1 }], total: 3, nextCursor: undefined });
  const lines = [{ productId: "SKU-001", quantity: 3, taxRate: 19, discount: 9.7 }];
  const cart = await shop.place({ userId, lines, currency: "EUR", taxesIncluded: true, holdSeconds: 60 });
  t.match(cart, { totalPrice: 110, invoiceNumber: "", heldUntil: String, lines: [{ unitPrice: 39.9, amount: 110 }] });
  const { invoiceNumber } = await shop.setStatus(cart.id, "confirmed");
  t.match(await shop.credit(cart.id, { lines: [{ line: 1, quantity: 1 }] }), { invoiceNumber, totalPrice: 36.67 });
  t.match(await shop.invoice(cart.id), { number: invoiceNumber, creditNotes: [{ totalPrice: 36.67 }] });
  t.match(await shop.voidCreditNote(cart.id, 1, "a mistake"), { void: true, totalPrice: 36.67 });
  t.match(await shop.order(cart.id), { voidedCreditNotes: [1] });
  t.match(await shop.orders({ invoiceNumber, minTotal: 110 }), { items: [{ id: cart.id }], total: 1 });
  t.match(await shop.restoreUser(userId), { id: userId });
  t.equal(order.ignoredFields, undefined);
  const terms = { currency: "EUR", billingAddress: "12 Mill Lane" };
  const single = await shop.place({ ...wanted, ...terms, key: "cart-5" });
  t.strictSame(single.ignoredFields, ["currency", "billingAddress"], "an order without lines has neither");
});

t.test("an API key that isn't allowed to draw invoice numbers can't place orders", async (t) => {
  const { client, backend, replica } = await start(t);
  await client("POST", "users", USER);
  const order = { userId: 1, productId: "P", quantity: 1, totalPrice: 5, reference: "r" };
  // The cluster has no key with this id, as if it had been revoked.
  const author = { principal: "shop", requestId: "r", keyId: "ended" };
  const outcome = await backend.place({ ...order, foreignUser: false, uncheckedUser: false }, author);
  t.match(outcome, { refusal: "forbidden", order: undefined });
  t.equal(replica.orders.tables.highestIds.orders, 0);
});

t.test("an API key restricted to certain sequences can't change users, stock or existing orders", async (t) => {
  const { held, client, replica } = await start(t);
  await client("POST", "users", USER);
  await client("POST", "orders", ORDER);
  const changes = [
    ["POST", "products", LAMP],
    ["POST", "users", { ...USER, email: "eve@example.com" }],
    ["PUT", "orders/1", { status: "shipped" }],
    ["DELETE", "orders/1", undefined],
    ["DELETE", "users/1", undefined],
    [
      "POST",
      "orders",
      { user_id: 1, currency: "EUR", lines: [{ product_id: "SKU-001", quantity: 1 }], hold_seconds: 9 },
    ],
    ["POST", "orders/1/credit-notes", {}],
    ["POST", "orders/1/credit-notes/1/void", { reason: "a mistake" }],
  ] as const;
  for (const [method, path, payload] of changes) {
    const { status, body } = await held(method, path, payload);
    t.match({ status, body }, { status: 403, body: { error: { code: "FORBIDDEN", message: /restricted to/ } } }, path);
  }
  t.match(await held("GET", "orders/1"), { status: 200 });
  t.equal(replica.orders.tables.order(1)?.status, "pending");
});

t.test("when a remote user service is configured, the node doesn't serve its local user routes", async (t) => {
  const directory = {
    circuit: 0 as const,
    find: async () => ({ kind: "unreachable" }) as const,
    close: () => undefined,
  };
  const { client } = await start(t, { directory });
  t.match(await client("GET", "users"), { status: 404 });
  t.match(await client("GET", "cluster"), { body: { serves_orders: true, users_elsewhere: true } });
});

t.test("user and order routes don't exist when the feature is off", async (t) => {
  const { app } = await startTestServer(t);
  t.match(await call(app, { url: "/api/v1/orders" }), { status: 404, body: { code: "NOT_FOUND" } });
  t.match(await call(app, { url: "/api/v1/cluster" }), { body: { serves_orders: false } });
});

t.test("the node's OpenAPI document includes the user and order routes", async (t) => {
  const { app, administrator } = await start(t);
  t.match(await administrator("GET", "cluster"), { body: { serves_orders: true } });
  const { body } = await call(app, { url: "/openapi.json", headers: { host: "folio.internal:8080" } });
  t.hasOwnProps(Object(body["paths"]), ["/api/v1/users", "/api/v1/orders/{id}", "/api/v1/products"]);
  const config = await createConfig({ extends: ["recommended"], rules: { "operation-tag-defined": "error" } });
  const problems = await lintFromString({ source: JSON.stringify(body), absoluteRef: "openapi.json", config });
  t.same(
    problems.map(({ ruleId, location }) => `${ruleId} at ${location[0]?.pointer}`),
    [],
  );
});

t.test(
  "a queued request is rejected if, before it is applied, its API key is revoked or API keys become mandatory",
  async (t) => {
    const { backend, replica } = await startServices(t);
    const add = (name: string, author: object) =>
      backend.change(
        { $case: "createUser", value: { ...USER, email: `${name}@example.com`, name } },
        { principal: "anonymous", requestId: "", keyId: undefined, ...author },
      );
    t.match(await add("ada", {}), { refusal: "" });
    // Make API keys mandatory, with no valid key. The backend is called directly, like a request that has already
    // passed the port's key check.
    replica.sequence.tables.putKeyRing(new KeyRing([], true));
    t.match(await add("bob", {}), { refusal: "unauthorized", detail: "this request requires an API key in X-API-Key" });
    t.match(await add("bob", { principal: "erp", keyId: "ended" }), {
      refusal: "unauthorized",
      detail: /has expired or was revoked/,
    });
    t.match(await add("bob", { principal: "erp" }), { refusal: "", user: { id: 2 } });
  },
);

t.test("a request without a body may still send a JSON content type", async (t) => {
  const { client, users } = await start(t);
  const json = { "content-type": "application/json" };
  await client("POST", "users", USER);
  await client("POST", "orders", ORDER);
  t.equal((await client("DELETE", "users/1", undefined, json)).status, 200);
  t.equal((await users("POST", "/api/v1/users/1/restore", undefined, json)).status, 200);
  t.equal((await users("DELETE", "/api/v1/users/1", undefined, json)).status, 200);
  t.equal(
    (await client("POST", "orders/1/credit-notes", undefined, json)).status,
    400,
    "a credit note still requires a body",
  );
});

t.test("fetched products, line items and orders can be modified and sent back", async (t) => {
  const { app, administrator: ask } = await start(t);
  const read = async (path: string) => Object((await ask("GET", path)).body["data"]);
  await ask("POST", "users", USER);
  await ask("POST", "products", LAMP);
  t.match(await ask("POST", "products", { ...(await read("products/SKU-001")), product_id: "B" }), { status: 201 });
  const products = [{ ...(await read("products/B")), price: 1 }];
  t.match((await ask("PUT", "products", { products, update: true })).body, { data: [{ result: "changed" }] });
  const cart = { user_id: 1, currency: "EUR", lines: [{ product_id: "B", quantity: 1 }] };
  await ask("POST", "orders", cart);
  await ask("POST", "orders/1/credit-notes", {});
  const order = await read("orders/1");
  t.match(await ask("PUT", "orders/1", { ...order, status: "shipped" }), { status: 200 });
  const lines = [{ ...order.lines[0], quantity: 3 }];
  t.match((await ask("POST", "orders", { ...cart, lines })).body, { data: { total_price: 3 } });
  const shop = new FolioOrders({ servers: [`127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`], apiKey: "a" });
  const [listed] = (await shop.products()).items;
  t.match(listed && (await shop.addProduct({ ...listed, productId: "C" })), { productId: "C", price: 1 });
});
