import { execFile } from "node:child_process";
import { appendFile, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import t from "tap";
import { findOwner, isInUse } from "../../../../src/raft/data-dir/folders.js";
import { findStartupError, localFolders } from "../../../../src/raft/data-dir/local-folders.js";
import { closeStores, openStores } from "../../../../src/raft/data-dir/open-stores.js";
import { FLAG_FILE } from "../../../../src/raft/storage/leveldb/flag.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { failureOf, fillLog, flush, noNotice, put, type Test } from "../fixtures.js";
import { contentOf, cutWriteAheadLog, flipInLastRecord, tamper } from "./raw-level.js";

// When a log store drops an invalid last record on opening, it writes a flag file that says "torn" or "damaged". The
// flag must survive, because it tells the node that it may have lost something that it had acknowledged.

function open(dataDir: string) {
  return openStores({ dataDir, nodeId: 1, notice: noNotice });
}

/** A stopped node's directory, with five entries in the write-ahead log. */
async function stopped(t: Test): Promise<{ dataDir: string; log: string }> {
  const dataDir = temporaryFolder(t);
  const stores = await open(dataDir);
  await fillLog(stores.log, 5);
  put(stores.state, "a", "1");
  await flush(stores.state);
  await closeStores(stores);
  return { dataDir, log: join(dataDir, "log") };
}

async function recovered(dataDir: string) {
  const stores = await open(dataDir);
  await closeStores(stores);
  const { terms, droppedEnd } = stores.log.recovery;
  return { entries: terms.length, droppedEnd };
}

t.test("a torn end before a new, empty write-ahead log is flagged as torn", async (t) => {
  const { dataDir, log } = await stopped(t);
  await cutWriteAheadLog(log, 3);
  await writeFile(join(log, "000004.log"), "");
  t.same(await recovered(dataDir), { entries: 4, droppedEnd: "torn" });
});

t.test("a torn last write in the state store leaves no flag", async (t) => {
  const { dataDir } = await stopped(t);
  await cutWriteAheadLog(join(dataDir, "state"), 3);
  t.same(await recovered(dataDir), { entries: 5, droppedEnd: undefined });
  t.notOk((await readdir(join(dataDir, "state"))).includes(FLAG_FILE));
});

t.test("a flag that can't be read or understood counts as damaged", async (t) => {
  const { dataDir, log } = await stopped(t);
  for (const text of ["", "torn", "tore\n"]) {
    await writeFile(join(log, FLAG_FILE), text);
    t.equal((await recovered(dataDir)).droppedEnd, "damaged", JSON.stringify(text));
  }
  await rm(join(log, FLAG_FILE));
  await mkdir(join(log, FLAG_FILE));
  t.equal((await recovered(dataDir)).droppedEnd, "damaged");
  // `inspect` opens a temporary copy of the directory (the mirror), which must report the same flag.
  const inspected = await localFolders(noNotice).inspect(dataDir, async (stores) => stores.log.recovery.droppedEnd);
  t.equal(inspected, "damaged", "also on a mirror");
});

t.test("if the flag can't be written, the open fails and erases nothing", async (t) => {
  const { dataDir, log } = await stopped(t);
  await flipInLastRecord(log);
  const before = await contentOf(log);
  // The flag is first written to a file named DRAFT, so a folder of that name makes the write fail.
  await mkdir(join(log, "DRAFT"));
  t.equal((await failureOf(open(dataDir))).code, "OPEN_FAILED");
  await rm(join(log, "DRAFT"), { recursive: true });
  t.same(await contentOf(log), before);
  t.same(await recovered(dataDir), { entries: 4, droppedEnd: "damaged" });
});

t.test("a damaged last record is flagged, whichever operation opens the log's folder first", async (t) => {
  const ways: Record<string, (dataDir: string) => Promise<unknown>> = {
    "finding the owner": (dataDir) => findOwner(dataDir, ["log", "state"]),
    "a recovery": (dataDir) => localFolders(noNotice).openToRecover({ dataDir, nodeId: 1 }, async () => undefined),
    "a start with the wrong id": (dataDir) => failureOf(openStores({ dataDir, nodeId: 2, notice: noNotice })),
    "a lock probe": isInUse,
  };
  for (const [name, way] of Object.entries(ways)) {
    const { dataDir, log } = await stopped(t);
    await flipInLastRecord(log);
    await way(dataDir);
    t.same(await recovered(dataDir), { entries: 4, droppedEnd: "damaged" }, name);
  }
});

t.test("inspecting a data directory reports the flag, and changes no file", async (t) => {
  const { dataDir, log } = await stopped(t);
  const inspect = () => localFolders(noNotice).inspect(dataDir, async (stores) => stores.log.recovery.droppedEnd);
  await flipInLastRecord(log);
  const before = await contentOf(log);
  t.equal(await inspect(), "damaged");
  t.equal(await findStartupError(dataDir), undefined);
  t.same(await contentOf(log), before);
  await recovered(dataDir);
  t.equal(await inspect(), "damaged", "also once the end is gone");
});

t.test("another process doesn't mistake a running node's write in flight for a dropped end", async (t) => {
  const dataDir = temporaryFolder(t);
  const log = join(dataDir, "log");
  const stores = await open(dataDir);
  t.teardown(() => closeStores(stores));
  await fillLog(stores.log, 2);
  const path = join(log, "000003.log");
  // Append the first 20 bytes of a record, which looks like a write in flight.
  await appendFile(path, (await readFile(path)).subarray(0, 20));
  const before = await readdir(log);
  const module = (name: string) => JSON.stringify(new URL(`../../../../src/raft/data-dir/${name}.js`, import.meta.url));
  const program = `
    const dataDir = ${JSON.stringify(dataDir)};
    await (await import(${module("folders")})).findOwner(dataDir, ["log"]);
    const { openStores } = await import(${module("open-stores")});
    await openStores({ dataDir, nodeId: 1 }).catch((error) => console.log(error.message));`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);
  t.match(stdout, /locked by another process/);
  t.same(await readdir(log), before);
});

t.test("LevelDB itself ignores the flag and leaves it in place", async (t) => {
  const { dataDir, log } = await stopped(t);
  await cutWriteAheadLog(log, 3);
  await recovered(dataDir);
  await tamper(log, async () => undefined);
  t.same(await recovered(dataDir), { entries: 4, droppedEnd: "torn" });
});
