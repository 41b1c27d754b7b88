import { execFileSync, spawnSync } from "node:child_process";
import { cp, readdir, readFile, writeFile } from "node:fs/promises";
import { constants } from "node:os";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import t from "tap";
import { closeStores, openStores } from "../../src/raft/data-dir/open-stores.js";
import { readRecords } from "../../src/raft/storage/leveldb/verify/wal.js";
import { recordLog } from "../../src/raft/storage/leveldb/wal-writer.js";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { withFurtherCases } from "../support/further-cases.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { fillLog, flush, noNotice, page, plain, put, type Test } from "./storage/fixtures.js";
import { flipInLastRecord, tamper } from "./storage/leveldb/raw-level.js";

// LevelDB can treat a read error while replaying its write-ahead log as the log's end, and lose the rest. These tests
// inject such errors into a starting node with a preloaded C library, and check that Folio's safeguard loses nothing.

const canInject = process.platform === "linux" && spawnSync("gcc", ["--version"], { timeout: WAIT_MS }).status === 0;
const skip = canInject || process.env["FOLIO_TEST_ALL"] === "1" ? false : "left out: it needs Linux and gcc";

const library = fileURLToPath(new URL("file-faults.so", import.meta.url));
if (!skip) {
  const source = new URL("../../../test/raft/file-faults.c", import.meta.url);
  const input = await readFile(source);
  execFileSync("gcc", ["-shared", "-fPIC", "-o", library, "-xc", "-", "-ldl"], { input, timeout: WAIT_MS });
}

const { EDQUOT, EIO, EMFILE, ENOSPC, EPERM } = constants.errno;
const STORES = withFurtherCases<"log" | "state">(["log"], ["state"]);
const WRITES = 30;

/** Environment variables that tell file-faults.c which faults to inject. The top of that file explains each one. */
type Faults = Readonly<Record<string, number>>;

/** Opens and closes the stores in another process. @returns "started", "killed", or the failure */
function startWith(dataDir: string, store: string, faults: Faults): string {
  const module = JSON.stringify(new URL("../../src/raft/data-dir/open-stores.js", import.meta.url));
  const program = `
    const { openStores, closeStores } = await import(${module});
    const started = openStores({ dataDir: ${JSON.stringify(dataDir)}, nodeId: 1 }).then(closeStores);
    console.log(await started.then(() => "started", (error) => error.code + ": " + error.message));`;
  const settings = Object.fromEntries(Object.entries(faults).map(([name, value]) => [name, String(value)]));
  // LD_PRELOAD splits its value at spaces, so the library's folder is named separately.
  const preload = { LD_PRELOAD: basename(library), LD_LIBRARY_PATH: dirname(library) };
  // With io_uring, Node would bypass the C library.
  const env = { ...settings, ...preload, STORE: join(dataDir, store), UV_USE_IO_URING: "0" };
  const options = { env, encoding: "utf8", timeout: WAIT_MS } as const;
  const { signal, stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], options);
  return signal === "SIGKILL" ? "killed" : (stdout + stderr).trim();
}

function open(dataDir: string) {
  return openStores({ dataDir, nodeId: 1, notice: noNotice });
}

/** Creates the data directory of a stopped node. Each store has one write-ahead log, four 32 KiB blocks long. */
async function stopped(t: Test): Promise<string> {
  const dataDir = temporaryFolder(t);
  const stores = await open(dataDir);
  await fillLog(stores.log, WRITES, "x".repeat(4000));
  for (let write = 1; write <= WRITES; write++) {
    put(stores.state, `row/${write}`, "x".repeat(4000));
    put(stores.state, "counter", `${write}`);
    if (write % 3 === 0) stores.state.delete(`row/${write - 2}`);
    await flush(stores.state);
  }
  await closeStores(stores);
  return dataDir;
}

async function copyOf(t: Test, dataDir: string): Promise<string> {
  const copy = temporaryFolder(t);
  await cp(dataDir, copy, { recursive: true });
  return copy;
}

/**
 * Opens the stores, and returns a text for comparisons: all their data, and the names of any files that aren't
 * LevelDB's own.
 */
