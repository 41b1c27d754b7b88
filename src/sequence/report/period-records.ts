import { type Closing, type Days, dayText, includesDay, withClosing } from "../definition/closed-periods.js";
import { indexFrom, replaceSlots, type SlotRange, sizeOf, within } from "../state/slot-ranges.js";
import type { RecordDays } from "./calendar.js";
import { NumbersByDate } from "./numbers-by-date.js";
import { type ExportedRecord, readDay, readRanges, type SeriesName, seriesId, seriesName } from "./records.js";
import { EXPIRED_REASON, type Explainable, explainSkipped, type SkippedPart, skippedParts } from "./skipped-parts.js";

/** The maximum number of entries in each list of a report. Each costs a lookup. */
export const LISTED_MAX = 5000;

type SkippedRange = Explainable<ExportedRecord>;

export interface Change {
  readonly record: ExportedRecord;
  /** It settles a reservation that was open when the period was closed. */
  readonly settlesOpen?: boolean;
}

/** Records of these kinds are listed in the period in which they were written. */
const SEQUENCE_CHANGES: ReadonlySet<unknown> = new Set(["reset", "configured", "deleted"]);

/**
 * Reads a sequence's records, oldest first, and keeps what counts for one period. Records that don't affect the period may be left
 * out: a node reads only those that its month index names, and an auditor's file starts with the first one that does.
 */
export class PeriodRecords {
  readonly numbers: NumbersByDate;
  /** The skipped numbers that count for the period, by `seriesId`. */
  readonly skipped = new Map<string, { readonly name: SeriesName; readonly ranges: SkippedRange[] }>();
  /** Noteworthy records, such as resets and date corrections, from before the period was closed. */
  readonly changes: Change[] = [];
  /** The records that affected the period after it was closed. */
  readonly afterClose: Change[] = [];
  /** The record that first closed the whole period. */
  closed: ExportedRecord | undefined;
  /** How many records didn't fit into those two lists. */
  omitted = 0;
  readonly days: Days;
  readonly #dates: RecordDays;
  readonly #countsSkipped: boolean;
  #closings: readonly Closing[] = [];
  /** A number of the period was confirmed without a reservation: the sequence's callers confirm what they draw. */
  #usesConfirmations = false;
  #atHardClose: { readonly unconfirmed: number | null } | undefined;

  /**
   * @param countsSkipped false to ignore skipped numbers. `folio verify` does that for reports from old versions of
   * Folio, which assigned them to periods differently.
   */
  constructor(dates: RecordDays, days: Days, { countsSkipped = true } = {}) {
    this.#dates = dates;
    this.days = days;
    this.#countsSkipped = countsSkipped;
    const groupOf = (record: ExportedRecord) => (this.#includes(dates.documentDay(record)) ? "inside" : undefined);
    this.numbers = new NumbersByDate(groupOf, { keepsCauses: true });
  }

  /**
   * How far the period is closed: "open" if any day is open, else "soft" if any is soft-closed, else "hard". Also the
   * last hard-closed day.
   */
  get closing(): { readonly mode: string; readonly hard_until: string | null } {
    const { first, last } = this.days;
    const clipped = this.#closings
      .map((closing) => ({ ...closing, first: Math.max(first, closing.first), last: Math.min(last, closing.last) }))
      .filter((candidate) => candidate.first <= candidate.last);
    const isClosed = clipped.reduce((days, item) => days + item.last - item.first + 1, 0) > last - first;
    const weakest = clipped.every(({ mode }) => mode === "hard") ? "hard" : "soft";
    const hard = clipped.findLast(({ mode }) => mode === "hard");
    return { mode: isClosed ? weakest : "open", hard_until: hard === undefined ? null : dayText(hard.last) };
  }

  /**
   * How many numbers in use were never confirmed; null if confirmations aren't used. A hard close freezes this count,
   * like every other figure.
   */
  get unconfirmed(): number | null {
    if (this.#atHardClose !== undefined) return this.#atHardClose.unconfirmed;
    if (!this.#usesConfirmations) return null;
    const ranges = [...this.numbers.series.values()].flatMap(({ numbers }) => numbers);
    return ranges.reduce((count, range) => count + (range.isUnconfirmed ? Math.floor(sizeOf(range)) : 0), 0);
  }

  /** @returns whether the record affects the period */
  read(record: ExportedRecord): boolean {
    const { kind } = record;
    const numbers = this.numbers.read(record);
    const maySkip = kind === "reset" || kind === "takenOver" || (record["skipped"] ?? record["unused"]) !== undefined;
    const changesGaps = maySkip && this.#countsSkipped && this.#readSkipped(record);
    const isClosing = this.#readClosing(record);
    this.#readConfirmations(record, numbers.length > 0);
    const isNoteworthy =
      (kind === "dateCorrected" && numbers.length > 0) ||
      (kind === "reset" && changesGaps) ||
      (kind === "explained" && this.#readExplanation(record)) ||
      this.#mayRepeatNumbers(record);
    const affects = numbers.length > 0 || changesGaps || isClosing || isNoteworthy;
    if (this.closed !== undefined) {
      const closedAt = Number(this.closed["record"]);
      const settlesOpen = numbers.some(
        ({ state, cause }) => state === "reserved" && Number(cause?.["record"]) < closedAt,
      );
      if (affects) this.#list(this.afterClose, { record, settlesOpen: settlesOpen && record["reused"] === undefined });
    } else if (isClosing && this.closing.mode !== "open") this.closed = record;
    else if (isNoteworthy || (SEQUENCE_CHANGES.has(kind) && this.#includes(this.#dates.writtenOn(record)))) {
      this.#list(this.changes, { record });
      return true;
    }
    return affects;
  }

  #readConfirmations({ kind, reservation }: ExportedRecord, isOfPeriod: boolean): void {
    if (kind === "confirmed" && !reservation && isOfPeriod) this.#usesConfirmations = true;
    if (kind === "periodClosed" && this.closing.mode === "hard")
      this.#atHardClose ??= { unconfirmed: this.unconfirmed };
  }

  #includes(day: number): boolean {
    return includesDay(this.days, day);
  }

  #list(list: Change[], change: Change): void {
    if (list.length < LISTED_MAX) list.push(change);
    else this.omitted++;
  }

  /**
   * An explanation belongs to the period of its document or gap. Without one, it belongs to the period that is open when
   * it is written.
   * @returns whether that is this period
   */
  #readExplanation(record: ExportedRecord): boolean {
    const [gap] = readRanges(record, "gap");
    if (gap !== undefined) return explainSkipped(this.skipped.get(seriesId(record))?.ranges ?? [], gap, record);
    const hasDocument = record["document_date"] !== undefined;
    return (hasDocument || this.closed === undefined) && this.#includes(this.#dates.documentDay(record));
  }

  /** Detects a deletion or a forced reset, after which numbers of the period can be issued again. */
  #mayRepeatNumbers(record: ExportedRecord): boolean {
    if (record["kind"] === "deleted") return this.numbers.series.size > 0;
    if (record["kind"] !== "reset" || record["force"] !== true) return false;
    const repeated = { first: Number(record["new_value"]) + 1, last: Number(record["old_value"]) };
    for (let epoch = Number(record["epoch"]) - 1; epoch >= 0; epoch--) {
      if (this.numbers.has(seriesId({ ...record, epoch }), repeated)) return true;
    }
    return false;
  }

