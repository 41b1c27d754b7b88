import type { Mutant } from "../../simulation/mutants/mutant.js";

export function mutant(bug: string, name: string, file: string, find: string, replace: string): Mutant {
  return { bug, name, patches: [{ file: `src/sequence/${file}.js`, find, replace }] };
}

/** Plants the bug in the reference too, so that only a violated guarantee reveals it. */
export function unnoticed({ bug, name, patches }: Mutant, file: string, find: string, replace: string): Mutant {
  const inReference = { file: `test/sequence/model/reference/${file}.js`, find, replace };
  return { bug, name: `${name}, and the reference expects that`, patches: [...patches, inReference] };
}
