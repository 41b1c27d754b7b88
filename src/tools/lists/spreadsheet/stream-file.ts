// Reads a list that may be too large for the memory. Only CSV can be: the other formats keep their limits.

import { createReadStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { getBOMEncoding } from "@exodus/bytes/encoding-browser.js";
import { parse } from "csv-parse";
import { csvDialect, toListError, visitRecord } from "./csv.js";
import { decodeText } from "./encoding.js";
import { ListError } from "./errors.js";
import { type FileOptions, openSheets, parseSeparator } from "./open-sheets.js";
import { describeError, LIST_BYTES_MAX } from "./read-file.js";
import type { Sheet, VisitRow } from "./rows.js";

/** A file of one block is read exactly as `folio import` reads it. It has fewer rows than that allows. */
const BLOCK_BYTES = 4 * 1024 * 1024;
const ZIP_START = "PK\u0003\u0004";
const LINE_ENDS = [0x0a, 0x0d];

export type SheetInfo = Pick<Sheet, "name" | "columnNames" | "isCsv">;

/**
 * Visits the rows of each sheet once.
 * @param path "-" for the standard input
 * @param open is called at the start of each sheet
 * @returns the encoding, if it had to be assumed
 * @throws ListError
 */
export async function streamRows(
  path: string,
  options: FileOptions,
  open: (sheet: SheetInfo) => VisitRow,
  blockBytes = BLOCK_BYTES,
): Promise<string | undefined> {
  const blocks = readBlocks(path, blockBytes);
  const first = (await blocks.next()).value ?? Buffer.alloc(0);
  const encoding = options.encoding ?? getBOMEncoding(first) ?? undefined;
  const assumed = new Set<string>();
  if (first.length < blockBytes || !(await isCsv(first, options, encoding))) {
    const { sheets, assumedEncoding } = await openSheets(await readRest(first, blocks), options);
    for (const sheet of sheets) sheet.each(open(sheet));
    return assumedEncoding;
  }
  const texts = decodeBlocks(prepend(first, blocks), encoding, assumed);
  const start = (await texts.next()).value ?? Buffer.alloc(0);
  const visit = open({ name: "", isCsv: true });
  const parser = parse({
    ...csvDialect(start, options.separator && parseSeparator(options.separator)),
    on_record: (record: readonly string[], { lines }) => visitRecord(record, lines, visit),
  });
  await pipeline(prepend(start, texts), parser.resume()).catch((error) => Promise.reject(toListError(error)));
  return [...assumed][0];
}

/** Every block but the last has at least `blockBytes`. */
async function* readBlocks(path: string, blockBytes: number): AsyncGenerator<Buffer, undefined> {
  let chunks: Buffer[] = [];
  let length = 0;
  const highWaterMark = Math.min(blockBytes, 1024 * 1024);
  try {
    for await (const chunk of path === "-" ? process.stdin : createReadStream(path, { highWaterMark })) {
      chunks.push(chunk as Buffer);
      length += (chunk as Buffer).length;
      if (length < blockBytes) continue;
      yield Buffer.concat(chunks);
      [chunks, length] = [[], 0];
    }
  } catch (error) {
    throw new ListError(describeError(error as NodeJS.ErrnoException));
  }
  if (length > 0) yield Buffer.concat(chunks);
}

async function* prepend(first: Buffer, others: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield first;
  yield* others;
}

async function readRest(first: Buffer, others: AsyncIterable<Buffer>): Promise<Buffer> {
  const blocks = [first];
  let { length } = first;
  for await (const block of others) {
    blocks.push(block);
    length += block.length;
    if (length > LIST_BYTES_MAX)
      throw new ListError("only CSV files may be larger than 256 MB: export the list as CSV");
  }
  return Buffer.concat(blocks);
}

async function isCsv(start: Buffer, options: FileOptions, encoding: string | undefined): Promise<boolean> {
  if (start.toString("latin1", 0, ZIP_START.length) === ZIP_START) return false;
  try {
    const { value: text = Buffer.alloc(0) } = await decodeBlocks([start], encoding, new Set()).next();
    return (await openSheets(text, { separator: options.separator })).sheets[0]?.isCsv === true;
  } catch (error) {
    // The start of a JSON file isn't valid by itself. If the file really can't be read, its reader says why.
    if (error instanceof ListError) return false;
    throw error;
  }
}

/**
 * Converts blocks to UTF-8. Each is cut after its last line, so that no character is split.
 * @param assumed gets the encodings that had to be assumed
 */
async function* decodeBlocks(
  blocks: AsyncIterable<Buffer> | Iterable<Buffer>,
  encoding: string | undefined,
  assumed: Set<string>,
): AsyncGenerator<Buffer, undefined> {
  const isWide = /^utf-?16/i.test(encoding ?? "");
  const lineEnds = LINE_ENDS.map((byte) =>
    Buffer.from(!isWide ? [byte] : /be$/i.test(encoding ?? "") ? [0, byte] : [byte, 0]),
  );
  const decode = (bytes: Buffer) => {
    try {
      const text = decodeText(bytes, encoding);
      if (text.isAssumed) assumed.add(text.encoding);
      return text.bytes;
    } catch (error) {
      // The error's line would count from the start of the block.
      if (!(error instanceof ListError) || error.line === undefined) throw error;
      throw new ListError("the file has invalid UTF-8: export it again, or pass --encoding");
    }
  };
  let rest: Buffer = Buffer.alloc(0);
  for await (const block of blocks) {
    const bytes = Buffer.concat([rest, block]);
    const end = Math.max(...lineEnds.map((mark) => endOfLast(bytes, mark)));
    rest = bytes.subarray(end);
    if (rest.length > BLOCK_BYTES) throw new ListError("the file has a line of more than 4 MB: expected CSV");
    if (end > 0) yield decode(bytes.subarray(0, end));
  }
  yield decode(rest);
}

/** The offset after the last character that is `mark`; 0 if there is none. */
function endOfLast(bytes: Buffer, mark: Buffer): number {
  let at = bytes.lastIndexOf(mark);
  // In UTF-16, the same two bytes can also be the halves of two other characters.
  while (at > 0 && at % mark.length !== 0) at = bytes.lastIndexOf(mark, at - 1);
  return at === -1 ? 0 : at + mark.length;
}
