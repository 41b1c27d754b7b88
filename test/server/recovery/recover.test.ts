import { createHash } from "node:crypto";
import t from "tap";
import { JournalBlock } from "../../../src/generated/folio/log/v1/log.js";
import { RecoveryRefused } from "../../../src/lib/recovery-errors.js";
import { type Configuration, NO_HISTORY } from "../../../src/raft/core/types.js";
import { type Stores, writeLog } from "../../../src/raft/offline/stores.js";
import { survey } from "../../../src/raft/offline/survey.js";
import { journalKey, readJournal } from "../../../src/raft/state-machine/journal.js";
import { type NewCluster, recoverNewCluster } from "../../../src/server/recovery/rebuild/force-new-cluster.js";
import { possibleLoss } from "../../../src/server/recovery/recover.js";
import { allMachines } from "../../../src/server/recovery/state-machines.js";
import { LogWriter } from "../../raft/state-machine/sequence-node.js";
import { batch, configure, counters, draw } from "../../sequence/world.js";
import { close, Directory, leadAlone, leave, replicatedOf } from "./directory.js";
import { goOn } from "./old-cluster.js";
import { resume } from "./resuming.js";

// Tests `folio recover --new-cluster` on in-memory disks. `leave` writes what a surviving node left behind, and
// `survey` reads it. The cluster ids are hexadecimal words: "c0ffee" is the lost cluster, and "facade" and "decade" are
// new ones.

/**
 * A cluster of three. Node 1 has the directory's store id, and the others have those that `LogWriter.register` uses.
 */
function members(directory: Directory, kind: "voter" | "learner" = "voter"): Configuration {
  return {
    clusterId: "c0ffee",
    members: [1, 2, 3].map((id) => ({
      id,
      kind: id === 1 ? kind : "voter",
      storeId: id === 1 ? directory.storeId : `store-${id}`,
      address: `node-${id}:7070`,
    })),
  };
}

const YEARLY = { template: "%s%d-%04d", resetRule: "yearly", maximum: 100 } as const;
const DAILY = { template: "{YYYY}{MM}{DD}-{SEQ}", resetRule: "daily", maximum: 100 } as const;
const DAY_MS = 86_400_000;

/** A log of 7 entries, in which node 2 registers session 2 and runs four commands. */
function history(configuration: Configuration, invoices: typeof YEARLY | typeof DAILY): LogWriter {
  const log = new LogWriter();
  log.append({ kind: "configuration", configuration });
  log.register(2);
  log.one(2, 1, configure("INV", invoices));
  log.one(2, 2, batch("INV", 5));
  log.term = 4;
  log.append({ kind: "noop" });
  log.time += 1000;
  log.one(2, 3, draw("INV", { idempotencyKey: "k" }));
  log.one(2, 4, draw("PO"));
  return log;
}

/** Node 1's directory after the others were lost. By default, it has applied four of its log's seven entries. */
async function survivor(options: { applied?: number; kind?: "voter" | "learner"; daily?: true } = {}) {
  const directory = new Directory();
  const configuration = members(directory, options.kind);
  const log = history(configuration, options.daily === true ? DAILY : YEARLY);
  const founding = { ...configuration, clusterId: "" };
  await leave(directory, { founding, entries: log.entries, applied: options.applied ?? 4 });
  return { directory, log, stores: directory.open() };
}

const CLUSTER: NewCluster = {
  nodeId: 1,
  address: "here:7070",
  clusterId: "facade",
  safetyDistance: 0,
  now: Date.UTC(2026, 10, 21),
};

/** Throws unless every block is linked to the one before it; returns how many there are. */
function checkChain({ state }: Stores, last: number): number {
  let head: Uint8Array = new Uint8Array();
  let blocks = 0;
  for (let index = 1; index <= last; index++) {
    const bytes = state.get(journalKey(index));
    if (bytes === undefined) continue;
    if (!Buffer.from(JournalBlock.decode(bytes).previousHash).equals(head))
      throw new Error(`block ${index} is not linked`);
    head = createHash("sha256").update(bytes).digest();
    blocks++;
  }
  return blocks;
}

