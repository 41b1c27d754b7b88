import t from "tap";
import { reasonWith } from "../../../../src/raft/causes.js";
import { LIMITS } from "../../../../src/raft/replica/options.js";
import { OLDEST_LIVE_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { MemoryStateDisks } from "../../../../src/raft/storage/memory/state-store.js";
import { Load } from "../harness/load.js";
import { VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

// Tests of clusters below the oldest live level. Their entries are replayed, and they serve once the level has risen.

const OLD = OLDEST_LIVE_LEVEL - 1;

/** Three nodes of an earlier version, which have drawn. */
async function oldCluster(level = OLD) {
  const cluster = new VirtualCluster(3, 1);
  cluster.lostMajorityAdvice = () => reasonWith("lostMajority", "Recover the cluster.");
  for (const node of cluster.nodes) node.newestLevel = level;
  // A configuration with a history would show that a cluster at the first level is new.
  if (level === 1) cluster.createWithoutHistory();
  await cluster.start();
  cluster.untilReady();
  const load = new Load(cluster);
  load.run(cluster.nodes, 30);
  load.untilAnswered();
  return { cluster, load, nodes: cluster.nodes as [VirtualNode, VirtualNode, VirtualNode] };
}

async function restartTogether(nodes: readonly VirtualNode[], newestLevel = OLDEST_LIVE_LEVEL): Promise<void> {
  for (const node of nodes) await node.crash();
  for (const node of nodes) {
    node.newestLevel = newestLevel;
    await node.start();
  }
}

const levels = (nodes: readonly VirtualNode[]) => nodes.map(({ replica }) => replica?.level);
const noticesOf = (node: VirtualNode, pattern: RegExp) => node.notices.filter((notice) => pattern.test(notice));

for (const level of [1, OLD]) {
  t.test(`a cluster at level ${level} rises without its absent member, and is never ready before`, async (t) => {
    const { cluster, load, nodes } = await oldCluster(level);
    const [first, second, absent] = nodes;
    await absent.crash();
    await restartTogether([first, second]);
    cluster.time.until(() => first.isReady || second.isReady);
    t.equal((first.isReady ? first : second).replica?.level, OLDEST_LIVE_LEVEL);
    cluster.untilReady();
    load.run([first, second], 30);
    load.untilAnswered();
    t.same([load.failed, load.violation()], [[], undefined]);
    for (const node of [first, second]) t.same(noticesOf(node, /serves nothing/), [], "there is nothing to advise");
  });

  t.test(`HOLD_LEVEL on any connected member keeps a cluster at level ${level} from rising and serving`, async (t) => {
    for (const id of [1, 2, 3]) {
      const { cluster, load, nodes } = await oldCluster(level);
      cluster.node(id).holdsLevel = true;
      await restartTogether(nodes);
      cluster.time.advance(5000);
      const advice = new RegExp(`at feature level ${level},.* unset HOLD_LEVEL and restart node ${id}\\.`);
      for (const node of nodes) {
        t.match(node.replica?.view(), { level, ready: false, reason: advice, causes: ["levelTooLow"] });
        t.equal(noticesOf(node, advice).length, 1, `node ${node.id} logs the advice once`);
      }

      await restartTogether(nodes, level);
      cluster.untilReady();
      t.same(levels(nodes), [level, level, level], "the previous version serves again");

      await restartTogether(nodes);
      cluster.time.advance(5000);
      cluster.node(id).holdsLevel = false;
      await cluster.node(id).restart();
      cluster.untilReady();
      t.same(new Set(levels(nodes)), new Set([OLDEST_LIVE_LEVEL]));
      t.equal(load.violation(), undefined);
    }
  });
}

t.test("the way back stays open if the only node with HOLD_LEVEL goes back first", async (t) => {
  const { cluster, nodes } = await oldCluster();
  const [holder, ...others] = nodes;
  holder.holdsLevel = true;
  await restartTogether(nodes);
  cluster.time.advance(5000);
  await holder.crash();
  cluster.time.advance(5000);
  t.same(levels(others), [OLD, OLD], "while it is down");
  Object.assign(holder, { newestLevel: OLD, holdsLevel: false });
  await holder.start();
  cluster.time.advance(5000);
  t.same(levels(others), [OLD, OLD], "while it runs the previous version");
  await restartTogether(others, OLD);
  cluster.untilReady();
});

t.test("the level rises once a lost node with HOLD_LEVEL is removed", async (t) => {
  const { cluster, nodes } = await oldCluster();
  const [holder, ...others] = nodes;
  holder.holdsLevel = true;
  await restartTogether(nodes);
  cluster.time.advance(5000);
  await holder.crash();
  cluster.time.advance(5000);
  cluster.changed({ kind: "remove", nodeId: holder.id });
  cluster.untilReady();
  t.same(levels(others), [OLDEST_LIVE_LEVEL, OLDEST_LIVE_LEVEL]);
});

t.test("a member on an old version gets no entries and doesn't count, until it is upgraded", async (t) => {
  const { cluster, load, nodes } = await oldCluster();
  const [first, second, old] = nodes;
  const { lastIndex } = old.replica?.core ?? {};
  await restartTogether([first, second]);
  cluster.time.until(() => first.isReady && second.isReady);
  load.run([first, second], 30);
  cluster.time.advance(3000);
  t.equal(old.replica?.core?.lastIndex, lastIndex);
  t.equal(old.replica?.core?.leader, undefined, "it gets no heartbeats either");
  t.equal(noticesOf(first, /node 3 runs .* up to 16, but the cluster needs level 17: upgrade it/).length, 1);
  await restartTogether([old]);
  cluster.untilReady();
  t.same([load.failed, load.violation()], [[], undefined]);
});

t.test("a node that is upgraded alone says what to do, and doesn't advise a recovery", async (t) => {
  for (const isEmpty of [false, true]) {
    const { cluster, load, nodes } = await oldCluster();
    const [upgraded, ...old] = nodes;
    await upgraded.crash();
    if (isEmpty) upgraded.wipe();
    upgraded.newestLevel = OLDEST_LIVE_LEVEL;
    await upgraded.start();
    cluster.time.advance(2 * LIMITS.lostMajorityMs);
    t.match(upgraded.replica?.view(), { ready: false, remedy: /^$/ });
    const advice = /can't work with node 2 and node 3, .* Stop all nodes, and start them with this version/;
    if (!isEmpty) {
      t.match(upgraded.replica?.view(), { reason: advice, causes: ["peersOutdated"] });
      t.equal(noticesOf(upgraded, advice).length, 1);
    }
    load.run(old, 30);
    load.untilAnswered();
    t.same(load.failed, [], "the other nodes keep serving");
  }
});

t.test("a learner on an old version doesn't hide a lost majority, or make the voters ask for a restart", async (t) => {
  const { cluster, nodes } = await oldCluster();
  const learner = cluster.joiner(4);
  learner.newestLevel = OLD;
  await learner.start();
  cluster.changed({ kind: "add", nodeId: 4, storeId: learner.storeId, address: learner.address, level: OLD });
  cluster.time.until(() => learner.isReady);
  const [survivor, second, third] = nodes;
  await restartTogether([survivor, second, third]);
  cluster.time.until(() => survivor.isReady);
  for (const node of [second, third]) await node.crash();
  cluster.time.advance(2 * LIMITS.lostMajorityMs);
  t.match(survivor.replica?.view(), { ready: false, remedy: /^Recover the cluster\.$/ });
  t.same(noticesOf(survivor, /Stop all nodes/), []);
  t.match(noticesOf(survivor, /node 4 runs/), [/the cluster needs level 17: upgrade it/]);
});

t.test("a node on an old version can't join, even before the level has risen", async (t) => {
  const { cluster, nodes } = await oldCluster();
  for (const node of nodes) node.holdsLevel = true;
  await restartTogether(nodes);
  cluster.time.advance(5000);
  const asked = cluster.leader.change({ kind: "add", nodeId: 4, storeId: "old", address: "node-4:7070", level: OLD });
  cluster.time.until(() => asked.reply !== undefined);
  t.match(asked.reply, { outcome: "refused", reason: /up to 16, but the cluster needs level 17/ });
});

t.test("with HOLD_LEVEL, nodes that rebuild their states from the old entries serve after the replay", async (t) => {
  const { cluster, load, nodes } = await oldCluster();
  await restartTogether(nodes);
  cluster.untilReady();
  for (const node of nodes) await node.crash();
  for (const node of nodes) Object.assign(node, { stateDisks: new MemoryStateDisks(), holdsLevel: true });
  await cluster.start();
  t.same(levels(nodes), [1, 1, 1]);
  cluster.untilReady();
  t.same(new Set(levels(nodes)), new Set([OLDEST_LIVE_LEVEL]));
  t.equal(load.violation(), undefined);
  for (const node of nodes) t.same(noticesOf(node, /HOLD_LEVEL/), []);
});