async function contentsOf(dataDir: string): Promise<string> {
  const stores = await open(dataDir);
  const { log, state } = stores;
  const content = [log.storeId, log.recovery, plain(log.read(1, log.recovery.terms.length)), await page(state)];
  await closeStores(stores);
  const names = await readdir(dataDir, { recursive: true });
  return JSON.stringify([content, names.filter((name) => !/\/(\d|MANIFEST|LO)/.test(name)).sort()]);
}

/**
 * Moves the second half of the records to a newer write-ahead log. LevelDB leaves two logs like this if it crashes
 * while it writes a table.
 */
async function splitLog(directory: string): Promise<void> {
  const { records } = readRecords(await readFile(join(directory, "000003.log")));
  await writeFile(join(directory, "000003.log"), recordLog(records.slice(0, WRITES / 2)));
  await writeFile(join(directory, "000004.log"), recordLog(records.slice(WRITES / 2)));
}

/** Puts the last write's sequence number into the MANIFEST, as a compaction that ends after that write does. */
async function noteLastSequence(directory: string): Promise<void> {
  const last = readRecords(await readFile(join(directory, "000003.log"))).records.at(-1) as Buffer;
  const sequence = last.readUInt32LE(0) + last.readUInt32LE(8) - 1;
  const path = join(directory, "MANIFEST-000002");
  // A MANIFEST record: tag 4 (last sequence number), then the number as a two-byte varint.
  const edit = Buffer.from([4, (sequence & 0x7f) | 0x80, sequence >> 7]);
  await writeFile(path, recordLog([...readRecords(await readFile(path)).records, edit]));
}

/** The error of a start that noticed the failed read. */
const FAILED = /^OPEN_FAILED: .* could not read .* Nothing was lost/;

interface Case {
  readonly faults: Faults;
  readonly arrange?: (directory: string) => Promise<void>;
}

/** FAIL_OPEN and FAIL_READ say which call on a write-ahead log fails, and ERRNO says how. */
const CASES: Readonly<Record<string, Case>> = {
  "EIO on opening": { faults: { FAIL_OPEN: 1, ERRNO: EIO } },
  "EMFILE on opening": { faults: { FAIL_OPEN: 1, ERRNO: EMFILE } },
  "EIO in the first block": { faults: { FAIL_READ: 1, ERRNO: EIO } },
  "EIO in the middle": { faults: { FAIL_READ: 3, ERRNO: EIO } },
  "no hard links": { faults: { FAIL_READ: 3, ERRNO: EIO, NO_LINKS: 1 } },
  "the newer of two logs": { faults: { FAIL_OPEN: 2, ERRNO: EIO }, arrange: splitLog },
  "the middle of the newer of two logs": { faults: { FAIL_READ: 4, ERRNO: EIO }, arrange: splitLog },
  "a MANIFEST that knows the last write": { faults: { FAIL_READ: 3, ERRNO: EIO }, arrange: noteLastSequence },
};

for (const store of STORES) {
  t.test(`if LevelDB fails to read the ${store}, the start fails and the next one works`, { skip }, async (t) => {
    const original = await stopped(t);
    const expected = await contentsOf(await copyOf(t, original));
    for (const [name, { faults, arrange }] of Object.entries(CASES)) {
      const dataDir = await copyOf(t, original);
      await arrange?.(join(dataDir, store));
      t.match(startWith(dataDir, store, faults), FAILED, name);
      const earlier = await copyOf(t, dataDir);
      t.ok((await contentsOf(dataDir)) === expected, `${name}: nothing is lost`);
      // Earlier versions of Folio let LevelDB replay its log without any safeguard. Opening it directly simulates that.
      await tamper(join(earlier, store), async () => undefined);
      t.ok((await contentsOf(earlier)) === expected, `${name}: an earlier version finds everything too`);
    }
  });

  t.test(`the ${store} survives other faults of a start`, { skip }, async (t) => {
    const original = await stopped(t);
    const expected = await contentsOf(await copyOf(t, original));
    const repeated = await copyOf(t, original);
    for (const read of [3, 1, 4]) t.match(startWith(repeated, store, { FAIL_READ: read, ERRNO: EIO }), FAILED);
    t.ok((await contentsOf(repeated)) === expected, "several failed starts in a row");

    const older = await copyOf(t, original);
    await splitLog(join(older, store));
    t.equal(startWith(older, store, { FAIL_OPEN: 1, ERRNO: EIO }), "started");
    t.ok((await contentsOf(older)) === expected, "the older of two logs is not needed");

    t.match(startWith(original, store, { FAIL_ACCESS: 1 }), /^OPEN_FAILED/);
    t.ok((await contentsOf(original)) === expected, "a store whose CURRENT seems missing is not created anew");
  });
}

