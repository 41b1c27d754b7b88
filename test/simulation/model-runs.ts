import { RULE_MUTANTS } from "../sequence/model/mutants.js";
import { withMutatedModule } from "./mutants/mirror.js";
import { type Options, seedsOf } from "./options.js";

type ModelModule = typeof import("../sequence/model/run.js");

const LIVES_PER_SEED = 20;

/**
 * `--model`: runs the model-based test of test/sequence/model on many seeds, without a cluster. Returns the exit code.
 */
export async function runModel(options: Options, print: (line: string) => void): Promise<number> {
  if (options.mutant === undefined) return playSeeds(options, print, await import("../sequence/model/run.js"));
  const mutant = RULE_MUTANTS.find(({ bug }) => bug === options.mutant);
  if (mutant !== undefined) {
    return withMutatedModule(mutant, "test/sequence/model/run.js", (model: ModelModule) =>
      playSeeds(options, print, model),
    );
  }
  print(`Unknown mutant ${options.mutant}. Valid mutants: ${RULE_MUTANTS.map(({ bug }) => bug).join(", ")}.`);
  return 1;
}

async function playSeeds(options: Options, print: (line: string) => void, { playLives }: ModelModule): Promise<number> {
  const first = options.seed ?? options.from;
  const total = { lives: 0, commands: 0, verdicts: 0, open: 0, failures: 0 };
  let last = first;
  for (const seed of seedsOf(options)) {
    last = seed;
    const failure = await playLives({
      seed,
      count: LIVES_PER_SEED,
      family: familyOf(seed),
      shrinks: true,
      onLife: ({ books }) => {
        total.lives++;
        total.commands += books.calls.length;
        total.verdicts += books.verdicts.count;
        total.open += books.verdicts.open.length;
      },
    });
    if (failure === undefined) continue;
    total.failures++;
    print(`seed ${seed}: FAILED\n${failure}`);
    if (!options.keepGoing) break;
  }
  print(`seeds ${first} to ${last}: ${total.lives} lives, ${total.commands} commands, ${total.failures} failed`);
  print(`${total.open} of ${total.verdicts} verdicts accepted either outcome`);
  return total.failures === 0 ? 0 : 1;
}

function familyOf(seed: number) {
  if (seed % 8 === 6) return seed % 32 === 6 ? "restores" : "pauses";
  if (seed % 8 === 0) return "ranges";
  if (seed % 8 === 4) return "focused";
  if (seed % 8 === 5) return "letters";
  if (seed % 16 === 11) return "resets";
  if (seed % 16 === 3) return "order";
  if (seed % 32 === 7) return "redone";
  if (seed % 64 === 23) return "billing";
  if (seed % 64 === 55) return "sites";
  if (seed % 32 === 15) return "gaps";
  if (seed % 16 === 10) return "rare";
  return seed % 16 === 2 ? "settings" : "general";
}
