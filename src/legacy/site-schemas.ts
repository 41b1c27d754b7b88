import { type Static, type TProperties, type TSchema, Type } from "typebox";
import { OLDER_ERRORS } from "../api/openapi/older-errors.js";
import { FULL_NUMBERS_MAX, nameField, prefixField } from "../api/schema/fields.js";
import { optional, withPurpose } from "../api/schema/purpose.js";
import { problemResponses } from "../api/schema/responses.js";
import { withUnknownFields } from "../api/schema/unknown-fields.js";
import { RESPONSE_EXAMPLES } from "./site-examples.js";

const DOCUMENT =
  "use POST /api/v1/next to get one number for each document; on this endpoint, send an Idempotency-Key to make a request safe to retry";
const KEY = "send the header Idempotency-Key";

/** Field names from other routes and systems, each with what to send here instead. */
const SUGGESTIONS: Readonly<Record<string, string>> = {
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
const IGNORED_FIELDS = ["requestTime", "metadata"];

/** A schema that accepts unknown fields, because callers of the older service send some. */
export function open<Fields extends TProperties>(fields: Fields, examples: readonly object[] = []) {
  const names = Object.keys(fields);
  const instead = Object.entries(SUGGESTIONS).map(([name, suggestion]) => {
    const applies = suggestion.includes(" ") || names.includes(suggestion);
    return [name, applies ? suggestion : "this endpoint doesn't support it"] as const;
  });
  const options = { additionalProperties: true, ...(examples.length === 0 ? {} : { examples: [...examples] }) };
  return withUnknownFields(Type.Object(fields, options), {
    older: { instead: Object.fromEntries(instead) },
    sentBack: IGNORED_FIELDS,
  });
}

/** The body of a route that takes all its input from the query. */
export function emptyBody(query: TProperties): TSchema {
  const instead = Object.fromEntries(Object.keys(query).map((name) => [name, "send it in the query"]));
  return withUnknownFields(Type.Object({}, { additionalProperties: true, examples: [{}] }), { older: { instead } });
}

export const GET_COUNT_MAX = 100;

export const countField = (maximum: number) =>
  Type.Optional(Type.Integer({ minimum: 1, maximum: maximum, description: `an integer from 1 to ${maximum}` }));
export const counterField = Type.Integer({
  minimum: 1,
  maximum: Number.MAX_SAFE_INTEGER,
  description: "a positive integer",
});
export const siteFields = {
  siteId: withPurpose(nameField, "The site that uses the number"),
  partitionId: withPurpose(nameField, "The partition that uses the number"),
};
const sequenceFields = { prefix: optional(prefixField, "The sequence; defaults to the one that all sites share") };
/** Selects a series, if the sequence has a counter for each site, partition or type. */
export const seriesSelectorFields = {
  ...sequenceFields,
  siteId: optional(nameField, "The site, if the sequence has a separate counter per site"),
  partitionId: optional(nameField, "The partition, if the sequence has a separate counter per partition"),
  invoiceType: optional(nameField, "The type of invoice, if the sequence has a separate counter per document type"),
};
export const drawFields = {
  ...sequenceFields,
  ...siteFields,
  invoiceType: withPurpose(nameField, "The type of invoice"),
  requestId: optional(nameField, "Your own request id, recorded in the audit trail"),
};
export const postFields = {
  ...drawFields,
  count: withPurpose(countField(FULL_NUMBERS_MAX), "How many numbers to draw; defaults to 1"),
};
export type DrawFields = Static<ReturnType<typeof open<typeof postFields>>>;

export function described(url: string, method: string, summary: string) {
  const name = url.slice(1).replace("/", "-");
  return {
    tags: ["numbers"],
    operationId: `${method}-sites-${name}`.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase()),
    summary,
    ...OLDER_ERRORS,
    response: {
      200: Type.Unsafe<string>({ examples: [RESPONSE_EXAMPLES[url]] }),
      ...problemResponses,
    },
  };
}
