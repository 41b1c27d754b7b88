import { cp, mkdir, mkdtemp, readdir, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { fillStores } from "../../../src/raft/data-dir/fill-stores.js";
import { planKeeperIn } from "../../../src/raft/data-dir/markers.js";
import { openStores as openNodeStores, openToRecover } from "../../../src/raft/data-dir/open-stores.js";
import { flush, type Stores, writeLog } from "../../../src/raft/offline/stores.js";
import { survey } from "../../../src/raft/offline/survey.js";
import { openLevelLogStore } from "../../../src/raft/storage/leveldb/log-store.js";
import { StorageFailure } from "../../../src/raft/storage/log-store.js";
import { SnapshotDecoder, SnapshotEncoder, type SnapshotPart } from "../../../src/raft/storage/snapshot/stream.js";
import type { StateRow, StateStore } from "../../../src/raft/storage/state-store.js";
import { type NewCluster, recoverNewCluster } from "../../../src/server/recovery/rebuild/force-new-cluster.js";
import { restoreStores } from "../../../src/server/recovery/rebuild/restore-stores.js";
import { allMachines } from "../../../src/server/recovery/state-machines.js";
import { FOUNDERS, LogWriter } from "../../raft/state-machine/sequence-node.js";
import { failureOf } from "../../raft/storage/fixtures.js";
import { batch, draw } from "../../sequence/world.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { close, leadAlone, replicatedOf } from "../recovery/directory.js";

/** The cluster that a restore creates. Its id, like "decade" below, is just a word made of hexadecimal digits. */
const CLUSTER: NewCluster = {
  nodeId: 1,
  address: "here:7070",
  clusterId: "facade",
  safetyDistance: 100,
  now: Date.UTC(2026, 10, 20, 9),
};

function openStores(dataDir: string): Promise<Stores> {
  return openNodeStores({ dataDir, nodeId: 1, notice: (message) => t.fail(message) });
}

async function rowsOf(state: StateStore): Promise<readonly StateRow[]> {
  const view = state.openView();
  const all: StateRow[] = [];
  for (;;) {
    const rows = await new Promise<readonly StateRow[]>((resolve, reject) => {
      view.next(100_000, (failure, page) => (failure === undefined ? resolve(page) : reject(failure)));
    });
    if (rows.length === 0) break;
    all.push(...rows);
  }
  view.close();
  return all;
}

/** Prepares a node of the old cluster, and returns the parts of its backup. */
async function backedUp(directory: string): Promise<SnapshotPart[]> {
  const stores = await openStores(directory);
  const log = new LogWriter();
  log.append({ kind: "configuration", configuration: FOUNDERS });
  log.register(1);
  log.one(2, 1, batch("SG", 1000));
  log.one(2, 2, draw("PO"));
  await new Promise<void>((resolve) => stores.log.bootstrap({ ...FOUNDERS, clusterId: "" }, () => resolve()));
  await writeLog(stores.log, { hardState: { term: 1, votedFor: 1 }, entries: log.entries });
  const node = replicatedOf(stores);
  for (const entry of log.entries) node.apply(entry);
  node.replicated.writeBack();
  await flush(stores.state);
  const encoder = new SnapshotEncoder();
  const chunks = [
    encoder.header({
      clusterId: FOUNDERS.clusterId,
      position: node.replicated.applied,
      configuration: FOUNDERS,
      currentTerm: 1,
      time: log.time,
      nodeId: 1,
      version: "1",
      level: 1,
    }),
    encoder.rows(await rowsOf(stores.state)),
    encoder.end(),
  ];
  await close(stores);
  const decoder = new SnapshotDecoder();
  return chunks.map((chunk) => decoder.take(chunk));
}

async function* inOrder(parts: readonly SnapshotPart[]): AsyncGenerator<SnapshotPart> {
  yield* parts;
}

t.test("on LevelDB, numbering continues through a restore, a second loss and a recovery", async (t) => {
  const folder = temporaryFolder(t);
  const parts = await backedUp(join(folder, "old"));
  const target = join(folder, "new");
  const fresh = await openStores(target);
  const { end } = await restoreStores(fresh, inOrder(parts), CLUSTER);
  await close(fresh);

  const started = await openStores(target);
  t.match(survey(started, 1, allMachines), { configuration: { clusterId: "facade" }, applied: end, logEnd: end });
  // `leadAlone` checks that Raft can start on these stores and elect this node, which adds one entry.
  const core = await leadAlone(started);
  t.equal(core.applicableIndex, end.index + 1);
  await close(started);

  const lost = await openStores(target);
  const keeper = await planKeeperIn(target);
  const report = await recoverNewCluster(lost, { ...CLUSTER, clusterId: "decade", safetyDistance: 0 }, keeper);
  // Four new entries: the leader's no-op, the new configuration, a session, and the record of the old cluster's id.
  t.match(report, { before: { configuration: { clusterId: "facade" } }, end: { index: end.index + 4 } });
  const { machine } = replicatedOf(lost);
  t.equal(machine.tables.series("SG", "", "")?.deferredSkip?.last, 1100);
  t.equal(machine.tables.series("PO", "", "")?.deferredSkip?.last, 101);
  await close(lost);
});

/** Accidents that make a log look as if it had never been created. */
const LOSSES: Readonly<Record<string, (log: string) => Promise<void>>> = {
  "the folder is removed": (log) => rm(log, { recursive: true }),
  "the folder is emptied": async (log) => {
    await rm(log, { recursive: true });
    await mkdir(log);
  },
  "only LOCK is left": async (log) => {
    await rm(log, { recursive: true });
    await mkdir(log);
    await writeFile(join(log, "LOCK"), "");
  },
  "all that was written ahead is cut off": async (log) => {
    for (const name of await readdir(log)) if (name.endsWith(".log")) await truncate(join(log, name));
  },
};

t.test("if the log is lost but the state store exists, the log isn't recreated and nothing is deleted", async (t) => {
  const folder = temporaryFolder(t);
  const parts = await backedUp(join(folder, "first"));
  const restored = await openStores(join(folder, "later"));
  await restoreStores(restored, inOrder(parts), CLUSTER);
  await close(restored);
  for (const [generation, state] of [
    ["first", "state"],
    ["later", "state-1"],
  ] as const) {
    for (const [loss, lose] of Object.entries(LOSSES)) {
      const dataDir = join(folder, "damaged");
      await rm(dataDir, { recursive: true, force: true });
      await cp(join(folder, generation), dataDir, { recursive: true });
      await lose(join(dataDir, "log"));
      const before = await readdir(dataDir);
      const files = await readdir(join(dataDir, state));
      for (const attempt of ["the first start", "the next one"]) {
        const { code, message } = await failureOf(openStores(dataDir));
        t.equal(code, "DAMAGED", `${generation}: ${loss}, ${attempt}`);
        t.match(message, `The log is missing, but the state in ${state} exists`);
        t.match(message, /folio repair --rejoin.*folio restore/);
      }
      t.same(await readdir(dataDir), before, "no new log was created");
      t.same(await readdir(join(dataDir, state)), files);
    }
  }
});

t.test("the state store isn't deleted when the log has lost everything except its identity record", async (t) => {
  const dataDir = temporaryFolder(t);
  const parts = await backedUp(join(dataDir, "old"));
  const restored = await openStores(dataDir);
  await restoreStores(restored, inOrder(parts), CLUSTER);
  const { storeId } = restored.log;
  await close(restored);
  await rm(join(dataDir, "log"), { recursive: true });
  const empty = { directory: join(dataDir, "log"), nodeId: 1, randomId: () => storeId };
  await (await openLevelLogStore(empty)).close();
  const { code, message } = await failureOf(openStores(dataDir));
  t.equal(code, "DAMAGED");
  t.match(message, "State generation 0, which the log refers to, is missing");
  t.same((await readdir(dataDir)).sort(), ["log", "old", "state-1"]);
});

t.test("a node can restart after a crash at any point during its first startup", async (t) => {
  const folder = temporaryFolder(t);
  const nothing = async () => undefined;
  const emptyLog = (dataDir: string) => mkdir(join(dataDir, "log"));
  const beginnings: Readonly<Record<string, (dataDir: string) => Promise<unknown>>> = {
    "an empty folder": nothing,
    "an empty log folder": emptyLog,
    "LevelDB had begun to make the log": async (dataDir) => {
      await emptyLog(dataDir);
      for (const name of ["LOCK", "LOG", "MANIFEST-000001"]) await writeFile(join(dataDir, "log", name), "");
    },
    "a log and no state": async (dataDir) => {
      const options = { directory: join(dataDir, "log"), nodeId: 1, randomId: () => "a".repeat(32) };
      await (await openLevelLogStore(options)).close();
    },
    "a log and a state that LevelDB had begun to make": async (dataDir) => {
      await close(await openStores(dataDir));
      await rm(join(dataDir, "state"), { recursive: true });
      await mkdir(join(dataDir, "state"));
      await writeFile(join(dataDir, "state", "LOCK"), "");
    },
    "a volume for each of the two": async (dataDir) => {
      for (const name of ["log", "state"]) await mkdir(join(dataDir, name, "lost+found"), { recursive: true });
    },
  };
  for (const [what, leave] of Object.entries(beginnings)) {
    const dataDir = await mkdtemp(join(folder, "node-"));
    await leave(dataDir);
    const stores = await openStores(dataDir);
    t.ok(stores.log.recovery.empty, what);
    await close(stores);
  }
});

t.test("a partly restored data directory is rejected, and the interrupted restore can be rerun", async (t) => {
  const folder = temporaryFolder(t);
  const parts = await backedUp(join(folder, "old"));
  // Restores into `dataDir`, and calls `then` just before the restore is marked as finished.
  const filled = (dataDir: string, then: () => Promise<void>) => {
    const notices: string[] = [];
    const place = { dataDir, nodeId: 1, notice: (message: string) => notices.push(message) };
    const fill = async (stores: Stores) => {
      const { end } = await restoreStores(stores, inOrder(parts), CLUSTER);
      await then();
      return end;
    };
    return { end: fillStores(place, fill), notices };
  };
  const interrupted = join(folder, "interrupted");
  const dataDir = join(folder, "new");
  // Copy the folder in mid-restore, as kill -9 would leave it: the log exists, but counters may not have skipped yet.
  const first = filled(dataDir, () => cp(dataDir, interrupted, { recursive: true }));
  await first.end;
  await close(await openStores(dataDir));
  t.same(first.notices, []);
  const { code, message } = await failureOf(openStores(interrupted));
  t.equal(code, "DAMAGED");
  t.match(message, /restoring exists: `folio restore` into .*interrupted was interrupted.*Run the command again/);
  const again = filled(interrupted, async () => undefined);
  const end = await again.end;
  t.match(again.notices, [/replacing the partial data that an interrupted `folio restore` left/]);
  const stores = await openStores(interrupted);
  t.match(survey(stores, 1, allMachines), { applied: end, logEnd: end });
  await close(stores);
  t.same((await readdir(interrupted)).sort(), ["log", "state-1"]);
});

t.test("a failed restore leaves the data directory unchanged", async (t) => {
  const folder = temporaryFolder(t);
  const full = new Error("no space left on device");
  const fail = async () => {
    throw full;
  };
  const there = join(folder, "there");
  await mkdir(there);
  await writeFile(join(there, "restoring"), "");
  for (const dataDir of [join(folder, "a", "b"), there]) {
    await t.rejects(fillStores({ dataDir, nodeId: 1, notice: () => undefined }, fail), full);
  }
  t.same(await readdir(folder), ["there"], "a folder that the restore created is removed");
  t.same(await readdir(there), []);
  await mkdir(join(there, "log"));
  await writeFile(join(there, "log", ".DS_Store"), "");
  await t.rejects(
    fillStores({ dataDir: there, nodeId: 1, notice: () => undefined }, fail),
    full,
    "a stray file is no data",
  );
  const stores = await openStores(there);
  const { storeId } = stores.log;
  await close(stores);
  await t.rejects(fillStores({ dataDir: there, nodeId: 1, notice: () => undefined }, fail), {
    name: "RecoveryRefused",
    message: /is not empty/,
  });
  const same = await openStores(there);
  t.equal(same.log.storeId, storeId, "an existing node's store is unchanged");
  await close(same);
});

t.test(
  "a failed recovery leaves a marker file with its parameters, and a corrupt marker file blocks startup",
  async (t) => {
    const folder = temporaryFolder(t);
    const parts = await backedUp(join(folder, "old"));
    const place = { dataDir: join(folder, "node"), nodeId: 1, notice: (message: string) => t.fail(message) };
    await fillStores(place, (fresh) => restoreStores(fresh, inOrder(parts), CLUSTER));
    const stores = await openToRecover(place);
    const knownUntil = survey(stores, 1, allMachines).newestTime;
    const { log, state } = stores;
    const full = new StorageFailure("WRITE_FAILED", "no space left on device");
    const failing: Stores = {
      log: {
        storeId: log.storeId,
        recovery: log.recovery,
        read: (first, last) => log.read(first, last),
        write: (_, done) => setImmediate(done, full),
        bootstrap: (_, done) => setImmediate(done, full),
        clearFlag: (done) => setImmediate(done, full),
        close: () => log.close(),
      },
      state,
    };
    await t.rejects(recoverNewCluster(failing, CLUSTER, await planKeeperIn(place.dataDir)), full);
    await close(stores);
    const { code, message } = await failureOf(openStores(place.dataDir));
    t.equal(code, "DAMAGED");
    t.match(message, /recovering exists: .*with --safety-distance 100 or more/);
    const { interrupted } = await planKeeperIn(place.dataDir);
    t.same(interrupted, { knownUntil, safetyDistance: 100 });
    await t.rejects(
      fillStores(place, () => Promise.resolve()),
      /is not empty/,
    );

    await writeFile(join(place.dataDir, "recovering"), "folio recovery format=1 known");
    for (const failure of [
      failureOf(openStores(place.dataDir)),
      failureOf(planKeeperIn(place.dataDir).then(() => stores)),
    ]) {
      t.match(
        (await failure).message,
        /marker file of an interrupted `folio recover --new-cluster` is damaged: "folio recovery format=1 known"/,
      );
    }
    await rm(join(place.dataDir, "recovering"));
    await writeFile(join(place.dataDir, "restoring"), "");
    t.match((await failureOf(openToRecover(place))).message, /restoring exists/);
  },
);
