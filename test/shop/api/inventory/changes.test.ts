import t, { type Test } from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import type { ShopDependencies } from "../../../../src/shop/api/rest-scope.js";
import { shopRoutes } from "../../../../src/shop/api/rest-scope.js";
import { call, startTestServer } from "../../../server/api/harness/rest.js";
import { create, LoneReplica, startStockServer, stockOf } from "./stock-edge.js";

const LAMP = { product_id: "SKU-1", name: "Lamp", available: 10, price: 39.9 };

type Call = (method: "GET" | "POST" | "PUT", path: string, body?: object, headers?: object) => Promise<Answer>;
interface Answer {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** Serves stock at the node's own REST port. */
async function start(t: Test): Promise<Call> {
  const replica = new LoneReplica(NEWEST_LEVEL);
  for (const store of ["s1", "s2"]) replica.inventory.tables.putStore(store, { journal: store, setAside: 0 });
  const access = new ApiKeys({ clients: [{ name: "till", key: "c" }], admins: [{ name: "boss", key: "a" }] });
  // The routes' timer calls `releaseHeld` every ten seconds, so even these stock tests need a stub for it.
  const noOrders: Partial<ShopDependencies["orders"]> = { releaseHeld: async () => {} };
  const orders = { stock: stockOf(replica), orders: noOrders as ShopDependencies["orders"] };
  const { app } = await startTestServer(t, { access, plugins: [shopRoutes(orders)] });
  return async (method, path, payload, headers = {}) => {
    const key = method === "PUT" || path === "products" ? "a" : "c";
    const request = { method, url: `/api/v1/${path}`, headers: { "x-api-key": key, ...headers } };
    return call(app, payload === undefined ? request : { ...request, payload });
  };
}

t.test("stock can be added, counted and transferred, and its history records who did it and why", async (t) => {
  const ask = await start(t);
  await ask("POST", "products", LAMP);
  const change = (body: object, headers?: object) =>
    ask("POST", "stock/changes", { product_id: "SKU-1", ...body }, headers);
  const delivery = { pieces: 5, reference: "delivery 7", generated_by: "Ada" };
  for (let sent = 0; sent < 2; sent++) {
    t.match(await change(delivery, { "idempotency-key": "d7" }), { status: 200, body: { data: { available: 15 } } });
  }
  t.match(await change({ counted: 13, reason: "two were broken" }), { body: { data: { available: 13, pieces: -2 } } });
  t.match(await change({ pieces: 4, to_store: "s1" }), { body: { data: { available: 9 } } });
  t.match(await change({ pieces: 3, from_store: "s1", to_store: "s2", force: true }), {
    body: { data: { available: 9 } },
  });
  t.match(await change({ pieces: 2, from_store: "s1" }), {
    status: 409,
    body: { error: { message: /1 at store s1/ } },
  });
  t.match(await change({ pieces: -10 }), { status: 409 });
  t.match(await change({ pieces: 1, version: 1 }), { status: 412 });
  t.match(await change({ pieces: 1, product_id: "NONE" }), { status: 404 });
  t.match(await ask("GET", "products/SKU-1"), { body: { data: { available: 9, set_aside: 4, version: 5 } } });
  const { body } = await ask("GET", "stock/changes?product_id=SKU-1&page_size=3");
  t.match(body, {
    data: [
      { kind: "transferred", pieces: 0, set_aside: 0 },
      { kind: "transferred", pieces: -4, set_aside: 4 },
      { kind: "counted", pieces: -2, available: 13, by: "till", reason: "two were broken" },
    ],
    meta: { next_cursor: "2" },
  });
  const older = [
    { id: 1, kind: "changed", pieces: 5, reference: "delivery 7", generated_by: "Ada" },
    { kind: "created" },
  ];
  t.match((await ask("GET", "stock/changes?cursor=2")).body, { data: older, meta: { next_cursor: undefined } });
  t.match((await ask("GET", "stock/changes?after=3")).body, { data: [{ id: 4 }] });
  t.match(await ask("GET", "stock/changes?after=9"), { status: 400, body: { error: { message: /beyond the next/ } } });
  const awaited = ask("GET", "stock/changes?after=4&wait_seconds=50");
  await change({ pieces: 1 });
  t.match((await awaited).body, { data: [{ id: 5, pieces: 1 }] }, "a long poll returns the next change");
  t.match((await ask("GET", "stock/changes?from=2027-01-01T00:00:00Z")).body, { data: [] });
});

t.test("a feed of one product passes over the changes of others, and waits for its own", async (t) => {
  const ask = await start(t);
  for (const id of ["A", "B"]) await ask("POST", "products", { ...LAMP, product_id: id });
  const change = (id: string) => ask("POST", "stock/changes", { product_id: id, pieces: 1 });
  const ids = async (query: string) =>
    ((await ask("GET", `stock/changes?product_id=B&${query}`)).body["data"] as { id: number }[]).map(({ id }) => id);
  for (const id of `${"A".repeat(25)}BABA`) await change(id);
  t.strictSame(await ids("after=1&wait_seconds=50"), [27, 29]);
  t.strictSame(await ids("after=0&page_size=2"), [1, 27]);
  t.strictSame(await ids("after=29"), []);
  const awaited = ids("after=29&wait_seconds=50");
  for (const id of "AAB") await change(id);
  t.strictSame(await awaited, [33]);
  await change("A");
  t.strictSame(await ids("after=33&wait_seconds=1"), []);
  t.match(await ask("GET", "stock/changes?product_id=B&after=99&wait_seconds=50"), { status: 400 });
});

t.test("a long poll isn't cut off by the idle socket timeout", async (t) => {
  const edge = await startStockServer(t);
  await create(edge, ["A", 1]);
  const { app } = edge;
  const port = await app.listenAt("127.0.0.1", 0);
  app.server.timeout = 100;
  const answer = await fetch(`http://127.0.0.1:${port}/api/v1/stock/changes?after=0&wait_seconds=1`, {
    headers: { "x-api-key": "demo" },
  });
  t.match(await answer.json(), { success: true, data: [] });
});

t.test("an invalid stock change is rejected with a message that says what was expected", async (t) => {
  const ask = await start(t);
  await ask("POST", "products", LAMP);
  for (const [body, message] of [
    [{}, /either pieces or counted/],
    [{ pieces: 1, counted: 1 }, /either pieces or counted/],
    [{ pieces: 1.5 }, /pieces: expected an integer/],
    [{ counted: -1 }, /counted: expected/],
    [{ pieces: -1, to_store: "s1" }, /a positive number/],
    [{ pieces: 1, to_store: "" }, /a store other than/],
    [{ quantity: 1 }, /expected one of product_id, pieces/],
    [{ pieces: 1, from: "s1", to: "s2" }, /^from .*from_store/],
  ] as const) {
    const answer = await ask("POST", "stock/changes", { product_id: "SKU-1", ...body });
    t.match(answer, { status: 400, body: { error: { message } } }, JSON.stringify(body));
  }
  for (const query of ["wait_seconds=1", "after=0&cursor=1"]) {
    t.match(await ask("GET", `stock/changes?${query}`), { status: 400 }, query);
  }
  for (const day of ["yesterday", "2026-02-30T00:00:00Z"]) {
    t.match(await ask("GET", `stock/changes?from=${day}`), { status: 400, body: { error: { message: /from/ } } });
  }
});

t.test(
  "products can be written in bulk and listed with pagination, on both the REST port and the stock port",
  async (t) => {
    const edge = await startStockServer(t);
    const atStock: Call = (method, path, body) =>
      edge.call(method, `/api/v1/${path}`, body, method === "PUT" ? "admin-demo" : "demo");
    for (const ask of [await start(t), atStock]) {
      const products = ["a/b", "B", "ä"].map((id) => ({ ...LAMP, product_id: id, location: "shelf 3" }));
      const put = (body: object) => ask("PUT", "products", body);
      t.match((await put({ products })).body, {
        data: [{ result: "created" }, { result: "created" }, { result: "created" }],
      });
      const changed = [{ product_id: "B", reorder_level: 3, version: 1 }, { product_id: "C" }];
      t.match((await put({ products: changed })).body, {
        data: [{ result: "kept" }, { result: "refused", message: /name/ }],
      });
      t.match((await put({ products: changed, update: true })).body, { data: [{ result: "changed" }, {}] });
      t.match((await put({ products: changed, update: true })).body, { data: [{ result: "kept" }, {}] });
      const outdated = [{ ...changed[0], reorder_level: 4 }];
      t.match((await put({ products: outdated, update: true })).body, { data: [{ message: /version conflict/ }] });
      const read: unknown[] = [];
      for (let cursor = ""; ; ) {
        const { data, meta } = (await ask("GET", `products?page_size=1${cursor}`)).body as {
          readonly data: readonly object[];
          readonly meta: { readonly next_cursor?: string };
        };
        read.push(...data);
        if (meta.next_cursor === undefined) break;
        cursor = `&cursor=${meta.next_cursor}`;
      }
      t.match(read, [
        { product_id: "B", location: "shelf 3", reorder_level: 3 },
        { product_id: "a/b" },
        { product_id: "ä" },
      ]);
      t.match(await ask("GET", "products?page=2&cursor=after-QQ"), { status: 400 });
    }
    t.match(await edge.call("PUT", "/api/v1/products", { products: [LAMP] }, "demo"), {
      status: 403,
      body: { error: { code: "FORBIDDEN", message: /administrator/ } },
    });
  },
);
