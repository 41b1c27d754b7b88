import t from "tap";
import type { History, RestoreRecord } from "../../../../src/server/recovery/archive/histories.js";
import type { ArchivedCluster } from "../../../../src/server/recovery/archive/layout.js";
import { judge } from "../../../../src/server/recovery/archive/witness.js";

// A restored node checks whether the old cluster kept writing to the archive after the restore. The verdict is "agrees"
// if it didn't, and "foreign" if the archive has entries that the restore never saw.

const HASH = "b".repeat(16);

/** A cluster's history in the archive, whose last entry has this index and time. */
function cluster(id: string, index: number, time: number, more: Partial<ArchivedCluster> = {}): ArchivedCluster {
  const end = { index, time, journalHash: "a".repeat(32), entryHash: HASH };
  return {
    id,
    predecessors: [],
    ends: [],
    fulls: [],
    lastSegment: undefined,
    end,
    hasResumed: false,
    isRetired: false,
    retirements: [],
    ...more,
  };
}

function verdict(restore: RestoreRecord, ...clusters: ArchivedCluster[]): string {
  const history: History = { clusterId: "new", restore, appliedIndex: 0, state: { get: () => undefined } };
  return judge(history, { clusters, backupFile: undefined }).kind;
}

t.test("a node that was restored below level 10 compares times, as 0.9.0 does", async (t) => {
  const restore = { time: 100, predecessors: ["old", "older"], ends: [] };
  t.equal(verdict(restore, cluster("old", 50, 100)), "agrees");
  t.equal(verdict(restore, cluster("old", 50, 101)), "foreign");
  const old = cluster("old", 50, 90, { predecessors: ["older"] });
  t.equal(
    verdict(restore, old, cluster("older", 70, 200)),
    "agrees",
    "a history that a marker lists as a predecessor is ignored, even if it is newer",
  );
});

t.test("from level 10, a restored node compares positions and hashes, whatever the clocks say", async (t) => {
  // The record of a restore at time 100, which saw the old cluster's history end at this entry.
  const seenAt = (index: number, entryHash: string) => ({
    time: 100,
    predecessors: ["old"],
    ends: [{ clusterId: "old", index, entryHash }],
  });
  t.equal(verdict(seenAt(50, HASH), cluster("old", 50, 999)), "agrees");
  t.equal(
    verdict(seenAt(50, HASH), cluster("old", 49, 999)),
    "agrees",
    "an archive that has lost objects still agrees",
  );
  t.equal(verdict(seenAt(50, HASH), cluster("old", 51, 1)), "foreign");
  t.equal(
    verdict(seenAt(50, "c".repeat(16)), cluster("old", 50, 1)),
    "foreign",
    "a different entry at the same index is foreign",
  );
  // A retired history is one that an operator gave up with `folio start-afresh`, so its extra entry is ignored.
  t.equal(verdict(seenAt(50, HASH), cluster("old", 51, 1, { isRetired: true })), "agrees");
});
