import type { NumberRange } from "../state/series.js";
import { indexFrom, replaceSlots, type SlotRange } from "../state/slot-ranges.js";
import { type ExportedRecord, isDraw, readRanges, type SeriesName, seriesId, seriesName } from "./records.js";

export interface DatedNumbers extends SlotRange {
  /** What `groupOf` made of the document's date, such as its month. */
  readonly group: string;
  readonly state: "in_use" | "void" | "released" | "reserved";
  /** When a reservation expires, ms since the epoch. */
  readonly freeAt: number | undefined;
  /** The record that reserved, released or voided the numbers, if causes are kept. */
  readonly cause: ExportedRecord | undefined;
  /** Drawn, and neither confirmed nor released or voided since. Only tracked if causes are kept. */
  readonly isUnconfirmed: boolean;
}

export interface DatedSeries {
  readonly name: SeriesName;
  /** Ascending. */
  readonly numbers: DatedNumbers[];
}

type Status = Pick<DatedNumbers, "state" | "freeAt" | "cause" | "isUnconfirmed">;

const IN_USE: Status = { state: "in_use", freeAt: undefined, cause: undefined, isUnconfirmed: false };

/** Tracks the numbers of a sequence through its records, grouped by their documents' dates. */
export class NumbersByDate {
  /** By `seriesId`. */
  readonly series = new Map<string, DatedSeries>();
  readonly #groupOf: (record: ExportedRecord) => string | undefined;
  readonly #keepsCauses: boolean;

  /** @param groupOf names the group of the numbers that a record draws or redates; undefined: they aren't tracked */
  constructor(groupOf: (record: ExportedRecord) => string | undefined, { keepsCauses = false } = {}) {
    this.#groupOf = groupOf;
    this.#keepsCauses = keepsCauses;
  }

  /** Whether any number of the range is tracked. */
  has(id: string, { first, last }: NumberRange): boolean {
    const numbers = this.series.get(id)?.numbers ?? [];
    return first <= last && (numbers[indexFrom(numbers, first)]?.first ?? Number.POSITIVE_INFINITY) <= last;
  }

  /** @returns the tracked numbers that the record changed, as they were before, and those that it added */
  read(record: ExportedRecord): readonly DatedNumbers[] {
    const ranges = readRanges(record);
    if (ranges.length === 0) return [];
    const { kind } = record;
    if (isDraw(record) || kind === "dateCorrected") return this.#add(record, ranges);
    const numbers = this.series.get(seriesId(record))?.numbers ?? [];
    const state = kind === "voided" ? "void" : "released";
    const status: Status = kind === "confirmed" ? IN_USE : { ...IN_USE, state, cause: this.#cause(record) };
    const found = ranges.flatMap((range) => replaceSlots(numbers, range, undefined, areAlike));
    for (const item of found) replaceSlots(numbers, item, { ...item, ...status }, areAlike);
    return found;
  }

  /** A released number that is drawn again leaves its earlier group, as does one whose date is corrected. */
  #add(record: ExportedRecord, ranges: readonly SlotRange[]): readonly DatedNumbers[] {
    const group = this.#groupOf(record);
    const id = seriesId(record);
    if (group !== undefined && !this.series.has(id)) this.series.set(id, { name: seriesName(record), numbers: [] });
    const numbers = this.series.get(id)?.numbers;
    if (numbers === undefined) return [];
    const status = this.#statusAfter(record);
    const changed: DatedNumbers[] = [];
    for (const { first, last, step } of ranges) {
      // A date correction keeps what is known about the number.
      const before = record["kind"] === "dateCorrected" ? numbers[indexFrom(numbers, first)] : undefined;
      const { state, freeAt, cause, isUnconfirmed } =
        before?.state === status.state && before.first <= first ? before : status;
      const added = group === undefined ? undefined : { first, last, step, group, state, freeAt, cause, isUnconfirmed };
      changed.push(...replaceSlots(numbers, { first, last }, added, areAlike));
      if (added !== undefined) changed.push(added);
    }
    return changed;
  }

  /**
   * The status of numbers that a record adds. If a correction brings one from an untracked group, it is unknown whether
   * it was confirmed, and the correction stands in for the record that voided it.
   */
  #statusAfter(record: ExportedRecord): Status {
    if (record["is_void"] === true) return { ...IN_USE, state: "void", cause: this.#cause(record) };
    if (record["kind"] === "drawn" && this.#keepsCauses) return { ...IN_USE, isUnconfirmed: true };
    if (record["kind"] !== "reserved") return IN_USE;
    const freeAt = Date.parse(String(record["time"])) + Number(record["limit_ms"] ?? 0);
    return { ...IN_USE, state: "reserved", freeAt, cause: this.#cause(record) };
  }

  #cause(record: ExportedRecord): ExportedRecord | undefined {
    return this.#keepsCauses ? record : undefined;
  }
}

/** The state at a time, ms since the epoch: an expired reservation counts as released. */
export function stateAt({ state, freeAt }: DatedNumbers, now: number): DatedNumbers["state"] {
  return freeAt !== undefined && freeAt <= now ? "released" : state;
}

function areAlike(a: DatedNumbers, b: DatedNumbers): boolean {
  return (
    a.group === b.group &&
    a.state === b.state &&
    a.freeAt === b.freeAt &&
    a.cause === b.cause &&
    a.isUnconfirmed === b.isUnconfirmed
  );
}
