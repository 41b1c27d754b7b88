import t from "tap";
import { type Configuration, NO_HISTORY } from "../../../../src/raft/core/types.js";
import { LIMITS } from "../../../../src/raft/replica/options.js";
import { openMemoryLogStore } from "../../../simulation/engine/memory-log-store.js";
import { readyCluster, type VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

/**
 * Turns a stopped node into a new single-node cluster, by appending the entry that `folio recover` would. The entry
 * is not applied here. A node only treats a cluster id as committed once it has applied it, which this one does after
 * it has elected itself.
 */
async function goAlone(node: VirtualNode): Promise<void> {
  const log = openMemoryLogStore({ disk: node.logDisk, nodeId: node.id, randomId: () => "", defer: setImmediate });
  const { hardState, base, terms, baseConfiguration, configurations } = log.recovery;
  const { createdAt } = (configurations.at(-1)?.configuration ?? baseConfiguration)?.history ?? NO_HISTORY;
  const { id, storeId, address } = node;
  const configuration: Configuration = {
    clusterId: "alone",
    members: [{ id, kind: "voter", storeId, address }],
    history: { ...NO_HISTORY, createdAt },
  };
  const term = hardState.term + 1;
  const index = base.index + terms.length + 1;
  const entries = [{ index, term, body: { kind: "configuration", configuration } as const }];
  await new Promise<void>((resolve, reject) => {
    log.write({ hardState: { term, votedFor: id }, entries }, (failure) => (failure ? reject(failure) : resolve()));
  });
  await log.close();
}

t.test("a node recovered on its own and its former cluster ignore each other", async (t) => {
  // Even seeds compact the log early. With seeds 3 and 6, the recovered node starts before its former peers.
  for (let seed = 1; seed <= 6; seed++) {
    const cluster = await readyCluster(3, seed % 2 === 0 ? { logEntriesMax: 10, logTailEntries: 2 } : {}, seed);
    const before = Array.from({ length: 30 }, (_, place) => {
      const answer = cluster.node(1 + (place % 3)).propose(`before ${place}`);
      cluster.time.until(() => answer.result !== undefined);
      return `before ${place}`;
    });
    cluster.time.advance(2000);
    const alone = cluster.node(1 + (seed % 3));
    const others = cluster.nodes.filter((node) => node !== alone);
    await alone.crash();
    // From here on, its log and the other nodes' logs diverge.
    await goAlone(alone);
    if (seed % 3 === 0) for (const node of others) await node.crash();
    await alone.start();
    if (seed % 3 === 0) for (const node of others) await node.start();
    for (let round = 0; round < 5; round++) {
      const answers = cluster.nodes.map((node) => ({ node, answer: node.propose(`${node.id} in ${round}`) }));
      cluster.time.until(() => answers.every(({ answer }) => (answer.result ?? answer.failure) !== undefined));
      for (const { node, answer } of answers)
        if (node !== alone) t.equal(answer.failure, undefined, `seed ${seed}: node ${node.id} in ${round}`);
      if (round === 2) {
        const [restarted] = others;
        await restarted?.crash();
        await restarted?.start();
        await alone.crash("durable");
        await alone.start();
      }
      cluster.time.advance(1000);
    }
    // Of two simulated nodes, only the one with the higher id dials, so no former peer dials node 3.
    if (alone.id !== 3)
      t.match(
        alone.replica?.view(),
        { ready: false, reason: /belongs to cluster/ },
        "the node detects its former cluster when a member dials it",
      );
    for (const node of others) await node.crash("durable");
    await alone.crash("durable");
    await alone.start();
    cluster.time.until(() => alone.isReady);
    const answer = alone.propose(`${alone.id} that nobody hears`);
    cluster.time.until(() => answer.result !== undefined);
    // The clusters must stay apart even if an operator adds a member of the old one, with its data, to the new one.
    const [entered] = others;
    if (entered === undefined) throw new Error("expected two other nodes");
    const { id: nodeId, storeId, address } = entered;
    const asked = alone.change({ kind: "add", nodeId, storeId, address });
    cluster.time.until(() => asked.reply?.outcome === "done");
    cluster.time.advance(2000);
    for (const node of others) await node.start();
    cluster.time.advance(4000);
    t.same(alone.machine?.lines.slice(0, 30), before);
    // The lines "<node> in <round>" that a node has applied.
    const roundLines = (node: VirtualNode) => node.machine?.lines.filter((line) => line.includes(" in ")) ?? [];
    t.ok(
      roundLines(alone).every((line) => line.startsWith(`${alone.id} `)),
      `seed ${seed}: ${roundLines(alone)}`,
    );
    for (const node of others) {
      t.notOk(
        roundLines(node).some((line) => line.startsWith(`${alone.id} `)),
        `seed ${seed}: ${roundLines(node)}`,
      );
      t.same(node.divergences, []);
      t.equal(node.failure, undefined);
    }
    t.same(alone.divergences, []);
    t.equal(alone.failure, undefined);
    t.same(
      others.map(({ machine }) => machine?.lines),
      [others[0]?.machine?.lines, others[0]?.machine?.lines],
    );
  }
});

/**
 * For the option `named`: the other addresses in a node's PEERS setting. A real node probes them, and reports each
 * one's cluster id with `noteCluster`. These tests call that by hand.
 */
const NAMED = ["node-2:7070", "node-3:7070"];

/** Replaces the directory of node 1 with another cluster's, while its two peers can't reach it. */
async function swapped(foreign: VirtualCluster): Promise<{ cluster: VirtualCluster; node: VirtualNode }> {
  const cluster = await readyCluster(3);
  cluster.options = { named: NAMED };
  const node = cluster.node(1);
  await node.crash();
  for (const other of cluster.nodes) if (other !== node) cluster.network.cut(node.id, other.id);
  for (const stranger of foreign.nodes) await stranger.crash("durable");
  node.logDisk = foreign.node(1).logDisk;
  node.stateDisks = foreign.node(1).stateDisks;
  await node.start();
  cluster.time.until(() => cluster.nodes.some(({ replica }) => replica?.isLeader === true && replica !== node.replica));
  return { cluster, node };
}

/** A cluster with one applied command. Its seed isn't the default, so it gets a different cluster id. */
async function clusterOf(size: number): Promise<VirtualCluster> {
  const cluster = await readyCluster(size, {}, 77);
  const answer = cluster.node(1).propose("foreign");
  cluster.time.until(() => answer.result !== undefined);
  cluster.time.advance(2000);
  return cluster;
}

function clusterIdOf(cluster: VirtualCluster): string {
  return cluster.leader.replica?.view().clusterId ?? "";
}

t.test(
  "a single node with another cluster's data directory serves no requests, and explains how to fix it",
  async (t) => {
    const foreign = await clusterOf(1);
    const ids = { own: clusterIdOf(foreign), theirs: "" };
    const { cluster, node } = await swapped(foreign);
    ids.theirs = cluster.node(2).replica?.view().clusterId ?? "";
    cluster.time.until(() => node.replica?.isLeader === true);
    t.match(node.replica?.view(), { ready: false, reason: /is waiting .*node-2:7070, node-3:7070/ });
    const held = node.propose("held back");
    cluster.time.advance(500);
    t.match(held, { result: undefined, failure: undefined }, "the command is held while the node waits for its peers");
    node.replica?.noteCluster("node-2:7070", ids.theirs);
    cluster.time.until(() => held.failure !== undefined, 100);
    const late = node.propose("refused");
    let refusal = "";
    node.replica?.read(10_000, {
      ready: () => t.fail("a node that is out of service served a read"),
      fail: (message) => (refusal = message),
    });
    cluster.time.until(() => late.failure !== undefined && refusal !== "", 100);
    t.same([held.failure, late.failure], ["NOT_EXECUTED", "NOT_EXECUTED"]);
    for (const reason of [held.reason, late.reason, refusal, node.replica?.view().reason]) {
      t.match(
        reason,
        `node-2:7070 belongs to cluster ${ids.theirs}, but this node's data belongs to cluster ${ids.own}`,
      );
      t.match(reason, /DATA_DIR.*`folio repair --rejoin`.*correct PEERS/);
    }
    const asked = node.change({ kind: "add", nodeId: 9, storeId: "joins", address: "node-9:7070" });
    t.match(asked.reply, { outcome: "notLeader", leaderAddress: "" }, "no node can join the wrong cluster");
    const applied = node.replica?.appliedIndex;
    cluster.time.advance(10_000);
    t.match(node.replica?.view(), { ready: false, reason: /belongs to cluster/ });
    t.equal(node.replica?.appliedIndex, applied, "nothing is proposed");
    t.match(node.notices.join("\n"), /belongs to cluster .* rejects requests/);
    node.replica?.noteCluster("node-2:7070", "");
    cluster.time.until(() => node.isReady, 1000);
  },
);

t.test(
  "a sole voter that discovers another cluster stops proposing, and fails pending calls with the correct outcome",
  async (t) => {
    const foreign = await clusterOf(1);
    const { cluster, node } = await swapped(foreign);
    cluster.time.until(() => node.isReady, 4000);
    const underway = node.propose("under way");
    cluster.time.advance(0.1);
    node.replica?.noteCluster("node-3:7070", "theirs");
    const late = node.propose("too late");
    cluster.time.until(() => [underway, late].every(({ result, failure }) => (result ?? failure) !== undefined), 1000);
    t.equal(underway.failure, undefined, "a command that is already in the log succeeds");
    t.equal(late.failure, "NOT_EXECUTED");
    t.equal(node.isReady, false);
  },
);

t.test("a sole initial member that lost its data stops serving when its former peers connect", async (t) => {
  const cluster = await clusterOf(1);
  const lost = cluster.node(1);
  const others = [2, 3].map((id) => cluster.joiner(id));
  for (const node of others) {
    await node.start();
    const { id: nodeId, storeId, address } = node;
    cluster.changed({ kind: "add", nodeId, storeId, address });
    cluster.time.until(() => node.isReady);
    cluster.changed({ kind: "promote", nodeId });
  }
  const clusterId = clusterIdOf(cluster);
  for (const node of cluster.nodes) await node.crash("durable");
  lost.wipe();
  await lost.start();
  cluster.time.until(() => lost.isReady);
  const early = lost.propose("nobody has called yet");
  cluster.time.until(() => early.result !== undefined);
  for (const node of others) await node.start();
  cluster.time.until(() => others.every(({ isReady }) => isReady));
  cluster.time.until(() => !lost.isReady);
  const late = lost.propose("late");
  cluster.time.until(() => late.failure === "NOT_EXECUTED", 100);
  t.match(late.reason, new RegExp(`node-[23]:7070 belongs to cluster ${clusterId}`));
  // The periodic check logs this, and an idle node only runs it once a second.
  cluster.time.advance(LIMITS.idleHousekeepingMs);
  t.match(lost.notices.join("\n"), /belongs to cluster .* rejects requests/);
  const answer = others[0]?.propose("the cluster goes on");
  cluster.time.until(() => answer?.result !== undefined);
});

/** Connects node 5, which has another cluster's directory, to node 1, and lets the test send its messages. */
async function strangerTo(cluster: VirtualCluster) {
  const stranger = cluster.network.transport({ id: 5, storeId: "stray", time: cluster.joiner(5).time });
  let isConnected = false;
  await stranger.start({
    connected: () => (isConnected = true),
    disconnected: () => undefined,
    received: () => undefined,
    snapshotRequested: (_from, _least, done) => done({ refusal: "none" }),
    membersChangeRequested: () => undefined,
    describeRequested: () => ({ nodeId: 5, storeId: "stray", clusterId: "", empty: true, version: "test", level: 1 }),
  });
  stranger.setPeers([{ id: 1, address: "node-1:7070" }]);
  cluster.time.until(() => isConnected);
  const call = (clusterId: string, configuration?: Configuration) => {
    const who = {
      nodeId: 5,
      storeId: "stray",
      address: "node-5:7070",
      version: "test",
      empty: false,
      seen: [],
      level: 9,
    };
    stranger.send(1, [{ type: "hello", ...who, clusterId, configuration }]);
    cluster.time.advance(1000);
  };
  return { call, hangUp: () => stranger.stop() };
}

t.test(
  "a node blocked by a peer from another cluster becomes ready once that peer reconnects without a cluster id",
  async (t) => {
    const cluster = await clusterOf(1);
    const node = cluster.node(1);
    const members = [{ id: 1, kind: "voter", storeId: "other", address: "node-1:7070" }] as const;
    const { call } = await strangerTo(cluster);
    call("theirs", { clusterId: "theirs", members: [] });
    t.ok(node.isReady, "a cluster that doesn't list the node doesn't block it");
    call("theirs", { clusterId: "theirs", members });
    t.notOk(node.isReady);
    call("");
    t.ok(node.isReady);
  },
);

t.test("a peer in PEERS isn't probed for its cluster id while its stream is open", async (t) => {
  const cluster = await clusterOf(1);
  cluster.options = { named: ["node-5:7070"] };
  const node = cluster.node(1);
  await node.crash("durable");
  await node.start();
  cluster.time.until(() => node.isReady);
  const isHeard = () => node.replica?.isHeard("node-5:7070");
  t.equal(isHeard(), false);
  const { call, hangUp } = await strangerTo(cluster);
  call("theirs");
  t.equal(isHeard(), true);
  t.match(node.replica?.view(), { ready: false, reason: /node-5:7070 belongs to cluster theirs/ });
  await hangUp();
  cluster.time.until(() => isHeard() === false);
});

t.test(
  "a node started with another cluster's data directory reports the cluster id mismatch when it can't reach a majority",
  async (t) => {
    const { cluster, node } = await swapped(await clusterOf(2));
    node.replica?.noteCluster("node-2:7070", "theirs");
    cluster.time.advance(3000);
    t.match(node.replica?.view(), { ready: false, reason: /belongs to cluster theirs/ });
    const answer = node.propose("nobody takes it");
    cluster.time.until(() => answer.failure === "NOT_EXECUTED", 100);
  },
);

t.test("a single voter serves if its configured peers are unreachable or in its own cluster", async (t) => {
  const cluster = await clusterOf(1);
  cluster.options = { named: NAMED };
  const [node] = cluster.nodes;
  if (node === undefined) throw new Error("expected a node");
  const clusterId = clusterIdOf(cluster);
  await node.crash("durable");
  await node.start();
  const held = node.propose("held back");
  cluster.time.until(() => held.result !== undefined, LIMITS.loneFounderMs + 1000);
  await node.crash("durable");
  await node.start();
  for (const address of NAMED) node.replica?.noteCluster(address, clusterId);
  cluster.time.until(() => node.isReady, 1500);
  t.ok(node.isReady, "the node stops waiting once all peers have responded");
});

t.test("a cluster with a majority keeps serving, regardless of which node responds at a PEERS address", async (t) => {
  const cluster = await readyCluster(3, { named: NAMED });
  for (const node of cluster.nodes) node.replica?.noteCluster("node-3:7070", "theirs");
  cluster.time.advance(3000);
  t.ok(cluster.nodes.every(({ isReady }) => isReady));
  for (const { notices } of cluster.nodes) t.match(notices.join("\n"), /node-3:7070.* belongs to cluster theirs/);
  const [survivor, other] = cluster.followers;
  await cluster.leader.crash();
  const answer = survivor?.propose("waits for the next leader");
  cluster.time.until(() => answer?.result !== undefined, 3000);
  await other?.crash();
  cluster.time.until(() => /belongs to cluster theirs/.test(survivor?.replica?.view().reason ?? ""), 6000);
});

t.test("a single voter with followers keeps serving when it sees another cluster", async (t) => {
  const cluster = await clusterOf(1);
  const learner = cluster.joiner(4);
  await learner.start();
  cluster.changed({ kind: "add", nodeId: 4, storeId: learner.storeId, address: learner.address });
  cluster.time.until(() => learner.isReady);
  cluster.leader.replica?.noteCluster("node-3:7070", "theirs");
  cluster.time.advance(5000);
  t.ok(cluster.nodes.every(({ isReady }) => isReady));
});

t.test("a removed node whose peers now belong to a new cluster reports that, and how to fix it", async (t) => {
  const cluster = await readyCluster(3, { autoRejoin: true });
  const removed = cluster.followers[0] as VirtualNode;
  cluster.changed({ kind: "remove", nodeId: removed.id });
  cluster.time.advance(2000);
  for (const node of cluster.nodes) await node.crash();
  await removed.start();
  cluster.time.advance(2000);
  t.match(removed.replica?.view().reason, /was removed from the cluster/);
  removed.replica?.noteCluster("node-9:7070", "new");
  const cure = /another cluster\. A restart doesn't help\. .* an empty data folder/;
  t.match(removed.replica?.view().reason, cure);
  t.notMatch(removed.replica?.view().reason, "node-9");
  t.match(removed.notices.at(-1), cure);
  t.match(removed.notices.at(-1), "node-9:7070 belongs to cluster new");
  removed.replica?.noteCluster("node-8:7070", removed.replica.clusterId);
  t.match(removed.replica?.view().reason, /was removed from the cluster/, "its own cluster still exists");
});

t.test("two removed nodes don't treat each other as evidence that their old cluster still exists", async (t) => {
  const cluster = await readyCluster(5, { autoRejoin: true });
  const removed = cluster.followers.slice(0, 2);
  for (const { id } of removed) cluster.changed({ kind: "remove", nodeId: id });
  cluster.time.advance(2000);
  for (const node of cluster.nodes) await node.crash();
  for (const node of removed) await node.start();
  cluster.time.advance(2000);
  for (const { id, replica } of removed) {
    for (const other of cluster.nodes.filter((node) => node.id !== id)) {
      replica?.noteCluster(other.address, removed.includes(other) ? replica.clusterId : "new");
    }
    t.match(replica?.view().reason, new RegExp(`A restart doesn't help.*delete the volume of node ${id}`));
  }
});
