import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { startClientLoad } from "../../cluster/harness/client-load.js";
import { commandOfVersion, LAST_RELEASE } from "../../cluster/harness/earlier-version.js";
import { faultsOf } from "../../cluster/harness/load.js";
import { realClusterIn } from "../../cluster/harness/real-cluster.js";
import { errorsOf, until } from "../../cluster/harness/wait.js";
import { run, skipWithout } from "./release-cluster.js";
import { LOAD_PREFIX } from "./requests.js";
import { createBills, readBills } from "./stored/bills.js";

const { commit, level } = LAST_RELEASE;
const skip = skipWithout(commit) || (level < NEWEST_LEVEL && "a new cluster has a level that the last release lacks");

t.test("a cluster that this version created goes back to the last release under load", { skip }, async (t) => {
  let command = nodeCommand();
  const { cluster } = await realClusterIn(t, { command: () => command, run });
  await createBills(cluster);
  const bills = await readBills(cluster);
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const load = startClientLoad(LOAD_PREFIX, addresses, 1);
  t.teardown(() => load.stop());
  command = commandOfVersion(commit);
  for (const id of cluster.ids) {
    await cluster.kill(id, "SIGTERM");
    await cluster.restart(id);
    const { drawn } = load;
    await until(() => load.drawn > drawn + 30);
  }
  await load.stop();
  t.same(errorsOf(load.attempts), [], "no client saw an error");
  t.same(faultsOf(load.attempts, 1), []);
  t.has(await readBills(cluster), bills);
});
