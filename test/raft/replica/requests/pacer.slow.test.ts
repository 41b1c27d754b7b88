import t from "tap";
import type { CommandPart } from "../../../../src/raft/state-machine/state-machine.js";
import { TallyMachine } from "../harness/tally.js";
import { type Answer, VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

// Under load, the leader paces its entries: it delays one briefly so that more commands share a disk write.
// `leader.packed` lists the number of commands in each entry, and `loop` and `stream` return each command's latency in
// ms.

/** The longest that a draw takes in a virtual cluster if the leader doesn't delay its entry to batch more commands. */
const UNPACED_MS = 1.5;
const SECOND_MACHINE = 8;

async function started(size = 3): Promise<VirtualCluster> {
  const cluster = new VirtualCluster(size);
  cluster.machines = (state) => [Object.assign(new TallyMachine(state), { id: SECOND_MACHINE })];
  await cluster.start();
  cluster.untilReady();
  cluster.time.advance(1000);
  cluster.leader.packed = [];
  return cluster;
}

/** Callers that send their next command as soon as they have a result, and start at different times. */
function loop({ time }: VirtualCluster, nodes: readonly VirtualNode[], forMs: number, joined?: CommandPart[]) {
  const waits: number[] = [];
  const end = time.nowMs + forMs;
  const call = (node: VirtualNode, answer?: Answer, since = 0) => {
    if (answer !== undefined && answer.result === undefined) time.after(0.01, () => call(node, answer, since));
    else if (time.nowMs < end) {
      if (answer !== undefined) waits.push(time.nowMs - since);
      call(node, node.propose("line", 10_000, joined), time.nowMs);
    }
  };
  for (const [place, node] of nodes.entries()) time.after(0.3 * place, () => call(node));
  time.advance(forMs);
  return waits;
}

/** Sends a command at each interval, without waiting for results. */
function stream({ time }: VirtualCluster, node: VirtualNode, count: number, intervalMs: number): number[] {
  const waits: number[] = [];
  for (let sent = 0; sent < count; sent++) {
    const since = time.nowMs;
    const resolve = () => void waits.push(time.nowMs - since);
    node.replica?.propose({ machine: 7, payload: Buffer.from("line") }, 1000, { resolve, fail: () => undefined });
    time.advance(intervalMs);
  }
  time.until(() => waits.length === count, 20);
  return waits;
}

for (const size of [1, 3, 5]) {
  t.test(`a single caller is never delayed for batching, at any of ${size} nodes`, async (t) => {
    const cluster = await started(size);
    for (const node of cluster.nodes) {
      const waits = loop(cluster, [node], 50);
      t.ok(waits.length > 20 && Math.max(...waits) < UNPACED_MS, `node ${node.id}: ${Math.max(...waits)} ms`);
      cluster.time.advance(100);
    }
  });
}

t.test(
  "a single caller at a follower isn't delayed for batching, even if the leader's disk is the slowest",
  async (t) => {
    const cluster = await started();
    cluster.leader.syncMs = 1.4;
    const waits = loop(cluster, cluster.followers.slice(0, 1), 100);
    t.ok(Math.max(...waits) < 3, `${Math.max(...waits)} ms`);
  },
);

for (const callers of [2, 4, 8]) {
  t.test(`${callers} callers in a loop aren't delayed once each has sent its next command`, async (t) => {
    const cluster = await started();
    const waits = loop(cluster, Array(callers).fill(cluster.leader), 100);
    t.ok(Math.max(...waits) < 2 * UNPACED_MS, `${Math.max(...waits)} ms`);
  });
}

t.test("callers in a loop aren't delayed longer if their commands are transactions with several parts", async (t) => {
  const cluster = await started();
  const waits = loop(cluster, Array(3).fill(cluster.leader), 100, [
    { machine: SECOND_MACHINE, payload: Buffer.from("part") },
  ]);
  t.ok(Math.max(...waits) < 2 * UNPACED_MS, `${Math.max(...waits)} ms`);
});

t.test("commands that didn't fit into the previous entry are proposed without delay", async (t) => {
  const { leader, time } = await started();
  const since = time.nowMs;
  const answers = Array.from({ length: 8 }, () => leader.propose("x".repeat(40_000)));
  time.until(() => answers.every(({ result }) => result !== undefined), 100);
  t.equal(leader.packed.length, 8);
  t.ok(time.nowMs - since < 8 * UNPACED_MS, `${time.nowMs - since} ms`);
});

for (const role of ["leader", "follower"]) {
  t.test(`overlapping commands from a ${role} share entries that are 4.5 ms apart`, async (t) => {
    const cluster = await started();
    const { leader, followers } = cluster;
    const waits = stream(cluster, role === "leader" ? leader : (followers[0] as VirtualNode), 700, 0.5);
    t.ok(leader.packed.length >= 78 && leader.packed.length <= 86, `${leader.packed.length} entries in 350 ms`);
    t.ok(Math.max(...waits) < 4.5 + UNPACED_MS, `${Math.max(...waits)} ms`);
  });
}

t.test("an entry is proposed without delay once it has 16 commands", async (t) => {
  const cluster = await started();
  stream(cluster, cluster.leader, 2000, 0.1);
  t.equal(Math.max(...cluster.leader.packed), 16);
});

t.test("a command that waits for its entry is executed once after a change of leader", async (t) => {
  const cluster = await started();
  const { leader, time } = cluster;
  const answers = [leader.propose("first")];
  time.advance(0.6);
  answers.push(leader.propose("second"));
  time.advance(1);
  t.same(leader.packed, [1], "the second command is waiting");
  leader.replica?.transferLeadership();
  time.until(() => answers.every(({ result }) => result !== undefined), 100);
  t.same(cluster.settledLines(), ["first", "second"]);
});
