import { cp, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Level } from "level";
import t from "tap";
import { openLevelLogStore } from "../../../../src/raft/storage/leveldb/log-store.js";
import { encodeRecord, recordKey } from "../../../../src/raft/storage/log/record.js";
import type { LogStore } from "../../../../src/raft/storage/log-store.js";
import { allocateRow, rowValue, seal } from "../../../../src/raft/storage/row-checksum.js";
import { onWindows } from "../../../support/probes.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import {
  command,
  FOUNDING,
  failureOf,
  fillLog,
  foundLog,
  OTHER_STORE_ID,
  plain,
  STORE_ID,
  type Test,
  thrownBy,
  writeLog,
} from "../fixtures.js";
import {
  ALREADY_OPEN,
  copyOpenStore,
  cutWriteAheadLog,
  damageTables,
  damageWriteAheadLog,
  flipBit,
  loseBatch,
  stored,
  tamper,
} from "./raw-level.js";

// The log store has one row per entry, and three others: "head" (the term, the vote and where the last write ended),
// "base" (where the compacted log begins) and "!identity". `tamper` changes rows of a closed store through LevelDB, and
// `loseBatch` removes one write from LevelDB's write-ahead log.

function open(directory: string): Promise<LogStore> {
  return openLevelLogStore({ directory, nodeId: 1, randomId: () => STORE_ID });
}

/** A closed log of five entries. */
async function closedLog(t: Test): Promise<string> {
  const directory = join(temporaryFolder(t), "log");
  const store = await open(directory);
  await foundLog(store, FOUNDING);
  await fillLog(store, 5);
  await store.close();
  return directory;
}

type Database = Parameters<Parameters<typeof tamper>[1]>[0];

async function refusal(directory: string) {
  return failureOf(open(directory).then((store) => store.close()));
}

/** The offset of the payload in an entry's record. */
const BODY_AT = 22;

t.test("opening the log fails if any record is corrupt, with a message that names the entry and the fix", async (t) => {
  const cases: { what: string; says: RegExp; change: Parameters<typeof tamper>[1] }[] = [
    {
      what: "a flipped bit in the payload",
      says: /entry 3 has a checksum mismatch/,
      change: (level) => flipBit(level, recordKey(3), BODY_AT),
    },
    {
      what: "a flipped bit in the framing",
      says: /entry 4 has a checksum mismatch/,
      change: (level) => flipBit(level, recordKey(4), 11),
    },
    {
      what: "a truncated record",
      says: /entry 2 is truncated/,
      change: async (level) => level.put(recordKey(2), (await stored(level, recordKey(2))).subarray(0, 10)),
    },
    {
      what: "a hole",
      says: /entry 3 is missing, but the later row entry\/0+4 /,
      change: (level) => level.del(recordKey(3)),
    },
    { what: "a missing first entry", says: /entry 1 is missing/, change: (level) => level.del(recordKey(1)) },
    {
      what: "a record beyond a gap",
      says: /entry 6 is missing, but the later row entry\/0+9 /,
      change: (level) => level.put(recordKey(9), encodeRecord(command(9, 1), 0)),
    },
    {
      what: "a lost tail with an intact head record",
      says: /ends at entry 4, but its last write ended at entry 5/,
      change: (level) => level.del(recordKey(5)),
    },
    {
      what: "an intact record that doesn't link to the previous one",
      says: /entry 3 does not link to entry 2 \(broken checksum chain\)/,
      change: (level) => level.put(recordKey(3), encodeRecord(command(3, 1), 12345)),
    },
    {
      what: "an intact last record that differs from the one written",
      says: /last log entry, 5, does not match the last write/,
      change: async (level) => {
        const link = (await stored(level, recordKey(5))).readUInt32BE(4);
        await level.put(recordKey(5), encodeRecord(command(5, 1, "other"), link));
      },
    },
    {
      what: "a record under another entry's key",
      says: /entry 2 contains the wrong index, 3/,
      change: async (level) => level.put(recordKey(2), await stored(level, recordKey(3))),
    },
    {
      what: "a damaged hard state",
      says: /hard state .*has a checksum mismatch/,
      change: (level) => flipBit(level, "head", 3),
    },
    { what: "a lost hard state", says: /hard state .*missing.*entry 5/, change: (level) => level.del("head") },
    {
      what: "a damaged base",
      says: /base record has a checksum mismatch/,
      change: (level) => flipBit(level, "base", -1),
    },
    { what: "a lost base", says: /base record is missing/, change: (level) => level.del("base") },
    { what: "a damaged identity", says: /identity .*damaged/, change: (level) => flipBit(level, "!identity", 8) },
    { what: "a lost identity", says: /identity .*missing/, change: (level) => level.del("!identity") },
  ];
  const original = await closedLog(t);
  for (const { what, says, change } of cases) {
    const directory = `${original}-copy`;
    await cp(original, directory, { recursive: true });
    await tamper(directory, change);
    const { code, message } = await refusal(directory);
    t.equal(code, "DAMAGED", what);
    t.match(message, says, what);
    t.match(message, /rejoins with an empty one/, "the message says how to recover");
    await rm(directory, { recursive: true });
  }
  const store = await open(original);
  t.equal(store.recovery.terms.length, 5, "the undamaged log opens");
  await store.close();
});

