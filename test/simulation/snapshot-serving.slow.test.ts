import t from "tap";
import type { ReplicaOptions } from "../../src/raft/replica/options.js";
import type { DiskRow } from "../../src/raft/storage/disk.js";
import {
  type Answer,
  readyCluster,
  type VirtualCluster,
  type VirtualNode,
} from "../raft/replica/harness/virtual-cluster.js";
import { allRows } from "./engine/disk-damage.js";

/**
 * A cluster with a crashed follower that will need a snapshot, because the leader has compacted the entries it lacks.
 */
async function clusterWithStraggler(
  options: Partial<ReplicaOptions> = {},
): Promise<{ cluster: VirtualCluster; straggler: VirtualNode }> {
  const cluster = await readyCluster(3, { logEntriesMax: 20, logTailEntries: 0, ...options });
  const [straggler] = cluster.followers;
  if (straggler === undefined) throw new Error("there is no follower");
  await straggler.crash();
  const answers: Answer[] = [];
  for (let draw = 0; draw < 200; draw++) {
    answers.push(cluster.leader.propose(`draw ${draw}`));
    cluster.time.advance(10);
  }
  cluster.time.until(() => answers.every(({ result }) => result !== undefined));
  return { cluster, straggler };
}

t.test("a fully fetched snapshot is recorded as sent", async (t) => {
  const { cluster, straggler } = await clusterWithStraggler();
  await straggler.start();
  cluster.untilReady();
  const sent = cluster.nodes.flatMap(({ snapshots }) => snapshots.filter(({ direction }) => direction === "sent"));
  t.match(sent, [{ peer: straggler.id, failure: undefined }]);
});

t.test(
  "a leader that can't read its state exits, so that a new leader can send the snapshot (seed 1061)",
  async (t) => {
    const { cluster, straggler } = await clusterWithStraggler();
    const { leader } = cluster;
    // Damage the journal's oldest row. The leader won't notice until it serves a snapshot, because nothing else reads
    // it.
    const [key, value] = allRows(leader.stateDisk).find(([key]) => key.startsWith("j/")) as DiskRow;
    leader.stateDisk.apply([{ type: "put", key, value: value.subarray(0, -1) }]);
    await straggler.start();
    cluster.time.until(() => leader.failure !== undefined);
    t.match(leader.failure, { code: "DAMAGED" });
    await leader.crash();
    cluster.untilReady();
    t.ok(straggler.snapshots.some(({ direction, failure }) => direction === "fetched" && failure === undefined));
  },
);

t.test("a voter gets its snapshot before learners do (seed 20076)", async (t) => {
  const { cluster, straggler } = await clusterWithStraggler({ snapshotBytesPerSecond: 8000 });
  const learners: VirtualNode[] = [];
  for (const nodeId of [4, 5]) {
    const learner = cluster.joiner(nodeId);
    await learner.start();
    const { storeId, address } = learner;
    cluster.changed({ kind: "add", nodeId, storeId, address });
    learners.push(learner);
  }
  cluster.time.advance(500);
  await straggler.start();
  cluster.time.until(() => straggler.isReady);
  t.ok(
    learners.some((learner) => !learner.isReady),
    "a learner is still waiting when the voter is ready",
  );
  cluster.untilReady();
});
