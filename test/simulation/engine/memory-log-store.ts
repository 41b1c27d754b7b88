import type { NodeId } from "../../../src/raft/core/types.js";
import { RECORD_RANGE } from "../../../src/raft/storage/log/record.js";
import { LogScan } from "../../../src/raft/storage/log/scan.js";
import { DiskLogStore } from "../../../src/raft/storage/log/store.js";
import type { LogStore } from "../../../src/raft/storage/log-store.js";
import { claimMemoryDisk, type Defer, MemoryDisk } from "../../../src/raft/storage/memory/disk.js";
import { DROPPABLE_WRITES } from "../checkers/durable-log.js";

export function newLogDisk(): MemoryDisk {
  return new MemoryDisk("log", { undoableWrites: DROPPABLE_WRITES });
}

export interface MemoryLogStoreOptions {
  readonly disk: MemoryDisk;
  readonly nodeId: NodeId;
  /** 128 random bits as 32 hexadecimal digits: the store's id, if it is created now. */
  readonly randomId: () => string;
  readonly defer?: Defer;
}

/**
 * Opens the log on an in-memory disk, synchronously, with the same records and checks as on LevelDB.
 * @throws StorageFailure FOREIGN or DAMAGED
 */
export function openMemoryLogStore({ disk, nodeId, randomId, defer = setImmediate }: MemoryLogStoreOptions): LogStore {
  const storeId = claimMemoryDisk(disk, { kind: "log", nodeId, storeId: undefined }, randomId);
  const attached = disk.attach(defer);
  try {
    const scan = new LogScan(attached);
    scan.take(disk.rows(RECORD_RANGE));
    return new DiskLogStore(attached, storeId, scan.finish(), attached.logFlag());
  } catch (error) {
    disk.detach();
    throw error;
  }
}
