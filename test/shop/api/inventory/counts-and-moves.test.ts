import t from "tap";
import { StoredCounts } from "../../../../src/generated/folio/inventory/v1/inventory.js";
import { COUNTS_KEY } from "../../../../src/shop/domain/inventory/machine/keys.js";
import { CART, openShop, SINGLE } from "../whole-shop.js";

// `openShop` starts a shop with 10 lamps. `CART` is an order with line items, for two lamps; `SINGLE` is a legacy order
// without line items. `change` posts a stock change, and `lamps` returns how many are available.

const refused = (status: number, message: RegExp) => ({ status, body: { error: { message } } });

t.test("a stock count excludes units that are on the shelf but belong to orders", async (t) => {
  const { place, setStatus, change, lamps, orders } = await openShop(t);
  await place({ ...CART, hold_seconds: 60 });
  t.match((await change({ counted: 10 })).body, { data: { available: 8, held: 2, pieces: 0 } });
  t.match(await change({ counted: 1 }), refused(409, /2 are held for orders/));
  await setStatus(1, "cancelled");
  t.equal(lamps(), 10);
  for (const order of [CART, CART, CART, SINGLE]) await place(order);
  await setStatus(2, "shipped");
  await orders("DELETE", "/api/v1/orders/3");
  await setStatus(4, "confirmed");
  await orders("POST", "/api/v1/orders/4/credit-notes", { lines: [{ line: 1, quantity: 1 }], restock: true });
  t.match((await change({ counted: 4 })).body, { data: { available: 3, held: 1, pieces: -1 } });
});

t.test("a stock count accounts for an order that commits just before it", async (t) => {
  const { place, change, replica } = await openShop(t);
  const propose = replica.propose.bind(replica);
  replica.propose = (...count) => {
    replica.propose = propose;
    void place({ ...CART, hold_seconds: 60 }).then(() => propose(...count));
  };
  t.match((await change({ counted: 10 })).body, { data: { available: 8, held: 2 } });
});

t.test("a stock count says that the stores' shares come on top, and that store_id chooses no stock", async (t) => {
  const { change, lamps, place, stock } = await openShop(t);
  const caveats = async (body: object) => {
    const { set_aside, total, warnings } = Object((await change(body)).body["data"]);
    return [set_aside, total, warnings];
  };
  t.strictSame(await caveats({ counted: 10 }), [undefined, undefined, undefined]);
  const central = /set the central stock, not the share of the store s1/;
  t.match((await caveats({ counted: 10, store_id: "s1" }))[2], [central]);
  const allotments = [{ storeId: "s1", productId: "LAMP", quantity: 4 }];
  await stock.call("PUT", "/v1/admin/allotments/set", { allotments });
  t.match(await caveats({ counted: 10 }), [
    4,
    14,
    [/shares \(4\) come on top of the count \(10\), so the total is 14/],
  ]);
  t.equal(lamps(), 10);
  t.strictSame(await caveats({ pieces: 1, store_id: "s1" }), [undefined, undefined, undefined]);
  await place({ ...CART, hold_seconds: 60 });
  t.match(await caveats({ counted: 3, store_id: "s1" }), [4, 7, [central, /total is 7/]]);
  t.equal(lamps(), 1, "the total includes the two that are held");
});

t.test("a stock transfer rejects unknown stores, and requires force to reduce a store's allocation", async (t) => {
  const { change, history, stock } = await openShop(t);
  const allotments = ["hamburg", "berlin"].map((storeId) => ({ storeId, productId: "LAMP", quantity: 5 }));
  await stock.call("PUT", "/v1/admin/allotments/set", { allotments });
  const move = { pieces: 4, from_store: "hamburg", to_store: "berlin", reason: "fair" };
  t.match(await change(move), refused(409, /may have sold some of them offline: use force/));
  t.match(
    await change({ ...move, to_store: undefined }),
    refused(409, /may have sold some of them offline: use force/),
  );
  t.match(await change({ ...move, force: true, to_store: "berlim" }), refused(404, /no store berlim/));
  t.match(await change({ ...move, force: true, from_store: "hamburk" }), refused(404, /no store hamburk/));
  t.match(await change({ pieces: 1, force: true }), refused(400, /^force/));
  t.match(await change({ ...move, force: true }), { status: 200 });
  t.match(await history(), [
    { moved: 4, from_store: "hamburg", to_store: "berlin", reason: "fair" },
    { kind: "set_aside", moved: 5, from_store: /^$/, to_store: "berlin" },
    { kind: "set_aside", moved: 5, from_store: /^$/, to_store: "hamburg" },
    { kind: "created" },
  ]);
});

t.test("transfers from before level 6 weren't validated, and their history doesn't name both stores", async (t) => {
  const { change, history, replica } = await openShop(t, { level: 5 });
  t.match(await change({ pieces: 4, to_store: "new" }), { status: 200 });
  t.match(await change({ pieces: 4, from_store: "new" }), { status: 200 });
  replica.upgrade();
  t.match(await history(), [
    { kind: "transferred", pieces: 4, moved: undefined },
    { kind: "transferred", pieces: -4, moved: undefined },
    { kind: "created" },
  ]);
});

t.test("orders don't store idempotency keys in the inventory", async (t) => {
  const { place, setStatus, orders, replica } = await openShop(t);
  await place();
  await setStatus(1, "cancelled");
  await orders("POST", "/api/v1/orders", { ...SINGLE, user_id: 9 });
  replica.inventory.writeBack();
  // `nextKey` is the number of idempotency keys that the inventory has stored so far.
  t.equal(StoredCounts.decode(replica.state.get(COUNTS_KEY) ?? new Uint8Array()).nextKey, 0);
});

t.test(
  "a stock count subtracts sold but unshipped units only if the shop tracks shipping or the caller asks for it",
  async (t) => {
    const { place, setStatus, change } = await openShop(t);
    const count = async (more = {}) => Object((await change({ counted: 6, ...more })).body["data"]).available;
    for (const order of [CART, CART, SINGLE]) await place(order);
    for (const id of [1, 2]) await setStatus(id, "confirmed");
    await setStatus(3, "shipped");
    // A shop counts as tracking shipping once it has shipped an order with line items. Order 3 has none, so the default
    // only changes when order 1 ships.
    t.same([await count(), await count({ subtract_unshipped: true })], [6, 2]);
    await setStatus(1, "shipped");
    t.same([await count(), await count({ subtract_unshipped: false })], [4, 6]);
    t.match(await change({ pieces: 1, subtract_unshipped: true }), refused(400, /^subtract_unshipped/));
  },
);

t.test(
  "a late confirmation doesn't revert a shipped order unless the request includes the current version",
  async (t) => {
    const { place, setStatus, orders } = await openShop(t);
    for (const order of [CART, SINGLE]) await place(order);
    const { headers } = await setStatus(1, "shipped");
    for (const late of ["confirmed", "pending"])
      t.match((await setStatus(1, late)).body, { data: { status: "shipped" } });
    const back = await orders("PUT", "/api/v1/orders/1", { status: "confirmed" }, { "if-match": `${headers["etag"]}` });
    t.match(back.body, { data: { status: "confirmed" } });
    await setStatus(2, "shipped");
    t.match(
      (await setStatus(2, "confirmed")).body,
      { data: { status: "confirmed" } },
      "an order without lines can be reverted, as in the legacy service",
    );
  },
);
