import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import t, { type Test } from "tap";
import { changeOf } from "../../../src/shop/api/inventory/routes.js";
import { until, within } from "../../cluster/harness/wait.js";
import type { LoneReplica } from "../api/inventory/stock-edge.js";
import { centralNodeWith, openStore } from "./lone-store.js";

// A store has registered once the cluster knows the id of its `journal`, where it records offline sales.

/** The unsold units of product A, including the stores' shares. */
function left(centre: LoneReplica): number {
  const product = centre.inventory.tables.product("A");
  return (product?.available ?? 0) + (product?.setAside ?? 0);
}

t.test(
  "an offline store sells only its allocated stock, keeps its sales across a restart, and syncs them exactly once",
  async (t) => {
    const centre = await centralNodeWith(4);
    const directory = t.testdir();
    let store = await openStore(t, centre, directory);
    await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
    t.match(await store.sell(1, 2, "a"), { status: 200, body: { newQuantity: 5, newVersion: 3, applied: true } });
    t.match(await store.call("GET", "/api/inventory/A"), {
      headers: { age: "0" },
      body: { available: 5, setAside: 4 },
    });

    store.line.cut();
    await until(async () => (await store.call("GET", "/health")).status === 503);
    t.match(await store.call("GET", "/v1/store/inventory?limit=5"), {
      status: 200,
      body: { products: [{ productId: "A", available: 4, version: 3 }], pagination: { total_count: 1 } },
    });
    t.match(await store.sell(3, 3, "b"), { status: 200, body: { newQuantity: 1, newVersion: 4 } });
    t.match(
      await store.sell(3, 3, "b"),
      { status: 200, body: { newQuantity: 1, newVersion: 4 } },
      "an offline retry gets the same response",
    );
    t.match(await store.sell(1, 3, "c"), { status: 409, body: { errorType: "version_conflict", newVersion: 4 } });
    t.match(await store.sell(2, 4, "d"), { status: 400, body: { errorType: "insufficient_inventory" } });
    t.match(await store.call("GET", "/v1/store/sync/status"), { body: { lastSyncSuccess: false, unsettledSales: 1 } });
    t.match(await store.call("POST", "/v1/store/sync/force"), {
      status: 500,
      body: { error: { code: "sync_failed" } },
    });
    t.notOk(await store.backend.retire(), "a store with unsynced sales can't retire");
    await store.stop();

    store = await openStore(t, centre, directory);
    await until(() => Promise.resolve(store.backend.unsettledSales === 0));
    t.equal(left(centre), 10 - 1 - 3);
    t.equal(centre.inventory.tables.share("s1", "A"), 1);
    t.match(await store.call("GET", "/v1/store/inventory/A"), { body: { available: 5, version: 4 } });
    t.match(
      await store.sell(3, 3, "b"),
      { status: 200, body: { newVersion: 4 } },
      "a retry after the sync is still recognized",
    );
    t.equal(left(centre), 6);
    t.ok(await store.backend.retire());
    t.equal(centre.inventory.tables.store("s1").journal, "", "retiring frees the store's id for another node");
    await store.stop();
  },
);

t.test("a sale whose response is lost in a disconnect is recorded exactly once", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  // The link breaks while the next sale is in flight. The cluster applies it at `mend`, but the store gets no response.
  store.line.cutAtNextCall();
  t.match(await store.sell(2, 2, "a"), { status: 200, body: { applied: true } });
  t.equal(store.backend.unsettledSales, 1);
  t.match(await store.sell(9, 3, "b"), { status: 400, body: { errorType: "insufficient_inventory" } });
  store.line.mend();
  await until(() => Promise.resolve(store.backend.unsettledSales === 0));
  t.equal(left(centre), 8);
  t.equal(
    centre.inventory.tables.share("s1", "A"),
    4,
    "the store's allocation is unchanged, because the cluster recorded the sale",
  );
  await store.stop();
});

t.test("a sale with an unknown outcome is never reported as rejected", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  store.line.cutAtNextCall();
  t.match(
    await store.sell(5, 2, "a"),
    { status: 500, body: { errorType: "timeout" } },
    "a sale that exceeds the store's allocation is reported as a timeout",
  );
  await until(async () => (await store.call("GET", "/health")).status === 503);
  t.match(await store.sell(5, 2, "a"), { status: 500, body: { errorType: "timeout" } });
  store.line.mend();
  await until(async () => (await store.call("GET", "/health")).status === 200);
  t.match(await store.sell(5, 2, "a"), { status: 200, body: { newQuantity: 1, newVersion: 3 } });
  t.equal(left(centre), 5);
  await store.stop();
});

