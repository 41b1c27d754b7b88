import t, { type Test } from "tap";
import { stockOf } from "../inventory/stock-edge.js";
import { type Services, startServices, stockUp } from "./services.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };

async function startShop(t: Test, options: Parameters<typeof startServices>[1] = {}) {
  const services = await startServices(t, options);
  await services.users("POST", "/api/v1/users", USER);
  await stockUp(services, { "MUG-1": 5, CUP: 5, PLATE: 5 });
  const order = (product_id: string, quantity = 2, headers = {}) =>
    services.orders("POST", "/api/v1/orders", { user_id: 1, product_id, quantity, total_price: 9 }, headers);
  const left = (productId: string) => services.replica.inventory.tables.product(productId)?.available;
  return { ...services, order, left };
}

async function remove({ replica }: Services, ...productIds: string[]): Promise<void> {
  await stockOf(replica).change({ author: undefined, body: { $case: "delete", value: { productIds } } });
}

t.test("an order matches product ids regardless of letter case, spaces and hyphens", async (t) => {
  const { order, orders, left } = await startShop(t);
  for (const written of ["mug-1", "MUG-1 ", "MUG\u20111", "Mug\u00a01", "mug1"]) {
    t.match(await order(written, 50), { status: 409, body: { error: { message: /insufficient/ } } }, written);
  }
  t.match(await order("mug\u20131 ", 2), { status: 201, body: { data: { product_id: "MUG-1" } } });
  t.equal(left("MUG-1"), 3);
  t.match(await orders("GET", "/api/v1/orders?product_id=mug1"), { body: { data: [{ product_id: "MUG-1" }] } });
  t.match(await order("SAUCER", 50), { status: 201 }, "an unknown product is sold without a stock check");
});

t.test("an exact product id match takes precedence, and an ambiguous match is rejected", async (t) => {
  const shop = await startShop(t);
  await stockUp(shop, { cup: 5 });
  t.match(await shop.order("cup"), { status: 201, body: { data: { product_id: "cup" } } });
  t.match(await shop.order("Cup"), { status: 409, body: { error: { message: /may be CUP or cup: / } } });
  t.same([shop.left("CUP"), shop.left("cup")], [5, 3]);
});

t.test("a deleted product isn't sold unless it is re-created", async (t) => {
  const shop = await startShop(t);
  const { data } = (await shop.order("PLATE")).body;
  await shop.orders("PUT", "/api/v1/orders/1", { status: "cancelled" });
  t.match(data, { id: 1 });
  await remove(shop, "PLATE");
  for (const written of ["PLATE", "plate"]) {
    t.match(await shop.order(written), { status: 409, body: { error: { message: "product PLATE was deleted" } } });
  }
  t.match(await shop.orders("PUT", "/api/v1/orders/1", { status: "pending" }), { status: 409 });
  t.equal(shop.replica.orders.tables.highestIds.orders, 1);
  await stockUp(shop, { PLATE: 3 });
  t.match(await shop.order("plate"), { status: 201 });
  t.equal(shop.left("PLATE"), 1);
});

t.test("a retried order returns its original response, even if the product has since been deleted", async (t) => {
  const shop = await startShop(t);
  const key = { "idempotency-key": "cart" };
  const first = await shop.order("plate", 2, key);
  await remove(shop, "PLATE");
  t.same((await shop.order("plate", 2, key)).body, first.body);
  t.equal((await shop.order("cup", 2, key)).status, 409);
  t.equal(shop.left("CUP"), 5);
});

t.test(
  "reopening an order deducts stock if its product has been added to the inventory since the order was placed",
  async (t) => {
    const shop = await startShop(t);
    await shop.order("saucer");
    await shop.orders("PUT", "/api/v1/orders/1", { status: "cancelled" });
    await stockUp(shop, { SAUCER: 5 });
    await shop.orders("PUT", "/api/v1/orders/1", { status: "pending" });
    t.equal(shop.left("SAUCER"), 3);
    t.match(await shop.orders("PUT", "/api/v1/orders/1", { status: "cancelled" }), { status: 200 });
    t.equal(shop.left("SAUCER"), 5);
  },
);

t.test("a shop can be configured to sell only products that are in the inventory", async (t) => {
  const { order } = await startShop(t, { sellsStockOnly: true });
  t.match(await order("SAUCER"), { status: 409, body: { error: { message: "stock has no product SAUCER" } } });
  t.match(await order("cup"), { status: 201 });
});
