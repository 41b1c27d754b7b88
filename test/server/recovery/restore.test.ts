import t from "tap";
import { RecoveryRefused } from "../../../src/lib/recovery-errors.js";
import type { Entry } from "../../../src/raft/core/types.js";
import type { Stores } from "../../../src/raft/offline/stores.js";
import { survey } from "../../../src/raft/offline/survey.js";
import { readJournal } from "../../../src/raft/state-machine/journal.js";
import { readSnapshotFile, snapshotFile } from "../../../src/raft/storage/snapshot/file.js";
import { SnapshotDamaged } from "../../../src/raft/storage/snapshot/header.js";
import { SnapshotEncoder } from "../../../src/raft/storage/snapshot/stream.js";
import type { StateRow, StateStore } from "../../../src/raft/storage/state-store.js";
import type { Command } from "../../../src/sequence/command.js";
import { SequenceQueries } from "../../../src/sequence/machine/queries/queries.js";
import { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import { readReaches, type SkippedSeries } from "../../../src/sequence/public/offline.js";
import { isAbsent, listRecords } from "../../../src/sequence/public/queries.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import type { NewCluster } from "../../../src/server/recovery/rebuild/force-new-cluster.js";
import { readReachesAfter } from "../../../src/server/recovery/rebuild/issued.js";
import { restoreStores } from "../../../src/server/recovery/rebuild/restore-stores.js";
import { allMachines } from "../../../src/server/recovery/state-machines.js";
import { FOUNDERS, LogWriter, SequenceNode } from "../../raft/state-machine/sequence-node.js";
import { levelRaise } from "../../raft/state-machine/tally-node.js";
import {
  batch,
  configure,
  DAY_MS,
  draw,
  fullNumbers,
  importing,
  NOBODY,
  NOWHERE,
  release,
  reset,
  seed,
} from "../../sequence/world.js";
import { close, Directory, leadAlone, replicatedOf } from "./directory.js";

const NOVEMBER = Date.UTC(2026, 10, 20, 8);
const CLUSTER: NewCluster = {
  nodeId: 1,
  address: "here:7070",
  clusterId: "facade",
  safetyDistance: 0,
  now: NOVEMBER + 3_600_000,
};

/** Runs the commands at this feature level in the cluster to be backed up (id "c0ffee"), under session 2. */
function oldCluster(commands: readonly Command[], level = 1) {
  const log = new LogWriter();
  log.time = NOVEMBER;
  const node = new SequenceNode();
  node.apply(log.append({ kind: "configuration", configuration: FOUNDERS }));
  node.apply(log.register(1));
  if (level > 1) node.apply(log.raise(levelRaise(level)));
  const results = commands.map((command, place) => {
    const result = node.apply(log.one(2, place + 1, command), 2).get(place + 1);
    if (result === undefined) throw new Error("the command has no result");
    return result;
  });
  node.flush();
  const rows: StateRow[] = [];
  for (const [key] of node.rows()) rows.push({ key, value: node.state.get(key) ?? new Uint8Array() });
  return { log, results, rows };
}

/** The backup as the bytes of a file. */
async function backupOf({ log, rows }: { log: LogWriter; rows: readonly StateRow[] }): Promise<Buffer> {
  const encoder = new SnapshotEncoder();
  const chunks = [
    encoder.header({
      clusterId: FOUNDERS.clusterId,
      position: { index: log.entries.length, term: log.term },
      configuration: FOUNDERS,
      currentTerm: 3,
      time: NOVEMBER + 1000,
      nodeId: 2,
      version: "1.2.3",
      level: 1,
    }),
  ];
  for (let at = 0; at < rows.length; at += 5) chunks.push(encoder.rows(rows.slice(at, at + 5)));
  chunks.push(encoder.end());
  const pieces: Uint8Array[] = [];
  for await (const piece of snapshotFile(chunks)) pieces.push(piece);
  return Buffer.concat(pieces);
}

async function* piecesOf(bytes: Buffer): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 1000) yield bytes.subarray(at, at + 1000);
}

function partsOf(bytes: Buffer) {
  return readSnapshotFile(piecesOf(bytes));
}

