import t from "tap";
import { freeId } from "../../../../src/raft/replica/membership/member-changes.js";
import { LIMITS } from "../../../../src/raft/replica/options.js";
import { aFollower } from "../harness/lagging-node.js";
import { Load } from "../harness/load.js";
import { readyCluster, type VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

// Tests of membership changes, and of the replies that callers get.
// `node.change` sends one request, and `cluster.changed` retries it at the leader until it has committed. Adding node
// id 0 asks the leader to assign an id.

async function startJoiner(cluster: VirtualCluster, id: number): Promise<VirtualNode> {
  const node = cluster.joiner(id);
  await node.start();
  return node;
}

function add(node: VirtualNode, nodeId = node.id) {
  return { kind: "add", nodeId, storeId: node.storeId, address: node.address } as const;
}

t.test("only the leader changes membership, and other nodes redirect to it", async (t) => {
  const cluster = await readyCluster(3);
  const asked = aFollower(cluster).change({ kind: "remove", nodeId: 1 });
  cluster.time.until(() => asked.reply !== undefined);
  const { leader } = cluster;
  t.match(asked.reply, { outcome: "notLeader", leaderId: leader.id, leaderAddress: leader.address });
  const joiner = await startJoiner(cluster, 4);
  t.match(joiner.change({ kind: "promote", nodeId: 1 }).reply, { outcome: "notLeader", leaderAddress: "" });
});

t.test(
  "the leader assigns the same node id to the same storage id, and a new node id to a different one",
  async (t) => {
    const cluster = await readyCluster(3);
    const { leader } = cluster;
    const requests = ["first", "second", "first", "third"].map((storeId) =>
      leader.change({ kind: "add", nodeId: 0, storeId, address: `${storeId}:7070` }),
    );
    cluster.time.until(() => requests.every(({ reply }) => reply !== undefined));
    t.same(
      requests.map(({ reply }) => [reply?.outcome, reply?.nodeId]),
      [
        ["done", 4],
        ["done", 5],
        ["done", 4],
        ["done", 6],
      ],
    );
    cluster.changed({ kind: "remove", nodeId: 6 });
    t.equal(
      cluster.changed({ kind: "add", nodeId: 0, storeId: "fourth", address: "x:1" }).nodeId,
      7,
      "a removed id isn't assigned again",
    );
    t.equal(cluster.changed({ kind: "add", nodeId: 0, storeId: "first", address: "first:7070" }).nodeId, 4);
    const certified = { kind: "add", nodeId: 0, storeId: "fifth", address: "y:1", leastId: 10_000 } as const;
    t.equal(cluster.changed(certified).nodeId, 10_000, "the assigned id is at least leastId");
  },
);

t.test("a new node gets an id above all known ids, or the lowest free id if no higher one is available", async (t) => {
  // The arguments are the ids in use, the highest id ever assigned, and the lowest acceptable id. Ids end at 65 535.
  t.equal(freeId([1, 2, 3], 0), 4);
  t.equal(freeId([1, 2, 3], 9), 10);
  t.equal(freeId([0, 1, 2, 65_535], 3), 3);
  t.equal(freeId([1, 2, 3], 0, 10_000), 10_000);
  t.equal(freeId([1, 10_004], 10_007, 10_000), 10_008);
  t.equal(freeId([1, 10_000, 65_535], 3, 10_000), 10_001);
});

t.test("an invalid membership change is rejected with a clear message", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  const replyTo = (request: Parameters<VirtualNode["change"]>[0]) => {
    const asked = leader.change(request);
    cluster.time.until(() => asked.reply !== undefined);
    return asked.reply;
  };
  const follower = aFollower(cluster);
  t.match(replyTo({ kind: "add", nodeId: follower.id, storeId: "other", address: "x:1" }), {
    outcome: "refused",
    reason:
      /[Nn]ode \d is already a member with a different data directory\. If that directory is permanently lost, remove node \d first/,
  });
  t.match(replyTo({ kind: "add", nodeId: 9, storeId: follower.storeId, address: "x:1" }), {
    outcome: "refused",
    reason: /already belongs to node \d/,
  });
  t.match(replyTo({ kind: "promote", nodeId: 9 }), { outcome: "refused", reason: "Node 9 is not a member." });
  t.match(replyTo({ kind: "transfer", nodeId: 9 }), { outcome: "refused", reason: "Node 9 is not a voter." });
  t.match(replyTo({ kind: "transfer", nodeId: leader.id }), { outcome: "done" });
  await startJoiner(cluster, 4);
  cluster.changed({ kind: "add", nodeId: 4, storeId: "never there", address: "x:1" });
  t.match(replyTo({ kind: "promote", nodeId: 4 }), {
    outcome: "refused",
    reason: /Node 4 has not caught up yet: it is \d+ of \d+ entries behind/,
  });
  await follower.crash();
  cluster.time.advance(1000);
  const other = cluster.nodes.find((node) => node !== leader && node !== follower && node.id < 4);
  t.match(replyTo({ kind: "remove", nodeId: other?.id ?? 0 }), {
    outcome: "refused",
    reason: new RegExp(`^The new configuration would not .* unreachable or behind: ${follower.id}\\. Start them`),
  });
  const doomed = leader.change({ kind: "transfer", nodeId: follower.id });
  cluster.time.advance(1);
  t.match(doomed.reply, { outcome: "refused", reason: `Node ${follower.id} is unreachable. Start it first.` });
  const alone = await readyCluster(1);
  const asked = alone.leader.change({ kind: "remove", nodeId: 1 });
  alone.time.until(() => asked.reply !== undefined);
  t.match(asked.reply, { outcome: "refused", reason: /last voter/ });
});

