import { ByteReader, Malformed } from "./byte-reader.js";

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
