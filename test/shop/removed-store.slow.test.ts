import { equal } from "node:assert/strict";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { InProcessNode } from "../cluster/harness/in-process-node.js";
import { ADMIN_KEY, HOST } from "../cluster/harness/real-cluster.js";
import { fetch, until, within } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { shopAt } from "./shop-node.js";

const REJECTED = { status: 409, code: "CONFLICT", cause: "memberInUse" };

/**
 * Node 1 with ten lamps, and node 2, the store s1, which has four of them. Node 3 can be started as a plain learner,
 * and nodes 3 and 4 as voters.
 */
async function shopWithStore(t: Test, storeKind: "voter" | "learner") {
  const folder = temporaryFolder(t);
  const ports = await freePorts(5, HOST);
  const { rest: inventoryPort, grpc: storePort } = ports(5);
  const peer = `${HOST}:${ports(1).peer}`;
  const url = (id: number) => `http://${HOST}:${ports(id).rest}`;
  const settings = [
    { PEERS: `1=${peer}`, ORDERS_ENABLED: "true", INVENTORY_PORT: `${inventoryPort}` },
    { JOIN: peer, VOTER: `${storeKind === "voter"}`, STORE_ID: "s1", STORE_PORT: `${storePort}` },
    { JOIN: peer, VOTER: "false" },
  ];
  /** @returns a function that stops the node */
  const start = async (id: number, changed: NodeJS.ProcessEnv = {}) => {
    const own = { NODE_ID: `${id}`, ADMIN_API_KEYS: ADMIN_KEY, DATA_DIR: join(folder, `${id}`), TIME_ZONE: "UTC" };
    const env = { ...portVariables(ports(id)), ...own, ...(settings[id - 1] ?? settings[2]), ...changed };
    const node = await InProcessNode.start({ id, env, logPath: join(folder, `${id}.log`) });
    const stop = async () => {
      node.signal("SIGTERM");
      await within(`node ${id} to stop`, node.exited);
    };
    t.teardown(stop);
    await until(async () => (await fetch(`${url(id)}/ready`).catch(() => undefined))?.ok === true);
    return stop;
  };
  const [stopCentre, stopStore] = [await start(1), await start(2)];
  const { call, run } = shopAt(url(1));
  equal((await call("POST /products", { product_id: "LAMP", name: "Lamp", available: 10, price: 1 })).status, 201);
  const runAtInventory = shopAt(`http://${HOST}:${inventoryPort}`).run;
  equal((await runAtInventory("stock allot s1 LAMP 4")).code, 0);
  return {
    call,
    run,
    runAtInventory,
    start,
    stopCentre,
    stopStore,
    removeAt: (id: number, member: number | string) => shopAt(url(id)).call(`DELETE /cluster/members/${member}`),
    takeShareBack: async () => equal((await run("stock move LAMP 4 --from s1 --force")).code, 0),
    memberIds: async () => (await call("GET /cluster")).nodes.map(({ id }: { id: number }) => id),
  };
}

t.test("a store can't be removed until its shares are taken back", async (t) => {
  const { run, start, removeAt, takeShareBack, memberIds } = await shopWithStore(t, "learner");
  await start(3);
  const detail = /^node 2 runs store s1, which has shares \(4 in all\).*s1.* --force.*lost/;
  for (const id of [1, 2, 3]) t.match(await removeAt(id, 2), { ...REJECTED, detail }, `at node ${id}`);
  t.match(await removeAt(1, "2?final=true"), REJECTED);
  t.match(await run("members remove 2"), { code: 4, stderr: /node 2 runs store s1.*--from s1 --force/ });
  t.match(await removeAt(1, 3), { status: 200 }, "another learner can be removed");
  t.same(await memberIds(), [1, 2]);
  await takeShareBack();
  t.match(await run("members remove 2 --final"), { code: 0 });
  t.match(await run("members remove 2 --final"), { code: 0 }, "a retry succeeds");
  t.same(await memberIds(), [1]);
});

t.test("an offline store can't be removed either, even by a node that has restarted since", async (t) => {
  const { start, stopCentre, stopStore, removeAt, takeShareBack, memberIds } = await shopWithStore(t, "learner");
  await stopStore();
  t.match(await removeAt(1, 2), { ...REJECTED, detail: /^node 2 runs store s1/ });
  await stopCentre();
  await start(1);
  t.match(await removeAt(1, 2), { ...REJECTED, detail: /^node 2 .*may run store s1/ });
  await takeShareBack();
  t.match(await removeAt(1, 2), { status: 200 });
  t.same(await memberIds(), [1]);
});

t.test("a learner that was never heard can be removed if the stores run on other nodes", async (t) => {
  const { call, start, stopCentre, removeAt } = await shopWithStore(t, "learner");
  await (await start(3))();
  await stopCentre();
  await start(1);
  await until(async () => (await call("GET /cluster")).nodes[1].name === "Store s1");
  t.match(await removeAt(1, 3), { status: 200 });
});

t.test("without ORDERS_ENABLED, the rejection names the commands of the inventory port", async (t) => {
  const { start, stopCentre, removeAt, runAtInventory } = await shopWithStore(t, "learner");
  await stopCentre();
  await start(1, { ORDERS_ENABLED: "false" });
  const detail = /`folio stock allotments`.*`folio stock allot s1 <product> 0 --force`/;
  t.match(await removeAt(1, 2), { ...REJECTED, detail });
  t.match(await runAtInventory("stock allot s1 LAMP 0 --force"), { code: 0 });
  t.match(await removeAt(1, 2), { status: 200 });
});

t.test("a voter that was never heard must stay if no learner can be the store", async (t) => {
  const { run, start, stopCentre, stopStore, removeAt, takeShareBack } = await shopWithStore(t, "voter");
  await start(3, { VOTER: "true" });
  equal((await run("members --voters 3")).code, 0);
  await stopStore();
  await stopCentre();
  await start(1);
  t.match(await removeAt(1, 2), { ...REJECTED, detail: /^node 2 .*may run store s1/ });
  await takeShareBack();
  t.match(await removeAt(1, 2), { status: 200 });
});

t.test("a voter that was never heard can be removed if a silent learner can be the store", async (t) => {
  const { run, start, stopCentre, stopStore, removeAt } = await shopWithStore(t, "learner");
  await start(3, { VOTER: "true" });
  const stopVoter = await start(4, { VOTER: "true" });
  equal((await run("members --voters 3")).code, 0);
  await stopStore();
  await stopVoter();
  await stopCentre();
  await start(1);
  t.match(await removeAt(1, 4), { status: 200 });
});

t.test("members resize stops at a voter that is a store with shares", async (t) => {
  const { run, takeShareBack, memberIds } = await shopWithStore(t, "voter");
  equal((await run("members --voters 2")).code, 0);
  t.match(await run("members resize 1"), { code: 4, stderr: "node 2 runs store s1" });
  await takeShareBack();
  t.match(await run("members resize 1"), { code: 0 });
  t.same(await memberIds(), [1]);
});
