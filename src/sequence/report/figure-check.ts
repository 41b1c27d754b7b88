import { errorText } from "../../lib/thrown.js";
import { UnsealedRules } from "../compat/unsealed-reports.js";
import { daysOfPeriod, dayText } from "../definition/closed-periods.js";
import { type Definition, defaultDefinition } from "../definition/definition.js";
import { type Calendar, RecordDays, toCalendar } from "./calendar.js";
import { computeFigures, type Figures, periodSeries } from "./figures.js";
import { LISTED_MAX, PeriodRecords } from "./period-records.js";
import { type ExportedRecord, isDraw, readDay, readRanges, seriesId } from "./records.js";

/** A parsed report. Any field may have been edited, so none has a type. */
export type SavedReport = Readonly<Record<string, unknown>>;

/** Expands the name of a time zone, for reports that don't carry its offsets. */
export type ZoneLookup = (name: string) => Definition["zoneTransitions"];

/**
 * A report's seal is a signature of its figures. Old reports have none, and none of these fields. Any one of them marks
 * a report as sealed, so that deleting the seal alone doesn't avoid the check.
 */
const SEALED_FIELDS = ["seal", "calendars", "first_record", "records", "jumps", "not_granted"];
const NUMBER_LISTS = ["series", "gaps", "open"] as const;
/** The period's records can't reproduce these lists, so only the seal protects them. */
const BETWEEN_LISTS = ["other_periods", "jumps", "not_granted"];

/** Computes a report's figures again from the records, and names each one that differs. */
export class FigureCheck {
  /** Whether the report is of the kind that carries a signature. It says nothing about whether that is valid. */
  readonly isSealed: boolean;
  /** The check needs all records from this one on; 0 includes those from before the chain. */
  readonly firstRecord: number;
  readonly #report: SavedReport;
  readonly #faults: string[] = [];
  #records: PeriodRecords | undefined;
  #unsealed: UnsealedRules | undefined;
  /**
   * Only for an unsealed report: the full number and document that the records show for each counter that the report
   * names, by `textId`.
   */
  readonly #texts = new Map<string, { number?: unknown; document?: unknown }>();

  constructor(report: SavedReport, zone: ZoneLookup) {
    this.#report = report;
    this.isSealed = SEALED_FIELDS.some((field) => field in report);
    this.firstRecord = this.isSealed ? Number(report["first_record"]) : 0;
    this.#guard(() => this.#prepare(zone));
  }

