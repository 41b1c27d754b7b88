import { Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { snakeCase } from "../../../sequence/public/names.js";
import { listRecords } from "../../../sequence/public/queries.js";
import type { Reserved } from "../../../sequence/public/requests.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { createdField } from "../endpoint/number-formatter.js";
import { queryExisting } from "../endpoint/results.js";
import { requestScope } from "../schema/caller.js";
import {
  bindingField,
  DAY_EXPECTED,
  documentDateField,
  idempotencyKeyField,
  isDay,
  prefixField,
  reservedCountField,
  ttlField,
} from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties, recordedScopeProperties } from "../schema/requests.js";
import { instant, nullable } from "../schema/responses.js";
import { createdSchema } from "./draw-schemas.js";

/** Reserves numbers. Unless they are confirmed in time, they are released automatically. */
export const RESERVE = defineEndpoint({
  name: "reserve",
  rpc: "reserve",
  route: "POST /reservations",
  access: "drawer",
  tag: "numbers",
  summary: "Reserve numbers, which are released automatically unless they are confirmed in time",
  request: {
    prefix: prefixField,
    ttl_seconds: withPurpose(ttlField, "How long the numbers stay reserved"),
    count: optional(reservedCountField, "How many numbers to reserve; defaults to 1"),
    binding: optional(
      bindingField,
      "When the numbers are drawn. early (the default): now; late: when the reservation is confirmed",
    ),
    document_date: optional(
      documentDateField,
      "The document's date, which determines the numbering period; defaults to today in the sequence's time zone. " +
        "Not allowed with late binding, where the numbers are dated on the day they are confirmed",
    ),
    ...recordedScopeProperties,
    ...authorProperties,
    idempotency_key: Type.Optional(idempotencyKeyField),
  },
  status: 201,
  response: Type.Object({
    reservation_id: Type.String(),
    prefix: Type.String(),
    binding: Type.String({
      description: "early or late; with late binding, the numbers are drawn when the reservation is confirmed",
    }),
    count: Type.Integer(),
    counter: nullable(Type.Integer({ description: "The first number's counter; null with late binding" })),
    full_number: nullable(Type.String({ description: "The first number; null with late binding" })),
    full_numbers: Type.Array(Type.String()),
    period: Type.String({ description: 'The period of the series; "" if it never resets, and with late binding' }),
    expires_at: instant,
    created: createdSchema,
    replayed: Type.Optional(
      Type.Boolean({ description: "An earlier call with the same idempotency key made this reservation" }),
    ),
  }),
  example: {
    request: { ttl_seconds: 900 },
    response: {
      reservation_id: "INV~31-0",
      prefix: "INV",
      binding: "early",
      count: 1,
      counter: 3,
      full_number: "INV2026-0003",
      full_numbers: ["INV2026-0003"],
      period: "2026",
      expires_at: "2026-12-18T06:27:31.135Z",
    },
  },
  handler: async (request, context) => {
    const { propose, formatter, keyField = "idempotency_key" } = context;
    const { prefix, ttl_seconds, count = 1, binding, document_date: documentDate = "" } = request;
    if (documentDate !== "" && !isDay(documentDate)) throw invalidField("document_date", DAY_EXPECTED);
    const { idempotency_key: idempotencyKey } = request;
    const fieldName = (field: string) => (field === "idempotencyKey" ? keyField : snakeCase(field));
    // With late binding, the reservation has no numbers yet: they are drawn when it is confirmed.
    const terms = { limitMs: ttl_seconds * 1000, late: binding === "late", scope: requestScope(request), documentDate };
    const reserved = await propose({ kind: "reserve", prefix, count, ...terms, idempotencyKey }, "reserved", fieldName);
    const { messageId, late, period, replayed } = reserved;
    const expiresAt = replayed ? await originalExpiry(reserved, context) : reserved.expiresAt;
    const numbers = formatter.written(reserved);
    return {
      reservation_id: `${prefix}~${messageId}`,
      prefix,
      binding: late ? "late" : "early",
      count: reserved.count,
      counter: numbers[0]?.counter ?? null,
      full_number: numbers[0]?.fullNumber ?? null,
      full_numbers: numbers.map(({ fullNumber }) => fullNumber),
      period,
      expires_at: instantText(expiresAt),
      ...createdField(reserved),
      ...(replayed && { replayed }),
    };
  },
});

/**
 * Apply computes a replay's expiry from the retry's time limit, but the reservation keeps that of the first call, which
 * its audit record has. A local read is enough, since this node has applied the retry.
 */
async function originalExpiry({ prefix, messageId, time }: Reserved, context: EndpointContext): Promise<number> {
  const [index, ordinal] = messageId.split("-");
  const after = `${index}-${Number(ordinal) + 1}`;
  const query = { prefix, after, newestFirst: true, limit: 1, filter: {} } as const;
  const [record] = (await queryExisting(context.backend, listRecords, query, "local", { isBrief: true })).records;
  if (record?.messageId === messageId && record.limitMs !== undefined) return time + record.limitMs;
  throw new Problem("INTERNAL_ERROR", `the reservation ${prefix}~${messageId} exists, but its audit record is missing`);
}
