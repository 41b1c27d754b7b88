/**
 * Checks the gap list, `validate`, the summary and the period reports against the reference and against each other
 * (docs/audit.md).
 */

import { buildPeriodReport, findPeriod, type Gap, validateSeries } from "../../../../src/sequence/public/queries.js";
import type { Found } from "../../questions.js";
import {
  type Books,
  findSeries,
  gapDate,
  type Holding,
  insist,
  isValid,
  MANUAL_LEVEL,
  mayBeOffStep,
  type Sequence,
  type Series,
  same,
} from "./books.js";
import { addDays, type Days, datesOf, dayNumber, includes } from "./calendar.js";
import { compareReasons } from "./gap-reasons.js";
import { countersFrom } from "./numbers.js";
import { allGaps, exportLines, type Folio, read } from "./reader.js";

const GAP_STATES = ["reserved", "released", "void", "skipped"] as const;
const EVERY_DAY: Days = { first: "1000-01-01", last: "2099-12-31" };
/** By then every reservation has expired. */
const LATER = Date.UTC(2100, 0, 1);

const ascending = (a: number, b: number) => a - b;
const nameOf = (series: Pick<Series, "period" | "scopeKey" | "epoch">) =>
  `${series.period}/${series.scopeKey}/${series.epoch}`;
const isInUse = ({ state }: Holding) => state === "issued" || state === "confirmed";

/** The epochs whose numbers are valid, by name. */
function validEpochs({ epochs }: Sequence): Map<string, Series> {
  return new Map(epochs.filter(isValid).map((series) => [nameOf(series), series]));
}

function slotsOf({ slots }: Series): Holding[] {
  return [...slots.values()].sort((a, b) => a.counter - b.counter);
}

function countersOf({ first, last, count }: Pick<Gap, "first" | "last" | "count">): number[] {
  return countersFrom(first, count, count === 1 ? 1 : (last - first) / (count - 1));
}

export async function judgeGaps(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  const gaps = await allGaps(folio, { prefix, states: GAP_STATES });
  const since = sequence.holdings[1]?.issuedAt ?? 0;
  const unconfirmed = await allGaps(folio, { prefix, states: [], unconfirmed: { since, before: books.time } });
  for (const [name, series] of validEpochs(sequence)) {
    const own = gaps.filter((gap) => nameOf(gap) === name);
    const unused = own.filter(({ state }) => state !== "skipped");
    const slots = slotsOf(series);
    compareSlots(
      `gaps of ${name}`,
      books,
      unused,
      slots.filter((holding) => !isInUse(holding)),
    );
    compareSlots(
      `unconfirmed numbers of ${name}`,
      books,
      unconfirmed.filter((gap) => nameOf(gap) === name),
      slots.filter(({ state, issuedBy, issuedAt }) => {
        return state === "issued" && issuedBy !== "takeOver" && issuedAt >= since && issuedAt < books.time;
      }),
    );
    checkHoles(series, own.filter(({ state }) => state === "skipped").flatMap(countersOf));
    for (const gap of own.filter(({ state }) => state === "skipped")) {
      compareReasons("among the gaps", series, countersOf(gap), (gap.explanation ?? gap.changes.at(-1))?.messageId);
    }
    for (const { first, changes } of unused) {
      const { changedBy, drawId } = series.slots.get(first) as Holding;
      same(`cause of the gap at ${first}`, changes.at(-1)?.messageId ?? drawId, changedBy.id);
    }
  }
  const stray = [...gaps, ...unconfirmed].find((gap) => !validEpochs(sequence).has(nameOf(gap)));
  insist(stray === undefined, `${stray?.first} is listed for an unknown series`);
  const unexplained = gaps.find(({ state, changes }) => state === "skipped" && changes.length === 0);
  insist(unexplained === undefined, `the gap at ${unexplained?.first} has no reason`);
}

function compareSlots(what: string, books: Books, listed: readonly Gap[], expected: readonly Holding[]): void {
  same(
    what,
    listed.flatMap((gap) => countersOf(gap).map((counter) => `${counter} ${gap.state}`)),
    expected.map((holding) => `${holding.counter} ${books.stateOf(holding)}`),
  );
  const textOf = (counter: number) => expected.find((holding) => holding.counter === counter)?.text;
  for (const { first, last, numbers } of listed) {
    same(`texts of the ${what}`, [numbers?.first, numbers?.last], [textOf(first), textOf(last)]);
  }
}

