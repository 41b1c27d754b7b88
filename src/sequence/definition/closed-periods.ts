import { type Refused, refused } from "../rejection.js";
import { civilFromDays, daysFromCivil, formatCivilDate } from "./civil-date.js";
import type { Definition, ResetRule } from "./definition.js";
import { dayOfPeriod, periodEndDays } from "./period.js";

/** soft: only administrators can draw. hard: no draws at all, and it can't be reopened. */
export const CLOSING_MODES = ["soft", "hard"] as const;
export type ClosingMode = (typeof CLOSING_MODES)[number];

/** Days whose documents take no more numbers, first and last included, in days since 1970-01-01. */
export interface Closing extends Days {
  readonly mode: ClosingMode;
}

export interface Days {
  readonly first: number;
  readonly last: number;
}

/** Every draw may look at all of them. Neighbours are one, so whole years closed month by month count once. */
export const CLOSINGS_MAX = 500;

/** How a period may be named, whatever the sequence's own reset rule: books are closed by the month where numbers go by the year. */
const PERIOD_RULES: readonly ResetRule[] = ["yearly", "quarterly", "monthly", "weekly", "daily"];

/** The days of 2026 (a fiscal year), 2026-Q4, 2026-11, 2026-W47 or 2026-11-20; undefined for any other text. */
export function daysOfPeriod(definition: Definition, period: string): Days | undefined {
  for (const resetRule of PERIOD_RULES) {
    const rule = { ...definition, datedYears: 0, resetRule };
    const first = dayOfPeriod(period, rule);
    if (first !== undefined) return { first: daysFromCivil(first), last: periodEndDays(first, rule) };
  }
  return undefined;
}

/**
 * The closings once these days are closed, or open again. What is closed for good stays so.
 * @param mode undefined: open
 */
export function withDays(closings: readonly Closing[], days: Days, mode: ClosingMode | undefined): readonly Closing[] {
  const kept = closings.flatMap((closing) =>
    closing.mode === "hard" && mode !== "hard" ? [closing] : outside(closing, days),
  );
  if (mode === undefined) return kept;
  const added = kept.reduce<readonly Days[]>((left, closing) => left.flatMap((one) => outside(one, closing)), [days]);
  const all = [...kept, ...added.map(({ first, last }) => ({ first, last, mode }))];
  return joined(all.sort((one, other) => one.first - other.first));
}

/** What is left of some days without others. */
function outside<One extends Days>(one: One, { first, last }: Days): One[] {
  if (one.last < first || one.first > last) return [one];
  const before = one.first < first ? [{ ...one, last: first - 1 }] : [];
  return one.last > last ? [...before, { ...one, first: last + 1 }] : before;
}

function joined(ascending: readonly Closing[]): readonly Closing[] {
  const closings: Closing[] = [];
  for (const closing of ascending) {
    const before = closings.at(-1);
    if (before?.mode === closing.mode && before.last + 1 === closing.first) {
      closings[closings.length - 1] = { ...before, last: closing.last };
    } else {
      closings.push(closing);
    }
  }
  return closings;
}

/** The closing that any of these days is in. */
export function closingIn(
  closings: readonly Closing[],
  { first, last }: Days,
  mode?: ClosingMode,
): Closing | undefined {
  return closings.find((one) => one.first <= last && one.last >= first && (mode === undefined || one.mode === mode));
}

/** Whether nothing can be drawn for any of the days. */
export function isClosedForGood(closings: readonly Closing[], days: Days): boolean {
  return closings.some(({ first, last, mode }) => mode === "hard" && first <= days.first && last >= days.last);
}

/** Why nothing is drawn for a document of that day; undefined: it may be. */
export function closedProblem(
  { prefix }: Definition,
  closings: readonly Closing[],
  day: number,
  isAdministrator: boolean,
): Refused | undefined {
  if (closings.length === 0) return undefined;
  const closing = closingIn(closings, { first: day, last: day });
  if (closing === undefined || (closing.mode === "soft" && isAdministrator)) return undefined;
  const who = closing.mode === "soft" ? "only administrators draw numbers for them" : "for good";
  const detail = `${dayText(day)} is closed: the books of ${prefix} are closed from ${dayText(closing.first)} to ${dayText(closing.last)}, ${who}`;
  return refused("CONFLICT", "documentDate", detail);
}

export function dayText(day: number): string {
  return formatCivilDate(civilFromDays(day));
}
