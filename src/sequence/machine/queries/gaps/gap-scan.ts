import { declaresUnused } from "../../../definition-checks/profiles.js";
import type { Found, Query } from "../../../query.js";
import type { Gap, GapPosition } from "../../../query-types/gaps.js";
import { runFrom } from "../../../slots/slots.js";
import type { Series } from "../../../state/series.js";
import { sizeOf } from "../../../state/slot-ranges.js";
import type { Reading } from "../../reading.js";
import { epochsOf, seriesInPeriod, seriesOf } from "../slots/series-scan.js";
import type { SlotUse } from "../slots/slot-history.js";
import { eachStretchList, type SlotScan, type Stretch, startSlotScan } from "../slots/stretches.js";
import { counterAfter, fillPage, GapPage, LOOKUP_COST } from "./gap-page.js";
import { addUnconfirmed } from "./unconfirmed-scan.js";

/** Reads a page of gaps, or of unconfirmed numbers. */
export async function listGaps(reading: Reading, query: Query<"gaps">): Promise<Found<"gaps">> {
  const page = new GapPage(query);
  const scan = startSlotScan(reading);
  const add = query.unconfirmed === undefined ? addGaps : addUnconfirmed;
  const next = await fillPage(reading, page, (prefix, after) => add(scan, page, prefix, after));
  return { kind: "gaps", gaps: page.gaps, next };
}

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

/** Describes a stretch as a gap: its full numbers, its draw, and the commands that made it one. */
export async function gapOf(
  scan: SlotScan,
  series: Series,
  { first, last, step, state, mark, passing }: Stretch,
): Promise<Gap> {
  const { reading, history } = scan;
  const { prefix, period, scopeKey, epoch } = series;
  const slots = { prefix, period, scopeKey, epoch, first, last, count: sizeOf({ first, last, step }), state };
  const isDeclared = mustDeclareUnused(reading, prefix);
  const withoutTexts = {
    ...slots,
    numbers: undefined,
    draw: undefined,
    changes: passing === undefined ? [] : [await history.causeOf(series, passing)],
  };
  if (mark === undefined && !isDeclared) return withoutTexts;
  const use = await (mark === undefined ? importAfter(scan, series, first) : history.latestUse(series, first));
  if (use === undefined) return withoutTexts;
  const render = reading.renderer(use);
  // The last change must be the gap's cause, and a void number's date may have been corrected since.
  const changes = use.changes.slice(0, use.changes.findLastIndex(({ kind }) => kind !== "dateCorrected") + 1);
  return {
    ...withoutTexts,
    numbers: { first: render(first), last: render(last) },
    ...(mark !== undefined && { draw: use.draw, changes }),
    ...(isDeclared && use.draw.kind === "takenOver" && { listedOn: use.date }),
  };
}

/** Whether the sequence's profile requires unused numbers to be reported to the tax authority. */
function mustDeclareUnused(reading: Reading, prefix: string): boolean {
  const sequence = reading.tables.sequence(prefix);
  return sequence !== undefined && declaresUnused(sequence.definition);
}

/**
 * The number that follows a skipped slot, if it was imported: the list then left that slot out. Returns undefined for
 * slots before the series' first number, since the list merely starts after those.
 */
async function importAfter(
  { reading, history }: SlotScan,
  series: Series,
  skipped: number,
): Promise<SlotUse | undefined> {
  const [first, next] = [0, skipped].map((counter) => runFrom(reading.tables, series, counter)?.first);
  const use = next === undefined || next === first ? undefined : await history.latestUse(series, next);
  return use?.draw.kind === "takenOver" ? use : undefined;
}
