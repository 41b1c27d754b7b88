import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { deserialize, serialize } from "node:v8";
import { Script } from "node:vm";
import { crc32c } from "@node-rs/crc32";
import { nodeBuild } from "./node-build.js";

const build = nodeBuild();
const CHECKSUM_BYTES = 4;
const WRITABLE_BY_OTHERS = 0o022;

interface Source {
  readonly filename: string;
  readonly source: string;
}

export interface CachedModule<Exports> {
  readonly exports: Exports;
  /** Caches the code compiled so far, unless it came from the cache. V8's flags must be the same as at the start. */
  readonly saveCode: () => void;
}

/**
 * Loads a CommonJS file from scripts/bundle.mjs, and those that it requires from its folder, with the code that V8
 * compiled for them in an earlier process. Node's own compile cache lacks the functions that are compiled on their first
 * call, which is most of the work. If the cache can't be read or written, the start is only slower.
 */
export function runCached<Exports>(url: URL): CachedModule<Exports> {
  const entry = fileURLToPath(url);
  // With --enable-source-maps, Node only translates the stack traces of files that it has loaded itself.
  if (process.sourceMapsEnabled) return { exports: createRequire(url)(entry) as Exports, saveCode: () => undefined };
  const path = join(dirname(entry), "code-cache", `${process.version}-${process.arch}`);
  const sources = readSources(dirname(entry));
  // We need our own checksum. V8 only verifies its version, its flags and the source's length, not the cached bytes or
  // the source's content. It also accepts code from another build of the same version, and then crashes.
  const inputChecksum = sources.reduce((sum, { source }) => crc32c(source, sum), build ? crc32c(build) : 0);
  const checksumOf = (code: Buffer) => crc32c(code, inputChecksum);
  const scripts = compile(sources, build && readCache(path, checksumOf));
  const isCached = [...scripts.values()].every((script) => script.cachedDataRejected === false);
  return {
    exports: requireFrom(scripts, url)(`./${basename(entry)}`) as Exports,
    saveCode: () => {
      if (!isCached && build !== undefined) writeCache(path, [...scripts.values()], checksumOf);
    },
  };
}

/** Reads all files at once, because an upgrade may replace them before a running node needs one. */
function readSources(folder: string): readonly Source[] {
  // Other programs leave hidden files, such as `._node.cjs`, in which macOS keeps a file's attributes.
  const names = fs.readdirSync(folder).filter((name) => name.endsWith(".cjs") && !name.startsWith("."));
  return names.sort().map((name) => {
    const filename = join(folder, name);
    // The function starts on the file's first line, so that stack traces have the right line numbers.
    return { filename, source: `(function (module, require, __filename) {${fs.readFileSync(filename, "utf8")}\n})` };
  });
}

/** @returns the scripts, by the names that they require each other with */
function compile(sources: readonly Source[], cached?: readonly Buffer[]): ReadonlyMap<string, Script> {
  return new Map(
    sources.map(({ filename, source }, index) => [
      `./${basename(filename)}`,
      new Script(source, { filename, cachedData: cached?.[index] }),
    ]),
  );
}

/** A `require` that runs each of the scripts once, and leaves other modules to Node. */
function requireFrom(scripts: ReadonlyMap<string, Script>, url: URL): (name: string) => unknown {
  const requireOther = createRequire(url);
  const loaded = new Map<string, unknown>();
  const load = (name: string): unknown => {
    const script = scripts.get(name);
    if (script === undefined) return requireOther(name);
    if (!loaded.has(name)) {
      const module = { exports: {} };
      script.runInThisContext()(module, load, fileURLToPath(new URL(name, url)));
      loaded.set(name, module.exports);
    }
    return loaded.get(name);
  };
  return Object.assign(load, requireOther);
}

/** Whether only this user and root can change the file or folder. Windows reports no owners, so it has no cache. */
function isTrusted({ uid, mode }: fs.Stats): boolean {
  const user = process.geteuid?.();
  return user !== undefined && (uid === user || uid === 0) && (mode & WRITABLE_BY_OTHERS) === 0;
}

function readCache(path: string, checksumOf: (code: Buffer) => number): readonly Buffer[] | undefined {
  let file: number | undefined;
  try {
    if (!isTrusted(fs.lstatSync(dirname(path)))) return undefined;
    file = fs.openSync(path, "r");
    // Check the open file too, because the folder may have been replaced since.
    if (!isTrusted(fs.fstatSync(file))) return undefined;
    const content = fs.readFileSync(file);
    const code = content.subarray(0, -CHECKSUM_BYTES);
    return code.length > 0 && content.readUInt32LE(code.length) === checksumOf(code) ? deserialize(code) : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) fs.closeSync(file);
  }
}

function writeCache(path: string, scripts: readonly Script[], checksumOf: (code: Buffer) => number): void {
  const folder = dirname(path);
  // Several nodes may start at once, so each writes its own file and renames it.
  const partial = `${path}.${randomUUID()}.partial`;
  try {
    // Set the mode explicitly. A node's umask hides files from other users, but in the Docker image, root writes the
    // cache and another user reads it.
    if (!fs.existsSync(folder)) {
      fs.mkdirSync(folder, 0o700);
      fs.chmodSync(folder, 0o755);
    }
    if (!isTrusted(fs.lstatSync(folder))) return;
    // In a read-only folder, fail before spending time on the code.
    fs.accessSync(folder, fs.constants.W_OK);
    const code = serialize(scripts.map((script) => script.createCachedData()));
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32LE(checksumOf(code));
    fs.writeFileSync(partial, Buffer.concat([code, checksum]), { flag: "wx", mode: 0o600 });
    fs.chmodSync(partial, 0o644);
    fs.renameSync(partial, path);
  } catch {
    fs.rm(partial, () => undefined);
  }
}
