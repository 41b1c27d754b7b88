import { daysFromCivil, parseCivilDate } from "../../sequence/definition/civil-date.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { EMPTY_SCOPE } from "../../sequence/definition/template/template.js";
import { localDate } from "../../sequence/definition/time-zone.js";
import type { NumberRange } from "../../sequence/state/series.js";
import { placeFrom, replaceSlots, type SlotRange, sizeOf } from "../../sequence/state/slot-ranges.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { answerOf } from "../endpoint/results.js";

/** A line of an export. */
export type ExportedRecord = Readonly<Record<string, unknown>>;

export interface DatedNumbers extends SlotRange {
  readonly group: string;
  readonly isCancelled: boolean;
  /** Of reserved ones: when they are free again, ms since the epoch. */
  readonly freeAt: number | undefined;
  /** With `keepsCauses`: the record that reserved, released or voided them. */
  readonly cause: ExportedRecord | undefined;
}

export interface SeriesName {
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
}

interface Series extends SeriesName {
  readonly numbers: DatedNumbers[];
  /** Texts by counter, of the least and the greatest that were drawn for a group. */
  readonly texts: Map<string, Ends>;
}

interface Ends {
  readonly first: WrittenCounter;
  readonly last: WrittenCounter;
}

interface WrittenCounter {
  readonly counter: number;
  readonly text: string;
}

/** Numbers of one series whose documents belong together. */
export interface DocumentCount extends SeriesName {
  readonly group: string;
  readonly first: WrittenCounter;
  readonly last: WrittenCounter;
  readonly total: number;
  /** Of these, void or released. */
  readonly cancelled: number;
}

/** Follows the numbers of a sequence from record to record, by the dates of the documents that they were drawn for. */
export class NumbersByDocument {
  readonly #series = new Map<string, Series>();
  readonly #definition: Definition;
  readonly #groupOf: (day: number) => string | undefined;
  readonly #keepsCauses: boolean;

  /** @param groupOf of a day, in days since 1970-01-01; undefined: it is not asked for */
  constructor(definition: Definition, groupOf: (day: number) => string | undefined, { keepsCauses = false } = {}) {
    this.#definition = definition;
    this.#groupOf = groupOf;
    this.#keepsCauses = keepsCauses;
  }

  /** By `seriesKeyOf`. */
  get series(): ReadonlyMap<string, Series> {
    return this.#series;
  }

  /** Whether any of these numbers is asked for. */
  has(seriesKey: string, ranges: readonly NumberRange[]): boolean {
    const numbers = this.#series.get(seriesKey)?.numbers ?? [];
    return ranges.some(
      ({ first, last }) =>
        first <= last && (numbers[placeFrom(numbers, first)]?.first ?? Number.POSITIVE_INFINITY) <= last,
    );
  }

  /** @returns whether it is about a number that is asked for */
  read(record: ExportedRecord): boolean {
    const ranges = rangesOf(record["ranges"], Number(record["step"] ?? 1));
    if (ranges.length === 0) return false;
    const series = this.#seriesOf(record);
    switch (record["kind"]) {
      case "drawn":
      case "takenOver":
      case "reserved":
        return this.#draw(series, record, ranges);
      case "confirmed":
        return record["drawn"] === true
          ? this.#draw(series, record, ranges)
          : change(series, ranges, { isCancelled: false, freeAt: undefined, cause: undefined });
      case "released":
      case "voided":
        return change(series, ranges, {
          isCancelled: true,
          freeAt: undefined,
          cause: this.#keepsCauses ? record : undefined,
        });
      default:
        return false;
    }
  }

