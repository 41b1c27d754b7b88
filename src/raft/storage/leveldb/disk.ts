import { readdir } from "node:fs/promises";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Level } from "level";
import { invariant } from "../../../lib/assert.js";
import { makeDirectory, syncDirectory } from "../../../lib/atomic-file.js";
import { asError } from "../../../lib/thrown.js";
import { codeOf, damaged, unreadable } from "../corruption.js";
import {
  type Disk,
  type DiskOperation,
  type DiskRange,
  type DiskRow,
  type DiskView,
  type ViewOptions,
  type ViewRange,
  withBriefSnapshot,
} from "../disk.js";
import type { LogFlag } from "../log/flag.js";
import { StorageFailure } from "../log-store.js";
import { isUnfinished, removeUnfinished } from "./creation.js";
import { removeDraft } from "./files.js";
import { readFlag, removeFlag, writeFlag } from "./flag.js";
import { lockOutOtherProcesses } from "./lock.js";
import { claimForProcess, type ProcessClaim, removeOldClaims } from "./process-lock.js";
import { confirmReplay, type KeptLog, keepLog, restoreOrRemoveKeptLogs } from "./replay.js";
import { type SocketLock, takeSocketLock } from "./socket-lock.js";
import { verifyLevel } from "./verify/verify.js";
import { LevelView, skipToEnd } from "./view.js";

export interface LevelDiskOptions {
  readonly directory: string;
  /** LevelDB rotates its write-ahead log at this size, and stalls while two are full. */
  readonly writeBufferBytes: number;
  /** Uncompressed blocks kept in memory. */
  readonly cacheBytes: number;
  /** LevelDB keeps ten fewer tables open. Default: 512. */
  readonly openFilesMax?: number;
  /**
   * If LevelDB is about to drop an invalid last record from its write-ahead log, record that in a file first (flag.ts).
   * Always set this for a Raft log.
   */
  readonly flagsDroppedEnd?: boolean;
  /** Logs the progress of a long verification for the operator. */
  readonly notice?: (message: string) => void;
}

/** A large flush is handed to LevelDB in slices, so that it does not hold up the event loop. */
const SLICE_OPERATIONS = 512;
const CHUNK_ROWS = 4096;
const CHUNK_BYTES = 1024 * 1024;
const OPEN_FILES_MAX = 512;
const TABLE_BYTES = 8 * 1024 * 1024;
/**
 * Matches temporary I/O errors, as Node and LevelDB word them. Opening must stop after one, because LevelDB could hit
 * the same error while it replays its write-ahead log, and would then silently skip the rest of that log.
 */
const PASSING_FAULT = /EMFILE|ENFILE|EIO|Too many open files|Input\/output error/;
const LOCKED = "it is locked by another process";

type Database = Level<string, Buffer>;

/** A disk backed by its own LevelDB database. Every write is synced. */
export class LevelDisk implements Disk {
  readonly location: string;
  readonly #level: Database;
  /** Keeps other threads of this process from opening the directory (process-lock.ts). */
  readonly #claim: ProcessClaim;
  readonly #socketLock: SocketLock;
  readonly #pending = new Set<Promise<unknown>>();
  #isWriting = false;
  #openViews = 0;
  #onLastViewClosed: (() => void) | undefined;

  private constructor(level: Database, claim: ProcessClaim, socketLock: SocketLock) {
    this.#level = level;
    this.#claim = claim;
    this.#socketLock = socketLock;
    this.location = level.location;
  }

  /** @throws StorageFailure OPEN_FAILED or DAMAGED */
  static async open(options: LevelDiskOptions): Promise<LevelDisk> {
    const { directory } = options;
    let claim: ProcessClaim | undefined;
    let socketLock: SocketLock | undefined;
    try {
      await makeDirectory(directory);
      claim = await claimForProcess(directory);
      if (claim === undefined) throw new StorageFailure("OPEN_FAILED", `${directory} is already open in this process.`);
      socketLock = await takeSocketLock(directory);
      if (socketLock === undefined) throw lockedFailure(directory);
      return new LevelDisk(await openChecked(options), claim, socketLock);
    } catch (error) {
      await socketLock?.release();
      await claim?.release();
      throw openFailure(directory, asError(error));
    }
  }

