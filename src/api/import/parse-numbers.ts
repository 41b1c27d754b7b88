import type { TakeOver } from "../../sequence/command.js";
import { formatCivilDate, parseCivilDate } from "../../sequence/definition/civil-date.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { dayOfPeriod, periodOf } from "../../sequence/definition/period.js";
import { localDate } from "../../sequence/definition/time-zone.js";
import { type PlacedCounter, placeReader } from "../../sequence/draws/locate-number.js";
import { NumberRenderers } from "../../sequence/format/render.js";
import { DAY_EXPECTED } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";

/** One that another system issued, or several in a row, as callers name them. */
export interface ListedNumber {
  readonly full_number: string;
  readonly count?: number;
  readonly document_ref?: string;
  readonly document_date?: string;
}

type OldNumbers = Omit<TakeOver, "kind" | "prefix" | "reason" | "provenance">;

/**
 * What the sequence makes of them: each names the one before it, so that none leaves a gap where another one failed.
 * @param nameOf what the caller calls the field of one of them
 * @throws Problem VALIDATION_ERROR that names the first number that the sequence does not write
 */
export function oldNumbers(
  definition: Definition,
  numbers: readonly ListedNumber[],
  nameOf: (place: number, field: string) => string,
): readonly OldNumbers[] {
  const read = placeReader(definition);
  const renderers = new NumberRenderers();
  const last = new Map<string, number>();
  return numbers.map(
    ({ full_number: text, count = 1, document_ref: documentRef = "", document_date: day = "" }, place) => {
      const fullNumber = text.normalize("NFC");
      const found = read(fullNumber);
      if (found === undefined) {
        throw invalidField(nameOf(place, "first"), `a number that ${definition.prefix} writes, not "${text}"`);
      }
      const documentDate = dayOf({ definition, renderers }, fullNumber, found, day);
      if (documentDate === undefined) {
        throw invalidField(nameOf(place, "documentDate"), `${DAY_EXPECTED}, and one that ${text} can be of`);
      }
      const { counter: first } = found;
      const { period, scopeKey, scope } = found.place;
      const series = `${period}/${scopeKey}`;
      const behind = last.get(series);
      last.set(series, first + (count - 1) * definition.step);
      const isDateAssumed = day === "";
      const expectedVersion = definition.version;
      const numbers = { first, count, scope, documentDate, isDateAssumed, documentRef, expectedVersion };
      return behind === undefined ? numbers : { ...numbers, behind };
    },
  );
}

/**
 * The date that a number goes by: the one that is given, or the last one that it can be of, but none in the future if it can be helped.
 * "" where numbers show none: it is taken over today.
 */
function dayOf(
  { definition, renderers }: { readonly definition: Definition; readonly renderers: NumberRenderers },
  fullNumber: string,
  { counter, place: { date: lastDay, period, scope } }: PlacedCounter,
  given: string,
): string | undefined {
  const fits = (day: string) => {
    const date = parseCivilDate(day);
    if (date === undefined || periodOf(date, definition) !== period) return false;
    return renderers.renderer(definition, date, scope)(counter) === fullNumber;
  };
  if (given !== "") return fits(given) ? given : undefined;
  const today = formatCivilDate(localDate(Date.now(), definition.zoneTransitions));
  if (lastDay === "" || lastDay <= today) return lastDay;
  const begin = period === "" ? undefined : dayOfPeriod(period, definition);
  const firstDay = begin === undefined ? lastDay : formatCivilDate(begin);
  return [today, firstDay].find(fits) ?? lastDay;
}