  /** @param now ms since the epoch: reservations that ran out by then are cancelled, others are no documents yet */
  counts(now: number): readonly DocumentCount[] {
    return [...this.#series.values()].flatMap((series) => countsOf(series, now));
  }

  #draw(series: Series, record: ExportedRecord, ranges: readonly SlotRange[]): boolean {
    const time = Date.parse(String(record["time"]));
    const date =
      parseCivilDate(String(record["document_date"] ?? "")) ?? localDate(time, this.#definition.zoneTransitions);
    const group = this.#groupOf(daysFromCivil(date));
    const limitMs = record["kind"] === "reserved" ? Number(record["limit_ms"] ?? 0) : undefined;
    const freeAt = limitMs === undefined ? undefined : time + limitMs;
    const cause = this.#keepsCauses && freeAt !== undefined ? record : undefined;
    for (const range of ranges) {
      const drawn = group === undefined ? undefined : { ...range, group, isCancelled: false, freeAt, cause };
      replaceSlots(series.numbers, range, drawn, areAlike);
    }
    if (group !== undefined) noteTexts(series, group, record, ranges);
    return group !== undefined;
  }

  #seriesOf(record: ExportedRecord): Series {
    const key = seriesKeyOf(record);
    let series = this.#series.get(key);
    if (series === undefined) {
      series = { ...seriesNameOf(record), numbers: [], texts: new Map() };
      this.#series.set(key, series);
    }
    return series;
  }
}

export function seriesNameOf({ period = "", scope_key: scopeKey = "", epoch = 0 }: ExportedRecord): SeriesName {
  return { period: String(period), scopeKey: String(scopeKey), epoch: Number(epoch) };
}

export function seriesKeyOf(record: ExportedRecord): string {
  const { period, scopeKey, epoch } = seriesNameOf(record);
  return `${period}/${epoch}/${scopeKey}`;
}

/** Looks up the latest draw of a counter, for what its records don't say. */
export function numberFinder(backend: Backend, prefix: string, options: ProposeOptions) {
  return async ({ period, scopeKey, epoch }: SeriesName, counter: number) => {
    const query = { kind: "counter", prefix, counter, period, scope: EMPTY_SCOPE, scopeKey } as const;
    const { numbers } = answerOf((await backend.query(query, "local", options)).answer, "number", prefix);
    return numbers.findLast(({ draw }) => (draw.epoch ?? 0) === epoch);
  };
}

type Standing = Pick<DatedNumbers, "isCancelled" | "freeAt" | "cause">;

/** They stay with their documents' dates. @returns whether there are any */
function change({ numbers }: Series, ranges: readonly SlotRange[], standing: Standing): boolean {
  const found = ranges.flatMap((range) => replaceSlots(numbers, range, undefined, areAlike));
  for (const one of found) replaceSlots(numbers, one, { ...one, ...standing }, areAlike);
  return found.length > 0;
}

function areAlike(one: DatedNumbers, other: DatedNumbers): boolean {
  return (
    one.group === other.group &&
    one.isCancelled === other.isCancelled &&
    one.freeAt === other.freeAt &&
    one.cause === other.cause
  );
}

function noteTexts({ texts }: Series, group: string, record: ExportedRecord, ranges: readonly SlotRange[]): void {
  const [from, to] = [ranges[0], ranges.at(-1)];
  if (from === undefined || to === undefined) return;
  const first = { counter: from.first, text: String(record["first_full_number"] ?? "") };
  const last = { counter: to.last, text: String(record["last_full_number"] ?? "") };
  const known = texts.get(group) ?? { first, last };
  texts.set(group, {
    first: first.counter < known.first.counter ? first : known.first,
    last: last.counter >= known.last.counter ? last : known.last,
  });
}

function countsOf({ numbers, texts, ...series }: Series, now: number): readonly DocumentCount[] {
  const groups = new Map<string, { first: number; last: number; total: number; cancelled: number }>();
  for (const { group, isCancelled, freeAt, ...range } of numbers) {
    if (freeAt !== undefined && freeAt > now) continue;
    const { first, last } = range;
    const count = groups.get(group) ?? { first, last, total: 0, cancelled: 0 };
    const size = sizeOf(range);
    count.total += size;
    if (isCancelled || freeAt !== undefined) count.cancelled += size;
    count.last = last;
    groups.set(group, count);
  }
  return [...groups].map(([group, { first, last, ...count }]) => {
    const ends = texts.get(group);
    const written = (counter: number) => {
      const known = [ends?.first, ends?.last].find((one) => one?.counter === counter);
      return known ?? { counter, text: "" };
    };
    return { ...series, group, first: written(first), last: written(last), ...count };
  });
}

export function rangesOf(value: unknown, step: number): readonly SlotRange[] {
  const listed: readonly unknown[] = Array.isArray(value) ? value : [];
  return listed.flatMap((range) => {
    const { first_counter: first, last_counter: last } = Object(range);
    return typeof first === "number" && typeof last === "number" ? [{ first, last, step }] : [];
  });
}