  /** @returns whether the record closed or reopened any of the period's days */
  #readClosing(record: ExportedRecord): boolean {
    if (record["kind"] === "deleted") this.#closings = [];
    if (record["kind"] !== "periodClosed") return false;
    const [first, last, hardUntil] = ["first_day", "last_day", "hard_until"].map((field) => readDay(record, field));
    if (first === undefined || last === undefined) return false;
    this.#closings = withClosing(this.#closings, { first, last }, String(record["mode"]), hardUntil);
    return first <= this.days.last && last >= this.days.first;
  }

  /** @returns whether the record added to the period's skipped numbers, or took some away */
  #readSkipped(record: ExportedRecord): boolean {
    const id = seriesId(record);
    const ranges = this.skipped.get(id)?.ranges ?? [];
    const isReset = record["kind"] === "reset";
    const [oldValue, newValue] = [Number(record["old_value"]), Number(record["new_value"])];
    const changed = isReset ? undoSkipped(ranges, newValue, record) : fillSkipped(ranges, readRanges(record));
    const [recorded] = readRanges(record, "skipped", this.#dates.step(record));
    // A reset's record repeats what earlier resets skipped since the last draw.
    const added = recorded && isReset ? within(recorded, { first: oldValue + 1, last: newValue }) : recorded;
    const reasons = { notGranted: readRanges(record, "not_granted"), expired: readRanges(record, "expired") };
    const parts: readonly SkippedPart[] =
      added === undefined ? readRanges(record, "unused") : skippedParts(added, reasons);
    if (parts.length === 0 || !this.#includes(this.#dates.documentDay(record))) return changed;
    for (const { isExpired, ...slots } of parts) {
      const cause = isExpired ? { ...record, reason: EXPIRED_REASON } : record;
      replaceSlots(ranges, slots, { ...slots, record: cause }, () => false);
    }
    this.skipped.set(id, { name: seriesName(record), ranges });
    return true;
  }
}

/**
 * Removes the numbers that a reset goes back over. What is left of a range keeps its day and its reason. A reset below
 * level 18, which has no field `undone`, replaces that reason with its own.
 */
function undoSkipped(ranges: SkippedRange[], newValue: number, reset: ExportedRecord): boolean {
  const [cut] = ranges.splice(indexFrom(ranges, newValue + 1));
  const rest = cut && within(cut, { first: cut.first, last: newValue });
  if (rest !== undefined) ranges.push({ ...cut, ...rest, record: reset["undone"] === undefined ? reset : cut?.record });
  return cut !== undefined;
}

/** @returns whether a gap changed: the import filled part of it, or split it with a number between two of its steps */
function fillSkipped(ranges: SkippedRange[], imported: readonly SlotRange[]): boolean {
  const before = ranges.length;
  const filled = imported.flatMap((range) => replaceSlots(ranges, range, undefined, () => false));
  return filled.length > 0 || ranges.length > before;
}
