import { existsSync } from "node:fs";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import type { Members } from "../../src/tools/cli/launcher/control.js";
import type { LocalCluster, LocalClusterOptions } from "../../src/tools/cli/launcher/launcher.js";
import { whyNoQuorum } from "../../src/tools/cli/launcher/readiness.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { next } from "./harness/folio-cluster.js";
import { TestCluster } from "./harness/real-cluster.js";
import { until } from "./harness/wait.js";

/** Starts three nodes, with ports for a fourth. The teardown stops them and deletes their folder. */
async function ownCluster(t: Test, options: Partial<LocalClusterOptions>): Promise<LocalCluster> {
  const dataDir = temporaryFolder(t);
  const cluster = new TestCluster({
    nodes: 3,
    dataDir,
    ports: await freePorts(4, "127.0.0.1"),
    env: { AUTO_CREATE: "true" },
    ...options,
  });
  t.teardown(() => cluster.stop());
  await cluster.start();
  return cluster;
}

t.test("a node is restarted if removing it from the cluster fails", async (t) => {
  const cluster = await ownCluster(t, { removalMs: 3000 });
  const pid = cluster.pid(1);
  const refused = t.rejects(cluster.removeNode(1), {
    name: "LaunchError",
    message: /^could not remove node 1: .* The node was restarted$/,
  });
  // removeNode first stops node 1. Kill the other two at that moment, before it can ask them to remove the node.
  await until(() => cluster.pid(1) === undefined, { pollMs: 0 });
  await Promise.all([cluster.kill(2), cluster.kill(3)]);
  await until(() => cluster.pid(1) !== undefined);
  t.not(cluster.pid(1), pid);
  await Promise.all([cluster.restart(2), cluster.restart(3)]);
  await refused;
  t.same(cluster.ids, [1, 2, 3]);
  t.equal(await next(cluster.rest(1), "SG"), "SG000001");

  // Without a quorum, adding a node fails at once.
  for (const id of [2, 3]) await cluster.kill(id);
  // The reason depends on whether node 1 has already noticed, and stopped serving.
  const views = [undefined, { ready: true, healthy: false, nodes: [] }];
  const reasons = views.map((view) => whyNoQuorum(view, () => false)).join("|");
  await t.rejects(cluster.addNode(), { name: "LaunchError", message: new RegExp(`^cannot add a node: (${reasons})$`) });
  t.notOk(existsSync(cluster.logPath(4)), "the new node wasn't started");
  t.same(cluster.members, { ids: [1, 2, 3], joined: [] });
});

t.test(
  "the launcher stops a new node that can't join because quorum was lost, and omits it from the saved member list",
  async (t) => {
    let noted: Members | undefined;
    let killed: Promise<unknown> | undefined;
    const cluster = await ownCluster(t, {
      readyMs: 12_000,
      onMembers: (members) => {
        noted = members;
        // The quorum is lost as soon as the change has started.
        killed ??= Promise.all([cluster.kill(2), cluster.kill(3)]);
      },
    });
    await t.rejects(cluster.addNode(), {
      name: "LaunchError",
      message: /^node 4 failed to serve.*Node 4 was stopped.*it may or may not be a member.*folio members remove 4/s,
    });
    t.equal(cluster.pid(4), undefined);
    t.same(noted, { ids: [1, 2, 3], joined: [] });
    await killed;
  },
);
