import type { UnknownDraw } from "./collapse.js";

/**
 * Numbers that no known draw returned, so calls with an unknown outcome must explain them. If draws returned 4 and 7,
 * the hole is (4, 6]. With `isAtLeast`, the size is unknown: a reset began a new epoch, so the counter must have been
 * above the reset's value, although no known draw got that far.
 */
export interface Hole {
  readonly epoch: number;
  readonly isAtLeast: boolean;
  /** The hole is (from, to]. */
  readonly from: number;
  readonly to: number;
  /**
   * The earliest time at which an operation above the hole returned. A call that filled it must have started by then.
   */
  readonly deadline: number;
  /** The ids of the operations below and above the hole. */
  readonly neighbours?: readonly string[];
}

/** A reset to a higher value that may have happened. */
export interface UnknownJump {
  readonly newValue: number;
  readonly invoked: number;
}

interface UnknownCalls {
  readonly draws: readonly UnknownDraw[];
  readonly jumps: readonly UnknownJump[];
}

const SEARCH_STEPS_MAX = 200_000;

export type Filling = "filled" | "open" | "undecided";

/**
 * Whether the draws and resets with an unknown outcome can explain all holes at once. Such a call can fill any hole
 * whose deadline is after the call's start. Holes are sorted by deadline, so a call that can fill one can fill every
 * later one, and the search only needs to track how many draws of each size it has used. With one size and one step
 * it never branches. `steps` are the values that the sequence's step may have had.
 */
export function fillHoles(holes: readonly Hole[], steps: readonly number[], unknown: UnknownCalls): Filling {
  const ordered = [...holes].sort((a, b) => a.deadline - b.deadline);
  const filling = new HoleSearch(ordered, steps, unknown).run();
  if (filling !== "undecided") return filling;
  // The search may have spent large draws on early holes that small ones could fill. So match the longest holes first,
  // and then ever shorter ones. Any filling found this way is valid, but finding none proves nothing.
  const lengths = [...new Set(ordered.map(({ from, to }) => to - from))].sort((a, b) => b - a);
  for (const least of lengths) {
    const { left, draws } = matchExactly(ordered, steps, { draws: unknown.draws, least });
    if (new HoleSearch(left, steps, { ...unknown, draws }).run() === "filled") return "filled";
  }
  const isFilled = new HoleSearch(shortestFirst(ordered, unknown), steps, unknown).run() === "filled";
  return isFilled ? "filled" : "undecided";
}

/**
 * Holes that the same calls can fill may be searched in any order. This puts the shortest of them first, so that a hole
 * of 13 054 doesn't take all three draws of 4173 while a hole of 4189 needs one.
 */
function shortestFirst(holes: readonly Hole[], { draws, jumps }: UnknownCalls): Hole[] {
  const starts = [...draws, ...jumps].map(({ invoked }) => invoked).sort((a, b) => a - b);
  const callsFor = ({ deadline }: Hole) => countUpTo(starts, deadline);
  return [...holes].sort((a, b) => callsFor(a) - callsFor(b) || a.to - a.from - (b.to - b.from));
}

/**
 * Gives each hole of at least `least`, latest first, a draw of exactly its size. @returns the remaining holes and draws
 */
function matchExactly(
  holes: readonly Hole[],
  steps: readonly number[],
  unknown: { readonly draws: readonly UnknownDraw[]; readonly least: number },
): { readonly left: Hole[]; readonly draws: UnknownDraw[] } {
  // The latest draw fits the fewest holes, so it is used first.
  const draws = [...unknown.draws].sort((a, b) => b.invoked - a.invoked);
  const left: Hole[] = [];
  for (const hole of [...holes].reverse()) {
    const length = hole.to - hole.from;
    const fits = ({ count, invoked }: UnknownDraw) =>
      invoked <= hole.deadline && steps.some((step) => count * step === length);
    const place = hole.isAtLeast || length < unknown.least ? -1 : draws.findIndex(fits);
    if (place >= 0) draws.splice(place, 1);
    else left.unshift(hole);
  }
  return { left, draws };
}

/** How far one draw advances the counter: its size times the step. */
interface Stride {
  readonly sizePlace: number;
  readonly length: number;
}

class HoleSearch {
  readonly #holes: readonly Hole[];
  readonly #jumps: readonly UnknownJump[];
  /** Longest first. */
  readonly #strides: readonly Stride[];
  /** Invocations of the draws of each size, ascending. */
  readonly #invoked: readonly (readonly number[])[];
  readonly #used: number[];
  readonly #jumpUsed: boolean[];
  readonly #failed = new Set<string>();
  #steps = 0;