t.test("a removal that names a storage id affects only that store, and isn't done until it commits", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  const memberOf = (nodeId: number) => leader.replica?.core?.configuration.members.find(({ id }) => id === nodeId);
  cluster.changed({ kind: "add", nodeId: 4, storeId: "first", address: "x:1" });
  cluster.changed({ kind: "remove", nodeId: 4, storeId: "another" });
  t.equal(memberOf(4)?.storeId, "first", "a request from another store doesn't remove the member");
  cluster.changed({ kind: "remove", nodeId: 4, storeId: "first" });
  t.equal(memberOf(4), undefined);
  cluster.changed({ kind: "remove", nodeId: 4, storeId: "first" });
  // Drop all appends with entries. The next removal can't commit, so a later leader could still undo it.
  cluster.changed({ kind: "add", nodeId: 5, storeId: "second", address: "x:1" });
  cluster.network.filter = (_from, _to, messages) =>
    messages.filter((message) => message.type !== "appendRequest" || message.entries.length === 0);
  const first = leader.change({ kind: "remove", nodeId: 5, storeId: "second" });
  const again = leader.change({ kind: "remove", nodeId: 5, storeId: "second" });
  cluster.time.until(() => first.reply !== undefined && again.reply !== undefined);
  t.equal(memberOf(5), undefined, "the member is gone from the current configuration");
  t.match(first.reply, { outcome: "unknown" });
  t.match(again.reply, { outcome: "refused", reason: "Another membership change is in progress." });
});

t.test("concurrent membership changes run one at a time", async (t) => {
  const cluster = await readyCluster(5);
  const { leader } = cluster;
  const requests = [
    ...[6, 7, 8].map((nodeId) => leader.change({ kind: "add", nodeId, storeId: `store-${nodeId}`, address: "x:1" })),
    ...cluster.followers.slice(0, 2).map(({ id: nodeId }) => leader.change({ kind: "remove", nodeId })),
  ];
  cluster.time.until(() => requests.every(({ reply }) => reply !== undefined));
  t.ok(requests.every(({ reply }) => reply?.outcome === "done"));
  t.equal(leader.replica?.core?.configuration.members.length, 6);
});

t.test(
  "a timed-out membership change has an unknown outcome if it was proposed, and is rejected if it wasn't",
  async (t) => {
    const cluster = await readyCluster(3);
    const { leader } = cluster;
    // Drop all appends with entries. Heartbeats keep the leader in office, but nothing commits.
    cluster.network.filter = (_from, _to, messages) =>
      messages.filter((message) => message.type !== "appendRequest" || message.entries.length === 0);
    const first = leader.change({ kind: "add", nodeId: 4, storeId: "a", address: "x:1" });
    const second = leader.change({ kind: "add", nodeId: 5, storeId: "b", address: "x:1" });
    const startedAt = cluster.time.nowMs;
    cluster.time.until(() => first.reply !== undefined && second.reply !== undefined);
    t.ok(cluster.time.nowMs - startedAt <= LIMITS.memberChangeMs + 200);
    t.match(first.reply, { outcome: "unknown", reason: "The change has not committed yet." });
    t.match(second.reply, { outcome: "refused", reason: "Another membership change is in progress." });
    cluster.network.filter = (_from, _to, messages) => messages;
    t.equal(cluster.changed({ kind: "add", nodeId: 4, storeId: "a", address: "x:1" }).outcome, "done");
  },
);

