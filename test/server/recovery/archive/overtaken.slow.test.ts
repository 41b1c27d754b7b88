// A cluster is "overtaken" if its archive has entries that it lacks, as after its disks were rolled back. It must then
// stop issuing numbers. overtaken-rarely.slow.test.ts has rarer cases, and test/raft/replica/false-alarms.slow.test.ts
// those that must not stop the other nodes.
import t from "tap";
import { mount } from "./archived-cluster.js";
import { ALARMED, archiveOf, issuesNothing, LOST, rolledBack } from "./rolled-back.js";

for (const size of [3, 5]) {
  for (const mounted of ["every node", "only the leader"]) {
    t.test(`an archive that ${mounted} sees stops all ${size} nodes, also under the next leader`, async (t) => {
      // `lost` is the archive from before the rollback. The cluster starts without it and serves. `mountAt` then shows
      // it to the given nodes, and `stop` waits until the leader has stopped serving.
      const lost = size === 3 ? LOST : await archiveOf(10_000, { size });
      const { cluster, leader, followers, mountAt, stop } = await rolledBack(lost, size);
      mountAt(leader, ...(mounted === "every node" ? followers : []));
      await stop();
      await cluster.pass(10);
      for (const node of followers) t.match(node.replica?.view(), { ready: false, reason: ALARMED });
      await leader.crash();
      await issuesNothing(t, cluster, "after the leader is killed");
      t.ok(followers.includes(cluster.leader));

      await cluster.restart(leader, mount());
      await issuesNothing(t, cluster, "after the old leader returns without the archive mounted");
    });
  }
}
