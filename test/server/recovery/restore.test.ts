import t from "tap";
import { RecoveryRefused } from "../../../src/lib/recovery-errors.js";
import { survey } from "../../../src/raft/offline/survey.js";
import { SnapshotDamaged } from "../../../src/raft/storage/snapshot/header.js";
import type { Command } from "../../../src/sequence/command.js";
import { SequenceMachine } from "../../../src/sequence/machine/sequence-machine.js";
import { restoreStores } from "../../../src/server/recovery/rebuild/restore-stores.js";
import { allMachines } from "../../../src/server/recovery/state-machines.js";
import { batch, configure, DAY_MS, draw, fullNumbers, NOBODY, NOVEMBER, seed } from "../../sequence/world.js";
import { close, Directory, leadAlone, replicatedOf } from "./directory.js";
import { backupOf, CLUSTER, goOn, oldCluster, partsOf } from "./old-cluster.js";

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

t.test("timestamps don't go backwards if the local clock is earlier than the backup's time", async (t) => {
  const old = oldCluster([draw("SG")]);
  const stores = new Directory().open();
  await restoreStores(stores, partsOf(await backupOf(old)), { ...CLUSTER, safetyDistance: 5, now: NOVEMBER - DAY_MS });
  t.equal(replicatedOf(stores).replicated.time, NOVEMBER);
  await close(stores);
});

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
  const skipping = {
    clusterId: "other",
    counters: [{ prefix: "SG", period: "", scopeKey: "", last: 5 }],
    pausedDistance: 0,
  };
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
        { end: { index: 10 }, isPaused: true },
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
