import fc from "fast-check";
import t from "tap";
import { startServices } from "./services.js";

const ORDER = { user_id: 1, product_id: "P", quantity: 1, total_price: 5 };
interface Listed {
  readonly data: readonly { readonly id: number }[];
  readonly meta: Readonly<Record<"page" | "total_count", number>> & Partial<Record<Cursor, string>>;
}
type Cursor = "next_cursor" | "previous_cursor";

t.test("cursor pagination returns every order exactly once, even while new orders arrive", async (t) => {
  const { users, orders } = await startServices(t);
  await users("POST", "/api/v1/users", { email: "ada@example.com", name: "Ada", age: 36 });
  const place = async (count: number) => {
    for (let left = count; left > 0; left--) await orders("POST", "/api/v1/orders", ORDER);
  };
  const list = async (query: string) => (await orders("GET", `/api/v1/orders?${query}`)).body as Listed;
  const ids = ({ data }: Listed) => data.map(({ id }) => id);
  await place(12);
  const arrivals = fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 3, maxLength: 3 });
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 9 }), arrivals, async (size, arriving) => {
      const read: number[] = [];
      let page = await list(`page_size=${size}`);
      const [newest = 0] = ids(page);
      for (let round = 0; ; round++) {
        read.push(...ids(page));
        await place(arriving[round] ?? 0);
        const { next_cursor: next } = page.meta;
        if (next === undefined) break;
        const following = await list(`page_size=${size}&cursor=${next}`);
        const back = await list(`page_size=${size}&cursor=${following.meta.previous_cursor}`);
        if (ids(back).join() !== ids(page).join()) return false;
        page = following;
      }
      return read.join() === Array.from({ length: newest }, (_, place) => newest - place).join();
    }),
    { numRuns: 15, seed: 4 },
  );
  t.match(await list("page_size=5"), { meta: { page: 1, next_cursor: String, previous_cursor: undefined } });
  t.match(await list("page_size=5&cursor=before-6"), {
    data: [5, 4, 3, 2, 1].map((id) => ({ id })),
    meta: { next_cursor: undefined },
  });
});

t.test("a cursor is rejected if it is invalid or combined with the page parameter", async (t) => {
  const { users, orders, audits } = await startServices(t);
  for (const call of [
    orders("GET", "/api/v1/orders?cursor=7"),
    orders("GET", "/api/v1/orders?cursor=before-7&page=2"),
    users("GET", "/api/v1/users?cursor=before-"),
    audits("GET", "/api/v1/audit-logs?cursor=x"),
  ]) {
    t.match(await call, { status: 400, body: { error: { code: "VALIDATION_ERROR", message: /^(cursor|page): / } } });
  }
});
