import { type CivilDate, civilFromDays } from "../definition/civil-date.js";
import { dayText } from "../definition/closed-periods.js";
import { indexFrom, type SlotRange, sizeOf, within } from "../state/slot-ranges.js";
import { computeFigures, type Figures, type PeriodSeries, periodSeries, rangeFigures } from "./figures.js";
import { type Change, LISTED_MAX, type PeriodRecords } from "./period-records.js";
import { type ExportedRecord, readRanges, type SeriesName, seriesId, seriesName } from "./records.js";

/** What a report needs from the state, because the period's own records don't say it. */
export interface ReportLookups {
  /** Finds the latest draw of a counter. */
  number(series: SeriesName, counter: number): Promise<LookedUpNumber | undefined>;
  /** Lists all numbers that were drawn or imported, ascending. */
  runs(series: SeriesName): Promise<readonly Run[]>;
  /** Lists the skipped numbers in a range between two runs, with the day that they count for. */
  skipped(series: SeriesName, range: SlotRange): Promise<readonly (SlotRange & { readonly day: number })[]>;
  /** Lists the counters that resets and imports moved over, ascending, including those between two steps. */
  passed(series: SeriesName): readonly SlotRange[];
  /** Anything shorter is only the room between two steps, in every series. */
  readonly shortestJump: number;
}

interface Run extends SlotRange {
  /** Imported without moving the counter. */
  readonly isFill?: true;
}

export interface LookedUpNumber {
  readonly day: number;
  readonly documentRef: string;
  /** Formats a counter like this number, optionally for another date. */
  write(counter: number, date?: CivilDate): string;
}

export type ReportLists = Awaited<ReturnType<ReportWriter["write"]>>;

type Counters = SeriesName & { readonly first_counter: number; readonly last_counter: number };

const JUMP_REASON = "the counter continued above the numbers issued under other settings, so that none is issued twice";

/** Completes a period's figures with full numbers, descriptions, and what lies between its numbers. */
export class ReportWriter {
  readonly #records: PeriodRecords;
  readonly #lookups: ReportLookups;
  readonly #series: ReadonlyMap<string, PeriodSeries>;