/** Applies commands in the new cluster, each in its own entry, under a new session. */
async function goOn(stores: Stores, commands: readonly Command[]): Promise<CommandResult[]> {
  const { log } = stores;
  const node = replicatedOf(stores);
  const writer = new LogWriter(node.replicated.applied);
  writer.time = CLUSTER.now + 1000;
  const results: CommandResult[] = [];
  let session = 0;
  const apply = (entry: Entry) =>
    node.replicated.apply(entry, {
      session,
      nonce: "next life",
      registered: (opened) => {
        session = opened;
      },
      completed: (_request, result) => results.push(result as CommandResult),
    });
  apply(writer.registerStore(1, log.storeId, "next life"));
  for (const [place, command] of commands.entries()) apply(writer.one(session, place + 1, command));
  return results;
}

/** Formats "prefix period scope: first-last count". "(new)": not in the backup. "last": the skip hit the maximum. */
function brief({ prefix, period, scopeKey, isKnown, outcome }: SkippedSeries): string {
  const name = `${prefix} ${period} ${scopeKey}${isKnown ? "" : " (new)"}:`;
  if (outcome.kind !== "skipped") return `${name} ${outcome.kind}`;
  return `${name} ${outcome.range.first}-${outcome.range.last} ${outcome.slots}${outcome.isLast ? " last" : ""}`;
}

t.test("a restore revokes all API keys by default, in case one was revoked after the backup", async (t) => {
  const made = (name: string, digest: string): Command => ({
    kind: "changeKey",
    provenance: { ...NOBODY, principal: "admin" },
    action: "make",
    name,
    role: "drawer",
    digest: digest.repeat(64),
    overlapMs: 0,
  });
  const bytes = await backupOf(oldCluster([made("erp", "a"), made("till", "b")], 3));
  for (const keepsKeys of [false, true]) {
    const directory = new Directory();
    const stores = directory.open();
    const { revoked } = await restoreStores(stores, partsOf(bytes), { ...CLUSTER, keepsKeys });
    t.same(revoked, keepsKeys ? [] : ["erp", "till"]);
    await close(stores);
    const ring = new SequenceMachine(directory.open().state).tables.keyRing();
    t.equal(ring.key("a".repeat(16), 0) !== undefined, keepsKeys);
    t.same([ring.isClosed, ring.holders.length], [true, 2], "keys stay mandatory, and their owners are kept");
  }
});

t.test("a restored cluster continues from its backup, with one member and no old sessions", async (t) => {
  const old = oldCluster([
    configure("INV", { template: "%s%d-%04d", resetRule: "yearly" }),
    batch("INV", 3, { idempotencyKey: "order" }),
    draw("PO", { documentRef: "SO-1" }),
    seed({ autoCreate: false }),
  ]);
  const directory = new Directory();
  const stores = directory.open();
  const report = await restoreStores(stores, partsOf(await backupOf(old)), CLUSTER);
  const configuration = {
    clusterId: "facade",
    members: [{ id: 1, kind: "voter", storeId: directory.storeId, address: "here:7070" }],
  };
  t.match(report, {
    backup: { clusterId: "c0ffee", nodeId: 2, version: "1.2.3", position: { index: 6, term: 1 } },
    time: NOVEMBER,
    rows: old.rows.length,
    configuration,
    end: { index: 10, term: 4 },
    series: [],
  });
  await close(stores);

  const next = directory.open();
  t.equal(next.state.generation, 1);
  t.match(survey(next, 1, allMachines), {
    configuration,
    kind: "voter",
    logBase: { index: 6, term: 1 },
    applied: { index: 10, term: 4 },
  });
  const { replicated } = replicatedOf(next);
  t.same(replicated.configuration, configuration);
  t.equal(replicated.isSessionOpen(2), false);
  t.equal((await leadAlone(next)).applicableIndex, 11);
  const [keyed, document, number, unknown] = await goOn(next, [
    batch("INV", 3, { idempotencyKey: "order" }),
    draw("PO", { documentRef: "SO-1" }),
    draw("INV"),
    draw("NEW"),
  ]);
  t.same(keyed, { ...old.results[1], replayed: true });
  t.same(document, { ...old.results[2], replayed: true, created: false });
  t.same(number?.kind === "drawn" && fullNumbers(number), ["INV2026-0004"]);
  t.match(unknown, { code: "NOT_FOUND" }, "the backup's settings are restored");
  await close(next);
});

