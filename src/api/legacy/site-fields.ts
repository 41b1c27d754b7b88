import { type TProperties, type TSchema, Type } from "typebox";
import { withUnknownFields } from "../schema/unknown-fields.js";

const DOCUMENT =
  "use POST /api/v1/next to get one number for each document; here, an Idempotency-Key makes a call safe to retry";
const KEY = "send the header Idempotency-Key";

/** Field names from other routes and systems, each with what to send here instead. */
const INSTEAD: Readonly<Record<string, string>> = {
  site: "siteId",
  partition: "partitionId",
  type: "invoiceType",
  document_type: "invoiceType",
  sequence: "prefix",
  quantity: "count",
  amount: "count",
  number: "sequenceNumber",
  counter: "sequenceNumber",
  full_number: "sequenceNumber",
  idempotency_key: KEY,
  document_ref: DOCUMENT,
};

/** Fields that the older service accepted and ignored. */
const WITHOUT_EFFECT = ["requestTime", "metadata"];

/** A schema that accepts unknown fields, because callers of the older service send some. */
export function open<Fields extends TProperties>(fields: Fields, examples: readonly object[] = []) {
  const names = Object.keys(fields);
  const instead = Object.entries(INSTEAD).map(([name, suggestion]) => {
    const isTaken = suggestion.includes(" ") || names.includes(suggestion);
    return [name, isTaken ? suggestion : "this call does not take it"] as const;
  });
  const options = { additionalProperties: true, ...(examples.length === 0 ? {} : { examples: [...examples] }) };
  return withUnknownFields(Type.Object(fields, options), {
    older: { instead: Object.fromEntries(instead) },
    sentBack: WITHOUT_EFFECT,
  });
}

/** The body of a route that takes all its input from the query. */
export function emptyBody(query: TProperties): TSchema {
  const instead = Object.fromEntries(Object.keys(query).map((name) => [name, "send it in the query"]));
  return withUnknownFields(Type.Object({}, { additionalProperties: true, examples: [{}] }), { older: { instead } });
}
