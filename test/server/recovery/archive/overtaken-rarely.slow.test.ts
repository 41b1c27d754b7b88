/**
 * Tests a cluster that was rolled back, so that its archive has entries that its log lacks. Once a leader sees that, it
 * raises an alarm, and all nodes must stop issuing numbers, which could be duplicates. The nodes start with their
 * archive's network share unmounted, and `mountAt` reveals the lost entries to them.
 */
import t from "tap";
import type { VirtualNode } from "../../../raft/replica/harness/virtual-cluster.js";
import { mount } from "../../recovery/archive/archived-cluster.js";
import {
  alarmed,
  archiveOf,
  elect,
  failures,
  healthy,
  issuesNothing,
  LOST,
  numbers,
  rolledBack,
  servesEverything,
  started,
} from "../../recovery/archive/rolled-back.js";

t.test("a leader whose entry differs from the archive's last one stops all nodes", async (t) => {
  const { cluster, leader, mountAt, stop } = await rolledBack(await archiveOf(2000));
  await cluster.work(3000);
  await cluster.pass(1000);
  mountAt(leader);
  await stop();
  t.match(leader.replica?.view().reason, /differs from the one in the archive/);
  await issuesNothing(t, cluster, "under that leader");
  await leader.crash();
  await issuesNothing(t, cluster, "under the next one");
});

t.test("a leader stops as soon as it has read the archive", async (t) => {
  const { cluster, leader, mountAt } = await rolledBack();
  await cluster.pass(1000);
  mountAt(leader);
  const share = cluster.mounts.get(leader.id)?.objects ?? new Map();
  const listings = t.capture(share, "keys", share.keys);
  await cluster.until(() => listings().length > 0);
  // Reading the archive's catalog takes several listings, so give it time to finish.
  await cluster.pass(200);
  t.same(numbers(await cluster.work(1000)), []);
});

t.test("a stopped leader rejects the commands of nodes that haven't heard its alarm", async (t) => {
  const { cluster, leader, followers, mountAt, stop } = await rolledBack();
  // Strip the alarm from the status messages.
  const witness = { name: "", end: 0, finding: "none" } as const;
  cluster.network.filter = (_from, _to, messages) =>
    messages.map((message) => (message.type === "status" ? { ...message, witness } : message));
  mountAt(leader);
  await stop();
  await issuesNothing(t, cluster, "through a follower");
  t.match(failures(await cluster.work(100, followers)), [/leader accepts no requests/, /leader accepts no requests/]);
});

t.test("an alarm also stops a node without an archive, and one that was down when it was raised", async (t) => {
  const { cluster, leader, followers, mountAt, stop } = await rolledBack();
  const [without, late] = followers as [VirtualNode, VirtualNode];
  await cluster.restart(without, undefined);
  await cluster.ready();
  await late.crash();
  mountAt(leader);
  await stop();
  await late.start();
  await cluster.until(() => alarmed(cluster).length === 2);
  await leader.crash();
  await issuesNothing(t, cluster, "after the leader is killed");
});

t.test(
  "the nodes stay stopped when the share is unmounted again, although the mount point has this cluster's objects",
  async (t) => {
    const { cluster, leader, mountAt, stop } = await rolledBack();
    const mountPoint = cluster.mounts.get(leader.id)?.objects;
    mountAt(...cluster.nodes);
    await stop();
    await cluster.pass(1000);
    for (const own of cluster.mounts.values()) Object.assign(own ?? {}, { objects: mountPoint });
    await issuesNothing(t, cluster, "while the share is unmounted");
    t.match(leader.replica?.view().reason, /mount it again/);
  },
);

t.test("a leader doesn't hand over to nodes that agree with the folder under their unmounted share", async (t) => {
  const { cluster, leader, followers, mountAt, stop } = await rolledBack();
  const { objects } = cluster.mounts.get(leader.id) ?? {};
  for (const { id } of followers) Object.assign(cluster.mounts.get(id) ?? {}, { objects });
  mountAt(leader);
  await stop();
  await issuesNothing(t, cluster, "under that leader");
  t.equal(cluster.leader, leader);
});

// Every order of restarts: 0 is the leader, and 1 and 2 are the followers.
for (const order of ["012", "021", "102", "120", "201", "210"]) {
  t.test(`a rolling restart with a new BACKUP_TO ends the stop, in the order ${order}`, async (t) => {
    const { cluster, leader, followers, mountAt, stop } = await rolledBack();
    mountAt(...cluster.nodes);
    await stop();
    const fresh = mount(new Map(), "/new");
    for (const place of order) {
      await cluster.restart([leader, ...followers][Number(place)] as VirtualNode, fresh);
      await cluster.pass(3000);
    }
    await servesEverything(t, cluster);
    t.not(fresh.objects.size, 0, "the cluster writes its new archive");
  });
}

