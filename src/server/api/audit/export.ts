import { setImmediate as turn } from "node:timers/promises";
import type { Logger } from "pino";
import { Type } from "typebox";
import type { ExportRecordsResponse } from "../../../generated/sequentialid/sequential_id.js";
import { invariant } from "../../../lib/assert.js";
import { BYTE_ORDER_MARK, csvLine } from "../../../lib/csv-writer.js";
import { WorkbookWriter } from "../../../lib/xlsx-writer.js";
import { fileStem } from "../../../sequence/public/names.js";
import type { Backend } from "../backend.js";
import { requestReader } from "../endpoint/messages.js";
import type { StreamingRpcNamed } from "../endpoint/rpc.js";
import { confirmDownload, sendSlowDownload } from "../rest/download.js";
import { primeStream } from "../rest/primed-stream.js";
import { readOptionsFor } from "../rest/request-context.js";
import type { RestApp } from "../rest/types.js";
import { closedPeriodField, exportFormatField, instantField, prefixField } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { noExtraProperties, prefixParams } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { AUDIT_COLUMNS } from "./export-columns.js";
import { type ExportCursor, periodTimeRange, RecordExports, type RecordPage, selectDocuments } from "./export-pages.js";
import { auditFilter } from "./filter.js";
import { parseTimeRange } from "./record-messages.js";
import { resolvePeriod } from "./resolve-period.js";

/** Two log indexes, such as 120-900: the export continues after entry 120, and ends with entry 900. */
const CURSOR = /^([1-9][0-9]{0,14})-([1-9][0-9]{0,14})$/;
const exportRequest = requestReader({
  prefix: prefixField,
  from_time: Type.Optional(instantField),
  to_time: Type.Optional(instantField),
  period: Type.Optional(closedPeriodField),
  after: Type.Optional(Type.String({ pattern: CURSOR.source, description: "the `next` value of a previous response" })),
});

export function exportRpc(backend: Backend): StreamingRpcNamed<"exportRecords"> {
  const exports = new RecordExports(backend);
  return {
    access: "reader",
    stream: async function* (request, signal, callerKey): AsyncGenerator<ExportRecordsResponse, void, undefined> {
      const { prefix, from_time: from = "", to_time: to = "", period, after } = exportRequest(request);
      if (period !== undefined && from + to !== "") {
        throw invalidField("period", "omitted when from_time or to_time is set");
      }
      const times = period === undefined ? parseTimeRange(from, to) : await periodTimeRange(backend, prefix, period);
      const range = { prefix, ...times, ...parseCursor(after) };
      const whileReading = { isAborted: () => signal.aborted, callerKey };
      yield* exports.pages(range, whileReading, ({ lines, next }) => ({
        records: [...lines],
        next: next === undefined ? "" : `${next.after}-${next.until}`,
      }));
    },
  };
}

function parseCursor(text: string | undefined): { readonly cursor?: ExportCursor } {
  const [, after, until] = CURSOR.exec(text ?? "") ?? [];
  return after === undefined ? {} : { cursor: { after: Number(after), until: Number(until) } };
}

/** Only NDJSON can be verified: its lines are what is signed. The others are tables for spreadsheets. */
const EXPORT_TYPES = {
  ndjson: "application/x-ndjson",
  csv: "text/csv",
  xlsx: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
} as const;

/** An export covers one sequence, so it needs no column for the prefix. */
const COLUMNS = ["record", ...AUDIT_COLUMNS.filter((name) => name !== "prefix")];
/** How many spreadsheet rows are compressed before yielding to the event loop. They take a few milliseconds. */
const ROWS_PER_SLICE = 100;

type PageWriter = (page: RecordPage) => Promise<string | Uint8Array>;

/** Creates a writer for one export. Pass it the pages in order. */
function exportWriter(format: keyof typeof EXPORT_TYPES): PageWriter {
  if (format === "ndjson") return async ({ lines }) => lines.map((line) => `${line}\n`).join("");
  return format === "csv" ? csvWriter() : workbookWriter();
}

