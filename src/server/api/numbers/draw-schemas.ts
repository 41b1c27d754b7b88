import { type Static, Type } from "typebox";
import { counterBounds, createdField, type NumberFormatter, remainingField } from "../endpoint/number-formatter.js";
import { batchDrawnExample, drawnExample } from "../schema/examples.js";
import { countField, documentDateField, flagField, textField } from "../schema/fields.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties, recordedScopeProperties } from "../schema/requests.js";
import { instant, seriesPeriod } from "../schema/responses.js";
import type { DatedDraw } from "./retry-date.js";

// The request and response schemas of draws (draw.ts).

export const drawProperties = {
  ...authorProperties,
  ...recordedScopeProperties,
  document_date: optional(
    documentDateField,
    "The document's date, which determines the numbering period; defaults to today in the sequence's time zone",
  ),
  document_ref: optional(
    textField,
    "Your document's UUID, or another id that is never reused: the same id gets the same number, unless that " +
      "number was released or voided",
  ),
};

export const batchProperties = {
  ...drawProperties,
  count: withPurpose(countField, "How many numbers to draw"),
  expand: optional(
    flagField,
    "List every number, not just the ranges; defaults to true. It must be false for a count above 10000",
  ),
  contiguous: optional(flagField, "Require a single range of consecutive numbers; defaults to false"),
};

const remainingSchema = Type.Optional(
  Type.Integer({ description: "How many numbers are left; only present when less than 10% of the range remains" }),
);

const otherDateSchema = Type.Optional(
  Type.String({
    description:
      "Only present if a retry names a different date than its number has: the number's date, counting corrections",
    examples: ["2026-12-31"],
  }),
);

export const createdSchema = Type.Optional(
  Type.Boolean({
    description: "Present if this request created the sequence. If you didn't expect that, check the prefix for a typo",
  }),
);

export const drawResponse = Type.Object(
  {
    full_number: Type.String({ examples: ["SG000001"] }),
    counter: Type.Integer(),
    prefix: Type.String(),
    period: seriesPeriod,
    generated_at: instant,
    message_id: Type.String({ description: "The draw's id in the audit trail" }),
    dated: Type.String({
      description:
        "The date under which reports list the number, YYYY-MM-DD: the request's document_date, or else the day of " +
        "the draw in the sequence's time zone. A retry gets the number's date, counting corrections",
    }),
    created: createdSchema,
    remaining: remainingSchema,
    document_date: otherDateSchema,
  },
  { examples: [drawnExample] },
);

const rangeSchema = Type.Object({
  first_counter: Type.Integer(),
  last_counter: Type.Integer(),
  first_full_number: Type.String(),
  last_full_number: Type.String(),
});

export const batchResponse = Type.Object(
  {
    prefix: Type.String(),
    count: Type.Integer(),
    first_counter: Type.Integer(),
    last_counter: Type.Integer(),
    ranges: Type.Array(rangeSchema),
    full_numbers: Type.Optional(
      Type.Array(Type.String(), {
        description: "Every number. A draw omits it with expand=false, and a lookup omits it above 10000 numbers",
      }),
    ),
    contiguous: Type.Boolean({ description: "Whether the numbers form a single range" }),
    period: seriesPeriod,
    generated_at: instant,
    batch_id: Type.String({ description: "The draw's id in the audit trail, which other calls take as message_id" }),
    created: createdSchema,
    remaining: remainingSchema,
    document_date: otherDateSchema,
  },
  { examples: [batchDrawnExample] },
);

export function batchBody(formatter: NumberFormatter, drawn: DatedDraw, expand: boolean): Static<typeof batchResponse> {
  const { first, last } = counterBounds(drawn);
  return {
    prefix: drawn.prefix,
    count: drawn.count,
    first_counter: first,
    last_counter: last,
    ranges: formatter.ranges(drawn).map((range) => ({
      first_counter: range.firstCounter,
      last_counter: range.lastCounter,
      first_full_number: range.firstFullNumber,
      last_full_number: range.lastFullNumber,
    })),
    ...(expand ? { full_numbers: formatter.fullNumbers(drawn) } : {}),
    contiguous: drawn.ranges.length === 1,
    period: drawn.period,
    generated_at: formatter.generatedAt(drawn),
    batch_id: drawn.messageId,
    ...remainingField(drawn),
    ...createdField(drawn),
    ...(drawn.otherDate !== undefined && { document_date: drawn.otherDate }),
  };
}