  get(key: string): Buffer | undefined {
    try {
      return this.#level.getSync(key);
    } catch (error) {
      throw unreadable(this.location, `The record ${key} cannot be read`, asError(error));
    }
  }

  write(operations: Iterable<DiskOperation>, done: (error: Error | undefined) => void): void {
    // Only one write runs at a time. `withBriefSnapshot` needs that to avoid LevelDB's stale reads (README.md).
    invariant(!this.#isWriting, "at most one disk write may be in flight");
    this.#isWriting = true;
    const onWritten = (error: Error | undefined) => {
      this.#isWriting = false;
      done(error);
    };
    this.#track(this.#commit(operations)).then(
      () => onWritten(undefined),
      (reason) => onWritten(asError(reason)),
    );
  }

  scan(range: DiskRange, done: (error: Error | undefined, rows: readonly DiskRow[]) => void): void {
    this.#track(this.#collect(range)).then(
      (rows) => done(undefined, rows),
      (reason) => done(asError(reason), []),
    );
  }

  approximateBytes({ gte, lt }: ViewRange, done: (error: Error | undefined, bytes: number) => void): void {
    // Under Node.js, `Level` is classic-level's class, but its type only has what browsers support too.
    const level = this.#level as Database & { approximateSize(gte: string, lt: string): Promise<number> };
    this.#track(level.approximateSize(gte, lt)).then(
      (bytes) => done(undefined, bytes),
      (reason) => done(asError(reason), 0),
    );
  }

  openView(range: ViewRange, { keysOnly = false, limit = Number.POSITIVE_INFINITY }: ViewOptions = {}): DiskView {
    this.#openViews += 1;
    return new LevelView(
      this.#iterator({ ...range, reverse: false, keysOnly }),
      { limit, lt: range.lt },
      {
        track: (work) => this.#track(work),
        closed: () => {
          this.#openViews -= 1;
          if (this.#openViews === 0) this.#onLastViewClosed?.();
        },
      },
    );
  }

  retire(done: () => void): void {
    // As in `defer`, an exception from the callback ends the process.
    void this.#viewsClosed()
      .then(() => this.close())
      .then(done);
  }

  async #viewsClosed(): Promise<void> {
    if (this.#openViews === 0) return;
    await new Promise<void>((resolve) => {
      this.#onLastViewClosed = resolve;
    });
  }

  defer(callback: () => void): void {
    // What the callback throws is an unhandled rejection: it ends the process, as a broken invariant must.
    void this.#track(nextTurn()).then(callback);
  }

  /** The rows of a range in chunks, as of the moment of the first call. */
  async *chunks(range: Omit<DiskRange, "limit" | "reverse">): AsyncGenerator<readonly DiskRow[]> {
    yield* this.#pages({ ...range, limit: Number.POSITIVE_INFINITY, reverse: false });
  }

  /**
   * Reads the file that records a dropped end (flag.ts), and returns a way to remove it.
   * @throws StorageFailure OPEN_FAILED
   */
  async logFlag(): Promise<LogFlag> {
    const droppedEnd = await readFlag(this.location).catch((error: unknown) => {
      throw openFailure(this.location, asError(error));
    });
    const remove: LogFlag["remove"] = (done) => {
      this.#track(removeFlag(this.location)).then(
        () => done(undefined),
        (reason) => done(asError(reason)),
      );
    };
    return { droppedEnd, remove };
  }

  async isEmpty(): Promise<boolean> {
    for await (const rows of this.chunks({ gte: "", lt: "\x7f" })) return rows.length === 0;
    return true;
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#pending);
    await this.#level.close();
    await this.#socketLock.release();
    await this.#claim.release();
  }

  async #commit(operations: Iterable<DiskOperation>): Promise<void> {
    const batch = this.#level.batch();
    let taken = 0;
    for (const operation of operations) {
      if (operation.type === "put") batch.put(operation.key, operation.value);
      else batch.del(operation.key);
      taken += 1;
      if (taken % SLICE_OPERATIONS === 0) await nextTurn();
    }
    await batch.write({ sync: true });
  }

  async #collect(range: DiskRange): Promise<DiskRow[]> {
    const collected: DiskRow[] = [];
    for await (const rows of this.#pages(range)) collected.push(...rows);
    return collected;
  }

  /** Yields up to `limit` rows in pages. */
  async *#pages({ gte, lt, limit, reverse }: DiskRange): AsyncGenerator<readonly DiskRow[]> {
    const iterator = this.#iterator({ gte, lt, reverse });
    try {
      let missing = limit;
      while (missing > 0) {
        const rows = await iterator.nextv(Math.min(missing, CHUNK_ROWS));
        if (rows.length === 0) return;
        missing -= rows.length;
        yield rows;
      }
      await skipToEnd(iterator, lt);
    } finally {
      await iterator.close();
    }
  }

  /** Opens an iterator over the current rows. */
  #iterator({ keysOnly = false, ...bounds }: Omit<DiskRange, "limit"> & Pick<ViewOptions, "keysOnly">) {
    return withBriefSnapshot(takeLevelSnapshot(this.#level), ({ snapshot }) =>
      this.#level.iterator({
        ...bounds,
        snapshot,
        keyEncoding: "utf8",
        values: !keysOnly,
        // The binding would allocate an empty buffer for each omitted value.
        valueEncoding: keysOnly ? "utf8" : "buffer",
        fillCache: false,
        highWaterMarkBytes: CHUNK_BYTES,
      }),
    );
  }

  #track<Result>(work: Promise<Result>): Promise<Result> {
    const forget = () => this.#pending.delete(work);
    this.#pending.add(work);
    work.then(forget, forget);
    return work;
  }
}

