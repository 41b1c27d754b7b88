import type { StateRange, StateRow, StateStore } from "../storage/state-store.js";

/** Reads a page of rows as of this moment. Rejects with StorageFailure. */
export function scanRows(state: StateStore, range: StateRange): Promise<StateRow[]> {
  return new Promise((resolve, reject) => {
    state.scan(range, (failure, rows) => {
      if (failure === undefined) resolve(rows);
      else reject(failure);
    });
  });
}

/** Yields all rows of a range, a page at a time, and pauses between pages. */
export async function* eachRow(
  state: StateStore,
  { gte, lt, limit }: StateRange,
  pause: () => Promise<void>,
): AsyncGenerator<StateRow> {
  for (let from = gte; ; ) {
    const rows = await scanRows(state, { gte: from, lt, limit });
    yield* rows;
    await pause();
    const last = rows.at(-1);
    if (last === undefined || rows.length < limit) return;
    // "!" is the lowest character that can follow a key.
    from = `${last.key}!`;
  }
}
