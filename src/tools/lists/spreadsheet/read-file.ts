import { createReadStream } from "node:fs";
import { ListError } from "./errors.js";
import { SPLIT_ADVICE } from "./rows.js";

export const LIST_BYTES_MAX = 256 * 1024 * 1024;

/**
 * @param path "-" for the standard input
 * @throws ListError if it cannot be read, or is too large
 */
export async function readListFile(path: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of path === "-" ? process.stdin : createReadStream(path)) {
      chunks.push(chunk as Buffer);
      length += (chunk as Buffer).length;
      // The path may be an endless stream, such as /dev/zero.
      if (length > LIST_BYTES_MAX) break;
    }
  } catch (error) {
    throw new ListError(describeError(error as NodeJS.ErrnoException));
  }
  if (length > LIST_BYTES_MAX) throw new ListError(`the file is larger than 256 MB: ${SPLIT_ADVICE}`);
  return Buffer.concat(chunks);
}

export function describeError({ code, message }: NodeJS.ErrnoException): string {
  if (code === "ENOENT") return "file not found";
  if (code === "EISDIR") return "expected a file, but found a folder";
  return `cannot read the file: ${message}`;
}
