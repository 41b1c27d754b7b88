import t, { type Test } from "tap";
import { readyCluster, type VirtualCluster, type VirtualNode } from "../../raft/replica/harness/virtual-cluster.js";

// Tests elections on slow disks. The candidate and then the voter must each write a vote to disk, and those two writes
// can take longer than an election timeout.

const ELECTION_MS = 300;

interface Election {
  /** The election's duration, as a multiple of one slow write or of the election timeout, whichever is longer. */
  readonly took: number;
  /** How many leaders were elected before one of them committed its first entry. */
  readonly winners: number;
}

/** Runs until a leader has committed the first entry of its term. */
function elect(cluster: VirtualCluster, candidates: readonly VirtualNode[], syncMs: number): Election {
  const beganAt = cluster.time.nowMs;
  const wonBefore = candidates.map(({ transitions }) => transitions.length);
  cluster.time.until(
    () =>
      candidates.some(({ replica }) => {
        const role = replica?.core?.state.role;
        return role?.name === "leader" && (replica?.core?.commitIndex ?? 0) >= role.openingIndex;
      }),
    120_000,
  );
  const winners = candidates.flatMap(({ transitions }, place) =>
    transitions.slice(wonBefore[place]).filter((one) => one.kind === "roleChanged" && one.role === "leader"),
  );
  return { took: (cluster.time.nowMs - beganAt) / Math.max(syncMs, ELECTION_MS), winners: winners.length };
}

function isQuick(t: Test, { took, winners }: Election): void {
  t.ok(took <= 8, `the election took as long as ${took.toFixed(1)} writes`);
  t.equal(winners, 1, "only one leader is elected");
}

for (const slow of ["one survivor", "both survivors"]) {
  for (const syncMs of [ELECTION_MS, 500, 700, 1500]) {
    t.test(`a leader is elected when syncs on ${slow} take ${syncMs} ms`, async (t) => {
      const cluster = await readyCluster(3, {}, 7);
      const { leader, followers } = cluster;
      for (const node of slow === "one survivor" ? followers.slice(0, 1) : followers) node.syncMs = syncMs;
      await leader.crash();
      isQuick(t, elect(cluster, followers, syncMs));
    });
  }
}

for (const [nodes, syncMs] of [
  [3, 700],
  [5, 700],
  [5, 2000],
] as const) {
  t.test(`with ${syncMs} ms disk writes, all ${nodes} nodes restart and elect one leader`, async (t) => {
    for (let seed = 1; seed <= 8; seed++) {
      const cluster = await readyCluster(nodes, {}, seed);
      for (const node of cluster.nodes) await node.crash();
      for (const node of cluster.nodes) node.syncMs = syncMs * cluster.random.between(0.9, 1.1);
      for (const node of cluster.nodes) await node.start();
      isQuick(t, elect(cluster, cluster.nodes, syncMs));
    }
  });

  t.test(`with ${syncMs} ms disk writes, one of ${nodes} nodes takes over from a crashed leader`, async (t) => {
    for (let seed = 1; seed <= 8; seed++) {
      const cluster = await readyCluster(nodes, {}, seed);
      const { leader, followers } = cluster;
      for (const node of cluster.nodes) node.syncMs = syncMs * cluster.random.between(0.9, 1.1);
      await leader.crash();
      isQuick(t, elect(cluster, followers, syncMs));
    }
  });
}

// Found by the simulator (seed 40017307).
t.test("two candidates don't keep splitting the vote when messages from the third node are lost", async (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    const cluster = await readyCluster(3, {}, seed);
    const [lossy] = cluster.nodes;
    // Drop the first node's messages to the third. Its PreVotes then only reach the second node.
    cluster.network.filter = (from, to, messages) =>
      from === lossy?.id && to === cluster.nodes[2]?.id ? [] : messages;
    for (const node of cluster.nodes) node.syncMs = 600;
    await cluster.leader.crash();
    for (const node of cluster.nodes) if (node.replica === undefined) await node.start();
    const { took } = elect(cluster, cluster.nodes, 600);
    t.ok(took <= 12, `seed ${seed}: the election took as long as ${took.toFixed(1)} writes`);
  }
});

// Found by the simulator (seed 110003281): each repeated session registration got its own log entry, so draws had to
// wait for extra slow writes.
t.test("a starting node's repeated session registrations don't queue up at a slow leader", async (t) => {
  const syncMs = 3000;
  const cluster = await readyCluster(3, { requestDeadlineMs: 60_000 }, 7);
  const { leader, followers } = cluster;
  for (const node of followers) await node.crash();
  leader.syncMs = syncMs;
  leader.propose("keeps the disk busy", 60_000);
  cluster.time.advance(5);
  const [restarted] = followers;
  await restarted?.start();
  const beganAt = cluster.time.nowMs;
  const answer = restarted?.propose("drawn", 60_000);
  cluster.time.until(() => answer?.result !== undefined, 60_000);
  const writes = Math.round((cluster.time.nowMs - beganAt) / syncMs);
  t.equal(writes, 3, "the command waits for three writes: the one in flight, the registration and its own");
});

for (const role of ["follower", "leader"]) {
  t.test(`a ${role} whose disk hangs reports it and rejects commands until the disk recovers`, async (t) => {
    const cluster = await readyCluster(3, {}, 7);
    const node = role === "leader" ? cluster.leader : (cluster.followers[0] as VirtualNode);
    const { syncMs } = node;
    node.syncMs = 20_000;
    cluster.leader.propose("hangs");
    cluster.time.advance(4000);
    t.ok(node.isReady, "the node stays ready for the first seconds of a slow write");
    cluster.time.advance(3000);
    t.match(node.replica?.view(), { ready: false, reason: /disk has not finished a write/ });
    t.match(JSON.stringify(node.propose("refused")), /NOT_EXECUTED/);
    node.syncMs = syncMs;
    cluster.time.until(() => node.isReady, 30_000);
    const notices = node.notices.filter((notice) => notice.includes("The node's disk"));
    t.match([notices.length, ...notices], [2, /has not finished/, /is responding again/]);
  });
}
