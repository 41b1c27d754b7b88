/** Which numbers a request gets, and that none gets two holders. */
import type { Draw, ScopeValues } from "../../../../src/sequence/command.js";
import {
  type Books,
  type Call,
  expectSame,
  findSeries,
  type Holding,
  insist,
  mayBeOffStep,
  type Reasons,
  type Sequence,
  type Series,
  startSeries,
  wasAccepted,
} from "./books.js";
import { daysBetween, isDate, lacksScope, numberFormat, periodName, scopeName } from "./calendar.js";

export type Wanted = Pick<Draw, "prefix" | "count" | "contiguous" | "scope" | "documentDate">;

/** The series that a request is for. */
export interface Target {
  readonly sequence: Sequence;
  readonly date: string;
  readonly scope: ScopeValues;
  readonly period: string;
  readonly scopeKey: string;
  readonly series: Series | undefined;
}

export function findTarget(books: Books, { result }: Call, wanted: Omit<Wanted, "contiguous">): Target {
  const sequence = books.sequenceOrNew(wanted.prefix);
  const date = isDate(wanted.documentDate) ? wanted.documentDate : books.today(sequence);
  const plain = periodName(date, sequence.settings);
  // After a change of the fiscal year, a year can be called 2027-FY01.
  const isDated = sequence.isRedefined && "period" in result && result.period.startsWith(`${plain}-FY`);
  const period = isDated ? result.period : plain;
  const scopeKey = scopeName(sequence.settings, wanted.scope);
  return { sequence, date, scope: wanted.scope, period, scopeKey, series: findSeries(sequence, period, scopeKey) };
}

/** The reasons that apply to every new document date. */
export function dateReasons(
  books: Books,
  { command }: Call,
  target: Pick<Target, "sequence" | "date">,
  documentDate: string,
): Reasons {
  const { sequence, date } = target;
  const { anyDate, daysAhead, validFrom, validUntil } = sequence.settings;
  const closing = sequence.closedDays.get(date);
  return {
    "its date is too far ahead":
      documentDate !== "" && !anyDate && daysBetween(books.today(sequence), date) > daysAhead,
    "its day is closed": closing === "hard" || (closing === "soft" && command.provenance.isAdministrator !== true),
    "the sequence is not valid on its date": date < validFrom || (validUntil !== "" && date > validUntil),
  };
}

export function malformedReasons({ count, documentDate }: Pick<Wanted, "count" | "documentDate">): Reasons {
  return { "its count is 0": count < 1, "its date doesn't exist": documentDate !== "" && !isDate(documentDate) };
}

/** Judges a request for new numbers, and returns its series if it was accepted. */
export function admit(books: Books, call: Call, wanted: Wanted, must: Reasons, may: Reasons): Target | undefined {
  const target = findTarget(books, call, wanted);
  const { sequence, series, date } = target;
  const { settings } = sequence;
  const isBackdated = !settings.anyDate && daysBetween(date, books.today(sequence)) > settings.daysBack;
  const isExhausted = nextCounters(books, target, wanted).some((counter) => counter > settings.maximum);
  const isOpen = isChoiceOpen(books, sequence);
  const code = call.result.kind === "refused" ? call.result.code : "";
  // A late reservation's result has no period, so it doesn't show that the year got another name.
  const isLate = "late" in call.command && call.command.late;
  const isSeriesKnown = !(isLate && sequence.isRedefined && settings.resetRule === "yearly");
  const reasons = {
    ...must,
    ...malformedReasons(wanted),
    ...dateReasons(books, call, target, wanted.documentDate),
    "there is no such sequence": books.sequence(wanted.prefix) === undefined && !books.cluster.autoCreate,
    "the sequence is not active": !settings.isActive,
    "a site, partition or type is missing": lacksScope(settings, wanted.scope),
    "its date is too far back": isBackdated,
    "it is dated before the last number": settings.chronological && isSeriesKnown && date < (series?.lastDate ?? ""),
    "the maximum is reached": isExhausted && !isOpen,
  };
  const allowed = {
    ...may,
    "a profile has further rules": settings.profile !== "",
    "the counter may have to start higher": isOpen && code === "EXHAUSTED",
    "the year may have another name": sequence.isRedefined && settings.chronological && code === "CONFLICT",
  };
  if (!wasAccepted(call, reasons, allowed)) return undefined;
  books.sequences.set(wanted.prefix, sequence);
  return target;
}

