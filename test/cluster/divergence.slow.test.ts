import { join } from "node:path";
import t from "tap";
import { closeStores, openStores } from "../../src/raft/data-dir/open-stores.js";
import { flush } from "../../src/raft/offline/stores.js";
import { scanRows } from "../../src/raft/state-machine/row-scan.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { ADMIN_KEY, agreedLeader, realClusterIn } from "./harness/real-cluster.js";
import { fetch, until } from "./harness/wait.js";

async function call(cluster: LocalCluster, id: number, path: string, body?: object) {
  const response = await fetch(`${cluster.rest(id)}${path}`, {
    method: body === undefined ? "GET" : "POST",
    headers: { "content-type": "application/json", "x-api-key": ADMIN_KEY },
    body: body === undefined ? null : JSON.stringify(body),
  });
  return { status: response.status, text: await response.text() };
}

function draw(cluster: LocalCluster, id: number, document: string) {
  return call(cluster, id, "/api/v1/next", { prefix: "INV", document_ref: document });
}

function untilReason(cluster: LocalCluster, id: number, reason: RegExp) {
  return until(async () => reason.test((await call(cluster, id, "/ready").catch(() => undefined))?.text ?? ""));
}

/**
 * Starts a cluster and corrupts one follower, `wrong`: it loses the row with the old definition under which document
 * "x" got its number, which is now void. The next draw for "x" reads that row, so apply throws on this node only.
 */
async function damagedCluster(t: Parameters<typeof realClusterIn>[0]) {
  const { cluster, dataDir } = await realClusterIn(t);
  const leader = await agreedLeader(cluster);
  const [wrong = 0, third = 0] = cluster.ids.filter((id) => id !== leader);
  t.match(await draw(cluster, wrong, "x"), { text: /INV000001/ });
  t.match(await call(cluster, wrong, "/api/v1/sequences/INV", { description: "changed" }), { status: 200 });
  t.match(await call(cluster, wrong, "/api/v1/void", { prefix: "INV", counter: 1, reason: "typo" }), { status: 200 });
  await cluster.kill(wrong, "SIGTERM");
  const stores = await openStores({ dataDir: join(dataDir, `node-${wrong}`), nodeId: wrong, notice: () => undefined });
  // "m1/v/INV/" is the key prefix of INV's earlier definitions.
  const rows = await scanRows(stores.state, { gte: "m1/v/INV/", lt: "m1/v/INV0", limit: 10 });
  t.equal(rows.length, 1);
  for (const { key } of rows) stores.state.delete(key);
  await flush(stores.state);
  await closeStores(stores);
  await cluster.restart(wrong);
  return { cluster, leader, wrong, third };
}

t.test(
  "a node that hits an error because a row is missing stops issuing numbers and stays out of service",
  async (t) => {
    const { cluster, leader, wrong } = await damagedCluster(t);
    t.match(await draw(cluster, leader, "x"), { text: /INV000002/ });
    t.match(await draw(cluster, wrong, "y"), { text: /NOT_EXECUTED|OUTCOME_UNKNOWN/ });
    await untilReason(cluster, wrong, /differs from the majority's/);
    await cluster.kill(wrong, "SIGTERM");
    // Don't await the restart: it waits until the node is ready, and this node never will be.
    cluster.restart(wrong).catch(() => undefined);
    await untilReason(cluster, wrong, /differs from the majority's/);
    for (const path of ["/api/v1/status/INV", "/api/v1/status/INV?consistency=local", "/api/v1/cluster/backup"]) {
      t.match(await call(cluster, wrong, path), { status: 503, text: /NOT_EXECUTED/ }, path);
    }
    t.match(await draw(cluster, wrong, "y"), { status: 503, text: /NOT_EXECUTED/ });
    for (const path of ["/api/v1/cluster", "/metrics"])
      t.match(await call(cluster, wrong, path), { status: 200 }, path);
    await until(async () =>
      /can't become the leader/.test((await call(cluster, wrong, "/api/v1/cluster/leader", { id: wrong })).text),
    );
    t.match(await draw(cluster, leader, "y"), { text: /INV000003/ });
  },
);

t.test("when two voters diverge and the third is lost, `folio members trust` breaks the tie", async (t) => {
  const { cluster, leader, wrong, third } = await damagedCluster(t);
  // A key of the cluster must do too, although no node can confirm it with a read during the tie.
  const { key } = JSON.parse(
    (await call(cluster, leader, "/api/v1/keys", { name: "ops", role: "administrator" })).text,
  );
  await cluster.kill(third);
  await draw(cluster, leader, "x");
  for (const id of [leader, wrong]) await untilReason(cluster, id, /no majority has decided/);
  const server = ["--server", cluster.rest(wrong), "--api-key", key];
  t.match(await folio(["members", "trust", String(leader), ...server]), { code: 0 });
  await untilReason(cluster, wrong, /differs from the majority's/);
  t.match(await draw(cluster, leader, "y"), { text: /INV000003/ });
  t.match(await folio(["audit", "--kind", "memberChanged", "--server", cluster.rest(leader), "--api-key", ADMIN_KEY]), {
    stdout: /trust/,
  });
});
