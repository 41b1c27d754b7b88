import { Registry } from "prom-client";
import t from "tap";
import { OLDEST_LIVE_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { StockAccess } from "../../../../src/shop/api/inventory/access.js";
import { CallLimit } from "../../../../src/shop/api/inventory/rate-limit.js";
import { StockMetrics } from "../../../../src/shop/api/inventory/stock-metrics.js";
import { create, startStockServer } from "./stock-edge.js";

// Tests the inventory port against the behaviour of the legacy service that it replaces, including its oddities.
// `create(edge, ["A", 5])` creates product A with 5 units on the test server `edge`.

const UPDATES = "/v1/inventory/updates";
const TIME = "2026-11-20T08:00:00.000Z";

t.test("a single update returns its non-empty fields as compact JSON with a trailing newline", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["SKU-001", 5]);
  const update = { storeId: "s1", productId: "SKU-001", delta: -2, version: 1, idempotencyKey: "a", unknown: true };
  const applied = await edge.call("POST", UPDATES, update);
  t.equal(applied.status, 200);
  t.equal(
    applied.text,
    `{"productId":"SKU-001","newQuantity":3,"newVersion":2,"applied":true,"lastUpdated":"${TIME}"}\n`,
  );
  t.equal(applied.headers["content-type"], "application/json");
  t.equal((await edge.call("POST", UPDATES, update)).text, applied.text, "a retry gets the same response");
  const last = await edge.call("POST", UPDATES, { ...update, delta: -3, version: 2, idempotencyKey: "b" });
  t.notOk("newQuantity" in last.body, "a quantity of 0 is omitted");
  t.match(await edge.call("GET", "/v1/inventory/SKU-001"), {
    status: 200,
    text: `{"productId":"SKU-001","name":"SKU-001","available":0,"version":3,"lastUpdated":"${TIME}","price":1.5}\n`,
  });
});

t.test(
  "a rejected stock update gives the reason in errorType, and its HTTP status depends on the product version sent",
  async (t) => {
    const edge = await startStockServer(t);
    await create(edge, ["A", 5]);
    const update = async (body: object) => await edge.call("POST", UPDATES, { productId: "A", version: 1, ...body });
    const conflict = {
      productId: "A",
      newQuantity: 5,
      newVersion: 1,
      lastUpdated: TIME,
      errorType: "version_conflict",
    };
    const stale = await update({ version: 7, delta: -1, idempotencyKey: "1" });
    t.match(stale, { status: 409, body: { ...conflict, errorMessage: "version conflict: expected 1, got 7" } });
    t.notOk("applied" in stale.body);
    // The status is 400 if the request has a negative version. The other rejections below get 409.
    t.match(await update({ version: -7, idempotencyKey: "2" }), {
      status: 400,
      body: { errorType: "version_conflict" },
    });
    t.match(await update({ version: null, idempotencyKey: "3" }), {
      status: 409,
      body: { errorType: "version_conflict" },
    });
    for (const [body, errorType] of [
      [{ productId: "", idempotencyKey: "4" }, "missing_product_id"],
      [{}, "invalid_request"],
      [{ productId: "B", idempotencyKey: "5" }, "product_not_found"],
      [{ delta: -6, idempotencyKey: "6" }, "insufficient_inventory"],
    ] as const) {
      t.match(await update(body), { status: 409, body: { errorType } });
    }
    t.match(await update({ delta: -1, idempotencyKey: "6" }), { status: 409 }, "a retry gets the stored rejection");
    for (const body of ["{", "[]", '{"delta":"1"}', '{"delta":1.5}', '{"productId":7}']) {
      const bad = await edge.call("POST", UPDATES, body);
      t.match(bad, { status: 400, body: { code: "bad_request", message: String } }, body);
    }
  },
);

t.test(
  "when concurrent updates expect the same version, one is applied and the others get a conflict with the current version",
  async (t) => {
    const edge = await startStockServer(t);
    await create(edge, ["SKU-002", 5]);
    const answers = await Promise.all(
      Array.from({ length: 10 }, (_, place) =>
        edge.call("POST", UPDATES, { productId: "SKU-002", delta: 1, version: 1, idempotencyKey: `k${place}` }),
      ),
    );
    t.equal(answers.filter(({ status }) => status === 200).length, 1);
    t.equal(answers.filter(({ status, body }) => status === 409 && body["newVersion"] === 2).length, 9);
  },
);

