import { type Static, Type } from "typebox";
import { checkpointSchema } from "../audit/checkpoints.js";
import { principalName, seriesPeriod, seriesScope } from "../schema/responses.js";

// The schema of a period's report. The command line and the console lay it out (api-calls/period-report.ts).

const textOrNull = (description: string) => Type.Union([Type.String(), Type.Null()], { description });

const counts = {
  total: Type.Integer({ description: "Numbers drawn for the period's documents: in use, void, released or reserved" }),
  in_use: Type.Integer(),
  void: Type.Integer(),
  released: Type.Integer(),
  reserved: Type.Integer(),
  skipped: Type.Integer({
    description: "How many numbers were skipped. They were never drawn, so the total excludes them",
  }),
};

const range = {
  period: seriesPeriod,
  scope_key: seriesScope,
  epoch: Type.Integer({ description: "How many times the counter had been restarted" }),
  first_counter: Type.Integer(),
  last_counter: Type.Integer(),
  first_full_number: Type.String({
    description: "The formatted number, or just the counter value for a skipped number whose format is unknown",
  }),
  last_full_number: Type.String(),
};

const cause = {
  record: Type.Integer({ description: "The number of the audit record, as in an export" }),
  time: Type.String({ description: "RFC 3339, UTC" }),
  principal: principalName,
  generated_by: Type.String(),
  reason: Type.String(),
};

const series = Type.Object({
  ...range,
  ...counts,
  previous_full_number: textOrNull("The number drawn just before the period's first number"),
  next_full_number: textOrNull("The number drawn just after the period's last number"),
});

const gap = Type.Object({
  ...range,
  ...cause,
  count: Type.Integer(),
  state: Type.String(),
  document_ref: Type.String(),
  expires_at: textOrNull("When the reservation expires or expired"),
});

const change = Type.Object({ ...cause, kind: Type.String(), description: Type.String() });

const otherPeriod = Type.Object({
  ...range,
  count: Type.Integer(),
  state: Type.String({ description: "drawn or skipped" }),
  dated: Type.String({
    description:
      "How the dates of the range's first and last numbers compare to the period: `earlier`, `later` or `earlier and later`",
  }),
  first_date: Type.String(),
  last_date: Type.String(),
});

const calendar = Type.Object({
  from_message_id: Type.String({ description: "The record from which these settings apply" }),
  utc_offsets: Type.Array(
    Type.Object({ from: Type.Integer({ description: "ms since 1970" }), seconds: Type.Integer() }),
  ),
  reset_rule: Type.String(),
  fiscal_year_start: Type.Integer(),
  fiscal_year_start_day: Type.Integer(),
  step: Type.Integer(),
});

export const periodReport = Type.Object({
  prefix: Type.String(),
  description: Type.String(),
  time_zone: Type.String(),
  period: Type.String(),
  first_day: Type.String(),
  last_day: Type.String(),
  is_over: Type.Boolean({ description: "Whether the period's last day has passed" }),
  record: Type.Integer({ description: "The last audit record that the report covers" }),
  time: cause.time,
  ...counts,
  unconfirmed: Type.Union([Type.Integer(), Type.Null()], {
    description: "Numbers in use that were never confirmed; null if no drawn number in the period was confirmed",
  }),
  series: Type.Array(series, { description: "One entry for each counter that has numbers in the period" }),
  gaps: Type.Array(gap, {
    description:
      "Void, released and skipped numbers. If skipped ones were explained, `record`, the author and the reason are the newest explanation's",
  }),
  open: Type.Array(gap, { description: "Reserved numbers that can still be confirmed" }),
  other_periods: Type.Array(otherPeriod, {
    description:
      "Numbers dated in other periods that are interleaved with this period's numbers, or directly precede them",
  }),
  jumps: Type.Array(Type.Object({ ...range, count: Type.Integer(), reason: Type.String() }), {
    description: "Counter values that were neither drawn nor skipped, because a settings change raised the counter",
  }),
  not_granted: Type.Optional(
    Type.Array(Type.Object({ ...range, count: Type.Integer() }), {
      description: "Numbers between two granted ranges. They aren't gaps, so no total includes them",
    }),
  ),
  changes: Type.Array(change, { description: "Resets, changed settings, corrected dates and explanations" }),
  mode: Type.String({ description: "open, soft or hard" }),
  hard_until: textOrNull("The last day of the period that is permanently closed"),
  previous_open_month: textOrNull("The latest earlier month that has records and isn't closed"),
  closed: Type.Union([change, Type.Null()], {
    description: "The audit record written when the whole period was first closed",
  }),
  after_close: Type.Array(change, { description: "What happened to the period and its numbers after it was closed" }),
  omitted: Type.Integer({
    description: "How many entries were truncated from the report's lists. The totals still include them",
  }),
  first_record: Type.Integer({
    description: "The first audit record needed to verify the report; `record` is the last",
  }),
  first_record_time: Type.String({
    description: "Pass this as `from` to GET /export to download the records needed to verify the report",
  }),
  calendars: Type.Array(calendar, {
    description: "The calendar settings used to determine the dates of the report's records",
  }),
  checkpoints: Type.Array(checkpointSchema, { description: "The signed checkpoint at `record`" }),
  earlier: Type.Array(checkpointSchema, { description: "As in GET /checkpoints" }),
  seal: Type.String({ description: "A signature over all other fields, made with the checkpoint signing key" }),
});

export type PeriodReport = Static<typeof periodReport>;
