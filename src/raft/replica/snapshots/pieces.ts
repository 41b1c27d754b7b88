import { SnapshotDamaged } from "../../storage/snapshot/header.js";

/**
 * A snapshot's chunk can hold a row of a mebibyte or more, and a receiver only sees progress when a message is complete.
 * Behind a slow link or a shared rate limit it would give up on a healthy transfer, so peers get large chunks in pieces.
 *
 * A piece starts with eight zero bytes and a kind that no chunk has. It needs no checksum: the joined chunk has one.
 */

const PIECE_BYTES = 65_536;
/** The transport's limit for a message, and so for a chunk. */
const CHUNK_BYTES_MAX = 16_777_216;
const MORE = Buffer.of(0, 0, 0, 0, 0, 0, 0, 0, 0xfe);
const LAST = Buffer.of(0, 0, 0, 0, 0, 0, 0, 0, 0xff);

/** A small chunk is returned as it is. */
export function splitChunk(chunk: Uint8Array): Uint8Array[] {
  if (chunk.length <= PIECE_BYTES) return [chunk];
  const pieces: Uint8Array[] = [];
  for (let start = 0; start < chunk.length; start += PIECE_BYTES) {
    const end = start + PIECE_BYTES;
    pieces.push(Buffer.concat([end < chunk.length ? MORE : LAST, chunk.subarray(start, end)]));
  }
  return pieces;
}

export class ChunkJoiner {
  #pieces: Uint8Array[] = [];
  #bytes = 0;

  /**
   * @returns the chunk that this message is or completes; undefined while pieces are missing
   * @throws SnapshotDamaged
   */
  take(message: Uint8Array): Uint8Array | undefined {
    const prefix = message.subarray(0, MORE.length);
    const isLast = LAST.equals(prefix);
    if (!isLast && !MORE.equals(prefix)) {
      if (this.#pieces.length > 0) throw new SnapshotDamaged("A chunk of the snapshot is missing its last piece");
      return message;
    }
    this.#bytes += message.length;
    if (this.#bytes > CHUNK_BYTES_MAX) throw new SnapshotDamaged("A chunk of the snapshot is too large");
    this.#pieces.push(message.subarray(MORE.length));
    if (!isLast) return undefined;
    this.#bytes = 0;
    return Buffer.concat(this.#pieces.splice(0));
  }
}
