import { SnapshotDamaged } from "./header.js";
import { SnapshotDecoder, type SnapshotPart } from "./stream.js";

/**
 * A snapshot file is a title line followed by the chunks, each prefixed with its length (4 bytes, big-endian). Nothing
 * may follow the final chunk.
 */
const FORMAT = 1;
/** The start of every snapshot file, in any format. */
export const SNAPSHOT_TITLE = "folio snapshot ";
const TITLE = Buffer.from(`${SNAPSHOT_TITLE}${FORMAT}\n`);
const ANY_TITLE = /^folio snapshot (\d+)\n/;
const LENGTH_BYTES = 4;

/** No valid chunk is longer: the largest row is one entry's journal block. */
const CHUNK_BYTES_MAX = 64 * 1024 * 1024;

/** Turns a snapshot's chunks into the bytes of a file. */
export async function* snapshotFile(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield TITLE;
  for await (const chunk of chunks) {
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32BE(chunk.length);
    yield length;
    yield chunk;
  }
}

/**
 * Yields a file's header, rows and end. If it throws, everything yielded so far must be discarded.
 * @param bytes the file in pieces of any size
 * @throws SnapshotDamaged, or the stream's error
 */
export async function* readSnapshotFile(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<SnapshotPart> {
  const decoder = new SnapshotDecoder();
  const pieces = new Pieces(bytes);
  try {
    checkTitle(await pieces.take(TITLE.length));
    for (let chunk = await nextChunk(pieces); chunk !== undefined; chunk = await nextChunk(pieces)) {
      const part = decoder.take(chunk);
      if (part.kind === "end") await requireNothingMore(pieces);
      yield part;
    }
    decoder.finish();
  } finally {
    await pieces.close();
  }
}

/** Reports trailing bytes as such, rather than as a damaged chunk length. */
async function requireNothingMore(pieces: Pieces): Promise<void> {
  const more = await pieces.take(TITLE.length);
  if (more.length === 0) return;
  const what = ANY_TITLE.test(more.toString("latin1")) ? "a second snapshot" : "unexpected data";
  throw new SnapshotDamaged(`The file contains ${what} after the end of the snapshot`);
}

async function nextChunk(pieces: Pieces): Promise<Uint8Array | undefined> {
  const length = await pieces.take(LENGTH_BYTES);
  if (length.length === 0) return undefined;
  if (length.length < LENGTH_BYTES) throw new SnapshotDamaged("The file is truncated between two chunks");
  const size = length.readUInt32BE();
  if (size > CHUNK_BYTES_MAX) {
    throw new SnapshotDamaged(`A chunk has an invalid length of ${size} bytes`);
  }
  const chunk = await pieces.take(size);
  if (chunk.length < size) throw new SnapshotDamaged("The file is truncated in the middle of a chunk");
  return chunk;
}

function checkTitle(title: Buffer): void {
  if (title.equals(TITLE)) return;
  const format = ANY_TITLE.exec(title.toString("latin1"))?.[1];
  if (format === undefined) throw new SnapshotDamaged("The file is not a Folio snapshot, or its first line is damaged");
  throw new SnapshotDamaged(
    `The file has format ${format}, but this version of Folio reads format ${FORMAT}. Use the version that wrote it`,
  );
}

/** Reads exact byte counts from a stream of arbitrary pieces. */
class Pieces {
  readonly #source: AsyncIterator<Uint8Array>;
  #held: Uint8Array[] = [];
  #heldBytes = 0;

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** Releases the stream, even if it wasn't read to its end. */
  async close(): Promise<void> {
    await this.#source.return?.();
  }

  /** Returns fewer bytes than requested only at the end of the file. */
  async take(count: number): Promise<Buffer> {
    while (this.#heldBytes < count) {
      const next = await this.#source.next();
      if (next.done === true) break;
      this.#held.push(next.value);
      this.#heldBytes += next.value.length;
    }
    const all = this.#held.length === 1 ? this.#held[0] : Buffer.concat(this.#held);
    const bytes = Buffer.from(all?.buffer ?? new ArrayBuffer(0), all?.byteOffset ?? 0, all?.length ?? 0);
    const taken = bytes.subarray(0, count);
    const rest = bytes.subarray(count);
    this.#held = rest.length > 0 ? [rest] : [];
    this.#heldBytes = rest.length;
    return taken;
  }
}
