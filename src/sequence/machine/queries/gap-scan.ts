import { eachRow, type StateStore, scanRows } from "../../../raft/machine.js";
import type { AuditRecord } from "../../audit-trail.js";
import { declaresUnused } from "../../definition-checks/profiles.js";
import type { Gap, GapPosition, SeriesCount } from "../../queries/gaps.js";
import type { FoundNumber } from "../../queries/numbers.js";
import type { Found, Query } from "../../query.js";
import { marksOfShortRun, runFrom, type SlotMark, stateOf } from "../../slots/slots.js";
import type { NumberRange, Run, Series, SeriesRef } from "../../state/series.js";
import { indexFrom, type SlotRange, sizeOf, within } from "../../state/slot-ranges.js";
import type { SlotState } from "../../state/slot-states.js";
import { selects, sortKey } from "../../tenants.js";
import { type Pace, pacing } from "../audit/pace.js";
import type { Pause } from "../audit/reader.js";
import { marksKey, marksRangeFrom, marksRangeUpTo, seriesKey, seriesRange } from "../codec/row-keys.js";
import { decodeMarks, seriesOfRow } from "../codec/rows.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { eachPrefix } from "../tables/documents.js";
import { RepeatedNumberSearch, type RepeatedNumbers } from "./duplicates.js";
import { type GapPage, LOOKUP_COST, SEQUENCE_COST, STRETCHES_PER_PAGE } from "./gap-page.js";
import type { NumberSearch, SlotReading } from "./number-search.js";
import { seriesInPeriod } from "./series-in-period.js";
import type { SlotHistory, SlotUse } from "./slot-history.js";

const ROWS_PER_SCAN = 100;
/** Limits a search by counter: a daily sequence has a number 1 for every day. */
const SAME_COUNTER_MAX = 50;
const RUNS_PER_SLICE = 100;
/** A row holds up to 1024 marks. */
const MARK_ROWS_PER_SCAN = 8;
const MARKS_PER_SLICE = 1000;
/** The search for duplicates in a series that started again makes up to a few hundred lookups. */
const RESTART_COST = 200 * LOOKUP_COST;

/**
 * Consecutive slots in the same state. Without a mark, slots in a run are issued and slots between runs are skipped.
 */
export interface Stretch extends SlotRange {
  readonly state: SlotState;
  readonly mark: SlotMark | undefined;
  /** For skipped slots: the audit record of the command that skipped them, if known. */
  readonly passing?: AuditRecord | undefined;
}

type SeriesCursor = Pick<GapPosition, "period" | "scopeKey"> & { readonly epoch?: number };

interface Walk {
  readonly series: Series;
  readonly from: number;
  readonly steadyTime: number;
  readonly withSkipped: boolean;
  readonly fills: readonly Run[];
}

/**
 * Scans all slots of a series' epoch in order, from its runs and marks. A slot that changes during the scan is reported
 * in its old or new state, but never left out.
 */
export class GapScan {
  readonly #state: StateStore;
  readonly #machine: SequenceMachine;
  readonly #pause: Pause;
  readonly #pace: Pace;
  readonly #slotHistory: SlotHistory;
  readonly #search: NumberSearch;
  readonly #repeated: RepeatedNumberSearch;

  constructor(state: StateStore, machine: SequenceMachine, search: NumberSearch, { slotHistory, pause }: SlotReading) {
    this.#state = state;
    this.#machine = machine;
    this.#pause = pause;
    this.#pace = pacing(pause, MARKS_PER_SLICE);
    this.#slotHistory = slotHistory;
    this.#search = search;
    this.#repeated = new RepeatedNumberSearch(state, machine, search, { slotHistory, pause });
  }