t.test(
  "a restore advances the counters of all known periods and scopes, and of periods that began after the backup",
  async (t) => {
    const long = "x".repeat(150);
    const site = (name: string) => ({ scope: { ...NOWHERE, site: name } });
    const old = oldCluster([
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
    ]);
    const directory = new Directory();
    const stores = directory.open();
    const bytes = await backupOf(old);
    const report = await restoreStores(stores, partsOf(bytes), {
      ...CLUSTER,
      safetyDistance: 10,
      now: NOVEMBER + 2 * DAY_MS,
    });
    t.same(report.series.map(brief).sort(), [
      "AHEAD  : 51-60 10",
      "DAY 2026-11-01 : 2-11 10",
      "DAY 2026-11-20 : 10-19 10",
      "DAY 2026-11-21  (new): 1-10 10",
      "DAY 2026-11-22  (new): 1-10 10",
      "FULL  : exhausted",
      "NEAR  : 6-12 7 last",
      "OFF   (new): 1-10 10",
      "SG  : 2-11 10",
      `SITE 2026 site=${long}: 2-11 10`,
      "SITE 2026 site=ü 1: 2-11 10",
      "STEP  : 15-60 10",
      "WAS   (new): 2-11 10",
      "WAS 2026 : unreachable",
    ]);
    await close(stores);
    const next = directory.open();
    const [sg, step, day, near, sites, was] = await goOn(next, [
      draw("SG"),
      draw("STEP"),
      draw("DAY", { documentDate: "2026-11-22" }),
      draw("NEAR"),
      draw("SITE", site(long)),
      draw("WAS"),
    ]);
    t.match(sg, { ranges: [{ first: 12 }] });
    t.match(step, { ranges: [{ first: 65 }] });
    t.match(day, { ranges: [{ first: 11 }], period: "2026-11-22" });
    t.match(near, { kind: "refused", code: "EXHAUSTED" });
    t.match(sites, { ranges: [{ first: 12 }] });
    t.match(was, { ranges: [{ first: 12 }] });
    await close(next);
  },
);

t.test("the audit trail records the skipped range and the reason", async (t) => {
  const old = oldCluster([batch("SG", 5)]);
  const directory = new Directory();
  const stores = directory.open();
  const report = await restoreStores(stores, partsOf(await backupOf(old)), { ...CLUSTER, safetyDistance: 1000 });
  const { machine, replicated } = replicatedOf(stores);
  const reading = {
    pause: () => Promise.resolve(),
    appliedIndex: () => replicated.applied.index,
    setBackMs: () => replicated.setBackMs,
  };
  const queries = new SequenceQueries(stores.state, machine, reading);
  const answer = await queries.run(listRecords, { prefix: "SG", after: "", limit: 10, filter: {} }, CLUSTER.now);
  const records = isAbsent(answer) ? [] : answer.records;
  t.match(records, [
    { kind: "drawn", messageId: "3-0", count: 5 },
    {
      kind: "reset",
      principal: "restore",
      oldValue: 5,
      newValue: 1005,
      skipped: { first: 6, last: 1005 },
      time: CLUSTER.now,
      reason: "restored from the backup of cluster c0ffee as of entry 3 of 2026-11-20T08:00:00.000Z",
    },
  ]);
  t.ok(readJournal(stores.state, report.end.index), "the last entry is in the journal");
  await close(stores);
});

t.test(
  "moving a counter back into the range skipped by a restore requires force, whether by a reset or a rule change",
  async (t) => {
    const old = oldCluster([configure("INV", { template: "%s%d-%04d" }), batch("INV", 3), batch("SG", 3)]);
    const directory = new Directory();
    const stores = directory.open();
    await restoreStores(stores, partsOf(await backupOf(old)), { ...CLUSTER, safetyDistance: 1000 });
    const results = await goOn(stores, [
      reset("SG", 3),
      draw("SG"),
      configure("INV", { resetRule: "yearly" }),
      draw("INV"),
      reset("SG", 3, { force: true }),
    ]);
    t.match(results, [
      { kind: "refused", code: "CONFLICT" },
      { kind: "drawn", ranges: [{ first: 1004 }] },
      { kind: "configured" },
      // The yearly series starts above the old one's 1003. It is new since the restore, so it skips another 1000.
      { kind: "drawn", ranges: [{ first: 2004 }], period: "2026" },
      { kind: "reset", epoch: 1 },
    ]);
    await close(stores);
  },
);

