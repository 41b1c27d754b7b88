import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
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

t.test("a page starts at its offset, whatever was read, created or deleted before", async (t) => {
  const all = [..."ABCDEFGHIJ"];
  const step = fc.record({ toggled: fc.option(fc.constantFrom(...all), { freq: 2 }), offset: fc.nat(11) });
  const property = fc.asyncProperty(fc.array(step, { minLength: 20 }), async (steps) => {
    const node = new LoneReplica(NEWEST_LEVEL);
    const ids = new Set(all);
    await create(node, all);
    for (const { toggled, offset } of steps) {
      // This read overlaps the change, and mustn't mislead the next one.
      const overlapping = node.queries.products({ offset, limit: 3 });
      if (toggled !== null && ids.delete(toggled)) {
        await stockOf(node).change({ author: undefined, body: { $case: "delete", value: { productIds: [toggled] } } });
      } else if (toggled !== null) {
        ids.add(toggled);
        await create(node, [toggled]);
      }
      await overlapping;
      const { products } = await node.queries.products({ offset, limit: 3 });
      deepEqual(
        products.map(({ productId }) => productId),
        [...ids].sort().slice(offset, offset + 3),
      );
    }
  });
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 20 }));
});