  /** Adds the numbers that no document uses, with who caused each gap, when and why. */
  async fill(page: GapPage, prefix: string, after: GapPosition | undefined): Promise<GapPosition | undefined> {
    const { states } = page.query;
    // Some profiles require unused numbers to be declared to the tax authority. Callers get that list by asking for
    // released numbers, so it must also include the numbers that an imported list left out.
    const listsUnused = states.includes("released") && this.#declaresUnused(prefix);
    const wanted = listsUnused ? [...states, "skipped"] : states;
    for await (const series of this.#seriesOfPage(page, prefix, after)) {
      const { period, scopeKey, epoch } = series;
      const from = counterAfter(after, series);
      page.work += LOOKUP_COST;
      for await (const stretch of this.stretchesOf(series, from, page.steadyTime, wanted.includes("skipped"))) {
        if (page.isFull) return { period, scopeKey, epoch, counter: stretch.first - 1 };
        page.work++;
        if (!wanted.includes(stretch.state)) continue;
        page.work += LOOKUP_COST;
        const gap = await this.#gapOf(series, stretch);
        if (states.includes(gap.state) || gap.listedOn !== undefined) page.gaps.push(gap);
      }
    }
    return undefined;
  }

  async *#seriesOfPage(page: GapPage, prefix: string, after: GapPosition | undefined): AsyncGenerator<Series> {
    const { period } = page.query;
    const definition = period === undefined ? undefined : this.#machine.tables.sequence(prefix)?.definition;
    if (period === undefined || definition === undefined) return yield* this.seriesOf(prefix, after);
    this.#machine.tables.writeBack();
    // Passing over other periods counts as work too, so that a page of many tenants ends.
    const pause = () => {
      page.work += LOOKUP_COST;
      return this.#pause();
    };
    for await (const series of seriesInPeriod(this.#state, definition, { period, after }, pause))
      yield* this.epochsOf(series, after);
  }

  /** Finds a gap in which the number or counter was skipped. */
  async skippedWith(query: Query<"number"> | Query<"counterSearch">, steadyTime: number): Promise<Gap | undefined> {
    const slots =
      query.kind === "number"
        ? await this.#search.slotsNamed(query, this.#pause)
        : (await this.#recentSeries(query)).map((series) => ({ ...series, counter: query.counter }));
    for (const { prefix, period, scopeKey, counter } of slots) {
      const series = this.#machine.tables.series(prefix, period, scopeKey);
      if (series === undefined || counter > series.current) continue;
      const { value: stretch } = await this.stretchesOf(series, counter, steadyTime).next();
      if (stretch?.state === "skipped" && stretch.first === counter) return this.#gapOf(series, stretch);
    }
    return undefined;
  }

  /** Describes a stretch as a gap: its full numbers, its draw, and the commands that made it one. */
  async #gapOf(series: Series, { first, last, step, state, mark, passing }: Stretch): Promise<Gap> {
    const { prefix, period, scopeKey, epoch } = series;
    const slots = { prefix, period, scopeKey, epoch, first, last, count: sizeOf({ first, last, step }), state };
    const isDeclared = this.#declaresUnused(prefix);
    const withoutTexts = {
      ...slots,
      numbers: undefined,
      draw: undefined,
      changes: passing === undefined ? [] : [await this.#slotHistory.causeOf(series, passing)],
    };
    if (mark === undefined && !isDeclared) return withoutTexts;
    const use = await (mark === undefined ? this.#importAfter(series, first) : this.latestUse(series, first));
    if (use === undefined) return withoutTexts;
    const render = this.#machine.history.renderers.renderer(use.definition, use.date, use.scope);
    // The last change must be the gap's cause, and a void number's date may have been corrected since.
    const changes = use.changes.slice(0, use.changes.findLastIndex(({ kind }) => kind !== "dateCorrected") + 1);
    return {
      ...withoutTexts,
      numbers: { first: render(first), last: render(last) },
      ...(mark !== undefined && { draw: use.draw, changes }),
      ...(isDeclared && use.draw.kind === "takenOver" && { listedOn: use.date }),
    };
  }

  /** Whether the sequence's profile requires unused numbers to be reported to the tax authority. */
  #declaresUnused(prefix: string): boolean {
    const sequence = this.#machine.tables.sequence(prefix);
    return sequence !== undefined && declaresUnused(sequence.definition);
  }

  async latestUse({ prefix, period, scopeKey, epoch }: Series, counter: number): Promise<SlotUse | undefined> {
    return (await this.#slotHistory.of(prefix, { period, scopeKey, counter })).findLast(
      (candidate) => candidate.epoch === epoch,
    );
  }

  /**
   * The number that follows a skipped slot, if it was imported: the list then left that slot out. Returns undefined for
   * slots before the series' first number, since the list merely starts after those.
   */
  async #importAfter(series: Series, skipped: number): Promise<SlotUse | undefined> {
    const [first, next] = [0, skipped].map((counter) => runFrom(this.#machine.tables, series, counter)?.first);
    const use = next === undefined || next === first ? undefined : await this.latestUse(series, next);
    return use?.draw.kind === "takenOver" ? use : undefined;
  }

  /** Counts each series' slots by state, and checks that every slot has exactly one. */
  async validate(query: Query<"validation">, steadyTime: number): Promise<Found<"validation">> {
    const counts: SeriesCount[] = [];
    const page = { work: 0 };
    let previous: Series | undefined;
    const endAfter = (last: SeriesRef | undefined) => {
      const next = last && { prefix: last.prefix, period: last.period, scopeKey: last.scopeKey };
      return { kind: "validation", series: counts, next } as const;
    };
    for await (const series of this.#seriesBehind(query)) {
      // The cursor has no epoch, so a page must not end between two epochs of a series.
      const isBetweenEpochs = previous?.hasEnded === true;
      if (query.mayEndEarly === true && page.work >= STRETCHES_PER_PAGE && !isBetweenEpochs) return endAfter(previous);
      if (series.prefix !== previous?.prefix) page.work += SEQUENCE_COST;
      page.work += series.epoch > 0 ? RESTART_COST : LOOKUP_COST;
      previous = series;
      const repeated = await this.#repeated.of(series, steadyTime);
      if (query.onlyRepeated === true && repeated.numbers.length === 0) continue;
      if (counts.length >= query.limit && !isSameSeries(series, counts.at(-1))) return endAfter(counts.at(-1));
      counts.push(await this.#countOf(series, repeated, steadyTime, page));
    }
    return endAfter(undefined);
  }

  /** Finds the numbers with a given counter in the series that drew most recently. */
  async withCounter(query: Query<"counterSearch">, steadyTime: number): Promise<readonly FoundNumber[]> {
    const { counter } = query;
    const found: FoundNumber[] = [];
    for (const { prefix, period, scopeKey } of await this.#recentSeries(query)) {
      found.push(
        ...(await this.#search.numbersAt(this.#slotHistory, prefix, { period, scopeKey, counter }, steadyTime)),
      );
      await this.#pause();
    }
    return found;
  }

  async #recentSeries({ prefix, counter }: Query<"counterSearch">): Promise<readonly Series[]> {
    const recent: Series[] = [];
    for await (const series of this.#seriesBehind({ prefix, after: undefined })) {
      // One lookup finds the numbers of all epochs.
      if (counter > series.current || recent.some((other) => isSameSeries(series, other))) continue;
      recent.push(series);
      recent.sort((a, b) => b.lastIndex - a.lastIndex).splice(SAME_COUNTER_MAX);
    }
    return recent;
  }

  /** Yields the series of all selected sequences, starting after the cursor `after`. */
  async *#seriesBehind({ prefix, after }: Pick<Query<"validation">, "prefix" | "after">): AsyncGenerator<Series> {
    // A cursor comes from the caller, and may name any sequence.
    if (after !== undefined && (prefix === undefined || selects(prefix, after.prefix))) {
      for await (const series of this.seriesOf(after.prefix, after)) if (!isSameSeries(series, after)) yield series;
    }
    for await (const item of eachPrefix(this.#state, this.#machine.tables, prefix, this.#pause, after?.prefix)) {
      if (after === undefined || sortKey(item) > sortKey(after.prefix)) yield* this.seriesOf(item, undefined);
    }
  }

  async #countOf(
    series: Series,
    repeated: RepeatedNumbers,
    steadyTime: number,
    page: { work: number },
  ): Promise<SeriesCount> {
    const { prefix, period, scopeKey, epoch } = series;
    const states = { issued: 0, reserved: 0, confirmed: 0, released: 0, void: 0, skipped: 0 };
    const problems = repeated.numbers.length === 0 ? [] : [repeatedText(repeated)];
    let first: number | undefined;
    let last = -1;
    for await (const stretch of this.stretchesOf(series, 0, steadyTime)) {
      if (stretch.first <= last) problems.push(`${stretch.first} was issued twice`);
      if (stretch.state !== "unreached") states[stretch.state] += sizeOf(stretch);
      page.work++;
      first ??= stretch.first;
      last = Math.max(last, stretch.last);
    }
    const ends = { first, last: first === undefined ? undefined : last };
    return { prefix, period, scopeKey, epoch, ...ends, states, problems, repeated: repeated.numbers };
  }

  /** Yields the valid epochs of a sequence's series in key order, starting with `after`. */
  async *seriesOf(prefix: string, after: SeriesCursor | undefined): AsyncGenerator<Series> {
    // Frequently changed state only becomes rows when it is written back.
    this.#machine.tables.writeBack();
    const range = seriesRange(prefix);
    const gte = after === undefined ? range.gte : seriesKey({ prefix, ...after });
    for await (const row of eachRow(this.#state, { ...range, gte, limit: ROWS_PER_SCAN }, this.#pause)) {
      yield* this.epochsOf(seriesOfRow(row), after);
    }
  }

  /** Yields the valid epochs of one series, without those before `after`. */
  *epochsOf({ prefix, period, scopeKey }: SeriesRef, after: SeriesCursor | undefined): Generator<Series> {
    const { tables } = this.#machine;
    // The series of a deleted sequence still have rows, but the tables hide them.
    const series = tables.series(prefix, period, scopeKey);
    if (series === undefined) return;
    const newest = { ...series, run: series.run && { ...series.run } };
    const from = after?.period === period && after.scopeKey === scopeKey ? (after.epoch ?? 0) : 0;
    for (let epoch = Math.max(from, newest.epoch - newest.keptEpochs); epoch < newest.epoch; epoch++) {
      const ended = tables.validEpoch(newest, epoch);
      if (ended !== undefined) yield ended;
    }
    yield newest;
  }

  /** @param withSkipped false: leave out skipped slots, which saves looking up their reasons */
  async *stretchesOf(series: Series, from: number, steadyTime: number, withSkipped = true): AsyncGenerator<Stretch> {
    // The fills are copied, because apply changes them during the scan.
    const walk = { series, from, steadyTime, withSkipped, fills: [...this.#machine.tables.fills.of(series)] };
    const begin = this.#runBefore(series, from);
    let before = this.#runAt(series, begin - 1);
    for (let ordinal = begin; ordinal <= series.sealedRuns; ordinal++) {
      const run = this.#run(series, ordinal);
      if (run === undefined) break;
      if (ordinal % RUNS_PER_SLICE === 0) await this.#pause();
      yield* this.#between(walk, before, run);
      if (run.last >= from) yield* this.#inRun(series, run, from, steadyTime);
      before = run;
    }
    const { step = 1 } = this.#machine.tables.sequence(series.prefix)?.definition ?? {};
    const end = series.current + step;
    yield* this.#between(walk, before, { first: end, last: end, step });
  }

  /** The slots between two runs: those that imports filled, and those that are still skipped. */
  async *#between(walk: Walk, before: Run | undefined, next: Run): AsyncGenerator<Stretch> {
    const { series, from, withSkipped, fills } = walk;
    const skipped: Stretch[] = [];
    if (withSkipped) for await (const stretch of this.#skipped(series, next, before, from)) skipped.push(stretch);
    const bounds = { first: Math.max(from, (before?.last ?? -1) + 1), last: next.first - 1 };
    let gapFrom = bounds.first;
    // The fill before the page's first counter may come from an import that reaches beyond it.
    for (let index = Math.max(0, indexFrom(fills, bounds.first) - 1); ; index++) {
      const fill = fills[index];
      if (fill === undefined || fill.first >= next.first) break;
      if (index % RUNS_PER_SLICE === 0) await this.#pause();
      for await (const part of this.#importsOf(series, fill, skipped, bounds.first)) {
        yield* partsWithin(skipped, { first: gapFrom, last: part.first - 1 });
        // A fill from before `offStepChecks` may span the next run (slots/slots.ts). Its rest follows that run.
        const own = { first: Math.max(bounds.first, part.first), last: Math.min(bounds.last, part.last, fill.last) };
        yield* this.#inFill(walk, fill, own);
        gapFrom = Math.max(gapFrom, part.last + 1);
      }
    }
    yield* partsWithin(skipped, { ...bounds, first: gapFrom });
  }

  async *#inFill({ series, steadyTime }: Walk, fill: Run, bounds: NumberRange): AsyncGenerator<Stretch> {
    if (bounds.first > bounds.last) return;
    for await (const stretch of this.#inRun(series, fill, bounds.first, steadyTime)) {
      if (stretch.first > bounds.last) return;
      yield* partsWithin([stretch], bounds);
    }
  }

  /**
   * Splits a fill into the ranges that were imported, if skipped slots lie between its steps. As in a report, those within
   * one range are no longer gaps, and those between two ranges still are. The last range may reach into the next run.
   */
  async *#importsOf(series: Series, fill: Run, skipped: readonly Stretch[], from: number): AsyncGenerator<NumberRange> {
    const { first, last, step } = fill;
    const isOffStep = (slots: Stretch) =>
      (slots.first - first) % step !== 0 || (slots.last > slots.first && slots.step % step !== 0);
    if (step === 1 || ![...partsWithin(skipped, { first, last: last + step - 1 })].some(isOffStep)) return yield fill;
    const { prefix, period, scopeKey, epoch } = series;
    for (let counter = within(fill, { first, last: from })?.last ?? first; counter <= last; ) {
      const uses = await this.#slotHistory.of(prefix, { period, scopeKey, counter });
      const ranges = uses.find((use) => use.epoch === epoch)?.draw.ranges;
      const end = ranges?.find((range) => range.first <= counter && counter <= range.last)?.last ?? last;
      yield { first: counter, last: end };
      counter = end + step;
    }
  }

  /** Yields the skipped slots between two runs, from a counter on. */
  async *#skipped(series: Series, next: Run, before: Run | undefined, from: number): AsyncGenerator<Stretch> {
    const hole = { first: before === undefined ? 0 : before.last + 1, last: next.first - 1 };
    // Before a drawn run, the counter stood one step below the run's first number. Any slot above that isn't a gap: a
    // reset may have skipped it, but another reset went back over it.
    const isImported = next.first <= (series.takenUntil ?? -1);
    const reached = isImported ? hole.last : next.first - next.step;
    // The exception is the hole below the first run: an import there records it as skipped right up to that run.
    const isBelowRuns = before === undefined && series.hasFills && series.run !== undefined;
    const last = isBelowRuns ? hole.last : reached;
    if (Math.max(from, hole.first) > last) return;
    const passed = await this.#slotHistory.skippedIn(series, { ...hole, last });
    // Resets at old levels wrote no index row. If no record explains the hole, assume that such a reset skipped it.
    if (
      passed.length === 0 &&
      !this.#hasUngranted(series, hole) &&
      (await this.#slotHistory.mayHaveUnindexedResets(series.prefix))
    ) {
      const skipped = skippedBefore(next, before ?? this.#start(series));
      if (skipped !== undefined) yield* skippedFrom(skipped, from);
    }
    for (const { record, ...slots } of passed) {
      const reachesRun = record.kind === "takenOver" && (record.skipped?.last ?? 0) <= hole.last;
      const kept = reachesRun ? slots : within(slots, { first: 0, last: reached });
      if (kept !== undefined) yield* skippedFrom(kept, from, record);
    }
  }

  /** Whether the hole starts with slots that lay outside all granted ranges, and so aren't a gap. */
  #hasUngranted(series: Series, { first, last }: NumberRange): boolean {
    const dated = this.#machine.tables.dates.skipped(series);
    const slots = dated[indexFrom(dated, first)];
    return slots?.isUngranted === true && slots.first <= last;
  }

  /** The last run that begins at the counter or before it; the first one if there is none. */
  #runBefore(series: Series, counter: number): number {
    let low = 0;
    let high = series.sealedRuns;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#run(series, middle)?.first ?? Number.POSITIVE_INFINITY) <= counter) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #run(series: Series, ordinal: number): Run | undefined {
    return ordinal === series.sealedRuns ? series.run : this.#machine.tables.sealedRun(series, ordinal);
  }

  #runAt(series: Series, ordinal: number): Run | undefined {
    return ordinal < 0 ? undefined : this.#run(series, ordinal);
  }

  /** An imaginary run that ends right before the series' first slot. */
  #start(series: Series): Run | undefined {
    const definition = this.#machine.tables.sequence(series.prefix)?.definition;
    // A later epoch begins after its forced reset. Lower slots belong to the previous epoch.
    if (definition === undefined || series.epoch > 0) return undefined;
    const { start, step } = definition;
    return { first: start - step, last: start - step, step };
  }

  /** Yields a run's slots from the counter `from` on, split wherever their mark changes. */
  async *#inRun(series: Series, run: Run, from: number, steadyTime: number): AsyncGenerator<Stretch> {
    const { step } = run;
    let next = from <= run.first ? run.first : run.first + Math.ceil((from - run.first) / step) * step;
    scan: for await (const marks of this.#marksFrom(series, run, next)) {
      await this.#pace(marks.length);
      for (const mark of marks) {
        if (mark.first > run.last) break scan;
        if (mark.last < next) continue;
        if (mark.first > next) yield { first: next, last: mark.first - step, step, state: "issued", mark: undefined };
        const [first, last] = [Math.max(next, mark.first), Math.min(mark.last, run.last)];
        yield { first, last, step, state: stateOf(mark, steadyTime), mark };
        next = last + step;
      }
    }
    if (next <= run.last) yield { first: next, last: run.last, step, state: "issued", mark: undefined };
  }

