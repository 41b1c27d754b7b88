import { ByteReader, Malformed } from "./byte-reader.js";

/** LevelDB writes blocks of some KiB; an index block of a large table is far below this. */
const LENGTH_MAX = 64 * 1024 * 1024;

/**
 * Snappy's raw format, as LevelDB compresses blocks: the length of the text, then literals and
 * copies of what came before (google/snappy, format_description.txt). An index has ten thousand of them, and all
 * are read at a start: no object is made for any.
 * @throws Malformed
 */
export function snappyUncompressed(bytes: Buffer): Buffer {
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

/** How many bytes behind the tag say how long a literal is, or how far back a copy begins. */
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

/** Byte by byte: a copy may overlap with what it writes, and repeats it then. @returns where the text goes on */
function copied(source: Buffer, from: number, text: Buffer, to: number, length: number): number {
  if (from + length > source.length) throw cutShort();
  if (to + length > text.length) throw new Malformed("holds a compressed block that is longer than it says");
  for (let place = 0; place < length; place++) text[to + place] = source[from + place] as number;
  return to + length;
}

function cutShort(): Malformed {
  return new Malformed("holds a compressed block that is cut short");
}
