import type { CorrectDate, DateCorrected } from "../../../commands/correct-date.js";
import type { Import } from "../../../commands/import.js";
import { type CivilDate, civilFromDays, daysFromCivil, parseCivilDate } from "../../../definition/civil-date.js";
import { lettersOf } from "../../../definition/definition-template.js";
import { periodEndDays, periodStartDays } from "../../../definition/period.js";
import { dateText } from "../../../definition/template/date-tokens.js";
import { resolveDrawTarget } from "../../../draws/select-series.js";
import type { FoundNumber } from "../../../found-number.js";
import { isRefused, type Refused } from "../../../refusal.js";
import { drawnAfter, drawnBefore } from "../../../report/between.js";
import { hasSlot, runFrom } from "../../../slots/slots.js";
import type { Sequence } from "../../../state/ledger.js";
import { normalizedScope } from "../../../state/normalize.js";
import type { Series } from "../../../state/series.js";
import { seriesFields } from "../../../state/series-identity.js";
import { replaceSlots, type SlotRange, within } from "../../../state/slot-ranges.js";
import { dryRunCorrection } from "../../dry-run.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, sequenceOf } from "../existence.js";
import { allRuns } from "../gaps/duplicates.js";
import { numbersAt } from "../numbers/number-search.js";
import { SlotHistory, type SlotUse } from "../slots/slot-history.js";

// Checks that need the texts and dates of issued numbers. Apply only knows their counters; the rest is in the journal.

/** Numbers that are listed or issued together, with what their texts depend on. */
type Texts = Pick<SlotUse, "definition" | "date" | "scope">;

/** How many void or released numbers are passed over in search of a neighbour. */
const NEIGHBOURS_MAX = 100;

/** Two texts for one slot. */
interface OtherText {
  /** The index of the command that lists the number. */
  readonly command: number;
  readonly listed: string;
  readonly other: string;
  /** Why the two full numbers differ although they have the same counter. */
  readonly differsIn: "date" | "scope" | "format";
}

/**
 * Finds a listed number whose counter was already issued, or listed earlier, with a different text. Apply only
 * compares counters, so it would treat that number as already imported and drop it.
 */
export async function findOtherText(
  reading: Reading,
  { prefix, commands }: { prefix: string; commands: readonly Import[] },
): Promise<OtherText | undefined | Absent> {
  const sequence = sequenceOf(reading, prefix, { orShared: true });
  if (isAbsent(sequence)) return sequence;
  const { definition, template } = sequence;
  const history = new SlotHistory(reading);
  const listedBySeries = new Map<string, (SlotRange & Texts)[]>();
  for (const [command, { first, count, documentDate, scope: given }] of commands.entries()) {
    const scope = normalizedScope({ scope: given });
    const place = resolveDrawTarget(definition, template, { documentDate, scope }, reading.now);
    if (isRefused(place) || hasOneText(sequence, place.date)) continue;
    const { period, scopeKey, date } = place;
    const { step } = definition;
    const listed = { first, last: first + (count - 1) * step, step, definition, date, scope };
    const ranges = listedBySeries.get(`${period}/${scopeKey}`) ?? [];
    listedBySeries.set(`${period}/${scopeKey}`, ranges);
    const series = reading.tables.series(prefix, period, scopeKey);
    const repeated = replaceSlots(ranges, listed, listed, () => false).filter((other) => hasSlot(listed, other.first));
    const found =
      repeated.flatMap((other) => compareTexts(reading, listed, other, other.first) ?? [])[0] ??
      (series && (await issuedOtherwise(reading, history, series, listed)));
    if (found !== undefined) return { command, ...found };
  }
  return undefined;
}

/** Finds a listed number whose counter the series has already issued with another text. */
async function issuedOtherwise(reading: Reading, history: SlotHistory, series: Series, listed: SlotRange & Texts) {
  const { prefix, period, scopeKey, epoch } = series;
  for (let next = listed.first; next <= listed.last; ) {
    const run = runFrom(reading.tables, series, next);
    const counter = run && within(listed, { first: Math.max(next, run.first), last: listed.last })?.first;
    if (counter === undefined) break;
    const [use] = await history.of(prefix, { period, scopeKey, counter }, 1);
    const isIssued = use?.epoch === epoch;
    const found = isIssued ? compareTexts(reading, listed, use, counter) : undefined;
    if (found !== undefined) return found;
    // One draw's numbers share their format, date and scope, so skip the rest of this draw. Don't if the series has
    // ever reserved or released numbers: some of them may have been drawn again, with another date.
    const drawn = isIssued && series.pooled + series.endedIndex === 0 ? use.draw.ranges : undefined;
    next = (drawn?.find(({ first, last }) => first <= counter && counter <= last)?.last ?? counter) + 1;
    await reading.pause();
  }
  return undefined;
}

