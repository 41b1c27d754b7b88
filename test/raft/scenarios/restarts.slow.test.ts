import t from "tap";
import { readyCluster, type VirtualCluster, type VirtualNode } from "../replica/harness/virtual-cluster.js";

/** The virtual cluster's shortest election timeout. */
const ELECTION_TIMEOUT_MS = 300;
const SEEDS = Array.from({ length: 10 }, (_, index) => index + 1);

function termOf(node: VirtualNode): number {
  return node.replica?.core?.term ?? 0;
}

/** Kills all nodes while an entry is on its way to their disks, so that their logs may differ. */
async function killAll(cluster: VirtualCluster): Promise<void> {
  cluster.leader.propose("in flight");
  cluster.time.advance(0.4);
  for (const node of cluster.nodes) await node.crash(cluster.random.chance(0.5) ? "durable" : "lost");
}

/** Restarts these nodes at once, and returns how long the election took and how many terms it used. */
async function restart(cluster: VirtualCluster, nodes: readonly VirtualNode[]) {
  for (const node of nodes) await node.start();
  const [startedAt, term] = [cluster.time.nowMs, Math.max(...nodes.map(termOf))];
  cluster.time.until(() => nodes.some((node) => node.replica?.isLeader === true));
  const electionMs = cluster.time.nowMs - startedAt;
  cluster.untilReady();
  cluster.time.advance(4 * ELECTION_TIMEOUT_MS);
  return { electionMs, terms: termOf(cluster.leader) - term };
}

for (const { size, returning } of [
  { size: 3, returning: 3 },
  { size: 3, returning: 2 },
  { size: 5, returning: 5 },
]) {
  t.test(
    `when ${returning} of ${size} nodes restart at once, they elect a leader before any election timeout`,
    async (t) => {
      const slow: object[] = [];
      for (const seed of SEEDS) {
        const cluster = await readyCluster(size, {}, seed);
        await killAll(cluster);
        const { electionMs, terms } = await restart(cluster, cluster.nodes.slice(0, returning));
        if (electionMs >= ELECTION_TIMEOUT_MS || terms !== 1) slow.push({ seed, electionMs, terms });
      }
      t.strictSame(slow, []);
    },
  );
}

for (const { name, syncMs, networkMs } of [
  { name: "slow disks", syncMs: 200, networkMs: 0.2 },
  { name: "slow links", syncMs: 0.5, networkMs: 40 },
]) {
  t.test(`nodes with ${name} that restart at once don't keep splitting the vote`, async (t) => {
    const split: object[] = [];
    for (const seed of SEEDS) {
      const cluster = await readyCluster(3, {}, seed);
      await killAll(cluster);
      cluster.setLatency(networkMs);
      for (const node of cluster.nodes) node.syncMs = syncMs;
      const { terms } = await restart(cluster, cluster.nodes);
      if (terms > 2) split.push({ seed, terms });
    }
    t.strictSame(split, []);
  });
}

t.test("a node that stalls right after its restart doesn't postpone the election", async (t) => {
  const cluster = await readyCluster(3, {}, 1);
  await killAll(cluster);
  // Every timer fires 60 ms late, as in a process that is busy starting up.
  for (const node of cluster.nodes) node.time.timersLateMs = 60;
  t.ok((await restart(cluster, cluster.nodes)).electionMs < ELECTION_TIMEOUT_MS);
});

for (const { size, restarting } of [
  { size: 3, restarting: 1 },
  { size: 5, restarting: 2 },
]) {
  t.test(
    `restarting ${restarting} of ${size} nodes never deposes a healthy leader that they can't reach yet`,
    async (t) => {
      const outcomes = new Set<string>();
      for (const seed of SEEDS) {
        const cluster = await readyCluster(size, {}, seed);
        // Let all logs become equal, so that the only reason to reject a PreVote is that the leader is alive.
        cluster.settledLines();
        const { leader } = cluster;
        const [term, nodes] = [termOf(leader), cluster.followers.slice(0, restarting)];
        for (const node of nodes) {
          await node.crash();
          cluster.network.cut(node.id, leader.id);
        }
        for (const node of nodes) await node.start();
        cluster.time.until(
          () => nodes.some((node) => node.replica?.core?.roleName === "preCandidate"),
          ELECTION_TIMEOUT_MS - 1,
        );
        cluster.time.advance(seed * 50);
        for (const node of nodes) cluster.network.heal(node.id, leader.id);
        cluster.untilReady();
        outcomes.add(
          cluster.nodes.every((node) => termOf(node) === term) && cluster.leader === leader
            ? "kept"
            : `lost with seed ${seed}`,
        );
      }
      t.strictSame([...outcomes], ["kept"]);
    },
  );
}

t.test("once a restarted node has heard the leader, a new connection doesn't make it campaign", async (t) => {
  const cluster = await readyCluster(3, {}, 1);
  const [node, other] = cluster.followers as [VirtualNode, VirtualNode];
  await node.restart();
  cluster.untilReady();
  // Forget the role changes so far. A campaign would add new ones.
  node.transitions.length = 0;
  for (let round = 0; round < 20; round++) {
    cluster.network.cut(node.id, other.id);
    cluster.network.heal(node.id, other.id);
    cluster.time.advance(230);
  }
  t.strictSame(node.transitions, []);
});