  constructor(holes: readonly Hole[], steps: readonly number[], { draws, jumps }: UnknownCalls) {
    this.#holes = holes;
    this.#jumps = jumps;
    const bySize = new Map<number, number[]>();
    for (const { count, invoked } of draws) {
      const list = bySize.get(count);
      if (list === undefined) bySize.set(count, [invoked]);
      else list.push(invoked);
    }
    const sizes = [...bySize.keys()].sort((a, b) => b - a);
    this.#strides = sizes
      .flatMap((size, sizePlace) => steps.map((step) => ({ sizePlace, length: size * step })))
      .sort((a, b) => b.length - a.length);
    this.#invoked = sizes.map((size) => (bySize.get(size) ?? []).sort((a, b) => a - b));
    this.#used = sizes.map(() => 0);
    this.#jumpUsed = jumps.map(() => false);
  }

  run(): Filling {
    const filled = this.#fillFrom(0);
    if (filled) return "filled";
    return this.#steps > SEARCH_STEPS_MAX ? "undecided" : "open";
  }

  #fillFrom(first: number): boolean {
    const hole = this.#holes[first];
    if (hole === undefined) return true;
    const state = `${first}:${this.#used.join()}:${this.#jumpUsed.join()}`;
    if (this.#failed.has(state) || this.#steps > SEARCH_STEPS_MAX) return false;
    if (hole.isAtLeast) {
      if (this.#chooseAny(hole, first)) return true;
    } else if (this.#choose(hole, hole.to - hole.from, 0, () => this.#fillFrom(first + 1))) return true;
    if (this.#jumpInto(hole, first)) return true;
    this.#failed.add(state);
    return false;
  }

  /**
   * Tries a reset to a value inside the hole. It explains the numbers up to that value, and draws must cover the
   * rest.
   */
  #jumpInto(hole: Hole, place: number): boolean {
    for (const [which, { newValue, invoked }] of this.#jumps.entries()) {
      if (this.#jumpUsed[which] === true || invoked > hole.deadline) continue;
      if (newValue <= hole.from || (!hole.isAtLeast && newValue > hole.to)) continue;
      this.#jumpUsed[which] = true;
      const left = hole.isAtLeast ? 0 : hole.to - newValue;
      if (this.#choose(hole, left, 0, () => this.#fillFrom(place + 1))) return true;
      this.#jumpUsed[which] = false;
    }
    return false;
  }

  /** Fills an `isAtLeast` hole, for which one draw of any size is enough. */
  #chooseAny(hole: Hole, place: number): boolean {
    for (const [sizePlace, invoked] of this.#invoked.entries()) {
      const used = this.#used[sizePlace] ?? 0;
      if (countUpTo(invoked, hole.deadline) <= used) continue;
      this.#used[sizePlace] = used + 1;
      if (this.#fillFrom(place + 1)) return true;
      this.#used[sizePlace] = used;
    }
    return false;
  }

  /** Tries to cover `left` with the strides from `place` on, and then continues the search. */
  #choose(hole: Hole, left: number, place: number, goOn: () => boolean): boolean {
    this.#steps++;
    if (left === 0) return goOn();
    const stride = this.#strides[place];
    if (stride === undefined || this.#steps > SEARCH_STEPS_MAX || this.#reach(hole, place) < left) return false;
    const { sizePlace, length } = stride;
    const used = this.#used[sizePlace] ?? 0;
    const most = Math.min(this.#available(hole, sizePlace), Math.floor(left / length));
    for (let taken = most; taken >= 0; taken--) {
      this.#used[sizePlace] = used + taken;
      if (this.#choose(hole, left - taken * length, place + 1, goOn)) return true;
    }
    this.#used[sizePlace] = used;
    return false;
  }

  /**
   * The most that the strides from `place` on can cover. It prunes attempts to fill a long hole with hundreds of short
   * draws.
   */
  #reach(hole: Hole, place: number): number {
    let reach = 0;
    for (let at = place; at < this.#strides.length; at++) {
      const { sizePlace, length } = this.#strides[at] as Stride;
      reach += this.#available(hole, sizePlace) * length;
    }
    return reach;
  }

  /** How many unused draws of this size could have filled the hole. */
  #available({ deadline }: Hole, sizePlace: number): number {
    return countUpTo(this.#invoked[sizePlace] ?? [], deadline) - (this.#used[sizePlace] ?? 0);
  }
}

/** How many of the ascending values are at most `limit`. */
function countUpTo(values: readonly number[], limit: number): number {
  let low = 0;
  let high = values.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((values[middle] ?? 0) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
