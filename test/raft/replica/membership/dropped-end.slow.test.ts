import t from "tap";
import {
  addLearner,
  crash,
  draw,
  hasLeader,
  MINUTE_MS,
  reasonOf,
  start,
  untilUnflagged,
  warningOf,
} from "../harness/dropped-end.js";
import { readyCluster, type VirtualNode } from "../harness/virtual-cluster.js";

t.test("a node that lost its own promotion from its log also waits for missing voters before it votes", async (t) => {
  const cluster = await readyCluster(2);
  const { leader } = cluster;
  const [lagging] = cluster.followers as [VirtualNode];
  const flagged = await addLearner(cluster, 3);
  cluster.changed({ kind: "promote", nodeId: 3 });
  cluster.settledLines();
  await crash(lagging);
  draw(cluster, "last");
  await crash(leader, flagged);
  flagged.logDisk.dropEnd(2, "damaged");
  await start(flagged, lagging);
  t.equal(flagged.replica?.view().members.at(-1)?.kind, "learner");
  cluster.time.advance(2 * MINUTE_MS);
  t.notOk(hasLeader(cluster));
  t.match(reasonOf(flagged), `doesn't vote without node ${leader.id},`);
  await start(leader);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["last"]);
});

t.test("a single voter that lost a learner's promotion doesn't lead alone", async (t) => {
  const cluster = await readyCluster(1);
  const flagged = cluster.leader;
  const promoted = await addLearner(cluster, 2);
  cluster.changed({ kind: "promote", nodeId: 2 });
  draw(cluster, "last");
  await crash(flagged, promoted);
  flagged.logDisk.dropEnd(2, "damaged");
  await start(flagged);
  t.equal(flagged.replica?.view().members.at(-1)?.kind, "learner");
  cluster.time.advance(MINUTE_MS - 1000);
  t.notOk(hasLeader(cluster));
  await start(promoted);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["last"]);
});

t.test("a dead learner delays a single voter for a minute, and three voters not at all", async (t) => {
  for (const [size, limitMs] of [
    [1, MINUTE_MS + 2000],
    [3, 1000],
  ] as const) {
    const cluster = await readyCluster(size);
    const voters = [...cluster.nodes];
    await addLearner(cluster, size + 1);
    await crash(...cluster.nodes);
    for (const node of voters) node.logDisk.dropEnd(0, "damaged");
    await start(...voters);
    cluster.time.advance(limitMs);
    t.equal(draw(cluster, "next"), 1);
  }
});

t.test("a flagged node doesn't wait for a voter that was removed while it was down", async (t) => {
  const cluster = await readyCluster(4);
  const [flagged, removed] = cluster.followers as [VirtualNode, VirtualNode];
  await crash(flagged);
  cluster.changed({ kind: "remove", nodeId: removed.id });
  await crash(...cluster.nodes);
  const voters = cluster.nodes.filter((node) => node !== removed);
  for (const node of voters) node.logDisk.dropEnd(0, "damaged");
  await start(...voters);
  cluster.untilReady();
  untilUnflagged(cluster);
  t.same(voters.map(warningOf), ["", "", ""]);
});

t.test("a learner's uncommitted entry doesn't keep a flagged single voter from leading", async (t) => {
  const cluster = await readyCluster(1);
  const voter = cluster.leader;
  const learner = await addLearner(cluster, 2);
  voter.syncMs = 100;
  voter.propose("never committed");
  cluster.time.advance(50);
  await crash(voter);
  voter.logDisk.dropEnd(0, "damaged");
  await start(voter);
  t.ok((learner.replica?.core?.lastIndex ?? 0) > (voter.replica?.core?.lastIndex ?? 0));
  cluster.time.until(() => hasLeader(cluster), 2000);
  t.same(cluster.settledLines(), []);
});

t.test("a flagged node that only sees a learner advises starting the voters first", async (t) => {
  const cluster = await readyCluster(3);
  const [flagged, other] = cluster.followers as [VirtualNode, VirtualNode];
  const voters = [cluster.leader, other].map(({ id }) => `node ${id}`).sort();
  await addLearner(cluster, 4);
  await crash(flagged);
  draw(cluster, "first");
  cluster.settledLines();
  await crash(cluster.leader, other);
  flagged.logDisk.dropEnd(0, "torn");
  await start(flagged);
  cluster.time.advance(3000);
  t.match(
    reasonOf(flagged),
    `Start ${voters.join(" and ")} on the same data, or check the connection. Only if that is impossible`,
  );
});

t.test("a flagged node that was replaced while it was down says so, and advises no recovery", async (t) => {
  const cluster = await readyCluster(3);
  const [flagged] = cluster.followers as [VirtualNode];
  await crash(flagged);
  cluster.changed({ kind: "remove", nodeId: flagged.id });
  await addLearner(cluster, 4);
  cluster.changed({ kind: "promote", nodeId: 4 });
  cluster.network.cut(flagged.id, 4);
  cluster.time.advance(3000);
  flagged.logDisk.dropEnd(0, "damaged");
  await start(flagged);
  cluster.time.advance(5000);
  t.match(reasonOf(flagged), "it was removed while it was offline");
  t.notMatch(reasonOf(flagged), "recover");
});
