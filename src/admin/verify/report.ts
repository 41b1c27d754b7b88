import { daysOfPeriod, dayText } from "../../sequence/definition/closed-periods.js";
import { type Definition, defaultDefinition } from "../../sequence/definition/definition.js";
import { type Calendar, RecordDays, toCalendar } from "../../sequence/report/calendar.js";
import { computeFigures, type Figures, periodSeries } from "../../sequence/report/figures.js";
import { LISTED_MAX, PeriodRecords } from "../../sequence/report/period-records.js";
import { type ExportedRecord, isDraw, readDay, readRanges, seriesId } from "../../sequence/report/records.js";
import { hasValidChecksum, type SignedCheckpoint } from "./checkpoint.js";
import { UnsealedRules } from "./unsealed-report.js";

/** A parsed report. Any field may have been edited, so none has a type. */
export type SavedReport = Readonly<Record<string, unknown>>;

/** Expands the name of a time zone, for reports that don't carry its offsets. */
export type ZoneLookup = (name: string) => Definition["zoneTransitions"];

/** An old report has no seal, and none of the fields that came with it. */
const SEALED_FIELDS = ["seal", "calendars", "first_record", "records", "jumps"];
const NUMBER_LISTS = ["series", "gaps", "open"] as const;

/** Tells a period's report from a plain list of checkpoints. */
export function isReport(body: unknown): body is SavedReport {
  return ["total", "series", "gaps", "period", "seal"].some((field) => field in Object(body));
}

/** Computes a report's figures again from the records, and names each one that differs. */
export class ReportCheck {
  readonly hasValidChecksum: boolean;
  /** The check needs all records from this one on; 0 includes those from before the chain. */
  readonly firstRecord: number;
  readonly #report: SavedReport;
  readonly #faults: string[] = [];
  #records: PeriodRecords | undefined;
  #unsealed: UnsealedRules | undefined;
  /** The texts that the records give for the counters that an unsealed report names, by `seriesId` and counter. */
  readonly #texts = new Map<string, { number?: unknown; document?: unknown }>();

  constructor(report: SavedReport, checkpoint: SignedCheckpoint | undefined, zone: ZoneLookup) {
    this.#report = report;
    this.hasValidChecksum = SEALED_FIELDS.some((field) => field in report);
    this.firstRecord = this.hasValidChecksum ? Number(report["first_record"]) : 0;
    if (checkpoint === undefined) this.#faults.push("the report has no checkpoint");
    else {
      const { prefix, record, time } = checkpoint;
      this.#faults.push(...differences({ prefix, record, time }, report, "", "its checkpoint says"));
      if (this.hasValidChecksum && !hasValidChecksum(report, checkpoint))
        this.#faults.push("the report was edited: its signature doesn't fit");
    }
    this.#guard(() => this.#prepare(zone));
  }

  #prepare(zone: ZoneLookup): void {
    const report = this.#report;
    const [first, last] = [readDay(report, "first_day"), readDay(report, "last_day")];
    if (first === undefined || last === undefined) throw new TypeError("first_day or last_day is no date");
    const days = { first, last };
    if (this.hasValidChecksum) {
      this.#records = new PeriodRecords(new RecordDays(report["calendars"] as Calendar[]), days);
      return;
    }
    const definition = { ...defaultDefinition("", 0), zoneTransitions: zone(String(report["time_zone"])) };
    const dates = new RecordDays([toCalendar(definition, "0-0")]);
    this.#records = new PeriodRecords(dates, days, { countsSkipped: false });
    this.#unsealed = new UnsealedRules(dates, days);
    const period = String(report["period"]);
    // A fiscal year is named for the year in which it ends.
    const named = /^\d{4}$/.test(period) && dayText(last).startsWith(period) ? days : daysOfPeriod(definition, period);
    if (named?.first !== first || named.last !== last)
      this.#faults.push(`period is ${period}, but the days are others`);
    this.#faults.push(...differences({ is_over: dates.writtenOn(report) > last }, report, "", "its time says"));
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
      if (!this.hasValidChecksum) this.#readTexts(record);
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
      if (this.#unsealed === undefined)
        this.#faults.push(...differences(computeFigures(records, series), this.#report));
      else
        this.#compareUnsealed(
          computeFigures(records, this.#unsealed.withSkipped(series)),
          this.#unsealed.otherPeriods(series),
        );
    });
    return this.#faults;
  }

  /** Old reports list their series in another order, and know no epochs, partial hard closes or unconfirmed numbers. */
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
      others.reduce((sum, one) => sum + (one["dated"] === dated ? Number(one["count"]) : 0), 0);
    if (others.length < LISTED_MAX) {
      this.#faults.push(
        ...differences(otherPeriods, { earlier: count("earlier"), later: count("later") }, "other_periods"),
      );
    }
  }

  #readTexts(record: ExportedRecord): void {
    if (!isDraw(record)) return;
    // A number that is drawn again may be written differently, and its record needn't name it.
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

  /** An edited value may have any type, and break the computation. */
  #guard(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.#faults.push(`the figures can't be computed: ${(error as Error).message}`);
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
  return list.toSorted((one, other) => (key(one) < key(other) ? -1 : Number(key(one) > key(other))));
}

/** Compares every value of `expected` with the saved one. Other fields of `saved` are ignored. */
function differences(expected: unknown, saved: unknown, path = "", source = "the records give"): readonly string[] {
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
