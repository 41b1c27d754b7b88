import type { StateStore } from "../../../raft/machine.js";
import type { Definition } from "../../definition/definition.js";
import type { Gap, GapPosition } from "../../queries/gaps.js";
import { runFrom } from "../../slots/slots.js";
import type { NumberRange, Series } from "../../state/series.js";
import { sizeOf, within } from "../../state/slot-ranges.js";
import { spansOf, spansWithin } from "../audit/journal-scan.js";
import type { ReadingNode } from "../audit/reader.js";
import { seriesKey } from "../codec/row-keys.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { type GapPage, LOOKUP_COST } from "./gap-page.js";
import { counterAfter, type GapScan, type Stretch } from "./gap-scan.js";
import { countersDrawnIn } from "./recent-draws.js";
import { documentDate } from "./slot-history.js";

const LAST_COUNTER = Number.MAX_SAFE_INTEGER;

/** Lists numbers that are still `issued`, one entry per draw. Imported numbers are left out: another system issued them. */
export class UnconfirmedScan {
  readonly #state: StateStore;
  readonly #machine: SequenceMachine;
  readonly #node: ReadingNode;
  readonly #scan: GapScan;

  constructor(state: StateStore, machine: SequenceMachine, node: ReadingNode, scan: GapScan) {
    this.#state = state;
    this.#machine = machine;
    this.#node = node;
    this.#scan = scan;
  }

  /** Adds a sequence's entries to the page. @returns where it stopped; undefined at the sequence's end */
  async fill(page: GapPage, prefix: string, after: GapPosition | undefined): Promise<GapPosition | undefined> {
    for await (const [series, counters] of this.#candidates(page, prefix, after)) {
      const { period, scopeKey, epoch } = series;
      const from = counterAfter(after, series);
      if (page.isFull && counters.length === 0) return { period, scopeKey, epoch, counter: from - 1 };
      page.work += LOOKUP_COST;
      for (const range of spansWithin(counters, { first: from, last: LAST_COUNTER })) {
        const counter = await this.#addDraws(page, series, range);
        if (counter !== undefined) return { period, scopeKey, epoch, counter };
      }
    }
    return undefined;
  }

