import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { FolioClient } from "../../src/client/folio-client.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { ADMIN_KEY, agreedLeader, getJson, HOST, realClusterIn } from "./harness/real-cluster.js";
import { fetch, until, WAIT_MS } from "./harness/wait.js";

const SLOW_COPY = { SNAPSHOT_BYTES_PER_SECOND: "65536" };

/** The status of a GET; 0 if the port isn't open. */
async function statusOf(url: string, key?: string): Promise<number> {
  try {
    const response = await fetch(url, { headers: key === undefined ? {} : { "x-api-key": key } });
    await response.arrayBuffer();
    return response.status;
  } catch {
    return 0;
  }
}

async function administer(origin: string, method: string, path: string, body?: object): Promise<{ key: string }> {
  const headers = { "x-api-key": ADMIN_KEY, ...(body && { "content-type": "application/json" }) };
  const response = await fetch(`${origin}/api/v1${path}`, {
    method,
    headers,
    body: body ? JSON.stringify(body) : null,
  });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as { key: string };
}

/** Draws enough that a slow copy takes a few seconds. */
async function fill(address: string): Promise<void> {
  const client = new FolioClient({ addresses: [address], deadlineMs: WAIT_MS });
  const draw = () => client.next("INV", { clientId: crypto.randomUUID().repeat(5) });
  for (let round = 0; round < 20; round++) await Promise.all(Array.from({ length: 40 }, draw));
  client.close();
}

/** Repeats each call, with several in flight, until `isOver`. @returns the statuses that each one got */
async function observe(calls: Readonly<Record<string, () => Promise<number | string>>>, isOver: Promise<unknown>) {
  let isRunning = true;
  const seen = Object.fromEntries(Object.keys(calls).map((name) => [name, new Set<number | string>()]));
  const loops = Object.entries(calls).flatMap(([name, call]) =>
    [1, 2].map(async () => {
      while (isRunning) {
        const began = performance.now();
        seen[name]?.add(await call());
        // The nodes share this thread. The slower they respond, the more of it is left to them.
        await pause(Math.max(25, performance.now() - began));
      }
      seen[name]?.add(await call());
    }),
  );
  try {
    await isOver;
  } finally {
    isRunning = false;
    await Promise.all(loops);
  }
  return Object.fromEntries(
    Object.entries(seen).map(([name, statuses]) => [name, [...statuses].filter((status) => status !== 0).sort()]),
  );
}

/** Starts a client as a new program would, and draws once. */
async function drawAsNewClient(addresses: readonly string[], apiKey: string | undefined): Promise<string> {
  const client = new FolioClient({
    addresses: [...addresses],
    deadlineMs: WAIT_MS,
    ...(apiKey !== undefined && { apiKey }),
  });
  try {
    await client.next("INV");
    return "drawn";
  } catch (error) {
    return String(Object(error).code);
  } finally {
    client.close();
  }
}

async function send(url: string, method: string, body: object, key: string): Promise<number> {
  const headers = { "content-type": "application/json", "x-api-key": key };
  try {
    const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
    await response.arrayBuffer();
    return response.status;
  } catch {
    return 0;
  }
}

async function startCluster(t: Test, env: NodeJS.ProcessEnv) {
  const started = await realClusterIn(t, { run: InProcessNode.start, env });
  await fill(started.cluster.grpc(1));
  return started;
}

