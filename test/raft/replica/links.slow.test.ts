import t from "tap";
import { reasonWith } from "../../../src/raft/causes.js";
import { readyCluster, type VirtualCluster } from "./harness/virtual-cluster.js";

// A node's `bridgedPairs` are the pairs of running voters that can't reach each other, if the cluster would therefore
// lose its majority once this node stops. `syncMs` is how long a node's disk takes per write.

async function ledBy(leader: number, size = 3): Promise<VirtualCluster> {
  const cluster = await readyCluster(size);
  cluster.changed({ kind: "transfer", nodeId: leader });
  cluster.time.advance(2000);
  return cluster;
}

function replicaOf(cluster: VirtualCluster, id: number) {
  const { replica } = cluster.node(id);
  if (replica === undefined) throw new Error(`node ${id} is down`);
  return replica;
}

/** A member's entry in node 1's view of the cluster. */
const memberOf = (cluster: VirtualCluster, id: number) =>
  replicaOf(cluster, 1)
    .view()
    .members.find((member) => member.id === id);
const linkOf = (cluster: VirtualCluster, from: number, to: number) =>
  memberOf(cluster, from)?.links?.find(({ nodeId }) => nodeId === to);

function draw(cluster: VirtualCluster, forMs: number): void {
  for (let passed = 0; passed < forMs; passed += 100) {
    cluster.leader.propose("load");
    cluster.time.advance(100);
  }
}

/** Lets the leader choose a successor and hand over to it. Returns the successor's id. */
function handOver(cluster: VirtualCluster): number {
  return cluster.changed({ kind: "transfer", nodeId: undefined }).nodeId;
}

t.test("any node shows each member's round trips, replaced streams and sync time", async (t) => {
  const cluster = await ledBy(1);
  cluster.setLatency(40, (from, to) => from === 3 || to === 3);
  cluster.node(3).time.wallOffsetMs = 700;
  cluster.node(2).syncMs = 120;
  cluster.network.reset(2, 3);
  draw(cluster, 6000);
  const roundTrips = [linkOf(cluster, 1, 2), linkOf(cluster, 1, 3), linkOf(cluster, 3, 2)];
  t.same(
    roundTrips.map((link) => Math.floor(link?.roundTripMs ?? -1)),
    [0, 80, 80],
  );
  t.same(
    roundTrips.map((link) => link?.streamsReplaced),
    [0, 0, 1],
  );
  // In units of 10 ms.
  t.same(
    [1, 2].map((id) => Math.round((memberOf(cluster, id)?.syncMs ?? -100) / 10)),
    [0, 12],
  );
});

t.test("if messages are lost in one direction, only the receiver reports the link as down", async (t) => {
  const cluster = await ledBy(1);
  cluster.network.filter = (from, to, messages) => (from === 2 && to === 3 ? [] : messages);
  cluster.time.advance(20_000);
  t.same([linkOf(cluster, 3, 2)?.isUp, linkOf(cluster, 2, 3)?.isUp], [false, true]);
  t.same(replicaOf(cluster, 1).bridgedPairs, [[2, 3]]);
});

t.test(
  "a handover prefers the voter with the lowest latency, unless it lacks committed entries, isn't ready or is stopping",
  async (t) => {
    const withFarNode = async () => {
      const cluster = await ledBy(2);
      cluster.setLatency(40, (from, to) => from === 1 || to === 1);
      cluster.time.advance(10_000);
      return cluster;
    };
    t.equal(handOver(await withFarNode()), 3);

    const lagging = await withFarNode();
    lagging.node(3).syncMs = 3000;
    draw(lagging, 500);
    t.equal(handOver(lagging), 1);

    const unready = await withFarNode();
    replicaOf(unready, 3).setGate("test", { scope: "writes", reason: "Closed." });
    unready.time.advance(1500);
    t.equal(handOver(unready), 1);

    const stopping = await withFarNode();
    replicaOf(stopping, 3).announceStop();
    stopping.time.advance(10);
    t.equal(handOver(stopping), 1);
  },
);

t.test("a voter reports that it is the only link between two running voters that can't reach each other", async (t) => {
  const endings: Record<string, (cluster: VirtualCluster) => unknown> = {
    "the link is back": (cluster) => cluster.network.heal(2, 3),
    "a peer is stopping too": (cluster) => replicaOf(cluster, 2).announceStop(),
    "a peer is down": (cluster) => cluster.node(3).crash(),
  };
  for (const [ending, end] of Object.entries(endings)) {
    const cluster = await ledBy(1);
    cluster.network.cut(2, 3);
    cluster.time.advance(100);
    t.same(
      [1, 2, 3].map((id) => replicaOf(cluster, id).bridgedPairs),
      [[[2, 3]], [], []],
    );
    replicaOf(cluster, 1).announceStop();
    const answer = cluster.node(1).propose("while it waits");
    cluster.time.until(() => answer.result !== undefined);
    await end(cluster);
    cluster.time.advance(2500);
    t.same(replicaOf(cluster, 1).bridgedPairs, [], `not once ${ending}`);
  }
});

