import { cp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ClassicLevel } from "classic-level";
import fc from "fast-check";
import t from "tap";
import { Malformed, maskedCrc } from "../../../../src/raft/storage/leveldb/verify/byte-reader.js";
import { readManifest } from "../../../../src/raft/storage/leveldb/verify/manifest.js";
import { checkTable, decompressSnappy } from "../../../../src/raft/storage/leveldb/verify/sstable.js";
import { verifyLevel, verifyTables } from "../../../../src/raft/storage/leveldb/verify/verify.js";
import { readRecords } from "../../../../src/raft/storage/leveldb/verify/wal.js";
import { recordLog } from "../../../../src/raft/storage/leveldb/wal-writer.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { failureOf, type Test } from "../fixtures.js";
import { damageTables } from "./raw-level.js";

type Level = ClassicLevel<string, Buffer>;

async function openLevel(directory: string): Promise<Level> {
  const level: Level = new ClassicLevel(directory, { keyEncoding: "utf8", valueEncoding: "buffer" });
  await level.open({ maxFileSize: 1024 * 1024, writeBufferSize: 1024 * 1024 });
  return level;
}

/** A value of 200 bytes, half of which are the same letter, so that its block gets compressed. */
function contentOf(row: number): Buffer {
  const content = Buffer.allocUnsafe(200).fill(65);
  for (let i = 100; i < 200; i++) content[i] = (row * 7919 + i * 31 + (row ^ i)) & 255;
  return content;
}

async function fill(level: Level, from: number, count: number): Promise<void> {
  for (let row = from; row < from + count; row += 500) {
    const batch = level.batch();
    for (let i = row; i < row + 500; i++) batch.put(`row/${String(i).padStart(9, "0")}`, contentOf(i));
    await batch.write({ sync: false });
  }
}

/** Creates a closed database with several table files, and some rows that are only in the write-ahead log. */
async function tables(t: Test): Promise<string> {
  const directory = join(temporaryFolder(t), "level");
  const level = await openLevel(directory);
  await fill(level, 0, 30_000);
  await level.compactRange("", "~");
  await fill(level, 30_000, 500);
  await level.close();
  return directory;
}

const noPause = async () => {};

async function tableNames(directory: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => name.endsWith(".ldb")).sort();
}

async function oneTable(directory: string): Promise<Buffer> {
  const [name = ""] = await tableNames(directory);
  return readFile(join(directory, name));
}

t.test("the Snappy decoder handles every element type", (t) => {
  // A Snappy block is its uncompressed length, followed by elements. The low two bits of an element's first byte give
  // its type: 0 is a literal, and 1 to 3 copy earlier output, with an offset of 1, 2 or 4 bytes. The other bits hold
  // the length.
  const literal = (text: Buffer) => Buffer.concat([Buffer.from([(text.length - 1) << 2]), text]);
  const block = (length: number[], ...elements: Uint8Array[]) => Buffer.concat([Buffer.from(length), ...elements]);
  const text = (bytes: Buffer) => decompressSnappy(bytes).toString();
  t.equal(text(block([0])), "");
  t.equal(text(block([3], literal(Buffer.from("abc")))), "abc");
  t.equal(
    text(block([10], literal(Buffer.from("ab")), Buffer.from([((8 - 4) << 2) | 1, 2]))),
    "ababababab",
    "a copy can overlap its own output",
  );
  t.equal(text(block([5], literal(Buffer.from("abc")), Buffer.from([(1 << 2) | 2, 3, 0]))), "abcab");
  t.equal(text(block([5], literal(Buffer.from("abc")), Buffer.from([(1 << 2) | 3, 2, 0, 0, 0]))), "abcbc");
  const long = Buffer.alloc(300, "x");
  t.equal(
    text(block([0xac, 2], Buffer.from([61 << 2, 43, 1]), long)),
    long.toString(),
    "a literal can have a two-byte length",
  );
  const refused = (bytes: Buffer, message: string) => t.throws(() => decompressSnappy(bytes), Malformed, message);
  refused(block([9], literal(Buffer.from("abc"))), "output shorter than declared is rejected");
  refused(block([2], literal(Buffer.from("abc"))), "output longer than declared is rejected");
  refused(
    block([5], literal(Buffer.from("abc")), Buffer.from([(1 << 2) | 2, 4, 0])),
    "a copy from before the start is rejected",
  );
  refused(
    block([5], literal(Buffer.from("abc")), Buffer.from([(1 << 2) | 2, 0, 0])),
    "a copy with offset 0 is rejected",
  );
  refused(
    block([4], literal(Buffer.from("abc")), Buffer.from([(1 << 2) | 2, 1, 0])),
    "a copy past the end is rejected",
  );
  refused(block([5], Buffer.from([60 << 2])), "a truncated literal is rejected");
  refused(
    Buffer.from([0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]),
    "an invalid length is rejected",
  );
  refused(Buffer.from([0xff, 0xff, 0xff, 0xff, 0x7f]), "an implausibly large length is rejected");
  t.end();
});

