// An import can't be taken back, and a counter never returns by itself. So one mistyped row, such as 4000 for 4, would
// make every later number wrong.

import { countUngranted, type Definition, grantedParts } from "../../../sequence/public/definitions.js";
import type { PlacedCounter } from "../../../sequence/public/formats.js";
import type { Api } from "../../api-calls/calls.js";
import { rendererAt } from "../match-numbers.js";
import type { ListRow } from "./application-lists.js";
import { countPassed, type NewSeries, type Repaired } from "./repairs.js";

/**
 * Describes each series whose new rows would move its counter past numbers that are neither skipped nor listed.
 * @param unlistedMax that many are accepted, because the safety distance would skip them anyway
 */
export async function findJumps(client: Api, sequence: Repaired, unlistedMax: number): Promise<readonly string[]> {
  const [definition] = sequence.target.formats;
  const passed = await countPassed(client, sequence);
  return sequence.repairs.newSeries.flatMap((series) => {
    const jump = findJump(definition, series, passed.get(series.key) ?? 0);
    if (jump === undefined || jump.unlisted <= unlistedMax) return [];
    const [fullNumber, , , , line] = jump.row;
    const unlisted = jump.unlisted === 1 ? "1 number that is" : `${jump.unlisted} numbers that are`;
    return [
      `${fullNumber} (${line}) would move the counter past ${unlisted} neither skipped nor in a list, and ` +
        `${describeNext(definition, series.highest)}. Nothing is written in this sequence. Correct the row, or add ` +
        `the missing ones. If the lists are right, import the rows with folio import ${sequence.repairs.prefix}`,
    ];
  });
}

/**
 * @param passed how many numbers lie between the series' counter and its highest new row
 * @returns the first row that follows an unlisted number, and how many of those there are in all
 */
function findJump(definition: Definition, series: NewSeries, passed: number) {
  if (passed === 0) return undefined;
  const { step, ranges } = definition;
  const last = series.highest.counter;
  let first: ListRow | undefined;
  // The highest row is among the rows, but not among the passed numbers.
  let unlisted = passed + 1;
  for (const { row, counter } of series.ascending()) {
    const toHighest = (last - counter) / step - countUngranted(ranges, { first: counter, last });
    // The counter is beyond this row already.
    if (toHighest > passed) continue;
    unlisted -= 1;
    if (toHighest < unlisted) first ??= row;
  }
  return first && { row: first, unlisted };
}

function describeNext(definition: Definition, { place, counter }: PlacedCounter): string {
  const { step, maximum, ranges } = definition;
  const rest = { first: counter + step, last: maximum };
  const next = ranges.length === 0 ? rest.first : grantedParts(ranges, rest)[0]?.first;
  if (next === undefined || next > maximum) return "no number would be left";
  return `the next number would be ${rendererAt(definition, place)(next)}`;
}
