import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Script } from "node:vm";
import { crc32c } from "@node-rs/crc32";
import { nodeBuild } from "./node-build.js";

const build = nodeBuild();
const CHECKSUM_BYTES = 4;
const WRITABLE_BY_OTHERS = 0o022;

export interface CachedScript<Exports> {
  readonly exports: Exports;
  /** Caches the code compiled so far, unless it came from the cache. V8's flags must be the same as at the start. */
  readonly saveCode: () => void;
}

/**
 * Runs a script from scripts/bundle.mjs with the code that V8 compiled for it in an earlier process. Node's own compile
 * cache lacks the functions that are compiled on their first call, which is most of the work. If the cache can't be
 * read or written, the start is only slower.
 */
export function runCached<Exports>(url: URL, importMeta: ImportMeta): CachedScript<Exports> {
  const filename = fileURLToPath(url);
  const source = fs.readFileSync(filename);
  const path = join(dirname(filename), "code-cache", `${process.version}-${process.arch}`);
  // V8 checks its own version and flags, but not the cached bytes, and only the length of the source. It also accepts
  // the code of another build with the same version, and then crashes.
  const inputChecksum = crc32c(source, build && crc32c(build));
  const checksumOf = (code: Buffer) => crc32c(code, inputChecksum);
  const cachedData = build && readCache(path, checksumOf);
  const script = new Script(source.toString("latin1"), { filename, ...(cachedData && { cachedData }) });
  const module = { exports: {} };
  script.runInThisContext()(module, createRequire(url), importMeta);
  const isCached = script.cachedDataRejected === false;
  return {
    exports: module.exports as Exports,
    saveCode: () => {
      if (!isCached && build !== undefined) writeCache(path, script, checksumOf);
    },
  };
}

/** Whether only this user and root can change the file or folder. Windows reports no owners, so it has no cache. */
function isTrusted({ uid, mode }: fs.Stats): boolean {
  const user = process.geteuid?.();
  return user !== undefined && (uid === user || uid === 0) && (mode & WRITABLE_BY_OTHERS) === 0;
}

function readCache(path: string, checksumOf: (code: Buffer) => number): Buffer | undefined {
  let file: number | undefined;
  try {
    if (!isTrusted(fs.lstatSync(dirname(path)))) return undefined;
    file = fs.openSync(path, "r");
    // Check the open file too, because the folder may have been replaced since.
    if (!isTrusted(fs.fstatSync(file))) return undefined;
    const content = fs.readFileSync(file);
    const code = content.subarray(0, -CHECKSUM_BYTES);
    return code.length > 0 && content.readUInt32LE(code.length) === checksumOf(code) ? code : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) fs.closeSync(file);
  }
}

function writeCache(path: string, script: Script, checksumOf: (code: Buffer) => number): void {
  const folder = dirname(path);
  // Several nodes may start at once, so each writes its own file and renames it.
  const partial = `${path}.${randomUUID()}.partial`;
  try {
    // A node's umask is private, but root's cache must be readable by the user who runs the image.
    if (!fs.existsSync(folder)) {
      fs.mkdirSync(folder, 0o700);
      fs.chmodSync(folder, 0o755);
    }
    if (!isTrusted(fs.lstatSync(folder))) return;
    // In a read-only folder, fail before spending time on the code.
    fs.accessSync(folder, fs.constants.W_OK);
    const code = script.createCachedData();
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32LE(checksumOf(code));
    fs.writeFileSync(partial, Buffer.concat([code, checksum]), { flag: "wx", mode: 0o600 });
    fs.chmodSync(partial, 0o644);
    fs.renameSync(partial, path);
  } catch {
    fs.rm(partial, () => undefined);
  }
}
