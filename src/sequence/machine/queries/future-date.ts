import { formatCivilDate } from "../../definition/civil-date.js";
import { periodOf } from "../../definition/period.js";
import { EMPTY_SCOPE } from "../../definition/template/template.js";
import { localDate } from "../../definition/time-zone.js";
import { futureDateLimit } from "../../draws/stops.js";
import type { Found, Query } from "../../query.js";
import { withoutExpired } from "../../slots/date-order.js";
import type { Sequence } from "../../state/ledger.js";
import { normalForms, normalizedScope } from "../../state/normalize.js";
import { scopeKeyOf } from "../../state/series-identity.js";
import type { Reading } from "../reading.js";
import type { NumberLookups } from "./number-lookups.js";

/** The newest number has the latest date, unless it is void or a date was corrected. */
const NUMBERS_SEARCHED_MAX = 100;

/** Finds the future date that blocks today's draws in a chronological series, and a number that has it. */
export async function findFutureDate(
  reading: Reading,
  { definition }: Sequence,
  { kind, prefix, ...query }: Query<"futureDate">,
  lookups: NumberLookups,
): Promise<Found<"futureDate">> {
  const { tables, now, rules } = reading;
  const today = localDate(now, definition.zoneTransitions);
  const period = periodOf(today, definition);
  const scope = (query.reservation ? tables.reservation(query.reservation) : query)?.scope ?? EMPTY_SCOPE;
  const scopeKey =
    query.scopeKey ?? scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }, rules));
  const series = withoutExpired(tables, tables.series(prefix, period, scopeKey), reading);
  const date = futureDateLimit(definition, series, today)?.date;
  if (date === undefined || series?.run === undefined) return { kind, date };
  const { first, last, step } = series.run;
  for (let counter = last; counter >= first && last - counter < NUMBERS_SEARCHED_MAX * step; counter -= step) {
    const found = (await lookups.findSlot(reading, { prefix, maxDraws: 1 }, { period, scopeKey, counter })).at(-1);
    const isInUse = found !== undefined && found.state !== "void" && found.state !== "released";
    if (isInUse && formatCivilDate(found.date) === date) return { kind, date, fullNumber: found.fullNumber };
    await reading.pause();
  }
  return { kind, date };
}
