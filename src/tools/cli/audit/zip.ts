import { type Entry, ERR_AMBIGUOUS_ARCHIVE, Uint8ArrayReader, ZipReader } from "@zip.js/zip.js/lib/zip-core-custom.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";

/**
 * The limit for the unpacked size, because a zip bomb can claim terabytes. The web console's ZIP files of auditors'
 * files have the same limit, so they all fit.
 */
const BYTES_MAX = 256 * 1024 ** 2;
const FILES_MAX = 10_000;
/** The metadata files that macOS adds to a folder. Some Windows programs separate folders with backslashes. */
const MAC_METADATA = /(^|[/\\])(\._[^/\\]*|\.DS_Store)$/;
/**
 * Rejects an ambiguous ZIP file, from which another program might unpack other contents than those that we verified.
 * File names aren't checked, because nothing is written to disk.
 */
const STRICT = { strictness: "strict", filenameValidation: "tolerant", checkCrc32: true } as const;

type Files = readonly (readonly [string, ArrayBuffer])[];

/**
 * Unpacks a ZIP file in memory.
 * @returns undefined for an xlsx workbook, which is a ZIP file too
 * @throws CommandFailure if it is empty, too large, damaged, encrypted or ambiguous
 */
export async function unpack(path: string, zip: Uint8Array): Promise<Files | undefined> {
  const fail = ({ message, reason }: Error & { readonly reason?: string }): never => {
    throw message === ERR_AMBIGUOUS_ARCHIVE
      ? new CommandFailure(exitCode.conflict, `${path} is inconsistent, so it may hide a file: ${reason}`)
      : new CommandFailure(exitCode.usage, `${path} is a damaged or encrypted ZIP file: ${message}`);
  };
  const entries = await new ZipReader(new Uint8ArrayReader(zip), STRICT).getEntries().catch(fail);
  const listed = entries.filter(isContent);
  if (listed.some(({ filename }) => filename === "[Content_Types].xml")) return undefined;
  if (listed.length === 0) throw new CommandFailure(exitCode.usage, `${path} contains no files`);
  const bytes = listed.reduce((sum, entry) => sum + Math.max(entry.compressedSize, entry.uncompressedSize), 0);
  if (listed.length > FILES_MAX || bytes > BYTES_MAX) {
    throw new CommandFailure(exitCode.usage, `${path} is too large to read at once: unpack it, and verify its files`);
  }
  const files: Files[number][] = [];
  for (const entry of listed) {
    if (entry.directory) return fail(new Error(`${entry.filename} is marked as a folder`));
    files.push([entry.filename, await entry.arrayBuffer({ useWebWorkers: false }).catch(fail)]);
  }
  return files;
}

function isContent({ filename, uncompressedSize }: Entry): boolean {
  return !MAC_METADATA.test(filename) && !(/[/\\]$/.test(filename) && uncompressedSize === 0);
}
