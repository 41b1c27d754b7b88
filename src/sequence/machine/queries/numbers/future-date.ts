import { daysFromCivil, parseCivilDate } from "../../../definition/civil-date.js";
import { dayText } from "../../../definition/closed-periods.js";
import { periodOf } from "../../../definition/period.js";
import { EMPTY_SCOPE, type ScopeValues } from "../../../definition/template/template.js";
import { localDate } from "../../../definition/time-zone.js";
import { futureDateLimit } from "../../../draws/stops.js";
import { withoutExpired } from "../../../slots/date-order.js";
import { normalForms, normalizedScope } from "../../../state/normalize.js";
import type { Series } from "../../../state/series.js";
import { scopeKeyOf } from "../../../state/series-identity.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, sequenceOf } from "../existence.js";
import type { Caches } from "../queries.js";
import type { NumberLookups } from "./number-lookups.js";

/** The newest number has the latest date, unless it is void or a date was corrected. */
const NUMBERS_SEARCHED_MAX = 100;

/** The series is named by its scope, its key or one of its reservations. */
export interface FutureDateSearch {
  readonly prefix: string;
  readonly scope?: ScopeValues;
  readonly scopeKey?: string;
  readonly reservation?: string;
  /** Absent: today. */
  readonly documentDate?: string;
}

export interface FutureDate {
  /** The future date that blocks today's draws, if any. */
  readonly date: string | undefined;
  /** A number with that date; absent unless it is among the newest. */
  readonly fullNumber?: string;
  /** Set if a date that the series no longer counts blocks `documentDate`. The manual calls it the cutoff date. */
  readonly fixedLimit?: { readonly date: string; readonly profile: string };
}

/** Finds the future date or the fixed limit that blocks draws in a chronological series, and a number with that date. */
export async function findFutureDate(
  reading: Reading,
  { prefix, ...query }: FutureDateSearch,
  { lookups }: Caches,
): Promise<FutureDate | Absent> {
  const sequence = sequenceOf(reading, prefix);
  if (isAbsent(sequence)) return sequence;
  const { definition } = sequence;
  const { tables, now } = reading;
  const today = localDate(now, definition.zoneTransitions);
  const wanted = parseCivilDate(query.documentDate ?? "") ?? today;
  const period = periodOf(wanted, definition);
  const scope = (query.reservation ? tables.reservation(query.reservation) : query)?.scope ?? EMPTY_SCOPE;
  const scopeKey =
    query.scopeKey ?? scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }));
  const series = withoutExpired(tables, tables.series(prefix, period, scopeKey), reading);
  if (!definition.chronological || series?.lastDay === undefined) return { date: undefined };
  const date = period === periodOf(today, definition) ? futureDateLimit(definition, series, today)?.date : undefined;
  // The first of `recentDays` is never recounted, so no release or correction takes `lastDay` below it.
  const isAtLimit = series.recentDays.length <= 1 && series.lastDay > daysFromCivil(wanted);
  if (date === undefined && !isAtLimit) return { date };
  const fullNumber = await findBlockingNumber(reading, series, daysFromCivil(today), lookups);
  if (fullNumber !== undefined) return { date, ...(date !== undefined && { fullNumber }) };
  return {
    date,
    ...(isAtLimit && { fixedLimit: { date: dayText(series.lastDay), profile: definition.profile } }),
  };
}

/** One of the newest numbers that is dated `lastDay`, and would block earlier dates in any case. */
async function findBlockingNumber(
  reading: Reading,
  { prefix, period, scopeKey, run, lastDay }: Series,
  today: number,
  lookups: NumberLookups,
): Promise<string | undefined> {
  if (run === undefined) return undefined;
  const { first, last, step } = run;
  for (let counter = last; counter >= first && last - counter < NUMBERS_SEARCHED_MAX * step; counter -= step) {
    const found = (await lookups.findSlot(reading, { prefix, maxDraws: 1 }, { period, scopeKey, counter })).at(-1);
    if (found !== undefined && lastDay === daysFromCivil(found.date)) {
      if (found.state === "void" ? lastDay <= today : found.state !== "released") return found.fullNumber;
    }
    await reading.pause();
  }
  return undefined;
}
