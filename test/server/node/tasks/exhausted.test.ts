import t from "tap";
import { until } from "../../../cluster/harness/wait.js";
import { configure, draw } from "../../../sequence/world.js";
import { soloNode } from "../../../tools/cli/harness/single-node.js";

t.test("a node that restarts still reports an exhausted sequence", async (t) => {
  const dataDir = t.testdir();
  const { node: first } = await soloNode(dataDir);
  await until(() => first.backend.cluster().ready);
  await first.backend.propose(configure("INV", { maximum: 1 }));
  t.equal((await first.backend.propose(draw("INV"))).kind, "drawn");
  await first.stop(0);

  const { node, restPort } = await soloNode(dataDir);
  const metrics = async () => (await fetch(`http://127.0.0.1:${restPort}/metrics`)).text();
  try {
    await until(async () => (await metrics()).includes("sequence_range_used_ratio{"));
    t.match(await metrics(), /sequence_range_used_ratio\{prefix="INV"[^}]*\} 1\n/);
  } finally {
    await node.stop(0);
  }
});
