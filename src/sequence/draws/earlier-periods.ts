import type { CommandContext } from "../apply-context.js";
import { openEnd, type SeriesLookup } from "../bounds/bounds.js";
import { type CivilDate, daysFromCivil } from "../definition/civil-date.js";
import { periodEndDays, periodStartDays } from "../definition/period.js";
import { localDate } from "../definition/time-zone.js";
import { phrase, type Refused, refused } from "../refusal.js";
import type { Sequence } from "../state/ledger.js";
import { currentCounter, NO_FLOOR } from "../state/series.js";
import { seriesFields } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";

// A sequence that begins with an import or reset up to RE2027-0031 continues a previous system, which probably issued
// RE2026-0001 too. So a draw opens no counter in an earlier period: an operator must say where that counter stands.
//
// The ledger stores a day, which keeps its meaning when the reset rule changes. Opening an earlier counter doesn't move
// that day, because Berlin's last number of October says nothing about November, or about Paris.

/**
 * Notes an import or an operator's reset. Call it before the numbers are counted, and put the ledger afterwards.
 * @param date a day in the counter's period
 * @param hasOldNumbers whether the command says that a previous system issued numbers
 */
export function noteTakeover(
  { definition, ledger }: Sequence,
  date: CivilDate,
  hasOldNumbers: boolean,
  { rules, time }: CommandContext,
): void {
  if (!rules.guardsEarlierPeriods) return;
  const first = definition.resetRule === "never" ? daysFromCivil(date) : periodStartDays(date, definition);
  if (ledger.takeoverDay === undefined) {
    if (hasOldNumbers && ledger.issued === 0) ledger.takeoverDay = first;
    return;
  }
  // A day in the future does move, as far as today. Otherwise a typo such as 2072 would block every period until then.
  const today = daysFromCivil(localDate(time, definition.zoneTransitions));
  ledger.takeoverDay = Math.min(ledger.takeoverDay, Math.max(first, today));
}

const SCOPE_OPTIONS = { site: "site", partition: "partition", documentType: "document-type" } as const;

/**
 * Rejects the first draw of a series whose period ended before the sequence took over.
 * @param floor the series would begin above this counter
 */
export function earlierPeriodRefusal(
  state: SequenceState,
  { definition, ledger: { takeoverDay } }: Sequence,
  { place, scope }: Pick<SeriesLookup, "place" | "scope">,
  floor: number,
): Refused | undefined {
  if (takeoverDay === undefined || periodEndDays(place.date, definition) >= takeoverDay) return undefined;
  const { prefix, maximum } = definition;
  // An unfinished import has named the series' last number, and the draw skips past it.
  if (openEnd(state, prefix, place, undefined) !== NO_FLOOR) return undefined;
  const { period } = place;
  const [field] = seriesFields(definition.scope);
  const scoped = field === undefined ? "" : phrase("scopeOption", { name: SCOPE_OPTIONS[field], value: scope[field] });
  const options = phrase("openingOptions", { period, scoped });
  const command = phrase(prefix.startsWith("-") ? "openingWithDash" : "opening", { prefix, options });
  const least = Math.min(maximum, Math.max(0, floor, currentCounter(definition, undefined, floor)));
  return refused("CONFLICT", "documentDate", "earlierPeriod", { prefix, period, least, command });
}