/** Both texts of the counter, and what makes them differ; undefined if they are the same. */
function compareTexts(
  reading: Reading,
  listed: Texts,
  other: Texts,
  counter: number,
): Omit<OtherText, "command"> | undefined {
  // Compare with the largest counter, which needs no padding, so that a difference in leading zeros is ignored.
  // Letters have no padding, and no text for that counter.
  const isDecimal = [listed, other].every(({ definition }) => lettersOf(definition) === undefined);
  const compared = isDecimal ? Number.MAX_SAFE_INTEGER : counter;
  const isLike = (texts: Texts) => reading.renderer(texts)(compared) === reading.renderer(other)(compared);
  if (isLike(listed)) return undefined;
  const isFormatSame = isLike({ ...other, definition: listed.definition });
  const differsIn = isLike({ ...listed, scope: other.scope }) ? "scope" : isFormatSame ? "date" : "format";
  return { listed: reading.renderer(listed)(counter), other: reading.renderer(other)(counter), differsIn };
}

interface Inconsistencies {
  /** The text that the number would have had on the new date, if that is another. */
  readonly textOnDate: string | undefined;
  /** In a chronological sequence: the previous or next number, if the new date would be out of order with it. */
  readonly passed: readonly FoundNumber[];
}

export interface TriedCorrection extends Inconsistencies {
  readonly result: DateCorrected | Refused;
}

/** A dry run of a date correction, and what would look wrong after it. */
export async function tryCorrection(reading: Reading, command: CorrectDate): Promise<TriedCorrection | Absent> {
  const sequence = sequenceOf(reading, command.prefix);
  if (isAbsent(sequence)) return sequence;
  const result = reading.withRows((rows) => dryRunCorrection(rows, command, reading.commandContext()));
  return { result, ...(await checkCorrection(reading, sequence, command)) };
}

/**
 * Finds what would look inconsistent after a date correction: a number whose text shows another date, or neighbouring
 * numbers whose dates would be out of order.
 */
async function checkCorrection(
  reading: Reading,
  { definition }: Sequence,
  command: CorrectDate,
): Promise<Inconsistencies> {
  const { prefix, epoch, counter } = command;
  const date = parseCivilDate(command.documentDate);
  if (date === undefined) return { textOnDate: undefined, passed: [] };
  const history = new SlotHistory(reading);
  const use = (await history.of(prefix, command)).findLast((other) => other.epoch === epoch);
  const text = use && reading.renderer({ ...use, date })(counter);
  const textOnDate = use && text !== reading.renderer(use)(counter) ? text : undefined;
  if (!definition.chronological) return { textOnDate, passed: [] };
  const { tables } = reading;
  const all = await allRuns(reading, command, tables.series(prefix, command.period, command.scopeKey));
  const runs = all.filter((run) => run.epoch === epoch);
  const previous = await neighbour(reading, history, command, (from) => drawnBefore(runs, from));
  const next = await neighbour(reading, history, command, (from) => drawnAfter(runs, from));
  const day = daysFromCivil(date);
  const passed = [
    ...(previous !== undefined && day < daysFromCivil(previous.date) ? [previous] : []),
    ...(next !== undefined && day > daysFromCivil(next.date) ? [next] : []),
  ];
  return { textOnDate, passed };
}

/** The nearest number in one direction that a document uses. */
async function neighbour(
  reading: Reading,
  history: SlotHistory,
  { prefix, period, scopeKey, epoch, counter: corrected }: CorrectDate,
  move: (counter: number) => number | undefined,
): Promise<FoundNumber | undefined> {
  let counter = move(corrected);
  for (let tries = 0; counter !== undefined && tries < NEIGHBOURS_MAX; tries++) {
    const uses = await numbersAt(reading, history, prefix, { period, scopeKey, counter });
    const found = uses.findLast(({ draw }) => (draw.epoch ?? 0) === epoch);
    if (found !== undefined && found.state !== "void" && found.state !== "released") return found;
    counter = move(counter);
  }
  return undefined;
}

/** Whether a counter of this date's series can only ever have had one text, as in most sequences. */
function hasOneText({ definition, template, ledger }: Sequence, date: CivilDate): boolean {
  if (ledger.pastForms.length > 0 || template.scopeFields.size > seriesFields(definition.scope).length) return false;
  if (template.dateTokens.size === 0) return true;
  // Comparing the period's first and last day, as below, doesn't work for {WW}: both can be in a week numbered 1.
  if (definition.resetRule === "never" || template.dateTokens.has("WW")) return false;
  const first = civilFromDays(periodStartDays(date, definition));
  const last = civilFromDays(periodEndDays(date, definition));
  return [...template.dateTokens].every(
    (token) => dateText(token, first, definition) === dateText(token, last, definition),
  );
}