t.test(
  "a leader that links two halves may stop once another voter reaches a majority, and hands over to it",
  async (t) => {
    const cluster = await ledBy(1, 5);
    for (const a of [2, 3]) for (const b of [4, 5]) cluster.network.cut(a, b);
    replicaOf(cluster, 1).announceStop();
    cluster.time.advance(100);
    t.equal(replicaOf(cluster, 1).bridgedPairs.length, 4);
    cluster.network.heal(3, 5);
    cluster.time.until(() => replicaOf(cluster, 1).bridgedPairs.length === 0);
    t.equal(handOver(cluster), 3);
  },
);

t.test("voters that can't reach each other advise no recovery until DNS caches have had time to expire", async (t) => {
  const cluster = await ledBy(1);
  cluster.lostMajorityAdvice = () => reasonWith("majorityLost", "Recover.");
  const remedies = () => [2, 3].map((id) => replicaOf(cluster, id).view().remedy);
  cluster.network.cut(2, 3);
  await cluster.node(2).restart();
  cluster.time.advance(4000);
  await cluster.node(1).crash();
  cluster.time.advance(35_000);
  t.same(remedies(), ["", ""]);
  cluster.time.advance(20_000);
  t.same(remedies(), ["Recover.", "Recover."]);
});

t.test("the advice to recover isn't delayed when two voters are lost together", async (t) => {
  const cluster = await ledBy(1);
  cluster.lostMajorityAdvice = () => reasonWith("majorityLost", "Recover.");
  await Promise.all([cluster.node(1).crash(), cluster.node(2).crash()]);
  cluster.time.advance(7000);
  t.equal(replicaOf(cluster, 3).view().remedy, "Recover.");
});

t.test("a node that hears heartbeats but gets no entries isn't ready, while the cluster stays healthy", async (t) => {
  for (const losesStreams of [false, true]) {
    const cluster = await ledBy(1);
    const { filter } = cluster.network;
    cluster.network.filter = (_from, to, messages) =>
      messages.map((one) => (to === 3 && one.type === "appendRequest" ? { ...one, entries: [] } : one));
    cluster.setLatency(15);
    cluster.time.advance(10_000);
    draw(cluster, 4000);
    t.ok(cluster.node(3).isReady, "the time counts from when it fell behind");
    if (losesStreams) cluster.network.reset(1, 3);
    cluster.time.advance(2500);
    t.match(replicaOf(cluster, 3).view(), {
      ready: false,
      reason: /no entries for more than 5 s/,
      executesCommands: true,
    });
    cluster.time.until(() => memberOf(cluster, 3)?.ready === false);
    cluster.network.filter = (_from, to, messages) => (to === 3 ? [] : messages);
    cluster.time.advance(1000);
    t.match(replicaOf(cluster, 3).view().reason, /^No leader is known\. .*MTU/);
    cluster.network.filter = filter;
    cluster.untilReady();
  }
});

t.test("a node that is always behind but makes progress stays ready", async (t) => {
  const cluster = await ledBy(1);
  cluster.node(3).syncMs = 3000;
  const reasons = new Set<string>();
  for (let round = 0; round < 100; round++) {
    draw(cluster, 200);
    reasons.add(replicaOf(cluster, 3).view().reason);
  }
  t.same([...reasons], [""]);
});

t.test("a node stays ready and linked while one large entry takes many seconds to arrive", async (t) => {
  const cluster = await ledBy(1);
  cluster.network.weather(1, 3).bitsPerSecond = 1e6;
  const before = replicaOf(cluster, 3).appliedIndex;
  cluster.leader.propose("".padEnd(1_200_000));
  cluster.time.advance(8500);
  t.match(replicaOf(cluster, 3).view(), { appliedIndex: before, ready: true });
  t.ok(replicaOf(cluster, 1).appliedIndex > before);
  t.equal(linkOf(cluster, 3, 1)?.isUp, true);
});

t.test("a lost leader counts as an election for ten minutes, and a handover doesn't", async (t) => {
  const cluster = await ledBy(1);
  const counts = () => [2, 3].map((id) => replicaOf(cluster, id).view().recentElections);
  for (const nodeId of [2, 3, 1]) cluster.changed({ kind: "transfer", nodeId });
  cluster.time.advance(100);
  t.same(counts(), [0, 0]);
  await cluster.node(1).crash();
  cluster.time.advance(2000);
  t.same(counts(), [1, 1]);
  // Crash the nodes first, because simulating ten minutes of heartbeats is slow.
  const stopped = replicaOf(cluster, 2);
  for (const id of [2, 3]) await cluster.node(id).crash();
  cluster.time.advance(600_000);
  t.equal(stopped.view().recentElections, 0);
});