t.test(
  "an intact store passes verification whether it is open or closed, even with compressed index blocks",
  async (t) => {
    const directory = await tables(t);
    const found = await verifyLevel(directory);
    const names = (await readdir(directory)).filter((name) => name.endsWith(".ldb"));
    t.equal(found.tables, names.length);
    t.ok(found.tables >= 2 && found.bytes > 1_000_000, `${found.tables} tables, ${found.bytes} bytes`);
    const level = await openLevel(directory);
    t.ok((await verifyTables(directory, { pause: noPause })).tables >= 2);
    await level.close();
  },
);

t.test("a flipped bit anywhere in a table file is detected", async (t) => {
  const table = await oneTable(await tables(t));
  const check = (bytes: Buffer) => {
    for (const _ of checkTable(bytes));
  };
  check(table);
  const places = [
    ...Array.from({ length: 300 }, (_, i) => Math.floor((i * table.length) / 300)),
    ...Array.from({ length: 48 }, (_, i) => table.length - 1 - i),
  ];
  for (const at of places) {
    const bit = 1 << (at % 8);
    table[at] = (table[at] ?? 0) ^ bit;
    t.throws(() => check(table), Malformed, `byte ${at} of ${table.length}`);
    table[at] = (table[at] ?? 0) ^ bit;
  }
  for (const length of [0, 10, 47, 48, 5000, table.length - 1]) {
    t.throws(() => check(table.subarray(0, length)), Malformed, `cut to ${length}`);
  }
});

/** Builds a table file with valid checksums and one data block of 8 bytes. Its only index entry has this value. */
function tableWithIndexRow(value: readonly number[]): Buffer {
  const sealed = (content: Buffer) => {
    const block = Buffer.concat([content, Buffer.alloc(5)]);
    block.writeUInt32LE(maskedCrc(block, 0, content.length + 1), content.length + 1);
    return block;
  };
  const restarts = Buffer.from([0, 0, 0, 0, 1, 0, 0, 0]);
  const index = Buffer.concat([Buffer.from([0, 1, value.length, 107, ...value]), restarts]);
  // The footer has the offset and size of the metaindex block and of the index block, and ends with LevelDB's magic
  // number.
  const footer = Buffer.alloc(48);
  footer.set([13, restarts.length, 26, index.length]);
  footer.write("57fb808b247547db", 40, "hex");
  return Buffer.concat([sealed(Buffer.alloc(8, 1)), sealed(restarts), sealed(index), footer]);
}

t.test("a table index entry is rejected unless it contains exactly one block handle", async (t) => {
  const check = (table: Buffer) => [...checkTable(table)];
  t.same(check(tableWithIndexRow([0, 8])), []);
  t.throws(() => check(tableWithIndexRow([0, 8, 0])), { message: /invalid block handle/ });
  t.throws(() => check(tableWithIndexRow([0])), Malformed);
});

t.test("a corrupt, truncated or missing table file in an open store is reported by name", async (t) => {
  const original = await tables(t);
  const [name = ""] = await tableNames(original);
  const cases: { what: RegExp; change: (file: string) => Promise<void> }[] = [
    { what: /\.ldb has a block at \d+ with a checksum mismatch/, change: (file) => flipped(file, 1000) },
    {
      what: /\.ldb has \d+ bytes; expected \d+/,
      change: async (file) => writeFile(file, (await readFile(file)).subarray(1)),
    },
    { what: /table \d+\.ldb is missing/, change: (file) => rm(file) },
  ];
  for (const { what, change } of cases) {
    const directory = `${original}-copy`;
    await cp(original, directory, { recursive: true });
    await change(join(directory, name));
    for (const verify of [() => verifyLevel(directory), () => verifyTables(directory, { pause: noPause })]) {
      const { code, message } = await failureOf(verify());
      t.equal(code, "DAMAGED");
      t.match(message, what);
      t.match(message, /folio repair --rejoin/);
    }
    await rm(directory, { recursive: true });
  }
});

