/** What Folio's own exports say of a row's numbers: reserved ones appear with their counters only, and a batch may have gaps. */
export interface OwnRow {
  readonly ranges: string;
  readonly prefix: string;
  readonly period: string;
  /** RFC 3339. */
  readonly time: string;
}

const NAMES = ["ranges", "period", "time", "kind", "first_full_number"] as const;
/** Their numbers are listed by the rows that handed them out. */
const ENDED = ["released", "voided"];

/** @returns undefined for a list of another program */
export function ownRowReader(names: readonly string[]): ((cells: readonly string[]) => OwnRow) | undefined {
  const [ranges = -1, period = -1, time = -1, kind = -1] = NAMES.map((name) => names.indexOf(name));
  if (NAMES.some((name) => !names.includes(name))) return undefined;
  return (cells) => {
    const cell = (place: number) => cells[place] ?? "";
    const prefix = cell(names.indexOf("prefix"));
    return { prefix, ranges: ENDED.includes(cell(kind)) ? "" : cell(ranges), period: cell(period), time: cell(time) };
  };
}

/** How many numbers a row stands for that is written as calls that import take it; elsewhere "count" counts other things. */
export function countReader(names: readonly string[]): ((cells: readonly string[]) => number) | undefined {
  const place = names.includes("full_number") ? names.indexOf("count") : -1;
  return place === -1 ? undefined : (cells) => Number(cells[place] || 1);
}
