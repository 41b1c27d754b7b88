import type { Series } from "../../../state/series.js";
import { isPattern } from "../../../tenants.js";
import type { Reading } from "../../reading.js";
import { type Absent, absent, exists } from "../existence.js";
import { epochsOf, seriesInPeriod, seriesOf } from "../slots/series-scan.js";
import { eachStretchList, type SlotScan, type Stretch, startSlotScan } from "../slots/stretches.js";
import { type Gap, gapOf, mustDeclareUnused } from "./gap.js";
import {
  counterAfter,
  fillPage,
  type GapCursor,
  GapPage,
  type GapPosition,
  type GapSearch,
  LOOKUP_COST,
} from "./gap-page.js";
import { addUnconfirmed } from "./unconfirmed-scan.js";

/** A page of the slots that no document carries, or of unconfirmed numbers, in the order of their series and counters. */
export async function listGaps(
  reading: Reading,
  query: GapSearch,
): Promise<{ readonly gaps: readonly Gap[]; readonly next: GapCursor | undefined } | Absent> {
  if (!isPattern(query.prefix) && !exists(reading, query.prefix)) return absent(reading, query.prefix);
  const page = new GapPage(query);
  const scan = startSlotScan(reading);
  const add = query.unconfirmed === undefined ? addGaps : addUnconfirmed;
  const next = await fillPage(reading, page, (prefix, after) => add(scan, page, prefix, after));
  return { gaps: page.gaps, next };
}
listGaps.isLong = () => true;

/**
 * Adds a sequence's numbers that no document uses, with who caused each gap, when and why.
 * @returns where the page was full; undefined at the sequence's end
 */
async function addGaps(
  scan: SlotScan,
  page: GapPage,
  prefix: string,
  after: GapPosition | undefined,
): Promise<GapPosition | undefined> {
  const { reading } = scan;
  const { states } = page.query;
  // Some profiles require unused numbers to be declared to the tax authority. Callers get that list by asking for
  // released numbers, so it must also include the numbers that an imported list left out.
  const listsUnused = states.includes("released") && mustDeclareUnused(reading, prefix);
  const wanted = listsUnused ? [...states, "skipped"] : states;
  for await (const series of seriesOfPage(reading, page, prefix, after)) {
    const { period, scopeKey, epoch } = series;
    page.work += LOOKUP_COST;
    for await (const stretches of eachStretchList(
      scan,
      series,
      counterAfter(after, series),
      wanted.includes("skipped"),
    )) {
      const counter = await addWanted(scan, page, series, stretches, wanted);
      if (counter !== undefined) return { period, scopeKey, epoch, counter };
    }
  }
  return undefined;
}

/** @returns the counter after which the page was full; undefined if all of them fit */
async function addWanted(
  scan: SlotScan,
  page: GapPage,
  series: Series,
  stretches: readonly Stretch[],
  wanted: readonly string[],
): Promise<number | undefined> {
  for (const stretch of stretches) {
    if (page.isFull) return stretch.first - 1;
    page.work++;
    if (!wanted.includes(stretch.state)) continue;
    page.work += LOOKUP_COST;
    const gap = await gapOf(scan, series, stretch);
    if (page.query.states.includes(gap.state) || gap.listedOn !== undefined) page.gaps.push(gap);
  }
  return undefined;
}

async function* seriesOfPage(
  reading: Reading,
  page: GapPage,
  prefix: string,
  after: GapPosition | undefined,
): AsyncGenerator<Series> {
  const { period } = page.query;
  const definition = period === undefined ? undefined : reading.tables.sequence(prefix)?.definition;
  if (period === undefined || definition === undefined) return yield* seriesOf(reading, prefix, after);
  // Passing over other periods counts as work too, so that a page of many tenants ends.
  const counting = reading.withPause(() => {
    page.work += LOOKUP_COST;
    return reading.pause();
  });
  for await (const series of seriesInPeriod(counting, definition, { period, after }))
    yield* epochsOf(reading, series, after);
}