t.test(
  "all nodes serve again, including one without an archive, once another history's objects are deleted",
  async (t) => {
    const share = mount();
    const cluster = await started([share, share, share]);
    await cluster.restart(cluster.followers[0] as VirtualNode, undefined);
    await cluster.work(1000);
    await cluster.pass(1000);
    // `LOST` is the archive of another, longer history with the same cluster id. Plant its last segment.
    const copies = [...LOST].filter(([key]) => key.endsWith(".log")).slice(-1);
    for (const [key, bytes] of copies) share.objects.set(key, bytes);
    await cluster.until(() => cluster.nodes.every(({ isReady }) => !isReady));
    for (const [key] of copies) share.objects.delete(key);
    await servesEverything(t, cluster);
  },
);

t.test("an archive that was emptied on purpose lets the nodes serve once all were stopped", async (t) => {
  const { cluster, leader, mountAt, stop } = await rolledBack();
  mountAt(...cluster.nodes);
  await stop();
  cluster.mounts.get(leader.id)?.objects.clear();
  await cluster.until(() => /stop all nodes and then start them again/.test(leader.replica?.view().reason ?? ""));
  for (const node of cluster.nodes) await node.crash();
  for (const node of cluster.nodes) await node.start();
  await servesEverything(t, cluster);
});

t.test("a former leader stays stopped, although the folder under its unmounted share matches its log", async (t) => {
  const { cluster, leader: first, followers, mountAt } = await rolledBack();
  const [second, third] = followers as [VirtualNode, VirtualNode];
  await elect(cluster, second);
  await cluster.work(1000);
  mountAt(second, third);
  await cluster.until(() => !second.isReady);
  await cluster.pass(1000);
  await second.crash();
  await cluster.until(() => [first, third].some(({ replica }) => replica?.isLeader));
  if (cluster.leader !== first) await elect(cluster, first);
  await issuesNothing(t, cluster, "when it leads again");
});

t.test("a follower that has already read the archive stops as soon as it is elected", async (t) => {
  for (const offsetMs of [0, 150, 300]) {
    const { cluster, followers, mountAt } = await rolledBack();
    const next = followers[0] as VirtualNode;
    mountAt(next);
    await cluster.until(
      () => (cluster.archivers.get(next.id)?.status().end?.index ?? 0) > (next.replica?.appliedIndex ?? 0),
    );
    await cluster.pass(offsetMs);
    await elect(cluster, next);
    t.same(numbers(await cluster.work(1000)), []);
  }
});

t.test(
  "a leader whose log has forked from the archive stays stopped, even if its write in flight becomes the last object",
  async (t) => {
    const short = await archiveOf(2000);
    let forks = 0;
    for (let offsetMs = 0; offsetMs < 1600; offsetMs += 100) {
      const { cluster, leader, mountAt } = await rolledBack(short);
      Object.assign(cluster.mounts.get(leader.id) ?? {}, { writeMs: 300 });
      await cluster.work(2000 + offsetMs, [leader]);
      mountAt(...cluster.nodes);
      await cluster.work(5000, [leader]);
      // If the leader's write lands before it checks the archive, it can't see the fork, so there is nothing to test.
      if (!leader.notices.some((notice) => /differs from the one/.test(notice))) continue;
      forks++;
      await issuesNothing(t, cluster, `with the share mounted after ${offsetMs} ms`);
    }
    t.ok(forks > 0, "some leaders saw the fork");
  },
);

t.test("nodes with an unmounted share stay stopped after the leader that raised the alarm is removed", async (t) => {
  const { cluster, leader, mountAt, stop } = await rolledBack();
  mountAt(leader);
  await stop();
  await cluster.pass(1000);
  await leader.crash();
  await cluster.pass(2000);
  cluster.changed({ kind: "remove", nodeId: leader.id });
  await issuesNothing(t, cluster, "after the removal");
});

t.test("a follower whose archive is one entry ahead issues nothing when it is elected", async (t) => {
  const { cluster, followers, mountAt } = await rolledBack();
  const next = followers[0] as VirtualNode;
  mountAt(next);
  const end = () => cluster.archivers.get(next.id)?.status().end?.index ?? 0;
  await cluster.until(() => end() > (next.replica?.appliedIndex ?? 0));
  while ((cluster.leader.replica?.core?.lastIndex ?? 0) < end() - 1) {
    cluster.leader.propose("one more");
    await cluster.pass(10);
  }
  await cluster.until(() => next.replica?.appliedIndex === end() - 1);
  await elect(cluster, next);
  t.same(numbers(await cluster.work(1000)), []);
});

t.test(
  "stopped nodes explain how to resume if another history's objects are deleted while the leader is down",
  async (t) => {
    const { cluster, share } = await healthy();
    const { leader, followers } = cluster;
    const copies = [...LOST].filter(([key]) => key.endsWith(".log")).slice(-1);
    for (const [key, bytes] of copies) share.objects.set(key, bytes);
    await cluster.until(() => alarmed(cluster).length === 2);
    await leader.crash();
    for (const [key] of copies) share.objects.delete(key);
    const advice = /on purpose, stop all nodes and then start them again/;
    await cluster.until(() => followers.every(({ replica }) => advice.test(replica?.view().reason ?? "")));
    for (const node of followers) await node.crash();
    for (const node of cluster.nodes) await node.start();
    await servesEverything(t, cluster);
  },
);
