import { createHash } from "node:crypto";
import t from "tap";
import { KeyRing, NO_LIMITS } from "../../../src/sequence/state/api-keys.js";
import { ApiKeys } from "../../../src/server/api/auth/api-keys.js";
import { ClusterCallers } from "../../../src/server/api/rest/hooks/cluster-auth.js";
import { ReplicatedKeys } from "../../../src/server/node/cluster-keys.js";
import { StockAccess } from "../../../src/shop/api/inventory/access.js";
import { until } from "../../cluster/harness/wait.js";
import { stockOf } from "../api/inventory/stock-edge.js";
import { centralNodeWith, openStore } from "./lone-store.js";

const TAKEN = { status: 409, body: { errorType: "invalid_idempotency_key", errorMessage: /use a new key/ } };

t.test("an idempotency key identifies a single sale whether the store is online, offline or reconnected", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  // The store has registered with the cluster once the cluster knows its journal's id.
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  t.match(await store.sell(1, 2, "1"), { status: 200 });
  t.match(await store.sell(2, 3, "1"), TAKEN);
  store.line.cut();
  await until(async () => (await store.call("GET", "/health")).status === 503);
  t.match(await store.sell(2, 3, "1"), TAKEN, "offline, the store rejects reuse of a key from an online sale");
  t.match(await store.sell(1, 2, "1"), { status: 200, body: { newVersion: 3 } });
  t.match(await store.sell(1, 3, "2"), { status: 200, body: { newQuantity: 3 } });
  t.match(await store.sell(2, 4, "2"), TAKEN, "offline, the store rejects reuse of a key from an offline sale");
  const updates = ["3", "3"].map((idempotencyKey, place) => ({
    productId: "A",
    delta: -1,
    version: 4 + place,
    idempotencyKey,
  }));
  t.match(await store.call("POST", "/v1/store/inventory/batch-updates", { updates }), {
    body: { successCount: 1, results: [{ applied: true }, { applied: false, errorMessage: /an earlier change/ }] },
  });
  store.line.mend();
  await until(() => Promise.resolve(store.backend.unsettledSales === 0));
  t.match(await store.sell(2, 5, "2"), TAKEN, "the key stays taken after the sale is synced");
  t.match(await store.sell(1, 3, "2"), { status: 200 });
  t.match(centre.inventory.tables.product("A"), { available: 5, setAside: 2 });
  await store.stop();
});

t.test(
  "while a sale's outcome is unknown, a different sale with the same idempotency key isn't executed",
  async (t) => {
    const centre = await centralNodeWith(4);
    const store = await openStore(t, centre, t.testdir());
    await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
    // The link breaks while the next sale is in flight. The cluster applies it at `mend`, but the store gets no
    // response.
    store.line.cutAtNextCall();
    t.match(await store.sell(5, 2, "a"), { status: 500, body: { errorType: "timeout" } });
    t.match(await store.sell(1, 2, "a"), { status: 500, body: { errorType: "timeout" } });
    store.line.mend();
    await until(async () => (await store.call("GET", "/health")).status === 200);
    t.match(await store.sell(1, 2, "a"), TAKEN);
    await store.stop();
  },
);

t.test("if a sale's response is lost, its outcome stays unknown until the cluster responds to a retry", async (t) => {
  const centre = await centralNodeWith(0);
  const store = await openStore(t, centre, t.testdir());
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  const sale = { productId: "A", delta: -5, version: 1, idempotencyKey: "lost" };
  const sell = async (updates: readonly (typeof sale)[], numberFrom?: string) =>
    (await store.backend.update(updates, { principal: "", requestId: "", keyId: undefined, numberFrom })).at(-1)
      ?.refusal;
  // How the next proposals end, in order. `undefined` lets one through.
  const failures: ("OUTCOME_UNKNOWN" | "NOT_EXECUTED" | undefined)[] = [];
  store.line.propose = (command, deadlineMs, waiter) => {
    const failure = failures.shift();
    if (failure === undefined) centre.propose(command, deadlineMs, waiter);
    else waiter.fail(failure, "no answer", 0);
  };
  const others = Array.from({ length: 100 }, (_, place) => ({ ...sale, productId: "B", idempotencyKey: `${place}` }));
  failures.push("OUTCOME_UNKNOWN", undefined, "NOT_EXECUTED", "NOT_EXECUTED");
  const answers = [await sell([sale]), await sell([...others, sale]), await sell([sale]), await sell([sale])];
  t.strictSame(answers, ["timeout", "timeout", "timeout", ""], "the outcome also stays unknown within a large batch");
  failures.push("OUTCOME_UNKNOWN", "NOT_EXECUTED");
  const numbered = [{ ...sale, idempotencyKey: "numbered" }];
  t.strictSame(
    [await sell(numbered, "DN"), await sell(numbered, "DN")],
    ["timeout", "timeout"],
    "the outcome also stays unknown for a sale with a document number",
  );
  await store.stop();
});

