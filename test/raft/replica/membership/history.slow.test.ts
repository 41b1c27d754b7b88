import t from "tap";
import type { ChangeMembersRequest } from "../../../../src/raft/transport/transport.js";
import { SMALL, setApart } from "../harness/lagging-node.js";
import { readyCluster, VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

/** Marks a request as an administrator's. Without it, the request comes from a node itself. */
const by = { principal: "admin", requestId: "" };

function addition({ id, storeId, address }: VirtualNode) {
  return { kind: "add", nodeId: id, storeId, address } as const;
}

function ask(cluster: VirtualCluster, request: ChangeMembersRequest) {
  const asked = cluster.leader.change(request);
  cluster.time.until(() => asked.reply !== undefined);
  return asked.reply;
}

function write(cluster: VirtualCluster, node: VirtualNode): string {
  const answer = node.propose("a line");
  cluster.time.until(() => (answer.result ?? answer.failure) !== undefined);
  return answer.failure ?? "done";
}

async function addNode(cluster: VirtualCluster, id: number, kind: "voter" | "learner"): Promise<VirtualNode> {
  const node = cluster.joiner(id);
  await node.start();
  cluster.changed(addition(node));
  cluster.time.until(() => node.isReady);
  if (kind === "voter") cluster.changed({ kind: "promote", nodeId: id });
  return node;
}

async function restart(cluster: VirtualCluster, nodes: readonly VirtualNode[]): Promise<void> {
  for (const node of nodes) await node.crash();
  for (const node of nodes) await node.start();
  cluster.time.advance(5000);
}

/**
 * Stops a cluster of five. Nodes 1 to 3 restart with empty disks and create a new cluster. Then node 4, the `survivor`,
 * restarts with its old data, and can reach only one follower of the new cluster. A cluster that is `undated` was
 * created before level 9, so its configuration has no history.
 */
async function afterLostVolumes(options: { kind?: "learner"; undated?: readonly ("older" | "newer")[] } = {}) {
  const cluster = new VirtualCluster(3);
  if (options.undated?.includes("older")) cluster.createWithoutHistory();
  (await cluster.start()).untilReady();
  const founders = [...cluster.nodes];
  const survivor = await addNode(cluster, 4, options.kind ?? "voter");
  await addNode(cluster, 5, "voter");
  cluster.time.advance(2000);
  const older = cluster.leader.replica?.view().clusterId ?? "";
  for (const node of cluster.nodes) await node.crash("durable");
  for (const node of founders) node.wipe();
  if (options.undated?.includes("newer")) cluster.createWithoutHistory();
  for (const node of founders) await node.start();
  cluster.untilReady();
  for (const node of [cluster.leader, ...cluster.followers.slice(1)]) cluster.network.cut(node.id, survivor.id);
  await survivor.start();
  cluster.time.advance(1000);
  return { cluster, founders, survivor, older };
}

// Clusters record their creation time from level 9 on. One without that time counts as older than any that has it.
for (const isDated of [false, true]) {
  t.test(
    `a new cluster that discovers an older one ${isDated ? "with" : "without"} a creation time rejects writes until \`folio members dismiss\` is run`,
    async (t) => {
      const { cluster, founders, survivor, older } = await afterLostVolumes({ undated: isDated ? [] : ["older"] });
      const writeAll = () => founders.map((node) => write(cluster, node));
      t.same(writeAll(), ["NOT_EXECUTED", "NOT_EXECUTED", "NOT_EXECUTED"]);
      await survivor.crash();
      await restart(cluster, founders);
      t.same(
        writeAll(),
        ["NOT_EXECUTED", "NOT_EXECUTED", "NOT_EXECUTED"],
        "writes stay blocked after a restart, even with the survivor gone",
      );
      t.match(cluster.leader.replica?.view(), { ready: false, reason: `folio members dismiss ${older}` });
      t.match(ask(cluster, { kind: "dismiss", clusterId: "another", by }), { outcome: "refused", reason: older });

      for (const _ of ["once", "again"])
        t.match(ask(cluster, { kind: "dismiss", clusterId: older, by }), { outcome: "done" });
      await survivor.start();
      await restart(cluster, founders);
      t.same(writeAll(), ["done", "done", "done"]);
    },
  );
}

t.test("a learner from an older cluster doesn't cause a new cluster to stop", async (t) => {
  const { cluster, founders } = await afterLostVolumes({ kind: "learner" });
  for (const node of founders) t.equal(write(cluster, node), "done");
});

t.test(
  "a cluster created before feature level 9 only warns when it discovers an older cluster, even after a restart",
  async (t) => {
    const { cluster, founders, older } = await afterLostVolumes({ undated: ["older", "newer"] });
    await restart(cluster, founders);
    for (const node of founders) t.equal(write(cluster, node), "done");
    t.match(founders.map(({ replica }) => replica?.view().warning).join(), `belongs to cluster ${older}`);
  },
);

t.test("an existing cluster keeps serving when it discovers a newly created cluster", async (t) => {
  const cluster = await readyCluster(1, {});
  const lost = cluster.node(1);
  const survivors = [await addNode(cluster, 2, "voter"), await addNode(cluster, 3, "voter")];
  for (const node of cluster.nodes) await node.crash("durable");
  lost.wipe();
  await lost.start();
  cluster.untilReady();
  for (const node of survivors) await node.start();
  cluster.time.advance(5000);
  t.same(
    cluster.nodes.map((node) => write(cluster, node)),
    ["NOT_EXECUTED", "done", "done"],
  );
});

t.test("after a permanent removal, only an administrator can add that node id again", async (t) => {
  const cluster = await readyCluster(5, {});
  const { leader: retired } = cluster;
  // "retire" is the permanent removal.
  cluster.changed({ kind: "retire", nodeId: retired.id, by });
  cluster.time.until(() => /removal is permanent/.test(retired.replica?.view().reason ?? ""));
  const earlier = cluster.followers.find((node) => node !== retired) ?? retired;
  cluster.changed({ kind: "remove", nodeId: earlier.id, by });
  for (const _ of ["once", "again"]) cluster.changed({ kind: "retire", nodeId: earlier.id, by });
  await restart(cluster, cluster.nodes);
  for (const request of [addition(retired), addition(earlier), { ...addition(retired), storeId: "wiped" }]) {
    t.match(ask(cluster, { ...request, replaces: true }), { outcome: "refused", reason: /removed permanently/ });
  }
  t.match(ask(cluster, { ...addition(retired), by }), { outcome: "done" });
  cluster.changed({ kind: "remove", nodeId: retired.id, by });
  t.match(ask(cluster, addition(retired)), { outcome: "done" }, "the id can be added again after an ordinary removal");
});

t.test("a cluster without a history starts one with its first permanent removal", async (t) => {
  const cluster = new VirtualCluster(3);
  cluster.createWithoutHistory();
  (await cluster.start()).untilReady();
  await addNode(cluster, 4, "learner");
  t.equal(cluster.leader.replica?.core?.configuration.history, undefined);
  t.match(cluster.changed({ kind: "retire", nodeId: 4, by }).configuration?.history, { retiredIds: [4], highestId: 4 });
});

t.test("a learner's request to be promoted is deferred while a voter is unreachable", async (t) => {
  const cluster = await readyCluster(3, {});
  await (await addNode(cluster, 4, "voter")).crash();
  await addNode(cluster, 5, "learner");
  await addNode(cluster, 6, "learner");
  cluster.time.advance(1000);
  t.match(ask(cluster, { kind: "promote", nodeId: 5 }), { outcome: "refused", reason: /unreachable or behind: 4\./ });
  t.match(
    ask(cluster, { kind: "promote", nodeId: 6, by }),
    { outcome: "done" },
    "an administrator can promote a learner anyway",
  );
  cluster.changed({ kind: "remove", nodeId: 4 });
  t.match(ask(cluster, { kind: "promote", nodeId: 5 }), { outcome: "done" });
});

t.test("an expired learner's node id is never reassigned, even after restarts", async (t) => {
  const cluster = await readyCluster(3, { ...SMALL, learnerExpiry: { leastId: 10_000, silenceMs: 5000 } });
  const voters = [...cluster.nodes];
  const first = await addNode(cluster, 10_000, "learner");
  setApart(cluster, first, true);
  cluster.time.until(() => cluster.leader.replica?.view().members.length === 3);
  for (let line = 0; line < 100; line++) write(cluster, cluster.leader);
  cluster.time.advance(2000);
  for (const node of voters) await restart(cluster, [node]);
  const { nodeId } = cluster.changed({ kind: "add", nodeId: 0, storeId: "next", address: "next:1", leastId: 10_000 });
  t.equal(nodeId, 10_001);
  t.match(ask(cluster, addition(first)), { outcome: "done", nodeId: 10_000 });
});