t.test("a number from before a restore isn't reused if it is released afterwards", async (t) => {
  const old = oldCluster([configure("INV", { gapPolicy: "reuse" }), batch("INV", 3)], 9);
  const stores = new Directory().open();
  await restoreStores(stores, partsOf(await backupOf(old)), { ...CLUSTER, safetyDistance: 10 });
  const giveBack = (counter: number) => release({ prefix: "INV", counter, date: "2026-11-20" });
  const results = await goOn(stores, [giveBack(2), draw("INV"), giveBack(14), draw("INV")]);
  const drawn = { kind: "drawn", ranges: [{ first: 14 }] };
  t.match(
    results,
    [{ kind: "released" }, drawn, { kind: "released" }, drawn],
    "number 2 isn't reused, because the lost data may have reused it",
  );
  await close(stores);
});

const RENAME = [configure("INV", { template: "NEW-{SEQ}" }), reset("INV", 0)];

for (const { lost, draws, safetyDistance, isArchived, next } of [
  { lost: "a new series", draws: RENAME, safetyDistance: 10, isArchived: false, next: 11 },
  { lost: "a new series", draws: RENAME, safetyDistance: 0, isArchived: true, next: 4 },
  { lost: "a new format", draws: RENAME.slice(0, 1), safetyDistance: 10, isArchived: true, next: 64 },
]) {
  const source = isArchived ? "the archive" : "the safety distance";
  t.test(`after a restore has lost ${lost}, ${source} keeps a new series from repeating its numbers`, async (t) => {
    const backedUp = [configure("INV", { template: "OLD-{SEQ}" }), batch("INV", 50)];
    const archive = new Directory().open();
    const { end } = await restoreStores(
      archive,
      partsOf(await backupOf(oldCluster([...backedUp, ...draws, batch("INV", 3)], 9))),
      CLUSTER,
    );
    const reaches = await readWholeJournal(archive.state, end.index);
    await close(archive);
    const later = isArchived ? { clusters: [], reaches, time: NOVEMBER, rate: 0 } : undefined;
    const stores = new Directory().open();
    await restoreStores(stores, partsOf(await backupOf(oldCluster(backedUp, 9))), {
      ...CLUSTER,
      safetyDistance,
      later,
    });
    t.match((await goOn(stores, [...RENAME, draw("INV")])).at(-1), { kind: "drawn", ranges: [{ first: next }] });
    await close(stores);
  });
}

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
  const stores = new Directory().open();
  await restoreStores(stores, partsOf(await backupOf(oldCluster(backedUp, 9))), { ...CLUSTER, safetyDistance, later });
  return stores;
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
    const repeated = drawnIn(await goOn(stores, afterwards)).filter((number) => issued.includes(number));
    t.same(repeated, []);
    await close(stores);
  });
}

t.test("if the safety distance exhausts today's counter, tomorrow's counter still issues numbers", async (t) => {
  const daily = configure("INV", { template: "T{YYYY}{MM}{DD}-{SEQ:3}", resetRule: "daily", maximum: 999 });
  const stores = await restoreWithArchive([daily, batch("INV", 900)], [batch("INV", 50)], 100);
  const results = await goOn(stores, [draw("INV", { documentDate: "2026-11-21" })]);
  t.same(drawnIn(results), ["T20261121-101"]);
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
  t.same(drawnIn(await goOn(stores, [draw("INV")])), ["INV-651"]);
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
    t.same(drawnIn(await goOn(stores, [draw("INV")])), ["INV000501"]);
    await close(stores);
  },
);

t.test("timestamps don't go backwards if the local clock is earlier than the backup's time", async (t) => {
  const old = oldCluster([draw("SG")]);
  const stores = new Directory().open();
  await restoreStores(stores, partsOf(await backupOf(old)), { ...CLUSTER, safetyDistance: 5, now: NOVEMBER - DAY_MS });
  t.equal(replicatedOf(stores).replicated.time, NOVEMBER);
  await close(stores);
});

t.test(
  "a restore skips ahead in the current period even if the cluster clock had run fast and been set back",
  async (t) => {
    const old = oldCluster([configure("DAY", { template: "{YYYY}{MM}{DD}-{SEQ}", resetRule: "daily" }), draw("DAY")]);
    const stores = new Directory().open();
    const now = NOVEMBER - 30 * DAY_MS;
    const report = await restoreStores(stores, partsOf(await backupOf(old)), { ...CLUSTER, safetyDistance: 10, now });
    t.same(report.series.map(brief).sort(), ["DAY 2026-10-21  (new): 1-10 10", "DAY 2026-11-20 : 2-11 10"]);
    await close(stores);
  },
);

