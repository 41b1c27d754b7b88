import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { proposeParts, stockPart } from "../../../src/shop/backend/parts.js";
import { CHANGE_KEY_TTL_MS } from "../../../src/shop/domain/inventory/keyed-request.js";
import { admitDraw, LoneReplica, stockOf } from "./inventory/stock-edge.js";
import { CART, openShop, SINGLE } from "./whole-shop.js";

const MISSING = /is "sale-undefined", which looks like a missing value/;

function sale(idempotencyKey: string) {
  return { productId: "LAMP", delta: -1, version: 0, anyVersion: true, idempotencyKey };
}

function update(...keys: readonly string[]) {
  const value = { changes: keys.map(sale), keyRetentionMs: CHANGE_KEY_TTL_MS };
  return { author: undefined, body: { $case: "update", value } } as const;
}

async function tenLamps() {
  const replica = new LoneReplica(NEWEST_LEVEL);
  const stock = stockOf(replica);
  const products = [{ productId: "LAMP", name: "Lamp", available: 10, price: 1, version: 0 }];
  await stock.change({ author: undefined, body: { $case: "create", value: { products } } });
  return { replica, stock, lamps: () => replica.inventory.tables.product("LAMP")?.available };
}

t.test("a change or count of stock is rejected if its key is a placeholder", async (t) => {
  const shop = await openShop(t);
  const headers = { "x-api-key": "demo", "idempotency-key": "sale-undefined" };
  for (const change of [{ pieces: -1 }, { counted: 3 }]) {
    const payload = { product_id: "LAMP", reason: "a test", ...change };
    const response = await shop.stock.app.inject({ method: "POST", url: "/api/v1/stock/changes", headers, payload });
    t.equal(response.statusCode, 400);
    t.match(response.body.replaceAll("\\", ""), MISSING);
  }
  t.equal(shop.lamps(), 10);
});

t.test("in a list of changes, only those with a placeholder are rejected", async (t) => {
  const { stock, lamps } = await tenLamps();
  t.match(await stock.change(update("sale-1", "sale-undefined", "sale-2")), [
    { refusal: "", quantity: 9 },
    { refusal: "invalid_request", detail: MISSING },
    { refusal: "", quantity: 8 },
  ]);
  t.equal(lamps(), 8);
});

t.test("a change whose placeholder an earlier version accepted can be retried until its key expires", async (t) => {
  const { replica, stock, lamps } = await tenLamps();
  await proposeParts({ replica, admitDraw }, [stockPart(update("sale-undefined"))], 1000);
  t.match(await stock.change(update("sale-undefined")), [{ refusal: "", quantity: 9 }]);
  replica.time += CHANGE_KEY_TTL_MS;
  t.match(await stock.change(update("sale-undefined")), [{ detail: MISSING }]);
  t.equal(lamps(), 9);
});

t.test("an order or credit note is rejected if its key is a placeholder", async (t) => {
  const shop = await openShop(t);
  const post = async (path: string, body: object) => {
    const { status, body: response } = await shop.orders("POST", path, { ...body, idempotency_key: "sale-undefined" });
    t.equal(status, 400, path);
    t.match(JSON.stringify(response).replaceAll("\\", ""), MISSING);
  };
  await post("/api/v1/orders", CART);
  await post("/api/v1/orders", SINGLE);
  await shop.place();
  await post("/api/v1/orders/1/credit-notes", {});
  t.equal(shop.lamps(), 8);
});

t.test("an order or credit note whose placeholder an earlier version accepted can be retried", async (t) => {
  const { replica, backend, orders, place, lamps } = await openShop(t);
  // Writes the entries that an earlier version would have. The keys have the same length, so the encoding stays valid.
  const rekey = <Part extends { readonly payload: Uint8Array }>(part: Part): Part => {
    const text = Buffer.from(part.payload).toString("latin1").replaceAll("sale-123456789", "sale-undefined");
    return { ...part, payload: Buffer.from(text, "latin1") };
  };
  const propose = replica.propose.bind(replica);
  replica.propose = (command, ...rest) =>
    propose({ ...rekey(command), ...(command.joined && { joined: command.joined.map(rekey) }) }, ...rest);
  const retry = (path: string, body: object) => orders("POST", path, { ...body, idempotency_key: "sale-undefined" });
  await place({ ...CART, idempotency_key: "sale-123456789" });
  t.match(await retry("/api/v1/orders", CART), { body: { success: true, data: { id: 1 } } });
  t.equal(lamps(), 8);
  const credit = { lines: undefined, reason: "", reference: "sale-123456789", restocks: true };
  await backend.credit(1, credit, { principal: "", requestId: "r" });
  t.equal(lamps(), 10);
  const note = await retry("/api/v1/orders/1/credit-notes", { restock: true });
  t.match(note, { body: { success: true, data: { order_id: 1 } } });
  t.equal(lamps(), 10);
});
