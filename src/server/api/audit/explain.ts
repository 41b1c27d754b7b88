import { Type } from "typebox";
import { folioCommand } from "../../../lib/shell-word.js";
import { formatCivilDate } from "../../../sequence/definition/civil-date.js";
import { snakeCase } from "../../../sequence/public/names.js";
import { findNumber, findSkippedSlots, type NamedSlot, type SkippedSlot } from "../../../sequence/public/queries.js";
import { positionOf } from "../../../sequence/public/reports.js";
import { documentOf } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import {
  counterField,
  fullNumberField,
  messageIdField,
  periodField,
  prefixField,
  reasonField,
  scopeKeyField,
  textField,
} from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";

const response = Type.Object({ message_id: Type.String({ description: "The id of the new record" }) });

/** Adds an explanation to the audit trail, such as why a number is missing. */
export const EXPLAIN = defineEndpoint({
  name: "explain",
  rpc: "explain",
  route: "POST /audit/:prefix",
  access: "drawer",
  tag: "audit",
  summary: "Add an explanation to the records of a sequence, or of one of its documents or numbers",
  request: {
    prefix: prefixField,
    reason: withPurpose(reasonField, "The explanation"),
    document_ref: optional(
      textField,
      "The document to explain. Without it or full_number, the explanation is about the whole sequence",
    ),
    full_number: optional(
      fullNumberField,
      "The number to explain, instead of document_ref. If it was skipped, the explanation becomes the gap's reason",
    ),
    last_full_number: optional(fullNumberField, "With full_number: the end of a range of skipped numbers"),
    message_id: optional(messageIdField, "With full_number: the draw that is meant; defaults to the latest"),
    ...authorProperties,
  },
  response,
  example: {
    request: {
      reason: "printed twice; the customer has the first copy",
      document_ref: "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
    },
    response: { message_id: "57-0" },
  },
  handler: async (request, { backend, propose }) => {
    const {
      prefix,
      reason,
      document_ref: documentRef = "",
      full_number: fullNumber,
      last_full_number: lastNumber,
      message_id: drawId = "",
    } = request;
    if (fullNumber !== undefined && documentRef !== "")
      throw invalidField("document_ref", "omitted when full_number is set");
    if (fullNumber === undefined && drawId !== "") throw invalidField("full_number", "set when message_id is set");
    if (fullNumber === undefined && lastNumber !== undefined)
      throw invalidField("full_number", "set when last_full_number is set");
    if (lastNumber !== undefined && drawId !== "")
      throw invalidField("message_id", "omitted when last_full_number is set");
    const findSubject = (text: string) =>
      lastNumber === undefined || lastNumber === text
        ? findUse(backend, prefix, text, drawId)
        : findGap(
            backend,
            prefix,
            { field: "full_number", number: text },
            { field: "last_full_number", number: lastNumber },
          );
    const about = fullNumber === undefined ? { documentRef } : await findSubject(fullNumber);
    const fieldName = (field: string) => (field === "gap" ? "full_number" : snakeCase(field));
    const { messageId } = await propose({ kind: "explain", prefix, reason, ...about }, "explained", fieldName);
    return { message_id: messageId };
  },
});

/** Like `EXPLAIN` for skipped numbers, which the list of gaps only names by their counters. */
export const EXPLAIN_GAP = defineEndpoint({
  name: "explainGap",
  rpc: "explainGap",
  route: "POST /gaps/:prefix",
  access: "drawer",
  tag: "audit",
  summary: "Give skipped numbers a new reason",
  description: "Name them as the list of gaps does. The range can be part of a gap, or span several adjacent ones.",
  request: {
    prefix: prefixField,
    reason: withPurpose(reasonField, "Why the numbers are missing"),
    first_counter: withPurpose(counterField, "The counter of the first skipped number"),
    last_counter: optional(counterField, "The counter of the last one; defaults to first_counter"),
    period: optional(
      Type.String({ ...periodField, description: "a period as the list of gaps shows it, such as 2026 or 2026-11" }),
      "The series' period; defaults to none",
    ),
    scope_key: optional(scopeKeyField, "The series' scope key, such as site=SG; defaults to none"),
    epoch: optional(counterField, "How many times the counter had been restarted; defaults to the current value"),
    ...authorProperties,
  },
  response,
  example: {
    request: { reason: "the forms were spoilt", first_counter: 3, last_counter: 5, period: "2026" },
    response: { message_id: "58-0" },
  },
  handler: async (request, { backend, propose }) => {
    const { prefix, reason, first_counter: first, last_counter: last = first } = request;
    const series = {
      period: request.period ?? "",
      scopeKey: request.scope_key ?? "",
      epoch: request.epoch,
    };
    const about = await findGap(
      backend,
      prefix,
      { field: "first_counter", number: { ...series, counter: first } },
      { field: "last_counter", number: { ...series, counter: last } },
    );
    const fieldName = (field: string) => (field === "gap" ? "first_counter" : snakeCase(field));
    const { messageId } = await propose({ kind: "explain", prefix, reason, ...about }, "explained", fieldName);
    return { message_id: messageId };
  },
});