t.test("recovery reports the surviving node's data before changing anything", async (t) => {
  const { directory, log, stores } = await survivor();
  const known = survey(stores, 1, allMachines);
  t.match(known, {
    nodeId: 1,
    storeId: directory.storeId,
    configuration: { clusterId: "c0ffee", members: [{ id: 1 }, { id: 2 }, { id: 3 }] },
    kind: "voter",
    term: 4,
    logBase: { index: 0, term: 0 },
    logEnd: { index: 7, term: 4 },
    applied: { index: 4, term: 1 },
    appliedTime: log.time - 1000,
    newestTime: log.time,
  });
  const loss = possibleLoss(known).join("\n");
  t.match(loss, /after entry 7 \(2026-11-20T08:00:01.000Z\) is lost/);
  t.match(loss, /Entries 5 to 7 .* may not have committed/);
  t.match(loss, /2 \(node-2:7070\), 3 \(node-3:7070\) are permanently removed/);
  await close(stores);
});

t.test("a recovered cluster keeps its original creation time, and isn't marked as having started empty", async (t) => {
  const directory = new Directory();
  const configuration = { ...members(directory), history: { ...NO_HISTORY, createdAt: 7, startedEmpty: true } };
  const { entries } = history(configuration, YEARLY);
  await leave(directory, { founding: { ...configuration, clusterId: "" }, entries, applied: 4 });
  const stores = directory.open();
  const report = await recoverNewCluster(stores, CLUSTER, directory.planKeeper());
  t.same(report.configuration.history, { ...NO_HISTORY, createdAt: 7 });
  await close(stores);
});

t.test(
  "after quorum loss, the recovered node keeps its whole log and becomes the sole leader on restart",
  async (t) => {
    const { directory, log, stores } = await survivor();
    const report = await recoverNewCluster(stores, CLUSTER, directory.planKeeper());
    const configuration = {
      clusterId: "facade",
      members: [{ id: 1, kind: "voter", storeId: directory.storeId, address: "here:7070" }],
    };
    t.match(report, { before: { applied: { index: 4 } }, configuration, end: { index: 11, term: 5 }, series: [] });
    await close(stores);

    const next = directory.open();
    t.match(survey(next, 1, allMachines), { configuration, kind: "voter", term: 5, applied: { index: 11, term: 5 } });
    const { replicated, machine } = replicatedOf(next);
    t.same(replicated.configuration, configuration, "the new configuration is committed");
    t.equal(replicated.isSessionOpen(2), false, "a lost node's session is closed");
    t.equal(machine.tables.series("INV", "2026", "")?.current, 6, "the log's entries are applied");
    t.equal(checkChain(next, 8), 5);
    const core = await leadAlone(next);
    t.same([core.roleName, core.term, core.applicableIndex], ["leader", 6, 12]);
    t.equal(log.entries.length, 7);
    await close(next);
  },
);

/** Resumes both sequences. @returns the next counters of INV for 21 November, which is after the newest entry, and of PO */
async function nextCounters(stores: Stores): Promise<readonly number[]> {
  const draws = [draw("INV", { documentDate: "2026-11-21" }), draw("PO")];
  const results = await goOn(stores, [resume("INV"), resume("PO"), ...draws]);
  return results.flatMap((result) => (result.kind === "drawn" ? counters(result) : []));
}

t.test(
  "recovery is atomic if killed at any point, and after a retry the counters still skip the full safety distance",
  async (t) => {
    const seen = new Set<string>();
    for (let work = 0; work < 1000; work++) {
      const { directory, stores } = await survivor({ daily: true });
      await close(stores);
      // The stores "die" after `work` operations, so each round interrupts the recovery one step later.
      const { stores: mortal, death } = directory.openUntil(work);
      const first = { ...CLUSTER, now: CLUSTER.now + 2 * DAY_MS, safetyDistance: 10 };
      const outcome = await Promise.race([
        death,
        recoverNewCluster(mortal, first, directory.planKeeper()).then(() => "done" as const),
      ]);
      directory.crash(work % 2 === 0 ? "lost" : "durable");
      const again = directory.open();
      const { configuration } = survey(again, 1, allMachines);
      t.ok(["c0ffee", "facade"].includes(configuration.clusterId), `after ${work}`);
      seen.add(`${outcome} ${configuration.clusterId}`);
      const isMarked = directory.plan !== undefined;
      t.equal(isMarked, outcome === "died", "only an interrupted recovery leaves the marker that blocks startup");
      // The operator waits a day and asks for a smaller distance. The first run's plan still applies.
      const later = { ...CLUSTER, now: first.now + DAY_MS, clusterId: "decade", safetyDistance: 3 };
      const report = await recoverNewCluster(again, later, directory.planKeeper());
      t.equal(report.configuration.clusterId, "decade");
      t.equal(directory.plan, undefined);
      checkChain(again, report.end.index);
      const [between = 0, known = 0] = await nextCounters(again);
      t.ok(between > 10, `the day between continues at ${between}, after ${work}`);
      t.ok(known > 11, `a known series continues at ${known}, after ${work}`);
      t.ok(known <= 22, "the distance is skipped at most once for each run");
      await close(again);
      if (outcome === "done") break;
    }
    t.same([...seen].sort(), ["died c0ffee", "died facade", "done facade"]);
  },
);