/** The names of LevelDB's files. A directory may hold others, such as a volume's lost+found. */
const FILE_NAME = /^(CURRENT|LOCK|LOG|LOG\.old|MANIFEST-\d+|\d+\.(ldb|sst|log|dbtmp))$/;

/** Whether LevelDB ever had the directory open. */
export async function wasOpened(directory: string): Promise<boolean> {
  return (await namesIn(directory)).some((name) => FILE_NAME.test(name));
}

/** @returns an empty list if the directory doesn't exist */
export async function namesIn(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // A path that isn't a directory counts as empty here. Opening the store fails on it later, and reports the error.
    if (code === "ENOENT" || code === "ENOTDIR") return [];
    throw openFailure(directory, asError(error));
  }
}

/**
 * Whether the directory holds a LevelDB whose creation was finished.
 * @throws StorageFailure DAMAGED or OPEN_FAILED
 */
export async function databaseExists(directory: string): Promise<boolean> {
  const names = await namesIn(directory);
  try {
    return hasCurrent(directory, names) && !(await isUnfinished(directory, names));
  } catch (error) {
    throw openFailure(directory, asError(error));
  }
}

/**
 * If only CURRENT is missing, LevelDB would treat the directory as new and delete its tables, so that counts as
 * corruption.
 * @throws StorageFailure DAMAGED
 */
function hasCurrent(directory: string, names: readonly string[]): boolean {
  if (names.includes("CURRENT")) return true;
  const remains = names.find((name) => /^\d+\.(ldb|sst|log)$/.test(name));
  if (remains !== undefined) throw damaged(directory, `LevelDB's file CURRENT is missing, but ${remains} exists`);
  return false;
}

/** A directory's state just before LevelDB opens it. */
interface Prepared {
  readonly isNew: boolean;
  /** A copy of the write-ahead log, kept until it is certain that LevelDB has replayed all of it (replay.ts). */
  readonly kept?: KeptLog | undefined;
}

async function openChecked(options: LevelDiskOptions): Promise<Database> {
  const { directory } = options;
  const { isNew, kept }: Prepared = hasCurrent(directory, await namesIn(directory))
    ? await whileLocked(directory, (isLocked) => prepare(options, isLocked))
    : { isNew: true };
  const level = await openLevel(options, isNew);
  try {
    if (kept !== undefined) await confirmReplay(directory, kept);
    await removeOldClaims(directory);
    await syncDirectory(directory);
    return level;
  } catch (error) {
    await level.close();
    // The next open would also put the kept log back. But after a failed upgrade, the next one may be by a version
    // before 0.12.0, which would ignore it and lose those writes.
    await whileLocked(directory, () => restoreOrRemoveKeptLogs(directory)).catch(() => undefined);
    throw error;
  }
}

