import { Command, InvalidArgumentError, Option } from "commander";
import { JOBS_MAX } from "./seed-runs.js";

/** The options of `npm run simulate`. */
export interface Options {
  readonly seed?: number;
  readonly from: number;
  readonly seeds: number;
  readonly minutes?: number;
  readonly nodes?: number;
  readonly jobs: number;
  readonly shrink: boolean;
  readonly trace?: string | true;
  readonly model: boolean;
  readonly mutants: boolean;
  readonly mutant?: string;
  readonly keepGoing: boolean;
}

/** @param simulate is given what is wanted, once all of it is sound */
export function simulateCommand(simulate: (options: Options) => Promise<void>): Command {
  return new Command("simulate")
    .description("Runs the real cluster in a simulated world and tries to break it. A run is a seed.")
    .option("--seed <number>", "run this seed alone", wholeNumber)
    .option("--from <number>", "the first seed of many", wholeNumber, 1)
    .option("--seeds <count>", "how many seeds to run", count, 100)
    .option("--minutes <minutes>", "run seeds until this much time has passed", duration)
    .addOption(
      new Option("--jobs <count>", `how many seeds run at once, each in a thread of its own (1 to ${JOBS_MAX} here)`)
        .argParser(jobCount)
        .default(1)
        .conflicts(["seed", "mutant", "mutants"]),
    )
    .option("--nodes <count>", "how many nodes found the cluster, in every run; otherwise the seed decides", count)
    .option("--shrink", "make a failing run smaller, with the same finding", false)
    .option("--trace [file]", "print what happened in a single seed, or write it to a file")
    .option("--mutants", "plant every known bug in a copy and see who catches it", false)
    .option("--mutant <bug>", "plant this bug, as the table names it, in a copy and run that")
    .addOption(
      new Option("--model", "judge random lives of sequences by the ledger, without a cluster")
        .default(false)
        .conflicts(["jobs", "nodes", "trace", "mutants"]),
    )
    .option("--keep-going", "do not stop at the first failing seed", false)
    .action(simulate);
}

function wholeNumber(text: string): number {
  const value = numberOf(text);
  if (!Number.isSafeInteger(value) || value < 0) throw new InvalidArgumentError("must be a whole number");
  return value;
}

/** A run of nothing would hold, whatever is broken. */
function count(text: string): number {
  const value = wholeNumber(text);
  if (value === 0) throw new InvalidArgumentError("must be a whole number from 1");
  return value;
}

/** Minutes; fractions are fine. */
function duration(text: string): number {
  const value = numberOf(text);
  if (!(value > 0 && Number.isFinite(value))) throw new InvalidArgumentError("must be a number above 0");
  return value;
}

/** Blanks are no number, though Number takes them for 0. */
function numberOf(text: string): number {
  return text.trim() === "" ? Number.NaN : Number(text);
}

function jobCount(text: string): number {
  const value = wholeNumber(text);
  if (value < 1 || value > JOBS_MAX) throw new InvalidArgumentError(`must be from 1 to ${JOBS_MAX}`);
  return value;
}
