import { StoredFills, Segment as StoredSegment } from "../../../generated/folio/sequence/v1/sequence.js";
import { eachRow } from "../../../raft/state-machine/row-scan.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { RepeatedNumber } from "../../slot-query.js";
import type { NumberRange, Series } from "../../state/series.js";
import type { Pause } from "../audit/reader.js";
import { epochOfFills, epochOfRow, fillsRange, runsRange, type SeriesRef } from "../codec/row-keys.js";
import type { NumberSearch, SlotReading } from "./number-search.js";

/** The maximum number of slots of a series that are checked individually. */
const SLOTS_MAX = 200;
const ROWS_PER_SCAN = 100;

export interface RepeatedNumbers {
  readonly numbers: readonly RepeatedNumber[];
  /** There were too many slots to check each. */
  readonly mayBeMore: boolean;
}

const NONE: RepeatedNumbers = { numbers: [], mayBeMore: false };

/**
 * Finds numbers that were issued again while in use. That can only happen in a new epoch: after a forced reset, or
 * after the sequence was deleted and created again.
 */
export class RepeatedNumberSearch {
  readonly #state: StateStore;
  readonly #search: NumberSearch;
  readonly #reading: SlotReading;

  constructor(state: StateStore, search: NumberSearch, reading: SlotReading) {
    this.#state = state;
    this.#search = search;
    this.#reading = reading;
  }

  async of(series: Series, steadyTime: number): Promise<RepeatedNumbers> {
    // Epochs that only new series have begun share no text.
    if (series.hasEnded || series.epoch === series.keptEpochs) return NONE;
    const { prefix, period, scopeKey } = series;
    const { lives: slotLives, pause } = this.#reading;
    const numbers: RepeatedNumber[] = [];
    const checked = new Set<number>();
    const found = (mayBeMore: boolean) => ({ numbers: numbers.sort((a, b) => a.counter - b.counter), mayBeMore });
    for (const { first, last, step } of await this.#drawnAgain(series)) {
      for (let counter = first; counter <= last; counter += step) {
        if (checked.has(counter)) continue;
        if (checked.size === SLOTS_MAX) return found(true);
        checked.add(counter);
        await pause();
        const uses = await this.#search.numbersAt(slotLives, prefix, { period, scopeKey, counter }, steadyTime);
        const held = new Set<string>();
        const again = uses.find(({ fullNumber, state }) => {
          if (held.has(fullNumber)) return true;
          if (state !== "released") held.add(fullNumber);
          return false;
        });
        if (again !== undefined) numbers.push({ counter, fullNumber: again.fullNumber });
      }
    }
    return found(false);
  }

  /** Lists the slots that several epochs may have drawn. The ranges can overlap or interleave. */
  async #drawnAgain(series: Series): Promise<readonly Run[]> {
    const runs = await allRuns(this.#state, series, this.#reading.pause, series);
    const found: Run[] = [];
    // The highest counter of each epoch among the runs so far.
    const reached = new Map<number, number>();
    for (const { first, last, step, epoch } of runs) {
      const others = [...reached].flatMap(([other, end]) => (other === epoch ? [] : [end]));
      const end = Math.min(last, Math.max(-1, ...others));
      if (first <= end) found.push({ first, last: end, step });
      reached.set(epoch, Math.max(last, reached.get(epoch) ?? -1));
    }
    return found;
  }
}

interface Run extends NumberRange {
  readonly step: number;
}

/**
 * Lists the runs and fills of all epochs of a series, by their first counter. The caller has flushed the state.
 * @param current the series as it is now, whose open run has no row yet
 */
export async function allRuns(state: StateStore, place: SeriesRef, pause: Pause, current: Series | undefined) {
  const runs: (Run & { readonly epoch: number; readonly isFill?: true })[] = [];
  const open = current?.segment && { ...current.segment, epoch: current.epoch };
  for await (const { key, value } of eachRow(state, { ...runsRange(place), limit: ROWS_PER_SCAN }, pause)) {
    runs.push({ ...StoredSegment.decode(value), epoch: epochOfRow(key) });
  }
  for await (const { key, value } of eachRow(state, { ...fillsRange(place), limit: 1 }, pause)) {
    for (const run of StoredFills.decode(value).runs) runs.push({ ...run, epoch: epochOfFills(key), isFill: true });
  }
  // The open run may have been sealed meanwhile.
  if (open !== undefined && !runs.some(({ first, epoch }) => first === open.first && epoch === open.epoch))
    runs.push(open);
  return runs.sort((a, b) => a.first - b.first);
}
