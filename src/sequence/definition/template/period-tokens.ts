import { type CivilDate, civilFromDays, daysFromCivil, isCivilDate, padded } from "../civil-date.js";
import { dayOfPeriod, fiscalYear, isCalendarYear, type PeriodRule, periodOf, yearName } from "../period.js";
import { longYear, yearOfBuddhist, yearOfEra } from "./date-tokens.js";
import type { DateToken } from "./template.js";

/** The text of each date token in a number. */
export type DateValues = Readonly<Partial<Record<DateToken, string>>>;

/**
 * The period that the date tokens show (sequence/state/series-identity.ts); undefined if they show none or contradict
 * each other.
 */
export function periodShown(shown: DateValues, rule: PeriodRule): string | undefined {
  if (rule.resetRule === "never") return "";
  const years = yearsShown(shown, rule);
  if (years === undefined) return undefined;
  if (rule.resetRule === "yearly" && years.fiscal !== undefined) return yearName(years.fiscal, rule);
  if (rule.resetRule === "weekly" && years.week !== undefined && shown.WW !== undefined) {
    const period = `${padded(years.week, 4)}-W${shown.WW}`;
    return dayOfPeriod(period, rule) && period;
  }
  const date = dayShown(shown, years, rule);
  return date && periodOf(date, rule);
}

/** The calendar year, the one in which the fiscal year ends, and the one of the ISO week. */
export type Years = Partial<Record<"calendar" | "fiscal" | "week", number>>;

/** The years that the tokens show; undefined if two contradict each other. */
export function yearsShown(shown: DateValues, rule: PeriodRule): Years | undefined {
  const years: Years = {};
  for (const token of Object.keys(shown) as DateToken[]) {
    const named = yearShown(token, shown, rule);
    if (named === undefined) continue;
    const [kind, year] = named;
    years[kind] ??= year;
    if (years[kind] !== year) return undefined;
  }
  return years;
}

function yearShown(token: DateToken, shown: DateValues, rule: PeriodRule): [keyof Years, number] | undefined {
  const year = Number(shown[token]);
  const untilEnd = isCalendarYear(rule) ? 0 : 1;
  switch (token) {
    case "YYYY":
      return ["calendar", year];
    case "YY":
      return ["calendar", longYear(year)];
    case "BBBB":
    case "BB":
      return ["calendar", yearOfBuddhist(year)];
    case "E":
    case "EE": {
      const calendar = yearOfEra(shown.G, year);
      return calendar === undefined ? undefined : ["calendar", calendar];
    }
    case "FY":
      return ["fiscal", year];
    case "FYYY":
      return ["fiscal", longYear(year)];
    case "FYSTART":
      return ["fiscal", year + untilEnd];
    case "FYSTARTYY":
      return ["fiscal", longYear(year) + untilEnd];
    case "IYYY":
      return ["week", year];
    case "IY":
      return ["week", longYear(year)];
    default:
      return undefined;
  }
}

/** Any day that matches the tokens. */
function dayShown(shown: DateValues, { calendar, fiscal }: Years, rule: PeriodRule): CivilDate | undefined {
  const { Q: quarter = "1", DD: day = "1", DOY: dayOfYear } = shown;
  const month = Number(shown.MM ?? Number(quarter) * 3 - 2);
  const candidates = calendar === undefined ? yearsOfFiscal(fiscal) : [calendar];
  const date = candidates
    .map((year) => ({ year, month, day: Number(day) }))
    .find((one) => isCivilDate(one) && (calendar !== undefined || fiscalYear(one, rule) === fiscal));
  if (date === undefined || dayOfYear === undefined) return date;
  const counted = civilFromDays(daysFromCivil({ year: date.year, month: 1, day: 1 }) + Number(dayOfYear) - 1);
  return counted.year === date.year ? counted : undefined;
}

/** The calendar years that a fiscal year has days of. */
function yearsOfFiscal(fiscal: number | undefined): readonly number[] {
  return fiscal === undefined ? [] : [fiscal, fiscal - 1];
}
