import type { FormattedNumber } from "../../../audit-trail.js";
import type { Series, SeriesRef } from "../../../state/series.js";
import { sizeOf } from "../../../state/slot-ranges.js";
import type { SlotState } from "../../../state/slot-states.js";
import { isPattern } from "../../../tenants.js";
import type { Reading } from "../../reading.js";
import { type Absent, absent, exists } from "../existence.js";
import { isSameSeries, selectedSeries } from "../slots/series-scan.js";
import { eachStretchList, type SlotScan, startSlotScan } from "../slots/stretches.js";
import { RepeatedNumberSearch, type RepeatedNumbers } from "./duplicates.js";
import { LOOKUP_COST, SEQUENCE_COST, STRETCHES_PER_PAGE } from "./gap-page.js";

/** The search for duplicates in a series that started again makes up to a few hundred lookups. */
const RESTART_COST = 200 * LOOKUP_COST;
const NUMBERS_SHOWN = 5;

interface Validation {
  /** undefined: all sequences. */
  readonly prefix: string | undefined;
  readonly after: SeriesRef | undefined;
  /** The number of series per page. */
  readonly limit: number;
  /** Only series that issued a number twice. */
  readonly onlyRepeated?: boolean;
  /** The page ends after a limited amount of work, even if it is still empty. */
  readonly mayEndEarly?: boolean;
}

export interface SeriesCount extends SeriesRef {
  readonly epoch: number;
  /** The lowest and highest slot so far; undefined if there are none. */
  readonly first: number | undefined;
  readonly last: number | undefined;
  readonly states: Readonly<Record<Exclude<SlotState, "unreached">, number>>;
  /** Violated invariants, as sentences. */
  readonly problems: readonly string[];
  /** Numbers that were issued twice without a release in between. */
  readonly repeated: readonly FormattedNumber[];
}

/** Counts each series' slots by state, and checks that every slot has exactly one. */
export async function validateSeries(
  reading: Reading,
  query: Validation,
): Promise<{ readonly series: readonly SeriesCount[]; readonly next: SeriesRef | undefined } | Absent> {
  const { prefix } = query;
  if (prefix !== undefined && !isPattern(prefix) && !exists(reading, prefix)) return absent(reading, prefix);
  const scan = startSlotScan(reading);
  const search = new RepeatedNumberSearch(reading, scan.history);
  const counts: SeriesCount[] = [];
  const page = { work: 0 };
  let previous: Series | undefined;
  const endAfter = (last: SeriesRef | undefined) => {
    const next = last && { prefix: last.prefix, period: last.period, scopeKey: last.scopeKey };
    return { series: counts, next };
  };
  for await (const series of selectedSeries(reading, query)) {
    // The cursor has no epoch, so a page must not end between two epochs of a series.
    const isBetweenEpochs = previous?.hasEnded === true;
    if (query.mayEndEarly === true && page.work >= STRETCHES_PER_PAGE && !isBetweenEpochs) return endAfter(previous);
    if (series.prefix !== previous?.prefix) page.work += SEQUENCE_COST;
    page.work += series.epoch > 0 ? RESTART_COST : LOOKUP_COST;
    previous = series;
    const repeated = await search.of(series);
    if (query.onlyRepeated === true && repeated.numbers.length === 0) continue;
    if (counts.length >= query.limit && !isSameSeries(series, counts.at(-1))) return endAfter(counts.at(-1));
    counts.push(await countOf(scan, series, repeated, page));
  }
  return endAfter(undefined);
}
validateSeries.isLong = () => true;

async function countOf(
  scan: SlotScan,
  series: Series,
  repeated: RepeatedNumbers,
  page: { work: number },
): Promise<SeriesCount> {
  const { prefix, period, scopeKey, epoch } = series;
  const states = { issued: 0, reserved: 0, confirmed: 0, released: 0, void: 0, skipped: 0 };
  const problems = repeated.numbers.length === 0 ? [] : [repeatedText(repeated)];
  let first: number | undefined;
  let last = -1;
  for await (const stretches of eachStretchList(scan, series, 0)) {
    for (const stretch of stretches) {
      if (stretch.first <= last) problems.push(`${stretch.first} was issued twice`);
      if (stretch.state !== "unreached") states[stretch.state] += sizeOf(stretch);
      page.work++;
      first ??= stretch.first;
      last = Math.max(last, stretch.last);
    }
  }
  const ends = { first, last: first === undefined ? undefined : last };
  return { prefix, period, scopeKey, epoch, ...ends, states, problems, repeated: repeated.numbers };
}

function repeatedText({ numbers, mayBeMore }: RepeatedNumbers): string {
  const shown = numbers.slice(0, NUMBERS_SHOWN).map(({ fullNumber }) => fullNumber);
  const rest = numbers.length - shown.length;
  const more = rest === 0 ? "" : ` and ${rest} more`;
  const verb = numbers.length === 1 ? "was" : "were";
  const doubt = mayBeMore ? "; there may be others" : "";
  return `${shown.join(", ")}${more} ${verb} issued twice without a release in between${doubt}`;
}