t.test("the legacy load script gets the results it expects", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["SKU-001", 5], ["SKU-002", 5], ["SKU-003", 5]);
  const times = (count: number, call: (place: number) => object) =>
    Promise.all(Array.from({ length: count }, (_, place) => edge.call("POST", UPDATES, call(place))));
  const one = { productId: "SKU-001", delta: 1, version: 1, idempotencyKey: "one" };
  const same = await times(100, () => one);
  t.same(
    [...new Set(same.map(({ status, text }) => `${status} ${text}`))].length,
    1,
    "all requests with the same key get the same response",
  );
  t.match(same[0], { status: 200, body: { newQuantity: 6, newVersion: 2 } });
  const updates = ["SKU-001", "SKU-002", "SKU-003"].map((productId, place) => ({
    productId,
    delta: 1,
    version: productId === "SKU-001" ? 2 : 1,
    idempotencyKey: `batch ${place}`,
  }));
  for (const { body } of await times(50, () => ({ updates })))
    t.same(body["summary"], { total: 3, succeeded: 3, failed: 0 });
  const rush = await times(50, (place) => ({
    ...one,
    productId: "SKU-002",
    version: 2,
    idempotencyKey: `rush ${place}`,
  }));
  t.same(
    [200, 409].map((status) => rush.filter((answer) => answer.status === status).length),
    [1, 49],
  );
});

t.test("batch items are independent, and each result has all its fields", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["A", 1]);
  const updates = [
    { productId: "A", delta: -1, version: 1, idempotencyKey: "1" },
    { productId: "A", delta: -1, version: 2, idempotencyKey: "2" },
  ];
  const { status, body } = await edge.call("POST", UPDATES, { storeId: "s", updates });
  t.equal(status, 200);
  t.same(body["summary"], { total: 2, succeeded: 1, failed: 1 });
  t.match(body["results"], [
    { productId: "A", newQuantity: 0, newVersion: 2, applied: true, lastUpdated: TIME },
    { productId: "A", newQuantity: 0, newVersion: 0, applied: false, errorType: "insufficient_inventory" },
  ]);
});

t.test("products are paginated in id order, and invalid query parameters fall back to defaults", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ...Array.from({ length: 60 }, (_, place) => [`P${100 - place}`, place] as const));
  const first = (await edge.call("GET", "/v1/inventory?offset=-3&limit=x")).body;
  t.same(first["pagination"], { offset: 0, limit: 50, total_count: 60, has_more: true });
  const ids = [100, ...Array.from({ length: 49 }, (_, place) => 41 + place)];
  t.match(
    first["products"],
    ids.map((id) => ({ productId: `P${id}` })),
  );
  const last = (await edge.call("GET", "/v1/inventory?offset=59&limit=999")).body;
  t.same(last["pagination"], { offset: 59, limit: 200, total_count: 60, has_more: false });
  t.match(last["products"], [{ productId: "P99" }]);
  t.match((await edge.call("GET", "/v1/inventory?offset=60")).body, { products: [] });
  t.match(await edge.call("GET", UPDATES), { status: 404, body: { code: "not_found", message: /updates/ } });
});

t.test("events have consecutive offsets, and a caught-up reader waits for the next one", async (t) => {
  const edge = await startStockServer(t);
  const events = async (query: string) => (await edge.call("GET", `/v1/inventory/events?${query}`)).body;
  t.match(await edge.call("GET", "/v1/inventory/events"), { status: 400, body: { code: "EVENTS_ERROR" } });
  t.same(await events("offset=0"), { events: null, nextOffset: 0, hasMore: false, count: 0 });
  await create(edge, ["A", 3]);
  const waiting = events("offset=1&wait=60");
  await edge.call("PUT", "/v1/admin/products/set", { products: [{ productId: "A", price: 2 }] });
  t.match(await waiting, {
    nextOffset: 2,
    hasMore: true,
    count: 1,
    events: [
      { offset: 1, timestamp: TIME, eventType: "product_updated", productId: "A", data: { price: 2 }, version: 2 },
    ],
  });
  for (const query of ["offset=3", "offset=3&wait=60"]) {
    const lost = await edge.call("GET", `/v1/inventory/events?${query}`);
    t.match(
      lost,
      { status: 410, body: { code: "EVENTS_ERROR", message: /continue from 2$/ } },
      "an offset beyond the end is rejected, as after a restore",
    );
  }
  t.match(
    await events("offset=999999999999999"),
    { events: null, nextOffset: 2 },
    "the special offset 999999999999999 means the end of the feed",
  );
  await edge.call("DELETE", "/v1/admin/products/delete", { productIds: ["A"] });
  const { events: all } = await events("offset=0&limit=2000");
  t.match(all, [{ eventType: "product_created" }, {}, { offset: 2, eventType: "product_deleted", version: 3 }]);
  const last = events("offset=3&wait=60");
  await edge.app.close();
  t.match(await last, { events: null, nextOffset: 3 }, "a pending long poll returns when the node shuts down");
});

