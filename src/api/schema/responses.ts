import { type TSchema, Type } from "typebox";
import { clusterExample, problemExample } from "./examples.js";
import { PROBLEM_CODES } from "./problem.js";

export const nullable = <Schema extends TSchema>(schema: Schema) => Type.Union([schema, Type.Null()]);
export const nullableInteger = nullable(Type.Integer());
export const nullableText = nullable(Type.String());
export const nextPage = Type.Union([Type.String(), Type.Null()], { description: "Pass as `after`; null at the end" });
export const instant = Type.String({ description: "RFC 3339, UTC" });

const problemSchema = Type.Object(
  {
    type: Type.String(),
    title: Type.String(),
    status: Type.Integer(),
    detail: Type.String(),
    code: Type.Unsafe<string>({ type: "string", enum: [...PROBLEM_CODES] }),
    request_id: Type.String(),
    errors: Type.Optional(
      Type.Array(Type.Object({ field: Type.String(), expected: Type.String(), message: Type.String() })),
    ),
  },
  { description: "RFC 9457", examples: [problemExample] },
);

const problemContent = { "application/problem+json": { schema: problemSchema } };

/** What every route may answer besides its own. */
export const problemResponses = {
  "4xx": { description: "The request was refused; nothing changed.", content: problemContent },
  "5xx": {
    description: "503 NOT_EXECUTED: retry freely. 504 OUTCOME_UNKNOWN: retry a draw with the same Idempotency-Key.",
    content: problemContent,
  },
};

export const clusterAnswer = Type.Object(
  {
    cluster_id: Type.String(),
    node_id: Type.Integer(),
    leader_id: nullableInteger,
    term: Type.Integer(),
    level: Type.Integer({
      description: "What the cluster decides by; rises once every member runs a version that knows the next one",
    }),
    commit_index: Type.Integer(),
    applied_index: Type.Integer(),
    healthy: Type.Boolean(),
    ready: Type.Boolean(),
    reason: Type.String(),
    time_zone: Type.String({
      description: "The default for sequences; empty: UTC by default",
    }),
    serves_orders: Type.Boolean({ description: "Whether this node has calls for users and orders, too" }),
    users_elsewhere: Type.Boolean({ description: "Whether those users live in a service of their own" }),
    serves_demos: Type.Boolean({ description: "Whether DEMO_ENABLED is set" }),
    caller: Type.Object(
      { principal: Type.String(), is_administrator: Type.Boolean() },
      { description: "Who made this call, as the audit trail would name them" },
    ),
    safety: Type.Optional(
      Type.Array(
        Type.Object({
          about: Type.String(),
          problem: Type.String(),
          remedy: Type.String(),
          is_exposed: Type.Boolean({ description: "Others than the node's machine can make use of it" }),
        }),
        {
          description: "Who can do what at this node without a key, and what else is missing before others rely on it",
        },
      ),
    ),
    last_backup: Type.Union(
      [Type.Object({ time: instant, index: Type.Integer(), bytes: Type.Integer() }), Type.Null()],
      { description: "The last verified backup; null: none was reported" },
    ),
    nodes: Type.Array(
      Type.Object({
        id: Type.Integer(),
        kind: Type.String(),
        role: Type.String(),
        address: Type.String(),
        rest_address: Type.String(),
        grpc_address: Type.String(),
        reachable: Type.Boolean(),
        term: nullableInteger,
        last_index: nullableInteger,
        commit_index: nullableInteger,
        applied_index: nullableInteger,
        match_index: nullableInteger,
        lag: nullableInteger,
        version: Type.String({ description: "Of its software, as it last said; empty where it was never heard" }),
        newest_level: Type.Union([Type.Integer(), Type.Null()], {
          description: "The newest level that its version knows",
        }),
      }),
    ),
  },
  { examples: [clusterExample] },
);
