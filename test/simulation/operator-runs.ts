import { EXCEPTIONS } from "../server/recovery/operators/blocks.js";
import { OPERATOR_MUTANTS } from "../server/recovery/operators/mutants.js";
import { withMutatedModule } from "./mutants/mirror.js";
import { type Options, seedsOf } from "./options.js";

type OperatorsModule = typeof import("../server/recovery/operators/run.js");
type Print = (line: string) => void;

/** `--operators`: plays histories of backups, drills and restores. Returns the exit code. */
export async function runOperators(options: Options, print: Print): Promise<number> {
  if (![undefined, 1, 3].includes(options.nodes)) {
    print("--operators needs --nodes 1 or 3.");
    return 1;
  }
  if (options.mutant === undefined)
    return playSeeds(options, print, await import("../server/recovery/operators/run.js"));
  const mutant = OPERATOR_MUTANTS.find(({ bug }) => bug === options.mutant);
  if (mutant !== undefined) {
    return withMutatedModule(mutant, "test/server/recovery/operators/run.js", (subject: OperatorsModule) =>
      playSeeds(options, print, subject),
    );
  }
  print(`Unknown mutant ${options.mutant}. Valid mutants: ${OPERATOR_MUTANTS.map(({ bug }) => bug).join(", ")}.`);
  return 1;
}

async function playSeeds(options: Options, print: Print, subject: OperatorsModule): Promise<number> {
  const exceptions = EXCEPTIONS.map((name) => ({ name, histories: 0, texts: 0 }));
  const events = new Map<string, number>();
  const total = { histories: 0, failures: 0 };
  for (const seed of seedsOf(options)) {
    const script = { seed, nodes: options.nodes === 3 ? 3 : 1 } as const;
    const played = await subject.playHistory(script);
    total.histories++;
    for (const exception of exceptions) {
      exception.histories += played.repeats.has(exception.name) ? 1 : 0;
      exception.texts += played.repeats.get(exception.name) ?? 0;
    }
    for (const [name, count] of played.tally) events.set(name, count + (events.get(name) ?? 0));
    if (played.failure !== undefined) print(`seed ${seed}: FAILED: ${played.failure}`);
    if (played.failure !== undefined && options.shrink) print(await subject.shrinkHistory(script));
    else if (options.seed !== undefined) print(subject.describeHistory(played));
    if (played.failure === undefined) continue;
    total.failures++;
    if (!options.keepGoing) break;
  }
  print(`${total.histories} histories, ${total.failures} failed`);
  for (const [name, count] of [...events].sort()) print(`  ${name}: ${count} times`);
  print("Texts that were issued again, by the manual's exception:");
  for (const { name, histories, texts } of exceptions) print(`  ${name}: ${texts} in ${histories} histories`);
  return total.failures === 0 ? 0 : 1;
}
