import type { Test } from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { RELEASES } from "../../cluster/harness/earlier-version.js";
import { until } from "../../cluster/harness/wait.js";
import type { Choice } from "../../released/choice.js";
import { clusterOfRelease, skipWithout } from "./release-cluster.js";
import { levelAt, post } from "./requests.js";
import { createBills, readBills } from "./stored/bills.js";
import { storedAt } from "./stored/levels.js";

export function testStoredData(t: Test, choose: Choice): void {
  for (const release of choose(RELEASES)) {
    const { commit } = release;
    t.test(`this version opens all the data that ${commit} stored`, { skip: skipWithout(commit) }, async (t) => {
      const { cluster, restart } = await clusterOfRelease(t, commit, { nodes: 1 });
      const stored = storedAt(release);
      await createBills(cluster);
      for (const each of stored) await each.create(cluster);
      const bills = await readBills(cluster);

      await restart(1, nodeCommand());
      await until(async () => (await levelAt(cluster, 1)) === NEWEST_LEVEL);
      t.has(await readBills(cluster), bills);
      t.has(await post(cluster, "next", { prefix: "BILL" }), { counter: 102 }, "the bills continue without a gap");
      for (const each of stored) {
        await each.check(t, cluster, 0);
        await each.use(t, cluster, 0);
      }
    });
  }
}
