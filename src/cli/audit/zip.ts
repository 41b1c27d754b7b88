import { type UnzipFileInfo, unzipSync } from "fflate";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";

/** The console saves at most this much. A zip bomb can claim terabytes. */
const BYTES_MAX = 256 * 1024 ** 2;
const FILES_MAX = 10_000;
/** Folders, and what macOS adds when it packs one. */
const NOT_CONTENT = /\/$|^__MACOSX\/(.*\/)?\._[^/]*$|(^|\/)\.DS_Store$/;

/**
 * Unpacks a ZIP file in memory.
 * @returns undefined for a workbook, which is a ZIP file too
 * @throws CommandFailure unless it has files, and all can be checked
 */
export function unpack(path: string, zip: Uint8Array): readonly (readonly [string, Uint8Array])[] | undefined {
  const unzip = (filter: (file: UnzipFileInfo) => boolean) => {
    try {
      return Object.entries(unzipSync(zip, { filter }));
    } catch (error) {
      throw new CommandFailure(
        exitCode.usage,
        `${path} is a damaged or encrypted ZIP file: ${(error as Error).message}`,
      );
    }
  };
  const listed: UnzipFileInfo[] = [];
  unzip((file) => {
    if (!NOT_CONTENT.test(file.name) && listed.length <= FILES_MAX) listed.push(file);
    return false;
  });
  if (listed.some(({ name }) => name === "[Content_Types].xml")) return undefined;
  if (listed.length === 0) throw new CommandFailure(exitCode.usage, `${path} contains no files`);
  const bytes = listed.reduce((sum, { size, originalSize }) => sum + Math.max(size, originalSize), 0);
  if (listed.length > FILES_MAX || bytes > BYTES_MAX) {
    throw new CommandFailure(exitCode.usage, `${path} is too large to read at once: unpack it, and verify its files`);
  }
  const files = unzip(({ name }) => !NOT_CONTENT.test(name));
  if (files.length === listed.length) return files;
  // Another program might unpack the one that wasn't checked.
  throw new CommandFailure(exitCode.conflict, `${path} contains several files with the same name`);
}
