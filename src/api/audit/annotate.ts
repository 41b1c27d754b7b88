import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { prefixField, reasonField, textField } from "../schema/fields.js";
import { authorProperties } from "../schema/requests.js";

/** Adds an explanation to the audit trail, such as why a number is missing. */
export const EXPLAIN = defineEndpoint({
  name: "explain",
  rpc: "explain",
  route: "POST /audit/:prefix",
  access: "drawer",
  tag: "audit",
  summary: "Add an explanation to the records of a sequence, or of one of its documents",
  request: { prefix: prefixField, reason: reasonField, document_ref: Type.Optional(textField), ...authorProperties },
  response: Type.Object({ message_id: Type.String({ description: "The id of the new record" }) }),
  example: {
    request: {
      reason: "printed twice; the customer has the first copy",
      document_ref: "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
    },
    response: { message_id: "57-0" },
  },
  handler: async ({ prefix, reason, document_ref: documentRef = "" }, { propose }) => {
    const { messageId } = await propose({ kind: "explain", prefix, reason, documentRef }, "explained");
    return { message_id: messageId };
  },
});