t.test("a damaged or truncated backup leaves the directory empty", async (t) => {
  const old = oldCluster([draw("SG"), draw("PO")]);
  const bytes = await backupOf(old);
  const directory = new Directory();
  for (const place of [3, 60, bytes.length >> 1, bytes.length - 5]) {
    const flipped = Buffer.from(bytes);
    flipped.writeUInt8(flipped.readUInt8(place) ^ 0x10, place);
    for (const wrong of [flipped, bytes.subarray(0, place)]) {
      const stores = directory.open();
      await t.rejects(restoreStores(stores, partsOf(wrong), CLUSTER), SnapshotDamaged);
      await close(stores);
      const after = directory.open();
      t.ok(after.log.recovery.empty);
      t.throws(() => survey(after, 1, allMachines), /never belonged to a cluster/);
      await close(after);
    }
  }
  const stores = directory.open();
  t.match(await restoreStores(stores, partsOf(bytes), CLUSTER), { end: { index: 8 } });
  await close(stores);
});

t.test("a restore into a non-empty directory is rejected", async (t) => {
  const bytes = await backupOf(oldCluster([draw("SG")]));
  const directory = new Directory();
  const stores = directory.open();
  await restoreStores(stores, partsOf(bytes), CLUSTER);
  await close(stores);
  const again = directory.open();
  await t.rejects(restoreStores(again, partsOf(bytes), CLUSTER), /is not empty/);
  t.match(survey(again, 1, allMachines), { configuration: { clusterId: "facade" } });
  await close(again);
});

t.test("a restore rejects a backup whose rows don't match its header or whose timestamp is implausible", async (t) => {
  const old = oldCluster([draw("SG")]);
  const other = { rows: old.rows, log: oldCluster([draw("SG"), draw("SG")]).log };
  const stores = new Directory().open();
  await t.rejects(restoreStores(stores, partsOf(await backupOf(other)), CLUSTER), RecoveryRefused);
  await close(stores);
  const next = new Directory().open();
  const tooFar = { ...CLUSTER, safetyDistance: 1, now: Date.UTC(2060, 0) };
  await t.rejects(restoreStores(next, partsOf(await backupOf(old)), tooFar), /Correct the clock first/);
  await close(next);
});

t.test("a restore without a distance checks the clock if it inherits skips", async (t) => {
  const bytes = await backupOf(oldCluster([draw("SG")]));
  const skipping = { clusterId: "other", skips: [{ since: 1, distance: 5, lost: [] }], restoredIndexes: new Map() };
  const sources = {
    "from the archive": { later: { clusters: [], reaches: [], skippings: [skipping], time: 0, rate: 0 } },
    "from replaced data": { readReplaced: async () => [{ folder: "old", reaches: [], issued: [], skipping }] },
  };
  for (const [name, source] of Object.entries(sources)) {
    const stores = new Directory().open();
    const cluster = { ...CLUSTER, ...source, safetyDistance: 0, now: Date.UTC(2060, 0) };
    await t.rejects(restoreStores(stores, partsOf(bytes), cluster), /Correct the clock first/, name);
    await close(stores);
  }
});

t.test("a restore killed at any point leaves an empty directory or a complete cluster", async (t) => {
  const bytes = await backupOf(oldCluster([draw("SG"), draw("PO"), draw("QUO")]));
  const seen = new Set<string>();
  for (let work = 0; work < 1000; work++) {
    const directory = new Directory();
    // The stores "die" after `work` operations, so each round interrupts the restore one step later.
    const { stores, death } = directory.openUntil(work);
    const cluster = { ...CLUSTER, safetyDistance: 10 };
    const outcome = await Promise.race([death, restoreStores(stores, partsOf(bytes), cluster).then(() => "done")]);
    directory.crash(work % 2 === 0 ? "lost" : "durable");
    const after = directory.open();
    if (after.log.recovery.empty) {
      seen.add(`${outcome} empty`);
      t.match(
        await restoreStores(after, partsOf(bytes), cluster),
        { end: { index: 12 } },
        `a second restore succeeds after ${work}`,
      );
    } else {
      seen.add(`${outcome} restored`);
      t.match(survey(after, 1, allMachines), { configuration: { clusterId: "facade" }, kind: "voter" });
      await leadAlone(after);
    }
    await close(after);
    if (outcome === "done") break;
  }
  t.same([...seen].sort(), ["died empty", "died restored", "done restored"]);
});
