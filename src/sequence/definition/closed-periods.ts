import type { Message } from "../../lib/messages.js";
import { type Refused, refused } from "../refusal.js";
import { civilFromDays, daysFromCivil, formatCivilDate } from "./civil-date.js";
import type { Definition, ResetRule } from "./definition.js";
import { dayOfPeriod, periodEndDays, periodStartDays } from "./period.js";

/** soft: only administrators can draw. hard: nothing changes, and it can't be reopened. */
export const CLOSING_MODES = ["soft", "hard"] as const;
export type ClosingMode = (typeof CLOSING_MODES)[number];

/** A range of closed days. */
export interface Closing extends Days {
  readonly mode: ClosingMode;
}

/** Days since 1970-01-01, both included. */
export interface Days {
  readonly first: number;
  readonly last: number;
}

export const ALL_DAYS: Days = { first: Number.NEGATIVE_INFINITY, last: Number.POSITIVE_INFINITY };

/** Every draw may check all closings. Adjacent ones are merged, so years that were closed month by month count once. */
export const CLOSINGS_MAX = 500;

/** Any of these periods can be closed, whatever the sequence's reset rule: books close monthly even if numbers restart yearly. */
const PERIOD_RULES: readonly ResetRule[] = ["yearly", "quarterly", "monthly", "weekly", "daily"];

/** Resolves 2026 (a fiscal year), 2026-Q4, 2026-11, 2026-W47 or 2026-11-20; undefined for any other text. */
export function daysOfPeriod(definition: Definition, period: string): Days | undefined {
  for (const resetRule of PERIOD_RULES) {
    const rule = { ...definition, datedYears: 0, resetRule };
    const first = dayOfPeriod(period, rule);
    if (first !== undefined) return { first: daysFromCivil(first), last: periodEndDays(first, rule) };
  }
  return undefined;
}

/**
 * Applies a close or a reopening, as its record describes it.
 * @param mode soft, hard or open
 * @param hardUntil the days after this one are only closed softly
 */
export function withClosing(
  closings: readonly Closing[],
  days: Days,
  mode: string,
  hardUntil = days.last,
): readonly Closing[] {
  if (mode !== "hard") return withDays(closings, days, mode === "soft" ? mode : undefined);
  const soft = hardUntil < days.last ? withDays(closings, days, "soft") : closings;
  return hardUntil < days.first ? soft : withDays(soft, { first: days.first, last: hardUntil }, "hard");
}

/**
 * Closes or reopens days. Days that are hard-closed stay so.
 * @param mode undefined: reopen them
 */
export function withDays(closings: readonly Closing[], days: Days, mode: ClosingMode | undefined): readonly Closing[] {
  const kept = closings.flatMap((closing) =>
    closing.mode === "hard" && mode !== "hard" ? [closing] : outside(closing, days),
  );
  if (mode === undefined) return kept;
  const added = kept.reduce<readonly Days[]>((left, closing) => left.flatMap((item) => outside(item, closing)), [days]);
  const all = [...kept, ...added.map(({ first, last }) => ({ first, last, mode }))];
  return joined(all.sort((a, b) => a.first - b.first));
}

/** Subtracts the second range from the first. */
function outside<One extends Days>(one: One, { first, last }: Days): One[] {
  if (one.last < first || one.first > last) return [one];
  const before = one.first < first ? [{ ...one, last: first - 1 }] : [];
  return one.last > last ? [...before, { ...one, first: last + 1 }] : before;
}

/** Merges adjacent closings of the same mode. */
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

/** Finds the first closing that contains any of the days. */
export function closingIn(
  closings: readonly Closing[],
  { first, last }: Days,
  mode?: ClosingMode,
): Closing | undefined {
  return closings.find(
    (closing) => closing.first <= last && closing.last >= first && (mode === undefined || closing.mode === mode),
  );
}

/** Whether all of the days are hard-closed. */
export function isHardClosed(closings: readonly Closing[], days: Days): boolean {
  return closings.some(({ first, last, mode }) => mode === "hard" && first <= days.first && last >= days.last);
}

/** The parts of a sequence that say which of its days are closed. */
interface Books {
  readonly definition: Pick<Definition, "prefix">;
  readonly closings: readonly Closing[];
}

/** Rejects a draw or an import for a closed day. */
export function closedRefusal(
  { definition: { prefix }, closings }: Books,
  day: number,
  { isAdministrator }: { readonly isAdministrator?: boolean | undefined },
): Refused | undefined {
  if (closings.length === 0) return undefined;
  const closing = closingIn(closings, { first: day, last: day });
  if (closing === undefined || (closing.mode === "soft" && isAdministrator === true)) return undefined;
  const values = { date: dayText(day), prefix, first: dayText(closing.first), last: dayText(closing.last) };
  return refused("CONFLICT", "documentDate", closing.mode === "soft" ? "softClosed" : "hardClosed", values);
}

/**
 * Rejects a change if any of the days is hard-closed, with a message that suggests a credit note instead.
 * @param change starts the message, such as "INV-4 can't be voided"
 */
export function frozenRefusal(
  { definition, closings }: Books,
  days: Days,
  field: string,
  change: Message,
): Refused | undefined {
  const closing = closingIn(closings, days, "hard");
  if (closing === undefined) return undefined;
  const [first, last] = [dayText(closing.first), dayText(closing.last)];
  return refused("CONFLICT", field, "frozen", { change, prefix: definition.prefix, first, last });
}

export function includesDay({ first, last }: Days, day: number): boolean {
  return day >= first && day <= last;
}

export function nearestDay({ first, last }: Days, day: number): number {
  return Math.min(last, Math.max(first, day));
}

export function dayText(day: number): string {
  return formatCivilDate(civilFromDays(day));
}

/** The days of the series with this period. */
export function daysOfSeries(definition: Definition, period: string): Days {
  const day = period === "" ? undefined : dayOfPeriod(period, definition);
  return day === undefined
    ? ALL_DAYS
    : { first: periodStartDays(day, definition), last: periodEndDays(day, definition) };
}
