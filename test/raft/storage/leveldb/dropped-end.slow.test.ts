import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { openLevelLogStore } from "../../../../src/raft/storage/leveldb/log-store.js";
import { Malformed } from "../../../../src/raft/storage/leveldb/verify/byte-reader.js";
import { classifyEnd } from "../../../../src/raft/storage/leveldb/verify/dropped-end.js";
import { readRecords } from "../../../../src/raft/storage/leveldb/verify/wal.js";
import { recordLog } from "../../../../src/raft/storage/leveldb/wal-writer.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { fillLog, STORE_ID, writeLog } from "../fixtures.js";
import { numbersFrom } from "./corrupt-files.js";

// LevelDB's write-ahead log consists of 32 KiB blocks. A record is split into one fragment per block, each with a
// header of 7 bytes: checksum (4), length (2) and type (1). A power cut can leave the end of any 512-byte sector
// unwritten, which then reads as zeros.

/** How many random cases each test tries. Set `FOLIO_DAMAGE_SAMPLE` for more, and `FOLIO_DAMAGE_SEED` for others. */
const COUNT = Number(process.env["FOLIO_DAMAGE_SAMPLE"] ?? 800);
const SEED = Number(process.env["FOLIO_DAMAGE_SEED"] ?? 1);
const SECTOR = 512;
const BLOCK = 32 * 1024;

/** `number(n)` is a seeded random integer below n. */
const number = numbersFrom(SEED);

/** A write-ahead log whose last record is the write that begins at `start`. */
interface Write {
  readonly file: Buffer;
  readonly start: number;
}

/** Random bytes, of which about 0%, 33% or 97% are zeros. Zeros matter because unwritten bytes also read as zeros. */
function payloadOf(length: number): Buffer {
  const zeros = [0, 33, 97][number(3)] as number;
  return Buffer.from(Array.from({ length }, () => (number(100) < zeros ? 0 : 1 + number(255))));
}

/** The writes of a real log. Some have several fragments, and some have a header at the end of a sector or a block. */
async function realWrites(t: Test): Promise<Write[]> {
  const directory = join(temporaryFolder(t), "log");
  const path = join(directory, "000003.log");
  const log = await openLevelLogStore({ directory, nodeId: 1, randomId: () => STORE_ID });
  await fillLog(log, 0);
  const ends = [(await stat(path)).size];
  const append = async (length: number) => {
    const body = { kind: "command", payload: payloadOf(length) } as const;
    await writeLog(log, { entries: [{ index: ends.length, term: 1, body }] });
    ends.push((await stat(path)).size);
  };
  await append(200);
  const overhead = (ends[1] as number) - (ends[0] as number) - 200;
  // Size one write so that it ends `left` bytes before a sector or block boundary, where the next write's header
  // begins.
  for (let left = 0; left <= 8; left++) {
    for (const unit of [SECTOR, BLOCK, SECTOR]) {
      const end = (ends.at(-1) as number) + overhead + 200 + left;
      // From 16 KiB on, the varint that holds the length takes one more byte.
      const length = 200 + ((unit - (end % unit)) % unit);
      await append(length > 16_384 ? length - 1 : length);
      await append(number(4) === 0 ? number(80_000) : number(1500));
    }
  }
  await log.close();
  const file = await readFile(path);
  return ends.slice(1).map((end, index) => ({ file: file.subarray(0, end), start: ends[index] as number }));
}

/** The first test fills this. */
const writes: Write[] = [];

/**
 * What the check says about a write-ahead log. Its last record is "torn" if a power cut during the write could explain
 * it, and "damaged" if not. The log is "refused" if an earlier record is invalid.
 */
type Verdict = "intact" | "torn" | "damaged" | "refused";

function verdictOn(file: Buffer): Verdict {
  try {
    const { tornAt } = readRecords(file);
    return tornAt === undefined ? "intact" : classifyEnd(file, tornAt);
  } catch (error) {
    if (error instanceof Malformed) return "refused";
    throw error;
  }
}

/** Applies `change` to copies of random writes, and describes the cases whose verdict isn't the expected one. */
function mismatches(change: (write: Write) => { file: Buffer; expected: Verdict }): string[] {
  const found: string[] = [];
  for (let drawn = 0; drawn < COUNT; drawn++) {
    const { file, start } = writes[number(writes.length)] as Write;
    const changed = change({ file: Buffer.from(file), start });
    const verdict = verdictOn(changed.file);
    if (verdict !== changed.expected) found.push(`seed ${SEED}, case ${drawn}: write at ${start} is ${verdict}`);
  }
  return found;
}

function sectorEnd(at: number): number {
  return at - (at % SECTOR) + SECTOR;
}

/** Where a write's first header begins. If fewer than 7 bytes are left in the block, it moves to the next one. */
function headerOf(start: number): number {
  const left = BLOCK - (start % BLOCK);
  return left < 7 ? start + left : start;
}

/**
 * Whether the write has a zero at the end of a sector or of the file. A power cut could have left such a byte
 * unwritten.
 */
function hasZeroAtSectorEnd({ file, start }: Write): boolean {
  for (let at = headerOf(start); at < file.length; at = sectorEnd(at)) {
    if (file[Math.min(file.length, sectorEnd(at)) - 1] === 0) return true;
  }
  return false;
}

/** Flips a bit, and expects "damaged". If the result could also be a torn write, it returns the intact file instead. */
function flip(write: Write, at: number): { file: Buffer; expected: Verdict } {
  const file = Buffer.from(write.file);
  file.writeUInt8(file.readUInt8(at) ^ (1 << number(8)), at);
  const mayBeTorn = hasZeroAtSectorEnd({ file, start: write.start });
  return mayBeTorn ? { file: write.file, expected: "intact" } : { file, expected: "damaged" };
}