t.test("an offline store with no allocated stock shows the last known quantities and rejects sales", async (t) => {
  const centre = await centralNodeWith(0);
  const store = await openStore(t, centre, t.testdir());
  await until(async () => (await store.call("GET", "/health")).status === 200);
  store.line.cut();
  t.match(await store.call("GET", "/v1/store/inventory/A"), { body: { available: 10 } });
  t.match(await store.sell(2, 1, "a"), { status: 500, body: { errorType: "server_error" } });
  t.match(await store.call("GET", "/v1/store/inventory/B"), {
    status: 404,
    body: { error: { code: "product_not_found" } },
  });
  t.match(await store.call("GET", "/v1/store/inventory", undefined, "x"), { status: 401, body: { error: String } });
  t.equal(left(centre), 10);
  await store.stop();
});

/** A store that has reconnected, and waits for the cluster to book one offline sale. */
async function reportingStore(t: Test) {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  t.teardown(() => {
    store.line.mend();
    return store.stop();
  });
  await until(() => centre.inventory.tables.store("s1").journal !== "");
  store.line.cut();
  t.match(await store.sell(1, 2, "a"), { status: 200 });
  store.line.holdCommands();
  await until(() => store.line.heldCommands.length > 0);
  return { centre, store };
}

t.test("a store stays connected while the cluster is slow to book its offline sales", async (t) => {
  const { centre, store } = await reportingStore(t);
  store.line.passTime();
  await until(async () => (await store.call("GET", "/health")).status === 200);
  t.equal(store.line.heldCommands.length, 1, "the sale is reported once");

  const beyondShare = store.sell(5, 3, "b");
  store.line.mend();
  t.match(await beyondShare, { status: 200, body: { newQuantity: 1 } }, "the next sale uses the central stock");
  t.equal(left(centre), 10 - 1 - 5);
});

t.test("a store sells from its share if a customer has waited too long for earlier sales to be booked", async (t) => {
  const { centre, store } = await reportingStore(t);
  t.match(await within("the sale", store.sell(1, 3, "b")), { status: 200, body: { newQuantity: 2 } });
  store.line.mend();
  await until(() => store.backend.unsettledSales === 0);
  t.equal(left(centre), 10 - 1 - 1);
});

t.test("a sale that was never sent is rejected for certain, although the report before it timed out", async (t) => {
  const { store } = await reportingStore(t);
  const beyondShare = store.backend.update([changeOf({ productId: "A", delta: -5, version: 3, idempotencyKey: "b" })], {
    principal: "till",
    requestId: "",
    numberFrom: undefined,
  });
  await nextTurn();
  store.line.heldCommands.pop()?.waiter.fail("OUTCOME_UNKNOWN", "the report timed out", 0);
  t.match(await beyondShare, [{ refusal: "server_error" }]);
});

t.test("while a store syncs, a change that only the central stock can take is told to try again", async (t) => {
  const { centre, store } = await reportingStore(t);
  const usedUp = store.sell(3, 3, "b");
  const [beyondShare, returned] = [store.sell(1, 4, "c"), store.sell(-1, 4, "d")];
  t.match(await within("the sale", usedUp), { status: 200, body: { newQuantity: 0 } });
  const tryAgain = { status: 500, body: { errorType: "server_error", errorMessage: /still syncing.*try again/ } };
  t.match(await beyondShare, tryAgain, "a sale after the share is used up");
  t.match(await returned, tryAgain, "a return");
  store.line.mend();
  t.match(await store.sell(1, 4, "c"), { status: 200, body: { newQuantity: 5 } });
  t.equal(left(centre), 10 - 1 - 3 - 1);
});

t.test("a store that is still registering doesn't register again", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir(), "s1", { isSlow: true });
  store.line.holdCommands();
  store.line.answerReads();
  await until(() => store.line.reads >= 4);
  t.equal(store.line.heldCommands.length, 1);
  store.line.mend();
  await store.stop();
});

t.test("a store that stops during a check keeps its journal open until the cluster has responded", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir(), "s1", { isSlow: true });
  store.line.answerReads();
  await until(() => store.line.reads === 2);
  const close = t.capture(store.journal, "close", store.journal.close);
  const stopped = store.backend.stop();
  store.line.holdCommands();
  store.line.answerReads();
  await until(() => store.line.heldCommands.length > 0);
  await nextTurn();
  t.same(close(), []);
  store.line.mend();
  await stopped;
  t.equal(centre.inventory.tables.store("s1").journal, store.journal.id);
  await store.app.close();
});

