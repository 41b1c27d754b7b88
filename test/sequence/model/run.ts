import fc from "fast-check";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { focusedLives } from "./focused-lives.js";
import { gapLives } from "./gap-lives.js";
import { lives } from "./generator.js";
import { letterLives } from "./letter-lives.js";
import { LifeRun } from "./life.js";
import { billingLives, orderLives } from "./order-lives.js";
import { pauseLives } from "./pause-lives.js";
import { rangeLives } from "./range-lives.js";
import { rareLives } from "./rare-lives.js";
import { resetLives } from "./reset-lives.js";
import { RestDriver } from "./rest.js";
import { type RestoreLife, redoneLives, restoreLives } from "./restore-lives.js";
import { settingsLives } from "./settings-lives.js";
import { siteLives } from "./site-lives.js";

/** About two in three lives start at an older level, which rises in the middle. */
const LEVELS = [NEWEST_LEVEL, NEWEST_LEVEL, NEWEST_LEVEL, NEWEST_LEVEL, 12, 11, 10, 9, 8, 7, 6, 5, 3];

/** The REST app that all lives share. It has no open port or timers, so it needn't be closed. */
const REST = new RestDriver();

/**
 * The generators of lives (random histories). Adding a step to one changes all the lives it generates for a seed, so
 * the seeds in test/mutants/rules.slow.test.ts that expose each mutant must then be searched for again.
 */
const FAMILIES = {
  general: lives,
  focused: focusedLives,
  ranges: rangeLives,
  settings: settingsLives,
  restores: restoreLives,
  rare: rareLives,
  letters: letterLives,
  resets: resetLives,
  order: orderLives,
  redone: redoneLives,
  billing: billingLives,
  sites: siteLives,
  gaps: gapLives,
  pauses: pauseLives,
};
export type Family = keyof typeof FAMILIES;

export interface LivesOptions {
  readonly seed: number;
  readonly count: number;
  /** Start with this life of the seed; default: 0. */
  readonly from?: number;
  /** Default: general. */
  readonly family?: Family;
  /** Reduce a failing life to a few calls. */
  readonly shrinks: boolean;
  /** Called after each life that passes, but not while a failure is being shrunk. */
  readonly onLife?: (run: LifeRun) => void;
  /** Called before each life. The function that it returns is awaited after each step. */
  readonly watch?: (run: LifeRun) => () => Promise<void>;
}

/** Plays random lives. Returns the calls and the error of the first that fails, or undefined if all pass. */
export async function playLives(options: LivesOptions): Promise<string | undefined> {
  const { seed, count, from = 0, family = "general", shrinks } = options;
  let failure: Failure | undefined;
  const chosen: fc.Arbitrary<RestoreLife> = FAMILIES[family](LEVELS);
  const property = fc.asyncProperty(chosen, async (life) => {
    failure = await findFailure(life, options);
    return failure === undefined;
  });
  const outcome = await fc.check(property, {
    seed,
    path: String(from),
    numRuns: count,
    unbiased: true,
    endOnFailure: true,
  });
  if (failure === undefined) return outcome.failed ? String(outcome.errorInstance) : undefined;
  return (shrinks ? await shrink(failure) : failure).text;
}

interface Failure {
  readonly life: RestoreLife;
  readonly text: string;
}

async function findFailure(
  life: RestoreLife,
  { onLife, watch }: Partial<LivesOptions> = {},
): Promise<Failure | undefined> {
  const run = new LifeRun(REST);
  const text = await run.play(life, undefined, watch?.(run));
  if (text !== undefined) return { life, text };
  onLife?.(run);
  return undefined;
}

/** Removes ever smaller chunks of steps while the life still fails. fast-check's own shrinking takes minutes on lives this long. */
async function shrink(failure: Failure): Promise<Failure> {
  let smallest = failure;
  for (const size of [32, 16, 8, 4, 2, 1, 1]) {
    for (let end = smallest.life.steps.length; end > 0; end -= size) {
      const steps = smallest.life.steps.filter((_, index) => index < end - size || index >= end);
      smallest = (await findFailure({ ...smallest.life, steps })) ?? smallest;
    }
  }
  return smallest;
}
