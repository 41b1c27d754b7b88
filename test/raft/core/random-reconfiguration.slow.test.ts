import t from "tap";
import { runSeeds } from "./harness/random-runs.js";

t.test("random clusters keep every invariant through compaction, snapshots and membership changes", (t) => {
  // Runs one random history of faults per seed. "Upheaval" adds compaction, snapshots and membership changes.
  // `isReplay` is set if a single seed was chosen, whose totals would be too small to check.
  const { count, total, failed, isReplay } = runSeeds({ hasUpheaval: true });
  t.same(failed, [], "no seed fails (replay one with FOLIO_RAFT_SEED=n)");
  t.comment(`${count} seeds: ${JSON.stringify(total)}`);
  if (!isReplay && failed.length === 0) {
    t.ok(total.committed > 20 * count, "entries commit");
    t.ok(total.installed > count, "snapshots are installed");
    t.ok(total.changed > 3 * count, "members are added and removed");
    t.ok(total.wiped > count / 20, "nodes restart with wiped disks");
  }
  t.end();
});
