import { type Absent, type ForeignCursor, isAbsent, type Query } from "../../src/sequence/public/queries.js";

/** The answer of a query that found its sequence, or its cursor. */
export type Found<Answer> = Exclude<Awaited<Answer>, Absent | ForeignCursor>;

/** A query with its fields, for lists of different queries. */
export type Question = readonly [query: Query<unknown, unknown>, fields: unknown];

export function question<Fields>(query: Query<Fields, unknown>, fields: NoInfer<Fields>): Question {
  return [query as Query<unknown, unknown>, fields];
}

export function isFound<Answer>(answer: Awaited<Answer>): answer is Found<Answer> {
  return !isAbsent(answer) && Object(answer).kind !== "foreignCursor";
}
