import t from "tap";
import { aFollower, isFetching, LARGE_LINES, SMALL } from "../../raft/replica/harness/lagging-node.js";
import { Load } from "../../raft/replica/harness/load.js";
import { readyCluster } from "../../raft/replica/harness/virtual-cluster.js";

// Tests that compaction keeps the log's size bounded.

t.test("the log size stays bounded under sustained load, on both the leader and the followers", async (t) => {
  const cluster = await readyCluster(3, SMALL);
  // `load` proposes commands, and `violation` reports any that was lost or applied twice. `SMALL` limits the log to 60
  // entries.
  const load = new Load(cluster);
  let most = 0;
  for (let round = 0; round < 100; round++) {
    load.run(cluster.nodes, 20);
    for (const node of cluster.nodes) most = Math.max(most, node.replica?.core?.entryCount ?? 0);
  }
  load.untilAnswered();
  t.ok(cluster.nodes.every((node) => (node.replica?.core?.baseIndex ?? 0) > 1800));
  t.ok(most < 60 + 200, `the log peaked at ${most} entries, including those between two flushes`);
  for (const node of cluster.nodes) {
    await node.restart();
  }
  cluster.untilReady();
  t.equal(load.violation(), undefined, "no command is lost or repeated after a restart");
});

t.test("the log stays within its byte limit even when it contains only a few large entries", async (t) => {
  const cluster = await readyCluster(3, { logEntriesMax: 1_000_000, logTailEntries: 500_000, logBytesMax: 1_000_000 });
  const load = new Load(cluster, { lineBytes: 50_000 });
  let most = 0;
  for (let round = 0; round < 40; round++) {
    load.run(cluster.nodes, 5, 60);
    for (const node of cluster.nodes) most = Math.max(most, node.replica?.core?.logBytes ?? 0);
  }
  load.untilAnswered();
  t.ok(most < 2_000_000, `the log peaked at ${most} of the 10 million bytes written`);
  t.equal(load.violation(), undefined);
});

t.test("log entries that follow a snapshot being transferred are retained, but not indefinitely", async (t) => {
  const cluster = await readyCluster(3, { ...SMALL, snapshotBytesPerSecond: 100_000 });
  const load = new Load(cluster, LARGE_LINES);
  const away = aFollower(cluster);
  const others = cluster.nodes.filter((node) => node !== away);
  await away.crash();
  load.run(others, 300);
  await away.start();
  cluster.time.until(() => isFetching(away));
  const core = () => {
    const { core } = cluster.leader.replica ?? {};
    if (core === undefined) throw new Error("the leader has no core");
    return core;
  };
  cluster.time.until(() => cluster.leader.snapshots.length === 0 && (cluster.leader.replica?.appliedIndex ?? 0) > 300);
  const from = core().lastIndex;
  load.run(others, 80, 10);
  t.ok(core().baseIndex <= from, "the log may exceed its limit during a transfer");
  load.run(others, 200, 10);
  t.ok(core().baseIndex > from, "the log is compacted once it exceeds twice its limit");
  t.ok(core().entryCount < 2 * SMALL.logEntriesMax + 100);
});
