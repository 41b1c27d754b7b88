/** Shows a medium's rows as of the moment in which it was taken, until it is released. */
export interface RowSnapshot {
  release(): void;
}

/**
 * Opens rows as of this moment. The snapshot is released within the call: while one is held, LevelDB keeps the older values of
 * rows that are written, and its `get` may find such a value later, for good (README). What was opened needs none
 * to go on: it holds on to the memory and the files that it reads.
 */
export function openBriefly<Snapshot extends RowSnapshot, Rows>(
  snapshot: Snapshot,
  open: (snapshot: Snapshot) => Rows,
): Rows {
  try {
    return open(snapshot);
  } finally {
    snapshot.release();
  }
}