/** Every hole is a listed gap: there is no room for another step between two numbers that are issued or listed. */
function checkHoles(series: Series, skipped: readonly number[]): void {
  const { slots, sequence, hasOldImports, unlisted, lowest, current = 0 } = series;
  if (series.hasKnownGaps) same(`skipped numbers of ${nameOf(series)}`, skipped, [...series.skipped].sort(ascending));
  const issued = skipped.find((counter, index) => slots.has(counter) || counter <= (skipped[index - 1] ?? -1));
  insist(issued === undefined, `${issued} is listed as skipped, but is issued or listed twice`);
  insist((skipped[0] ?? lowest) >= lowest, `${skipped[0]} is listed as skipped, but was never in reach`);
  if (hasOldImports || sequence.hadFloor) return;
  const known = [
    ...slots.keys(),
    ...skipped,
    ...[...unlisted, ...series.ungranted].filter((counter) => counter <= current),
    current + 1,
  ];
  for (const [index, counter] of known.sort(ascending).entries()) {
    const before = known[index - 1] ?? counter;
    insist(counter - before < 2 * sequence.largestStep, `no gap is listed between ${before} and ${counter}`);
  }
}

export async function judgeValidation(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  const validation = await read(folio, validateSeries, { prefix, after: undefined, limit: 1000 });
  const gaps = await allGaps(folio, { prefix, states: ["skipped"] });
  same("series", validation.series.map(nameOf).sort(), [...validEpochs(sequence).keys()].sort());
  for (const { states, problems, repeated, ...place } of validation.series) {
    const name = nameOf(place);
    const series = validEpochs(sequence).get(name) as Series;
    // The list of gaps can serve as the expected value here, because `judgeGaps` checks it.
    const skipped = gaps.filter((gap) => nameOf(gap) === name).flatMap(countersOf);
    for (const [state, count] of Object.entries(states)) {
      const expected =
        state === "skipped" ? skipped : slotsOf(series).filter((candidate) => books.stateOf(candidate) === state);
      same(`${state} numbers of ${name}`, count, expected.length);
    }
    // A repeat is reported for the newest epoch of the series that issued the text again.
    const isOwn = ({ series: { period, scopeKey } }: Holding) => findSeries(sequence, period, scopeKey) === series;
    const held = new Set<string>();
    const twice = books.holdings(prefix).filter((holding) => {
      const isRepeat = held.has(holding.text);
      if (books.stateOf(holding) !== "released") held.add(holding.text);
      return isRepeat && isOwn(holding);
    });
    same(
      `repeated numbers of ${name}`,
      repeated.map(({ counter }) => counter),
      [...new Set(twice.map(({ counter }) => counter))].sort(ascending),
    );
    same(`problems of ${name}`, problems.length, repeated.length > 0 ? 1 : 0);
  }
}

/** GET /summary has a line for each series and month. Reservations have expired by the real clock, which it uses. */
export async function judgeSummary(books: Books, folio: Folio, { prefix }: Sequence): Promise<void> {
  const history = books.history(prefix);
  if (history.some(mayBeOffStep)) return;
  const epochs = history.flatMap((item) => item.epochs);
  const expected = epochs.map(slotsOf).flatMap((slots) =>
    [...new Set(slots.map(({ date }) => date.slice(0, 7)))].map((month) => {
      const own = slots.filter(({ date }) => date.startsWith(month));
      return [month, own[0]?.text, own.at(-1)?.text, own.length, own.filter((item) => !isInUse(item)).length].join();
    }),
  );
  const lines = (await folio.summary(prefix)).map((item) =>
    [item.month, item.first_full_number, item.last_full_number, item.total, item.cancelled].join(),
  );
  same("summary", lines.sort(), expected.sort());
}