  readonly #otherPeriods: Awaited<ReturnType<ReportWriter["otherPeriod"]>>[] = [];
  readonly #jumps: (Counters & {
    first_full_number: string;
    last_full_number: string;
    count: number;
    reason: string;
  })[] = [];
  #omitted = 0;

  /** @param now ms since the epoch */
  constructor(records: PeriodRecords, lookups: ReportLookups, now: number) {
    this.#records = records;
    this.#lookups = lookups;
    this.#series = new Map(periodSeries(records, now).map((series) => [seriesId(series.name), series]));
  }

  async write() {
    const { changes, closed, afterClose } = this.#records;
    const figures = computeFigures(this.#records, [...this.#series.values()]);
    const described = (listed: Figures["changes"], sources: readonly Change[]) =>
      mapSequentially(listed, async (one, place) => ({ ...one, description: await this.#describe(sources[place]) }));
    const lists = {
      series: await mapSequentially(figures.series, (series) => this.#writeSeries(series)),
      gaps: await mapSequentially(figures.gaps, (gap) => this.#writeGap(gap)),
      open: await mapSequentially(figures.open, (gap) => this.#writeGap(gap)),
      changes: await described(figures.changes, changes),
      closed: figures.closed && { ...figures.closed, description: await this.#describe(closed && { record: closed }) },
      after_close: await described(figures.after_close, afterClose),
    };
    const between = { other_periods: this.#otherPeriods, jumps: this.#jumps };
    return { ...figures, ...lists, ...between, omitted: figures.omitted + this.#omitted };
  }

  async #text(series: SeriesName, counter: number): Promise<string> {
    return (await this.#lookups.number(series, counter))?.write(counter) ?? String(counter);
  }

  async #texts(range: Counters) {
    const first = await this.#text(range, range.first_counter);
    const last = range.last_counter === range.first_counter ? first : await this.#text(range, range.last_counter);
    return { first_full_number: first, last_full_number: last };
  }

  async #writeSeries(series: Figures["series"][number]) {
    const runs = await this.#lookups.runs(series);
    const [previous, next] = [drawnBefore(runs, series.first_counter), drawnAfter(runs, series.last_counter)];
    await this.#listBetween(seriesName(series), runs, {
      first: previous ?? series.first_counter,
      last: series.last_counter,
    });
    return {
      ...series,
      ...(await this.#texts(series)),
      previous_full_number: previous === undefined ? null : await this.#text(series, previous),
      next_full_number: next === undefined ? null : await this.#text(series, next),
    };
  }

  async #writeGap(gap: Figures["gaps"][number]) {
    if (gap.state === "skipped") return { ...gap, ...(await this.#undrawnTexts(gap)), document_ref: "" };
    const found = await this.#lookups.number(gap, gap.first_counter);
    return { ...gap, ...(await this.#texts(gap)), document_ref: found?.documentRef ?? "" };
  }

  /** Formats numbers that were never drawn like the period's own, if one pattern fits them all; otherwise as bare counters. */
  async #undrawnTexts(range: Counters) {
    const { first_counter: first, last_counter: last } = range;
    const own = this.#records.numbers.series.get(seriesId(range))?.numbers ?? [];
    const near =
      own.length > 0 ? [own.at(0)?.first, own.at(-1)?.last] : [drawnBefore(await this.#lookups.runs(range), first)];
    const models = await mapSequentially(near, async (one) =>
      one === undefined ? undefined : this.#lookups.number(range, one),
    );
    const [model, other = model] = models;
    const otherDate = own.length > 0 ? undefined : civilFromDays(this.#records.days.first);
    const fits = model !== undefined && model.write(first) === other?.write(first, otherDate);
    const write = (counter: number) => (fits ? model.write(counter) : String(counter));
    return { first_full_number: write(first), last_full_number: write(last) };
  }

  /** Accounts for every counter after `bounds.first` and up to `bounds.last` that isn't the period's own. */
  async #listBetween(series: SeriesName, runs: readonly Run[], bounds: { first: number; last: number }) {
    const own = this.#series.get(seriesId(series))?.ranges ?? [];
    const start = indexFrom(runs, bounds.first);
    const steps = largestSteps(runs);
    for (const [index, run] of runs.slice(start, indexFrom(runs, bounds.last) + 1).entries()) {
      const before = index === 0 ? undefined : runs[start + index - 1];
      const hole = before && within({ ...run, first: before.last + run.step }, { first: 0, last: run.first - 1 });
      const shortestJump = Math.max(steps[start + index] ?? 1, this.#lookups.shortestJump);
      for (const range of without(hole, own)) await this.#listUndrawn(series, range, run, shortestJump);
      for (const range of without(within(run, { first: bounds.first + 1, last: bounds.last }), own)) {
        if (this.#hasRoom(this.#otherPeriods)) this.#otherPeriods.push(await this.otherPeriod(series, range));
      }
    }
  }

  /**
   * @param next the run after the hole
   * @param shortestJump anything shorter is only the room between two steps of an import
   */
  async #listUndrawn(series: SeriesName, hole: SlotRange, next: SlotRange, shortestJump: number): Promise<void> {
    const skipped = await this.#lookups.skipped(series, hole);
    for (const range of skipped) {
      if (this.#hasRoom(this.#otherPeriods)) this.#otherPeriods.push(await this.otherPeriod(series, range, range.day));
    }
    // A reset can leave the counter between two steps, or precede a change of step. That leaves room, but isn't a jump.
    const room = within(hole, { first: 0, last: next.first - next.step });
    const passed = this.#lookups.passed(series).map((range) => ({ ...range, first: range.first - next.step + 1 }));
    for (const range of without(room, skipped).flatMap((part) => without(part, passed))) {
      if (sizeOf(range) * range.step < shortestJump) continue;
      const jump = { ...series, ...rangeFigures(range), reason: JUMP_REASON };
      if (this.#hasRoom(this.#jumps)) this.#jumps.push({ ...jump, ...(await this.#undrawnTexts(jump)) });
    }
  }

  #hasRoom(list: readonly unknown[]): boolean {
    if (list.length < LISTED_MAX) return true;
    this.#omitted++;
    return false;
  }

  /** Describes a range that counts for other periods, by the dates of its first and last number. */
  async otherPeriod(series: SeriesName, range: SlotRange, skippedOn?: number) {
    const counters = { ...series, ...rangeFigures(range) };
    const dayOf = async (counter: number) => skippedOn ?? (await this.#lookups.number(series, counter))?.day ?? 0;
    const [first, last] = [await dayOf(range.first), await dayOf(range.last)];
    const sides = new Set([first, last].map((day) => (day < this.#records.days.first ? "earlier" : "later")));
    return {
      ...counters,
      ...(await (skippedOn === undefined ? this.#texts(counters) : this.#undrawnTexts(counters))),
      state: skippedOn === undefined ? "drawn" : "skipped",
      dated: sides.size === 1 ? [...sides].join() : "earlier and later",
      first_date: dayText(first),
      last_date: dayText(last),
    };
  }

  async #describe({ record = {}, settlesOpen = false }: Partial<Change> = {}): Promise<string> {
    const { kind, document_ref: document } = record;
    const forDocument = document === undefined ? "" : ` for ${document}`;
    if (kind === "periodClosed") return describeClosing(record);
    if (kind === "deleted") return "sequence deleted: its numbers can be issued twice";
    if (kind === "explained") return `explanation${forDocument}`;
    if (kind === "configured") return describeSettings(record);
    if (kind === "reset") return describeReset(record);
    if (kind === "dateCorrected") {
      return `date of ${record["first_full_number"]} corrected from ${record["old_document_date"]} to ${record["document_date"]}`;
    }
    const ranges = readRanges(record);
    const ends = { first_counter: ranges.at(0)?.first ?? 0, last_counter: ranges.at(-1)?.last ?? 0 };
    const { first_full_number: first, last_full_number: last } = await this.#texts({ ...seriesName(record), ...ends });
    const verb = `${kind === "takenOver" ? "imported" : kind}${record["reused"] === undefined ? "" : " again"}`;
    const note = settlesOpen ? " (its reservation was open at the close)" : "";
    return `${first === last ? first : `${first} to ${last}`} ${verb}${forDocument}${note}`;
  }
}

async function mapSequentially<Item, Mapped>(
  items: readonly Item[],
  map: (item: Item, place: number) => Promise<Mapped>,
) {
  const mapped: Mapped[] = [];
  for (const [index, item] of items.entries()) mapped.push(await map(item, index));
  return mapped;
}

/**
 * For each run, the largest step among the fills of its hole and the run that ends the hole. Any of them may have recorded
 * the hole in its own step.
 */
function largestSteps(runs: readonly Run[]): readonly number[] {
  const steps: number[] = [];
  let largest = 1;
  for (const [index, { step, isFill }] of runs.entries()) {
    largest = Math.max(largest, step);
    if (isFill === true && index < runs.length - 1) continue;
    while (steps.length <= index) steps.push(largest);
    largest = 1;
  }
  return steps;
}

export function drawnBefore(runs: readonly SlotRange[], counter: number): number | undefined {
  const index = indexFrom(runs, counter);
  const run = runs[index];
  return (run && within(run, { first: 0, last: counter - 1 }))?.last ?? runs[index - 1]?.last;
}

export function drawnAfter(runs: readonly SlotRange[], counter: number): number | undefined {
  const run = runs[indexFrom(runs, counter + 1)];
  return run && within(run, { first: counter + 1, last: run.last })?.first;
}

/** The parts of a range that none of the ascending ranges covers. */
function without(range: SlotRange | undefined, ranges: readonly SlotRange[]): readonly SlotRange[] {
  if (range === undefined) return [];
  const parts: SlotRange[] = [];
  let first = range.first;
  for (const item of ranges.slice(indexFrom(ranges, range.first), indexFrom(ranges, range.last) + 1)) {
    const part = within(range, { first, last: item.first - 1 });
    if (part !== undefined) parts.push(part);
    first = item.last + 1;
  }
  const rest = within(range, { first, last: range.last });
  return rest === undefined ? parts : [...parts, rest];
}

function describeClosing({ period, mode, first_day: firstDay, hard_until: until }: ExportedRecord): string {
  if (mode === "open") return `${period} reopened`;
  if (mode === "soft" || String(until) < String(firstDay)) return `${period} closed`;
  return `${period} closed permanently${until === undefined ? "" : ` up to ${until}`}`;
}

function describeSettings({ version, change }: ExportedRecord): string {
  if (version === 1) return "sequence created";
  const settings = Object.entries(Object(change)).map(([name, value]) => `${name} ${JSON.stringify(value)}`);
  return `settings changed: ${settings.join(", ")}`;
}

function describeReset({ old_value: from, new_value: to, force, scope_key: scope }: ExportedRecord): string {
  const moved = `counter${scope === undefined ? "" : ` of ${scope}`} moved from ${from} to ${to}`;
  return force === true && Number(to) < Number(from) ? `${moved} by force: numbers can be issued twice` : moved;
}
