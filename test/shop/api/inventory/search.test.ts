import t from "tap";
import { startStockServer } from "./stock-edge.js";

t.test("products are found by words of their id or name, and the matches are paged", async (t) => {
  const { app } = await startStockServer(t);
  const headers = { "x-api-key": "admin-demo" };
  // More products than a search reads at once. Every 500th is a lamp.
  for (let first = 1000; first < 2100; first += 100) {
    const products = Array.from({ length: 100 }, (_, index) => ({
      product_id: `P-${first + index}`,
      name: (first + index) % 500 === 0 ? "Lámpara roja" : "Mug",
    }));
    await app.inject({ method: "PUT", url: "/api/v1/products", headers, payload: { products } });
  }
  const find = async (query: string) => {
    const { data, meta } = (await app.inject({ url: `/api/v1/products?page_size=2&${query}`, headers })).json();
    return { ...meta, ids: data.map((product: { product_id: string }) => product.product_id) };
  };
  const first = await find("search=ROJA+lampara");
  t.has(first, { ids: ["P-1000", "P-1500"], total_count: 3 });
  t.has(await find(`search=roja&cursor=${first.next_cursor}`), { ids: ["P-2000"], total_count: 3 });
  t.has(await find("search=roja&page=2"), { ids: ["P-2000"], total_pages: 2 });
  t.has(await find("search=p-2099"), { ids: ["P-2099"] });
  t.has(await find("search=roja+mug"), { ids: [], total_count: 0 });
  t.has(await find("search="), { total_count: 1100 });
});

t.test("a search sees every change since the search before it", async (t) => {
  const { app } = await startStockServer(t);
  const headers = { "x-api-key": "admin-demo" };
  const put = (product: object) =>
    app.inject({ method: "PUT", url: "/api/v1/products", headers, payload: { products: [product], update: true } });
  const list = async (query: string) => (await app.inject({ url: `/api/v1/products${query}`, headers })).json().data;
  const expectLamps = async (count: number, step: string) => {
    const lamps = (await list("")).filter(({ name }: { name: string }) => name.includes("Lamp"));
    t.equal(lamps.length, count, step);
    t.strictSame(await list("?search=lamp"), lamps, step);
  };
  await put({ product_id: "A", name: "Lamp" });
  await expectLamps(1, "the first search");
  await put({ product_id: "B", name: "Desk Lamp" });
  await expectLamps(2, "a new product");
  await put({ product_id: "B", available: 7, price: 5 });
  await expectLamps(2, "a new quantity and price");
  await put({ product_id: "A", name: "Mug" });
  await expectLamps(1, "a name that loses the word");
  await put({ product_id: "A", name: "Floor Lamp" });
  await expectLamps(2, "a name that gains the word");
});
