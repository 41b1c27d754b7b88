import { Readable } from "node:stream";
import type { Logger } from "pino";
import { Type } from "typebox";
import type { Backend } from "../backend.js";
import { primeStream } from "../rest/primed-stream.js";
import { abortOnDisconnect } from "../rest/request-context.js";
import type { RestApp } from "../rest/types.js";
import { closedPeriodField, exportFormatField, instantField } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { noExtraProperties, prefixParams } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { EXPORT_TYPES, exportWriter } from "./export-formats.js";
import { documentFilter, RecordExports, timesOfPeriod } from "./export-pages.js";
import { auditFilter } from "./filter.js";
import { resolvePeriod } from "./resolve-period.js";

const querystring = Type.Object(
  {
    from: Type.Optional(instantField),
    to: Type.Optional(instantField),
    period: Type.Optional(closedPeriodField),
    document_period: Type.Optional(closedPeriodField),
    format: Type.Optional(exportFormatField),
  },
  noExtraProperties,
);

/** GET /export/:prefix streams a sequence's records in the form that its chain hashes. */
export function exportRoutes(app: RestApp, backend: Backend, logger: Logger): void {
  const exports = new RecordExports(backend);
  const schema = { type: "string" };
  const file = {
    description: "A record a line, oldest first",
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
        summary: "Every record of a sequence, as `folio verify` checks them or as a table",
        params: prefixParams,
        querystring,
        response: { 200: file, ...problemResponses },
      },
    },
    async (request, reply) => {
      const { prefix } = request.params;
      const { format = "ndjson", period, document_period: documentPeriod, ...times } = request.query;
      if (period !== undefined && Object.keys(times).length > 0) {
        throw invalidField("period", "a period, or from and to, but not both");
      }
      if (documentPeriod !== undefined && (period !== undefined || Object.keys(times).length > 0)) {
        throw invalidField("document_period", "left out where period, from or to is given");
      }
      const filter = period === undefined ? auditFilter(times) : await timesOfPeriod(backend, prefix, period);
      const isAsked =
        documentPeriod === undefined
          ? () => true
          : documentFilter(await resolvePeriod(backend, prefix, documentPeriod, "document_period"));
      const write = await exportWriter(format);
      const pages = exports.pages({ prefix, ...filter }, abortOnDisconnect(reply), ({ lines, next }) =>
        write({ lines: lines.filter(isAsked), next }),
      );
      const chunks = await primeStream(pages, (error) => {
        logger.error({ request_id: request.id, err: error }, "an export broke off");
      });
      reply
        .header("cache-control", "no-store")
        .header("content-type", EXPORT_TYPES[format] + (format === "csv" ? "; charset=utf-8" : ""))
        .header("content-disposition", `attachment; filename="${prefix}.${format}"`);
      return reply.send(Readable.from(chunks ?? [], { objectMode: false }));
    },
  );
}
