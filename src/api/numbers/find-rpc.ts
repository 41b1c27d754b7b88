import { Type } from "typebox";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { expectAnswer } from "../endpoint/results.js";
import { prefixField, textField } from "../schema/fields.js";
import { batchMessage } from "./draw.js";

/** The clients' `find`. Unlike GET /numbers, it doesn't treat a document without numbers as an error. */
export const FIND_DOCUMENT_RPC = defineEndpoint({
  rpc: "findDocument",
  access: "reader",
  request: { prefix: prefixField, document_ref: Type.String({ ...textField, minLength: 1 }) },
  handler: async ({ prefix, document_ref: documentRef }, { backend, formatter }) => {
    const { answer } = await backend.query({ kind: "document", prefix, documentRef }, "linearizable");
    const drawn = answer.kind === "absent" ? undefined : expectAnswer(answer, "document", prefix).drawn;
    return { found: drawn !== undefined, numbers: drawn && batchMessage(drawn, formatter) };
  },
});
