import { createReadStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { crc32 } from "node:zlib";
import fc from "fast-check";
import t from "tap";
import { InvariantViolation } from "../../../src/lib/assert.js";
import { readSnapshotFile, snapshotFile } from "../../../src/raft/storage/snapshot/file.js";
import { SnapshotDamaged, type SnapshotHeader } from "../../../src/raft/storage/snapshot/header.js";
import { SnapshotDecoder, SnapshotEncoder, type SnapshotPart } from "../../../src/raft/storage/snapshot/stream.js";
import type { StateRow } from "../../../src/raft/storage/state-store.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { FOUNDING } from "./fixtures.js";

const HEADER: SnapshotHeader = {
  clusterId: "c1",
  position: { index: 12, term: 3 },
  configuration: { ...FOUNDING, clusterId: "c1" },
  currentTerm: 4,
  time: 1_700_000_000_000,
  nodeId: 2,
  version: "0.1.0",
  level: 1,
};

/** Rows in order, in pages of any size. */
const pages: fc.Arbitrary<StateRow[][]> = fc
  .uniqueArray(
    fc.record({
      key: fc.stringMatching(/^["-~][ -~]{0,12}$/),
      value: fc.uint8Array({ maxLength: 40 }),
    }),
    { selector: ({ key }) => key, maxLength: 30 },
  )
  .chain((rows) => {
    const sorted = rows.sort((a, b) => (a.key < b.key ? -1 : 1));
    return fc.integer({ min: 1, max: 10 }).map((size) => {
      const cut: StateRow[][] = [];
      for (let at = 0; at < sorted.length; at += size) cut.push(sorted.slice(at, at + size));
      return cut;
    });
  });

function chunksOf(all: readonly StateRow[][]): Uint8Array[] {
  const encoder = new SnapshotEncoder();
  return [encoder.header(HEADER), ...all.map((rows) => encoder.rows(rows)), encoder.end()];
}

function decoded(chunks: readonly Uint8Array[]): SnapshotPart[] {
  const decoder = new SnapshotDecoder();
  const parts = chunks.map((chunk) => decoder.take(chunk));
  decoder.finish();
  return parts;
}

function plainRows(rows: readonly StateRow[]): unknown[] {
  return rows.map(({ key, value }) => [key, Buffer.from(value).toString("hex")]);
}

function rowsIn(parts: readonly SnapshotPart[]): unknown[] {
  return parts.flatMap((part) => (part.kind === "rows" ? plainRows(part.rows) : []));
}

async function fileOf(all: readonly StateRow[][]): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  for await (const piece of snapshotFile(chunksOf(all))) pieces.push(piece);
  return Buffer.concat(pieces);
}

async function readBack(file: Uint8Array, pieceBytes: number): Promise<SnapshotPart[]> {
  const pieces: Uint8Array[] = [];
  for (let at = 0; at < file.length; at += pieceBytes) pieces.push(file.subarray(at, at + pieceBytes));
  const parts: SnapshotPart[] = [];
  for await (const part of readSnapshotFile(Readable.from(pieces))) parts.push(part);
  return parts;
}

const SOME = [
  [
    { key: "a", value: Buffer.from("1") },
    { key: "b/1", value: Buffer.alloc(0) },
  ],
  [{ key: "c", value: Buffer.from("three") }],
];

function refusalOf(chunks: readonly Uint8Array[]): string {
  try {
    decoded(chunks);
  } catch (error) {
    if (error instanceof SnapshotDamaged) return error.message;
    throw error;
  }
  return "accepted";
}

t.test("arbitrary rows and their metadata round-trip through a snapshot", async () => {
  await fc.assert(
    fc.asyncProperty(pages, fc.integer({ min: 1, max: 500 }), async (all, pieceBytes) => {
      const wanted = JSON.stringify(plainRows(all.flat()));
      for (const parts of [decoded(chunksOf(all)), await readBack(await fileOf(all), pieceBytes)]) {
        const [first] = parts;
        if (first?.kind !== "header" || JSON.stringify(first.header) !== JSON.stringify(HEADER))
          throw new Error("header");
        const last = parts.at(-1);
        if (last?.kind !== "end" || last.rows !== all.flat().length) throw new Error("end");
        if (JSON.stringify(rowsIn(parts)) !== wanted) throw new Error("rows");
      }
    }),
    { numRuns: 100 },
  );
});

t.test("every bit flip in a snapshot file is detected", async (t) => {
  const file = await fileOf(SOME);
  let noticed = 0;
  for (let bit = 0; bit < file.length * 8; bit++) {
    const damaged = Buffer.from(file);
    const at = bit >> 3;
    damaged.writeUInt8(damaged.readUInt8(at) ^ (1 << (bit & 7)), at);
    try {
      await readBack(damaged, 64);
    } catch (error) {
      if (!(error instanceof SnapshotDamaged)) throw error;
      noticed += 1;
    }
  }
  t.equal(noticed, file.length * 8);
});

t.test("a chunk's checksum detects any changed byte", async () => {
  fc.assert(
    fc.property(pages, fc.nat(), fc.nat(), fc.integer({ min: 1, max: 255 }), (all, which, at, change) => {
      const chunks = chunksOf(all);
      const place = which % chunks.length;
      const chunk = Buffer.from(chunks[place] ?? []);
      const byte = at % chunk.length;
      chunk.writeUInt8(chunk.readUInt8(byte) ^ change, byte);
      chunks[place] = chunk;
      if (refusalOf(chunks) === "accepted") throw new Error(`byte ${byte} of chunk ${place}`);
    }),
    { numRuns: 500 },
  );
});

t.test("a truncated snapshot file, or one with trailing data, is detected", async (t) => {
  const file = await fileOf(SOME);
  for (let length = 0; length < file.length; length++) {
    await t.rejects(readBack(file.subarray(0, length), 50), { name: "SnapshotDamaged" }, `cut off at ${length}`);
  }
  await t.rejects(readBack(Buffer.concat([file, Buffer.from([0])]), 50), {
    message: /contains unexpected data after the end of the snapshot/,
  });
  await t.rejects(readBack(Buffer.concat([file, file]), 50), {
    message: "The file contains a second snapshot after the end of the snapshot",
  });
  const twice = Buffer.concat([file, file.subarray(file.indexOf("\n") + 1)]);
  await t.rejects(readBack(twice, 50), { message: /unexpected data after the end/ });
});

t.test("chunks that are missing, duplicated, reordered or from another snapshot produce a clear error", (t) => {
  const [header, first, second, end] = chunksOf(SOME);
  if (header === undefined || first === undefined || second === undefined || end === undefined) throw new Error();
  t.match(refusalOf([header, second, end]), /Chunk 1 of the snapshot is missing: found chunk 2 instead/);
  t.match(refusalOf([header, first, first, second, end]), /Chunk 2 .* found chunk 1 instead/);
  t.match(refusalOf([header, second, first, end]), /Chunk 1 .* found chunk 2 instead/);
  t.match(refusalOf([first, second, end]), /Chunk 0 .* chunk 1/);
  t.match(refusalOf([header, first, second]), /truncated: it ends after 3 chunks, \d+ bytes/);
  t.match(refusalOf([header, first, second, end, end]), /data after the end/);
  t.match(refusalOf([]), /truncated/);
  const other = chunksOf([[{ key: "a", value: Buffer.from("2") }], SOME[1] ?? []]);
  t.match(refusalOf([header, other[1] ?? header, second, end]), /2 rows in \d+ bytes; expected 3/);
  const sameSize = chunksOf([
    [
      { key: "a", value: Buffer.from("X") },
      { key: "b/1", value: Buffer.alloc(0) },
    ],
    SOME[1] ?? [],
  ]);
  t.match(refusalOf([header, sameSize[1] ?? header, second, end]), /SHA-256 does not match/);
  t.end();
});

/** Builds a chunk with a valid checksum around any content. */
function sealed(number: number, kind: number, body: Uint8Array): Buffer {
  const chunk = Buffer.concat([Buffer.alloc(9), body]);
  chunk.writeUInt32BE(number, 4);
  chunk.writeUInt8(kind, 8);
  chunk.writeUInt32BE(crc32(chunk.subarray(4)), 0);
  return chunk;
}

t.test("a snapshot in a newer format isn't reported as corrupt", async (t) => {
  // `sealed` takes the chunk's number and its kind: 0 is the header, 1 has rows and 2 is the end.
  const json = (fields: unknown) => sealed(0, 0, Buffer.from(JSON.stringify(fields)));
  t.match(refusalOf([json({ format: 3 })]), /has format 3, but this version of Folio reads formats up to 2/);
  t.match(refusalOf([json({ format: "1" })]), /format is missing or not a non-negative integer/);
  t.match(refusalOf([json(null)]), /not a JSON object/);
  t.match(refusalOf([sealed(0, 0, Buffer.from("{"))]), /cannot be read/);
  t.match(
    refusalOf([json({ format: 1, clusterId: "c" })]),
    /configuration is missing or not a string|index is missing/,
  );
  const [header] = chunksOf([]);
  if (header === undefined) throw new Error();
  t.match(refusalOf([header, sealed(1, 7, Buffer.alloc(0))]), /type that this version cannot read/);
  t.match(refusalOf([header, sealed(1, 0, Buffer.alloc(0))]), /has an unexpected type/);
  t.match(refusalOf([header, sealed(1, 2, Buffer.alloc(3))]), /final chunk has an unknown format/);
  t.match(refusalOf([header, sealed(1, 1, Buffer.from([0, 1]))]), /truncated/);
  t.match(refusalOf([header, sealed(1, 1, Buffer.from([0, 1, 0, 0, 0, 9, 0x61]))]), /truncated/);
  // A row begins with the lengths of its key (2 bytes) and its value (4 bytes).
  const row = (key: string) => Buffer.concat([Buffer.from([0, key.length, 0, 0, 0, 0]), Buffer.from(key)]);
  t.match(refusalOf([header, sealed(1, 1, row("!identity"))]), /invalid key/);
  t.match(refusalOf([header, sealed(1, 1, Buffer.concat([row("b"), row("a")]))]), /out of order: a after b/);
  t.match(refusalOf([header, sealed(1, 1, row("b")), sealed(2, 1, row("b"))]), /out of order: b after b/);
  await t.rejects(readBack(Buffer.from("folio snapshot 2\n...."), 50), { message: /has format 2, but this version/ });
  await t.rejects(readBack(Buffer.from("something else entirely"), 50), { message: /not a Folio snapshot/ });
});

t.test("the encoder requires exactly one header first, and rejects any chunk after the end marker", (t) => {
  const encoder = new SnapshotEncoder();
  t.throws(() => encoder.rows([]), InvariantViolation);
  t.throws(() => encoder.end(), InvariantViolation);
  encoder.header(HEADER);
  t.throws(() => encoder.header(HEADER), InvariantViolation);
  encoder.end();
  t.throws(() => encoder.rows([]), InvariantViolation);
  t.throws(() => encoder.end(), InvariantViolation);
  t.end();
});

t.test("a reader that stops early closes the file", async (t) => {
  const path = join(temporaryFolder(t), "backup");
  await writeFile(path, await fileOf([[{ key: "a", value: Buffer.alloc(1_000_000) }]]));
  const stream = createReadStream(path);
  for await (const part of readSnapshotFile(stream)) if (part.kind === "header") break;
  t.equal(stream.destroyed, true);
});
