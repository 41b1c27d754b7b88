import t from "tap";
import { backup } from "../../bench/endurance/backup.js";
import { bounded } from "../../bench/endurance/bounded.js";
import { measureDigest, movableClocks } from "../../bench/endurance/digest.js";
import { disk } from "../../bench/endurance/disk.js";
import { largeBooks } from "../../bench/endurance/large-books.js";
import { measureBook } from "../../bench/endurance/old-books.js";
import type { Scenario } from "../../bench/endurance/scenario.js";
import { sequences } from "../../bench/endurance/sequences.js";
import { getJson } from "../../bench/lib/measured-cluster.js";
import { DAY_MS } from "../../src/lib/time.js";
import { endures } from "../cluster/harness/endurance.js";
import { InProcessNode } from "../cluster/harness/in-process-node.js";

t.test("log size and memory usage stay bounded while numbers are drawn", (t) =>
  endures(t, bounded, { seconds: 1, count: 100 }),
);

t.test("a backup taken under load is restored elsewhere without issuing duplicate numbers", (t) =>
  endures(t, backup, { clients: 3, draws: 30 }, { run: InProcessNode.start }),
);

t.test("the benchmark with many sequences leaves no gap in any of them", (t) =>
  endures(t, sequences, { count: 50, draws: 200, rounds: 1 }, { run: InProcessNode.start }),
);

t.test("the benchmark of old books builds one that a node opens, and every reading succeeds on it", (t) => {
  const run: Scenario["run"] = async (context) => {
    const book = { lastDay: Math.floor(Date.now() / DAY_MS) - 1, days: 35, numbersPerDay: 3 };
    const measured = await measureBook(book, context, 1);
    return {
      tables: [{ title: "", head: ["reading"], rows: measured.map(({ name }) => [name]) }],
      faults: measured.flatMap(({ failure }) => failure ?? []),
      misses: [],
    };
  };
  return endures(t, { name: "old-book", about: "", defaults: {}, run }, {});
});

t.test("the benchmark of large books keeps every number through a restart, a join and a restore", (t) =>
  endures(t, largeBooks, { draws: 250, seconds: 0.2 }),
);

t.test("the benchmark of disk space writes every number in each way", (t) => endures(t, disk, { draws: 150 }));

t.test("the benchmark triggers the nightly state digest by moving a running cluster's clocks to midnight", (t) => {
  const run: Scenario["run"] = async (context) => {
    const { env, moveClocks } = await movableClocks(context.folder);
    const cluster = await context.cluster({ nodes: 1, env });
    const findings = await measureDigest(context, cluster, moveClocks);
    const status = await getJson(`${cluster.rest(1)}/api/v1/status/DIGEST`);
    t.match(status["last_generated"], /T00:0/, "the last draw was just after midnight");
    return findings;
  };
  return endures(t, { name: "digest", about: "", defaults: {}, run }, { seconds: 1 });
});
