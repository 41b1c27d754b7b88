import { randomBytes } from "node:crypto";
import { join } from "node:path";
import t from "tap";
import { openLevelStateStore } from "../../../../src/raft/storage/leveldb/state-store.js";
import { allocateRow, seal } from "../../../../src/raft/storage/row-checksum.js";
import { MARKER_RANGE } from "../../../../src/raft/storage/state/flush-markers.js";
import type { StateRow, StateStore, StateView } from "../../../../src/raft/storage/state-store.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { flush, noNotice, STORE_ID, type Test } from "../fixtures.js";
import { tamper } from "./raw-level.js";

/**
 * LevelDB compacts its level 0 once that has four tables. Reopening a store turns its earlier writes into one table.
 */
const OPENS = 3;
/**
 * How often one row is overwritten. 60 values of 256 KiB nearly fill the write buffer, which becomes the fourth table.
 * If the compaction keeps all these versions, they span two tables, which is what causes stale reads.
 */
const VERSIONS = 60;
const VALUE_BYTES = 256 * 1024;
/** Further writes to another row: enough to complete the fourth table, and to give LevelDB time to compact. */
const WRITES_BEHIND = 60;
const WRITES_MAX = 1000;
const ATTEMPTS_MAX = 10;

function open(directory: string, notice: (message: string) => void = noNotice): Promise<StateStore> {
  return openLevelStateStore({ directory, nodeId: 1, storeId: STORE_ID, generation: 0, notice });
}

/** An incompressible value that begins with its version number. */
function version(number: number): Buffer {
  const value = randomBytes(VALUE_BYTES);
  value.writeUInt32BE(number, 0);
  return value;
}

function numberIn(value: Uint8Array | undefined): number | undefined {
  return value && Buffer.from(value).readUInt32BE(0);
}

/** The rows of a view, each with the number of its version. */
async function read(view: StateView): Promise<string[]> {
  const found: string[] = [];
  for (;;) {
    const rows = await new Promise<readonly StateRow[]>((resolve, reject) => {
      view.next(VALUE_BYTES, (failure, page) => (failure === undefined ? resolve(page) : reject(failure)));
    });
    if (rows.length === 0) return found;
    for (const { key, value } of rows) found.push(`${key}=${numberIn(value)}`);
  }
}

/** A closed state in which LevelDB is about to merge tables. */
async function stateBeforeMerge(t: Test): Promise<string> {
  const directory = join(temporaryFolder(t), "state");
  for (let opened = 0; opened < OPENS; opened++) {
    const store = await open(directory);
    for (const key of ["counter", "other"]) store.put(key, version(0));
    await flush(store);
    await store.close();
  }
  return directory;
}

t.test("a row changed while a view is open is read with its latest value", async (t) => {
  const directory = await stateBeforeMerge(t);
  const store = await open(directory);
  const view = store.openView();
  for (let number = 1; number <= VERSIONS; number++) {
    store.put("counter", version(number));
    await flush(store);
  }
  const found = new Set<number | undefined>();
  for (let number = 1; number <= WRITES_BEHIND; number++) {
    store.put("other", version(number));
    await flush(store);
    found.add(numberIn(store.get("counter")));
  }
  t.same([...found], [VERSIONS]);
  t.same(await read(view), ["counter=0", "other=0"], "the view keeps the values from when it was opened");
  view.close();
  await store.close();
  const again = await open(directory);
  t.equal(numberIn(again.get("counter")), VERSIONS, "the latest value is also read after a restart");
  await again.close();
});

/**
 * Creates a store as older versions of Folio could leave it. Like them, it holds a LevelDB snapshot while it writes,
 * and it continues until `get` returns an overwritten value.
 */
async function storeWithStaleRead(t: Test): Promise<string> {
  const directory = await stateBeforeMerge(t);
  await tamper(directory, async (level) => {
    const write = (key: string, value: Uint8Array) => level.put(key, seal(key, allocateRow(value)), { sync: true });
    const [marker] = await level.keys({ ...MARKER_RANGE, reverse: true, limit: 1 }).all();
    if (marker === undefined) throw new Error("the state has no flush");
    const held = level.iterator();
    for (let number = 1; number <= VERSIONS; number++) await write("counter", version(number));
    for (let number = 1; number <= WRITES_MAX && numberIn(level.getSync("counter")) === VERSIONS; number++) {
      await write("other", version(number));
    }
    await held.close();
    // Those versions wrote empty flush markers, which is how the store recognises that it needs the repair.
    await write(marker, new Uint8Array(0));
  });
  return directory;
}

t.test("a state store from an older version that returns stale values is repaired when it is opened", async (t) => {
  // A background compaction may remove the stale value by chance, so retry until one survives a reopen.
  let directory = "";
  for (let attempt = 1, isStale = false; !isStale; attempt++) {
    if (attempt > ATTEMPTS_MAX) throw new Error("no older value has outlasted the snapshot and the restart");
    directory = await storeWithStaleRead(t);
    await tamper(directory, async (level) => {
      isStale = (numberIn(level.getSync("counter")) ?? 0) < VERSIONS;
    });
  }
  const store = await open(directory);
  t.equal(numberIn(store.get("counter")), VERSIONS);
  await store.close();
});
