import t from "tap";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { Load } from "../harness/load.js";
import { VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

// Tests of clusters with mixed versions. The feature level must not rise until every member supports it.

/** This version's level. The other nodes simulate later versions. */
const OLD = NEWEST_LEVEL;
const NEXT = OLD + 2;

function clusterOfNext(size: number): VirtualCluster {
  const cluster = new VirtualCluster(size, 1);
  for (const node of cluster.nodes) node.newestLevel = NEXT;
  return cluster;
}

/** A cluster whose last `old` nodes only support the old level. */
async function mixedCluster(size: number, old: number): Promise<VirtualCluster> {
  const cluster = clusterOfNext(size);
  for (const node of cluster.nodes.slice(size - old)) node.newestLevel = OLD;
  await cluster.start();
  cluster.untilReady();
  return cluster;
}

async function upgrade(node: VirtualNode): Promise<void> {
  await node.crash();
  node.newestLevel = NEXT;
  await node.start();
}

function levels(cluster: VirtualCluster): (number | undefined)[] {
  return cluster.nodes.map(({ replica }) => replica?.level);
}

t.test("a new cluster runs at the newest feature level starting with its first command", async (t) => {
  const cluster = await mixedCluster(3, 0);
  t.equal(cluster.leader.replica?.level, NEXT);
  cluster.time.until(() => levels(cluster).every((level) => level === NEXT));
  t.ok(cluster.leader.notices.some((notice) => notice.includes(`is now at feature level ${NEXT}`)));
});

t.test("during a rolling upgrade under load, the feature level rises once the last node is upgraded", async (t) => {
  const cluster = await mixedCluster(3, 3);
  const load = new Load(cluster);
  for (const node of [...cluster.nodes]) {
    load.run(cluster.nodes, 50);
    t.same(levels(cluster), [OLD, OLD, OLD], `before node ${node.id} is upgraded`);
    await upgrade(node);
    cluster.untilReady();
    load.run(cluster.nodes, 50);
  }
  cluster.time.until(() => levels(cluster).every((level) => level === NEXT));
  load.run(cluster.nodes, 50);
  load.untilAnswered();
  t.equal(load.violation(), undefined);
  t.same(
    cluster.nodes.flatMap(({ failures }) => failures),
    [],
  );
});

t.test(
  "pinning the feature level on one member keeps a version rollback possible until the pin is removed",
  async (t) => {
    const cluster = await mixedCluster(3, 3);
    const [first, second, third] = cluster.nodes as [VirtualNode, VirtualNode, VirtualNode];
    // `holdsLevel` is the setting HOLD_LEVEL, which pins the cluster at its current level.
    third.holdsLevel = true;
    for (const node of [third, first, second]) await upgrade(node);
    cluster.untilReady();
    const load = new Load(cluster);
    load.run(cluster.nodes, 50);
    cluster.time.advance(3000);
    t.same(levels(cluster), [OLD, OLD, OLD], "the level stays pinned after every node is upgraded");
    t.ok(third.notices.some((notice) => notice.includes("holds the cluster at its current feature level")));

    await first.crash();
    first.newestLevel = OLD;
    await first.start();
    load.run(cluster.nodes, 50);
    t.ok(first.isReady, "the previous version starts on data that the new one wrote");
    await upgrade(first);

    await third.crash();
    third.holdsLevel = false;
    await third.start();
    cluster.time.until(() => levels(cluster).every((level) => level === NEXT));
    load.untilAnswered();
    t.equal(load.violation(), undefined);
  },
);

t.test("a joining node that pins the feature level is admitted, even if it restarts before catching up", async (t) => {
  const cluster = await mixedCluster(3, 0);
  const joiner = cluster.joiner(4);
  joiner.newestLevel = NEXT;
  joiner.holdsLevel = true;
  await joiner.start();
  const { storeId, address } = joiner;
  cluster.changed({ kind: "add", nodeId: 4, storeId, address, level: NEXT });
  cluster.time.until(() => joiner.replica?.core !== undefined);
  await joiner.restart();
  t.equal(joiner.replica?.level, 1, "the joining node has applied nothing yet");
  cluster.time.until(() => joiner.isReady);
  t.equal(joiner.replica?.level, NEXT);
});

t.test("the feature level stays pinned when every old node is replaced by a new machine", async (t) => {
  const cluster = await mixedCluster(3, 3);
  const joiners = [4, 5, 6].map((id) => cluster.joiner(id));
  for (const joiner of joiners) {
    joiner.newestLevel = NEXT;
    joiner.holdsLevel = true;
    await joiner.start();
    const { id, storeId, address } = joiner;
    cluster.changed({ kind: "add", nodeId: id, storeId, address, level: NEXT });
    cluster.changed({ kind: "promote", nodeId: id });
  }
  for (const nodeId of [1, 2, 3]) cluster.changed({ kind: "remove", nodeId });
  cluster.time.advance(5000);
  t.same(levels(cluster).slice(3), [OLD, OLD, OLD]);
  for (const { notices } of joiners) t.equal(notices.filter((notice) => notice.includes("HOLD_LEVEL")).length, 1);

  for (const joiner of joiners) {
    joiner.holdsLevel = false;
    await upgrade(joiner);
  }
  cluster.time.until(() => joiners.every(({ replica }) => replica?.level === NEXT));
});

t.test("an initial member that rejoins with an empty disk can pin the feature level", async (t) => {
  const cluster = await mixedCluster(3, 1);
  cluster.options = { autoRejoin: true };
  const node = cluster.node(3);
  await node.crash();
  node.wipe();
  node.holdsLevel = true;
  // Removing the only old member would complete the upgrade, so another node holds the level meanwhile.
  const other = cluster.node(1);
  other.holdsLevel = true;
  await upgrade(other);
  await upgrade(node);
  cluster.changed({
    kind: "add",
    nodeId: 3,
    storeId: node.storeId,
    address: node.address,
    level: NEXT,
    replaces: true,
  });
  cluster.untilReady();
  other.holdsLevel = false;
  await upgrade(other);
  cluster.untilReady();
  cluster.time.advance(5000);
  t.same(levels(cluster), [OLD, OLD, OLD]);
});

t.test(
  "a new cluster starts at the newest feature level, even if its nodes are configured to pin the level",
  async (t) => {
    const cluster = clusterOfNext(3);
    for (const node of cluster.nodes) node.holdsLevel = true;
    await cluster.start();
    cluster.untilReady();
    t.same(levels(cluster), [NEXT, NEXT, NEXT]);
    const [node] = cluster.nodes as [VirtualNode];
    await node.restart();
    cluster.untilReady();
    t.equal(node.replica?.level, NEXT);
  },
);

t.test("a new cluster reaches the newest feature level, even if a pinning node restarts before it does", async (t) => {
  const cluster = clusterOfNext(3);
  for (const node of cluster.nodes) node.holdsLevel = true;
  await cluster.start();
  const node = cluster.node(3);
  cluster.time.until(() => node.replica?.core !== undefined);
  await node.restart();
  cluster.untilReady();
  cluster.time.advance(3000);
  t.same(levels(cluster), [NEXT, NEXT, NEXT]);
});

t.test("a leader that hasn't replayed its log yet doesn't mistake a pinned cluster for a new one", async (t) => {
  for (const size of [1, 3]) {
    const cluster = new VirtualCluster(size, 1);
    for (const node of cluster.nodes) node.newestLevel = OLD;
    await cluster.start();
    cluster.untilReady();
    for (const node of cluster.nodes) await node.crash();
    for (const node of cluster.nodes) Object.assign(node, { newestLevel: NEXT, holdsLevel: true });
    await cluster.start();
    t.same(new Set(levels(cluster)), new Set([1]), "the replayed level isn't in any flush yet");
    cluster.untilReady();
    cluster.time.advance(3000);
    t.same(new Set(levels(cluster)), new Set([OLD]), `${size} nodes`);
  }
});

t.test(
  "when members run three different versions, the cluster stays at the oldest version's feature level",
  async (t) => {
    const cluster = await mixedCluster(3, 3);
    const [first, second, third] = cluster.nodes as [VirtualNode, VirtualNode, VirtualNode];
    await upgrade(first);
    await upgrade(second);
    cluster.time.advance(3000);
    t.same(levels(cluster), [OLD, OLD, OLD]);
    await third.crash();
    third.newestLevel = OLD + 1;
    await third.start();
    cluster.time.until(() => levels(cluster).every((level) => level === OLD + 1));
    cluster.time.advance(3000);
    t.same(levels(cluster), [OLD + 1, OLD + 1, OLD + 1]);
    await upgrade(third);
    cluster.time.until(() => levels(cluster).every((level) => level === NEXT));
  },
);

t.test("an offline member prevents the feature level from rising, because its version is unknown", async (t) => {
  const cluster = await mixedCluster(3, 1);
  const [, , old] = cluster.nodes as [VirtualNode, VirtualNode, VirtualNode];
  await old.crash();
  cluster.time.advance(5000);
  t.equal(cluster.leader.replica?.level, OLD);
  const { members = [] } = cluster.leader.replica?.view() ?? {};
  t.match(members[2], { id: 3, reachable: false, newestLevel: OLD, version: "test" });
  old.newestLevel = NEXT;
  await old.start();
  cluster.time.until(() => levels(cluster).every((level) => level === NEXT));
});

t.test(
  "an upgrade proceeds once the member blocking it is removed, and that member can rejoin after it is upgraded",
  async (t) => {
    const cluster = await mixedCluster(4, 1);
    const old = cluster.nodes[3] as VirtualNode;
    cluster.changed({ kind: "remove", nodeId: 4 });
    cluster.time.until(() => cluster.leader.replica?.level === NEXT);
    cluster.time.advance(3000);
    t.same(old.failures, [], "the removed member never received the command that it doesn't support");
    const { storeId, address } = old;
    const asked = cluster.leader.change({ kind: "add", nodeId: 4, storeId, address, level: OLD });
    cluster.time.until(() => asked.reply !== undefined);
    t.match(asked.reply, {
      outcome: "refused",
      reason: new RegExp(
        `The joining node runs a version of Folio that supports feature levels up to ${OLD}, but the cluster needs level ${NEXT}: upgrade it`,
      ),
    });
    await upgrade(old);
    cluster.changed({ kind: "add", nodeId: 4, storeId, address, level: NEXT });
    cluster.time.until(() => old.isReady);
    t.equal(old.replica?.level, NEXT);
  },
);

t.test(
  "a node on an old version can join a cluster whose feature level it supports, and then blocks feature level upgrades",
  async (t) => {
    const cluster = await mixedCluster(3, 1);
    const joiner = cluster.joiner(4);
    joiner.newestLevel = OLD;
    await joiner.start();
    const { storeId, address } = joiner;
    cluster.changed({ kind: "add", nodeId: 4, storeId, address, level: OLD });
    await upgrade(cluster.nodes[2] as VirtualNode);
    cluster.time.until(() => joiner.isReady);
    cluster.time.advance(3000);
    t.equal(cluster.leader.replica?.level, OLD);
    await upgrade(joiner);
    cluster.time.until(() => levels(cluster).every((level) => level === NEXT));
  },
);

t.test("a member that restarts on an old version fails to start, with instructions for fixing it", async (t) => {
  const cluster = await mixedCluster(3, 0);
  const [node] = cluster.followers as [VirtualNode];
  cluster.time.until(() => node.replica?.level === NEXT);
  const stopped = node.replica?.stop();
  cluster.time.advance(100);
  await stopped;
  await node.crash();
  node.newestLevel = OLD;
  const refusal = `is at feature level ${NEXT}, but this version of Folio supports levels up to ${OLD}: upgrade to the version`;
  await t.rejects(node.start(), new RegExp(refusal));
});
