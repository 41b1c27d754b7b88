import { Type } from "typebox";
import type { ExportRecordsResponse } from "../../generated/sequentialid/sequential_id.js";
import type { Backend } from "../backend.js";
import { requestReader } from "../endpoint/messages.js";
import type { StreamingRpcNamed } from "../endpoint/rpc.js";
import { closedPeriodField, instantField, prefixField } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { type ExportPlace, RecordExports, timesOfPeriod } from "./export-pages.js";
import { timesOf } from "./record-messages.js";

const PLACE = /^([1-9][0-9]{0,14})-([1-9][0-9]{0,14})$/;
const exportRequest = requestReader({
  prefix: prefixField,
  from_time: Type.Optional(instantField),
  to_time: Type.Optional(instantField),
  period: Type.Optional(closedPeriodField),
  after: Type.Optional(Type.String({ pattern: PLACE.source, description: "the `next` of an earlier answer" })),
});

export function exportRpc(backend: Backend): StreamingRpcNamed<"exportRecords"> {
  const exports = new RecordExports(backend);
  return {
    access: "reader",
    stream: async function* (request, signal): AsyncGenerator<ExportRecordsResponse, void, undefined> {
      const { prefix, from_time: from = "", to_time: to = "", period, after } = exportRequest(request);
      if (period !== undefined && from + to !== "") {
        throw invalidField("period", "a period, or from_time and to_time, but not both");
      }
      const times = period === undefined ? timesOf(from, to) : await timesOfPeriod(backend, prefix, period);
      const asked = { prefix, ...times, ...placeOf(after) };
      const whileReading = { isAborted: () => signal.aborted };
      yield* exports.pages(asked, whileReading, ({ lines, next }) => ({
        records: [...lines],
        next: next === undefined ? "" : `${next.after}-${next.until}`,
      }));
    },
  };
}

function placeOf(text: string | undefined): { readonly place?: ExportPlace } {
  const [, after, until] = PLACE.exec(text ?? "") ?? [];
  return after === undefined ? {} : { place: { after: Number(after), until: Number(until) } };
}
