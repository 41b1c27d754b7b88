import { type Static, type TSchema, Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { snakeCase } from "../../../sequence/public/names.js";
import type { EventRecord } from "../../../sequence/public/queries.js";
import { AUDIT_FIELDS, type AuditRecord, type AuditValues } from "../../../sequence/public/reports.js";
import type { NumberRange } from "../../../sequence/public/requests.js";
import { instant, principalName } from "../schema/responses.js";
import { changeJson } from "../schema/setting-names.js";

// The JSON schema and serializer of journal records, shared by the audit trail and the events.

interface AuditValue {
  readonly schema: TSchema;
  write(value: unknown): unknown;
}

const identity = (value: unknown) => value;
const rangeSchema = Type.Object({ first_counter: Type.Integer(), last_counter: Type.Integer() });
const rangeJson = ({ first, last }: NumberRange) => ({ first_counter: first, last_counter: last });

const AUDIT_VALUES: { readonly [Kind in keyof AuditValues]: AuditValue } = {
  text: { schema: Type.String(), write: identity },
  integer: { schema: Type.Integer(), write: identity },
  flag: { schema: Type.Boolean(), write: identity },
  range: { schema: rangeSchema, write: rangeJson },
  ranges: { schema: Type.Array(rangeSchema), write: (ranges: readonly NumberRange[]) => ranges.map(rangeJson) },
  settings: { schema: Type.Object({}, { additionalProperties: true }), write: changeJson },
};

/** The fields that only some kinds of record have, each with its schema and its serializer. */
const AUDITED = Object.entries(AUDIT_FIELDS).map(
  ([name, kind]) => [name as keyof typeof AUDIT_FIELDS, snakeCase(name), AUDIT_VALUES[kind]] as const,
);

const eventSchema = Type.Object({
  message_id: Type.String({ description: "The record's id" }),
  kind: Type.String({ description: "What happened, such as drawn, voided or takenOver (imported)" }),
  prefix: Type.String({ description: 'The sequence; "" in a record about the cluster' }),
  time: instant,
  principal: principalName,
  client_id: Type.String(),
  generated_by: Type.String(),
  correlation_id: Type.String(),
  request_id: Type.String(),
});
export type AuditedEvent = Static<typeof eventSchema> & Readonly<Record<string, unknown>>;

const details = AUDITED.map(([, publicName, { schema }]) => [publicName, Type.Optional(schema)]);
const recordProperties = { ...eventSchema.properties, ...Object.fromEntries(details) };
const description =
  "An audit record. Its kind determines which optional fields it has. `ranges` has the counters that it " +
  "concerns, and `reused` those that had been released before. `skipped` has the counters that were passed " +
  "over, including any that were never granted (`not_granted`) or whose range had `expired`. `unused` has " +
  "counters that were granted after the counter had passed them. `epoch` counts the counter's restarts. A " +
  "reservation expires `limit_ms` after `time`. If it is `late`, its confirmation draws the numbers and has " +
  "`drawn`. An import has `filled` if it filled a gap, and `last_numbers` if it noted the end of its list. " +
  "A date correction has `is_void` if its number is void. An explanation of skipped numbers has their " +
  "counters in `gap`. A reset that went back has the counters that it freed in `undone`. " +
  "`issued` is how many numbers a deleted sequence had issued";
export const recordSchema = Type.Unsafe<AuditedEvent>(Type.Object(recordProperties, { description }));

const numbersSchema = Type.Array(Type.Object({ counter: Type.Integer(), full_number: Type.String() }), {
  description: "The numbers that the event issued; only present with expand=true",
});
export const numberedRecordSchema = Type.Unsafe<AuditedEvent>(
  Type.Object(
    {
      ...recordProperties,
      numbers: Type.Optional(numbersSchema),
      cursor: Type.Optional(Type.String({ description: "Pass as `after` to resume after this event" })),
    },
    { description },
  ),
);

/** Converts a record to JSON. Like the schema, it is driven by AUDIT_FIELDS, so no command's field can be left out. */
export function recordJson(record: AuditRecord): AuditedEvent {
  const { messageId, kind, prefix, time, principal, clientId, generatedBy, correlationId, requestId } = record;
  const json: Static<typeof eventSchema> & Record<string, unknown> = {
    message_id: messageId,
    kind,
    prefix,
    time: instantText(time),
    principal,
    client_id: clientId,
    generated_by: generatedBy,
    correlation_id: correlationId,
    request_id: requestId,
  };
  for (const [name, publicName, { write }] of AUDITED) {
    const field = record[name];
    if (field !== undefined) json[publicName] = write(field);
  }
  return json;
}

export function eventJson({ numbers, cursor, ...record }: EventRecord): AuditedEvent {
  const listed = numbers?.map(({ counter, fullNumber }) => ({ counter, full_number: fullNumber }));
  return {
    ...recordJson(record),
    ...(listed === undefined ? {} : { numbers: listed }),
    ...(cursor === undefined ? {} : { cursor }),
  };
}
