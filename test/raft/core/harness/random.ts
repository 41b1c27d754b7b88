import { seeded } from "../../../../bench/lib/random.js";

/** Random choices that repeat for the same seed. */
export class Dice {
  readonly #random: () => number;

  constructor(seed: number) {
    // The cores use the same generator with seeds derived from this one. Inverting it avoids correlated numbers.
    this.#random = seeded(~seed);
  }

  below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }

  chance(perThousand: number): boolean {
    return this.below(1000) < perThousand;
  }

  pick<T>(choices: readonly T[]): T | undefined {
    return choices[this.below(choices.length)];
  }
}
