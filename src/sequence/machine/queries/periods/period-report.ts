import { instantText } from "../../../../lib/time.js";
import { daysFromCivil } from "../../../definition/civil-date.js";
import { closingIn, type Days, daysOfPeriod } from "../../../definition/closed-periods.js";
import type { Definition } from "../../../definition/definition.js";
import type { NumberSlot } from "../../../format/parse.js";
import { documentOf } from "../../../found-number.js";
import { type Calendar, RecordDays, toCalendar } from "../../../report/calendar.js";
import { PeriodRecords } from "../../../report/period-records.js";
import { type ExportedRecord, monthText, readDay, type SeriesName, seriesId } from "../../../report/records.js";
import { type ReportLists, type ReportLookups, writeReport } from "../../../report/report.js";
import type { Sequence } from "../../../state/ledger.js";
import { newSeries, type Series, type SeriesRef } from "../../../state/series.js";
import { indexFrom, within } from "../../../state/slot-ranges.js";
import type { MonthIndex } from "../../audit/month-index.js";
import { seriesKey } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, type OrShared, sequenceOf, wasUsed } from "../existence.js";
import { allRuns } from "../gaps/duplicates.js";
import type { Caches } from "../queries.js";
import { documentDate, SlotHistory } from "../slots/slot-history.js";

// Reads what belongs to a period: its days, and its report.

const LOOKUPS_PER_SLICE = 64;

export interface FoundPeriod {
  readonly definition: Definition;
  /** undefined: the name isn't a period. */
  readonly days: Days | undefined;
  /** The time zone, reset rule, fiscal year and step that were in force from each record on, oldest first. */
  readonly calendars: readonly Calendar[];
}

/** Resolves a period's name to its days, and lists the sequence's calendars. */
export async function findPeriod(
  reading: Reading,
  { prefix, period, orShared }: OrShared & { prefix: string; period: string },
  { months: index }: Caches,
): Promise<FoundPeriod | Absent> {
  const sequence = sequenceToClose(reading, prefix, orShared);
  if (isAbsent(sequence)) return sequence;
  const { definition, closings } = sequence;
  const changed = calendarChanges(reading, definition);
  const records: ExportedRecord[] = [];
  if (changed.length > 1) await index.read(reading, prefix, {}, (read) => records.push(...read));
  const calendars = changed.map((item) => {
    const isStart = ({ kind, version }: ExportedRecord) =>
      (kind === "configured" && version === item.version) || (kind === "deleted" && version === item.version - 1);
    return toCalendar(item, String(records.find(isStart)?.["message_id"] ?? "0-0"));
  });
  // A closed fiscal year keeps its days when the start of the year changes.
  const closing = records.findLast(
    (record) => record["kind"] === "periodClosed" && record["period"] === period && record["mode"] !== "open",
  );
  const [first, last] = ["first_day", "last_day"].map((field) => closing && readDay(closing, field));
  const isClosed = first !== undefined && last !== undefined && closingIn(closings, { first, last }) !== undefined;
  return {
    definition,
    calendars,
    days: isClosed ? { first, last } : daysOfPeriod(definition, period),
  };
}

/** Closing a period doesn't recreate a deleted sequence, so the queries that prepare a close mustn't find one either. */
function sequenceToClose(reading: Reading, prefix: string, orShared = false): Sequence | Absent {
  return sequenceOf(reading, prefix, { orShared: orShared && !wasUsed(reading, prefix) });
}

/** The first version of the definition, and each one that changed its calendar. */
function calendarChanges(reading: Reading, definition: Definition): readonly Definition[] {
  const versions = versionsOf(reading, definition);
  const texts = versions.map((version) => JSON.stringify(toCalendar(version, "")));
  return versions.filter((_, index) => texts[index] !== texts[index - 1]);
}

function versionsOf(reading: Reading, definition: Definition): readonly Definition[] {
  const { prefix, version } = definition;
  // A tenant's copy that isn't stored yet.
  if (version === 0) return [definition];
  return Array.from({ length: version }, (_, index) => reading.tables.definitionVersion(prefix, index + 1));
}

interface ReportScope extends OrShared {
  readonly prefix: string;
  readonly days: Days;
  readonly calendars: readonly Calendar[];
  /** The checkpoint's record and time (ms since the epoch). Later records are left out. */
  readonly record: number;
  readonly time: number;
}

interface BuiltReport {
  readonly lists: ReportLists;
  /** Where the records that prove the report begin, and when that entry was written (ms since the epoch). */
  readonly firstRecord: number;
  readonly firstRecordTime: number;
  /** The given calendars, cut down to the time of those records. */
  readonly calendars: Calendar[];
  /** The latest earlier month that has records and isn't closed, YYYY-MM. */
  readonly previousOpenMonth: string | undefined;
}

/** Builds a period's report from the audit records that affect its months. */
export async function buildPeriodReport(
  reading: Reading,
  query: ReportScope,
  { months: index }: Caches,
): Promise<BuiltReport | Absent> {
  const { prefix, days, calendars, time } = query;
  const sequence = sequenceToClose(reading, prefix, query.orShared);
  if (isAbsent(sequence)) return sequence;
  const dates = new RecordDays(calendars);
  const records = new PeriodRecords(dates, days);
  let first: ExportedRecord | undefined;
  const visit = (entry: readonly ExportedRecord[]) => {
    for (const record of entry) if (records.read(record)) first ??= entry[0];
  };
  const months = { first: monthText(days.first), last: monthText(days.last) };
  // Draws after the close are listed one by one.
  const mayMergeDraws = () => records.closed === undefined;
  await index.read(reading, prefix, { months, lastRecord: query.record, mayMergeDraws }, visit);
  const lists = await writeReport(
    { records, lookups: reportLookups(reading, sequence, dates), pause: reading.pause },
    time,
  );
  // Records from before the audit chain have the number 0, and share a single hash. Verifying one of them takes them
  // all, so the report's records then start at time 0.
  const since = first?.["record"] === 0 ? 0 : first === undefined ? time : Date.parse(String(first["time"]));
  return {
    lists,
    firstRecord: Number(first?.["record"] ?? query.record + 1),
    firstRecordTime: since,
    calendars: calendars.map((calendar) => trimOffsets(calendar, since, time)),
    previousOpenMonth: await previousOpenMonth(reading, index, sequence, days),
  };
}
buildPeriodReport.isLong = () => true;