t.test("a recovery pauses every sequence, and each skips the safety distance at its next draw", async (t) => {
  const { directory, stores } = await survivor();
  const report = await recoverNewCluster(stores, { ...CLUSTER, safetyDistance: 20 }, directory.planKeeper());
  t.same([report.isPaused, report.series], [true, []]);
  await close(stores);
  const next = directory.open();
  const { machine, replicated } = replicatedOf(next);
  t.same([machine.isPaused("INV"), machine.isPaused("PO")], [true, true]);
  t.equal(machine.tables.series("INV", "2026", "")?.current, 6);
  t.equal(replicated.applied.index, report.end.index);
  t.equal(readJournal(next.state, report.end.index)?.time, CLUSTER.now);
  await leadAlone(next);
  t.same(await nextCounters(next), [27, 22]);
  await close(next);
});

t.test("a learner can be recovered too, with a warning that it may be behind", async (t) => {
  const { directory, stores } = await survivor({ kind: "learner" });
  t.match(possibleLoss(survey(stores, 1, allMachines)).join("\n"), /was a learner/);
  t.match(await recoverNewCluster(stores, CLUSTER, directory.planKeeper()), {
    configuration: { members: [{ id: 1, kind: "voter" }] },
  });
  await close(stores);
});

t.test("recovery is rejected without changes if there is nothing to recover", async (t) => {
  const empty = new Directory().open();
  t.throws(() => survey(empty, 1, allMachines), RecoveryRefused);
  await close(empty);

  const { directory, stores } = await survivor();
  await t.rejects(
    recoverNewCluster(stores, { ...CLUSTER, nodeId: 2 }, directory.planKeeper()),
    /not a member of the cluster/,
  );
  const tooFar = { ...CLUSTER, safetyDistance: 1, now: Date.UTC(2060, 0) };
  await t.rejects(recoverNewCluster(stores, tooFar, directory.planKeeper()), /Correct the clock first/);
  await close(stores);
  const same = directory.open();
  t.match(survey(same, 1, allMachines), { term: 4, logEnd: { index: 7 }, applied: { index: 4 } });
  await close(same);

  const founding = new Directory();
  await leave(founding, { founding: { ...members(founding), clusterId: "" }, entries: [], applied: 0 });
  const founded = founding.open();
  await t.rejects(recoverNewCluster(founded, CLUSTER, founding.planKeeper()), /never committed anything/);
  await close(founded);
});

t.test("recovery doesn't trust a log that is missing entries that were already applied", async (t) => {
  const { directory, stores } = await survivor({ applied: 7 });
  await new Promise<void>((resolve) => {
    stores.log.write({ truncateFrom: 6, entries: [] }, () => resolve());
  });
  await close(stores);
  const short = directory.open();
  t.throws(() => survey(short, 1, allMachines), /entries are lost on this node/);
  await t.rejects(recoverNewCluster(short, CLUSTER, directory.planKeeper()), RecoveryRefused);
  await close(short);
});

t.test(
  "a state store that is older than the start of the log is reported as outdated, not as lost log entries",
  async (t) => {
    const { directory, stores } = await survivor({ applied: 7 });
    const base = { position: { index: 6, term: 4 }, configuration: members(directory), keepsTail: true };
    await writeLog(stores.log, { base, entries: [] });
    await close(stores);
    directory.stateDisks.remove(0);
    const old = directory.open();
    t.throws(() => survey(old, 1, allMachines), {
      name: "RecoveryRefused",
      message:
        /log starts after entry 6, but the state has only applied entry 0: .*Recover another node, or restore a backup/,
    });
    await close(old);
  },
);
