import { daysFromCivil, parseCivilDate } from "../../../sequence/definition/civil-date.js";
import { type Definition, dayText, isValidOn, rangeHolding } from "../../../sequence/public/definitions.js";
import { dateFits } from "../../../sequence/public/formats.js";
import { type Closing, closingOf } from "../../api-calls/closings.js";
import type { PlacedNumber } from "../match-numbers.js";

/** What limits the dates that an import may choose. */
export interface Calendar {
  /** YYYY-MM-DD, in the sequence's time zone. */
  readonly today: string;
  readonly closings: readonly Closing[];
}

const PERIOD_DAYS_MAX = 366;

export function isOutsidePeriod({ listedDate, documentDate }: PlacedNumber): boolean {
  return listedDate !== "" && listedDate !== documentDate;
}

/**
 * Chooses substitute dates for the numbers whose listed date is outside their period. For example, an old system may
 * date E-2026-001 on 31 December 2025, but Folio requires a date in 2026, so it gets 1 January. A number stays undated
 * if no day is suitable.
 * @param numbers one series, ascending
 */
export function withSubstituteDates(
  definition: Definition,
  calendar: Calendar,
  numbers: readonly PlacedNumber[],
): readonly PlacedNumber[] {
  const usableDays = usableDayFinder(definition, calendar);
  /** The date of the previous number that has one, or else of the first. */
  let neighbourDate = numbers.find(({ documentDate }) => documentDate !== "")?.documentDate;
  const substitute = (number: PlacedNumber, neighbour: string | undefined) => {
    const days = usableDays(number);
    if (number.listedDate < number.place.date) return days.at(-1);
    if (!definition.chronological) return days[0];
    // A chronological series refuses draws before its latest date, so an invented one must not pass the real ones.
    return neighbour === undefined ? undefined : days.findLast((day) => day >= neighbour);
  };
  return numbers.map((number) => {
    neighbourDate = number.documentDate || neighbourDate;
    return isOutsidePeriod(number) ? { ...number, documentDate: substitute(number, neighbourDate) ?? "" } : number;
  });
}

/** @returns a function that lists the days that fit a number and are open, valid and not in the future, latest first */
function usableDayFinder(definition: Definition, { today, closings }: Calendar) {
  const usableDays = new Map<string, readonly string[]>();
  return (number: PlacedNumber): readonly string[] => {
    const { place, counter } = number;
    const last = parseCivilDate(place.date);
    if (last === undefined) return [];
    const range = rangeHolding(definition.ranges, counter) ?? definition;
    const key = `${place.date}/${range.start}`;
    const days =
      usableDays.get(key) ??
      Array.from({ length: PERIOD_DAYS_MAX }, (_, back) => dayText(daysFromCivil(last) - back)).filter(
        (day) =>
          day <= today && isValidOn(range, day) && !closingOf(closings, [day]) && dateFits(definition, number, day),
      );
    usableDays.set(key, days);
    return days;
  };
}
