import { ALL_DAYS, type Days } from "../../sequence/definition/closed-periods.js";
import type { OrShared, PeriodAnswer } from "../../sequence/query.js";
import type { Backend } from "../backend.js";
import { expectAnswer } from "../endpoint/results.js";
import { invalidField } from "../schema/problem.js";

export interface ResolvedPeriod extends PeriodAnswer {
  readonly days: Days;
}

/**
 * Finds the days of a period. A closed fiscal year keeps the days that it had when it was closed.
 * @param period undefined: all days
 * @throws Problem
 */
export async function resolvePeriod(
  backend: Backend,
  prefix: string,
  period: string | undefined,
  { field = "period", ...shared }: OrShared & { readonly field?: string } = {},
): Promise<ResolvedPeriod> {
  const { answer } = await backend.query({ kind: "period", prefix, period: period ?? "", ...shared }, "linearizable");
  const resolved = expectAnswer(answer, "period", prefix);
  const days = period === undefined ? ALL_DAYS : resolved.days;
  if (days === undefined) throw invalidField(field, "a valid period, such as 2026, 2026-Q4, 2026-11 or 2026-11-20");
  return { ...resolved, days };
}