/**
 * Runs `run` while holding LevelDB's lock on the directory. Without the lock, a write in flight from another process
 * would look like a torn record. Taking the lock needs symbolic links and a little disk space (lock.ts). A node must be
 * able to start without those, so `run` is then called with `isLocked` false.
 */
async function whileLocked<Result>(directory: string, run: (isLocked: boolean) => Promise<Result>): Promise<Result> {
  const lock = await lockOutOtherProcesses(directory).catch((reason: unknown) => {
    const error = asError(reason);
    if (PASSING_FAULT.test(asError(error.cause ?? error).message)) throw error;
    return "unavailable" as const;
  });
  if (lock === "unavailable") return run(false);
  if (lock === undefined) throw lockedFailure(directory);
  try {
    return await run(true);
  } finally {
    await lock.release();
  }
}

/**
 * Verifies the files before LevelDB opens them. Opening deletes the write-ahead log, so this also records a dropped
 * end, and keeps a copy of the log (replay.ts).
 */
async function prepare({ directory, flagsDroppedEnd, notice }: LevelDiskOptions, isLocked: boolean): Promise<Prepared> {
  const names = await namesIn(directory);
  if (await isUnfinished(directory, names)) {
    await removeUnfinished(directory, names);
    return { isNew: true };
  }
  await restoreOrRemoveKeptLogs(directory);
  const verified = await verifyLevel(directory, notice);
  const { droppedEnd } = verified;
  // Remove the temporary file that a crash may have left while a file was being replaced.
  await removeDraft(directory);
  if (flagsDroppedEnd === true && droppedEnd !== undefined) await writeFlag(directory, droppedEnd);
  // `keepLog` may rewrite the write-ahead log. Without the lock, a running node could still be writing to it.
  return { isNew: false, kept: isLocked ? await keepLog(directory, verified) : undefined };
}

/** Opens the database. `open` must directly follow the constructor, or Level opens itself with default options. */
async function openLevel(
  { directory, writeBufferBytes, cacheBytes, openFilesMax = OPEN_FILES_MAX }: LevelDiskOptions,
  isNew: boolean,
): Promise<Database> {
  const level: Database = new Level(directory, { keyEncoding: "utf8", valueEncoding: "buffer" });
  try {
    await level.open({
      // LevelDB treats any error in checking for CURRENT as "missing", and would create a new database over the old
      // one.
      createIfMissing: isNew,
      errorIfExists: false,
      compression: true,
      writeBufferSize: writeBufferBytes,
      cacheSize: cacheBytes,
      maxOpenFiles: openFilesMax,
      maxFileSize: TABLE_BYTES,
    });
    return level;
  } catch (error) {
    await level.close();
    throw error;
  }
}

function lockedFailure(directory: string): StorageFailure {
  return new StorageFailure("OPEN_FAILED", `${directory} cannot be opened: ${LOCKED}.`);
}

/** Names the directory and the system's error, which Level only gives as the cause of its own. */
export function openFailure(directory: string, error: Error): StorageFailure {
  if (error instanceof StorageFailure) return error;
  const code = codeOf(error.cause);
  if (code === "LEVEL_CORRUPTION") return damaged(directory, "LevelDB cannot open its files", error);
  const why = code === "LEVEL_LOCKED" ? LOCKED : asError(error.cause ?? error).message;
  return new StorageFailure("OPEN_FAILED", `${directory} cannot be opened: ${why}.`, { cause: error });
}

/**
 * Takes a snapshot that `release` frees immediately, even if an iterator uses it. abstract-level would count the
 * iterator as a reader, keep the snapshot until it ends, and refuse reads afterwards. LevelDB itself only needs the
 * snapshot while it creates the iterator (DBImpl::NewIterator).
 */
function takeLevelSnapshot(level: Database) {
  const snapshot = level.snapshot();
  snapshot.ref = uncounted;
  snapshot.unref = uncounted;
  // The snapshot closes synchronously. The promise only serves reference counting.
  return { snapshot, release: () => void snapshot.close() };
}

function uncounted(): void {}