t.test("a node starts without room for a copy of its log, and without symbolic links", { skip }, async (t) => {
  const original = await stopped(t);
  await splitLog(join(original, "log"));
  const expected = await contentsOf(await copyOf(t, original));
  const lacks: Faults[] = [
    { FAIL_DRAFT: ENOSPC },
    { FAIL_DRAFT: EDQUOT, NO_LINKS: 1 },
    { FAIL_DRAFT: EIO, FREE_BLOCKS: 1, NO_LINKS: 1 },
    { FAIL_SYMLINK: EPERM },
  ];
  for (const faults of lacks) {
    const dataDir = await copyOf(t, original);
    t.equal(startWith(dataDir, "log", faults), "started", JSON.stringify(faults));
    t.notOk((await readdir(join(dataDir, "log"))).includes("DRAFT"));
    t.ok((await contentsOf(dataDir)) === expected);
  }
  t.match(startWith(original, "log", { FAIL_SYMLINK: EIO }), /^OPEN_FAILED/, "a failing disk gets no unguarded replay");
  await flipInLastRecord(join(original, "log"));
  t.equal(startWith(original, "log", { FAIL_SYMLINK: EPERM }), "started");
  t.match(await contentsOf(original), '"droppedEnd":"damaged"', "the flag needs no lock");
});

const KILLS: readonly (Case & { readonly store: string })[] = [
  { store: "log", faults: {}, arrange: flipInLastRecord },
  { store: "log", faults: { FAIL_READ: 3, ERRNO: EIO }, arrange: flipInLastRecord },
  { store: "state", faults: { FAIL_OPEN: 2, ERRNO: EMFILE, NO_LINKS: 1 }, arrange: splitLog },
];

t.test("a start that is killed at any step loses neither data nor the evidence of damage", { skip }, async (t) => {
  for (const { store, faults, arrange } of KILLS) {
    const original = await stopped(t);
    await arrange?.(join(original, store));
    const expected = await contentsOf(await copyOf(t, original));
    t.equal(expected.includes('"droppedEnd":"damaged"'), store === "log");
    const losses: number[] = [];
    let step = 0;
    for (let outcome = "killed"; outcome === "killed"; ) {
      step += 1;
      const dataDir = await copyOf(t, original);
      outcome = startWith(dataDir, store, { ...faults, KILL_AT: step });
      if ((await contentsOf(dataDir)) !== expected) losses.push(step);
    }
    t.ok(step > 8, `${step} steps`);
    t.same(losses, [], `${store} with ${JSON.stringify(faults)}`);
  }
});

t.test(
  "a leftover copy of the write-ahead log isn't replayed over what an earlier version has written since",
  { skip },
  async (t) => {
    const original = await stopped(t);
    // Folio's safeguard keeps the write-ahead log as KEPT-… during the replay. Look for a kill that left only that
    // copy.
    const isInterrupted = (names: string[]) =>
      !names.includes("000003.log") && names.some((name) => name.startsWith("KEPT-"));
    for (let step = 1; ; step++) {
      const dataDir = await copyOf(t, original);
      const state = join(dataDir, "state");
      const outcome = startWith(dataDir, "state", { FAIL_READ: 3, ERRNO: EIO, KILL_AT: step });
      if (outcome !== "killed") return void t.fail("no kill left a kept log");
      if (!isInterrupted(await readdir(state))) continue;
      await tamper(state, (level) => level.del("counter"));
      await tamper(state, async () => undefined);
      const stores = await open(dataDir);
      t.equal(stores.state.get("counter"), undefined);
      t.notOk(isInterrupted(await readdir(state)), "the kept log is removed");
      return closeStores(stores);
    }
  },
);
