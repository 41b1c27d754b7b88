// SIGKILL loses nothing that a process has written, because the operating system keeps its cache. To simulate a power
// cut, each node records how much of its write-ahead logs is synced, and the benchmark drops the rest after the kill.
import { mkdirSync, openSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeSync } from "node:fs";
import { basename, join } from "node:path";

/** The functions of LevelDB's native binding through which Folio writes. The objects are native handles. */
export interface LevelBinding {
  db_open(database: object, location: string, options: object): Promise<void>;
  batch_init(database: object): object;
  batch_write(batch: object, options: { readonly sync?: boolean }): Promise<void>;
}

/** One database's record. */
interface Synced {
  readonly location: string;
  /** Bytes, by the name of the write-ahead log. A log that isn't listed has never been synced. */
  readonly lengths: Readonly<Record<string, number>>;
}

/** A record is overwritten with one write of one page, so that a kill can't leave half of it. */
const RECORD_CHARACTERS = 2048;

/** Oldest first. */
function writeAheadLogs(location: string): string[] {
  return readdirSync(location)
    .filter((name) => /^\d+\.log$/.test(name))
    .sort();
}

/** @returns the function that records the newest log as synced up to its current length */
function openRecord(path: string, location: string): () => void {
  const file = openSync(path, "w");
  let lengths: Record<string, number> = {};
  return () => {
    const logs = writeAheadLogs(location);
    const lengthOf = (name: string) => (name === logs.at(-1) ? statSync(join(location, name)).size : lengths[name]);
    lengths = Object.fromEntries(logs.map((name) => [name, lengthOf(name) ?? 0]));
    writeSync(file, JSON.stringify({ location, lengths } satisfies Synced).padEnd(RECORD_CHARACTERS), 0);
  };
}

/** Runs in a node. Folio has one write in flight per database, so a log's length after a synced write is all synced. */
export function recordSyncs(binding: LevelBinding, folder: string): void {
  const { db_open: open, batch_init: createBatch, batch_write: write } = binding;
  /** By database, and by batch. */
  const recorders = new WeakMap<object, (() => void) | undefined>();
  mkdirSync(folder, { recursive: true });
  binding.db_open = async (database, location, options) => {
    const path = join(folder, basename(location));
    rmSync(path, { force: true });
    await open(database, location, options);
    const record = openRecord(path, location);
    record();
    recorders.set(database, record);
  };
  binding.batch_init = (database) => {
    const batch = createBatch(database);
    recorders.set(batch, recorders.get(database));
    return batch;
  };
  binding.batch_write = async (batch, options) => {
    await write(batch, options);
    // The node only learns of the write after this, so all that it acknowledges is in the record.
    if (options.sync === true) recorders.get(batch)?.();
  };
}

/** Truncates a dead node's write-ahead logs to their synced lengths. @param folder as given to `recordSyncs` */
export function dropUnsynced(folder: string): void {
  // A record is empty if the node died while it opened that database.
  const records = readdirSync(folder).flatMap((name) => readFileSync(join(folder, name), "utf8") || []);
  if (records.length === 0) throw new Error(`the node recorded no synced writes in ${folder}`);
  for (const record of records) {
    const { location, lengths } = JSON.parse(record) as Synced;
    // Installing a snapshot deletes the previous state.
    if (statSync(location, { throwIfNoEntry: false }) === undefined) continue;
    for (const name of writeAheadLogs(location)) truncateSync(join(location, name), lengths[name] ?? 0);
  }
}
