import { crc32 } from "node:zlib";

/** CRC-32 of key and value, behind the value: LevelDB verifies no checksum when it reads. */
export const CHECKSUM_BYTES = 4;

/** Key and value up to so many: their checksum is made here, in half the time that a call of zlib takes. */
const SHORT_BYTES = 100;
const POLYNOMIAL = 0xedb88320;
const STEPS = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ POLYNOMIAL : rest >>> 1;
  return rest;
});

/** A copy of the value with room for its seal; the caller keeps what it passed. */
export function unsealedRow(value: Uint8Array): Buffer {
  const row = Buffer.allocUnsafe(value.length + CHECKSUM_BYTES);
  row.set(value);
  return row;
}

/** The value in a row, sealed or not. */
export function valueIn(row: Buffer): Buffer {
  return row.subarray(0, row.length - CHECKSUM_BYTES);
}

/** Writes the seal into the row's last bytes. The key is part of it: a row found under another key is damaged. */
export function seal(key: string, row: Buffer): Buffer {
  row.writeUInt32LE(checksum(key, row), row.length - CHECKSUM_BYTES);
  return row;
}

export function isSealed(key: string, row: Buffer): boolean {
  return row.length >= CHECKSUM_BYTES && row.readUInt32LE(row.length - CHECKSUM_BYTES) === checksum(key, row);
}

function checksum(key: string, row: Buffer): number {
  const end = row.length - CHECKSUM_BYTES;
  if (key.length + end > SHORT_BYTES) return crc32(valueIn(row), crc32(key));
  let rest = -1;
  for (let place = 0; place < key.length; place++) rest = step(rest, key.charCodeAt(place));
  for (let place = 0; place < end; place++) rest = step(rest, row[place] as number);
  return ~rest >>> 0;
}

function step(rest: number, byte: number): number {
  return (STEPS[(rest ^ byte) & 0xff] as number) ^ (rest >>> 8);
}
