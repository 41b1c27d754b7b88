import type { Content } from "./contents.js";
import type { Harmless } from "./harmless.js";

/** @returns a sentence for each addition that could reach a cluster at `level`, and for each needless exception */
export function objections(additions: readonly Content[], level: number, harmless: readonly Harmless[]): string[] {
  const early = additions.flatMap((addition) => {
    const problem = problemOf(addition, level);
    return problem === undefined ? [] : [{ name: addition.name, problem }];
  });
  return [
    ...early
      .filter(({ name }) => !harmless.some(({ additions }) => additions.test(name)))
      .map(({ name, problem }) => `${name} ${problem}`),
    ...harmless.flatMap(({ additions, reason }) => {
      if (reason.trim() === "") return `${additions} is listed as harmless without a reason`;
      return early.some(({ name }) => additions.test(name)) ? [] : `${additions} is listed as harmless, but not needed`;
    }),
  ];
}

function problemOf({ lowestLevel }: Content, level: number): string | undefined {
  try {
    const lowest = lowestLevel();
    return lowest > level ? undefined : `needs only level ${lowest}`;
  } catch (error) {
    return `has no level: ${error}`;
  }
}
