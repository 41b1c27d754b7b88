import { Type } from "typebox";
import { plainCommand } from "../endpoint/command-endpoint.js";
import { createdField, instantText } from "../endpoint/number-formatter.js";
import { scopeFieldsOf } from "../rest/request-context.js";
import { isDay } from "../schema/calendar-day.js";
import { scopeValues } from "../schema/caller.js";
import { bindingField, DAY_EXPECTED, documentDateField, reservedCountField, ttlField } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { scopeProperties } from "../schema/requests.js";
import { instant, nullableInteger, nullableText } from "../schema/responses.js";
import { createdAnswer } from "./draw-schemas.js";

/** Numbers for a while: confirmed in time, or released by themselves. */
export const RESERVE = plainCommand({
  rpc: "reserve",
  route: "POST /reservations",
  access: "drawer",
  tag: "numbers",
  summary: "Reserve numbers for a while: confirm them in time, or they go back",
  fields: {
    ttl_seconds: ttlField,
    count: Type.Optional(reservedCountField),
    binding: Type.Optional(bindingField),
    document_date: Type.Optional(documentDateField),
    ...scopeProperties,
  },
  command: ({ ttl_seconds, count = 1, binding, document_date: documentDate = "", ...fields }, about) => {
    if (documentDate !== "" && !isDay(documentDate)) throw invalidField("document_date", DAY_EXPECTED);
    return {
      kind: "reserve",
      ...about,
      count,
      limitMs: ttl_seconds * 1000,
      late: binding === "late",
      scope: scopeValues(scopeFieldsOf(fields)),
      documentDate,
    };
  },
  result: "reserved",
  status: 201,
  answer: Type.Object({
    reservation_id: Type.String(),
    prefix: Type.String(),
    binding: Type.String({ description: "early, or late: the numbers are drawn when they are confirmed" }),
    count: Type.Integer(),
    counter: nullableInteger,
    full_number: nullableText,
    full_numbers: Type.Array(Type.String()),
    period: Type.String(),
    expires_at: instant,
    created: createdAnswer,
  }),
  example: {
    fields: { ttl_seconds: 900 },
    answer: {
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
  answerOf: (reserved, answers) => {
    const { prefix, messageId, late, count, period, expiresAt } = reserved;
    const numbers = answers.written(reserved);
    return {
      reservation_id: `${prefix}~${messageId}`,
      prefix,
      binding: late ? "late" : "early",
      count,
      counter: numbers[0]?.counter ?? null,
      full_number: numbers[0]?.fullNumber ?? null,
      full_numbers: numbers.map(({ fullNumber }) => fullNumber),
      period,
      expires_at: instantText(expiresAt),
      ...createdField(reserved),
    };
  },
});
