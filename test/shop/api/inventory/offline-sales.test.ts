import t, { type Test } from "tap";
import { create, startStockServer, stockOf } from "./stock-edge.js";

const SOLD_AT = "2026-11-19T15:30:00.000Z";

/** Store s1 has 3 of 4 lamps. It reports selling 3 lamps, 2 of an unknown product, and 4 more lamps, all twice. */
async function settleAt(t: Test, level: number) {
  const server = await startStockServer(t, { level });
  await create(server, ["LAMP", 4]);
  const stock = stockOf(server.replica);
  const allotments = [{ storeId: "s1", productId: "LAMP", quantity: 3, force: false }];
  await stock.change({ author: undefined, body: { $case: "allot", value: { allotments } } });
  const sales = [
    { number: 1, productId: "LAMP", quantity: 3 },
    { number: 2, productId: "LOST", quantity: 2 },
    { number: 3, productId: "LAMP", quantity: 4 },
  ].map((sale) => ({ ...sale, idempotencyKey: `sale ${sale.number}`, time: Date.parse(SOLD_AT) }));
  const value = { storeId: "s1", journal: "j", sales, keyRetentionMs: 1000 };
  const report = () => stock.change({ author: undefined, body: { $case: "settle", value } });
  await report();
  await report();
  return { ...server, changes: (await server.call("GET", "/api/v1/stock/changes?after=1")).body["data"] };
}

t.test("the history has each offline sale's quantity, time and shortfall", async (t) => {
  const server = await settleAt(t, 15);
  const sale = { kind: "settled", store_id: "s1", sold_at: SOLD_AT };
  t.match(server.changes, [
    { ...sale, product_id: "LAMP", sold: 3, missing: 0, pieces: 0, set_aside: -3 },
    { ...sale, product_id: "LOST", sold: 2, missing: 2, pieces: 0, set_aside: 0 },
    { ...sale, product_id: "LAMP", sold: 4, missing: 3, pieces: -1, set_aside: 0 },
  ]);
  t.match(await server.call("GET", "/v1/inventory/LOST"), { status: 404 }, "a sale creates no product");
  await create(server, ["LOST", 5]);
  const retry = { storeId: "s1", productId: "LOST", delta: -2, version: 1, idempotencyKey: "sale 2" };
  t.match(await server.call("POST", "/v1/inventory/updates", retry), { status: 200 });
  t.match((await server.call("GET", "/v1/inventory/LOST")).body, { available: 5 }, "a till's retry books nothing");
});

t.test("for sales from before level 15, it has only the pieces that were deducted", async (t) => {
  const { changes } = await settleAt(t, 14);
  t.match(changes, [{ set_aside: -3 }, { pieces: -1 }]);
  t.notMatch(JSON.stringify(changes), /sold|missing/);
});
