import * as fs from "node:fs";

/**
 * How much of a binary to read: enough to include an ELF file's build id, which linkers put right after the headers.
 */
const HEAD_BYTES = 4096;
/** The type and owner of the note that holds a build id, in a little-endian ELF file. */
const BUILD_ID_NOTE = Buffer.from("\x03\0\0\0GNU\0", "latin1");
const ENGINE_LIBRARY = /\/lib(?:node|v8)\.[^/]*$/;

/**
 * Bytes that differ between any two builds of Node, even if they report the same version. A checksum of the whole binary
 * would take longer than the code cache saves.
 * @returns undefined if the files that contain V8 can't be found or read
 */
export function nodeBuild(): Buffer | undefined {
  try {
    const isLinux = process.platform === "linux";
    // Unlike the path, this link still leads to the running binary after an upgrade has replaced it.
    const executable = isLinux ? "/proc/self/exe" : process.execPath;
    if (Object(process.config.variables).node_shared !== true) return identify(executable);
    // Debian, Homebrew and others ship a small launcher, and V8 in a library.
    const loaded: string[] = isLinux ? mappedFiles() : Object(process.report.getReport()).sharedObjects;
    const libraries = [...new Set(loaded)].filter((path) => ENGINE_LIBRARY.test(path)).sort();
    return libraries.length === 0 ? undefined : Buffer.concat([executable, ...libraries].map(identify));
  } catch {
    return undefined;
  }
}

/**
 * The files that this process has mapped. Linux appends " (deleted)" to the path of a replaced file, so opening it
 * fails instead of reading the new version.
 */
function mappedFiles(): string[] {
  return fs.readFileSync("/proc/self/maps", "utf8").match(/\/.*/g) ?? [];
}

/**
 * Bytes that identify a binary. One with a build id is identified by its start and its size, which stay the same when
 * it is copied into a Docker image. Any other also needs its inode and change time.
 */
function identify(path: string): Buffer {
  const file = fs.openSync(path, "r");
  try {
    const head = Buffer.alloc(HEAD_BYTES);
    fs.readSync(file, head, 0, HEAD_BYTES, 0);
    const { size, ino, ctimeNs } = fs.fstatSync(file, { bigint: true });
    return Buffer.concat([head, Buffer.from(head.includes(BUILD_ID_NOTE) ? `${size}` : `${size} ${ino} ${ctimeNs}`)]);
  } finally {
    fs.closeSync(file);
  }
}
