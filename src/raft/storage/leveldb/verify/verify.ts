import { open, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { damaged } from "../../corruption.js";
import type { DroppedEnd } from "../../log-store.js";
import { Malformed } from "./byte-reader.js";
import { classifyEnd } from "./dropped-end.js";
import { type Manifest, readManifest } from "./manifest.js";
import { checkTable } from "./sstable.js";
import { readRecords } from "./wal.js";

/**
 * With the options that the `level` package uses, LevelDB checks no table checksums, silently drops corrupt parts of a
 * write-ahead log, and doesn't notice a missing one. A corrupt key makes a row vanish. So its files are verified before
 * it opens them.
 */

const PROGRESS_EVERY_MS = 10_000;

export interface Verified {
  readonly tables: number;
  readonly bytes: number;
}

/** Yields to the event loop. It is called after about every half MiB, because checksumming blocks the thread. */
export type Pause = () => Promise<void>;

export interface WriteAheadLog {
  readonly name: string;
  readonly records: readonly Buffer[];
}

export interface VerifiedLevel extends Verified {
  readonly manifest: Manifest;
  /** The live write-ahead logs that have valid records, oldest first. */
  readonly logs: readonly WriteAheadLog[];
  /** Set if the write-ahead log ends with an invalid record, which LevelDB will drop. */
  readonly droppedEnd: DroppedEnd | undefined;
}

/**
 * Verifies every file of a directory that has a CURRENT, before LevelDB opens it. The caller must hold the directory's
 * lock. An invalid last record is accepted, because a crash during an unacknowledged write leaves one.
 * @param notice gets the progress, if this takes long
 * @throws StorageFailure DAMAGED
 */
export async function verifyLevel(directory: string, notice?: (message: string) => void): Promise<VerifiedLevel> {
  const manifest = await loadManifest(directory);
  const found = await checkWriteAheadLogs(directory, manifest);
  const onTable = notice && progressReporter(directory, manifest, notice);
  return { ...(await checkTables(directory, manifest, async () => {}, onTable)), ...found, manifest };
}

function progressReporter(directory: string, { tables }: Manifest, notice: (message: string) => void) {
  const total = [...tables.values()].reduce((sum, size) => sum + size, 0);
  let reportedAt = performance.now();
  return ({ bytes }: Verified): void => {
    const now = performance.now();
    if (now - reportedAt < PROGRESS_EVERY_MS) return;
    reportedAt = now;
    const percent = Math.floor((100 * bytes) / total);
    notice(`verifying ${directory} before startup: ${percent}% of ${Math.ceil(total / 1024 ** 2)} MiB`);
  };
}

/**
 * Verifies the tables of an open directory in the background. Tables that vanish meanwhile are obsolete, and new ones
 * are left to the next run.
 * @throws StorageFailure DAMAGED
 */
export async function verifyTables(directory: string, { pause }: { readonly pause: Pause }): Promise<Verified> {
  return checkTables(directory, await loadManifest(directory), pause);
}

/** @throws StorageFailure DAMAGED */
export async function loadManifest(directory: string): Promise<Manifest & { readonly number: number }> {
  const current = (await readFile(join(directory, "CURRENT"))).toString("latin1");
  if (!/^MANIFEST-\d+\n$/.test(current)) throw damaged(directory, "LevelDB's file CURRENT is damaged");
  const name = current.trimEnd();
  const file = await readIfExists(join(directory, name));
  if (file === undefined) throw damaged(directory, `LevelDB's file ${name}, which CURRENT refers to, is missing`);
  return { ...checked(directory, name, () => readManifest(file)), number: Number(name.slice("MANIFEST-".length)) };
}

async function checkWriteAheadLogs(
  directory: string,
  manifest: Manifest,
): Promise<Pick<VerifiedLevel, "logs" | "droppedEnd">> {
  const names = await liveLogs(directory, manifest);
  const oldest = logName(manifest.logNumber);
  if (manifest.logNumber > 0 && !names.includes(oldest)) {
    throw damaged(directory, `LevelDB's write-ahead log ${oldest} is missing`);
  }
  const logs: WriteAheadLog[] = [];
  let torn: string | undefined;
  let droppedEnd: DroppedEnd | undefined;
  for (const name of names) {
    const file = await readFile(join(directory, name));
    if (file.length === 0) continue;
    // LevelDB starts a new log only after the previous one is complete and synced.
    if (torn !== undefined)
      throw damaged(directory, `LevelDB's write-ahead log ${torn} is truncated, but the later log ${name} has records`);
    const { records, tornAt } = checked(directory, name, () => readRecords(file));
    if (records.length > 0) logs.push({ name, records });
    if (tornAt === undefined) continue;
    torn = name;
    droppedEnd = classifyEnd(file, tornAt);
  }
  return { logs, droppedEnd };
}

/** The names of the write-ahead logs that LevelDB replays, oldest first. */
export async function liveLogs(directory: string, { logNumber }: Manifest): Promise<string[]> {
  const numbers: number[] = [];
  for (const name of await readdir(directory)) {
    const digits = /^(\d+)\.log$/.exec(name)?.[1];
    if (digits !== undefined && Number(digits) >= logNumber) numbers.push(Number(digits));
  }
  return numbers.sort((a, b) => a - b).map(logName);
}

async function checkTables(
  directory: string,
  manifest: Manifest,
  pause: Pause,
  onTable?: (soFar: Verified) => void,
): Promise<Verified> {
  const found = { tables: 0, bytes: 0 };
  const reader = new TableReader();
  for (const [number, size] of manifest.tables) {
    const name = `${fileNumber(number)}.ldb`;
    const table = await unlessMissing(reader.read(join(directory, name)));
    if (table === undefined) {
      if (await isNeeded(directory, number)) throw damaged(directory, `LevelDB's table ${name} is missing`);
      continue;
    }
    if (table.length !== size) {
      throw damaged(directory, `LevelDB's table ${name} has ${table.length} bytes; expected ${size}`);
    }
    await checkAll(directory, name, table, pause);
    found.tables += 1;
    found.bytes += size;
    onTable?.(found);
  }
  return found;
}

async function checkAll(directory: string, name: string, table: Buffer, pause: Pause): Promise<void> {
  const slices = checkTable(table);
  while (checked(directory, name, () => slices.next()).done !== true) await pause();
  await pause();
}

/**
 * Whether the MANIFEST still lists the table. Returns false if the directory is gone, as it is after a snapshot has
 * replaced the state.
 */
async function isNeeded(directory: string, table: number): Promise<boolean> {
  const current = await readIfExists(join(directory, "CURRENT"));
  return current !== undefined && (await loadManifest(directory)).tables.has(table);
}

function checked<Result>(directory: string, name: string, check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    if (error instanceof Malformed) throw damaged(directory, `LevelDB's file ${name} ${error.message}`, error);
    throw error;
  }
}

/**
 * Reads each table into the same buffer. Tables have 8 MiB, and fresh memory costs about as much time as checksumming
 * it.
 */
class TableReader {
  #memory = Buffer.alloc(0);

  /** @returns the whole file, until the next one is read */
  async read(path: string): Promise<Buffer> {
    const file = await open(path);
    try {
      const { size } = await file.stat();
      // Allocate a quarter extra: tables differ slightly in size, and each larger one would otherwise need a new
      // buffer.
      if (size > this.#memory.length) this.#memory = Buffer.allocUnsafeSlow(size + (size >> 2));
      let length = 0;
      while (length < size) {
        const { bytesRead } = await file.read(this.#memory, length, size - length, length);
        if (bytesRead === 0) break;
        length += bytesRead;
      }
      return this.#memory.subarray(0, length);
    } finally {
      await file.close();
    }
  }
}

function readIfExists(path: string): Promise<Buffer | undefined> {
  return unlessMissing(readFile(path));
}

async function unlessMissing(file: Promise<Buffer>): Promise<Buffer | undefined> {
  try {
    return await file;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}

export function logName(number: number): string {
  return `${fileNumber(number)}.log`;
}

function fileNumber(number: number): string {
  return String(number).padStart(6, "0");
}
