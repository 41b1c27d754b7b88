import { setImmediate as turn } from "node:timers/promises";
import { instantText } from "../../../lib/time.js";
import { daysFromCivil } from "../../../sequence/definition/civil-date.js";
import { dayText, localDate } from "../../../sequence/public/definitions.js";
import { buildPeriodReport } from "../../../sequence/public/queries.js";
import { sealParts } from "../../../sequence/public/reports.js";
import { signedCheckpoints } from "../audit/checkpoints.js";
import { resolvePeriod } from "../audit/resolve-period.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { checkpointsExample } from "../schema/examples.js";
import { closedPeriodField, flagField, prefixField } from "../schema/fields.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { periodReport } from "./report-schema.js";

/** After this many characters of the sealed text, other work gets a turn. */
const LONG_PART = 10_000;

const counts = { total: 98, in_use: 98, void: 0, released: 0, reserved: 0, skipped: 0 };
const example = {
  prefix: "INV",
  description: "Invoices",
  time_zone: "Europe/Berlin",
  period: "2026-11",
  first_day: "2026-11-01",
  last_day: "2026-11-30",
  is_over: true,
  record: 1201,
  time: "2026-12-02T08:14:00.000Z",
  ...counts,
  unconfirmed: null,
  series: [
    {
      period: "2026",
      scope_key: "",
      epoch: 0,
      first_counter: 1001,
      last_counter: 1098,
      ...counts,
      first_full_number: "INV2026-1001",
      last_full_number: "INV2026-1098",
      previous_full_number: "INV2026-1000",
      next_full_number: "INV2026-1099",
    },
  ],
  gaps: [],
  open: [],
  other_periods: [],
  changes: [],
  mode: "open",
  closed: null,
  after_close: [],
  omitted: 0,
  jumps: [],
  not_granted: [],
  hard_until: null,
  previous_open_month: null,
  first_record: 1099,
  first_record_time: "2026-11-02T07:45:00.000Z",
  seal: "8Jq0…Bg==",
  calendars: [
    {
      from_message_id: "0-0",
      utc_offsets: [{ from: 1_792_890_000_000, seconds: 3600 }],
      reset_rule: "yearly",
      fiscal_year_start: 1,
      fiscal_year_start_day: 1,
      step: 1,
    },
  ],
  checkpoints: checkpointsExample.checkpoints,
  earlier: [],
};

/**
 * A period's signed report. Its `checkpoints` and `earlier` are as in GET /checkpoints, so `folio verify` accepts a
 * saved report as a checkpoint file.
 */
export const REPORT_PERIOD = defineEndpoint({
  name: "reportPeriod",
  route: "GET /periods/:prefix/report",
  access: "reader",
  tag: "audit",
  summary: "Get the signed closing report of a period: its numbers, gaps, open reservations and later changes",
  request: {
    prefix: prefixField,
    period: withPurpose(closedPeriodField, "The period to report on, by document date"),
    or_shared: optional(
      flagField,
      "If the tenant doesn't have its copy of a per-tenant sequence yet, return an empty report instead of 404",
    ),
  },
  // Records are indexed by month only since level 7. If the sequence has older ones, the report must read them all
  // before it can respond.
  isLongRead: true,
  response: periodReport,
  example: { request: { period: "2026-11" }, response: example },
  handler: async ({ prefix, period, or_shared: orShared }, { backend, signer, readOptions }) => {
    // With `or_shared`, a tenant that doesn't have the sequence yet gets an empty report instead of a 404.
    const shared = orShared ? { orShared } : {};
    // Take the checkpoint first and ignore later records, so that the report covers exactly the records that are
    // signed.
    const { checkpoints, earlier = [] } = await signedCheckpoints(
      { backend, signer },
      { prefix, after: "", limit: 1, ...shared },
    );
    const { record = 0, time = new Date().toISOString() } = checkpoints[0] ?? {};
    const { definition, days, calendars } = await resolvePeriod(backend, prefix, period, shared);
    const query = { prefix, days, calendars, record, time: Date.parse(time), ...shared } as const;
    const found = await queryExisting(backend, buildPeriodReport, query, "local", readOptions);
    const report = {
      prefix,
      description: definition.description,
      time_zone: definition.timeZone,
      period,
      first_day: dayText(days.first),
      last_day: dayText(days.last),
      is_over: daysFromCivil(localDate(query.time, definition.zoneTransitions)) > days.last,
      record,
      time,
      ...found.lists,
      previous_open_month: found.previousOpenMonth ?? null,
      first_record: found.firstRecord,
      first_record_time: instantText(found.firstRecordTime),
      calendars: found.calendars,
      checkpoints,
      earlier,
    };
    let sealed = "";
    for (const part of sealParts(report)) {
      sealed += part;
      if (part.length > LONG_PART) await turn();
    }
    const { signature: seal } = await signer.sign(sealed);
    return { ...report, seal };
  },
});
