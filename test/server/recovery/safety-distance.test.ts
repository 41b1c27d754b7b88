import t from "tap";
import type { Stores } from "../../../src/raft/offline/stores.js";
import type { StateStore } from "../../../src/raft/storage/state-store.js";
import type { Command } from "../../../src/sequence/command.js";
import { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import { readReaches } from "../../../src/sequence/public/offline.js";
import {
  isAbsent,
  listPaused,
  listRecords,
  type Query,
  readIncompleteness,
} from "../../../src/sequence/public/queries.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import type { NewCluster } from "../../../src/server/recovery/rebuild/force-new-cluster.js";
import { readReachesAfter } from "../../../src/server/recovery/rebuild/issued.js";
import { restoreStores } from "../../../src/server/recovery/rebuild/restore-stores.js";
import {
  batch,
  configure,
  DAY_MS,
  draw,
  fullNumbers,
  importing,
  NOBODY,
  NOVEMBER,
  NOWHERE,
  release,
  reset,
} from "../../sequence/world.js";
import { close, Directory, replicatedOf } from "./directory.js";
import { backupOf, CLUSTER, goOn, oldCluster, partsOf } from "./old-cluster.js";
import { END_PAUSE, resume, resumeComplete } from "./resuming.js";

// Which numbers a restored cluster skips, and when.

const site = (name: string) => ({ scope: { ...NOWHERE, site: name } });

/** Restores a backup of these commands, without an archive. */
async function restore(backedUp: readonly Command[], options: Partial<NewCluster>, level = 9) {
  const stores = new Directory().open();
  const parts = partsOf(await backupOf(oldCluster(backedUp, level)));
  return { stores, report: await restoreStores(stores, parts, { ...CLUSTER, ...options }) };
}

function query<Fields, Answer>(stores: Stores, asked: Query<Fields, Answer>, fields: NoInfer<Fields>) {
  const { machine, replicated } = replicatedOf(stores);
  const host = { pause: () => Promise.resolve(), appliedIndex: () => replicated.applied.index, setBackMs: () => 0 };
  return new SequenceQueries(stores.state, machine, host).run(asked, fields, CLUSTER.now);
}

async function recordsOf(stores: Stores, prefix: string) {
  const answer = await query(stores, listRecords, { prefix, after: "", limit: 10, filter: {} });
  return isAbsent(answer) ? [] : answer.records;
}

t.test(
  "the counters of all known periods and scopes skip the distance, and those of periods that began after the backup",
  async (t) => {
    const long = "x".repeat(150);
    const backedUp = [
      draw("SG"),
      configure("STEP", { step: 5, start: 10 }),
      draw("STEP"),
      configure("DAY", { template: "{YYYY}{MM}{DD}-{SEQ}", resetRule: "daily" }),
      draw("DAY", { documentDate: "2026-11-01" }),
      batch("DAY", 9),
      configure("SITE", { template: "{SITE}/{YYYY}-{SEQ}", resetRule: "yearly", scope: "site" }),
      draw("SITE", site("ü 1")),
      draw("SITE", site(long)),
      configure("OFF", { isActive: false }),
      configure("NEAR", { maximum: 12 }),
      batch("NEAR", 5),
      configure("FULL", { maximum: 3 }),
      batch("FULL", 3),
      configure("WAS", { template: "{YYYY}/{SEQ}", resetRule: "yearly" }),
      draw("WAS"),
      configure("WAS", { resetRule: "never" }),
      draw("AHEAD"),
      reset("AHEAD", 50),
    ];
    const { stores, report } = await restore(backedUp, { safetyDistance: 10, now: NOVEMBER + 2 * DAY_MS }, 1);
    t.match(report, { isPaused: true, series: { length: 0 } }, "the restore itself moves no counter");
    const prefixes = ["SG", "STEP", "DAY", "SITE", "OFF", "NEAR", "FULL", "WAS", "AHEAD"];
    const on = (day: string) => draw("DAY", { documentDate: `2026-11-${day}` });
    const expected = [
      [draw("SG"), 12],
      [draw("STEP"), 65],
      [on("01"), 12],
      [on("20"), 20],
      [on("21"), 11],
      [on("22"), 11],
      [draw("SITE", site("ü 1")), 12],
      [draw("SITE", site(long)), 12],
      [draw("OFF"), 11],
      [draw("NEAR"), "EXHAUSTED"],
      [draw("FULL"), "EXHAUSTED"],
      [draw("WAS"), 12],
      [draw("AHEAD"), 61],
    ] as const;
    const draws = expected.map(([command]) => command);
    const results = await goOn(stores, [...prefixes.map(resume), configure("OFF", { isActive: true }), ...draws]);
    t.same(
      results
        .slice(-draws.length)
        .map((result) => (result.kind === "drawn" ? result.ranges[0]?.first : Object(result).code)),
      expected.map(([, next]) => next),
    );
    await close(stores);
  },
);

const PER_SITE = configure("INV", { template: "{SITE}-{SEQ}", scope: "site" });

t.test("after a restore, a site that no data knows starts at 1, and one that a list knows skips", async (t) => {
  const { stores } = await restore([PER_SITE, draw("INV", site("OLD"))], { safetyDistance: 10 });
  const draws = ["OLD", "LISTED", "NEW"].map((name) => draw("INV", site(name)));
  const results = await goOn(stores, [importing("INV", 1, { ...site("LISTED"), count: 2 }), resume("INV"), ...draws]);
  t.same(drawnIn(results), ["OLD-12", "LISTED-13", "NEW-1"]);
  await close(stores);
});

t.test("after a restore, a past year has no gap until a number is drawn in it", async (t) => {
  const lastYear = draw("INV", { documentDate: "2025-12-31" });
  const yearly = configure("INV", { template: "{YYYY}-{SEQ}", resetRule: "yearly" });
  for (const [draws, counter] of [
    [[], 1],
    [[lastYear], 12],
  ] as const) {
    const { stores } = await restore([yearly, lastYear, draw("INV")], { safetyDistance: 10 });
    const results = await goOn(stores, [resume("INV"), END_PAUSE, draw("INV"), ...draws]);
    t.equal(drawnIn(results)[0], "2026-12");
    t.equal(replicatedOf(stores).machine.tables.series("INV", "2025", "")?.current, counter);
    await close(stores);
  }
});

t.test("a restore with a distance of 0 pauses nothing, and only skips the archive's numbers", async (t) => {
  const backedUp = [PER_SITE, batch("INV", 5, site("A"))];
  const draws = [draw("INV", site("A")), draw("INV", site("B")), draw("NEW")];
  const { stores, report } = await restore(backedUp, { safetyDistance: 0 });
  t.equal(report.isPaused, false);
  t.same(drawnIn(await goOn(stores, draws)), ["A-6", "B-1", "NEW000001"]);
  await close(stores);
  const archived = await restoreWithArchive(backedUp, [batch("INV", 2, site("A")), batch("INV", 3, site("B"))], 0);
  t.same(drawnIn(await goOn(archived, draws)), ["A-8", "B-4", "NEW000001"]);
  await close(archived);
});

t.test("a restore with a distance of 0 pauses if the archive has a sequence that the backup lacks", async (t) => {
  const stores = await restoreWithArchive([draw("SG")], [batch("INV", 3)], 0);
  t.equal(replicatedOf(stores).machine.isPaused("INV"), true);
  const results = await goOn(stores, [resume("SG"), END_PAUSE, draw("SG"), draw("INV")]);
  t.same(drawnIn(results), ["SG000002", "INV000004"]);
  await close(stores);
});

t.test("a lost sequence that is created after the pause can't be reset below the archive's numbers", async (t) => {
  const stores = await restoreWithArchive([draw("SG")], [batch("INV", 3)], 10);
  const results = await goOn(stores, [resume("SG"), END_PAUSE, configure("INV", {}), reset("INV", 0), draw("INV")]);
  t.match(results.slice(-2), [{ code: "CONFLICT" }, { ranges: [{ first: 14 }] }]);
  await close(stores);
});

t.test("the audit trail records the archive's numbers as skipped, and the distance once a draw skips it", async (t) => {
  const stores = await restoreWithArchive([batch("SG", 5)], [batch("SG", 3)], 1000);
  await goOn(stores, [resume("SG"), draw("SG")]);
  t.match(await recordsOf(stores, "SG"), [
    { kind: "drawn", count: 5 },
    {
      kind: "reset",
      principal: "restore",
      oldValue: 5,
      newValue: 8,
      skipped: { first: 6, last: 8 },
      time: CLUSTER.now,
      reason: "restored from the backup of cluster c0ffee as of entry 4 of 2026-11-20T08:00:00.000Z",
    },
    { kind: "sequenceResumed", count: 1000, reason: "the lists agree" },
    { kind: "drawn", skipped: { first: 9, last: 1008 } },
  ]);
  await close(stores);
});

t.test(
  "neither a reset without force nor a new reset rule takes a counter back into the safety distance",
  async (t) => {
    const backedUp = [configure("INV", { template: "%s%d-%04d" }), batch("INV", 3), batch("SG", 3)];
    const { stores } = await restore(backedUp, { safetyDistance: 1000 });
    const results = await goOn(stores, [
      resume("SG"),
      resume("INV"),
      reset("SG", 3),
      draw("SG"),
      configure("INV", { resetRule: "yearly" }),
      draw("INV"),
      reset("SG", 3, { force: true }),
    ]);
    t.match(results.slice(2), [
      { kind: "refused", code: "CONFLICT" },
      { kind: "drawn", ranges: [{ first: 1004 }] },
      { kind: "configured" },
      { kind: "drawn", ranges: [{ first: 1004 }], period: "2026" },
      { kind: "reset", epoch: 1 },
    ]);
    await close(stores);
  },
);

t.test("a number from before a restore isn't reused if it is released afterwards", async (t) => {
  const { stores } = await restore([configure("INV", { gapPolicy: "reuse" }), batch("INV", 3)], { safetyDistance: 10 });
  const giveBack = (counter: number) => release({ prefix: "INV", counter, date: "2026-11-20" });
  const results = await goOn(stores, [resume("INV"), giveBack(2), draw("INV"), giveBack(14), draw("INV")]);
  const drawn = { kind: "drawn", ranges: [{ first: 14 }] };
  t.match(
    results.slice(1),
    [{ kind: "released" }, drawn, { kind: "released" }, drawn],
    "number 2 isn't reused, because the lost data may have reused it",
  );
  await close(stores);
});

const RENAME = [configure("INV", { template: "NEW-{SEQ}" }), reset("INV", 0)];

const OLD_FORMAT = [configure("INV", { template: "OLD-{SEQ}" }), batch("INV", 50)];

t.test("a counter that restarts in a new format during the pause keeps its safety distance", async (t) => {
  const { stores } = await restore(OLD_FORMAT, { safetyDistance: 10 });
  t.same(drawnIn(await goOn(stores, [...RENAME, resume("INV"), draw("INV")])), ["NEW-61"]);
  await close(stores);
});

for (const { lost, changes, count, safetyDistance, next } of [
  { lost: "a short new series", changes: RENAME, count: 3, safetyDistance: 0, next: "NEW-51" },
  { lost: "a long new series", changes: RENAME, count: 200, safetyDistance: 10, next: "NEW-211" },
  { lost: "a new format", changes: RENAME.slice(0, 1), count: 3, safetyDistance: 10, next: "NEW-64" },
]) {
  t.test(`after a restore has lost ${lost}, a counter that restarts repeats no archived number`, async (t) => {
    const stores = await restoreWithArchive(OLD_FORMAT, [...changes, batch("INV", count)], safetyDistance);
    t.same(drawnIn(await goOn(stores, [...RENAME, resume("INV"), draw("INV")])), [next]);
    await close(stores);
  });
}

t.test("after a lost restart in a new format, a complete list needs the archive's last number", async (t) => {
  const imported = (first: number, count: number, expectedVersion: number) =>
    importing("INV", first, { count, expectedVersion });
  for (const [old, recent] of [
    [5, 3],
    [5, 200],
  ] as const) {
    const stores = await restoreWithArchive(OLD_FORMAT, [batch("INV", old), ...RENAME, batch("INV", recent)], 10);
    const lacking = async () => (await query(stores, readIncompleteness, { prefix: "INV" })).lacking;
    await goOn(stores, [imported(51, old, 1), ...RENAME]);
    if (recent > 50 + old) t.match(await lacking(), [{ counter: recent }]);
    await goOn(stores, [imported(1, recent, 2)]);
    t.same(await lacking(), []);
    t.same(drawnIn(await goOn(stores, [resumeComplete("INV"), draw("INV")])), [`NEW-${recent + 1}`]);
    await close(stores);
  }
});

function readWholeJournal(state: StateStore, last: number) {
  const history = { clusterId: "", restore: undefined, appliedIndex: 0, state };
  return readReachesAfter(state, { after: { time: 0, index: 0, history }, last });
}

/** Restores a backup of the first commands, with an archive that also has the lost ones. */
async function restoreWithArchive(backedUp: readonly Command[], lost: readonly Command[], safetyDistance: number) {
  const archive = new Directory().open();
  const whole = oldCluster([...backedUp, ...lost], 9);
  const rejected = whole.results.find((result) => (result as CommandResult).kind === "refused");
  if (rejected !== undefined) throw new Error(`a command was rejected: ${JSON.stringify(rejected)}`);
  const { end } = await restoreStores(archive, partsOf(await backupOf(whole)), CLUSTER);
  const reaches = await readWholeJournal(archive.state, end.index);
  await close(archive);
  const later = { clusters: [], reaches, time: NOVEMBER, rate: 0 };
  return (await restore(backedUp, { safetyDistance, later })).stores;
}

/** The full numbers that these results have drawn. */
function drawnIn(results: readonly unknown[]): string[] {
  return (results as CommandResult[]).flatMap((result) => (result.kind === "drawn" ? fullNumbers(result) : []));
}

const RAISE = configure("INV", { maximum: 1000 });
const REUSE = [release({ prefix: "INV", counter: 2, date: "2026-11-20" }), draw("INV")];
const NEVER = configure("INV", { template: "A-{SEQ}", resetRule: "never", gapPolicy: "reuse" });
const YEARLY = configure("INV", { template: "B-{YYYY}-{SEQ}", resetRule: "yearly" });

for (const { when, backedUp, lost, afterwards } of [
  {
    when: "the maximum cut the safety distance short and is then raised",
    backedUp: [configure("INV", { maximum: 12 }), batch("INV", 5)],
    lost: [RAISE, batch("INV", 15)],
    afterwards: [RAISE, draw("INV")],
  },
  {
    when: "a number of an exhausted series is released again",
    backedUp: [configure("INV", { maximum: 3, gapPolicy: "reuse" }), batch("INV", 3)],
    lost: REUSE,
    afterwards: REUSE,
  },
  {
    when: "the sequence returns to a reset rule whose series has released numbers",
    backedUp: [NEVER, batch("INV", 3), ...REUSE.slice(0, 1), YEARLY],
    lost: [NEVER, draw("INV")],
    afterwards: [NEVER, draw("INV")],
  },
  {
    when: "the sequence returns to a reset rule whose series an earlier restore advanced",
    backedUp: [NEVER, batch("INV", 3), reset("INV", 13, { mayBeIssued: true }), YEARLY],
    lost: [NEVER, batch("INV", 3)],
    afterwards: [NEVER, draw("INV")],
  },
  {
    when: "a lost sequence changed its start after drawing",
    backedUp: [],
    lost: [batch("INV", 500), configure("INV", { start: 1000 })],
    afterwards: [draw("INV")],
  },
  {
    when: "a lost sequence changed its step after drawing",
    backedUp: [],
    lost: [batch("INV", 500), configure("INV", { step: 10 })],
    afterwards: [draw("INV")],
  },
]) {
  t.test(`a restore repeats no archived number if ${when}`, async (t) => {
    const issued = drawnIn(oldCluster([...backedUp, ...lost], 9).results.slice(backedUp.length));
    t.not(issued.length, 0);
    const stores = await restoreWithArchive(backedUp, lost, 100);
    const drawn = drawnIn(await goOn(stores, [resume("INV"), END_PAUSE, ...afterwards]));
    const repeated = drawn.filter((number) => issued.includes(number));
    t.same(repeated, []);
    await close(stores);
  });
}

t.test("a site that only the archive has continues after the distance, or after its complete list", async (t) => {
  const list = importing("INV", 1, { ...site("LOST"), count: 3 });
  for (const [steps, next] of [
    [[resume("INV")], "LOST-14"],
    [[list, resumeComplete("INV")], "LOST-4"],
  ] as const) {
    const stores = await restoreWithArchive([PER_SITE], [batch("INV", 3, site("LOST"))], 10);
    const { lacking } = await query(stores, readIncompleteness, { prefix: "INV" });
    t.match(lacking, [{ scopeKey: "site=LOST", counter: 3 }]);
    t.same(drawnIn(await goOn(stores, [...steps, draw("INV", site("LOST"))])), [next]);
    await close(stores);
  }
});

t.test("a tenant that only the archive has continues after the distance, or after its complete list", async (t) => {
  const shared = configure("INV", { template: "INV-{SEQ}", perTenant: true, tenantRequired: false });
  const listed = [importing("lost:INV", 1, { count: 3 }), resumeComplete("lost:INV")];
  for (const [steps, next] of [
    [[], "INV-14"],
    [listed, "INV-4"],
  ] as const) {
    const stores = await restoreWithArchive([shared], [batch("lost:INV", 3)], 10);
    const results = await goOn(stores, [...steps, resume("INV"), END_PAUSE, draw("lost:INV"), draw("new:INV")]);
    t.same(drawnIn(results), [next, "INV-1"]);
    await close(stores);
  }
});

const GLOBAL = configure("INV", { template: "{SITE}-{SEQ}", scope: "global" });

for (const { when, steps } of [
  { when: "it isn't redone", steps: [resume("INV")] },
  { when: "it is redone during the pause", steps: [PER_SITE, resume("INV")] },
  { when: "it is redone after the pause", steps: [resume("INV"), END_PAUSE, PER_SITE] },
]) {
  t.test(`a lost change of scope that only the archive has repeats no number if ${when}`, async (t) => {
    const stores = await restoreWithArchive(
      [GLOBAL, draw("INV", site("A"))],
      [PER_SITE, batch("INV", 30, site("B"))],
      10,
    );
    t.same(drawnIn(await goOn(stores, [...steps, draw("INV", site("B"))])), ["B-42"], "the archive ends at B-31");
    await close(stores);
  });
}

/** What 0.24.0 wrote when it restored INV at 5 with a distance of 100. */
const SKIPPED_AT_ONCE: readonly Command[] = [
  PER_SITE,
  batch("INV", 5, site("A")),
  reset("INV", 105, { ...site("A"), mayBeIssued: true }),
  {
    kind: "noteRestore",
    provenance: NOBODY,
    predecessors: [],
    reason: "restored",
    skip: { since: 6, distance: 100, lost: [] },
  },
];

t.test(
  "a backup of a cluster that 0.24.0 had left skipping keeps that distance, and resumes per sequence",
  async (t) => {
    const draws = [draw("INV", site("A")), draw("INV", site("LISTED"))];
    const list = importing("INV", 1, site("LISTED"));
    for (const [resumption, next] of [
      [resume, ["A-116", "LISTED-112"]],
      [resumeComplete, ["A-106", "LISTED-2"]],
    ] as const) {
      const { stores } = await restore(SKIPPED_AT_ONCE, { safetyDistance: 10 }, 17);
      t.match(await query(stores, listPaused, { after: "", limit: 10 }), {
        distance: 110,
        sequences: [{ prefix: "INV" }],
      });
      t.same(drawnIn(await goOn(stores, [list, resumption("INV"), ...draws])), next);
      await close(stores);
    }
  },
);

t.test("a restore with a distance of 0 keeps the pause that 0.24.0 had begun", async (t) => {
  const { stores, report } = await restore(SKIPPED_AT_ONCE, { safetyDistance: 0 }, 17);
  t.equal(report.isPaused, true);
  const results = await goOn(stores, [resume("INV"), END_PAUSE, draw("INV", site("A"))]);
  t.match(results, [{ code: "CONFLICT" }, { wasSkipping: true }, { ranges: [{ first: 106 }] }]);
  await close(stores);
});

t.test("if the safety distance exhausts today's counter, tomorrow's counter still issues numbers", async (t) => {
  const daily = configure("INV", { template: "T{YYYY}{MM}{DD}-{SEQ:3}", resetRule: "daily", maximum: 999 });
  const stores = await restoreWithArchive([daily, batch("INV", 900)], [batch("INV", 50)], 100);
  const results = await goOn(stores, [resume("INV"), draw("INV"), draw("INV", { documentDate: "2026-11-21" })]);
  t.match(results[1], { code: "EXHAUSTED" });
  t.same(drawnIn(results), ["T20261121-001"]);
  await close(stores);
});

t.test("a restore skips archived numbers that were drawn with a smaller step than the backup has", async (t) => {
  const smaller = configure("INV", { step: 1 });
  const stores = await restoreWithArchive([configure("INV", { step: 10 })], [smaller, batch("INV", 2)], 0);
  t.same(drawnIn(await goOn(stores, [smaller, draw("INV")])), ["INV000012"]);
  await close(stores);
});

t.test("a restore to the time before a forced reset skips the numbers that were imported in between", async (t) => {
  const backedUp = [configure("INV", { template: "INV-{SEQ}" }), importing("INV", 1, { count: 50 })];
  const lost = [importing("INV", 51, { count: 500 }), reset("INV", 0, { force: true })];
  const stores = await restoreWithArchive(backedUp, lost, 100);
  t.same(drawnIn(await goOn(stores, [resume("INV"), draw("INV")])), ["INV-651"]);
  await close(stores);
});

t.test(
  "a restore repeats no number of the data that it replaces, even if that has changed its start since",
  async (t) => {
    const old = new Directory().open();
    await restoreStores(
      old,
      partsOf(await backupOf(oldCluster([batch("INV", 500), configure("INV", { start: 1000 })], 9))),
      CLUSTER,
    );
    const reaches = await readReaches(old.state);
    const readReplaced = async () => [{ folder: "data", reaches, issued: reaches }];
    await close(old);
    const stores = new Directory().open();
    await restoreStores(stores, partsOf(await backupOf(oldCluster([], 9))), {
      ...CLUSTER,
      safetyDistance: 100,
      readReplaced,
    });
    t.same(drawnIn(await goOn(stores, [END_PAUSE, draw("INV")])), ["INV000601"]);
    await close(stores);
  },
);

t.test(
  "a restore skips ahead in the current period even if the cluster clock had run fast and been set back",
  async (t) => {
    const daily = configure("DAY", { template: "{YYYY}{MM}{DD}-{SEQ}", resetRule: "daily" });
    const { stores } = await restore([daily, draw("DAY")], { safetyDistance: 10, now: NOVEMBER - 30 * DAY_MS });
    const draws = ["2026-10-21", "2026-11-20"].map((documentDate) => draw("DAY", { documentDate }));
    t.same(drawnIn(await goOn(stores, [resume("DAY"), ...draws])), ["20261021-11", "20261120-12"]);
    await close(stores);
  },
);