t.test("administrators create, update and delete products; an invalid request changes nothing", async (t) => {
  const edge = await startStockServer(t);
  const created = await edge.call("POST", "/v1/admin/products/create", {
    products: [
      { productId: "A", name: "a", available: 1, price: 2 },
      { productId: "A", name: "a", available: 1, price: 2 },
    ],
  });
  t.match(created, {
    status: 200,
    body: { summary: { totalRequests: 2, successfulCreations: 1, failedCreations: 1 } },
  });
  t.match(created.body["results"], [
    { productId: "A", success: true, newVersion: 1, lastUpdated: TIME },
    { productId: "A", success: false, errorType: "validation_error" },
  ]);
  for (const [method, url, body] of [
    ["POST", "create", { products: [{ productId: "B", name: "" }] }],
    [
      "POST",
      "create",
      {
        products: [
          { productId: "B", name: "b" },
          { productId: "C", name: "c", price: -1 },
        ],
      },
    ],
    ["PUT", "set", { products: [{ productId: "A" }] }],
    ["DELETE", "delete", { productIds: [""] }],
  ] as const) {
    const refused = await edge.call(method, `/v1/admin/products/${url}`, body);
    t.match(refused, {
      status: 400,
      body: { code: "validation_error", details: [{ field: /\[\d\]/, issue: String }] },
    });
    t.match(await edge.call(method, `/v1/admin/products/${url}`, {}), {
      status: 400,
      body: { code: "invalid_request" },
    });
    t.match(await edge.call(method, `/v1/admin/products/${url}`, "{"), {
      status: 400,
      body: { code: "invalid_request" },
    });
  }
  t.equal((await edge.call("GET", "/v1/inventory/B")).status, 404);
  const missing = await edge.call("DELETE", "/v1/admin/products/delete", { productIds: ["Z", "A"] });
  t.match(missing.body, {
    results: [{ errorType: "not_found" }, { success: true, newVersion: 2 }],
    summary: { totalRequests: 2, successfulDeletions: 1, failedDeletions: 1 },
  });
});

t.test("stock can be allocated to stores, and repeating the request changes nothing", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["A", 10], ["B/ä", 1]);
  const set = async (...allotments: object[]) => await edge.call("PUT", "/v1/admin/allotments/set", { allotments });
  const share = { storeId: "s1", productId: "A", quantity: 4 };
  t.match((await set(share, { ...share, storeId: "s10", productId: "B/ä", quantity: 2 })).body, {
    results: [{ productId: "A", success: true, newVersion: 2 }, { errorType: "insufficient_inventory" }],
  });
  t.match((await set(share)).body, { results: [{ success: true, newVersion: 2 }] });
  t.match((await edge.call("GET", "/v1/inventory/A")).body, { available: 6, setAside: 4 });
  t.match((await set({ ...share, quantity: 1 })).body, { results: [{ errorType: "share_in_use" }] });
  t.match((await set({ ...share, quantity: 1, force: true })).body, { results: [{ success: true }] });
  await set({ storeId: "s10", productId: "B/ä", quantity: 1 });
  const shares = async (query: string) => (await edge.call("GET", `/v1/admin/allotments${query}`)).body["allotments"];
  t.same(await shares("?storeId=s1"), [{ ...share, quantity: 1 }]);
  t.same(await shares(""), [
    { ...share, quantity: 1 },
    { storeId: "s10", productId: "B/ä", quantity: 1 },
  ]);
  t.match((await edge.call("DELETE", "/v1/admin/products/delete", { productIds: ["A"] })).body, {
    results: [{ errorType: "validation_error" }],
  });
  t.match(await set({ storeId: "s1", quantity: -1 }), {
    status: 400,
    body: { details: [{ field: "allotments[0].productId" }, { field: "allotments[0].quantity" }] },
  });
});

