import { EMPTY_SCOPE } from "../../../sequence/public/definitions.js";
import { documentOf, findCounter, isAbsent } from "../../../sequence/public/queries.js";
import type { AuditRecord } from "../../../sequence/public/reports.js";
import type { EndpointContext } from "../endpoint/context.js";

/** Limits the lookup of a number that was released and drawn again many times. */
const DRAWS_MAX = 20;

/**
 * Adds the full numbers and the document to a record that only stores counters, such as a void. The record stays as it
 * is if its sequence was deleted, or its draw isn't among the number's last DRAWS_MAX.
 */
export async function withNumbers(record: AuditRecord, context: EndpointContext): Promise<AuditRecord> {
  const [from, to] = [record.ranges?.at(0)?.first, record.ranges?.at(-1)?.last];
  if (record.firstFullNumber !== undefined || from === undefined || to === undefined) return record;
  const first = await findNumber(record, from, context);
  const last = to === from ? first : await findNumber(record, to, context);
  if (first === undefined || last === undefined) return record;
  // The numbers of one reservation can go to different documents.
  const documentRef = record.documentRef || (to === from ? documentOf(first) : "");
  return { ...record, firstFullNumber: first.fullNumber, lastFullNumber: last.fullNumber, documentRef };
}

/** Finds the use of a counter that the record is about. A reused counter may have had other texts and documents. */
async function findNumber(record: AuditRecord, counter: number, { backend, readOptions }: EndpointContext) {
  const { prefix, period = "", scopeKey = "", messageId } = record;
  const slot = { prefix, period, scopeKey, scope: EMPTY_SCOPE, counter };
  // A local read is enough, because this node has just read the record.
  const { answer } = await backend.query(findCounter, { ...slot, maxDraws: DRAWS_MAX }, "local", readOptions);
  if (isAbsent(answer)) return undefined;
  return answer.numbers.find(({ draw, changes }) => [draw, ...changes].some((one) => one.messageId === messageId));
}
