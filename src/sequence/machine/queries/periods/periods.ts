import type { AuditRecord } from "../../../audit-trail.js";
import { type Closing, type Days, dayText } from "../../../definition/closed-periods.js";
import type { Calendar } from "../../../report/calendar.js";
import { countByMonth, type MonthCount, numbersByMonth } from "../../../report/month-counts.js";
import { monthText, positionOf, type SeriesName } from "../../../report/records.js";
import type { NumberRange } from "../../../state/series.js";
import { auditRows, commandsFor, entryOfRow } from "../../audit/audit-rows.js";
import { mergeSpans, type Span, spansWithin } from "../../audit/journal-scan.js";
import { readEntries } from "../../audit/month-index.js";
import { auditRecord } from "../../audit/record.js";
import { sequenceRange } from "../../codec/row-keys.js";
import type { Reading } from "../../reading.js";
import { type Absent, absent, exists, isAbsent, sequenceOf } from "../existence.js";
import type { Caches } from "../queries.js";
import { SlotHistory } from "../slots/slot-history.js";

const COMMANDS_PER_SLICE = 128;
const RANGES_PER_SLICE = 1000;

/** The sequence's closed days, ascending. */
export function listClosings(reading: Reading, { prefix }: { prefix: string }): readonly Closing[] | Absent {
  const sequence = sequenceOf(reading, prefix);
  return isAbsent(sequence) ? sequence : sequence.closings;
}

export interface PeriodEntries {
  /** Ranges of log entries, ascending. Some hold other records. */
  readonly entries: readonly NumberRange[];
  /** With `withMoved`: those corrections. */
  readonly corrections: readonly AuditRecord[];
}

/**
 * Finds the log entries that concern the numbers dated on these days, which a summary or an export has to read.
 * `withMoved` also finds the earlier records of the numbers whose date was corrected to one of the days.
 */
export async function findPeriodEntries(
  reading: Reading,
  { prefix, days, withMoved }: { prefix: string; days: Days; withMoved: boolean },
  { months }: Caches,
): Promise<PeriodEntries | Absent> {
  if (!exists(reading, prefix)) return absent(reading, prefix);
  // Entries that are applied meanwhile would only be found in part, so all of them are left out.
  const applied = { first: 1, last: reading.node.appliedIndex() };
  const spans = await months.spans(reading, prefix, { first: monthText(days.first), last: monthText(days.last) });
  const corrections = withMoved ? await correctionsTo(reading, prefix, days, spansWithin(spans, applied)) : [];
  // The index lists a number's earlier records under the date that it had then.
  const history = new SlotHistory(reading, Number.POSITIVE_INFINITY);
  const earlier: Span[] = [];
  for (const { period = "", scopeKey = "", ranges } of corrections) {
    const uses = await history.of(prefix, { period, scopeKey, counter: ranges?.[0]?.first ?? 0 });
    for (const { messageId } of uses.flatMap(({ draw, changes }) => [draw, ...changes])) {
      const { index } = positionOf(messageId);
      earlier.push({ first: index, last: index });
    }
  }
  return { entries: [...spansWithin(mergeSpans([...spans, ...earlier]), applied)], corrections };
}
findPeriodEntries.isLong = () => true;

/** The corrections that moved a number to one of the days. */
async function correctionsTo(reading: Reading, prefix: string, days: Days, spans: Iterable<Span>) {
  const [anyCorrection] = await reading.page({ ...sequenceRange("u", prefix), limit: 1 });
  if (anyCorrection === undefined) return [];
  const corrections: AuditRecord[] = [];
  const pace = reading.pace(COMMANDS_PER_SLICE);
  for await (const rows of auditRows(reading, prefix, spans)) {
    for (const row of rows) {
      const entry = entryOfRow(reading, row);
      for (const command of commandsFor(prefix, entry)) {
        const record = auditRecord(command, entry, reading.machine.history, ["dateCorrected"]);
        if (record !== undefined) corrections.push(record);
      }
      await pace(entry.commands.length);
    }
  }
  const [first, last] = [dayText(days.first), dayText(days.last)];
  return corrections.filter(({ documentDate = "" }) => documentDate >= first && documentDate <= last);
}

interface MonthCounting {
  readonly prefix: string;
  readonly days: Days;
  readonly calendars: readonly Calendar[];
  /** Decides which reservations have expired, ms since the epoch. */
  readonly time: number;
  /** From `findPeriodEntries`; absent: all entries. */
  readonly entries?: readonly NumberRange[];
}

interface SeriesMonth {
  readonly series: SeriesName;
  readonly count: MonthCount;
}

/**
 * Counts each series' numbers by document month, of those that are dated on these days. Like a report, it skips the
 * inside of each run of draws.
 */
export async function countMonths(
  reading: Reading,
  { prefix, days, calendars, entries, time }: MonthCounting,
): Promise<readonly SeriesMonth[] | Absent> {
  if (!exists(reading, prefix)) return absent(reading, prefix);
  const applied = { first: 1, last: reading.node.appliedIndex() };
  const spans = spansWithin(entries ?? [applied], applied);
  const numbers = numbersByMonth(calendars, days);
  await readEntries(reading, prefix, { spans, mayMergeDraws: () => true }, (records) => {
    for (const record of records) numbers.read(record);
  });
  const counts: SeriesMonth[] = [];
  const pace = reading.pace(RANGES_PER_SLICE);
  for (const series of numbers.series.values()) {
    for (const count of countByMonth(series, time)) counts.push({ series: series.name, count });
    await pace(series.numbers.length);
  }
  return counts;
}
countMonths.isLong = () => true;