async function flipped(file: string, at: number): Promise<void> {
  const bytes = await readFile(file);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 4, at);
  await writeFile(file, bytes);
}

t.test("a half-written, unreferenced table left by a crash isn't reported as corruption", async (t) => {
  const directory = await tables(t);
  await writeFile(join(directory, "999999.ldb"), "half a tab");
  await verifyLevel(directory);
});

t.test("background verification tolerates tables being added and removed, and still detects corruption", async (t) => {
  const directory = await tables(t);
  const level = await openLevel(directory);
  const before = new Set(await tableNames(directory));
  let pauses = 0;
  const found = await verifyTables(directory, {
    pause: async () => {
      pauses += 1;
      if (pauses !== 1) return;
      await fill(level, 0, 10_000);
      await level.compactRange("", "~");
    },
  });
  t.ok(pauses >= 1 && found.tables >= 1);
  t.ok(found.tables < before.size, "tables that a compaction removed were skipped");
  await damageTables(directory, 3000, 1);
  t.equal((await failureOf(verifyTables(directory, { pause: noPause }))).code, "DAMAGED");
  await level.close();
});

t.test("write-ahead log records of any size are read back, and a truncated last record counts as torn", async () => {
  const sizes = fc.array(
    fc.oneof(fc.nat({ max: 200 }), fc.integer({ min: 32_700, max: 32_780 }), fc.nat({ max: 100_000 })),
    { maxLength: 8 },
  );
  await fc.assert(
    fc.property(sizes, fc.nat(), (lengths, cut) => {
      const records = lengths.map((length, i) => Buffer.alloc(length, i + 1));
      const file = recordLog(records);
      const whole = readRecords(file);
      if (whole.tornAt !== undefined || !sameRecords(whole.records, records)) throw new Error("whole");
      if (file.length === 0) return;
      const part = readRecords(file.subarray(0, cut % file.length));
      if (!sameRecords(part.records, records.slice(0, part.records.length))) throw new Error("a prefix");
    }),
    { numRuns: 60 },
  );
});

function sameRecords(found: readonly Buffer[], wanted: readonly Buffer[]): boolean {
  return found.length === wanted.length && found.every((record, i) => record.equals(wanted[i] ?? Buffer.alloc(0)));
}

t.test("corruption anywhere before the last record is distinguished from a torn last record", async () => {
  const sizes = fc.array(fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 30_000, max: 70_000 })), {
    minLength: 2,
    maxLength: 6,
  });
  await fc.assert(
    fc.property(sizes, fc.nat(), fc.integer({ min: 1, max: 255 }), (lengths, place, change) => {
      const records = lengths.map((length, i) =>
        Buffer.from(Array.from({ length }, (_, at) => (at * 31 + i * 7) & 255)),
      );
      const lastAt = recordLog(records.slice(0, -1)).length;
      const file = recordLog(records);
      const at = place % file.length;
      file.writeUInt8(file.readUInt8(at) ^ change, at);
      const told = recordCountOf(file);
      if (at >= lastAt) {
        const isHarmless = told === records.length;
        if (!isHarmless && told !== records.length - 1) throw new Error(`torn: ${told}`);
      } else if (told !== "damaged" && told !== records.length) {
        throw new Error(`byte ${at} before ${lastAt}: ${told}`);
      }
    }),
    { numRuns: 150 },
  );
});

/** The number of readable records in a write-ahead log, or "damaged" if the reader rejects the file. */
function recordCountOf(file: Buffer): number | "damaged" {
  try {
    return readRecords(file).records.length;
  } catch (error) {
    if (error instanceof Malformed) return "damaged";
    throw error;
  }
}

t.test("an empty or unrecognised MANIFEST is rejected", (t) => {
  t.throws(() => readManifest(Buffer.alloc(0)), Malformed);
  t.throws(() => readManifest(Buffer.from("not a manifest at all")), Malformed);
  t.throws(() => readManifest(recordLog([Buffer.from([99, 1])])), /an unknown field \(99\)/);
  t.throws(() => readManifest(recordLog([Buffer.from([7, 1, 5])])), Malformed);
  // Pairs of a field's tag and its value: 2 is the log number, 3 the next file number and 4 the last sequence number.
  t.same(readManifest(recordLog([Buffer.from([2, 7, 3, 8, 4, 9])])), {
    tables: new Map(),
    logNumber: 7,
    nextFileNumber: 8,
    lastSequence: 9,
  });
  t.end();
});