/** The latest month before the period that has records and isn't closed; undefined if there is none. */
async function previousOpenMonth(
  reading: Reading,
  index: MonthIndex,
  { definition, closings }: Sequence,
  { first }: Days,
) {
  for (let before = monthText(first); ; ) {
    const month = await index.monthBefore(reading, definition.prefix, before);
    const last = month === undefined ? undefined : daysOfPeriod(definition, month)?.last;
    if (month === undefined || last === undefined) return undefined;
    const closing = closingIn(closings, { first: last, last });
    if (closing === undefined) return month;
    before = monthText(closing.first);
  }
}

/** The lookups by which a report reads numbers outside its own records, such as those of neighbouring periods. */
function reportLookups(reading: Reading, { definition, ledger }: Sequence, dates: RecordDays): ReportLookups {
  const { prefix } = definition;
  // The report lists an unexplained hole as a jump if it is at least `shortestJump` long. But only a floor causes
  // real jumps. If the sequence never had one, a hole such as 11 to 19 just comes from a step of 10 in some version
  // of the definition, so the largest step is the threshold.
  const hadFloor = ledger.floor.generation > ledger.firstGeneration;
  const steps = hadFloor ? [] : versionsOf(reading, definition).map(({ step }) => step);
  const history = new SlotHistory(reading);
  const { tables } = reading;
  const runsOf = cached(seriesId, async (series: SeriesName) => {
    const place = { prefix, period: series.period, scopeKey: series.scope_key };
    const all = await allRuns(reading, place, storedSeries(reading, place));
    const runs = all.filter(({ epoch }) => epoch === series.epoch);
    return { runs, counted: runs.filter(({ isFill }) => isFill !== true) };
  });
  const usesOf = cached(JSON.stringify, (slot: NumberSlot) => history.of(prefix, slot));
  const pace = reading.pace(LOOKUPS_PER_SLICE);
  return {
    number: async ({ period, scope_key: scopeKey, epoch }, counter) => {
      await pace();
      const use = (await usesOf({ period, scopeKey, counter })).findLast((candidate) => candidate.epoch === epoch);
      if (use === undefined) return undefined;
      return {
        day: daysFromCivil(documentDate(use)),
        documentRef: documentOf(use),
        // After an import, a forced reset or a restart in a new format, a higher first number is intended, and not a
        // jump.
        ...(hadFloor && epoch === 0 && use.draw.kind !== "takenOver" && { start: use.definition.start }),
        write: (one, date = use.date) => reading.renderer({ ...use, date })(one),
      };
    },
    runs: async (series) => (await runsOf(series)).runs,
    shortestJump: steps.reduce((a, b) => Math.max(a, b), 1),
    passed: ({ period, scope_key: scopeKey, epoch }) =>
      tables.dates.skipped(newSeries(prefix, period, scopeKey, epoch)),
    skipped: async ({ period, scope_key: scopeKey, epoch }, range) => {
      // A skip is indexed by its first slot, which may lie before numbers that imports have filled in since.
      const { counted } = await runsOf({ period, scope_key: scopeKey, epoch });
      const first = (counted[indexFrom(counted, range.first) - 1]?.last ?? -1) + 1;
      const passed = await history.skippedIn(newSeries(prefix, period, scopeKey, epoch), { first, last: range.last });
      const inRange = passed.flatMap((item) => {
        const slots = within(item, range);
        return slots === undefined ? [] : [{ ...slots, record: item.record }];
      });
      return inRange.map(({ record: { kind, messageId, time, documentDate: date }, ...slots }) => {
        const record = { kind, period, message_id: messageId, time: instantText(time), document_date: date };
        return { ...slots, day: dates.documentDay(record) };
      });
    },
  };
}

/** Remembers a lookup's results. A report asks for the same few several times, and its lists have a limit. */
function cached<Asked, Value>(keyOf: (asked: NoInfer<Asked>) => string, read: (asked: Asked) => Value) {
  const known = new Map<string, Value>();
  return (asked: Asked): Value => {
    const key = keyOf(asked);
    const value = known.get(key) ?? read(asked);
    known.set(key, value);
    return value;
  };
}

/** Unlike the tables, this also finds the series of a deleted sequence. */
function storedSeries(reading: Reading, place: SeriesRef): Series | undefined {
  const key = seriesKey(place);
  const value = reading.get(key);
  return value && seriesOfRow({ key, value });
}

/** Keeps the offsets that were in force between two times. A zone has hundreds. */
function trimOffsets(calendar: Calendar, from: number, to: number): Calendar {
  const offsets = calendar.utc_offsets;
  const start = Math.max(
    0,
    offsets.findLastIndex((offset) => offset.from <= from),
  );
  return { ...calendar, utc_offsets: offsets.slice(start).filter((offset) => offset.from <= to) };
}