function csvWriter(): PageWriter {
  let head = BYTE_ORDER_MARK + csvLine(COLUMNS);
  return async ({ lines }) => {
    const text = head + lines.map((line) => csvLine(toRow(line))).join("");
    head = "";
    return text;
  };
}

function workbookWriter(): PageWriter {
  const workbook = new WorkbookWriter(COLUMNS);
  return async ({ lines, next }) => {
    for (const [index, line] of lines.entries()) {
      if (index % ROWS_PER_SLICE === 0) await turn();
      workbook.add(toRow(line));
    }
    if (next === undefined) workbook.end();
    return workbook.take();
  };
}

function toRow(line: string): readonly unknown[] {
  const record: Readonly<Record<string, unknown>> = JSON.parse(line);
  return COLUMNS.map((name) => record[name]);
}

export const exportQuery = Type.Object(
  {
    from: optional(instantField, "Only include records written at or after this time"),
    to: optional(instantField, "Only include records written before this time"),
    period: optional(
      closedPeriodField,
      "Only include records written in this period; an alternative to `from` and `to`",
    ),
    document_period: optional(
      closedPeriodField,
      "Only include records whose document date is in this period. Can't be combined with `period`, `from` or " +
        "`to`, which filter by when the record was written",
    ),
    format: optional(
      exportFormatField,
      "The file's format. ndjson (the default) can be verified; csv and xlsx are for spreadsheets",
    ),
  },
  noExtraProperties,
);

/** GET /export/:prefix streams a sequence's records. In NDJSON, they have the form that the hash chain covers. */
export function exportRoutes(app: RestApp, backend: Backend, logger: Logger): void {
  const exports = new RecordExports(backend);
  const schema = { type: "string" };
  const file = {
    description: "One record per line, oldest first",
    content: Object.fromEntries(Object.values(EXPORT_TYPES).map((type) => [type, { schema }])),
  };
  app.get(
    "/export/:prefix",
    {
      exposeHeadRoute: false,
      config: { access: "reader" },
      schema: {
        operationId: "exportRecords",
        tags: ["audit"],
        summary: "Export a sequence's audit records as NDJSON (for `folio verify`) or as a spreadsheet",
        params: prefixParams,
        querystring: exportQuery,
        response: { 200: file, ...problemResponses },
      },
    },
    async (request, reply) => {
      const { prefix } = request.params;
      const { format = "ndjson", period, document_period: documentPeriod, ...times } = request.query;
      if (period !== undefined && Object.keys(times).length > 0) {
        throw invalidField("period", "omitted when from or to is set");
      }
      if (documentPeriod !== undefined && (period !== undefined || Object.keys(times).length > 0)) {
        throw invalidField("document_period", "omitted when period, from or to is set");
      }
      const reading = readOptionsFor(reply);
      const open = async () => {
        const filter = period === undefined ? auditFilter(times) : await periodTimeRange(backend, prefix, period);
        const { isIncluded, ...selected } =
          documentPeriod === undefined
            ? { isIncluded: () => true }
            : await selectDocuments(
                backend,
                await resolvePeriod(backend, prefix, documentPeriod, { field: "document_period" }),
                reading,
              );
        const write = exportWriter(format);
        const pages = exports.pages({ prefix, ...filter, ...selected }, reading, ({ lines, next }) =>
          write({ lines: lines.filter(isIncluded), next }),
        );
        const chunks = await primeStream(pages, (error) => {
          // A client that disconnects is no fault of the node.
          if (!reply.raw.destroyed)
            logger.error({ request_id: request.id, err: error }, "failed to finish sending an export");
        });
        invariant(chunks !== undefined, "an export has at least one page");
        return chunks;
      };
      const type = EXPORT_TYPES[format] + (format === "csv" ? "; charset=utf-8" : "");
      return sendSlowDownload(
        reply,
        { name: `${fileStem(prefix)}.${format}`, type },
        confirmDownload(request, open()),
        backend,
      );
    },
  );
}
