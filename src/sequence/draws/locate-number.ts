import {
  type CivilDate,
  civilFromDays,
  daysFromCivil,
  formatCivilDate,
  padded,
  parseCivilDate,
} from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { templateOf } from "../definition/definition-template.js";
import { dayOfPeriod, periodEndDays, periodOf } from "../definition/period.js";
import { readCounter } from "../definition/template/counter.js";
import { type DateValues, yearsShown } from "../definition/template/date-tokens.js";
import type { ScopeValues, Template } from "../definition/template/template.js";
import { numberReader, type ReadNumber } from "../format/parse.js";
import { type NumberRenderers, numberRenderer } from "../format/render.js";
import { isRefused, type Refused } from "../refusal.js";
import { resolveDrawTarget } from "./select-series.js";

// Works out which series and date an imported number belongs to, from its text alone.

/** The series, date and scope that a full number implies. */
export interface NumberPlace {
  readonly period: string;
  readonly scopeKey: string;
  /** The latest date that fits the number, YYYY-MM-DD; "" if it shows no date. */
  readonly date: string;
  readonly scope: ScopeValues;
}

export interface PlacedCounter {
  readonly counter: number;
  /** Consecutive numbers of one series share this object. */
  readonly place: NumberPlace;
}

/** Creates a parser for full numbers. It returns undefined for a text that the sequence never produces. */
export function placeReader(definition: Definition): (fullNumber: string) => PlacedCounter | undefined {
  const read = numberReader(definition);
  const template = templateOf(definition);
  const { dateTokens, items } = template;
  const isChecked = items.some(({ kind }) => kind === "check");
  /** Caches `lastDay` by the date tokens shown. There are usually few. */
  const days = new Map<string, string | undefined>();
  let last = { before: "", after: "", place: undefined as NumberPlace | undefined };
  return (fullNumber) => {
    // A number has only one parse (sequence/definition/template/ambiguity.ts), so one that differs from the last only
    // in its counter is in the same series.
    const { before, after, place } = last;
    if (place !== undefined && fullNumber.startsWith(before) && fullNumber.endsWith(after)) {
      const counter = readCounter(template.counter, fullNumber.slice(before.length, fullNumber.length - after.length));
      if (counter !== undefined) return { counter, place };
    }
    const number = read(fullNumber);
    const found = number && placeOf(definition, { number, fullNumber, hasDates: dateTokens.size > 0 }, days);
    if (number === undefined || found === undefined) return undefined;
    // Check digits change with the counter, so such numbers can't use the shortcut above.
    if (!isChecked) {
      const [start, end] = [fullNumber.slice(0, number.counterFrom), fullNumber.slice(number.counterTo)];
      last = { before: start, after: end, place: found };
    }
    return { counter: number.slot.counter, place: found };
  };
}

interface Shown {
  readonly number: ReadNumber;
  readonly fullNumber: string;
  readonly hasDates: boolean;
}

function placeOf(
  definition: Definition,
  { number, fullNumber, hasDates }: Shown,
  days: Map<string, string | undefined>,
): NumberPlace | undefined {
  const { slot, scope } = number;
  const { period, scopeKey } = slot;
  if (!hasDates) return { period, scopeKey, scope, date: "" };
  const shown = JSON.stringify(number.date);
  if (!days.has(shown)) days.set(shown, lastDay(definition, number, fullNumber));
  const date = days.get(shown);
  return date === undefined ? undefined : { period, scopeKey, scope, date };
}

/** Locates a bare counter by date and scope, and formats its full number. */
export function placeOfCounter(
  definition: Definition,
  template: Template,
  { counter, date, scope }: Pick<NumberPlace, "date" | "scope"> & { readonly counter: number },
): (PlacedCounter & { readonly fullNumber: string }) | Refused {
  const found = resolveDrawTarget(definition, template, { documentDate: date, scope }, 0);
  if (isRefused(found)) return found;
  const { period, scopeKey } = found;
  const fullNumber = numberRenderer(definition, found.date, scope)(counter);
  return { counter, place: { period, scopeKey, date, scope }, fullNumber };
}

/**
 * Whether the sequence could have issued the number on that day. For example, 2025-12-31 doesn't fit INV2026-0001.
 * @param renderers a cache, for many numbers of one day
 */
export function dateFits(
  definition: Definition,
  { counter, fullNumber, place }: PlacedCounter & { readonly fullNumber: string },
  day: string,
  renderers?: NumberRenderers,
): boolean {
  const date = parseCivilDate(day);
  if (date === undefined || periodOf(date, definition) !== place.period) return false;
  const render = renderers?.renderer(definition, date, place.scope) ?? numberRenderer(definition, date, place.scope);
  return render(counter) === fullNumber;
}

/** Two years cover every day of a calendar year and of the fiscal year of the same name. */
const DAYS_SEARCHED = 732;
const LONGEST_MONTH = 31;
/** The last ISO week of a year ends on 3 January at the latest. */
const DAYS_OF_WEEK_IN_NEXT_YEAR = 3;

/** The latest day that produces this number. Found by rendering it again, which also covers weeks and quarters. */
function lastDay(definition: Definition, { slot, date, scope }: ReadNumber, fullNumber: string): string | undefined {
  let day = lastDayPossible(definition, slot.period, date);
  if (day === undefined) return undefined;
  for (let tries = 0; tries < DAYS_SEARCHED; tries++, day--) {
    const civil: CivilDate = civilFromDays(day);
    if (civil.year < 1) return undefined;
    if (numberRenderer(definition, civil, scope)(slot.counter) === fullNumber) return formatCivilDate(civil);
  }
  return undefined;
}

/**
 * An upper bound for `lastDay`, in days since 1970-01-01; undefined for an impossible month or contradictory years. If
 * no year is shown, any leap year will do.
 */
function lastDayPossible(definition: Definition, period: string, shown: DateValues): number | undefined {
  const years = yearsShown(shown, definition);
  if (years === undefined) return undefined;
  const { MM: month, DD: day = LONGEST_MONTH } = shown;
  if (years.calendar !== undefined && month !== undefined) {
    const first = parseCivilDate(`${padded(years.calendar, 4)}-${month}-01`);
    return first && daysFromCivil(first) + Number(day) - 1;
  }
  const inPeriod = period === "" ? undefined : dayOfPeriod(period, definition);
  if (inPeriod !== undefined) return periodEndDays(inPeriod, definition);
  if (years.week !== undefined)
    return daysFromCivil({ year: years.week, month: 12, day: 31 }) + DAYS_OF_WEEK_IN_NEXT_YEAR;
  return daysFromCivil({ year: years.calendar ?? years.fiscal ?? 2000, month: 12, day: 31 });
}
