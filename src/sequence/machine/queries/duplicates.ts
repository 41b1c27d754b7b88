import { StoredFills, Segment as StoredSegment } from "../../../generated/folio/sequence/v1/sequence.js";
import { eachRow } from "../../../raft/state-machine/row-scan.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import { mayShareTexts } from "../../definition-checks/uniqueness.js";
import type { RepeatedNumber } from "../../slot-query.js";
import type { NumberRange, Series } from "../../state/series.js";
import { sizeOf } from "../../state/slot-ranges.js";
import type { Pause } from "../audit/reader.js";
import { epochOfFills, epochOfRow, fillsRange, runsRange, type SeriesRef } from "../codec/row-keys.js";
import type { SequenceMachine } from "../sequence-machine.js";
import type { NumberSearch, SlotReading } from "./number-search.js";

/** How many slots of a series are looked up for each of the two kinds of repeats. */
const SLOTS_MAX = 200;
const ROWS_PER_SCAN = 100;

export interface RepeatedNumbers {
  readonly numbers: readonly RepeatedNumber[];
  /** There were too many slots to check each. */
  readonly mayBeMore: boolean;
}

const NONE: RepeatedNumbers = { numbers: [], mayBeMore: false };

/**
 * Finds numbers that were issued again while in use. That can only happen after a forced reset, or after the sequence
 * was deleted and created again. Usually an earlier epoch has the text in the same slot. If the format or the reset rule
 * has changed too, any slot may have it, and the counters don't show which. Then a long series is only sampled.
 */
export class RepeatedNumberSearch {
  readonly #state: StateStore;
  readonly #machine: SequenceMachine;
  readonly #search: NumberSearch;
  readonly #reading: SlotReading;
  /** The last result of `#mayCrossSlots`, because the series of a sequence are checked one after another. */
  #crossing = { key: "", isPossible: false };

  constructor(state: StateStore, machine: SequenceMachine, search: NumberSearch, reading: SlotReading) {
    this.#state = state;
    this.#machine = machine;
    this.#search = search;
    this.#reading = reading;
  }

  async of(series: Series, steadyTime: number): Promise<RepeatedNumbers> {
    if (series.hasEnded) return NONE;
    // Epochs that only new series have begun share no text.
    const hasRestarted = series.epoch !== series.keptEpochs;
    const mayCross = await this.#mayCrossSlots(series.prefix, hasRestarted);
    if (!hasRestarted && !mayCross) return NONE;
    const runs = await allRuns(this.#state, series, this.#reading.pause, series);
    const selections = [firstCounters(drawnAgain(runs)), ...(mayCross ? [spreadCounters(runs)] : [])];
    const numbers: RepeatedNumber[] = [];
    for (const counter of [...new Set(selections.flatMap(({ counters }) => counters))].sort((a, b) => a - b)) {
      await this.#reading.pause();
      const fullNumber = await this.#repeatedAt(series, counter, mayCross, steadyTime);
      if (fullNumber !== undefined) numbers.push({ counter, fullNumber });
    }
    return { numbers, mayBeMore: selections.some(({ isPartial }) => isPartial) };
  }

  /** A text that this slot was given while an earlier draw still held it. */
  async #repeatedAt({ prefix, period, scopeKey }: Series, counter: number, mayCross: boolean, steadyTime: number) {
    const { lives } = this.#reading;
    const own = await this.#search.numbersAt(lives, prefix, { period, scopeKey, counter }, steadyTime);
    for (const fullNumber of new Set(own.map((use) => use.fullNumber))) {
      const uses = mayCross
        ? await this.#search.findIn(lives, { prefix, fullNumber }, steadyTime)
        : own.filter((use) => use.fullNumber === fullNumber);
      const holder = uses.findIndex(({ state }) => state !== "released");
      const newest = uses.findLastIndex(
        (use) => use.counter === counter && use.period === period && use.scopeKey === scopeKey,
      );
      if (holder !== -1 && holder < newest) return fullNumber;
    }
    return undefined;
  }

  /** Whether two slots may have one text. Unless the series has restarted, one of them must be a deleted sequence's. */
  async #mayCrossSlots(prefix: string, hasRestarted: boolean): Promise<boolean> {
    const { tables } = this.#machine;
    const sequence = tables.sequence(prefix);
    if (sequence === undefined) return false;
    const { definition, ledger } = sequence;
    const key = JSON.stringify([prefix, definition.version, hasRestarted]);
    if (this.#crossing.key === key) return this.#crossing.isPossible;
    const former = this.#search.formerDefinitions(prefix);
    const past = ledger.pastForms.map(({ version }) => tables.definitionVersion(prefix, version));
    const all = [definition, ...past, ...former];
    let isPossible = false;
    for (const earlier of hasRestarted ? all : former) {
      isPossible ||= all.some((other) => mayShareTexts(earlier, other));
      await this.#reading.pause();
    }
    this.#crossing = { key, isPossible };
    return isPossible;
  }
}

/** At most `SLOTS_MAX` of the counters in some runs. */
interface Selection {
  readonly counters: readonly number[];
  readonly isPartial: boolean;
}

/** Lists the slots that several epochs may have drawn. The ranges can overlap or interleave. */
function drawnAgain(runs: readonly (Run & { readonly epoch: number })[]): readonly Run[] {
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

function firstCounters(runs: readonly Run[]): Selection {
  const counters = new Set<number>();
  for (const { first, last, step } of runs) {
    for (let counter = first; counter <= last; counter += step) {
      if (counters.size === SLOTS_MAX && !counters.has(counter)) return { counters: [...counters], isPartial: true };
      counters.add(counter);
    }
  }
  return { counters: [...counters], isPartial: false };
}

/** Counters at even distances, including the first and the last. */
function spreadCounters(runs: readonly Run[]): Selection {
  const total = runs.reduce((sum, run) => sum + sizeOf(run), 0);
  const stride = Math.max(1, (total - 1) / (SLOTS_MAX - 1));
  const counters: number[] = [];
  const position = () => Math.round(counters.length * stride);
  let passed = 0;
  for (const run of runs) {
    while (position() < passed + sizeOf(run)) counters.push(run.first + (position() - passed) * run.step);
    passed += sizeOf(run);
  }
  return { counters, isPartial: total > SLOTS_MAX };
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