t.test("request metrics use the names that legacy dashboards expect", async (t) => {
  const registry = new Registry();
  const edge = await startStockServer(t, { metrics: new StockMetrics(registry) });
  await create(edge, ["A", 3]);
  await edge.call("GET", "/v1/inventory/A");
  await edge.call("GET", "/v1/inventory", undefined, "wrong");
  await edge.call("GET", "/v1/inventory/events?offset=0");
  await edge.call("POST", UPDATES, { storeId: "s1", productId: "A", delta: -1, version: 1, idempotencyKey: "a" });
  const text = await registry.metrics();
  const local = 'client_ip_type="localhost"';
  const call = (method: string, endpoint: string, status: number) =>
    `method="${method}",endpoint="${endpoint}",status_code="${status}",${local}`;
  for (const line of [
    `inventory_api_requests_total{${call("GET", "/v1/inventory/{productId}", 200)},client_ip="127.0.0.1"} 1`,
    `inventory_api_errors_total{${call("GET", "/v1/inventory", 401)},client_ip="127.0.0.1",error_type="unauthorized"} 1`,
    `inventory_api_request_duration_seconds_count{${call("POST", UPDATES, 200)}} 1`,
    `inventory_updates_total{client_ip="127.0.0.1",${local},store_id="s1"} 1`,
    `inventory_products_queried_total{client_ip="127.0.0.1",${local},operation="get_product"} 1`,
    `inventory_events_retrieved_total{client_ip="127.0.0.1",${local}} 1`,
  ]) {
    t.ok(text.includes(line), line);
  }
});

t.test("client keys and administrator keys are not interchangeable", async (t) => {
  const edge = await startStockServer(t);
  const reset = "/v1/admin/rate-limit/reset";
  for (const [url, key, status, code] of [
    ["/v1/inventory", "", 401, "unauthorized"],
    [UPDATES, "admin-demo", 401, "unauthorized"],
    [reset, "", 401, "unauthorized"],
    [reset, "demo", 403, "forbidden"],
    [reset, "admin-demo", 503, "rate_limiter_unavailable"],
  ] as const) {
    const method = url === "/v1/inventory" ? "GET" : "POST";
    t.match(await edge.call(method, url, undefined, key), { status, body: { code } }, `${url} ${key}`);
  }
  t.equal(
    (await edge.call("GET", "/v1/inventory", undefined, "admin-demo")).status,
    200,
    "an administrator's key can read",
  );
  t.equal((await edge.call("GET", "/health", undefined, "")).text, '{"status":"healthy"}\n');
  // If no administrator keys are configured, a client key that starts with "admin-" counts as one.
  const preset = new StockAccess({ clients: ["demo", "admin-x"], admins: [] });
  t.ok(preset.administrator("admin-x"));
  t.throws(() => preset.administrator("demo"), { code: "FORBIDDEN" });
});

t.test("an unknown path returns a plain-text 404, and an unsupported method returns an empty 405", async (t) => {
  const edge = await startStockServer(t);
  t.match(await edge.call("GET", "/v2"), { status: 404, headers: { "content-type": /text\/plain/ } });
  for (const [method, url] of [
    ["DELETE", "/v1/inventory"],
    ["PUT", UPDATES],
    ["POST", "/v1/inventory/A"],
  ] as const) {
    t.match(await edge.call(method, url, undefined, ""), { status: 405, text: "" });
  }
  const { body } = await edge.call("GET", "/openapi.json");
  t.ok(Object.keys(body["paths"] as object).includes(UPDATES));
  t.equal((await edge.call("GET", "/swagger/")).status, 200);
  t.has(await edge.call("GET", "/"), { status: 302, headers: { location: "swagger/" } }, "this port has no console");
});

