import { type TSchema, Type } from "typebox";
import { problemExample } from "./examples.js";
import { PROBLEM_CODES } from "./problem.js";

export const nullable = <Schema extends TSchema>(schema: Schema) => Type.Union([schema, Type.Null()]);
export const nullableInteger = nullable(Type.Integer());
export const nullableText = nullable(Type.String());
export const nextPage = Type.Union([Type.String(), Type.Null()], {
  description: "Pass this as `after` to get the next page; null on the last page",
});
export const instant = Type.String({ description: "RFC 3339, UTC" });
export const seriesPeriod = Type.String({
  description: 'The period of the series: "" if it never resets, otherwise a value such as 2026, 2026-11 or 2026-11-20',
});
export const seriesScope = Type.String({ description: `The counter's scope, such as site=SIN; "" if it is global` });
export const principalName = Type.String({ description: "The caller, as identified by its API key or token" });

const problemSchema = Type.Object(
  {
    type: Type.String(),
    title: Type.String(),
    status: Type.Integer(),
    detail: Type.String(),
    code: Type.Unsafe<string>({ type: "string", enum: [...PROBLEM_CODES] }),
    cause: Type.Optional(Type.String({ description: "Tells some errors with the same code apart, such as noRoute" })),
    request_id: Type.String(),
    errors: Type.Optional(
      Type.Array(Type.Object({ field: Type.String(), expected: Type.String(), message: Type.String() })),
    ),
  },
  { description: "RFC 9457", examples: [problemExample] },
);

const problemContent = { "application/problem+json": { schema: problemSchema } };

/** The error responses of every route. */
export const problemResponses = {
  "4xx": { description: "The request was rejected.", content: problemContent },
  "5xx": {
    description: "503 NOT_EXECUTED: safe to retry. 504 OUTCOME_UNKNOWN: retry a draw with the same Idempotency-Key.",
    content: problemContent,
  },
};

interface Choice {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Choice[];
}

/** Rewrites `anyOf: [X, null]` as `type: [X, "null"]`, which describes the same values. Other schemas stay as they are. */
export function withNullAsType(schema: Choice): Choice {
  if (schema.anyOf?.length !== 2) return schema;
  const { anyOf, ...annotations } = schema;
  const [value, other] = anyOf;
  if (typeof value?.type !== "string" || other?.type !== "null") return schema;
  const choices = value.enum === undefined ? {} : { enum: [...value.enum, null] };
  return { ...value, ...annotations, ...choices, type: [value.type, "null"] };
}
