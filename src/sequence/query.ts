import type { AuditQueries } from "./queries/audit.js";
import type { DryRunQueries } from "./queries/dry-runs.js";
import type { GapQueries } from "./queries/gaps.js";
import type { NumberQueries } from "./queries/numbers.js";
import type { PeriodQueries } from "./queries/periods.js";
import type { SequenceQueries } from "./queries/sequences.js";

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
