import type { SeriesRef } from "../../state/series.js";

/** A few seconds of log entries under full load. Searching them all still costs far less than a scan. */
const ROWS_KEPT = 1024;

interface SlotRow extends SeriesRef {
  readonly first: number;
  readonly index: number;
}

/**
 * Remembers the newest slot rows, because most numbers are confirmed soon after their draw. They are only hints: a
 * reader must check that the journal's entry really drew the number.
 */
export class RecentSlots {
  /** A ring. */
  readonly #rows: SlotRow[] = [];
  #added = 0;

  add({ prefix, period, scopeKey }: SeriesRef, first: number, index: number): void {
    this.#rows[this.#added++ % ROWS_KEPT] = { prefix, period, scopeKey, first, index };
  }

  /** The index of the log entry that probably drew the counter. */
  likelyEntry({ prefix, period, scopeKey }: SeriesRef, counter: number): number | undefined {
    for (let age = 1; age <= this.#rows.length; age++) {
      const row = this.#rows[(this.#added - age) % ROWS_KEPT] as SlotRow;
      if (row.first > counter || row.prefix !== prefix) continue;
      if (row.period === period && row.scopeKey === scopeKey) return row.index;
    }
    return undefined;
  }
}
