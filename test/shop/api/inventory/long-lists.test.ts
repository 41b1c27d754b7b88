import { setImmediate as turn } from "node:timers/promises";
import t from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { LoneReplica, startStockServer, stockOf } from "./stock-edge.js";

t.test("a large batch returns all results in order, and other requests can complete while it runs", async (t) => {
  const edge = await startStockServer(t);
  const product = { productId: "A", name: "A", available: 2000, price: 1 };
  await edge.call("POST", "/v1/admin/products/create", { products: [product] }, "admin-demo");
  const updates = Array.from({ length: 1201 }, (_, place) => {
    return { productId: "A", delta: -1, version: 1 + place, idempotencyKey: `a rather long key ${place}` };
  });
  const answered: string[] = [];
  const noteResponse = (name: string) => (answer: Awaited<ReturnType<typeof edge.call>>) => {
    answered.push(name);
    return answer;
  };
  const [{ headers, text, body }] = await Promise.all([
    edge.call("POST", "/v1/inventory/updates", { storeId: "s", updates }).then(noteResponse("list")),
    edge.call("GET", "/v1/inventory/A").then(noteResponse("product")),
  ]);
  t.same(answered, ["product", "list"]);
  t.equal(text, `${JSON.stringify(body)}\n`);
  t.equal(headers["content-type"], "application/json");
  t.same(body["summary"], { total: updates.length, succeeded: updates.length, failed: 0 });
  const quantities = (body["results"] as { newQuantity: number }[]).map(({ newQuantity }) => newQuantity);
  t.same(
    quantities,
    updates.map((_, place) => 1999 - place),
  );
});

t.test("chunks of large batches are interleaved and don't block other changes", async (t) => {
  const node = new LoneReplica(NEWEST_LEVEL);
  // Proposals are held back here. Calling an element lets the replica apply that chunk.
  const heldProposals: (() => void)[] = [];
  const stock = stockOf(node, {
    level: node.level,
    read: (deadlineMs, waiter) => node.read(deadlineMs, waiter),
    propose: (...asked) => void heldProposals.push(() => node.propose(...asked)),
  });
  const create = (list: number, count: number) => {
    const products = Array.from({ length: count }, (_, place) => {
      return { productId: `${list}-${place}`, name: "A", available: 1, price: 1, version: 0 };
    });
    return stock.change({ author: undefined, body: { $case: "create", value: { products } } }, undefined, 60_000);
  };
  const lists = [1, 2, 3, 4].map((list) => create(list, 250));
  await turn();
  const chunksInFlight = heldProposals.length;
  t.ok(chunksInFlight < lists.length, `${chunksInFlight} parts at once`);
  const single = create(5, 1);
  t.equal(heldProposals.length, chunksInFlight + 1);
  heldProposals.pop()?.();
  t.match(await single, [{ refusal: "" }]);
  while (heldProposals.length > 0) {
    t.ok(heldProposals.length <= chunksInFlight);
    heldProposals.shift()?.();
    await turn();
  }
  for (const outcomes of await Promise.all(lists)) {
    t.equal(outcomes.filter(({ refusal }) => refusal === "").length, 250);
  }
});

t.test("each chunk of a large batch gets the same timeout as a single stock change", async (t) => {
  const node = new LoneReplica(NEWEST_LEVEL);
  // Whole milliseconds, because sums of fractions would be rounded.
  let now = Math.ceil(performance.now());
  t.intercept(performance, "now", { value: () => now });
  const deadlines: number[] = [];
  const stock = stockOf(node, {
    level: node.level,
    read: (deadlineMs, waiter) => node.read(deadlineMs, waiter),
    propose: (command, deadlineMs, waiter) => {
      deadlines.push(deadlineMs);
      now += 150;
      node.propose(command, deadlineMs, waiter);
    },
  });
  const products = Array.from({ length: 1200 }, (_, place) => {
    return { productId: `${place}`, name: "A", available: 1, price: 1, version: 0 };
  });
  // The 12 chunks take 150 ms each. A chunk may take 1000 ms, but the whole batch only 2000 ms, so the last chunks get
  // whatever time remains.
  await stock.change({ author: undefined, body: { $case: "create", value: { products } } });
  t.same(deadlines, [1000, 1000, 1000, 1000, 1000, 1000, 1000, 950, 800, 650, 500, 350]);
});
