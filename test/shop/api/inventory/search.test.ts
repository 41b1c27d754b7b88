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
