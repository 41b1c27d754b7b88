import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { findOwner } from "../../../../src/raft/data-dir/folders.js";
import { findStartupError } from "../../../../src/raft/data-dir/local-folders.js";
import { closeStores, openStores, type StoresLocation } from "../../../../src/raft/data-dir/open-stores.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { FOUNDING, failureOf, fillLog, noNotice, STORE_ID, type Test, writeLog } from "../fixtures.js";
import { contentOf } from "./raw-level.js";

/** The first MANIFEST of every database. LevelDB points CURRENT at it without syncing it. */
const MANIFEST = Buffer.concat([
  Buffer.from("957cb9c5220001011a", "hex"),
  Buffer.from("leveldb.BytewiseComparator"),
  Buffer.from("020003020400", "hex"),
]);

type Files = Readonly<Record<string, string | Buffer>>;

const EMPTY_MANIFEST: Files = { "MANIFEST-000001": "" };
const POWER_CUTS: Readonly<Record<string, Files>> = {
  "an empty MANIFEST": EMPTY_MANIFEST,
  "a cut MANIFEST": { "MANIFEST-000001": MANIFEST.subarray(0, 20) },
  "a zeroed MANIFEST": { "MANIFEST-000001": Buffer.alloc(MANIFEST.length) },
  "an intact MANIFEST": { "MANIFEST-000001": MANIFEST },
  "no MANIFEST": {},
  "stray files beside it": { ...EMPTY_MANIFEST, "._000003.log": "x", "._000005.ldb": "x", ".DS_Store": "x" },
  "the next files begun": { ...EMPTY_MANIFEST, "000003.log": "", "MANIFEST-000002": "", "000002.dbtmp": "" },
};

/** Creates a LevelDB directory as a power cut during its creation could leave it, with these files. */
async function interrupt(directory: string, files: Files): Promise<void> {
  await mkdir(directory, { recursive: true });
  const all = { CURRENT: "MANIFEST-000001\n", LOCK: "", ...files };
  for (const [name, content] of Object.entries(all)) await writeFile(join(directory, name), content);
}

function newLocation(t: Test): StoresLocation {
  return { dataDir: temporaryFolder(t), nodeId: 1, notice: noNotice };
}

/**
 * Opens and closes the stores, and adds two entries if the log was empty. Returns what the log held when it was opened.
 */
async function start(location: StoresLocation) {
  const stores = await openStores(location);
  const { empty, terms, droppedEnd } = stores.log.recovery;
  if (empty) await fillLog(stores.log, 2);
  await closeStores(stores);
  return { entries: terms.length, droppedEnd };
}

t.test("a store is treated as new if a power cut interrupted its creation", async (t) => {
  for (const [name, files] of Object.entries(POWER_CUTS)) {
    const location = newLocation(t);
    const { dataDir } = location;
    await interrupt(join(dataDir, "log"), files);
    t.equal(await findOwner(dataDir, ["log"]), undefined);
    t.equal(await findStartupError(dataDir), undefined);
    t.same(await start(location), { entries: 0, droppedEnd: undefined }, `a log with ${name}`);
    await rm(join(dataDir, "state"), { recursive: true });
    await interrupt(join(dataDir, "state"), files);
    t.same(await start(location), { entries: 2, droppedEnd: undefined }, `a state with ${name}`);
    await interrupt(join(dataDir, "state-1"), files);
    await start(location);
    t.same(await readdir(dataDir), ["log", "state"], `a later generation with ${name} is removed`);
  }
});

t.test("a store with any trace of data is not new", async (t) => {
  // Files that only exist once a store has been used. KEPT-* and DROPPED-END are Folio's own, the rest are LevelDB's.
  const traces: Files[] = [
    { "000003.log": "\0" },
    { "000005.ldb": "" },
    { "MANIFEST-000004": "" },
    { "KEPT-4-1": "" },
    { "DROPPED-END": "torn\n" },
    { CURRENT: "MANIFEST-000002\n", "MANIFEST-000002": "" },
    { CURRENT: "" },
  ];
  for (const trace of traces) {
    const location = newLocation(t);
    const log = join(location.dataDir, "log");
    await interrupt(log, { ...EMPTY_MANIFEST, ...trace });
    const before = await contentOf(log);
    t.equal((await failureOf(start(location))).code, "DAMAGED", JSON.stringify(trace));
    t.same(await contentOf(log), before);
  }
});

t.test("a store that is known to have existed is not new", async (t) => {
  const claimed = { ...newLocation(t), store: { id: STORE_ID, exists: true } };
  await interrupt(join(claimed.dataDir, "log"), EMPTY_MANIFEST);
  t.match((await failureOf(start(claimed))).message, /existed before, but is now missing/);

  const besideState = newLocation(t);
  await start(besideState);
  await rm(join(besideState.dataDir, "log"), { recursive: true });
  await interrupt(join(besideState.dataDir, "log"), EMPTY_MANIFEST);
  t.match((await failureOf(start(besideState))).message, /The log is missing, but the state in state exists/);

  const installed = newLocation(t);
  const stores = await openStores(installed);
  const base = { position: { index: 5, term: 1 }, configuration: FOUNDING, keepsTail: false, stateGeneration: 1 };
  await writeLog(stores.log, { hardState: { term: 1, votedFor: 1 }, base, entries: [] });
  await closeStores(stores);
  await interrupt(join(installed.dataDir, "state-1"), EMPTY_MANIFEST);
  t.match((await failureOf(start(installed))).message, /State generation 1, which the log refers to, is missing/);
  t.equal(await readFile(join(installed.dataDir, "state-1", "CURRENT"), "utf8"), "MANIFEST-000001\n");
});
