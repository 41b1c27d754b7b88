import { ALL_DAYS, type Days } from "../../../sequence/public/definitions.js";
import { type FoundPeriod, findPeriod, type OrShared } from "../../../sequence/public/queries.js";
import type { Backend } from "../backend.js";
import { queryExisting } from "../endpoint/results.js";
import { invalidField } from "../schema/problem.js";

export interface ResolvedPeriod extends FoundPeriod {
  readonly days: Days;
}

/**
 * Finds the days of a period. A closed fiscal year keeps the days that it had when it was closed.
 * @param period undefined: all days
 * @param options `field` names the period in errors. With `orShared`, a tenant that doesn't have the sequence yet gets
 * the days from the shared sequence.
 * @throws Problem
 */
export async function resolvePeriod(
  backend: Backend,
  prefix: string,
  period: string | undefined,
  { field = "period", ...shared }: OrShared & { readonly field?: string } = {},
): Promise<ResolvedPeriod> {
  const resolved = await queryExisting(
    backend,
    findPeriod,
    { prefix, period: period ?? "", ...shared },
    "linearizable",
  );
  const days = period === undefined ? ALL_DAYS : resolved.days;
  if (days === undefined) throw invalidField(field, "a valid period, such as 2026, 2026-Q4, 2026-11 or 2026-11-20");
  return { ...resolved, days };
}