  #prepare(zone: ZoneLookup): void {
    const report = this.#report;
    const [first, last] = [readDay(report, "first_day"), readDay(report, "last_day")];
    if (first === undefined || last === undefined) throw new TypeError("first_day or last_day is not a valid date");
    const days = { first, last };
    if (this.isSealed) {
      this.#records = new PeriodRecords(new RecordDays(report["calendars"] as Calendar[]), days);
      return;
    }
    const definition = { ...defaultDefinition("", 0), zoneTransitions: zone(String(report["time_zone"])) };
    // An old report has no calendars, so assume that its time zone applied from the first record on (message id 0-0).
    const dates = new RecordDays([toCalendar(definition, "0-0")]);
    this.#records = new PeriodRecords(dates, days, { countsSkipped: false });
    this.#unsealed = new UnsealedRules(dates, days);
    const period = String(report["period"]);
    // A period such as 2026 may be a fiscal year, which is named for the year in which it ends. So accept any days that
    // end in that year. Any other period must have exactly its calendar days.
    const named = /^\d{4}$/.test(period) && dayText(last).startsWith(period) ? days : daysOfPeriod(definition, period);
    if (named?.first !== first || named.last !== last)
      this.#faults.push(`period is ${period}, but first_day and last_day don't match it`);
    this.#faults.push(...differences({ is_over: dates.writtenOn(report) > last }, report, "", "its timestamp implies"));
    for (const entry of NUMBER_LISTS.flatMap((list) => entries(report[list]))) {
      for (const end of ["first_counter", "last_counter"]) this.#texts.set(textId(entry, entry[end]), {});
    }
  }

  read(record: ExportedRecord): void {
    const number = Number(record["record"]);
    if (
      record["prefix"] !== this.#report["prefix"] ||
      number < this.firstRecord ||
      number > Number(this.#report["record"])
    )
      return;
    this.#guard(() => {
      this.#records?.read(record);
      this.#unsealed?.read(record);
      if (!this.isSealed) this.#readTexts(record);
    });
  }

  /**
   * @param hasRecords false: the figures can't be checked, because only a part of the records was read
   * @returns one sentence for each difference
   */
  end(hasRecords = true): readonly string[] {
    this.#guard(() => {
      const records = this.#records;
      if (records === undefined || !hasRecords) return;
      const series = periodSeries(records, Date.parse(String(this.#report["time"])));
      if (this.#unsealed === undefined) this.#compareSealed(computeFigures(records, series));
      else
        this.#compareUnsealed(
          computeFigures(records, this.#unsealed.withSkipped(series)),
          this.#unsealed.otherPeriods(series),
        );
    });
    return this.#faults;
  }

  /** `omitted` also counts the overflow of BETWEEN_LISTS. If one of them is full, the records only give its minimum. */
  #compareSealed(figures: Figures): void {
    const isCut = BETWEEN_LISTS.some((list) => entries(this.#report[list]).length >= LISTED_MAX);
    const omitted = Math.max(figures.omitted, isCut ? Number(this.#report["omitted"] ?? 0) : 0);
    this.#faults.push(...differences({ ...figures, omitted }, this.#report));
  }

  /**
   * Compares an old report, which has no seal. Those list their series in another order, and have no fields for epochs,
   * partial hard closes or unconfirmed numbers.
   */
  #compareUnsealed({ hard_until: _, omitted: __, unconfirmed: ___, ...figures }: Figures, otherPeriods: object): void {
    const report = this.#report;
    const isCut = NUMBER_LISTS.some((list) => figures[list].length >= LISTED_MAX);
    const [expected, saved] = [{ ...figures } as Record<string, unknown>, { ...report }];
    for (const list of NUMBER_LISTS) {
      const withTexts = entries(figures[list]).map(({ epoch, ...entry }) => ({
        ...entry,
        ...(epoch === 0 && this.#knownTexts(entry)),
      }));
      expected[list] = isCut ? [] : inOrder(withTexts);
      saved[list] = isCut ? [] : inOrder(entries(report[list]));
    }
    this.#faults.push(...differences(expected, saved));
    const others = entries(report["other_periods"]);
    const counted = others.map((entry) => ({ count: this.#unsealed?.countOthers(entry) }));
    this.#faults.push(...differences(counted, others, "other_periods"));
    const count = (dated: string) =>
      others.reduce((sum, entry) => sum + (entry["dated"] === dated ? Number(entry["count"]) : 0), 0);
    if (others.length < LISTED_MAX) {
      this.#faults.push(
        ...differences(otherPeriods, { earlier: count("earlier"), later: count("later") }, "other_periods"),
      );
    }
  }

  #readTexts(record: ExportedRecord): void {
    if (!isDraw(record)) return;
    // Forget the text of a reused counter. Its new full number may differ, and the record only names its first and last
    // one.
    for (const { first, last, step } of readRanges(record, "reused")) {
      for (let counter = first; counter <= last; counter += step) this.#texts.delete(textId(record, counter));
    }
    const ranges = readRanges(record);
    const ends = { first_full_number: ranges.at(0)?.first, last_full_number: ranges.at(-1)?.last };
    for (const [field, counter] of Object.entries(ends)) {
      const id = textId(record, counter);
      if (this.#texts.has(id)) this.#texts.set(id, { number: record[field], document: record["document_ref"] });
    }
  }

  #knownTexts(entry: SavedReport): object {
    if (entry["state"] === "skipped") return {};
    const [first, last] = ["first_counter", "last_counter"].map((end) => this.#texts.get(textId(entry, entry[end])));
    const texts = {
      first_full_number: first?.number,
      last_full_number: last?.number,
      document_ref: "state" in entry ? first?.document : undefined,
    };
    return Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== undefined));
  }

  /** Runs a step, and turns an exception into a fault. An edited report may have values of any type. */
  #guard(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.#faults.push(`the figures can't be computed: ${errorText(error)}`);
      this.#records = undefined;
      this.#unsealed = undefined;
    }
  }
}

function textId(series: SavedReport, counter: unknown): string {
  return `${seriesId(series)}/${counter}`;
}

function entries(list: unknown): readonly SavedReport[] {
  return Array.isArray(list) ? list.map(Object) : [];
}

function inOrder(list: readonly SavedReport[]): readonly SavedReport[] {
  const key = (one: SavedReport) =>
    JSON.stringify(["period", "scope_key", "first_counter", "last_counter", "record"].map((field) => one[field]));
  return list.toSorted((a, b) => (key(a) < key(b) ? -1 : Number(key(a) > key(b))));
}

/** Compares every value of `expected` with the saved one. Other fields of `saved` are ignored. */
export function differences(
  expected: unknown,
  saved: unknown,
  path = "",
  source = "the records show",
): readonly string[] {
  if (typeof expected !== "object" || expected === null || typeof saved !== "object" || saved === null) {
    return expected === saved
      ? []
      : [`${path} is ${JSON.stringify(saved) ?? "missing"}, but ${source} ${JSON.stringify(expected)}`];
  }
  const { length } = saved as readonly unknown[];
  if (Array.isArray(expected) && length !== expected.length)
    return [`${path} has ${length ?? "no"} entries, but ${source} ${expected.length}`];
  return Object.entries(expected).flatMap(([name, value]) => {
    const inner = Array.isArray(expected) ? `${path}[${name}]` : `${path}${path === "" ? "" : "."}${name}`;
    return differences(value, (saved as SavedReport)[name], inner, source);
  });
}
