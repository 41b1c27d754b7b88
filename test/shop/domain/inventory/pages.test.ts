import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { productKey } from "../../../../src/shop/domain/inventory/machine/keys.js";
import { InventoryQueries } from "../../../../src/shop/domain/inventory/machine/queries.js";
import { LoneReplica, stockOf } from "../../api/inventory/stock-edge.js";

function create(node: LoneReplica, ids: readonly string[]) {
  const products = ids.map((productId) => ({ productId, name: "Lamp", available: 1, price: 1, version: 0 }));
  return stockOf(node).change({ author: undefined, body: { $case: "create", value: { products } } });
}

t.test("paging through all products by offset reads each of them at most twice", async (t) => {
  const node = new LoneReplica(NEWEST_LEVEL);
  await create(
    node,
    Array.from({ length: 500 }, (_, index) => `P${index}`),
  );
  const scan = node.state.scan.bind(node.state);
  let rows = 0;
  node.state.scan = (range, done) => {
    rows += range.limit;
    scan(range, done);
  };
  for (let offset = 0; offset < 500; offset += 10) await node.queries.products({ offset, limit: 10 });
  t.ok(rows >= 500 && rows <= 1000, `${rows} rows were read`);
});

t.test(
  "a page of the list or of a search starts at its offset, whatever was read, created or deleted before",
  async (t) => {
    const all = [..."ABCDEFGHIJ"];
    const step = fc.record({ toggled: fc.option(fc.constantFrom(...all), { freq: 2 }), offset: fc.nat(11) });
    const property = fc.asyncProperty(fc.array(step, { minLength: 20 }), async (steps) => {
      const node = new LoneReplica(NEWEST_LEVEL);
      const ids = new Set(all);
      await create(node, all);
      for (const { toggled, offset } of steps) {
        // This read overlaps the change, and mustn't mislead the next one.
        const overlapping = node.queries.products({ offset, limit: 3 });
        const overlappingSearch = node.queries.products({ offset, limit: 3, search: "lamp" });
        if (toggled !== null && ids.delete(toggled)) {
          await stockOf(node).change({
            author: undefined,
            body: { $case: "delete", value: { productIds: [toggled] } },
          });
        } else if (toggled !== null) {
          ids.add(toggled);
          await create(node, [toggled]);
        }
        await Promise.all([overlapping, overlappingSearch]);
        const { products, total } = await node.queries.products({ offset, limit: 3 });
        deepEqual(await node.queries.products({ offset, limit: 3, search: "lamp" }), { products, total });
        deepEqual(
          products.map(({ productId }) => productId),
          [...ids].sort().slice(offset, offset + 3),
        );
      }
    });
    await t.resolves(fc.assert(property, { seed: 1, numRuns: 20 }));
  },
);

t.test("searches share their reads while products are added, and each sees those from before it", async (t) => {
  const node = new LoneReplica(NEWEST_LEVEL);
  let resume = () => {};
  const paused = new Promise<void>((resolve) => {
    resume = resolve;
  });
  const queries = new InventoryQueries(node.state, node.inventory, () => paused);
  const scans = t.capture(node.state, "scan", node.state.scan);
  const searches: Promise<{ readonly total: number }>[] = [];
  for (let count = 1; count <= 10; count++) {
    await create(node, [`P${count}`]);
    searches.push(queries.products({ offset: 0, limit: 1, search: "lamp" }));
  }
  resume();
  for (const [index, { total }] of (await Promise.all(searches)).entries()) t.ok(total > index, `${total} products`);
  t.equal(scans().length, 2, "the first search reads the products, and the others share one more read");
});

t.test("a search forgets its texts when a snapshot replaces the rows", async (t) => {
  const node = new LoneReplica(NEWEST_LEVEL);
  const countLamps = async () => (await node.queries.products({ offset: 0, limit: 10, search: "lamp" })).total;
  await create(node, ["A", "B"]);
  t.equal(await countLamps(), 2);
  node.state.delete(productKey("B"));
  node.inventory.reload();
  t.equal(await countLamps(), 1);
});
