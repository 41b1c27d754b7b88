import { type Static, Type } from "typebox";
import { listRecords } from "../../../sequence/public/queries.js";
import type { AuditRecord } from "../../../sequence/public/reports.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { auditExample } from "../schema/examples.js";
import {
  flagField,
  messageIdField,
  orderField,
  PAGE_LIMIT_DEFAULT,
  pageLimitField,
  patternField,
  prefixField,
} from "../schema/fields.js";
import { optional } from "../schema/purpose.js";
import { nextPage } from "../schema/responses.js";
import { auditFilter, filterProperties } from "./filter.js";
import { withNumbers } from "./record-numbers.js";
import { recordJson, recordSchema } from "./record-schema.js";

const pageFields = {
  after: optional(messageIdField, "The `next` value from the previous page"),
  limit: Type.Optional(pageLimitField),
  order: optional(orderField, "The sort order. asc (the default): oldest first; desc: newest first"),
  ...filterProperties,
  with_numbers: optional(
    flagField,
    "Add the full numbers and the document to records that only store counters, such as voids",
  ),
};
const anyFields = Type.Object({
  ...pageFields,
  prefix: optional(patternField, "Limit the results to this sequence or pattern"),
});
const page = {
  access: "reader",
  tag: "audit",
  response: Type.Object({ records: Type.Array(recordSchema), next: nextPage }),
  example: { response: auditExample },
} as const;

/** REST only. The matching RPC has differently shaped records, so list-rpc.ts declares it separately. */
export const LIST_RECORDS = defineEndpoint({
  ...page,
  name: "listRecords",
  route: "GET /audit/:prefix",
  summary: "List the audit records of a sequence, such as draws, voids, resets and definition changes",
  request: { prefix: prefixField, ...pageFields },
  handler: recordsPage,
});

export const LIST_ALL_RECORDS = defineEndpoint({
  ...page,
  name: "listAllRecords",
  route: "GET /audit",
  summary: "List the audit records of all sequences",
  request: anyFields.properties,
  handler: recordsPage,
});

async function recordsPage(
  {
    prefix,
    after = "",
    limit = PAGE_LIMIT_DEFAULT,
    order,
    with_numbers: addsNumbers,
    ...filter
  }: Static<typeof anyFields>,
  context: EndpointContext,
) {
  const { backend, readOptions } = context;
  const newestFirst = order === "desc" ? { newestFirst: true } : {};
  const about = prefix === undefined ? {} : { prefix };
  const query = { ...newestFirst, ...about, after, limit, filter: auditFilter(filter) };
  const { records, next } = await queryExisting(backend, listRecords, query, "linearizable", readOptions);
  const listed: AuditRecord[] = [];
  for (const record of records) listed.push(addsNumbers ? await withNumbers(record, context) : record);
  return { records: listed.map(recordJson), next: next ?? null };
}
