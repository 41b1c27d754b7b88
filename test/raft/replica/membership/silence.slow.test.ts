import t from "tap";
import { LIMITS } from "../../../../src/raft/replica/options.js";
import { aFollower, setApart } from "../harness/lagging-node.js";
import { readyCluster, type VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

/** Well beyond the time for which a member must be unreachable before another store may replace it. */
const LONG_MS = 3 * LIMITS.replaceAfterSilenceMs;

function replacement({ id, storeId, address }: Pick<VirtualNode, "id" | "storeId" | "address">) {
  return { kind: "add", nodeId: id, storeId, address, replaces: true } as const;
}

function ask(cluster: VirtualCluster, request: ReturnType<typeof replacement>) {
  const asked = cluster.leader.change(request);
  cluster.time.until(() => asked.reply !== undefined);
  return asked.reply;
}

/** The leader's list of members, such as "1v 2v 4l": voters 1 and 2, and learner 4. */
function members(cluster: VirtualCluster): string {
  return (cluster.leader.replica?.view().members ?? []).map(({ id, kind }) => `${id}${kind[0]}`).join(" ");
}

async function restartEmpty(node: VirtualNode): Promise<void> {
  await node.crash();
  node.wipe();
  await node.start();
}

t.test("a wiped node can replace its previous instance only after that instance has become unreachable", async (t) => {
  // With `autoRejoin`, a wiped node may ask to be a member again. With `awaitsVote`, it isn't ready until it is a
  // voter.
  const cluster = await readyCluster(3, { autoRejoin: true, awaitsVote: true });
  const lost = cluster.leader;
  cluster.time.advance(2000);
  await restartEmpty(lost);
  cluster.time.advance(5000);
  t.match(ask(cluster, replacement(lost)), { outcome: "refused", reason: /unreachable for 10 s/ });
  const listed = cluster.leader.replica?.view().members.find(({ id }) => id === lost.id);
  t.match(listed, { role: "unknown", reachable: false });

  cluster.changed(replacement(lost));
  cluster.time.until(() => /waiting to become a voter/.test(lost.replica?.view().reason ?? ""));
  cluster.changed({ kind: "promote", nodeId: lost.id });
  cluster.untilReady();
  t.equal(members(cluster), "1v 2v 3v");
});

t.test("a silent member is only replaced once the previous membership change has committed", async (t) => {
  const cluster = await readyCluster(3, {});
  const lost = aFollower(cluster);
  await lost.crash();
  cluster.time.advance(LONG_MS);
  const { leader } = cluster;
  aFollower(cluster).syncMs = 100;
  leader.change({ kind: "add", nodeId: 4, storeId: "learner", address: "node-4:7070" });
  cluster.time.until(() => members(cluster) === "1v 2v 3v 4l");
  const asked = leader.change(replacement({ id: lost.id, storeId: "new", address: lost.address }));
  cluster.time.advance(50);
  t.same([asked.reply, members(cluster)], [undefined, "1v 2v 3v 4l"]);
  cluster.time.until(() => asked.reply !== undefined);
  t.match(asked.reply, { outcome: "done" });
  t.match(members(cluster), `${lost.id}l`);
});

t.test("a connected member is never replaced, even after the leader has stalled", async (t) => {
  const cluster = await readyCluster(3, {});
  const twin = replacement({ id: aFollower(cluster).id, storeId: "twin", address: "twin:7070" });
  cluster.time.advance(LONG_MS);
  t.match(ask(cluster, twin), { outcome: "refused" });
  for (const node of cluster.nodes) node.time.pause();
  cluster.time.advance(LONG_MS);
  for (const node of cluster.nodes) node.time.resume();
  cluster.time.advance(2000);
  t.match(ask(cluster, twin), { outcome: "refused" });
});

t.test("an unreachable learner isn't replaced by a node at a different address", async (t) => {
  const cluster = await readyCluster(3, {});
  cluster.changed({ kind: "add", nodeId: 4, storeId: "till", address: "till:7070" });
  cluster.time.advance(LONG_MS);
  const request = replacement({ id: 4, storeId: "new", address: "node-4:7070" });
  t.match(ask(cluster, request), { outcome: "refused", reason: /remove node 4 first/ });
  t.match(ask(cluster, { ...request, address: "till:7070" }), { outcome: "done" });
});

t.test("a learner expires only if it is unreachable and its id was assigned automatically", async (t) => {
  // Ids from 5 on count as automatically assigned. Of the nodes that are cut off, 4 has a lower id and 7 is a voter.
  const cluster = await readyCluster(3, { learnerExpiry: { leastId: 5, silenceMs: LONG_MS } });
  for (const id of [4, 5, 6, 7]) {
    const node = cluster.joiner(id);
    await node.start();
    cluster.changed({ kind: "add", nodeId: id, storeId: node.storeId, address: node.address });
  }
  cluster.changed({ kind: "promote", nodeId: 7 });
  for (const id of [4, 5, 7]) setApart(cluster, cluster.node(id), true);
  cluster.time.advance(LONG_MS - 2000);
  t.equal(members(cluster), "1v 2v 3v 4l 5l 6l 7v");
  cluster.time.advance(3 * LONG_MS);
  t.equal(members(cluster), "1v 2v 3v 4l 6l 7v");
});

t.test("a learner's expiry timer restarts when it asks to be added, even if it has just expired", async (t) => {
  for (const hasExpired of [false, true]) {
    const cluster = await readyCluster(3, { learnerExpiry: { leastId: 4, silenceMs: LONG_MS } });
    const request = { kind: "add", nodeId: 4, storeId: "till", address: "till:7070" } as const;
    cluster.changed(request);
    cluster.time.advance(LONG_MS - 2000);
    if (hasExpired) cluster.time.until(() => members(cluster) === "1v 2v 3v");
    cluster.changed(request);
    cluster.time.advance(LONG_MS - 2000);
    t.equal(members(cluster), "1v 2v 3v 4l", hasExpired ? "added again" : "still a member");
  }
});

t.test(
  "wiped initial members never create a new cluster once any of them has contacted a surviving member",
  async (t) => {
    const cluster = await readyCluster(3, { autoRejoin: true });
    const survivor = cluster.joiner(4);
    await survivor.start();
    cluster.changed({ kind: "add", nodeId: 4, storeId: survivor.storeId, address: survivor.address });
    cluster.untilReady();
    const founders = cluster.nodes.slice(0, 3);
    for (const node of founders) await node.crash();
    for (const id of [2, 3]) cluster.network.cut(id, 4);
    for (const node of founders) {
      node.wipe();
      await node.start();
    }
    cluster.time.advance(1000);
    await survivor.crash();
    cluster.time.advance(LONG_MS);
    // A replica has no Raft core until it is a member, so this shows that no cluster was created.
    t.same(
      founders.map(({ replica }) => replica?.core),
      [undefined, undefined, undefined],
    );
  },
);

t.test(
  "initial members don't create a cluster while any of them is still waiting to hear from surviving members",
  async (t) => {
    const cluster = await readyCluster(3, { autoRejoin: true });
    const survivor = cluster.joiner(4);
    await survivor.start();
    cluster.changed({ kind: "add", nodeId: 4, storeId: survivor.storeId, address: survivor.address });
    cluster.untilReady();
    const founders = cluster.nodes.slice(0, 3);
    for (const node of founders) await node.crash();
    for (const node of founders) {
      cluster.network.cut(node.id, 4);
      node.wipe();
      await node.start();
      cluster.time.advance(node.id < 3 ? LONG_MS : 5000);
    }
    cluster.network.heal(3, 4);
    cluster.time.advance(LONG_MS);
    t.same(
      founders.map(({ replica }) => replica?.core),
      [undefined, undefined, undefined],
    );
  },
);