  async *#marksFrom(series: Series, run: Run, counter: number): AsyncGenerator<readonly SlotMark[]> {
    const few = marksOfShortRun(this.#machine.tables, series, run);
    if (few !== undefined) {
      // The marks are copied, because apply changes them in place.
      yield [...few];
      return;
    }
    // The previous row may include the counter.
    const upTo = marksRangeUpTo(series, series.epoch, counter);
    const [row] = await scanRows(this.#state, { ...upTo, limit: 1, reverse: true });
    const gte = row?.key ?? marksKey(series, counter);
    const range = { ...marksRangeFrom(series), gte, limit: MARK_ROWS_PER_SCAN };
    for await (const { value } of eachRow(this.#state, range, this.#pause)) yield decodeMarks(value);
  }
}

function isSameSeries(one: SeriesRef, other: SeriesRef | undefined): boolean {
  return one.scopeKey === other?.scopeKey && one.period === other.period && one.prefix === other.prefix;
}

const NUMBERS_SHOWN = 5;

function repeatedText({ numbers, mayBeMore }: RepeatedNumbers): string {
  const shown = numbers.slice(0, NUMBERS_SHOWN).map(({ fullNumber }) => fullNumber);
  const rest = numbers.length - shown.length;
  const more = rest === 0 ? "" : ` and ${rest} more`;
  const verb = numbers.length === 1 ? "was" : "were";
  const doubt = mayBeMore ? "; there may be others" : "";
  return `${shown.join(", ")}${more} ${verb} issued twice without a release in between${doubt}`;
}

/** The counter at which a page begins in this series. */
export function counterAfter(after: GapPosition | undefined, { period, scopeKey, epoch }: Series): number {
  return after?.period === period && after.scopeKey === scopeKey && after.epoch === epoch ? after.counter + 1 : 0;
}

/** Slots between two runs; undefined if there are none. */
function skippedBefore({ first, step }: Run, before: Run | undefined): SlotRange | undefined {
  if (before === undefined || before.last + step >= first) return undefined;
  const [from, to] = [before.last + step, first - step];
  return { first: from, last: to - ((to - from) % step), step };
}

function* skippedFrom({ first, last, step }: SlotRange, from: number, passing?: AuditRecord): Generator<Stretch> {
  const begin = first >= from ? first : first + Math.ceil((from - first) / step) * step;
  if (begin <= last) yield { first: begin, last, step, state: "skipped", mark: undefined, passing };
}

function* partsWithin(stretches: readonly Stretch[], bounds: NumberRange): Generator<Stretch> {
  for (let index = indexFrom(stretches, bounds.first); ; index++) {
    const stretch = stretches[index];
    if (stretch === undefined || stretch.first > bounds.last) return;
    const part = within(stretch, bounds);
    if (part !== undefined) yield { ...stretch, ...part };
  }
}
