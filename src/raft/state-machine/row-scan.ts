import type { StateRange, StateRow, StateStore } from "../storage/state-store.js";

/** A page of rows as of this very moment. Rejects with StorageFailure. */
export function scanRows(state: StateStore, range: StateRange): Promise<StateRow[]> {
  return new Promise((resolve, reject) => {
    state.scan(range, (failure, rows) => {
      if (failure === undefined) resolve(rows);
      else reject(failure);
    });
  });
}

/** All rows of a range, a page at a time; the node does whatever else is due in between. */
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
    // "!" sorts before everything that a key may go on with.
    from = `${last.key}!`;
  }
}