t.test("the sample has headers at every position near the end of a sector and a block", async (t) => {
  writes.push(...(await realWrites(t)));
  for (const unit of [SECTOR, BLOCK]) {
    const distances = new Set(writes.map(({ start }) => (unit - (start % unit)) % unit));
    t.same(
      [0, 1, 2, 3, 4, 5, 6, 7, 8].filter((left) => !distances.has(left)),
      [],
    );
  }
  t.ok(writes.some(({ file, start }) => file.length - start > BLOCK));
  t.same(new Set(writes.map(({ file }) => verdictOn(file))), new Set(["intact"]));
});

t.test("any partial write that a power cut can leave is classified as torn", async (t) => {
  const powerCut = ({ file, start }: Write) => {
    const whole = Buffer.from(file);
    const lostPercent = [0, 3, 50, 100][number(4)] as number;
    for (let at = start; at < file.length; at = sectorEnd(at)) {
      const end = Math.min(file.length, sectorEnd(at));
      const isNearHeader = at < headerOf(start) + 7 || at % BLOCK === 0;
      if (number(100) >= (isNearHeader ? 40 : lostPercent)) continue;
      const written = [0, number(8), number(end - at), end - at - 1 - number(4)][number(4)] as number;
      file.fill(0, Math.min(end, at + Math.max(0, written)), end);
    }
    const length = [file.length, file.length, start + 1 + number(16), start + 1 + number(file.length - start)];
    const left = file.subarray(0, length[number(4)]);
    return { file: left, expected: left.equals(whole) ? "intact" : "torn" } as const;
  };
  t.same(mismatches(powerCut), []);
});

t.test("a flipped bit in the last record is damage", async (t) => {
  t.ok(writes.filter((write) => !hasZeroAtSectorEnd(write)).length > writes.length / 4, "enough writes are tried");
  const anywhere = (write: Write) =>
    flip(write, headerOf(write.start) + number(write.file.length - headerOf(write.start)));
  t.same(mismatches(anywhere), []);
  const inHeader = ({ file, start }: Write) => {
    const lastHeader = Math.max(headerOf(start), file.length - 1 - ((file.length - 1) % BLOCK));
    return flip({ file, start }, (number(2) === 0 ? headerOf(start) : lastHeader) + number(7));
  };
  t.same(mismatches(inHeader), []);
});

t.test("a last record is classified as torn if either a flipped bit or a power cut could explain it", async (t) => {
  const file = recordLog([Buffer.alloc(1000, 7).fill(0, SECTOR - 7 - 4, SECTOR - 7)]);
  t.equal(verdictOn(file.fill(6, 100, 101)), "torn");
});

t.test("garbage in place of the last record is damage", async (t) => {
  const garbage = ({ file, start }: Write) => {
    for (let at = start; at < file.length; at++) file[at] = 1 + number(255);
    // Avoid the record types 0 and 1, with which the garbage could pass for the header of a torn record.
    file[headerOf(start) + 6] = 2 + number(254);
    return { file, expected: "damaged" } as const;
  };
  t.same(mismatches(garbage), []);
});

t.test("a non-zero byte beyond a torn record is damage, but zeros are not", async (t) => {
  const beyond = ({ file, start }: Write) => {
    const lastHeader = Math.max(headerOf(start), file.length - 1 - ((file.length - 1) % BLOCK));
    const from = Math.max(sectorEnd(lastHeader + 8), file.length - 1 - number(600));
    const extra = Buffer.alloc(SECTOR + 1 + number(2000));
    const isLastByteSet = number(2) === 0;
    extra[extra.length - 1] = isLastByteSet ? 1 + number(255) : 0;
    // Skip headers at the very end of a sector or of the file. Their length may be partly unwritten, so the record
    // could really extend over the extra bytes.
    const isLengthOpen = lastHeader % SECTOR > SECTOR - 7 || file.length - lastHeader < 9;
    if (isLengthOpen || file.subarray(from).every((byte) => byte === 0)) return { file, expected: "intact" } as const;
    return { file: Buffer.concat([file.fill(0, from), extra]), expected: isLastByteSet ? "damaged" : "torn" } as const;
  };
  t.same(mismatches(beyond), []);
});

t.test("the checksum distinguishes garbage from a torn write if at most three bytes could be unwritten", async (t) => {
  for (const zeros of [0, 1, 2, 3]) {
    const file = recordLog([Buffer.alloc(1000, 7).fill(0, SECTOR - 7 - zeros, SECTOR - 7)]);
    t.equal(verdictOn(file.fill("garbage", 100, 140)), "damaged", `${zeros} zeros at the end of a sector`);
  }
  const file = recordLog([Buffer.alloc(1000, 7)]);
  file.writeUInt16LE(5555, 4);
  t.equal(verdictOn(file), "damaged", "a garbled length is not mistaken for a cut");
});

t.test("an intact record after a torn one is refused", async (t) => {
  const file = recordLog([Buffer.alloc(1000, 7), Buffer.alloc(100, 8)]);
  t.equal(verdictOn(file.fill(0, 0, SECTOR)), "refused");
});

t.test("a torn write of 16 MiB with a hole in every block is classified", async (t) => {
  const file = recordLog([Buffer.alloc(16 * 1024 * 1024, 0xa5)]);
  for (let at = 0; at < file.length; at += BLOCK) file.fill(0, at, at + SECTOR);
  t.equal(classifyEnd(file, 0), "torn");
});
