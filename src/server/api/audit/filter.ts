import { type Static, Type } from "typebox";
import type { AuditFilter } from "../../../sequence/public/queries.js";
import { kindsChosen } from "../../../sequence/public/reports.js";
import { auditKindField, INSTANT_EXPECTED, instantField, isDay, textField } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";

/** The query parameters that filter the audit trail. */
export const filterProperties = {
  kind: optional(
    auditKindField,
    "Only include records of this kind. Records about the cluster, such as key changes, are left out by " +
      "default: omit the prefix, and send their kind, or cluster for all of them",
  ),
  from: optional(instantField, "Only include records written at or after this time"),
  to: optional(instantField, "Only include records written before this time"),
  client_id: optional(textField, "Only include records with this client_id"),
  generated_by: optional(textField, "Only include requests made on this person's behalf"),
  correlation_id: optional(textField, "Only include records with this correlation id"),
  document_ref: optional(
    textField,
    "Only include records that store this document_ref, which releases and voids don't",
  ),
  site: optional(textField, "Only include the draws for this site, and changes to its own counters"),
};

const filterSchema = Type.Object(filterProperties);

/** @throws Problem VALIDATION_ERROR */
export function auditFilter(query: Static<typeof filterSchema>): AuditFilter {
  return {
    ...(query.kind === undefined ? {} : { kinds: kindsChosen(query.kind) }),
    ...(query.from === undefined ? {} : { from: parseTime("from", query.from) }),
    ...(query.to === undefined ? {} : { to: parseTime("to", query.to) }),
    ...(query.client_id === undefined ? {} : { clientId: query.client_id }),
    ...(query.generated_by === undefined ? {} : { generatedBy: query.generated_by }),
    ...(query.correlation_id === undefined ? {} : { correlationId: query.correlation_id }),
    ...(query.document_ref === undefined ? {} : { documentRef: query.document_ref }),
    ...(query.site === undefined ? {} : { site: query.site }),
  };
}

const DAY_LENGTH = "YYYY-MM-DD".length;

/** @throws Problem VALIDATION_ERROR for a day that does not exist */
export function parseTime(field: string, text: string): number {
  const time = Date.parse(text);
  // Date.parse reads 30 February as 2 March.
  if (Number.isNaN(time) || !isDay(text.slice(0, DAY_LENGTH))) throw invalidField(field, INSTANT_EXPECTED);
  return time;
}
