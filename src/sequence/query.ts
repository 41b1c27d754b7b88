import type { AuditQueries } from "./query-types/audit.js";
import type { DryRunQueries } from "./query-types/dry-runs.js";
import type { GapQueries } from "./query-types/gaps.js";
import type { NumberQueries } from "./query-types/numbers.js";
import type { PeriodQueries } from "./query-types/periods.js";
import type { SequenceQueries } from "./query-types/sequences.js";

export type QueryKind = keyof Queries;

export type Query<Name extends QueryKind = QueryKind> = Any<"fields"> & { readonly kind: Name };

/** The answer to a query that found its sequence, or its cursor. */
export type Found<Name extends QueryKind> = Any<"found"> & { readonly kind: Name };

/** The answer to a query of this kind. */
export type QueryAnswer<Name extends QueryKind = QueryKind> = Found<Name> | Queries[Name]["otherwise"];

/** The union of all queries, or of all answers, each with its `kind`. */
type Any<Part extends "fields" | "found"> = {
  [Name in QueryKind]: { readonly kind: Name } & Queries[Name][Part];
}[QueryKind];

/** All queries. A kind without a line in the table of machine/queries/handlers.ts is a compile error. */
interface Queries extends SequenceQueries, NumberQueries, GapQueries, PeriodQueries, AuditQueries, DryRunQueries {}
