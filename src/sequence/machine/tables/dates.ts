import { StoredCorrectedDate, StoredSkippedDays } from "../../../generated/folio/sequence/v1/sequence.js";
import { storedUnderKey, type Table } from "../../../raft/state-machine/table.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { Series } from "../../state/series.js";
import type { CorrectedDate, SkippedDay, SlotDates } from "../../state/slot-mark.js";
import { correctedDateKey, skippedDaysKey } from "../codec/row-keys.js";

const SERIES_KEPT = 50;

/** Stores the days that slots count for. Skipped days become rows in `flush`: an import changes the same row thousands of times. */
export class DateTable implements SlotDates {
  #touched: (number | undefined)[] = [];
  readonly #state: Pick<StateStore, "get" | "put">;
  readonly #skipped: Table<SkippedDay[]>;

  constructor(state: Pick<StateStore, "get" | "put">) {
    this.#state = state;
    this.#skipped = storedUnderKey<SkippedDay[]>(
      state,
      SERIES_KEPT,
      (bytes) => StoredSkippedDays.decode(bytes).ranges.map((range) => ({ ...range, step: 1 })),
      (ranges) => StoredSkippedDays.encode({ ranges }).finish(),
    );
  }

  touch(day: number | undefined): void {
    this.#touched.push(day);
  }

  /** Returns the days whose slots the current command changed, and forgets them. */
  takeTouched(): readonly (number | undefined)[] {
    const touched = this.#touched;
    this.#touched = [];
    return touched;
  }

  corrected(series: Series, counter: number): CorrectedDate | undefined {
    const bytes = this.#state.get(correctedDateKey(series, counter));
    if (bytes === undefined) return undefined;
    const { day, index, ordinal } = StoredCorrectedDate.decode(bytes);
    return { day, life: { index, ordinal } };
  }

  putCorrected(series: Series, counter: number, { day, life }: CorrectedDate): void {
    this.#state.put(correctedDateKey(series, counter), StoredCorrectedDate.encode({ day, ...life }).finish());
  }

  skipped(series: Series): SkippedDay[] {
    return this.#skipped.get(skippedDaysKey(series)) ?? [];
  }

  putSkipped(series: Series, ranges: SkippedDay[]): void {
    this.#skipped.put(skippedDaysKey(series), ranges);
  }

  flush(): void {
    this.#skipped.flush();
  }

  clear(): void {
    this.#skipped.clear();
    this.#touched = [];
  }
}
