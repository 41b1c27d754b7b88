import { formatCivilDate } from "../../definition/civil-date.js";
import type { Definition } from "../../definition/definition.js";
import { periodOf } from "../../definition/period.js";
import { EMPTY_SCOPE } from "../../definition/template/template.js";
import { localDate } from "../../definition/time-zone.js";
import { futureDateLimit } from "../../draws/stops.js";
import type { NumberSlot } from "../../format/parse.js";
import type { Rules } from "../../levels.js";
import type { FoundNumber } from "../../queries/numbers.js";
import type { Found, Query } from "../../query.js";
import { withoutExpired } from "../../slots/date-order.js";
import { normalForms, normalizedScope } from "../../state/normalize.js";
import { scopeKeyOf } from "../../state/series-identity.js";
import type { SequenceState } from "../../state/state.js";
import type { Pause } from "../audit/reader.js";

/** The newest number has the latest date, unless it is void or a date was corrected. */
const NUMBERS_SEARCHED_MAX = 100;

interface Reading {
  readonly now: number;
  readonly steadyTime: number;
  readonly rules: Rules;
  readonly pause: Pause;
  readonly numbersAt: (slot: NumberSlot) => Promise<readonly FoundNumber[]>;
}

/** Finds the future date that blocks today's draws in a chronological series, and a number that has it. */
export async function findFutureDate(
  state: SequenceState,
  definition: Definition,
  { kind, prefix, ...query }: Query<"futureDate">,
  { now, steadyTime, rules, pause, numbersAt }: Reading,
): Promise<Found<"futureDate">> {
  const today = localDate(now, definition.zoneTransitions);
  const period = periodOf(today, definition);
  const scope = (query.reservation ? state.reservation(query.reservation) : query)?.scope ?? EMPTY_SCOPE;
  const scopeKey =
    query.scopeKey ?? scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }, rules));
  const series = withoutExpired(state, state.series(prefix, period, scopeKey), { steadyTime, rules });
  const date = futureDateLimit(definition, series, today)?.date;
  if (date === undefined || series?.run === undefined) return { kind, date };
  const { first, last, step } = series.run;
  for (let counter = last; counter >= first && last - counter < NUMBERS_SEARCHED_MAX * step; counter -= step) {
    const found = (await numbersAt({ period, scopeKey, counter })).at(-1);
    const isInUse = found !== undefined && found.state !== "void" && found.state !== "released";
    if (isInUse && formatCivilDate(found.date) === date) return { kind, date, fullNumber: found.fullNumber };
    await pause();
  }
  return { kind, date };
}