t.test("a log that belongs to another node is rejected, regardless of its contents", async (t) => {
  const directory = await closedLog(t);
  const other = openLevelLogStore({ directory, nodeId: 3, randomId: () => OTHER_STORE_ID });
  const { code, message } = await failureOf(other);
  t.equal(code, "FOREIGN");
  t.match(message, /belongs to node 1, not to node 3.*NODE_ID and DATA_DIR/);
});

t.test("a directory that another process has open, or that a newer version wrote, is not opened", async (t) => {
  const directory = await closedLog(t);
  const store = await open(directory);
  const locked = await refusal(directory);
  t.equal(locked.code, "OPEN_FAILED");
  t.match(locked.message, ALREADY_OPEN);
  await store.close();

  const identity = Buffer.from(`folio log format=3 node=1 store=${STORE_ID}`);
  await tamper(directory, (level) => level.put("!identity", seal("!identity", allocateRow(identity))));
  const newer = await refusal(directory);
  t.equal(newer.code, "OPEN_FAILED");
  t.match(newer.message, /format 3 by a newer version; this one reads up to format 2/);

  const blocked = join(temporaryFolder(t), "file");
  await writeFile(blocked, "not a directory");
  t.equal((await refusal(blocked)).code, "OPEN_FAILED");
});

t.test("a directory without LevelDB's CURRENT file isn't mistaken for a new one", async (t) => {
  const directory = await closedLog(t);
  await rm(join(directory, "CURRENT"));
  const before = await readdir(directory);
  const { code, message } = await refusal(directory);
  t.equal(code, "DAMAGED");
  t.match(message, /CURRENT is missing/);
  t.same(await readdir(directory), before, "the directory is unchanged");
});

t.test("LevelDB keeps a single write-ahead log until the configured write buffer is full", async (t) => {
  const directory = join(temporaryFolder(t), "log");
  const store = await open(directory);
  await fillLog(store, 1);
  for (let index = 2; index <= 11; index++) {
    await writeLog(store, { entries: [command(index, 1, "x".repeat(1024 * 1024))] });
  }
  t.same(
    (await readdir(directory)).filter((name) => /\.(log|ldb)$/.test(name)),
    ["000003.log"],
    "10 MiB, more than LevelDB's default buffer, still fit in one log",
  );
  await store.close();
});

