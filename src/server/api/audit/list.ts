import { type Static, Type } from "typebox";
import { EMPTY_SCOPE } from "../../../sequence/public/definitions.js";
import { findCounter, isAbsent, listRecords } from "../../../sequence/public/queries.js";
import type { AuditRecord } from "../../../sequence/public/reports.js";
import { documentOf } from "../../../sequence/public/requests.js";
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
import { recordJson, recordSchema } from "./record-schema.js";

/** Limits the lookup of a number that was released and drawn again many times. */
const DRAWS_MAX = 20;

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

/**
 * Adds the full numbers and the document to a record that only stores counters, such as a void. The record stays as it
 * is if its sequence was deleted, or its draw isn't among the number's last DRAWS_MAX.
 */
async function withNumbers(record: AuditRecord, context: EndpointContext): Promise<AuditRecord> {
  const [from, to] = [record.ranges?.at(0)?.first, record.ranges?.at(-1)?.last];
  if (record.firstFullNumber !== undefined || from === undefined || to === undefined) return record;
  const first = await findUse(record, from, context);
  const last = to === from ? first : await findUse(record, to, context);
  if (first === undefined || last === undefined) return record;
  // The numbers of one reservation can go to different documents.
  const documentRef = record.documentRef || (to === from ? documentOf(first) : "");
  return { ...record, firstFullNumber: first.fullNumber, lastFullNumber: last.fullNumber, documentRef };
}

/** Finds the use of a counter that the record is about. A reused counter may have had other texts and documents. */
async function findUse(record: AuditRecord, counter: number, { backend, readOptions }: EndpointContext) {
  const { prefix, period = "", scopeKey = "", messageId } = record;
  const slot = { prefix, period, scopeKey, scope: EMPTY_SCOPE, counter };
  // A local read is enough, because this node has just read the record.
  const { answer } = await backend.query(findCounter, { ...slot, maxDraws: DRAWS_MAX }, "local", readOptions);
  if (isAbsent(answer)) return undefined;
  return answer.numbers.find(({ draw, changes }) => [draw, ...changes].some((one) => one.messageId === messageId));
}
