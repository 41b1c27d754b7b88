import { readFileSync } from "node:fs";
import t from "tap";
import { next } from "../../../cluster/harness/folio-cluster.js";
import { ADMIN_KEY, inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { folio } from "../harness/command-line.js";

t.test(
  "removing a node is rejected if too few live voters would remain, and succeeds after the dead node is removed",
  async (t) => {
    const cluster = await inProcessCluster(t);
    const startCount = () => readFileSync(cluster.logPath(1), "utf8").split('"msg":"folio node listens"').length - 1;
    await cluster.kill(3, "SIGTERM");
    const sentence = /^node 1 was not removed: only 1 of the 2 remaining voters is reachable.*start node 3/;
    await t.rejects(cluster.removeNode(1), { name: "LaunchError", message: sentence });
    t.equal(startCount(), 1, "node 1 wasn't stopped");
    t.equal(await next(cluster.rest(1), "SG"), "SG000001", "the cluster still has a quorum");
    t.same(await cluster.removeNode(3), [1, 2]);
    t.same(await cluster.removeNode(1), [2], "one of two voters can be removed");
    t.equal(await next(cluster.rest(2), "SG"), "SG000002");
  },
);

t.test("a cluster that requires API keys can add and remove nodes", async (t) => {
  const cluster = await inProcessCluster(t, { nodesMax: 4, env: { API_KEYS: "a-client" } });
  t.equal(await cluster.addNode(), 4);
  const byHand = await folio(["members", "remove", "2", "--server", cluster.rest(1), "--api-key", ADMIN_KEY]);
  t.equal(byHand.code, 0, byHand.stderr);
  t.same(await cluster.removeNode(4), [1, 3], "the result lists the members, not the running processes");
  t.same(cluster.ids, [1, 2, 3]);
  const trail = await folio(["audit", "--kind", "memberChanged", "--server", cluster.rest(1), "--api-key", ADMIN_KEY]);
  t.match(JSON.parse(trail.stdout), {
    records: [
      { action: "add", node_id: 4, address: /:\d+$/, principal: "node" },
      { action: "promote", node_id: 4, principal: "node" },
      { action: "remove", node_id: 2, principal: /^key:/ },
      { action: "remove", node_id: 4 },
    ],
  });
});
