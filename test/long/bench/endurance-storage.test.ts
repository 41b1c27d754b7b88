import t from "tap";
import { backup } from "../../../bench/endurance/backup.js";
import { bounded } from "../../../bench/endurance/bounded.js";
import { measureDigest, movableClocks } from "../../../bench/endurance/digest.js";
import type { Scenario } from "../../../bench/endurance/scenario.js";
import { sequences } from "../../../bench/endurance/sequences.js";
import { getJson } from "../../../bench/measured-cluster.js";
import { DAY_MS } from "../../../src/lib/time.js";
import { endures } from "../../cluster/harness/endurance.js";
import { InProcessNode } from "../../cluster/harness/in-process-node.js";

t.test("log size and memory usage stay bounded while numbers are drawn", (t) =>
  endures(t, bounded, { seconds: 1, count: 100 }),
);

t.test("a backup taken under load is restored elsewhere without issuing duplicate numbers", (t) =>
  endures(t, backup, { clients: 3, draws: 30 }, { run: InProcessNode.start }),
);

t.test("each of many sequences counts without a gap while their cost is measured", (t) =>
  endures(t, sequences, { count: 50, draws: 200, rounds: 1 }, { run: InProcessNode.start }),
);

t.test("a digest is measured by starting the next day on a running cluster", (t) => {
  const run: Scenario["run"] = async (context) => {
    const { env, startNextDay } = await movableClocks(context.folder);
    const cluster = await context.cluster({ nodes: 1, env });
    const findings = await measureDigest(context, cluster, startNextDay);
    const status = await getJson(`${cluster.rest(1)}/api/v1/status/DIGEST`);
    t.ok(Date.parse(String(status["last_generated"])) > Date.now() + DAY_MS / 2, "the last draw was a day later");
    return findings;
  };
  return endures(t, { name: "digest", about: "", defaults: {}, run }, { seconds: 2 });
});
