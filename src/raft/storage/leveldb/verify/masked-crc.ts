import { crc32c } from "@node-rs/crc32";

const MASK_DELTA = 0xa282ead8;

/** As LevelDB stores checksums: rotated and shifted, because what is sealed may hold checksums itself. */
export function maskedCrc(bytes: Buffer, start: number, end: number): number {
  const crc = crc32c(bytes.subarray(start, end));
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0;
}