t.test("a response that took seconds connects a store, but its state is as old as the request", async (t) => {
  const store = await openStore(t, await centralNodeWith(0), t.testdir(), "s1", { isSlow: true });
  store.line.passTime(3000);
  store.line.wallTime += 3000;
  store.line.answerReads();
  await store.backend.firstContact;
  t.match(store.backend.syncStatus(), { isConnected: true, ageSeconds: 3 });
  store.line.mend();
  await store.stop();
});

t.test("a response to a request from before a long freeze doesn't connect a store", async (t) => {
  const store = await openStore(t, await centralNodeWith(0), t.testdir(), "s1", { isSlow: true });
  store.line.passTime(3_600_000);
  store.line.answerReads();
  await store.backend.firstContact;
  t.notOk(store.backend.syncStatus().isConnected);
  store.line.mend();
  await store.stop();
});

t.test("a store that has retired doesn't register again while its node shuts down", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  const journal = () => centre.inventory.tables.store("s1").journal;
  await until(() => journal() !== "");
  t.ok(await store.backend.retire());
  const { reads } = store.line;
  await until(() => store.line.reads >= reads + 2);
  t.equal(journal(), "");
  await store.stop();
});

t.test("two nodes can't act as the same store while it has allocated stock", async (t) => {
  const centre = await centralNodeWith(4);
  const directory = t.testdir();
  const one = await openStore(t, centre, join(directory, "one"));
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  const { journal } = centre.inventory.tables.store("s1");
  const two = await openStore(t, centre, join(directory, "two"));
  await two.backend.refresh();
  two.line.cut();
  t.equal(centre.inventory.tables.store("s1").journal, journal);
  t.match(await two.sell(1, 2, "a"), { status: 500, body: { errorType: "server_error" } });
  await one.stop();
  await two.stop();
});

t.test("a store can sync its sales to a new cluster after having synced earlier sales to another one", async (t) => {
  const directory = t.testdir();
  for (const lifetime of ["the first cluster", "another one"]) {
    const centre = await centralNodeWith(4);
    const store = await openStore(t, centre, directory);
    await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
    store.line.cut();
    t.match(await store.sell(1, 2, lifetime), { status: 200, body: { newQuantity: 3 } });
    store.line.mend();
    await until(() => Promise.resolve(store.backend.unsettledSales === 0));
    t.equal(left(centre), 9, lifetime);
    t.match(await store.sell(1, 3, "b"), { status: 200, body: { newVersion: 4 } });
    await store.stop();
  }
});

t.test("a sale that is retried while being written isn't confirmed until it is on disk", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  store.line.cut();
  await store.backend.refresh();
  const sale = { productId: "A", delta: -1, version: 2, idempotencyKey: "a" };
  const sell = async () => {
    const [outcome] = await store.backend.update([sale], { principal: "", requestId: "", numberFrom: undefined });
    return { refusal: outcome?.refusal, durable: store.journal.oldest(10).length };
  };
  const sold = { refusal: "", durable: 1 };
  t.strictSame(await Promise.all([sell(), sell()]), [sold, sold]);
  await store.stop();
});

t.test("stores whose ids share a prefix don't share idempotency keys", async (t) => {
  const centre = await centralNodeWith(0);
  const directory = t.testdir();
  const one = await openStore(t, centre, join(directory, "one"), "s1");
  const two = await openStore(t, centre, join(directory, "two"), "s1-2");
  t.match(await one.sell(1, 1, "2-x"), { status: 200, body: { newQuantity: 9 } });
  t.match(await two.sell(1, 2, "x"), { status: 200, body: { newQuantity: 8 } });
  await one.stop();
  await two.stop();
});

t.test(
  "when a store's local state can't be trusted, it rejects stock reads and doesn't sell its allocated stock",
  async (t) => {
    const centre = await centralNodeWith(4);
    const store = await openStore(t, centre, t.testdir());
    await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
    store.line.cut();
    await until(async () => (await store.call("GET", "/health")).status === 503);
    Object.assign(store.line, { isDistrusted: true });
    t.throws(() => store.backend.product("A"), { code: "NOT_EXECUTED" });
    const sale = { productId: "A", delta: -1, version: 2, idempotencyKey: "1" };
    const by = { principal: "", requestId: "", keyId: undefined, numberFrom: undefined };
    t.match(await store.backend.update([sale], by), [{ refusal: "server_error" }]);
    Object.assign(store.line, { isDistrusted: false });
    t.match(await store.sell(1, 2, "1"), { status: 200 });
    await store.stop();
  },
);