t.test("a new node that is copying the data admits no call without a key, and rejects no valid key", async (t) => {
  const { cluster, dataDir, ports } = await startCluster(t, SLOW_COPY);
  const { key } = await administer(cluster.rest(1), "POST", "/keys", { name: "erp", role: "drawer" });
  // Followers learn of a new key a moment after the leader.
  for (const id of cluster.ids) await until(async () => (await statusOf(`${cluster.rest(id)}/api/v1/cluster`)) === 401);
  const free = await freePorts(2, HOST);
  const [own, stockPort] = [free(1), free(2).rest];
  const joiner = await InProcessNode.start({
    id: 4,
    logPath: join(dataDir, "node-4.log"),
    env: {
      NODE_ID: "4",
      ...portVariables(own),
      INVENTORY_PORT: String(stockPort),
      DATA_DIR: join(dataDir, "node-4"),
      JOIN: cluster.ids.map((id) => `${HOST}:${ports(id).peer}`).join(","),
      ADMIN_API_KEYS: ADMIN_KEY,
    },
  });
  t.teardown(async () => {
    joiner.signal("SIGTERM");
    await joiner.exited;
  });
  const rest = `http://${HOST}:${own.rest}`;
  const stock = `http://${HOST}:${stockPort}/v1/inventory`;
  const addresses = [`${HOST}:${own.grpc}`, cluster.grpc(1), cluster.grpc(2)];

  const seen = await observe(
    {
      auditWithoutKey: () => statusOf(`${rest}/api/v1/audit/INV`),
      localReadWithoutKey: () => statusOf(`${rest}/api/v1/sequences?consistency=local`),
      eventsWithoutKey: () => statusOf(`${rest}/api/v1/events`),
      stockWithPresetKey: () => statusOf(stock, "demo"),
      auditWithKey: () => statusOf(`${rest}/api/v1/audit/INV`, key),
      stockWithKey: () => statusOf(stock, key),
      clientWithKey: () => drawAsNewClient(addresses, key),
      clientWithoutKey: () => drawAsNewClient(addresses, undefined),
    },
    until(async () => (await statusOf(`${rest}/ready`)) === 200),
  );
  t.same(seen, {
    auditWithoutKey: [401, 503],
    localReadWithoutKey: [401, 503],
    eventsWithoutKey: [401, 503],
    stockWithPresetKey: [401, 503],
    auditWithKey: [200, 503],
    stockWithKey: [200, 503],
    clientWithKey: ["drawn"],
    clientWithoutKey: ["UNAUTHENTICATED"],
  });
});

for (const [way, env] of Object.entries({ "the log": {}, "a snapshot": { ...SLOW_COPY, LOG_ENTRIES_MAX: "100" } })) {
  t.test(`a node that missed changes of keys, and catches up from ${way}, decides by the new ones`, async (t) => {
    const settings: NodeJS.ProcessEnv = { ...env };
    const { cluster } = await startCluster(t, settings);
    const revoked = await administer(cluster.rest(1), "POST", "/keys", { name: "former", role: "administrator" });
    await until(async () => (await statusOf(`${cluster.rest(3)}/api/v1/keys`, revoked.key)) === 200);
    await cluster.kill(3, "SIGTERM");
    const client = new FolioClient({ addresses: [cluster.grpc(1)] });
    t.teardown(() => client.close());
    const entries = way === "the log" ? 10 : 400;
    for (let entry = 0; entry < entries; entry++) await client.next("INV");
    await administer(cluster.rest(1), "DELETE", "/keys/former");
    const created = await administer(cluster.rest(1), "POST", "/keys", { name: "erp", role: "drawer" });

    const api = `${cluster.rest(3)}/api/v1`;
    const stockPort = (await freePorts(1, HOST))(1).rest;
    settings["INVENTORY_PORT"] = String(stockPort);
    const update = { storeId: "s", productId: "A", delta: -1, version: 1, idempotencyKey: "k" };
    const seen = await observe(
      {
        presetKeysUpdate: () => send(`http://${HOST}:${stockPort}/v1/inventory/updates`, "POST", update, "demo"),
        withoutKey: () => statusOf(`${api}/audit/INV`),
        revokedKey: () => statusOf(`${api}/audit/INV`, revoked.key),
        newKey: () => statusOf(`${api}/audit/INV`, created.key),
        newKeysDraw: () => statusOf(`${api}/next/INV`, created.key),
      },
      cluster.restart(3),
    );
    const decided = Object.entries(seen).map(([name, statuses]) => [name, statuses.filter((one) => one !== 503)]);
    t.same(Object.fromEntries(decided), {
      presetKeysUpdate: [401],
      withoutKey: [401],
      revokedKey: [401],
      newKey: [200],
      newKeysDraw: [200],
    });
  });
}

