import { join } from "node:path";
import t from "tap";
import { openLevelStateStore } from "../../../../src/raft/storage/leveldb/state-store.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { failureOf, flush, noNotice, page, put, STORE_ID, type Test, thrownBy } from "../fixtures.js";
import { copyOpenStore, cutWriteAheadLog, damageTables, flipBit, loseBatch, stored, tamper } from "./raw-level.js";

// Each flush also writes a numbered marker row, which error messages call a checkpoint. A gap in those numbers reveals
// a lost flush. `tamper` changes rows of a closed store, and `loseBatch` removes one write from its write-ahead log.

function open(directory: string): Promise<StateStore> {
  return openLevelStateStore({ directory, nodeId: 1, storeId: STORE_ID, generation: 0, notice: noNotice });
}

async function closedState(t: Test): Promise<string> {
  const directory = join(temporaryFolder(t), "state");
  const store = await open(directory);
  for (const key of ["a", "b", "c"]) {
    put(store, key, `value of ${key}`);
    await flush(store);
  }
  await store.close();
  return directory;
}

/**
 * Copies a state store while it is open, as a power loss would leave it: all flushes are still in the write-ahead log.
 */
async function unclosedState(t: Test, flushes: number): Promise<string> {
  const directory = join(temporaryFolder(t), "state");
  const store = await open(directory);
  for (let number = 1; number <= flushes; number++) {
    put(store, "counter", `${number}`);
    put(store, `row/${String(number).padStart(6, "0")}`, "x".repeat(500));
    await flush(store);
  }
  const copy = `${directory}-copy`;
  await copyOpenStore(directory, copy);
  await store.close();
  return copy;
}

t.test("both get() and scan() detect a corrupt value, and the error names its key", async (t) => {
  const directory = await closedState(t);
  await tamper(directory, (level) => flipBit(level, "b", 2));
  const store = await open(directory);
  const { code, message } = thrownBy(() => store.get("b"));
  t.equal(code, "DAMAGED");
  t.match(message, /record b has a checksum mismatch/);
  const scanned = await failureOf(page(store));
  t.equal(scanned.code, "DAMAGED");
  t.match(scanned.message, /record b has a checksum mismatch/);
  t.same(await page(store, { gte: "c" }), ["c=value of c"], "undamaged rows can still be read");
  await store.close();
});

t.test("a value stored under the wrong key is reported as corruption", async (t) => {
  const directory = await closedState(t);
  await tamper(directory, async (level) => level.put("b", await stored(level, "a")));
  const store = await open(directory);
  t.match(thrownBy(() => store.get("b")).message, /record b has a checksum mismatch/);
  await store.close();
});

t.test("a partly written last flush of the state store is discarded entirely", async (t) => {
  const directory = await unclosedState(t, 5);
  await cutWriteAheadLog(directory, 3);
  const store = await open(directory);
  t.equal((await page(store, { lt: "d" }))[0], "counter=4");
  // The counter, and one row for each of the four complete flushes.
  t.equal((await page(store)).length, 1 + 4);
  await store.close();
});

t.test(
  "opening fails if a flush is missing from the middle of the write-ahead log, although LevelDB ignores the gap",
  async (t) => {
    const directory = await unclosedState(t, 300);
    await loseBatch(directory, 150);
    const { code, message } = await failureOf(open(directory));
    t.equal(code, "DAMAGED");
    t.match(message, /State checkpoint \d+ was lost, but the later checkpoint \d+ exists/);
  },
);

t.test("a paginated scan reports an unreadable block even if the page ends before the end of the range", async (t) => {
  const directory = join(temporaryFolder(t), "state");
  const store = await open(directory);
  for (let row = 0; row < 2000; row++) put(store, `row/${String(row).padStart(6, "0")}`, `${row * 7919}`.repeat(20));
  await flush(store);
  await store.close();
  // Reopening moves the rows from the write-ahead log into a table file.
  await (await open(directory)).close();
  const damagedStore = await open(directory);
  await damageTables(directory, 3000, 500);
  const { code } = await failureOf(page(damagedStore, { gte: "row/", limit: 500 }));
  t.equal(code, "DAMAGED");
  await damagedStore.close();
});

t.test("opening the store fails if a flush marker is corrupt or missing", async (t) => {
  const missing = await closedState(t);
  await tamper(missing, (level) => level.del("!checkpoint/0000000000000002"));
  t.match((await failureOf(open(missing))).message, /checkpoint 2 was lost, but the later checkpoint 3 exists/);
  const broken = await closedState(t);
  await tamper(broken, (level) => flipBit(level, "!checkpoint/0000000000000003", 0));
  t.match((await failureOf(open(broken))).message, /marker of state checkpoint 3 has a checksum mismatch/);
});
