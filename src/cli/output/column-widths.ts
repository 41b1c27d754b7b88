/** Numbers, times and names fit in this width, so only longer texts are truncated. */
const UNTRUNCATED_WIDTH = 24;
/** A cell's padding and border. */
const CELL_FRAME = 3;

export interface FittedColumns {
  /** The width of each column that is shown, by index. */
  readonly widths: ReadonlyMap<number, number>;
  /** The indexes of non-empty columns that don't fit. */
  readonly leftOut: readonly number[];
}

/**
 * Fits a table to the terminal: drops empty columns, then truncates the longest texts, then drops columns from the
 * right until one is left.
 *
 * @param natural the width of each column's content
 * @param available the terminal's width
 */
export function fitColumns(natural: readonly number[], isFilled: readonly boolean[], available: number): FittedColumns {
  const all = [...natural.keys()];
  const needed = (places: readonly number[], most: number) =>
    places.reduce((sum, place) => sum + Math.min(natural[place] ?? 0, most) + CELL_FRAME, 1);
  let kept = all;
  if (needed(kept, Number.POSITIVE_INFINITY) > available) kept = all.filter((place) => isFilled[place]);
  const filled = kept;
  while (kept.length > 1 && needed(kept, UNTRUNCATED_WIDTH) > available) kept = kept.slice(0, -1);
  let most = Math.max(1, ...kept.map((place) => natural[place] ?? 0));
  while (most > 1 && needed(kept, most) > available) most--;
  return {
    widths: new Map(kept.map((place) => [place, Math.min(natural[place] ?? 0, most)])),
    leftOut: filled.filter((place) => !kept.includes(place)),
  };
}
