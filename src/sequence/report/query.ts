import type { Days } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import type { Calendar } from "./calendar.js";
import type { ReportLists } from "./report.js";

/** Resolves a period's name. */
export interface PeriodQuery {
  readonly kind: "period";
  readonly prefix: string;
  readonly period: string;
}

export interface PeriodAnswer {
  readonly kind: "period";
  readonly definition: Definition;
  /** undefined: the name is no period. */
  readonly days: Days | undefined;
  /** Oldest first. */
  readonly calendars: readonly Calendar[];
}

export interface PeriodReportQuery {
  readonly kind: "periodReport";
  readonly prefix: string;
  readonly days: Days;
  readonly calendars: readonly Calendar[];
  /** The checkpoint's record and time (ms since the epoch). Later records are left out. */
  readonly record: number;
  readonly time: number;
}

export interface PeriodReportAnswer {
  readonly kind: "periodReport";
  readonly lists: ReportLists;
  /** Where the records that prove the report begin, and when that entry was written (ms since the epoch). */
  readonly firstRecord: number;
  readonly firstRecordTime: number;
  /** The query's calendars, cut down to the time of those records. */
  readonly calendars: Calendar[];
  /** The previous month that has records, YYYY-MM, if it isn't closed. */
  readonly previousOpenMonth: string | undefined;
}
