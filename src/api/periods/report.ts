import { Type } from "typebox";
import { invariant } from "../../lib/assert.js";
import { dayText } from "../../sequence/definition/closed-periods.js";
import { numberFinder } from "../audit/by-document-date.js";
import { checkpointSchema, signedCheckpoints } from "../audit/checkpoints.js";
import { daysChosen, RecordExports } from "../audit/export-pages.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { checkpointsExample } from "../schema/examples.js";
import { closedPeriodField, prefixField } from "../schema/fields.js";
import { ReportLists } from "./report-lists.js";
import { PeriodRecords } from "./report-records.js";
import { periodReport } from "./report-schema.js";

const counts = { total: 98, in_use: 98, void: 0, released: 0, reserved: 0, skipped: 0 };
const example = {
  ...{ prefix: "INV", description: "Invoices", time_zone: "Europe/Berlin" },
  ...{ period: "2026-11", first_day: "2026-11-01", last_day: "2026-11-30", is_over: true },
  ...{ record: 1201, time: "2026-12-02T08:14:00.000Z", ...counts },
  series: [
    {
      ...{ period: "2026", scope_key: "", first_counter: 1001, last_counter: 1098, ...counts },
      ...{ first_full_number: "INV2026-1001", last_full_number: "INV2026-1098" },
      ...{ previous_full_number: "INV2026-1000", next_full_number: "INV2026-1099" },
    },
  ],
  ...{ gaps: [], open: [], other_periods: [], changes: [], mode: "open", closed: null, after_close: [], omitted: 0 },
  checkpoints: checkpointsExample.checkpoints,
  earlier: [],
};

/** The proof has the same fields as in GET /checkpoints, so `folio verify` takes a saved report as its checkpoint. */
export const REPORT_PERIOD = defineEndpoint({
  name: "reportPeriod",
  route: "GET /periods/:prefix/report",
  access: "reader",
  tag: "audit",
  summary: "The closing report of a period: its numbers, every gap, what is still open, later changes, and the proof",
  request: { prefix: prefixField, period: closedPeriodField },
  // Every record is read before the first byte of the answer.
  extraTimeoutMs: 600_000,
  response: Type.Object({
    ...periodReport.properties,
    checkpoints: Type.Array(checkpointSchema, { description: "The signed checkpoint at `record`" }),
    earlier: Type.Array(checkpointSchema, { description: "As in GET /checkpoints" }),
  }),
  example: { request: { period: "2026-11" }, response: example },
  handler: async ({ prefix, period }, { backend, signer, shared, readOptions }) => {
    const { definition, days } = await daysChosen(backend, prefix, period);
    invariant(days !== undefined, "a named period has days");
    // The checkpoint comes first, and later records are left out: the report says exactly what is signed.
    const { checkpoints, earlier = [] } = await signedCheckpoints({ backend, signer }, { prefix, after: "", limit: 1 });
    const { record = 0, time = new Date().toISOString() } = checkpoints[0] ?? {};
    const records = new PeriodRecords(definition, days);
    for await (const lines of shared(RecordExports).pages({ prefix }, readOptions, (page) => page.lines)) {
      for (const line of lines) {
        const read = JSON.parse(line);
        if (read.record <= record) records.read(read);
      }
    }
    return {
      prefix,
      description: definition.description,
      time_zone: definition.timeZone,
      period,
      first_day: dayText(days.first),
      last_day: dayText(days.last),
      is_over: records.dayOf(time) > days.last,
      record,
      time,
      ...(await new ReportLists(records, numberFinder(backend, prefix, readOptions)).write(Date.parse(time))),
      checkpoints,
      earlier,
    };
  },
});
