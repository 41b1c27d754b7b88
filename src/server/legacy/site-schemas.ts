import { type Static, type TProperties, type TSchema, Type } from "typebox";
import { SITES_SEQUENCE } from "../../sequence/public/definitions.js";
import { FULL_NUMBERS_MAX, nameField, pageLimitField, prefixField, reasonField } from "../api/schema/fields.js";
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
const counterField = Type.Integer({
  minimum: 1,
  maximum: Number.MAX_SAFE_INTEGER,
  description: "a positive integer",
});
const siteFields = {
  siteId: withPurpose(nameField, "The site that uses the number"),
  partitionId: withPurpose(nameField, "The partition that uses the number"),
};
const sequenceFields = {
  prefix: optional(prefixField, `The sequence; defaults to ${SITES_SEQUENCE}, which all sites share`),
};
/** Selects a series, if the sequence has a counter for each site, partition or type. */
export const seriesSelectorFields = {
  ...sequenceFields,
  siteId: optional(nameField, "Selects one counter if each site has its own; defaults to all counters"),
  partitionId: optional(nameField, "Selects one counter if each partition has its own; defaults to all counters"),
  invoiceType: optional(nameField, "Selects one counter if each document type has its own; defaults to all counters"),
};
export const drawFields = {
  ...sequenceFields,
  ...siteFields,
  invoiceType: withPurpose(
    nameField,
    "The type of invoice. Numbers of the type `suppressed` are only reserved, and are released after the " +
      "sequence's suppressed_seconds unless that is 0",
  ),
  requestId: optional(
    nameField,
    "Your own request id, recorded in the audit trail as correlation_id; generated if omitted. It doesn't make " +
      "a retry safe: send an Idempotency-Key for that",
  ),
};
export const postFields = {
  ...drawFields,
  count: withPurpose(countField(FULL_NUMBERS_MAX), "How many numbers to draw; defaults to 1"),
};
const IGNORED = "Accepted, but has no effect on this call";

export const releaseFields = {
  ...sequenceFields,
  siteId: withPurpose(nameField, "The site that drew the number"),
  partitionId: withPurpose(nameField, "The partition that drew the number"),
  invoiceType: optional(nameField, "The type of invoice, if the sequence has a separate counter per document type"),
  sequenceNumber: withPurpose(counterField, "The number to release, in the current period"),
  requestId: optional(nameField, IGNORED),
  reason: reasonField,
};

export const auditFields = {
  ...sequenceFields,
  siteId: optional(nameField, IGNORED),
  partitionId: optional(nameField, IGNORED),
  invoiceType: optional(nameField, IGNORED),
  limit: optional(pageLimitField, "The maximum number of records; defaults to 100"),
};

export const numberAuditFields = { ...seriesSelectorFields, limit: optional(pageLimitField, IGNORED) };

export type DrawFields = Static<ReturnType<typeof open<typeof postFields>>>;

const failure = {
  description: "An error in the older service's format, or a problem document, as for a body that isn't JSON.",
  content: {
    "application/json": {
      schema: Type.Object(
        { error: Type.String(), message: Type.String(), timestamp: Type.String() },
        { additionalProperties: true },
      ),
    },
    ...problemResponses["4xx"].content,
  },
};

export function described(url: string, method: string, summary: string, details = "") {
  const name = url.slice(1).replace("/", "-");
  return {
    tags: ["numbers"],
    operationId: `${method}-sites-${name}`.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase()),
    summary,
    description: `${details} After a 500, the request may have been executed.`.trim(),
    response: {
      200: Type.Unsafe<string>({ examples: [RESPONSE_EXAMPLES[url]] }),
      400: failure,
      500: failure,
      ...problemResponses,
    },
  };
}