t.test("a membership change overwritten by another leader is reported as not executed", async (t) => {
  const cluster = await readyCluster(3);
  const before = cluster.leader;
  for (const node of cluster.followers) cluster.network.cut(before.id, node.id);
  const asked = before.change({ kind: "add", nodeId: 4, storeId: "a", address: "x:1" });
  cluster.time.advance(0.5);
  t.equal(before.replica?.core?.configuration.members.length, 4, "the change takes effect when it is appended");
  cluster.time.until(() => cluster.nodes.some((node) => node !== before && node.replica?.isLeader === true));
  for (const node of cluster.nodes) if (node !== before) cluster.network.heal(before.id, node.id);
  cluster.time.until(() => asked.reply !== undefined);
  t.match(asked.reply, { outcome: "notLeader" });
  t.equal(before.replica?.core?.configuration.members.length, 3, "the change is rolled back");
  cluster.time.until(() => before.isReady);
});

t.test("leadership moves to the requested node, or to any node if none is named", async (t) => {
  const cluster = await readyCluster(3);
  for (const nodeId of [1, 2, 3, 1]) {
    t.match(cluster.changed({ kind: "transfer", nodeId }), { outcome: "done", leaderId: nodeId });
    t.equal(cluster.leader.id, nodeId);
  }
  const before = cluster.leader;
  const asked = before.change({ kind: "transfer", nodeId: undefined });
  cluster.time.until(() => asked.reply !== undefined);
  t.equal(asked.reply?.outcome, "done");
  t.not(cluster.leader, before);
  cluster.network.filter = (_from, _to, messages) => messages.filter(({ type }) => type !== "timeoutNow");
  const doomed = cluster.leader.change({ kind: "transfer", nodeId: before.id });
  cluster.time.until(() => doomed.reply !== undefined);
  t.match(doomed.reply, { outcome: "refused", reason: `Node ${before.id} did not take over leadership in time.` });
});

t.test("when a member advertises a new address, the address is recorded in the configuration", async (t) => {
  const cluster = await readyCluster(3);
  const moved = aFollower(cluster);
  await moved.crash();
  moved.address = "moved:7070";
  await moved.start();
  const entered = () => cluster.leader.replica?.core?.configuration.members.find(({ id }) => id === moved.id)?.address;
  cluster.time.until(() => entered() === "moved:7070");
  await moved.crash();
  moved.address = "0.0.0.0:7070";
  await moved.start();
  cluster.untilReady();
  cluster.time.advance(2000);
  t.equal(entered(), "moved:7070", "an invalid address isn't recorded");
});

t.test(
  "a node dials a peer at its PEERS address first, then alternates with the address in the cluster configuration",
  async (t) => {
    const cluster = await readyCluster(3);
    const node = cluster.node(3);
    await node.crash();
    node.founders = [
      { id: 1, address: "stale:7070" },
      { id: 2, address: "node-2:7070" },
      { id: 3, address: "node-3:7070" },
    ];
    for (const id of [1, 2]) cluster.network.cut(id, 3);
    await node.start();
    cluster.time.advance(100);
    t.equal(node.dialled.find(({ id }) => id === 1)?.address, "stale:7070");
    cluster.time.advance(LIMITS.addressTimeoutMs);
    t.equal(node.dialled.find(({ id }) => id === 1)?.address, "node-1:7070");
    for (const id of [1, 2]) cluster.network.heal(id, 3);
    cluster.untilReady();
    cluster.time.advance(2 * LIMITS.addressTimeoutMs);
    t.equal(
      node.dialled.find(({ id }) => id === 1)?.address,
      "node-1:7070",
      "the node keeps using an address that works",
    );
  },
);

t.test("a wiped voter can't rejoin by itself, but can be replaced under the same id", async (t) => {
  const cluster = await readyCluster(3);
  cluster.options = { logEntriesMax: 50, logTailEntries: 5 };
  const wiped = aFollower(cluster);
  const others = cluster.nodes.filter((node) => node !== wiped);
  const load = new Load(cluster);
  load.run(cluster.nodes, 50);
  load.untilAnswered();
  await wiped.crash();
  wiped.wipe();
  await wiped.start();
  load.run(others, 50);
  t.match(wiped.replica?.view().reason, /cannot join the cluster: node \d is registered with storage id/);
  t.match(wiped.replica?.view().reason, "folio repair --rejoin", "the reason says how to fix it");
  const refused = cluster.leader.change(add(wiped));
  cluster.time.until(() => refused.reply !== undefined);
  t.match(refused.reply, { outcome: "refused", reason: /a member with a different data directory/ });
  cluster.changed({ kind: "remove", nodeId: wiped.id });
  cluster.changed(add(wiped));
  load.runUntil(
    () => others,
    () => wiped.isReady,
  );
  cluster.changed({ kind: "promote", nodeId: wiped.id });
  const [dies] = others.filter((node) => node.replica?.isLeader === false);
  await dies?.crash();
  load.run([wiped], 30);
  load.untilAnswered();
  t.same(load.failed, []);
  await dies?.start();
  cluster.untilReady();
  t.equal(load.violation(), undefined);
});

