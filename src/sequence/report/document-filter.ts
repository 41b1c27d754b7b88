import type { AuditRecord } from "../audit-trail.js";
import { type Days, includesDay } from "../definition/closed-periods.js";
import { hasSlot } from "../slots/slots.js";
import type { NumberRange } from "../state/series.js";
import { indexFrom } from "../state/slot-ranges.js";
import { type Calendar, RecordDays } from "./calendar.js";
import { NumbersByDate } from "./numbers-by-date.js";
import { compareMessageIds, readRanges, seriesId } from "./records.js";

/**
 * Returns a test for whether a line of an export is about a number whose document is dated in `days`. The test remembers
 * earlier records, so pass it the lines oldest first.
 */
export function documentFilter(calendars: readonly Calendar[], days: Days, corrections: readonly AuditRecord[]) {
  const dates = new RecordDays(calendars);
  // Tracks only the numbers that are dated in the period. They all form one group, whose name doesn't matter.
  const numbers = new NumbersByDate((record) => (includesDay(days, dates.documentDay(record)) ? "inside" : undefined));
  const moved = movedBySeries(corrections);
  return (line: string): boolean => {
    const record = JSON.parse(line);
    const later = moved.get(seriesId(record)) ?? [];
    // A number that was drawn with another date and later corrected into the period needs its earlier records too.
    const isMovedLater = readRanges(record).some((range) =>
      later
        .slice(indexFrom(later, range.first), indexFrom(later, range.last + 1))
        .some(({ first, messageId }) => hasSlot(range, first) && compareMessageIds(record.message_id, messageId) < 0),
    );
    return numbers.read(record).length > 0 || isMovedLater;
  };
}

/** The numbers whose date was corrected, by series and in ascending order. Their draw records still have the old date. */
function movedBySeries(corrections: readonly AuditRecord[]) {
  const moved = new Map<string, (NumberRange & { readonly messageId: string })[]>();
  for (const { period, scopeKey, epoch, ranges: [range] = [], messageId } of corrections) {
    if (range === undefined) continue;
    const id = seriesId({ period, scope_key: scopeKey, epoch });
    if (moved.get(id)?.push({ ...range, messageId }) === undefined) moved.set(id, [{ ...range, messageId }]);
  }
  for (const numbers of moved.values()) numbers.sort((a, b) => a.first - b.first);
  return moved;
}
