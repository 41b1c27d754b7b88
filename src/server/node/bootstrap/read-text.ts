import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import type { Readable } from "node:stream";
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

export const FILE_BYTES_MAX = 1_048_576;
export const SEQUENCES_MAX = 1000;

/** An unusable sequences file. The message doesn't name the file: the caller adds that. */
export class SequencesFileError extends Error {
  override readonly name = "SequencesFileError";

  /** @param line counted from 1; undefined if the error is about the whole file */
  constructor(what: string, line?: number) {
    super(line === undefined ? what : `line ${line}: ${what}`);
  }
}

/**
 * Reads a text file that people edit, without its byte-order mark.
 * @throws SequencesFileError if it is unreadable, too large, or not text
 */
export async function readTextFile(source: string | Readable): Promise<string> {
  const bytes = await readBytes(source);
  // YAML also ends a line at a lone carriage return, but the library doesn't.
  const text = legacyHookDecode(bytes).replace(/\r\n?/g, "\n");
  const broken = text.indexOf("\ufffd");
  if (broken >= 0 && !isUtf8(bytes)) {
    const line = text.slice(0, broken).split("\n").length;
    throw new SequencesFileError("it is not valid UTF-8: save it with UTF-8 encoding", line);
  }
  if (text.includes("\0")) throw new SequencesFileError("it is not UTF-8 text: it contains null bytes");
  return text;
}

/** Stops at the size limit, since the source may be endless. */
async function readBytes(source: string | Readable): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of typeof source === "string" ? createReadStream(source) : source) {
      chunks.push(chunk as Buffer);
      length += (chunk as Buffer).length;
      if (length > FILE_BYTES_MAX) break;
    }
  } catch (error) {
    throw new SequencesFileError(describeReadError(error as NodeJS.ErrnoException));
  }
  if (length > FILE_BYTES_MAX) throw new SequencesFileError(`it must not be larger than ${FILE_BYTES_MAX} bytes`);
  return Buffer.concat(chunks);
}

function describeReadError({ code, message }: NodeJS.ErrnoException): string {
  if (code === "ENOENT") return "there is no such file";
  if (code === "EISDIR") return "it is a folder, not a file";
  return `it cannot be read: ${message}`;
}
