import t from "tap";
import { create, startStockServer } from "./stock-edge.js";

// The stock API either does exactly what a request says or rejects it. It must never silently do something else.

const UPDATES = "/v1/inventory/updates";
const SET = "/v1/admin/products/set";
const CREATE = "/v1/admin/products/create";

t.test(
  "reusing an idempotency key for a different request is rejected, and the error suggests using a new key",
  async (t) => {
    const edge = await startStockServer(t);
    await create(edge, ["MUG", 5], ["CUP", 5]);
    const first = { storeId: "s1", productId: "MUG", delta: -1, version: 1, idempotencyKey: "7" };
    const applied = await edge.call("POST", UPDATES, first);
    const other = { ...first, storeId: "s2", productId: "CUP", delta: -2 };
    const refused = { errorType: "invalid_idempotency_key", errorMessage: /use a new key$/ };
    t.match(await edge.call("POST", UPDATES, other), { status: 409, body: refused });
    t.match(await edge.call("POST", UPDATES, { ...first, numberSequence: "DN" }), { status: 409, body: refused });
    const { body } = await edge.call("POST", UPDATES, { storeId: "s1", updates: [{ ...first, delta: -2 }, first] });
    t.match(body["results"], [
      { applied: false, ...refused },
      { applied: false, errorMessage: /an earlier change/ },
    ]);
    t.same(
      (await edge.call("POST", UPDATES, { ...first, version: 2 })).body,
      applied.body,
      "a request that differs only in version is a retry",
    );
    t.match((await edge.call("GET", "/v1/inventory/CUP")).body, { available: 5 });
  },
);

t.test("a stock count doesn't overwrite a concurrent sale", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["MUG", 5]);
  await edge.call("POST", UPDATES, { productId: "MUG", delta: -1, version: 1, idempotencyKey: "1" });
  const count = async (product: object) => (await edge.call("PUT", SET, { products: [product] })).body["results"];
  const counted = { productId: "MUG", available: 5, version: 1 };
  t.match(await count(counted), [{ success: false, errorType: "version_conflict", errorMessage: /expected 2, got 1/ }]);
  t.match((await edge.call("GET", "/v1/inventory/MUG")).body, { available: 4 });
  t.match(await count({ ...counted, version: 2 }), [{ success: true, newVersion: 3 }]);
  t.match(await count({ productId: "MUG", available: 6 }), [{ success: true }], "the version is optional");
});

t.test("a request field that would have no effect is rejected, and the error suggests a fix", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["MUG", 5]);
  const one = { productId: "MUG", version: 1, idempotencyKey: "1" };
  for (const [method, url, body, told] of [
    ["POST", UPDATES, { ...one, quantity: -2 }, "delta"],
    ["POST", UPDATES, { ...one, delta: -2, idempotency_key: "1" }, "idempotencyKey"],
    ["POST", UPDATES, { updates: [{ ...one, quantity: -2 }] }, "delta"],
    ["POST", UPDATES, { updates: [one], numberSequence: "DN" }, "numberSequence"],
    ["POST", UPDATES, { updates: [{ ...one, storeId: "s2" }], storeId: "s1" }, "storeId"],
    ["POST", UPDATES, { ...one, available: 3 }, "available"],
    ["POST", CREATE, { products: [{ productId: "A", name: "a", quantity: 7 }] }, "available"],
    ["PUT", SET, { products: [{ productId: "MUG", quantity: 7, price: 1 }] }, "available"],
    ["PUT", SET, { products: [{ productId: "MUG", price: 1, setAside: 2 }] }, "setAside"],
    [
      "PUT",
      "/v1/admin/allotments/set",
      { allotments: [{ storeId: "s1", productId: "MUG", available: 1 }] },
      "quantity",
    ],
    ["GET", "/v1/inventory?cursor=x", undefined, "offset"],
    ["GET", "/v1/inventory?productId=MUG", undefined, "path"],
  ] as const) {
    const refused = await edge.call(method, url, body);
    t.match(refused, { status: 400, body: { message: new RegExp(told) } }, `${method} ${url} ${JSON.stringify(body)}`);
  }
  t.match((await edge.call("GET", "/v1/inventory/MUG")).body, { available: 5, version: 1 });
  t.equal((await edge.call("GET", "/v1/inventory/A")).status, 404);
});

t.test("a fetched product can be modified and sent back to any write endpoint", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["MUG", 5]);
  const allotments = [{ storeId: "s1", productId: "MUG", quantity: 2 }];
  await edge.call("PUT", "/v1/admin/allotments/set", { allotments });
  const read = async () => (await edge.call("GET", "/v1/inventory/MUG")).body;
  const set = await edge.call("PUT", SET, { products: [{ ...(await read()), price: 9 }] });
  t.match(set.body["results"], [{ success: true }]);
  const sold = await edge.call("POST", UPDATES, { ...(await read()), delta: -1, idempotencyKey: "1", till: 4 });
  t.match(sold, { status: 200, body: { newQuantity: 2 } });
  const { setAside: _shares, ...record } = await read();
  await edge.call("POST", CREATE, { products: [{ ...record, productId: "CUP" }] });
  t.match((await edge.call("GET", "/v1/inventory/CUP")).body, { available: 2, price: 9, version: record["version"] });
});

t.test("each update in a batch can include a store id, as long as all the ids match", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["MUG", 5]);
  const sell = (...stores: readonly (string | undefined)[]) => {
    const sale = { productId: "MUG", delta: -1 };
    const updates = stores.map((storeId, at) => ({ ...sale, storeId, version: at + 1, idempotencyKey: `${at}` }));
    return edge.call("POST", UPDATES, { updates });
  };
  for (const other of ["s2", undefined])
    t.match(await sell("s1", other), { status: 400, text: /updates\[1\].storeId/ });
  t.match((await sell("s1", "s1")).body, { summary: { succeeded: 2 } });
  t.match((await edge.call("GET", "/api/v1/stock/changes")).body, {
    data: [{ store_id: "s1" }, { store_id: "s1" }, { kind: "created" }],
  });
});

t.test("cross-origin browser requests can't change stock", async (t) => {
  const edge = await startStockServer(t, { allowedOrigins: ["https://erp.example"] });
  await create(edge, ["MUG", 5]);
  const sell = async (headers: object, idempotencyKey: string) => {
    const payload = JSON.stringify({ productId: "MUG", delta: -1, version: 1, idempotencyKey });
    const baseHeaders = { host: "localhost:8081", "x-api-key": "demo", "content-type": "text/plain" };
    return (await edge.app.inject({ method: "POST", url: UPDATES, headers: { ...baseHeaders, ...headers }, payload }))
      .statusCode;
  };
  t.equal(await sell({ origin: "https://evil.example" }, "1"), 403);
  t.equal(await sell({ origin: "http://localhost:3010" }, "1"), 403);
  t.match((await edge.call("GET", "/v1/inventory/MUG")).body, { available: 5 });
  t.equal(await sell({ origin: "https://erp.example" }, "1"), 200);
  const page = { origin: "http://localhost:3010", host: "localhost" };
  t.equal(await sell(page, "1"), 200, "the legacy store page is accepted although its proxy drops the port");
});
