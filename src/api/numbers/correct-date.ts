import { Type } from "typebox";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { expectAnswer } from "../endpoint/results.js";
import {
  DAY_EXPECTED,
  documentDateField,
  fullNumberField,
  isDay,
  prefixField,
  reasonField,
  textField,
} from "../schema/fields.js";
import { invalidField, Problem, snakeCase } from "../schema/problem.js";
import { authorProperties } from "../schema/requests.js";
import { resolveNumber } from "./resolve-number.js";

export const CORRECT_DATE = defineEndpoint({
  name: "correctDate",
  rpc: "correctDate",
  route: "POST /dates/:prefix",
  access: "operator",
  tag: "administration",
  summary: "Correct a document's date, in an open period and within its number's series",
  request: {
    prefix: prefixField,
    full_number: Type.Optional(fullNumberField),
    document_ref: Type.Optional(textField),
    document_date: documentDateField,
    reason: reasonField,
    ...authorProperties,
  },
  response: Type.Object({
    full_number: Type.String(),
    old_document_date: Type.String(),
    document_date: Type.String(),
    changed: Type.Boolean({ description: "False if the document had that date already" }),
  }),
  example: {
    request: { full_number: "INV2026-0001", document_date: "2026-11-30", reason: "the invoice is dated 30 November" },
    response: {
      full_number: "INV2026-0001",
      old_document_date: "2026-12-02",
      document_date: "2026-11-30",
      changed: true,
    },
  },
  handler: async (
    { prefix, full_number: given, document_ref: document = "", document_date: documentDate, reason },
    context,
  ) => {
    if (!isDay(documentDate)) throw invalidField("document_date", DAY_EXPECTED);
    if ((given === undefined) === (document === ""))
      throw invalidField("full_number", "given, or document_ref, but not both");
    const wanted = given === undefined ? await numberOfDocument(prefix, document, context) : { full_number: given };
    const {
      reservation: _,
      counter = 0,
      ...number
    } = await resolveNumber({ prefix, ...wanted }, context.backend, undefined);
    const { oldDocumentDate, earlier } = await context.propose(
      { kind: "correctDate", ...number, counter, documentDate, reason },
      "dateCorrected",
      (field) => (field === "documentDate" || field === "prefix" ? snakeCase(field) : "full_number"),
    );
    const dates = { old_document_date: oldDocumentDate, document_date: documentDate };
    return { full_number: number.fullNumber, ...dates, changed: earlier.length > 0 };
  },
});

async function numberOfDocument(prefix: string, documentRef: string, { backend, formatter }: EndpointContext) {
  const { answer } = await backend.query({ kind: "document", prefix, documentRef }, "linearizable");
  const { drawn } = expectAnswer(answer, "document", prefix);
  if (drawn === undefined) throw new Problem("NOT_FOUND", `the document ${documentRef} has no number from ${prefix}`);
  if (drawn.count > 1) throw invalidField("document_ref", "a document with one number; correct several by full_number");
  return { full_number: formatter.written(drawn)[0]?.fullNumber ?? "", message_id: drawn.messageId };
}