t.test("a stopping node responds to callers that are waiting for a membership change", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  cluster.network.filter = (_from, _to, messages) =>
    messages.filter((message) => message.type !== "appendRequest" || message.entries.length === 0);
  const begun = leader.change({ kind: "add", nodeId: 4, storeId: "a", address: "x:1" });
  cluster.time.advance(10);
  const waiting = leader.change({ kind: "add", nodeId: 5, storeId: "b", address: "x:1" });
  void leader.replica?.stop();
  cluster.time.advance(10);
  t.equal(begun.reply?.outcome, "unknown");
  t.equal(waiting.reply?.outcome, "refused");
  t.match(leader.change({ kind: "remove", nodeId: 2 }).reply, { outcome: "refused", reason: /shutting down/ });
});

t.test(
  "a membership change overwritten on its old leader stays pending, and another node can still commit it",
  async (t) => {
    const cluster = await readyCluster(5);
    const { leader } = cluster;
    const [bystander, usurper] = cluster.followers as [VirtualNode, VirtualNode];
    // Only `candidate` can request votes, and only the `hearers` receive the leader's entries.
    let [candidate, hearers] = [usurper.id, [bystander.id]];
    cluster.network.filter = (from, to, messages) =>
      messages.filter((message) => {
        if (message.type === "voteRequest") return from === candidate;
        return message.type !== "appendRequest" || hearers.includes(to);
      });
    const asked = leader.change({ kind: "add", nodeId: 9, storeId: "new", address: "x:1" });
    const [left, right] = [leader.replica?.core, bystander.replica?.core];
    if (left === undefined || right === undefined) throw new Error("expected both nodes to be members");
    cluster.time.until(() => right.configuration.members.length === 6);
    // The entry is on the leader and the bystander. A new leader then overwrites it, but only on the old leader.
    cluster.time.until(() => usurper.replica?.isLeader === true);
    hearers = [leader.id];
    cluster.time.until(() => left.configuration.members.length === 5);
    cluster.time.advance(10);
    t.equal(asked.reply, undefined, "the change stays pending, because another node may still commit it");
    await usurper.crash();
    [candidate, hearers] = [bystander.id, cluster.nodes.map(({ id }) => id)];
    cluster.time.until(() => asked.reply !== undefined);
    t.equal(asked.reply?.outcome, "done");
    t.equal(left.configuration.members.length, 6);
  },
);

t.test(
  "the leader keeps replicating to a lagging node that was removed until the node learns of its removal",
  async (t) => {
    const cluster = await readyCluster(3);
    const { leader } = cluster;
    const [gone, stays] = cluster.followers as [VirtualNode, VirtualNode];
    for (const node of [leader, stays]) cluster.network.cut(gone.id, node.id);
    const load = new Load(cluster);
    load.run([leader, stays], 60);
    load.untilAnswered();
    const asked = leader.change({ kind: "remove", nodeId: gone.id });
    cluster.time.until(() => asked.reply !== undefined);
    for (const node of [leader, stays]) cluster.network.heal(gone.id, node.id);
    cluster.time.until(() => /was removed from the cluster/.test(gone.replica?.view().reason ?? ""), 1000);
    cluster.time.until(() => leader.replica?.core?.peers.includes(gone.id) === false);
    t.same([leader.failure, gone.failure], [undefined, undefined]);
  },
);

t.test(
  "removing the leader is rejected if dead voters would leave no majority, even after a leadership transfer",
  async (t) => {
    for (const [size, dead] of [
      [3, 1],
      [5, 2],
    ] as const) {
      const cluster = await readyCluster(size);
      for (const node of cluster.followers.slice(0, dead)) await node.crash();
      cluster.time.advance(5000);
      const live = cluster.nodes.filter((node) => node.replica !== undefined);
      const goes = cluster.leader;
      const request = { kind: "remove", nodeId: goes.id } as const;
      let asked = goes.change(request);
      // Follow the redirect, as a caller would.
      cluster.time.until(() => {
        if (asked.reply?.outcome === "notLeader") asked = cluster.leader.change(request);
        return asked.reply?.outcome === "refused";
      });
      t.match(asked.reply?.reason, /The new configuration would not have a healthy majority/);
      const answers = live.map((node) => node.propose("goes on"));
      cluster.time.until(() => answers.every(({ result }) => result !== undefined));
    }
  },
);
