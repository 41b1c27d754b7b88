import { ByteReader, Malformed, maskedCrc } from "./byte-reader.js";

/** LevelDB writes blocks of some KiB; an index block of a large table is far below this. */
const LENGTH_MAX = 64 * 1024 * 1024;

/**
 * Decompresses Snappy's raw format: the output's length, then literals and back-references (google/snappy,
 * format_description.txt). An index has ten thousand of these, and all are read at startup, so none allocates an
 * object.
 * @throws Malformed
 */
export function decompressSnappy(bytes: Buffer): Buffer {
  const reader = new ByteReader(bytes);
  const textBytes = reader.varint();
  if (textBytes > LENGTH_MAX) throw new Malformed(`holds a block of ${textBytes} bytes, which was never written`);
  const text = Buffer.allocUnsafe(textBytes);
  let from = reader.at;
  let to = 0;
  while (from < bytes.length) {
    const tag = bytes[from] as number;
    const operandBytes = operandBytesOf(tag);
    const operand = littleEndian(bytes, from + 1, operandBytes);
    from += 1 + operandBytes;
    if ((tag & 3) === 0) {
      const length = (operandBytes === 0 ? tag >> 2 : operand) + 1;
      to = copied(bytes, from, text, to, length);
      from += length;
    } else {
      to = copied(text, to - offsetOf(tag, operand, to), text, to, copyLengthOf(tag));
    }
  }
  if (to !== textBytes) throw new Malformed("holds a compressed block that ends early");
  return text;
}

/** How many bytes after the tag hold a literal's length or a copy's offset. */
function operandBytesOf(tag: number): number {
  const kind = tag & 3;
  if (kind === 0) return Math.max(0, (tag >> 2) - 59);
  return kind === 3 ? 4 : kind;
}

/** How far back a copy begins; a short one has three bits of that in its tag. */
function offsetOf(tag: number, operand: number, written: number): number {
  const offset = (tag & 3) === 1 ? ((tag >> 5) << 8) | operand : operand;
  if (offset >= 1 && offset <= written) return offset;
  throw new Malformed("holds a compressed block that copies from before its start");
}

function copyLengthOf(tag: number): number {
  return (tag & 3) === 1 ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
}

function littleEndian(bytes: Buffer, at: number, length: number): number {
  if (at + length > bytes.length) throw cutShort();
  let value = 0;
  for (let place = length - 1; place >= 0; place--) value = value * 256 + (bytes[at + place] as number);
  return value;
}

/** Copies byte by byte, because a copy may overlap its own output. @returns the next output position */
function copied(source: Buffer, from: number, text: Buffer, to: number, length: number): number {
  if (from + length > source.length) throw cutShort();
  if (to + length > text.length) throw new Malformed("holds a compressed block that is longer than it says");
  for (let place = 0; place < length; place++) text[to + place] = source[from + place] as number;
  return to + length;
}

function cutShort(): Malformed {
  return new Malformed("holds a compressed block that is cut short");
}

/**
 * A LevelDB table (leveldb/doc/table_format.md) has data blocks, filter blocks, a metaindex that lists the filters, an
 * index that lists the data blocks, and a footer that locates both. Each block is followed by its compression type and
 * a masked CRC-32C, which LevelDB never checks under `level`.
 */
const FOOTER_BYTES = 48;
const MAGIC_AT = 40;
const MAGIC = Buffer.from("57fb808b247547db", "hex");
const TRAILER_BYTES = 5;
const COMPRESSION = { none: 0, snappy: 1 } as const;
/** The bytes checked between two pauses. */
const SLICE_BYTES = 512 * 1024;

interface BlockPlace {
  readonly offset: number;
  readonly size: number;
}

/**
 * Checks every byte of a table; yields now and then, so that a caller can do other things.
 * @throws Malformed
 */
export function* checkTable(table: Buffer): Generator<void> {
  if (table.length < FOOTER_BYTES) throw new Malformed("is cut short: it has no footer");
  const { metaindex, index } = footerOf(table.subarray(table.length - FOOTER_BYTES));
  const dataBlocks = placesIn(blockAt(table, index));
  const filterBlocks = placesIn(blockAt(table, metaindex));
  assertContiguous([...dataBlocks, ...filterBlocks, metaindex, index], table.length - FOOTER_BYTES);
  let unpaused = 0;
  for (const place of [...dataBlocks, ...filterBlocks]) {
    checkSum(table, place);
    unpaused += place.size;
    if (unpaused < SLICE_BYTES) continue;
    unpaused = 0;
    yield;
  }
}

function footerOf(footer: Buffer): { readonly metaindex: BlockPlace; readonly index: BlockPlace } {
  if (!footer.subarray(MAGIC_AT).equals(MAGIC)) throw new Malformed("does not end as a table does");
  const reader = new ByteReader(footer.subarray(0, MAGIC_AT));
  const metaindex = placeOf(reader);
  const index = placeOf(reader);
  const padding = footer.subarray(reader.at, MAGIC_AT);
  if (padding.some((byte) => byte !== 0)) throw new Malformed("has a damaged footer");
  return { metaindex, index };
}

function placeOf(reader: ByteReader): BlockPlace {
  return { offset: reader.varint(), size: reader.varint() };
}

/** Verifies a block and returns its content. */
function blockAt(table: Buffer, place: BlockPlace): Buffer {
  checkSum(table, place);
  const end = place.offset + place.size;
  const content = table.subarray(place.offset, end);
  return table.readUInt8(end) === COMPRESSION.snappy ? decompressSnappy(content) : content;
}

function checkSum(table: Buffer, { offset, size }: BlockPlace): void {
  const end = offset + size;
  if (end + TRAILER_BYTES > table.length - FOOTER_BYTES) {
    throw new Malformed(`names a block at ${offset} that lies beyond its end`);
  }
  if (maskedCrc(table, offset, end + 1) !== table.readUInt32LE(end + 1)) {
    throw new Malformed(`has a block at ${offset} that fails its checksum`);
  }
  const compression = table.readUInt8(end);
  if (compression !== COMPRESSION.none && compression !== COMPRESSION.snappy) {
    throw new Malformed(`has a block at ${offset} of an unknown compression`);
  }
}

/** The block locations that an index block lists. Its prefix-compressed keys are skipped. */
function placesIn(block: Buffer): BlockPlace[] {
  if (block.length < 4) throw new Malformed("has an index that is cut short");
  const restartBytes = (block.readUInt32LE(block.length - 4) + 1) * 4;
  if (restartBytes > block.length) throw new Malformed("has an index that is cut short");
  const reader = new ByteReader(block.subarray(0, block.length - restartBytes));
  const places: BlockPlace[] = [];
  while (!reader.isAtEnd) {
    reader.varint();
    const keyBytes = reader.varint();
    const valueBytes = reader.varint();
    reader.skip(keyBytes);
    const end = reader.at + valueBytes;
    places.push(placeOf(reader));
    if (reader.at !== end) throw new Malformed("has an index with a row that is no place of a block");
  }
  return places;
}

/** Asserts that the blocks fill the file, so that a checksum covers every byte. */
function assertContiguous(places: readonly BlockPlace[], end: number): void {
  let next = 0;
  for (const { offset, size } of [...places].sort((a, b) => a.offset - b.offset)) {
    if (offset !== next) throw new Malformed(`has no block at ${next}, or two`);
    next = offset + size + TRAILER_BYTES;
  }
  if (next !== end) throw new Malformed(`has no block at ${next}`);
}
