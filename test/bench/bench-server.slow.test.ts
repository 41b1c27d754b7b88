import t from "tap";
import { autocannonLoad } from "../../bench/drivers/autocannon-load.js";
import { measureServer } from "../../bench/load/running-cluster.js";
import { inProcessCluster } from "../cluster/harness/real-cluster.js";

t.test("a running cluster is benchmarked with the caller's API key, and a rejection reports the reason", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1, env: { API_KEYS: "till-key" } });
  const server = new URL(cluster.rest(1));
  const measure = (key?: string) =>
    measureServer(server, autocannonLoad, { inFlight: [1], seconds: 1, runs: 1, guard: "document" as const }, key);
  await t.rejects(measure(), /refused a draw from FOLIO-BENCH with 401/);
  const [row] = await measure("till-key");
  t.strictSame([row?.disagreement, row?.outcome.failed], ["", 0]);
  t.ok(row?.outcome.acknowledged);
  await cluster.stop();
  await t.rejects(measure("till-key"), /no REST port of a node answers at http/);
});
