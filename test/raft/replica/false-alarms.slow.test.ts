/**
 * A node that finds entries in its archive that the cluster lacks raises an alarm and stops serving, because the
 * cluster may have been rolled back (overtaken.slow.test.ts). These tests check that harmless causes don't stop the cluster:
 * a restore drill that writes to the archive, a deposed leader, or a BACKUP_TO that points to the wrong place. "A
 * copy's archive" has the same cluster id, but a different and longer history.
 */
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { VirtualNode } from "../../raft/replica/harness/virtual-cluster.js";
import { ArchivedCluster, mount, UPKEEP_MS } from "../../server/recovery/archive/archived-cluster.js";
import {
  alarmed,
  archiveOf,
  elect,
  failures,
  healthy,
  LOST,
  servesEverything,
} from "../../server/recovery/archive/rolled-back.js";
import type { Objects } from "../../simulation/engine/memory-target.js";

// `archiveOf(ms)` returns the archive of a cluster that ran for that long. With `seed: 2`, that cluster has another id.
// Otherwise it is a copy's archive, and so is `LOST`.
t.test("a drill that writes to the archive stops no node, also after a change of leader", async (t) => {
  const { cluster, share } = await healthy();
  for (const [key, bytes] of await archiveOf(10_000, { seed: 2 })) share.objects.set(key, bytes);
  await servesEverything(t, cluster);
  t.match(cluster.archivers.get(cluster.leader.id)?.status().problem, /doesn't continue that history/);
  await elect(cluster, cluster.followers[0] as VirtualNode);
  await servesEverything(t, cluster);
  t.same(alarmed(cluster), []);
});

t.test("a newcomer that is behind the archive stops no other node", async (t) => {
  const { cluster, share } = await healthy();
  const founders = cluster.running;
  const newcomer = cluster.joiner(4);
  cluster.mounts.set(4, share);
  cluster.network.filter = (_from, to, messages) => messages.filter(({ type }) => to !== 4 || type !== "appendRequest");
  await newcomer.start();
  cluster.changed({
    kind: "add",
    nodeId: 4,
    storeId: newcomer.storeId,
    address: newcomer.address,
    level: NEWEST_LEVEL,
  });
  await servesEverything(t, cluster, founders);
  t.notOk(newcomer.isReady);
  cluster.network.filter = (_from, _to, messages) => messages;
  await servesEverything(t, cluster);
  t.same(alarmed(cluster), []);
});

t.test(
  "a deposed leader that finds its successor's entries in the archive stops no other node, and serves again",
  async (t) => {
    const share = mount();
    const cluster = new ArchivedCluster([share, share, share]);
    // Only the first leader is this slow to notice that it has lost its majority.
    cluster.options = { electionTimeoutMs: 20_000 };
    await cluster.start();
    await cluster.until(() => cluster.nodes.every(({ isReady }) => isReady), 60_000);
    cluster.options = {};
    const { leader: deposed, followers } = cluster;
    for (const node of followers) await cluster.restart(node, share);
    await cluster.work(1000);
    // Let only the deposed leader's status messages through, so that the others see its alarm but elect a successor.
    let alarms = 0;
    cluster.network.filter = (from, to, messages) => {
      if (from !== deposed.id) return to === deposed.id ? [] : messages;
      const statuses = messages.filter((message) => message.type === "status");
      alarms += statuses.filter(({ role, witness }) => role === "leader" && witness?.finding === "overtaken").length;
      return statuses;
    };
    await cluster.until(() => followers.some(({ replica }) => replica?.isLeader));
    await servesEverything(t, cluster, followers);
    t.ok(alarms > 0, "the deposed leader raised an alarm");
    t.same(alarmed(cluster), []);

    // A drill's entries in the archive must not stop the running nodes either. Only a starting node rejects them.
    for (const [key, bytes] of await archiveOf(1000, { seed: 2 })) share.objects.set(key, bytes);
    await cluster.pass(UPKEEP_MS);
    cluster.network.filter = (_from, _to, messages) => messages;
    await servesEverything(t, cluster);
  },
);

const WRONG: Record<string, () => Promise<Objects>> = {
  "an empty folder": async () => new Map(),
  "another cluster's archive": () => archiveOf(10_000, { seed: 2 }),
};

for (const [what, objects] of Object.entries(WRONG)) {
  t.test(`a leader whose BACKUP_TO names ${what} stops no other node`, async (t) => {
    const { cluster } = await healthy();
    const wrong = cluster.followers[0] as VirtualNode;
    await cluster.restart(wrong, mount(await objects(), "/wrong"));
    await elect(cluster, wrong);
    await servesEverything(t, cluster, cluster.followers);
    t.equal(cluster.leader, wrong);
    t.same(alarmed(cluster), []);
  });
}

t.test(
  "a follower whose BACKUP_TO names a copy's archive stops no other node, and hands over leadership if elected",
  async (t) => {
    const { cluster } = await healthy();
    const wrong = cluster.followers[0] as VirtualNode;
    const others = cluster.nodes.filter((node) => node !== wrong);
    await cluster.restart(wrong, mount(new Map(LOST), "/wrong"));
    t.same(failures(await cluster.work(4000, others)), []);
    t.same(alarmed(cluster), []);

    for (const time of ["first", "second"]) {
      await elect(cluster, wrong);
      await cluster.until(() => others.some(({ replica }) => replica?.isLeader), 2000);
      await servesEverything(t, cluster, others);
      t.notOk(wrong.isReady, `it stays closed after its ${time} term`);
    }
    t.match(wrong.notices.join("\n"), /Check this node's BACKUP_TO/);
  },
);

t.test("a leader that has no archive and was stopped by an alarm transfers leadership to a healthy node", async (t) => {
  const { cluster } = await healthy(5);
  // `wrong` gets a copy's archive, and `without` gets no archive.
  const [wrong, without] = cluster.followers as [VirtualNode, VirtualNode];
  const others = cluster.nodes.filter((node) => node !== wrong && node !== without);
  await cluster.restart(without, undefined);
  await cluster.restart(wrong, mount(await archiveOf(10_000, { size: 5 }), "/wrong"));
  for (const node of [wrong, without]) {
    await elect(cluster, node);
    await cluster.until(() => others.some(({ replica }) => replica?.isLeader), 2000);
    await servesEverything(t, cluster, others);
  }
  t.notOk(without.isReady);
  await cluster.restart(wrong, undefined);
  await servesEverything(t, cluster);
});

for (const third of ["is down", "has no archive"]) {
  t.test(`a leader with a copy's archive hands over although the third node ${third}`, async (t) => {
    const { cluster } = await healthy();
    const first = cluster.leader;
    const [wrong, other] = cluster.followers as [VirtualNode, VirtualNode];
    if (third === "has no archive") await cluster.restart(other, undefined);
    await cluster.restart(wrong, mount(new Map(LOST), "/wrong"));
    await elect(cluster, wrong);
    if (third === "is down") await other.crash();
    await cluster.until(() => cluster.leader === first, 2000);
    await servesEverything(t, cluster, [first]);
  });
}

t.test(
  "a node stopped by the alarm of a leader that then crashed advises a restart, after which it serves again",
  async (t) => {
    const { cluster } = await healthy(5);
    const [wrong, without] = cluster.followers as [VirtualNode, VirtualNode];
    await cluster.restart(without, undefined);
    await cluster.restart(wrong, mount(await archiveOf(10_000, { size: 5 }), "/wrong"));
    await elect(cluster, wrong);
    await cluster.until(() => alarmed(cluster).includes(without.id));
    await wrong.crash();
    const others = cluster.running.filter((node) => node !== without);
    // The stopped node may win the election. It then rejects all commands until it has handed over.
    await cluster.until(() => others.some(({ replica }) => replica?.isLeader === true));
    await servesEverything(t, cluster, others);
    const view = without.replica?.view();
    t.match(view, {
      ready: false,
      executesCommands: true,
      reason: "If a node with an archive is ready, restart this node.",
    });
    t.notMatch(view?.reason, /own archive|folio restore/);
    await cluster.restart(without, undefined);
    await servesEverything(t, cluster);
  },
);

t.test("removing a node ends its alarm", async (t) => {
  const { cluster } = await healthy();
  const [wrong, without] = cluster.followers as [VirtualNode, VirtualNode];
  await cluster.restart(without, undefined);
  await cluster.restart(wrong, mount(new Map(LOST), "/wrong"));
  await elect(cluster, wrong);
  await cluster.until(() => alarmed(cluster).includes(without.id) && cluster.leader !== wrong);
  await wrong.crash();
  await cluster.pass(2000);
  cluster.changed({ kind: "remove", nodeId: wrong.id });
  await servesEverything(t, cluster);
});

t.test("restarting a deposed leader ends its alarm, so a node without an archive serves again", async (t) => {
  const share = mount();
  const cluster = new ArchivedCluster(Array(5).fill(share));
  cluster.options = { electionTimeoutMs: 20_000 };
  await cluster.start();
  await cluster.until(() => cluster.nodes.every(({ isReady }) => isReady), 60_000);
  const { leader: deposed, followers } = cluster;
  const [without, ...rest] = followers as [VirtualNode, ...VirtualNode[]];
  await cluster.restart(without, undefined);
  cluster.options = {};
  for (const node of rest) {
    await cluster.ready();
    await cluster.restart(node, share);
  }
  await cluster.ready();
  await cluster.work(1000);
  const isCutOff = (id: number) => id === deposed.id || id === without.id;
  cluster.network.filter = (from, to, messages) => (isCutOff(from) === isCutOff(to) ? messages : []);
  await cluster.until(() => rest.some(({ replica }) => replica?.isLeader));
  await cluster.work(6000, rest);
  t.same(alarmed(cluster), [without.id]);
  await cluster.restart(deposed, share);
  cluster.network.filter = (_from, _to, messages) => messages;
  await servesEverything(t, cluster);
});