export async function judgeReports(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  const history = books.history(prefix);
  if (history.some(mayBeOffStep)) return;
  const epochs = history.flatMap((item) => item.epochs);
  const ids: string[] = (await exportLines(folio, prefix)).map((line) => JSON.parse(line).message_id);
  const { calendars } = await read(folio, findPeriod, { prefix, period: "" });
  const report = async (dates: Days) => {
    const days = { first: dayNumber(dates.first), last: dayNumber(dates.last) };
    const query = { prefix, days, calendars, record: ids.length, time: LATER } as const;
    const { lists } = await read(folio, buildPeriodReport, query);
    compareFigures(lists, epochs, dates);
    for (const gap of lists.gaps.filter(({ state }) => state === "skipped")) {
      const series = epochs.find((one) => nameOf(one) === seriesOf(gap)) as Series;
      compareReasons("in the report", series, reportedCounters(gap), ids[gap.record - 1]);
    }
    return lists;
  };

  // These spans cover every day once, and each starts with a month that has numbers.
  const months = new Set(["1000-01", "2021-01", ...books.holdings(prefix).map(({ date }) => date.slice(0, 7))]);
  const starts = [...months].sort().map((month) => `${month}-01`);
  let skipped = 0;
  for (const [index, first] of starts.entries()) {
    const next = starts[index + 1];
    skipped += (await report({ first, last: next === undefined ? EVERY_DAY.last : addDays(next, -1) })).skipped;
  }
  const whole = await report(EVERY_DAY);
  same("skipped numbers of all months", skipped, whole.skipped);
  const gaps = await allGaps(folio, { prefix, states: ["skipped"] });
  for (const [name, series] of validEpochs(sequence)) {
    if (series.hasOldGaps || series.wasRelisted) continue;
    const reported = whole.gaps.filter((gap) => gap.state === "skipped" && seriesOf(gap) === name);
    same(
      `skipped numbers of ${name} in the report and among the gaps`,
      reported.flatMap(reportedCounters),
      gaps.filter((gap) => nameOf(gap) === name).flatMap(countersOf),
    );
  }

  for (const { days, call: close } of sequence.closes.filter(({ call }) => call.level >= MANUAL_LEVEL).slice(-3)) {
    const found = await report(days);
    const modes = datesOf(days).map((date) => sequence.closedDays.get(date) ?? "open");
    const mode = ["open", "soft", "hard"].find((candidate) => modes.includes(candidate as "open"));
    const hardUntil = datesOf(days)[modes.lastIndexOf("hard")] ?? null;
    same(`close from ${days.first}`, [found.mode, found.hard_until], [mode, hardUntil]);
    const listed = found.after_close.map(({ record }) => ids[record - 1]);
    for (const { date, call } of sequence.changes) {
      if (!includes(days, date) || ids.indexOf(call.id) < ids.indexOf(close.id)) continue;
      insist(listed.includes(call.id), `${call.id} changed ${date} after the close ${close.id}, and isn't listed`);
    }
  }
}

type Report = Found<ReturnType<typeof buildPeriodReport>>["lists"];

function seriesOf({ period, scope_key: scopeKey, epoch }: Report["series" | "not_granted"][number]): string {
  return nameOf({ period, scopeKey, epoch });
}

function reportedCounters({
  first_counter: first,
  last_counter: last,
  count,
}: Report["not_granted"][number]): number[] {
  return countersOf({ first, last, count });
}

/** Between a period's first and last number, the report names exactly the counters that were passed without being granted. */
function compareNotGranted(found: Report, series: Series, what: string): void {
  const line = found.series.find((one) => seriesOf(one) === nameOf(series));
  if (line === undefined || !series.hasKnownGaps) return;
  const isInside = (counter: number) => line.first_counter < counter && counter < line.last_counter;
  const listed = found.not_granted.filter((one) => seriesOf(one) === nameOf(series)).flatMap(reportedCounters);
  const expected = [...series.ungranted].filter((counter) => !series.slots.has(counter)).sort((a, b) => a - b);
  same(`numbers that weren't granted in the ${what}`, listed.filter(isInside), expected.filter(isInside));
}

function compareFigures(found: Report, epochs: readonly Series[], days: Days): void {
  const what = `report from ${days.first} to ${days.last}`;
  const hasKnownGaps = epochs.every((series) => series.hasKnownGaps);
  const [lines, gaps]: [string[], string[]] = [[], []];
  const counts = { total: 0, in_use: 0, void: 0, released: 0, reserved: 0, ...(hasKnownGaps && { skipped: 0 }) };
  for (const series of epochs) {
    const name = nameOf(series);
    compareNotGranted(found, series, what);
    const own = slotsOf(series).filter(({ date }) => includes(days, date));
    if (own.length > 0) lines.push([name, own[0]?.text, own.at(-1)?.text, own.length].join(" "));
    for (const holding of own) {
      const state = isInUse(holding) ? "in_use" : holding.state === "void" ? "void" : "released";
      counts.total++;
      counts[state]++;
      if (state !== "in_use") gaps.push(`${name} ${holding.counter} ${state}`);
    }
    for (const counter of series.skipped) {
      if (counts.skipped === undefined || !includes(days, gapDate(series, counter) ?? "")) continue;
      counts.skipped++;
      gaps.push(`${name} ${counter} skipped`);
    }
  }
  for (const [name, count] of Object.entries(counts)) same(`${name} in the ${what}`, Reflect.get(found, name), count);
  for (const jump of found.jumps) {
    const { sequence, hasOldGaps } = epochs.find((series) => nameOf(series) === seriesOf(jump)) as Series;
    insist(sequence.hadFloor || hasOldGaps, `the ${what} blames other settings for ${jump.first_counter}`);
  }
  same(
    `series in the ${what}`,
    found.series
      .map((series) => [seriesOf(series), series.first_full_number, series.last_full_number, series.total].join(" "))
      .sort(),
    lines.sort(),
  );
  const listed = found.gaps
    .filter(({ state }) => hasKnownGaps || state !== "skipped")
    .flatMap((gap) => reportedCounters(gap).map((counter) => `${seriesOf(gap)} ${counter} ${gap.state}`));
  same(`gaps in the ${what}`, listed.sort(), gaps.sort());
}