t.test("a key that was revoked or demoted while a node was down changes nothing through that node", async (t) => {
  const { cluster } = await realClusterIn(t, { run: InProcessNode.start });
  const create = async (name: string) =>
    (await administer(cluster.rest(1), "POST", "/keys", { name, role: "administrator" })).key;
  const [revoked, demoted, valid] = [await create("revoked"), await create("demoted"), await create("valid")];
  const api = `${cluster.rest(3)}/api/v1`;
  await until(async () => (await statusOf(`${api}/keys`, valid)) === 200);
  await cluster.kill(3, "SIGTERM");
  await administer(cluster.rest(1), "DELETE", "/keys/revoked");
  await administer(cluster.rest(1), "POST", "/keys/demoted", { role: "reader" });

  const seen = await observe(
    {
      removal: () => send(`${api}/cluster/members/2?final=true`, "DELETE", {}, revoked),
      handover: () => send(`${api}/cluster/leader`, "POST", {}, revoked),
      ownPromotion: () => send(`${api}/keys/demoted`, "POST", { role: "administrator" }, demoted),
      draw: () => send(`${api}/next`, "POST", { prefix: "INV" }, demoted),
      validKey: () => send(`${api}/cluster/backups`, "POST", { index: 1, bytes: 1 }, valid),
    },
    cluster.restart(3),
  );
  const decided = Object.entries(seen).map(([name, statuses]) => [name, statuses.filter((one) => one !== 503)]);
  t.same(Object.fromEntries(decided), {
    removal: [401],
    handover: [401],
    ownPromotion: [403],
    draw: [403],
    validKey: [200],
  });
});

t.test(
  "without a majority, a cluster key changes nothing, and a key from the settings is still accepted",
  async (t) => {
    const { cluster } = await realClusterIn(t, { run: InProcessNode.start, env: { REQUEST_DEADLINE_MS: "1500" } });
    const leader = await agreedLeader(cluster);
    const { key } = await administer(cluster.rest(leader), "POST", "/keys", { name: "ops", role: "administrator" });
    const api = `${cluster.rest(leader)}/api/v1`;
    await Promise.all(cluster.ids.filter((id) => id !== leader).map((id) => cluster.kill(id, "SIGTERM")));
    await until(async () => !(await getJson<{ healthy: boolean }>(`${api}/cluster`)).healthy);
    // There is no node 9. A node finds that out by itself, once it has accepted the key.
    t.equal(await send(`${api}/cluster/members/9/trust`, "POST", {}, key), 503);
    t.equal(await send(`${api}/cluster/members/9/trust`, "POST", {}, ADMIN_KEY), 404);
    t.equal(await statusOf(`${api}/cluster/backup?consistency=local`, key), 200, "a read needs no majority");
  },
);

for (const hasKeys of [false, true]) {
  t.test(`a node that joins a cluster ${hasKeys ? "with" : "without"} keys logs who can draw`, async (t) => {
    const { cluster, dataDir, ports } = await realClusterIn(t, { run: InProcessNode.start, nodes: 1, nodesMax: 2 });
    if (hasKeys) await administer(cluster.rest(1), "POST", "/keys", { name: "erp", role: "drawer" });
    const place = { NODE_ID: "2", DATA_DIR: join(dataDir, "node-2"), JOIN: `${HOST}:${ports(1).peer}`, VOTER: "false" };
    const env = { ...place, ...portVariables(ports(2)) };
    const joiner = await InProcessNode.start({ id: 2, logPath: join(dataDir, "node-2.log"), env });
    t.teardown(async () => {
      joiner.signal("SIGTERM");
      await joiner.exited;
    });
    const logged = (pattern: RegExp) =>
      readFileSync(joiner.logPath, { encoding: "utf8", flag: "a+" }).match(pattern) ?? [];
    await until(async () => (await statusOf(`http://${HOST}:${ports(2).rest}/ready`)) === 200);
    await until(() => logged(/client calls need/g).length > 0);
    t.same(logged(/client calls need (a key|no API key)/g), [`client calls need ${hasKeys ? "a key" : "no API key"}`]);
    t.equal(logged(/can draw numbers and read everything without a key/g).length, hasKeys ? 0 : 1);
    t.equal(logged(/only this machine can reach/g).length, 1, "no line is repeated");
  });
}