t.test("client, administrator and unauthenticated requests are rate limited separately", async (t) => {
  let now = Date.UTC(2026, 10, 20);
  const limit = new CallLimit({ type: "ip", calls: 3, administratorCalls: 2, windowMinutes: 1, now: () => now });
  const edge = await startStockServer(t, { limit });
  const ask = (key?: string) => edge.call("GET", "/v1/inventory", undefined, key);
  t.match((await ask()).headers, {
    "x-ratelimit-limit": "3",
    "x-ratelimit-remaining": "2",
    "x-ratelimit-reset": `${now / 1000 + 60}`,
  });
  const guesses: number[] = [];
  for (let guess = 1; guess <= 40; guess++) guesses.push((await ask(`guess ${guess}`)).status);
  t.same([guesses.slice(0, 3), new Set(guesses.slice(3))], [[401, 401, 401], new Set([429])]);
  t.equal((await ask()).status, 200, "a valid key isn't limited by failed guesses");
  await ask();
  t.match(await ask(), { status: 429, headers: { "x-ratelimit-remaining": "-1", "retry-after": "60" } });
  t.notOk("x-ratelimit-limit" in (await edge.call("GET", "/health")).headers);
  const status = () => edge.call("GET", "/v1/admin/rate-limit/status");
  t.match((await status()).body, {
    enabled: true,
    type: "ip",
    requests_per_minute: 3,
    window_minutes: 1,
    admin_requests_per_minute: 2,
    active_ip_limits: 1,
  });
  t.equal(
    (await edge.call("POST", "/v1/admin/rate-limit/reset")).status,
    200,
    "an administrator can reset the rate limits",
  );
  t.equal((await ask()).status, 200);
  for (let call = 1; call <= 2; call++) await status();
  t.match(await status(), { status: 429, body: { code: "rate_limit_exceeded" } });
  now += 60_000;
  t.equal((await status()).status, 200);
});

t.test("a stock update that requests a document number either gets one or isn't applied", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["A", 3]);
  const update = async (more: object) =>
    await edge.call("POST", UPDATES, { productId: "A", delta: -2, version: 1, numberSequence: "DN", ...more });
  const first = await update({ idempotencyKey: "1" });
  t.match(first, { status: 200, body: { newQuantity: 1, documentNumber: "DN000001" } });
  t.same((await update({ idempotencyKey: "1" })).body, first.body, "a retry doesn't draw another number");
  t.match(await update({ idempotencyKey: "2", version: 2 }), {
    status: 409,
    body: { errorType: "insufficient_inventory" },
  });
  const unknown = await update({ idempotencyKey: "3", version: 2, delta: -1, numberSequence: "no such name" });
  t.match(unknown, { status: 409, body: { errorType: "document_refused" } });
  t.notOk("newVersion" in unknown.body);
  const second = await update({ idempotencyKey: "4", version: 2, delta: -1 });
  t.match(second.body, { newVersion: 3, documentNumber: "DN000002" }, "rejected updates consumed no number");
  const { body } = await edge.call("GET", "/v1/inventory/events?offset=1");
  t.match(body["events"], [{ documentNumber: "DN000001" }, { documentNumber: "DN000002" }]);
});

t.test("updates that time out or can't be executed are reported with the legacy error types", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["A", 3]);
  const update = { productId: "A", delta: -2, version: 1, idempotencyKey: "1" };
  edge.replica.failure = ["OUTCOME_UNKNOWN", "nobody knows"];
  t.match(await edge.call("POST", UPDATES, update), {
    status: 409,
    body: { errorType: "timeout", errorMessage: "nobody knows" },
  });
  Object.defineProperty(edge.replica, "level", { value: OLDEST_LIVE_LEVEL - 1 });
  t.match(await edge.call("POST", UPDATES, update), { status: 409, body: { errorType: "internal_error" } });
  t.match(await edge.call("POST", "/v1/admin/products/create", { products: [{ productId: "A", name: "a" }] }), {
    status: 503,
  });
});

t.test("admin routes require an administrator key even if the URL is percent-encoded or absolute", async (t) => {
  const limit = new CallLimit({ type: "ip", calls: 100, administratorCalls: 7, windowMinutes: 1, now: () => 0 });
  const edge = await startStockServer(t, { limit });
  const body = { products: [{ productId: "A", name: "A", available: 1, price: 1 }] };
  for (const url of ["/v1/%61dmin/products/create", "http://localhost/v1/admin/products/create"]) {
    const answer = await edge.call("POST", url, body, "demo");
    t.match(answer, { status: 403, headers: { "x-ratelimit-limit": "7" } }, url);
  }
  t.match(await edge.call("GET", "/v1/inventory/A"), { status: 404 });
});
