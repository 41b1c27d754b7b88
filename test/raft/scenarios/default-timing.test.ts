import t from "tap";
import { quietHeartbeatMs } from "../../../src/raft/core/state.js";
import { loadConfig } from "../../../src/server/config/config.js";
import { readyCluster, type VirtualCluster } from "../replica/harness/virtual-cluster.js";

// The other scenarios have short election timeouts. These use a node's defaults, in simulated time.
const { electionTimeoutMs, heartbeatMs } = loadConfig({});
const DEFAULTS = { electionTimeoutMs, heartbeatMs, loneFounderMs: 0 };
const SEEDS = [1, 2, 3, 4, 5];

function msUntilElected(cluster: VirtualCluster, among = cluster.nodes): number {
  const began = cluster.time.nowMs;
  cluster.time.until(() => among.some((node) => node.replica?.isLeader === true));
  return cluster.time.nowMs - began;
}

for (const size of [1, 3]) {
  t.test(`a cluster of ${size} starts and restarts without waiting for an election timeout`, async (t) => {
    for (const seed of SEEDS) {
      const cluster = await readyCluster(size, DEFAULTS, seed);
      t.ok(cluster.time.nowMs < electionTimeoutMs, `ready after ${cluster.time.nowMs} ms`);
      for (const node of cluster.nodes) await node.crash();
      for (const node of cluster.nodes) await node.start();
      t.ok(msUntilElected(cluster) < electionTimeoutMs);
    }
  });
}

t.test("a lone survivor with the newest log is elected soon after a second node returns", async (t) => {
  for (const seed of SEEDS) {
    const cluster = await readyCluster(3, DEFAULTS, seed);
    const { leader, followers } = cluster;
    for (const node of followers) await node.crash();
    leader.propose("only in the survivor's log");
    cluster.time.advance(5 * electionTimeoutMs);
    await followers[0]?.start();
    t.ok(msUntilElected(cluster) < electionTimeoutMs);
  }
});

t.test("followers give their leader a whole election timeout, also after a restart", async (t) => {
  const cluster = await readyCluster(3, DEFAULTS);
  for (const node of cluster.followers) {
    await node.crash();
    await node.start();
    cluster.time.until(() => node.replica?.core?.leader !== undefined);
    const core = node.replica?.core;
    t.ok(core !== undefined && core.nextDeadline - core.heardAt >= electionTimeoutMs);
  }
});

t.test("an idle leader's heartbeats satisfy followers that still have a timeout of 300 ms", async (t) => {
  const cluster = await readyCluster(3, DEFAULTS);
  const { leader, followers } = cluster;
  const options = leader.replica?.core?.state.options;
  t.equal(options && quietHeartbeatMs(options), 100);
  cluster.options = { electionTimeoutMs: 300 };
  for (const node of followers) {
    await node.crash();
    await node.start();
    cluster.untilReady();
  }
  const leaders = new Set<number | undefined>();
  for (let step = 0; step < 1000; step++) {
    cluster.time.advance(10);
    for (const { replica } of followers) leaders.add(replica?.core?.hasQuorum ? replica.core.leader : undefined);
  }
  t.strictSame([...leaders], [leader.id]);
});

t.test("a candidate that gets no votes tries again without waiting for an election timeout", async (t) => {
  const cluster = await readyCluster(3, DEFAULTS);
  const { leader, followers } = cluster;
  const [one = 0, other = 0] = followers.map(({ id }) => id);
  const candidate = () => followers.map(({ replica }) => replica?.core).find((core) => core?.roleName === "candidate");
  await leader.crash();
  cluster.time.until(() => candidate() !== undefined);
  cluster.network.cut(one, other);
  cluster.time.advance(10);
  const core = candidate();
  t.ok(core !== undefined && core.nextDeadline - core.state.now < 0.7 * electionTimeoutMs);
});
