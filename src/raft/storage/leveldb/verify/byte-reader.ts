import { crc32c } from "@node-rs/crc32";

/** A LevelDB file is malformed. The message is a clause that follows the file's name. */
export class Malformed extends Error {
  override readonly name = "Malformed";
}

const VARINT_BYTES_MAX = 10;

/** Reads LevelDB's encodings sequentially. */
export class ByteReader {
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytes: Buffer, at = 0) {
    this.#bytes = bytes;
    this.#at = at;
  }

  get at(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** Seven bits a byte, the least significant first. @throws Malformed, also beyond 2^53 − 1 */
  varint(): number {
    let value = 0;
    let scale = 1;
    for (let read = 0; read < VARINT_BYTES_MAX; read++) {
      const byte = this.#bytes[this.#at];
      if (byte === undefined) break;
      this.#at += 1;
      value += (byte & 0x7f) * scale;
      if (!Number.isSafeInteger(value)) break;
      if (byte < 0x80) return value;
      scale *= 128;
    }
    throw new Malformed("has an invalid varint");
  }

  /** @throws Malformed if too few bytes are left */
  skip(length: number): void {
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new Malformed("is truncated");
  }

  /** @throws Malformed if too few bytes are left */
  bytes(length: number): Buffer {
    const start = this.#at;
    this.skip(length);
    return this.#bytes.subarray(start, this.#at);
  }

  /** Reads length-prefixed bytes. @throws Malformed */
  prefixed(): Buffer {
    return this.bytes(this.varint());
  }
}

const MASK_DELTA = 0xa282ead8;

/** A CRC-32C as LevelDB stores it: rotated and offset, because the checksummed data may contain checksums itself. */
export function maskedCrc(bytes: Buffer, start: number, end: number): number {
  const crc = crc32c(bytes.subarray(start, end));
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0;
}

/** The plain CRC-32C behind a stored one. */
export function unmaskedCrc(masked: number): number {
  const rotated = (masked - MASK_DELTA) >>> 0;
  return ((rotated >>> 17) | (rotated << 15)) >>> 0;
}