t.test("cross-origin browser requests can't make sales through a store's web UI", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  const sale = { productId: "A", delta: -1, version: 2, idempotencyKey: "a", numberSequence: "INV" };
  const post = async (origin: string) => {
    const headers = { origin, host: "localhost:3010", "content-type": "text/plain" };
    const payload = JSON.stringify(sale);
    return (await store.app.inject({ method: "POST", url: "/api/inventory/updates", headers, payload })).statusCode;
  };
  t.equal(await post("https://evil.example"), 403);
  t.equal(await post("null"), 403);
  t.equal(centre.inventory.tables.product("A")?.available, 6);
  t.equal(await post("http://localhost:3010"), 200, "the store's own page can make a sale");
  await store.stop();
});

t.test(
  "creating the cluster's first API key disables a store's built-in key, and the store accepts the new key",
  async (t) => {
    const centre = await centralNodeWith(4);
    let ring = new KeyRing([], false);
    const held = new ReplicatedKeys(
      () => ring,
      () => 1,
    );
    const keys = new ApiKeys({ clients: [], admins: ["boss"] }, held);
    const callers = new ClusterCallers(keys);
    const accessFor = (clients: readonly string[]) =>
      new StockAccess({ clients, admins: ["boss"] }, () => keys.areMandatory);
    const store = await openStore(t, centre, t.testdir({ one: {} }), "s1", { access: accessFor([]), callers });
    const read = async (key: string) => (await store.call("GET", "/api/inventory/A", undefined, key)).status;
    t.same(
      [await read("demo"), await read("boss")],
      [200, 200],
      "an administrator's key in the settings doesn't disable the built-in key",
    );
    const limits = { limits: NO_LIMITS, formerNames: [], changedAt: 1, changedBy: "boss" };
    const digest = createHash("sha256").update("till-key").digest("hex");
    ring = new KeyRing([{ name: "till", role: "drawer", keys: [{ digest, madeAt: 1 }], ...limits }], true);
    centre.sequence.tables.putKeyRing(ring);
    t.same([await read("demo"), await read("till-key")], [401, 200]);
    const sale = { productId: "A", delta: -1, version: 2, idempotencyKey: "a" };
    const sell = (key: string) => store.call("POST", "/v1/store/inventory/updates", sale, key);
    t.match(await sell("demo"), { status: 401 });
    t.match(await sell("till-key"), { status: 200, body: { applied: true } });
    t.equal(accessFor(["demo"]).caller("demo").length > 0, true, "API_KEYS=demo keeps the built-in key valid");
    await store.stop();
  },
);

/** A store's keys from before its stop, when `till` was a drawer. `catchUp` makes it a reader. */
async function restartedStore() {
  const centre = await centralNodeWith(4);
  const digest = createHash("sha256").update("till-key").digest("hex");
  const till = {
    name: "till",
    keys: [{ digest, madeAt: 1 }],
    limits: NO_LIMITS,
    formerNames: [],
    changedAt: 1,
    changedBy: "boss",
  };
  const ringWith = (role: string) => new KeyRing([{ ...till, role }], true);
  let ring = ringWith("drawer");
  centre.sequence.tables.putKeyRing(ring);
  const callers = new ClusterCallers(
    new ApiKeys(
      { clients: [], admins: [] },
      new ReplicatedKeys(
        () => ring,
        () => 1,
      ),
    ),
  );
  return {
    centre,
    callers,
    catchUp: () => {
      ring = ringWith("reader");
    },
  };
}

