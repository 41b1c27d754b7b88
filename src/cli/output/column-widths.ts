/** Numbers, times and names are whole at this width; only longer texts are cut. */
const WHOLE = 24;
/** A blank on both sides and a border. */
const AROUND = 3;

export interface FittedColumns {
  /** By place. */
  readonly widths: ReadonlyMap<number, number>;
  /** Places of columns that hold something and have no room. */
  readonly leftOut: readonly number[];
}

/**
 * Makes a table as narrow as the terminal: first columns without content go, then the longest texts are cut, and then the last
 * columns go, until one is left.
 *
 * @param natural how wide the contents are
 * @param available the terminal's width
 */
export function fitColumns(natural: readonly number[], isFilled: readonly boolean[], available: number): FittedColumns {
  const all = [...natural.keys()];
  const needed = (places: readonly number[], most: number) =>
    places.reduce((sum, place) => sum + Math.min(natural[place] ?? 0, most) + AROUND, 1);
  let kept = all;
  if (needed(kept, Number.POSITIVE_INFINITY) > available) kept = all.filter((place) => isFilled[place]);
  const filled = kept;
  while (kept.length > 1 && needed(kept, WHOLE) > available) kept = kept.slice(0, -1);
  let most = Math.max(1, ...kept.map((place) => natural[place] ?? 0));
  while (most > 1 && needed(kept, most) > available) most--;
  return {
    widths: new Map(kept.map((place) => [place, Math.min(natural[place] ?? 0, most)])),
    leftOut: filled.filter((place) => !kept.includes(place)),
  };
}
