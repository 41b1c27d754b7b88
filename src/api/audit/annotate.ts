import { Type } from "typebox";
import { plainCommand } from "../endpoint/command-endpoint.js";
import { reasonField, textField } from "../schema/fields.js";

/** Adds what readers of the records should know, such as why a number is missing. */
export const EXPLAIN = plainCommand({
  rpc: "explain",
  route: "POST /audit/:prefix",
  access: "drawer",
  tag: "audit",
  summary: "Add an explanation to the records of a sequence, or of one of its documents",
  fields: { reason: reasonField, document_ref: Type.Optional(textField) },
  command: ({ reason, document_ref: documentRef = "" }, about) => ({ kind: "explain", ...about, reason, documentRef }),
  result: "explained",
  answer: Type.Object({ message_id: Type.String({ description: "Of the record" }) }),
  example: {
    fields: { reason: "printed twice; the customer has the first copy", document_ref: "invoice-4711" },
    answer: { message_id: "57-0" },
  },
  answerOf: ({ messageId }) => ({ message_id: messageId }),
});
