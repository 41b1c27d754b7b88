import t from "tap";
import { runSeeds } from "./harness/random-runs.js";

t.test("random clusters keep every invariant under random faults, and make progress once healed", (t) => {
  // Runs one random history of faults per seed, without compaction, snapshots or membership changes ("upheaval").
  // `isReplay` is set if a single seed was chosen, whose totals would be too small to check.
  const { count, total, failed, isReplay } = runSeeds({ hasUpheaval: false });
  t.same(failed, [], "no seed fails (replay one with FOLIO_RAFT_SEED=n)");
  t.comment(`${count} seeds: ${JSON.stringify(total)}`);
  if (!isReplay && failed.length === 0) {
    // A run in which nothing happens would prove nothing.
    t.ok(total.committed > 20 * count, "entries commit");
    t.ok(total.terms > 3 * count, "leaders change");
    t.ok(total.readsAnswered > 5 * count, "reads are answered");
  }
  t.end();
});
