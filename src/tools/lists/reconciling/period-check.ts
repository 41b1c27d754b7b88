import { type Days, type Definition, dayText } from "../../../sequence/public/definitions.js";
import type { Api } from "../../api-calls/calls.js";
import { readToday } from "../../api-calls/today.js";
import type { Reconciliation } from "./reconcile.js";

// No number is missing from an empty period, so a list passes if its --period is mistyped. A quiet month is empty too,
// so only a period that can't be the list's fails.

/** What a comparison found in the period that the user named. Days are YYYY-MM-DD. */
export interface ComparedPeriod {
  readonly name: string;
  readonly firstDay: string;
  readonly lastDay: string;
  /** Neither the list nor Folio has a number in it. */
  readonly isEmpty: boolean;
  readonly isEmptyAndFuture: boolean;
  readonly isYear: boolean;
  /** The earliest date of a listed number; undefined if none has one. */
  readonly listStart: string | undefined;
}

const YEAR_DAYS_MIN = 365;

export async function checkPeriod(
  client: Api,
  { timeZone }: Definition,
  { name, days }: { readonly name: string; readonly days: Days },
  { isPeriodEmpty: isEmpty, listStart }: Reconciliation,
): Promise<ComparedPeriod> {
  const [firstDay, lastDay] = [dayText(days.first), dayText(days.last)];
  const isEmptyAndFuture = isEmpty && (await readToday(client, { time_zone: timeZone })).day < firstDay;
  const isYear = days.last - days.first + 1 >= YEAR_DAYS_MIN;
  return { name, firstDay, lastDay, isEmpty, isEmptyAndFuture, isYear, listStart };
}

/**
 * Why the period can't be the list's; undefined if it can.
 * @param periods one for each sequence in the list
 */
export function whyWrongPeriod(periods: readonly ComparedPeriod[]): string | undefined {
  const name = periods[0]?.name;
  if (name === undefined || !periods.every(({ isEmpty }) => isEmpty)) return undefined;
  if (periods.every((one) => one.isEmptyAndFuture)) return `the period ${name} hasn't begun. Check --period`;
  const [listStart] = periods.flatMap((one) => one.listStart ?? []).sort();
  if (listStart === undefined || !periods.every(({ isYear, lastDay }) => isYear && lastDay < listStart))
    return undefined;
  return `the year ${name} ends before the list begins on ${listStart}. Check --period: a fiscal year is named after the year in which it ends`;
}

/** The period's days. Tenants can have different fiscal years, so there may be several results. */
export function distinctPeriods(periods: readonly ComparedPeriod[]): readonly ComparedPeriod[] {
  const distinct = new Map<string, ComparedPeriod>();
  for (const one of periods) if (distinct.get(one.firstDay)?.isEmpty !== false) distinct.set(one.firstDay, one);
  return [...distinct.values()];
}

export function describePeriod({ name, firstDay, lastDay, isEmpty }: ComparedPeriod): string {
  const days = firstDay === lastDay ? "one day" : `${firstDay} to ${lastDay}`;
  return `The period ${name} is ${days}.${isEmpty ? " It has no numbers in use, in the list or in Folio." : ""}`;
}
