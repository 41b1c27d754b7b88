// Opens what `folio verify` checks: files, pipes and the contents of ZIP files.

import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { getBOMEncoding, legacyHookDecode, TextDecoder } from "@exodus/bytes/encoding-lite.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { asCommandFailure, explainFileError } from "../base/file-errors.js";

/** A file to check. */
export interface Source {
  readonly path: string;
  /** Set for a file from a ZIP file or a pipe, whose path is only a name. */
  readonly content?: Buffer;
  /** Set for an export from a pipe, which can be read only once. */
  readonly stream?: Readable;
}

const BYTE_ORDER_MARK_BYTES_MAX = 3;
const START_BYTES = 400;
const HEAD_BYTES = 1024 * 1024;
const PIPED_BYTES_MAX = 256 * 1024 * 1024;
/** One line ends with an object, and the next one starts with another. That never happens within one JSON value. */
const NDJSON = /\}[\r\n]+\{/;

/** A long export is checked as it arrives. Anything else in a pipe is kept in memory, because it is read several times. */
export async function toSource(path: string): Promise<Source> {
  try {
    if (path !== "-" && (await stat(path)).isFile()) return { path };
    const input = path === "-" ? process.stdin : createReadStream(path);
    const chunks: Buffer[] = [];
    let length = 0;
    const rest = input[Symbol.asyncIterator]();
    const hasMoreThan = async (limit: number) => {
      while (length <= limit) {
        const { done, value } = await rest.next();
        if (done) return false;
        chunks.push(Buffer.from(value));
        length += value.length;
      }
      return true;
    };
    if ((await hasMoreThan(HEAD_BYTES)) && isExport(Buffer.concat(chunks)))
      return { path, stream: Readable.from(joined(chunks, rest)) };
    if (!(await hasMoreThan(PIPED_BYTES_MAX))) return { path, content: Buffer.concat(chunks) };
    input.destroy();
  } catch (error) {
    throw asCommandFailure(explainFileError(path, error));
  }
  throw new CommandFailure(
    exitCode.usage,
    `${path}: only an export can be piped if it is larger than 256 MB. Pass the file's name instead`,
  );
}

/** A backup or a ZIP file may contain such lines too, but also has zero bytes. */
function isExport(head: Buffer): boolean {
  const text = legacyHookDecode(head);
  return !text.includes("\0") && NDJSON.test(text);
}

async function* joined(head: readonly Buffer[], rest: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield* head;
  yield* rest;
}

/** The first bytes of a ZIP file, and of an empty one. */
const ZIP_STARTS = ["PK\x03\x04", "PK\x05\x06"];

/** The files in a ZIP file; undefined for any other file. */
export async function readZip(source: Source): Promise<readonly Source[] | undefined> {
  const { path, content } = source;
  if (!ZIP_STARTS.includes((await readStart(source)).slice(0, 4))) return undefined;
  const zip =
    content ??
    (await readFile(path).catch((error: unknown) => {
      throw asCommandFailure(explainFileError(path, error));
    }));
  const { unpack } = await import("./zip.js");
  return (await unpack(path, zip))?.map(([name, bytes]) => ({ path: `${path}/${name}`, content: Buffer.from(bytes) }));
}

/** `failure` says why a file can't be read. */
export type Listed = Source & { readonly failure?: unknown };

/** Unpacks one ZIP file at a time. */
export async function* listSources(paths: readonly string[]): AsyncGenerator<Listed> {
  for (const path of new Set(paths)) {
    const unpacked = toSource(path).then(async (source) => (await readZip(source)) ?? [source]);
    yield* await unpacked.catch((failure) => [{ path, failure }]);
  }
}

export function openSource({ path, content, stream }: Source): Readable {
  if (content !== undefined) return Readable.from(content);
  return stream ?? createReadStream(path);
}

/** Opens a file that is text, as opposed to a backup. */
export function openText(source: Source): Readable {
  return Readable.from(asUtf8(openSource(source)));
}

/**
 * Converts text to UTF-8 without a byte order mark. Notepad adds that mark, and `>` in Windows PowerShell writes UTF-16.
 * Neither changes the records.
 */
export async function* asUtf8(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of withLongStart(input)) {
    decoder ??= new TextDecoder(getBOMEncoding(chunk) ?? "utf-8");
    yield Buffer.from(decoder.decode(chunk, { stream: true }));
  }
  if (decoder !== undefined) yield Buffer.from(decoder.decode());
}

/** Joins the first chunks, because a pipe may deliver only part of a byte order mark. */
async function* withLongStart(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let start: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of input) {
    const bytes: Buffer = start?.length ? Buffer.concat([start, chunk]) : chunk;
    start = start !== undefined && bytes.length < BYTE_ORDER_MARK_BYTES_MAX ? bytes : undefined;
    if (start === undefined) yield bytes;
  }
  if (start !== undefined) yield start;
}

/** The first characters of a file, which show its kind. */
export async function readStart({ path, content, stream }: Source): Promise<string> {
  if (content !== undefined) return legacyHookDecode(content.subarray(0, START_BYTES));
  if (stream !== undefined) return "";
  try {
    return legacyHookDecode(await buffer(createReadStream(path, { end: START_BYTES - 1 })));
  } catch (error) {
    throw asCommandFailure(explainFileError(path, error));
  }
}