/** One end of a gap, and the request's field that names it. */
interface End {
  readonly field: string;
  readonly number: NamedSlot;
}

/** Checks that both ends were skipped in one series. Apply checks that no number between them was issued. */
async function findGap(backend: Backend, prefix: string, from: End, to: End) {
  const [firsts, lasts] = [await skippedSlots(backend, prefix, from), await skippedSlots(backend, prefix, to)];
  for (const first of firsts) {
    const last = lasts.find(({ period, scopeKey }) => period === first.period && scopeKey === first.scopeKey);
    if (last === undefined) continue;
    if (last.counter < first.counter) throw invalidField(to.field, `at least ${from.field}`);
    return aboutGap(first, last);
  }
  throw invalidField(to.field, `in the same series as ${from.field}`);
}

function aboutGap({ counter: first, ...series }: SkippedSlot, { counter: last }: SkippedSlot) {
  return { documentRef: "", gap: { ...series, first, last } };
}

/** @throws Problem NOT_FOUND if the number wasn't skipped */
async function skippedSlots(backend: Backend, prefix: string, { field, number }: End) {
  const { slots } = await queryExisting(backend, findSkippedSlots, { prefix, number }, "linearizable");
  if (slots.length > 0) return slots;
  const name = typeof number === "string" ? number : counterName(number);
  const message = `${name} isn't a skipped number of ${prefix}: ${folioCommand("gaps", [prefix], "--state skipped")} lists them with their series`;
  throw new Problem("NOT_FOUND", message, { errors: [{ field, expected: "a skipped number", message }] });
}

function counterName({ counter, scopeKey, period }: Exclude<NamedSlot, string>): string {
  const series = [scopeKey, period].filter(Boolean).join(", ");
  return series === "" ? `${counter}, without a period or scope_key,` : `${counter} of ${series}`;
}

/**
 * Finds the draw of a number that is to be explained. A number has several draws if it was reused, or issued again
 * after a forced reset. Any of them can be explained, even one that can no longer be released or voided. A number that
 * was skipped has none, and is explained as a gap.
 * @param drawId the draw's message id; "": the latest draw
 */
async function findUse(backend: Backend, prefix: string, text: string, drawId: string) {
  const { numbers } = (await backend.query(findNumber, { prefix, fullNumber: text }, "linearizable")).answer;
  const found = numbers.findLast(({ draw }) => drawId === "" || draw.messageId === drawId);
  if (found === undefined) {
    const search = { prefix, number: text };
    const [slot] = drawId === "" ? (await queryExisting(backend, findSkippedSlots, search, "linearizable")).slots : [];
    if (slot !== undefined) return aboutGap(slot, slot);
    const [field, by] = numbers.length === 0 ? ["full_number", `from ${prefix}`] : ["message_id", `by ${drawId}`];
    const message = `${text} was never drawn ${by}`;
    throw new Problem("NOT_FOUND", message, { errors: [{ field, expected: "a number and its draw", message }] });
  }
  const { fullNumber, counter, date, draw } = found;
  // The command names the number's draw by its position in the log: the entry's index, and its ordinal in that entry.
  const number = { fullNumber, counter, date: formatCivilDate(date), ...positionOf(draw.messageId) };
  return { documentRef: documentOf(found), number };
}
