import { StoredFills, Segment as StoredRun } from "../../../../generated/folio/sequence/v1/sequence.js";
import type { FormattedNumber } from "../../../audit-trail.js";
import { mayShareTexts } from "../../../definition-checks/uniqueness.js";
import type { NumberSlot } from "../../../format/parse.js";
import type { Run, Series, SeriesRef } from "../../../state/series.js";
import { sizeOf } from "../../../state/slot-ranges.js";
import { allEpochsRange, epochOfRow, lastNumberOf, seriesKey, seriesRange } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import { findInSequence, formerDefinitions, numbersAt, slotsOf } from "../numbers/number-search.js";
import type { SlotHistory } from "../slots/slot-history.js";

/**
 * How many slots of a series are checked, both for texts repeated in the same slot and for texts shared with other
 * slots.
 */
const SLOTS_MAX = 200;
/**
 * The sample size per sequence: this many numbers from its force-reset or deleted series, and as many from the others.
 */
const SAMPLE_MAX = 1000;
const ROWS_PER_SCAN = 100;

export interface RepeatedNumbers {
  readonly numbers: readonly FormattedNumber[];
  /** There were too many slots to check each. */
  readonly mayBeMore: boolean;
}

const NONE: RepeatedNumbers = { numbers: [], mayBeMore: false };

/** The slots of a sequence whose texts another of its slots has too. */
interface Suspects {
  /** By `seriesKey`. */
  readonly counters: Map<string, number[]>;
  /** Only some of the sequence's numbers were checked. */
  isPartial: boolean;
}

/**
 * Finds numbers that were issued again while in use. That can only happen after a forced reset, or after the sequence
 * was deleted and created again. Usually an earlier epoch has the text in the same slot. If the format or the reset rule
 * has changed too, any slot may have it, and the counters don't show which. An instance serves one query.
 */
export class RepeatedNumberSearch {
  readonly #reading: Reading;
  readonly #history: SlotHistory;
  /** Caches the suspects of the last sequence, since `of` is called for all its series in a row. */
  #last: { readonly prefix: string; readonly suspects: Suspects | undefined } | undefined;

  constructor(reading: Reading, history: SlotHistory) {
    this.#reading = reading;
    this.#history = history;
  }

