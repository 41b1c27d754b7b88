/** A point-in-time view of a disk's rows, valid until it is released. */
export interface RowSnapshot {
  release(): void;
}

/**
 * Opens an iterator over the current rows and releases its snapshot before returning. While a snapshot is held, LevelDB
 * keeps old values of overwritten rows, and `get` can later return one of them, permanently (leveldb/README.md). The
 * iterator doesn't need the snapshot, because it pins the memory and files that it reads.
 */
export function withBriefSnapshot<Snapshot extends RowSnapshot, Rows>(
  snapshot: Snapshot,
  open: (snapshot: Snapshot) => Rows,
): Rows {
  try {
    return open(snapshot);
  } finally {
    snapshot.release();
  }
}
