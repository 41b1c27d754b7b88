import { daysFromCivil, parseCivilDate } from "../../sequence/definition/civil-date.js";
import { CLOSING_MODES, type Closing, type Days, withDays } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { localDate } from "../../sequence/definition/time-zone.js";
import { replaceSlots, type SlotRange } from "../../sequence/state/slot-ranges.js";
import { type ExportedRecord, NumbersByDocument, rangesOf, seriesKeyOf } from "../audit/by-document-date.js";

/** Entries in each list of a report: every one costs a lookup. */
export const LISTED_MAX = 5000;

export interface SkippedRange extends SlotRange {
  readonly cause: ExportedRecord;
}

const CHANGE_KINDS: ReadonlySet<unknown> = new Set(["reset", "configured", "explained", "deleted"]);

/** Reads all records of a sequence, oldest first, and keeps what matters to one period. */
export class PeriodRecords {
  /** Numbers whose documents are dated in the period. */
  readonly inside: NumbersByDocument;
  /** All others, grouped as "earlier" and "later". */
  readonly outside: NumbersByDocument;
  /** By `seriesKeyOf`. */
  readonly skipped = new Map<string, SkippedRange[]>();
  readonly changes: ExportedRecord[] = [];
  readonly afterClose: ExportedRecord[] = [];
  closed: ExportedRecord | undefined;
  omitted = 0;
  readonly definition: Definition;
  readonly days: Days;
  #closings: readonly Closing[] = [];
  #hasNumbers = false;

  constructor(definition: Definition, days: Days) {
    this.definition = definition;
    this.days = days;
    const side = (day: number) => (day < days.first ? "earlier" : day > days.last ? "later" : undefined);
    const inside = (day: number) => (side(day) === undefined ? "inside" : undefined);
    this.inside = new NumbersByDocument(definition, inside, { keepsCauses: true });
    this.outside = new NumbersByDocument(definition, side);
  }

  /** The weakest mode among the period's days. */
  get mode(): "open" | Closing["mode"] {
    const { first, last } = this.days;
    const touching = this.#closings.filter((one) => one.first <= last && one.last >= first);
    const closedDays = touching.reduce(
      (sum, one) => sum + Math.min(last, one.last) - Math.max(first, one.first) + 1,
      0,
    );
    if (closedDays <= last - first) return "open";
    return touching.every(({ mode }) => mode === "hard") ? "hard" : "soft";
  }

  /** In the sequence's time zone, in days since 1970-01-01. */
  dayOf(instant: unknown): number {
    return daysFromCivil(localDate(Date.parse(String(instant)), this.definition.zoneTransitions));
  }

  read(record: ExportedRecord): void {
    // Asked first: a draw for another period takes a released number away from this one.
    const wasInside = this.inside.has(seriesKeyOf(record), rangesOf(record["ranges"], 1));
    const isInside = this.inside.read(record);
    this.#hasNumbers ||= isInside;
    this.outside.read(record);
    this.#readSkipped(record);
    const isClosing = this.#readClosing(record);
    const mayRepeat = this.#mayRepeatNumbers(record);
    if (this.closed !== undefined) {
      if (wasInside || isInside || isClosing || mayRepeat) this.#list(this.afterClose, record);
    } else if (isClosing && this.mode !== "open") this.closed = record;
    else if (mayRepeat || this.#isChange(record)) this.#list(this.changes, record);
  }

  #list(list: ExportedRecord[], record: ExportedRecord): void {
    if (list.length < LISTED_MAX) list.push(record);
    else this.omitted++;
  }

  #isChange({ kind, time }: ExportedRecord): boolean {
    if (!CHANGE_KINDS.has(kind)) return false;
    const day = this.dayOf(time);
    return day >= this.days.first && day <= this.days.last;
  }

  /** A deletion or a forced reset, after which numbers of the period can be issued again. */
  #mayRepeatNumbers(record: ExportedRecord): boolean {
    if (record["kind"] === "deleted") return this.#hasNumbers;
    if (record["kind"] !== "reset" || record["force"] !== true) return false;
    const repeated = [{ first: Number(record["new_value"]) + 1, last: Number(record["old_value"]) }];
    for (let epoch = Number(record["epoch"]) - 1; epoch >= 0; epoch--) {
      if (this.inside.has(seriesKeyOf({ ...record, epoch }), repeated)) return true;
    }
    return false;
  }

  /** @returns whether it closed or reopened any of the period's days */
  #readClosing(record: ExportedRecord): boolean {
    if (record["kind"] === "deleted") this.#closings = [];
    if (record["kind"] !== "periodClosed") return false;
    const [from, to] = [record["first_day"], record["last_day"]].map((text) => parseCivilDate(String(text)));
    if (from === undefined || to === undefined) return false;
    const days = { first: daysFromCivil(from), last: daysFromCivil(to) };
    const mode = CLOSING_MODES.find((one) => one === record["mode"]);
    this.#closings = withDays(this.#closings, days, mode);
    return days.first <= this.days.last && days.last >= this.days.first;
  }

  #readSkipped(record: ExportedRecord): void {
    const key = seriesKeyOf(record);
    const isReset = record["kind"] === "reset";
    const step = isReset ? this.definition.step : Number(record["step"] ?? 1);
    const skipped = this.skipped.get(key) ?? [];
    // A reset can go back over skipped numbers, and an import can fill them.
    const undone = isReset
      ? [{ first: Number(record["new_value"]) + step, last: Number.POSITIVE_INFINITY }]
      : rangesOf(record["ranges"], step);
    for (const range of undone) replaceSlots(skipped, range, undefined, () => false);
    for (const range of rangesOf([record["skipped"]], step)) {
      replaceSlots(skipped, range, { ...range, cause: record }, () => false);
      this.skipped.set(key, skipped);
    }
  }
}