/** Whether the manual doesn't say exactly which numbers come next. Numbers released below level 6 have no date. */
function isChoiceOpen(books: Books, sequence: Sequence): boolean {
  const hasUndatedNumbers = (books.firstLevel ?? 0) < 6 && sequence.closedDays.size > 0;
  return sequence.isRedefined || hasUndatedNumbers || mayBeOffStep(sequence);
}

/** The lowest released numbers, if they are reused, and then new ones. */
function nextCounters(books: Books, { sequence, series }: Target, { count, contiguous }: Wanted): number[] {
  const { gapPolicy, start, step } = sequence.settings;
  const reused = [...(gapPolicy === "reuse" && !contiguous ? (series?.slots.values() ?? []) : [])]
    .filter((one) => books.stateOf(one) === "released" && one.isReusable && !sequence.closedDays.has(one.date))
    .map(({ counter }) => counter)
    .sort((one, other) => one - other);
  const first = series?.current === undefined ? start : series.current + step;
  return [...reused, ...countersFrom(first, count, step)].slice(0, count);
}

export function countersFrom(first: number, count: number, step: number): number[] {
  return Array.from({ length: count }, (_, place) => first + place * step);
}

/** Checks that an accepted request got the next numbers, and enters them. */
export function issueNext(
  books: Books,
  call: Call,
  target: Target,
  wanted: Wanted,
  initial: Pick<Holding, "state" | "expiresAt">,
): Holding[] {
  const { sequence } = target;
  const counters = call.numbers.map(({ counter }) => counter);
  const expected = nextCounters(books, target, wanted);
  insist(counters.length === wanted.count, `${counters.length} numbers instead of ${wanted.count}`);
  if (isChoiceOpen(books, sequence)) {
    const { start, step, maximum } = sequence.settings;
    const next = target.series?.current === undefined ? start : target.series.current + step;
    const fresh = counters.filter((counter) => !target.series?.slots.has(counter));
    const [first = next] = fresh;
    const isInOrder = first === next || (sequence.isRedefined && first > next && first - step <= sequence.highest);
    insist(isInOrder && (fresh.at(-1) ?? 0) <= maximum, `the new numbers start at ${first}, not at ${next}`);
    expectSame(call, "new counters", fresh, countersFrom(first, fresh.length, step));
  } else expectSame(call, "counters", counters, expected);
  const holdings = enterNumbers(books, call, target, initial);
  for (const { series } of holdings) series.lastDate = target.date;
  return holdings;
}

/** Enters the result's numbers, after checking their texts and that nobody else has them. */
export function enterNumbers(
  books: Books,
  call: Call,
  { sequence, date, scope, period, scopeKey, series: known }: Target,
  initial: Pick<Holding, "state" | "expiresAt">,
): Holding[] {
  const { result } = call;
  insist("ranges" in result && result.period === period, `the numbers are not of the period "${period}"`);
  const series = known ?? startSeries(sequence, period, scopeKey, result.epoch);
  insist(series.epoch === result.epoch, `epoch ${result.epoch} instead of ${series.epoch}`);
  const format = numberFormat(sequence.prefix, sequence.settings, date, scope);
  const isReusable = sequence.settings.gapPolicy === "reuse";
  return call.numbers.map(({ counter, text }) => {
    insist(text === format(counter), `${text} should read ${format(counter)}`);
    const rivals = sequence.holdings.filter((other) => other.text === text && !mayRepeat(other, series));
    for (const other of [...rivals, series.slots.get(counter)]) {
      const state = other === undefined ? "released" : books.stateOf(other);
      insist(state === "released", `${text} was issued again, although ${other?.text} of ${other?.drawId} is ${state}`);
    }
    const holding = { counter, text, series, drawId: call.id, date, isReusable, ...initial };
    series.slots.set(counter, holding);
    series.current = Math.max(series.current ?? counter, counter);
    series.lowest = Math.min(series.lowest, counter, sequence.settings.start);
    series.guard = Math.max(series.guard, counter);
    sequence.highest = Math.max(sequence.highest, counter);
    sequence.holdings.push(holding);
    return holding;
  });
}

/** Only a forced reset repeats numbers. After a redefinition, those can be numbers of another series. */
function mayRepeat({ series: earlier }: Holding, series: Series): boolean {
  return earlier.isOver || (earlier !== series && series.sequence.isRedefined && series.sequence.wasForced);
}

export function scopeText({ site, partition, documentType }: ScopeValues): string {
  return [site, partition, documentType].map((text) => text.trim()).join("|");
}

export function textsOf(numbers: readonly { readonly text: string }[]): string[] {
  return numbers.map(({ text }) => text);
}
