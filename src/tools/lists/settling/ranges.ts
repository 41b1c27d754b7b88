// Summarises the numbers that would change as ranges, in which a stray row or an unexpected sheet stands out.

import type { Line } from "../spreadsheet/rows.js";
import type { PlannedNumber } from "./plan.js";

/** The most ranges that are shown for one source. */
const RANGES_SHOWN = 50;

interface Range {
  readonly first: PlannedNumber;
  last: PlannedNumber;
  count: number;
}

/** The keys name a sheet, a file or both, as far as the list has several; otherwise the only key is "". */
export type RangesBySource = ReadonlyMap<string, readonly Range[]>;

export function changedRanges(numbers: readonly PlannedNumber[]): RangesBySource {
  const bySource = new Map<string, Set<PlannedNumber>>();
  for (const number of numbers.filter(({ verdict }) => verdict === "change")) {
    for (const source of number.lines.map(sourceOf))
      bySource.set(source, (bySource.get(source) ?? new Set()).add(number));
  }
  return new Map([...bySource].map(([source, listed]) => [source, toRanges([...listed])]));
}

/** Drops the row from a position such as 18, Feb!18 or run.csv:18. */
function sourceOf(line: Line): string {
  return String(line).replace(/[!:]?\d+$/, "");
}

function toRanges(numbers: readonly PlannedNumber[]): readonly Range[] {
  const sorted = numbers.toSorted((a, b) =>
    a.series === b.series ? a.counter - b.counter : a.series < b.series ? -1 : 1,
  );
  const ranges: Range[] = [];
  for (const number of sorted) {
    const range = ranges.at(-1);
    if (range?.last.series === number.series && range.last.counter + number.step === number.counter) {
      range.last = number;
      range.count += 1;
    } else ranges.push({ first: number, last: number, count: 1 });
  }
  return ranges;
}

/** One line for each source. @param label such as "to be voided" */
export function rangeLines(bySource: RangesBySource, label: string): readonly string[] {
  return [...bySource].map(([source, ranges]) => {
    const texts = ranges
      .slice(0, RANGES_SHOWN)
      .map(({ first, last }) => (first === last ? first.fullNumber : `${first.fullNumber} to ${last.fullNumber}`));
    if (ranges.length > RANGES_SHOWN) texts.push(`and ${ranges.length - RANGES_SHOWN} more: -o json lists them all`);
    return `${label}${source === "" ? "" : ` from ${source}`}: ${texts.join(", ")}`;
  });
}

export function rangesJson(bySource: RangesBySource): readonly object[] {
  return [...bySource].flatMap(([source, ranges]) =>
    ranges.map(({ first, last, count }) => ({
      source,
      first_full_number: first.fullNumber,
      last_full_number: last.fullNumber,
      count,
    })),
  );
}