t.test("a directory whose creation was interrupted still counts as new", async (t) => {
  const directory = join(temporaryFolder(t), "log");
  const level = new Level(directory);
  await level.open();
  await level.close();
  const store = await open(directory);
  t.equal(store.recovery.empty, true);
  await store.close();

  const earlier = join(temporaryFolder(t), "log");
  await mkdir(earlier);
  await writeFile(join(earlier, "MANIFEST-000001"), "");
  await (await open(earlier)).close();
});

t.test("a store that wasn't closed cleanly reopens with all acknowledged writes", async (t) => {
  const directory = join(temporaryFolder(t), "log");
  const store = await open(directory);
  await fillLog(store, 20);
  const copy = `${directory}-killed`;
  await copyOpenStore(directory, copy);
  await store.close();
  const again = await open(copy);
  t.equal(again.recovery.terms.length, 20);
  t.same(plain(again.read(20, 20)), plain([command(20, 1, "x")]));
  await again.close();
});

t.test("a torn final write is discarded entirely, and the log ends at the previous write", async (t) => {
  const directory = join(temporaryFolder(t), "log");
  const store = await open(directory);
  await fillLog(store, 20);
  const copy = `${directory}-torn`;
  await copyOpenStore(directory, copy);
  await store.close();
  await cutWriteAheadLog(copy, 3);
  const again = await open(copy);
  t.equal(again.recovery.terms.length, 19);
  t.same(again.recovery.hardState, { term: 1, votedFor: 1 });
  await again.close();
});

t.test("a gap in the write-ahead log, which LevelDB ignores, is reported as corruption", async (t) => {
  const directory = join(temporaryFolder(t), "log");
  const store = await open(directory);
  await fillLog(store, 200, "x".repeat(1000));
  const copy = `${directory}-damaged`;
  await copyOpenStore(directory, copy);
  await store.close();
  const lost = `${directory}-lost`;
  await cp(copy, lost, { recursive: true });
  await damageWriteAheadLog(copy, (bytes) => bytes.fill(0, 100_000, 100_010));
  const { code, message } = await refusal(copy);
  t.equal(code, "DAMAGED");
  t.match(message, /000003\.log is damaged at byte \d+, before an intact record at byte \d+/);
  await loseBatch(lost, 100);
  t.match((await refusal(lost)).message, /Log entry \d+ is missing, but the later row entry\/\d+ exists/);
});

t.test(
  "a compaction record missing from the middle of the write-ahead log is detected as long as a later write exists",
  async (t) => {
    const directory = join(temporaryFolder(t), "log");
    const store = await open(directory);
    await foundLog(store, FOUNDING);
    await fillLog(store, 10);
    const base = { position: { index: 5, term: 1 }, configuration: FOUNDING, keepsTail: true, stateGeneration: 1 };
    await writeLog(store, { base, entries: [] });
    await writeLog(store, { entries: [command(11, 1)] });
    const copy = `${directory}-damaged`;
    await copyOpenStore(directory, copy);
    await store.close();
    // The writes before the compaction: the identity, the founding configuration, the vote and ten entries.
    const batchesBeforeTheCut = 1 + 1 + 1 + 10;
    await loseBatch(copy, batchesBeforeTheCut);
    const { code, message } = await refusal(copy);
    t.equal(code, "DAMAGED");
    t.match(message, /base record is missing or does not match the last write/);
  },
);

