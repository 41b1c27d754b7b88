import { zipSync } from "fflate";

/** Packs files by name. This is a separate bundle (`scripts/console.mjs`), loaded on demand. */
export function zip(files: Iterable<readonly [name: string, content: Uint8Array]>): Blob {
  return new Blob([zipSync(Object.fromEntries(files), { level: 1 })], { type: "application/zip" });
}
