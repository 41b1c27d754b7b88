import { Type } from "typebox";
import { formatCivilDate } from "../../../sequence/definition/civil-date.js";
import { snakeCase } from "../../../sequence/public/names.js";
import { findDocument, type TriedCorrection, tryCorrection } from "../../../sequence/public/queries.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { expectResult, queryExisting } from "../endpoint/results.js";
import { requestProvenance } from "../schema/caller.js";
import {
  DAY_EXPECTED,
  documentDateField,
  flagField,
  fullNumberField,
  isDay,
  prefixField,
  reasonField,
  textField,
} from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { resolveNumber } from "./resolve-number.js";

export const CORRECT_DATE = defineEndpoint({
  name: "correctDate",
  rpc: "correctDate",
  route: "POST /dates/:prefix",
  access: "operator",
  tag: "administration",
  summary: "Correct a document's date; the new date must be in an open period and in the same series as its number",
  request: {
    prefix: prefixField,
    full_number: optional(fullNumberField, "The number whose date is wrong"),
    document_ref: optional(textField, "The document whose date is wrong, instead of full_number"),
    document_date: withPurpose(documentDateField, "The correct date"),
    reason: reasonField,
    dry_run: optional(flagField, "Report what would happen, and change nothing"),
    ...authorProperties,
  },
  response: Type.Object({
    full_number: Type.String(),
    old_document_date: Type.String(),
    document_date: Type.String(),
    changed: Type.Boolean({ description: "False if the document already had that date" }),
    warnings: Type.Array(Type.String(), {
      description: "Warnings about a new date that was accepted but may be a mistake",
    }),
  }),
  example: {
    request: { full_number: "INV2026-0001", document_date: "2026-11-30", reason: "the invoice is dated 30 November" },
    response: {
      full_number: "INV2026-0001",
      old_document_date: "2026-12-02",
      document_date: "2026-11-30",
      changed: true,
      warnings: [],
    },
  },
  handler: async (
    { prefix, full_number: given, document_ref: document = "", document_date: documentDate, reason, dry_run: isDryRun },
    context,
  ) => {
    if (!isDay(documentDate)) throw invalidField("document_date", DAY_EXPECTED);
    if ((given === undefined) === (document === ""))
      throw invalidField("full_number", "set if document_ref is omitted; send exactly one of the two");
    const wanted = given === undefined ? await numberOfDocument(prefix, document, context) : { full_number: given };
    const {
      reservation: _,
      drawnSite: _onlyForSettling,
      counter = 0,
      ...number
    } = await resolveNumber({ prefix, ...wanted }, context.backend, undefined);
    const command = { kind: "correctDate", ...number, counter, documentDate, reason } as const;
    // Try the command without applying it. That gives the result for a dry run, and the facts for the warnings.
    const trial = { ...command, provenance: requestProvenance({}, context.caller) };
    const checked = await queryExisting(context.backend, tryCorrection, trial, "local");
    const fieldName = (field: string) =>
      field === "documentDate" || field === "prefix" ? snakeCase(field) : "full_number";
    const { oldDocumentDate, earlier } = isDryRun
      ? expectResult(checked.result, "dateCorrected", fieldName)
      : await context.propose(command, "dateCorrected", fieldName);
    // `earlier` links to the number's previous change, and is empty if the number already had this date.
    const changed = earlier.length > 0;
    const dates = { old_document_date: oldDocumentDate, document_date: documentDate };
    const warnings = changed ? describeWarnings(number.fullNumber, documentDate, checked) : [];
    return { full_number: number.fullNumber, ...dates, changed, warnings };
  },
});

/**
 * Warns about a new date that may be a mistake. `textOnDate` is how the number would read on that date, if it differs.
 * `passed` has the neighbouring numbers whose dates would now be out of order in a chronological sequence.
 */
function describeWarnings(fullNumber: string, day: string, { textOnDate, passed }: TriedCorrection): string[] {
  const order = passed.map((other) => {
    const date = formatCivilDate(other.date);
    const side = date < day ? "after the next" : "before the previous";
    return `${fullNumber} is now dated ${side} number, ${other.fullNumber} (${date}), although the sequence is chronological`;
  });
  if (textOnDate === undefined) return order;
  return [`${fullNumber} contains a different date: a number dated ${day} would be ${textOnDate}`, ...order];
}

async function numberOfDocument(prefix: string, documentRef: string, { backend, formatter }: EndpointContext) {
  const { drawn } = await queryExisting(backend, findDocument, { prefix, documentRef }, "linearizable");
  if (drawn === undefined) throw new Problem("NOT_FOUND", `the document ${documentRef} has no number from ${prefix}`);
  if (drawn.count > 1)
    throw invalidField("document_ref", "a document with a single number; use full_number for a document with several");
  return { full_number: formatter.written(drawn)[0]?.fullNumber ?? "", message_id: drawn.messageId };
}
