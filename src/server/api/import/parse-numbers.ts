import { formatCivilDate, parseCivilDate } from "../../../sequence/definition/civil-date.js";
import { type Definition, dayOfPeriod, localDate, periodOf, scopeKeyOf } from "../../../sequence/public/definitions.js";
import {
  dateFits,
  NumberRenderers,
  type PlacedCounter,
  placeReader,
  wrongCheckTest,
} from "../../../sequence/public/formats.js";
import type { Import, LastListed } from "../../../sequence/public/requests.js";
import { DAY_EXPECTED } from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";

/** A number or range that another system issued, as a request gives it. */
export interface ListedNumber {
  readonly full_number: string;
  readonly count?: number;
  readonly document_ref?: string;
  readonly document_date?: string;
}

type OldNumbers = Omit<Import, "kind" | "prefix" | "reason" | "provenance">;

/**
 * Turns listed numbers into import commands. Each command names the previous number of its series (`behind`), and is
 * rejected if that is missing. So if one command fails, the later ones don't skip over its numbers.
 * @param fieldName the request's name for a field of the nth number
 * @throws Problem VALIDATION_ERROR for the first number that doesn't fit the sequence
 */
export function toImportCommands(
  definition: Definition,
  numbers: readonly ListedNumber[],
  fieldName: (index: number, field: string) => string,
): readonly OldNumbers[] {
  // Parses a full number into its counter and its "place": the period, scope and date that its text implies.
  const read = placeReader(definition);
  const renderers = new NumberRenderers();
  const last = new Map<string, number>();
  return numbers.map(
    ({ full_number: text, count = 1, document_ref: documentRef = "", document_date: day = "" }, index) => {
      const fullNumber = text.normalize("NFC");
      const found = read(fullNumber);
      if (found === undefined) {
        const why = wrongCheckTest(definition)(fullNumber) ? ", whose check digits are wrong" : "";
        throw invalidField(
          fieldName(index, "first"),
          `a number in the format of ${definition.prefix}, not "${text}"${why}`,
        );
      }
      const documentDate = recordedDate({ definition, renderers }, fullNumber, found, day);
      if (documentDate === undefined) {
        throw invalidField(
          fieldName(index, "documentDate"),
          `${DAY_EXPECTED}, and match the date or period in ${text}`,
        );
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
 * Returns the list ends: the highest number of each series in `commands`, followed by the request's `last_numbers`.
 * @throws Problem VALIDATION_ERROR if one of `last_numbers` doesn't fit the sequence
 */
export function listEnds(
  definition: Definition,
  commands: readonly OldNumbers[],
  lastNumbers: readonly string[],
): readonly LastListed[] {
  const { step, maximum } = definition;
  const top = new Map<string, LastListed>();
  for (const { first, count, scope, documentDate } of commands) {
    const counter = first + (count - 1) * step;
    const date = parseCivilDate(documentDate);
    const series = `${date ? periodOf(date, definition) : ""}/${scopeKeyOf(definition.scope, scope)}`;
    // A number above the maximum will be rejected, so the series' end is the highest valid number instead.
    const isLater = counter <= maximum && counter > (top.get(series)?.counter ?? -1);
    if (isLater) top.set(series, { counter, scope, documentDate });
  }
  const listed = lastNumbers.map((text) => ({ full_number: text }));
  const given = toImportCommands(definition, listed, (index) => `last_numbers/${index}`);
  const tooHigh = given.findIndex(({ first }) => first > maximum);
  if (tooHigh !== -1) throw invalidField(`last_numbers/${tooHigh}`, `a number whose counter is at most ${maximum}`);
  return [...top.values(), ...given.map(({ first, scope, documentDate }) => ({ counter: first, scope, documentDate }))];
}

/**
 * The document date to record for an imported number. If none is given, it is the last day that matches the number's
 * text, preferably not in the future: INV2025-0007 gets 2025-12-31, and a number of this year gets today.
 * @returns "" (meaning today) for a format without dates; undefined if the given date doesn't match the number
 */
function recordedDate(
  { definition, renderers }: { readonly definition: Definition; readonly renderers: NumberRenderers },
  fullNumber: string,
  { counter, place }: PlacedCounter,
  given: string,
): string | undefined {
  const { date: lastDay, period } = place;
  const fits = (day: string) => dateFits(definition, { counter, place, fullNumber }, day, renderers);
  if (given !== "") return fits(given) ? given : undefined;
  const today = formatCivilDate(localDate(Date.now(), definition.zoneTransitions));
  if (lastDay === "" || lastDay <= today) return lastDay;
  const begin = period === "" ? undefined : dayOfPeriod(period, definition);
  const firstDay = begin === undefined ? lastDay : formatCivilDate(begin);
  return [today, firstDay].find(fits) ?? lastDay;
}
