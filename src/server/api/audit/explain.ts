import { Type } from "typebox";
import { formatCivilDate } from "../../../sequence/definition/civil-date.js";
import { findNumber } from "../../../sequence/public/queries.js";
import { positionOf } from "../../../sequence/public/reports.js";
import { documentOf } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { fullNumberField, messageIdField, prefixField, reasonField, textField } from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";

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
    full_number: optional(fullNumberField, "The number to explain, instead of document_ref"),
    message_id: optional(messageIdField, "With full_number: the draw that is meant; defaults to the latest"),
    ...authorProperties,
  },
  response: Type.Object({ message_id: Type.String({ description: "The id of the new record" }) }),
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
      message_id: drawId = "",
    } = request;
    if (fullNumber !== undefined && documentRef !== "")
      throw invalidField("document_ref", "omitted when full_number is set");
    if (fullNumber === undefined && drawId !== "") throw invalidField("full_number", "set when message_id is set");
    const about = fullNumber === undefined ? { documentRef } : await findUse(backend, prefix, fullNumber, drawId);
    const { messageId } = await propose({ kind: "explain", prefix, reason, ...about }, "explained");
    return { message_id: messageId };
  },
});

/**
 * Finds the draw of a number that is to be explained. A number has several draws if it was reused, or issued again
 * after a forced reset. Any of them can be explained, even one that can no longer be released or voided.
 * @param drawId the draw's message id; "": the latest draw
 */
async function findUse(backend: Backend, prefix: string, text: string, drawId: string) {
  const { numbers } = (await backend.query(findNumber, { prefix, fullNumber: text }, "linearizable")).answer;
  const found = numbers.findLast(({ draw }) => drawId === "" || draw.messageId === drawId);
  if (found === undefined) {
    const [field, by] = numbers.length === 0 ? ["full_number", `from ${prefix}`] : ["message_id", `by ${drawId}`];
    const message = `${text} was never drawn ${by}`;
    throw new Problem("NOT_FOUND", message, { errors: [{ field, expected: "a number and its draw", message }] });
  }
  const { fullNumber, counter, date, draw } = found;
  // The command names the number's draw by its position in the log: the entry's index, and its ordinal in that entry.
  const number = { fullNumber, counter, date: formatCivilDate(date), ...positionOf(draw.messageId) };
  return { documentRef: documentOf(found), number };
}