  async of(series: Series): Promise<RepeatedNumbers> {
    if (series.hasEnded) return NONE;
    // A text can repeat in two ways: a later epoch draws the same counter (`sameSlot`), or a different slot produces
    // the same text under another definition (`otherSlot`).
    const { prefix, run } = series;
    if (!hasRestarted(series) && this.#reading.tables.formerSequence(prefix) === undefined) return NONE;
    if (this.#last?.prefix !== prefix) this.#last = { prefix, suspects: await this.#findSuspects(prefix) };
    const { suspects } = this.#last;
    const runs = hasRestarted(series) ? await allRuns(this.#reading, series, series) : [];
    const sameSlot = firstCounters(drawnAgain(runs));
    const otherSlot = suspects?.counters.get(seriesKey(series)) ?? [];
    // The suspects are only a sample, and the series may be repeating numbers between two of them. So check its newest
    // too.
    const newest = otherSlot.length > 0 && run !== undefined ? [run.last] : [];
    const numbers: FormattedNumber[] = [];
    for (const counter of [...new Set([...sameSlot.counters, ...otherSlot, ...newest])].sort((a, b) => a - b)) {
      if (series.epoch === 0 && counter > series.current) break;
      await this.#reading.pause();
      const fullNumber = await this.#repeatedAt(series, counter, suspects !== undefined);
      if (fullNumber !== undefined) numbers.push({ counter, fullNumber });
    }
    return { numbers, mayBeMore: sameSlot.isPartial || suspects?.isPartial === true };
  }

  /** A text that this slot was given while an earlier draw still held it. */
  async #repeatedAt({ prefix, period, scopeKey }: Series, counter: number, inAnySlot: boolean) {
    const slotUses = await numbersAt(this.#reading, this.#history, prefix, { period, scopeKey, counter });
    for (const fullNumber of new Set(slotUses.map((use) => use.fullNumber))) {
      const uses = inAnySlot
        ? await findInSequence(this.#reading, this.#history, { prefix, fullNumber })
        : slotUses.filter((use) => use.fullNumber === fullNumber);
      const holder = uses.findIndex(({ state }) => state !== "released");
      const newest = uses.findLastIndex((use) => isSameSlot(use, { period, scopeKey, counter }));
      if (holder !== -1 && holder < newest) return fullNumber;
    }
    return undefined;
  }

  /**
   * Finds slots that may repeat the text of another slot. It only samples the earlier numbers, so the work doesn't grow
   * with later draws.
   * @returns undefined if no slots can share a text
   */
  async #findSuspects(prefix: string): Promise<Suspects | undefined> {
    if (!(await this.#mayShareTexts(prefix))) return undefined;
    const { tables } = this.#reading;
    const [forgotten, others]: [Series[], Series[]] = [[], []];
    let isAnyRestarted = false;
    for await (const row of this.#reading.rows({ ...seriesRange(prefix), limit: ROWS_PER_SCAN })) {
      const stored = seriesOfRow(row);
      // `forgotten` collects the series whose earlier numbers may be issued again: those that were reset by force, and
      // those of a deleted sequence. The latter still have rows, but `tables.series` hides them.
      const isDeleted = tables.series(prefix, stored.period, stored.scopeKey) === undefined;
      isAnyRestarted ||= hasRestarted(stored);
      (isDeleted || hasRestarted(stored) ? forgotten : others).push(stored);
    }
    if (forgotten.length === 0) return undefined;
    const suspects: Suspects = { counters: new Map(), isPartial: false };
    await this.#sample(forgotten, suspects);
    // A forced reset below a floor repeats the texts of series that are still valid.
    if (isAnyRestarted) await this.#sample(others, suspects);
    return suspects;
  }

  /** Adds the other slots that texts of these series can name. */
  async #sample(sources: readonly Series[], suspects: Suspects): Promise<void> {
    const most = Math.max(2, Math.min(SLOTS_MAX, Math.floor(SAMPLE_MAX / sources.length)));
    suspects.isPartial ||= sources.length * most > SAMPLE_MAX;
    for (const source of sources.slice(-Math.floor(SAMPLE_MAX / most))) {
      const { prefix, period, scopeKey } = source;
      const { counters, isPartial } = spreadCounters(await allRuns(this.#reading, source, source), most);
      suspects.isPartial ||= isPartial;
      for (const counter of counters) {
        await this.#reading.pause();
        const sampled = { period, scopeKey, counter };
        const uses = await numbersAt(this.#reading, this.#history, prefix, sampled);
        for (const slot of uses.flatMap(({ fullNumber }) => slotsOf(this.#reading, prefix, fullNumber))) {
          if (isSameSlot(slot, sampled)) continue;
          const key = seriesKey({ prefix, ...slot });
          if (suspects.counters.get(key)?.push(slot.counter) === undefined) suspects.counters.set(key, [slot.counter]);
        }
      }
    }
  }

  /** Whether two of the sequence's definitions, including deleted ones, could give one text to different slots. */
  async #mayShareTexts(prefix: string): Promise<boolean> {
    const { tables } = this.#reading;
    const sequence = tables.sequence(prefix);
    if (sequence === undefined) return false;
    const past = sequence.ledger.pastForms.map(({ version }) => tables.definitionVersion(prefix, version));
    const later = [sequence.definition];
    for (const earlier of [...past, ...formerDefinitions(this.#reading, prefix)]) {
      if (later.some((other) => mayShareTexts(earlier, other))) return true;
      later.push(earlier);
      await this.#reading.pause();
    }
    return false;
  }
}

/**
 * Whether a forced reset or a deletion ended one of its epochs. A restart in a new format doesn't count, since it can't
 * repeat a text.
 */
function hasRestarted({ epoch, keptEpochs }: Series): boolean {
  return epoch !== keptEpochs;
}

function isSameSlot(a: NumberSlot, b: NumberSlot): boolean {
  return a.counter === b.counter && a.period === b.period && a.scopeKey === b.scopeKey;
}

/** Some or all of the counters in some runs. */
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
function spreadCounters(runs: readonly Run[], most: number): Selection {
  const total = runs.reduce((sum, run) => sum + sizeOf(run), 0);
  const stride = Math.max(1, (total - 1) / (most - 1));
  const counters: number[] = [];
  const position = () => Math.round(counters.length * stride);
  let passed = 0;
  for (const run of runs) {
    while (position() < passed + sizeOf(run)) counters.push(run.first + (position() - passed) * run.step);
    passed += sizeOf(run);
  }
  return { counters, isPartial: total > most };
}

/**
 * Lists the runs and fills of all epochs of a series, by their first counter.
 * @param current the series as it is now, whose open run has no row yet
 */
export async function allRuns(reading: Reading, place: SeriesRef, current: Series | undefined) {
  const runs: (Run & { readonly epoch: number; readonly isFill?: true })[] = [];
  const open = current?.run && { ...current.run, epoch: current.epoch };
  // Most series have only their open run, and a month of daily counters has thousands of them.
  if (open?.epoch === 0 && current?.sealedRuns === 0 && !current.hasFills) return runs.concat(open);
  for await (const { key, value } of reading.rows({ ...allEpochsRange("g", place), limit: ROWS_PER_SCAN })) {
    runs.push({ ...StoredRun.decode(value), epoch: epochOfRow(key) });
  }
  for await (const { key, value } of reading.rows({ ...allEpochsRange("f", place), limit: 1 })) {
    for (const run of StoredFills.decode(value).runs) runs.push({ ...run, epoch: lastNumberOf(key), isFill: true });
  }
  // The open run may have been sealed meanwhile.
  if (open !== undefined && !runs.some(({ first, epoch }) => first === open.first && epoch === open.epoch))
    runs.push(open);
  return runs.sort((a, b) => a.first - b.first);
}