t.test(
  "records written by the previous version are readable, and records from a newer version aren't reported as corruption",
  async (t) => {
    const directory = await closedLog(t);
    const rewriteRow = async (level: Database, key: string, change: (body: Buffer) => Buffer) => {
      const body = change(Buffer.from(rowValue(await stored(level, key))));
      await level.put(key, seal(key, allocateRow(body)));
    };
    const versioned = (version: number) => (body: Buffer) => {
      body.writeUInt8(version, 0);
      return body;
    };
    await tamper(directory, async (level) => {
      // Convert both records to version 1, by removing the fields that version 2 added.
      await rewriteRow(level, "base", (body) => versioned(1)(Buffer.concat([body.subarray(0, 17), body.subarray(23)])));
      await rewriteRow(level, "head", (body) => versioned(1)(body.subarray(0, -4)));
    });
    const store = await open(directory);
    t.same(store.recovery.baseConfiguration, FOUNDING);
    t.same(store.recovery.hardState, { term: 1, votedFor: 1 });
    t.equal(store.recovery.stateGeneration, 0);
    await writeLog(store, { entries: [command(6, 1)] });
    await store.close();
    const again = await open(directory);
    t.equal(again.recovery.terms.length, 6);
    await again.close();
    for (const key of ["base", "head"]) {
      await tamper(directory, (level) => rewriteRow(level, key, versioned(3)));
      const { code, message } = await refusal(directory);
      t.equal(code, "OPEN_FAILED");
      t.match(message, /has format version 3 .* written by a newer version of Folio; this one reads up to version 2/);
      // The write above only replaced the head, so the base still has the layout of version 1.
      await tamper(directory, (level) => rewriteRow(level, key, versioned(key === "base" ? 1 : 2)));
    }
  },
);

t.test("the latest vote is recovered even if earlier writes are missing from the write-ahead log", async (t) => {
  const directory = join(temporaryFolder(t), "log");
  const store = await open(directory);
  for (let term = 1; term <= 1000; term++) {
    await writeLog(store, { hardState: { term, votedFor: (term % 3) + 1 }, entries: [] });
  }
  const copy = `${directory}-damaged`;
  await copyOpenStore(directory, copy);
  await store.close();
  for (let lost = 0; lost < 20; lost++) await loseBatch(copy, 700 + lost);
  const again = await open(copy);
  t.same(again.recovery.hardState, { term: 1000, votedFor: (1000 % 3) + 1 });
  await again.close();
});

t.test("a read detects a record that was damaged after the store was opened", async (t) => {
  const directory = join(temporaryFolder(t), "log");
  const store = await open(directory);
  await writeLog(store, { hardState: { term: 1, votedFor: 1 }, entries: [] });
  for (let index = 1; index <= 40; index++) {
    const payload = Buffer.from(Array.from({ length: 4000 }, (_, i) => (i * 7919 * index) % 251));
    await writeLog(store, { entries: [{ index, term: 1, body: { kind: "command", payload } }] });
  }
  await store.close();
  const again = await open(directory);
  await damageTables(directory, 2000, 10_000);
  const { code, message } = thrownBy(() => again.read(1, 40));
  t.equal(code, "DAMAGED");
  t.match(message, /entry[ /]0*\d+/);
  await again.close();
});

t.test(
  "after a write fails, all later writes fail, but durable entries can still be read",
  { skip: onWindows("an open store can't be deleted on Windows") },
  async (t) => {
    const directory = join(temporaryFolder(t), "log");
    const store = await open(directory);
    await fillLog(store, 1);
    // LevelDB fails when it has to begin a new file, which it does within two full write buffers.
    await rm(directory, { recursive: true });
    let index = 1;
    const large = "x".repeat(8 * 1024 * 1024);
    const failure = await failureOf(
      (async () => {
        while (index < 20) await writeLog(store, { entries: [command(++index, 1, large)] });
      })(),
    );
    t.equal(failure.code, "WRITE_FAILED");
    t.match(failure.message, /could not be written/);
    let within = true;
    const again = new Promise((resolve) => {
      store.write({ hardState: { term: 9, votedFor: 1 }, entries: [] }, (later) => resolve([within, later]));
    });
    within = false;
    t.same(await again, [false, failure], "the later write fails asynchronously, with the first error");
    t.equal(await failureOf(new Promise((_, reject) => store.bootstrap(FOUNDING, reject))), failure);
    t.same(plain(store.read(1, 1)), plain([command(1, 1, "x")]));
    await store.close();
  },
);