for (const [path, body] of [
  ["updates", { productId: "A", delta: -1, version: 2, idempotencyKey: "a", numberSequence: "INV" }],
  ["batch-updates", { updates: [{ productId: "A", delta: -1, version: 2, idempotencyKey: "a" }] }],
] as const) {
  t.test(`a store that has just started checks ${path} by the keys that it has once it has caught up`, async (t) => {
    const { centre, callers, catchUp } = await restartedStore();
    const store = await openStore(t, centre, t.testdir(), "s1", { callers, isSlow: true });
    let isAdmitted = false;
    const find = callers.find.bind(callers);
    callers.find = (...parts) =>
      find(...parts).finally(() => {
        isAdmitted = true;
      });
    const answer = store.call("POST", `/v1/store/inventory/${path}`, body, "till-key");
    await until(() => isAdmitted);
    catchUp();
    store.line.mend();
    t.match(await answer, { status: 403 });
    t.match(centre.inventory.tables.product("A"), { available: 6, setAside: 4 });
    await store.stop();
  });
}

t.test("an offline store keeps selling by the keys that it has", async (t) => {
  const { centre, callers } = await restartedStore();
  const store = await openStore(t, centre, t.testdir(), "s1", { callers });
  await until(() => centre.inventory.tables.store("s1").journal !== "");
  store.line.cut();
  const sale = { productId: "A", delta: -1, version: 2, idempotencyKey: "a" };
  t.match(await store.call("POST", "/v1/store/inventory/updates", sale, "till-key"), { status: 200 });
  t.equal(store.backend.unsettledSales, 1);
  await store.stop();
});

t.test("the history names who sold from the share of a connected store", async (t) => {
  const centre = await centralNodeWith(10);
  const store = await openStore(t, centre, t.testdir());
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  for (const [place, principal] of ["ada", "bob"].entries()) {
    const sale = { productId: "A", delta: -1, version: 2 + place, anyVersion: false, idempotencyKey: principal };
    t.match(await store.backend.update([sale], { principal, requestId: "" }), [{ refusal: "" }]);
  }
  await until(() => Promise.resolve(store.backend.unsettledSales === 0));
  const everything = { productId: "A", before: Number.MAX_SAFE_INTEGER, from: 0, to: Number.MAX_SAFE_INTEGER };
  t.match(await stockOf(centre).history({ ...everything, limit: 2 }), {
    changes: ["bob", "ada"].map((principal) => ({ movement: { kind: "settled", principal } })),
  });
  await store.stop();
});

t.test("the waiting sales of several sellers are reported in one command, which names none of them", async (t) => {
  const centre = await centralNodeWith(10);
  const store = await openStore(t, centre, t.testdir());
  await until(() => centre.inventory.tables.store("s1").journal !== "");
  // While proposals fail, the store stays connected and its sales pile up.
  const { propose } = store.line;
  store.line.propose = (_command, _deadlineMs, waiter) => waiter.fail("NOT_EXECUTED", "no leader", 0);
  const sellers = ["ada", "bob", "ada", "bob"];
  for (const [place, principal] of sellers.entries()) {
    const sale = { productId: "A", delta: -1, version: 2 + place, idempotencyKey: `${place}` };
    t.match(await store.backend.update([sale], { principal, requestId: "" }), [{ refusal: "" }]);
  }
  const proposals = t.capture(store.line, "propose", propose);
  await until(() => store.backend.unsettledSales === 0);
  t.equal(proposals().length, 1);
  const everything = { productId: "A", before: Number.MAX_SAFE_INTEGER, from: 0, to: Number.MAX_SAFE_INTEGER };
  t.match(await stockOf(centre).history({ ...everything, limit: sellers.length }), {
    changes: sellers.map(() => ({ movement: { kind: "settled", principal: /^$/ } })),
  });
  await store.stop();
});

t.test("a sale whose key is a placeholder is rejected, whether the store is online or offline", async (t) => {
  const centre = await centralNodeWith(4);
  const store = await openStore(t, centre, t.testdir());
  await until(() => Promise.resolve(centre.inventory.tables.store("s1").journal !== ""));
  // The store's id has a digit, which mustn't count as part of the key.
  const rejected = { status: 400, body: { errorMessage: /is "null", which looks like a missing value/ } };
  t.match(await store.sell(1, 2, "null"), rejected, "online");
  store.line.cut();
  await until(async () => (await store.call("GET", "/health")).status === 503);
  t.match(await store.sell(1, 2, "null"), rejected, "offline");
  const earlier = { productId: "A", quantity: 1, idempotencyKey: "store-s1/undefined", version: 2, time: centre.time };
  await store.journal.add(earlier, 0);
  t.match(await store.sell(1, 2, "undefined"), { status: 200 }, "a retry of a sale that an earlier version made");
  t.equal(store.backend.unsettledSales, 1);
  await store.stop();
});