  /** @returns the counter after which the page was full; undefined if all of them fit */
  async #addDraws(page: GapPage, series: Series, counters: NumberRange): Promise<number | undefined> {
    const { since = 0, before = Number.POSITIVE_INFINITY, withOwned = false } = page.query.unconfirmed ?? {};
    for await (const [first, gap] of this.#issuedByDraw(series, counters, since, page)) {
      if (page.isFull) return first - 1;
      page.work += gap === undefined ? 1 : LOOKUP_COST;
      if (gap?.owner !== undefined && !withOwned) continue;
      const { kind, time = since } = gap?.draw ?? {};
      if (gap !== undefined && kind !== "takenOver" && time >= since && time < before) page.gaps.push(gap);
    }
    return undefined;
  }

  /**
   * Yields series in order, each with the counters that it may have drawn in the query's time. Bisection finds where
   * those begin, but it has to visit every series, and misses reused numbers. So if a sequence keeps adding series, or
   * reuses numbers, the journal of that time is tried first.
   */
  async *#candidates(
    page: GapPage,
    prefix: string,
    after: GapPosition | undefined,
  ): AsyncGenerator<[Series, readonly NumberRange[]]> {
    const { since = 0 } = page.query.unconfirmed ?? {};
    const sequence = this.#machine.tables.sequence(prefix);
    if (sequence === undefined) return;
    const mayReuse = since > 0 && this.#hasEverReused(sequence.definition);
    const prefersJournal = since > 0 && (mayReuse || sequence.definition.resetRule !== "never");
    // The sequences of a pattern share entries, which each of them would decode again.
    const drawn = prefersJournal && prefix === page.query.prefix ? await this.#drawnInTime(page) : undefined;
    if (drawn === undefined) {
      for await (const series of this.#scan.seriesOf(prefix, after))
        yield [series, await this.#countersSince(series, since, mayReuse, page)];
      return;
    }
    const start = after === undefined ? "" : seriesKey({ prefix, ...after });
    for (const one of drawn.filter((series) => seriesKey(series) >= start)) {
      for (const series of this.#scan.epochsOf(one, after)) yield [series, one.counters];
    }
  }

  async #countersSince(series: Series, since: number, mayReuse: boolean, page: GapPage) {
    if (this.#isBefore(series.lastGenerated ?? since, since)) return [];
    const first = since === 0 || mayReuse ? 0 : await this.#firstSince(series, since, page);
    return [{ first, last: LAST_COUNTER }];
  }

  #hasEverReused({ prefix, version, gapPolicy }: Definition): boolean {
    for (let earlier = 1; earlier < version; earlier++) {
      if (this.#machine.tables.definitionVersion(prefix, earlier).gapPolicy === "reuse") return true;
    }
    return gapPolicy === "reuse";
  }

  #drawnInTime({ query: { prefix, unconfirmed } }: GapPage) {
    const { since: from = 0, before: to = Number.POSITIVE_INFINITY } = unconfirmed ?? {};
    const newest = this.#node.appliedIndex();
    const inTime = spansOf(
      this.#state,
      { from, to },
      { newest, clockSetBackAt: this.#machine.tables.clockSetBackAt() },
    );
    const spans = inTime.map(({ first, last }) => ({ first, last: Math.min(last, newest) }));
    return countersDrawnIn(this.#state, this.#machine, { prefix, spans }, this.#node.pause);
  }

  /** A counter below which nothing was drawn at that time or later, in a series that never reused a number. */
  async #firstSince(series: Series, since: number, page: GapPage): Promise<number> {
    // Imports fill holes in any order, so only the runs that advanced the counter are in the order of time.
    const counted = { ...series, hasFills: false };
    let low = 0;
    for (let high = series.current + 1; low < high; page.work += LOOKUP_COST) {
      const middle = low + Math.floor((high - low) / 2);
      const run = runFrom(this.#machine.tables, counted, middle);
      const counter = run && within(run, { first: middle, last: high - 1 })?.first;
      const use = counter === undefined ? undefined : await this.#scan.latestUse(series, counter);
      if (counter !== undefined && use !== undefined && this.#isBefore(use.draw.time, since)) low = counter + 1;
      else high = middle;
    }
    return low;
  }

  /** Whether a draw, and so every earlier one, was before a time. If the clock was set back, those can have later times. */
  #isBefore(drawnAt: number, time: number): boolean {
    return drawnAt + this.#node.setBackMs() < time;
  }

  /**
   * Yields `[first counter, numbers]` for each draw that still has issued numbers. For a stretch with nothing to list,
   * it yields `[first counter]` alone, so that the caller can count the work and end the page there.
   */
  async *#issuedByDraw(
    series: Series,
    counters: NumberRange,
    since: number,
    page: GapPage,
  ): AsyncGenerator<[number, Gap?]> {
    for await (const stretch of this.#scan.stretchesOf(series, counters.first, page.steadyTime, false)) {
      if (stretch.first > counters.last) return;
      if (stretch.state === "issued" && since > 0) page.work += LOOKUP_COST;
      // A stretch's slots were drawn in order. If its last one was drawn before `since`, one lookup rules out all of
      // them.
      if (stretch.state !== "issued" || (since > 0 && (await this.#wasDrawnBefore(series, stretch, since)))) {
        yield [stretch.first];
        continue;
      }
      for (let first = stretch.first; first <= Math.min(stretch.last, counters.last); ) {
        const gap = await this.#drawAt(series, { ...stretch, first });
        yield [first, gap];
        first = gap.last + stretch.step;
      }
    }
  }

  async #wasDrawnBefore(series: Series, { last, mark }: Stretch, time: number): Promise<boolean> {
    const draw = mark === undefined ? (await this.#scan.latestUse(series, last))?.draw : undefined;
    return draw?.kind === "drawn" && this.#isBefore(draw.time, time);
  }

  /** The slots at the start of a stretch that one command drew. */
  async #drawAt(series: Series, { first, last: end, step, state }: Stretch): Promise<Gap> {
    const { prefix, period, scopeKey, epoch } = series;
    const use = await this.#scan.latestUse(series, first);
    const range = use?.draw.ranges?.find((range) => range.first <= first && first <= range.last);
    const last = Math.min(end, range?.last ?? first);
    const render = use && this.#machine.history.renderers.renderer(use.definition, use.date, use.scope);
    const numbers = render && { first: render(first), last: render(last) };
    const slots = { prefix, period, scopeKey, epoch, first, last, count: sizeOf({ first, last, step }), state };
    const owner = this.#node.documentOwners?.find(({ machine }) => use?.joinedMachines.includes(machine));
    return {
      ...slots,
      numbers,
      draw: use?.draw,
      changes: use?.changes ?? [],
      ...(use && { date: documentDate(use) }),
      ...(owner && { owner: owner.name }),
    };
  }
}
