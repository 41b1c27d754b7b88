import { type KnownDraw, type KnownReset, opensEpoch } from "./collapse.js";
import type { LinearizableRead } from "./history.js";

/** A known operation, which moved the current value from `from` to `to`. */
export interface Tile {
  readonly id: string;
  readonly what: string;
  readonly from: number;
  readonly to: number;
  readonly invoked: number;
  readonly returned: number;
}

export interface Epoch {
  /** The reset that began the epoch; undefined for epoch 0, or if its outcome is unknown. */
  readonly opener: KnownReset | undefined;
  /** Sorted by value. Points (reads) of the same value are adjacent. */
  readonly tiles: readonly Tile[];
}

/** Groups the known operations by epoch. @returns undefined if two known resets began the same epoch */
export function groupByEpoch(known: {
  readonly draws: readonly KnownDraw[];
  readonly resets: readonly KnownReset[];
  readonly reads: readonly LinearizableRead[];
}): Epoch[] | undefined {
  const tiles: Tile[][] = [];
  const openers: (KnownReset | undefined)[] = [];
  const at = (epoch: number): Tile[] => {
    while (tiles.length <= epoch) tiles.push([]);
    return tiles[epoch] as Tile[];
  };
  for (const { id, epoch, first, last, step, invoked, returned } of known.draws) {
    at(epoch).push({ id, what: `draw ${id}`, from: first - step, to: last, invoked, returned });
  }
  for (const reset of known.resets) {
    const { epoch, oldValue } = reset.outcome;
    const of = at(epoch);
    if (opensEpoch(reset)) {
      if (openers[epoch] !== undefined) return undefined;
      openers[epoch] = reset;
    } else {
      const { id, newValue, invoked, returned } = reset;
      of.push({ id, what: `reset ${id}`, from: oldValue, to: newValue, invoked, returned });
    }
  }
  for (const { id, epoch, current, invoked, returned } of known.reads) {
    at(epoch).push({ id, what: `read ${id}`, from: current, to: current, invoked, returned });
  }
  return tiles.map((of, epoch) => ({ opener: openers[epoch], tiles: of.sort(byPlace) }));
}

/** Orders tiles by their end, with reads after the operation that produced their value. */
function byPlace(one: Tile, other: Tile): number {
  if (one.to !== other.to) return one.to - other.to;
  return Number(isPoint(one)) - Number(isPoint(other));
}

export function isPoint({ from, to }: Tile): boolean {
  return from === to;
}
