import type { AuditRecord } from "../audit-trail.js";
import type { Closing, Days } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import type { Absent, Kind, OrShared } from "../query-kind.js";
import type { Calendar } from "../report/calendar.js";
import type { MonthCount } from "../report/month-counts.js";
import type { SeriesName } from "../report/records.js";
import type { ReportLists } from "../report/report.js";
import type { NumberRange } from "../state/series.js";

export interface SeriesMonth {
  readonly series: SeriesName;
  readonly count: MonthCount;
}

/** Periods and their reports. */
export interface PeriodQueries {
  /** The sequence's closed days, ascending. */
  closings: Kind<{ prefix: string }, { closings: readonly Closing[] }, Absent>;

  /** Resolves a period's name. */
  period: Kind<
    OrShared & { prefix: string; period: string },
    {
      definition: Definition;
      /** undefined: the name isn't a period. */
      days: Days | undefined;
      /** Oldest first. */
      calendars: readonly Calendar[];
    },
    Absent
  >;

  /** Where the records are that concern the numbers dated on these days. */
  periodEntries: Kind<
    {
      prefix: string;
      days: Days;
      /** Also finds the earlier records of the numbers whose date was corrected to one of the days. */
      withMoved: boolean;
    },
    {
      /** Ranges of log entries, ascending. Some hold other records. */
      entries: readonly NumberRange[];
      /** With `withMoved`: those corrections. */
      corrections: readonly AuditRecord[];
    },
    Absent
  >;

  /** How many numbers each series has in each month, of those that are dated on these days. */
  monthCounts: Kind<
    {
      prefix: string;
      days: Days;
      calendars: readonly Calendar[];
      /** Decides which reservations have expired, ms since the epoch. */
      time: number;
      /** From `periodEntries`; absent: all entries. */
      entries?: readonly NumberRange[];
    },
    { counts: readonly SeriesMonth[] },
    Absent
  >;

  /** The lists of a period's report. */
  periodReport: Kind<
    OrShared & {
      prefix: string;
      days: Days;
      calendars: readonly Calendar[];
      /** The checkpoint's record and time (ms since the epoch). Later records are left out. */
      record: number;
      time: number;
    },
    {
      lists: ReportLists;
      /** Where the records that prove the report begin, and when that entry was written (ms since the epoch). */
      firstRecord: number;
      firstRecordTime: number;
      /** The query's calendars, cut down to the time of those records. */
      calendars: Calendar[];
      /** The latest earlier month that has records and isn't closed, YYYY-MM. */
      previousOpenMonth: string | undefined;
    },
    Absent
  >;
}
