import { BinaryWriter } from "@bufbuild/protobuf/wire";

/** The first four bytes of a varint hold values below this. */
const LOW_VALUES = 2 ** 28;
const UINT32_VALUES = 2 ** 32;

/**
 * A faster BinaryWriter with identical output. The library converts every 64-bit number to a BigInt, which is half the
 * cost of encoding a row.
 */
export class WireWriter extends BinaryWriter {
  override uint64(value: string | number | bigint): this {
    if (!isSafeInteger(value) || value < 0) return super.uint64(value);
    if (value < UINT32_VALUES) return this.uint32(value);
    const low = value % LOW_VALUES;
    // Each byte has seven bits of the value, and the continuation bit.
    const bytes =
      (low & 0x7f) | ((low & 0x3f80) << 1) | ((low & 0x1fc000) << 2) | ((low & 0xfe00000) << 3) | 0x80808080;
    return this.fixed32(bytes >>> 0).uint32((value - low) / LOW_VALUES);
  }

  override int64(value: string | number | bigint): this {
    return isSafeInteger(value) && value >= 0 ? this.uint64(value) : super.int64(value);
  }

  override sint64(value: string | number | bigint): this {
    if (!isSafeInteger(value) || Math.abs(value) >= LOW_VALUES) return super.sint64(value);
    // ZigZag encoding puts the sign in the lowest bit.
    return this.uint32(value < 0 ? -2 * value - 1 : 2 * value);
  }
}

function isSafeInteger(value: string | number | bigint): value is number {
  return Number.isSafeInteger(value);
}
