import fc from "fast-check";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { lives } from "./generator.js";
import { LifeRun } from "./life.js";

/** Half of the lives start at an older level, which rises in the middle. */
const LEVELS = [NEWEST_LEVEL, NEWEST_LEVEL, NEWEST_LEVEL, NEWEST_LEVEL, 6, 6, 5, 3];

export interface LivesOptions {
  readonly seed: number;
  readonly count: number;
  /** Reduce a failing life to a few calls. */
  readonly shrinks: boolean;
  /** Called after each life that holds, but not while a failure is being shrunk. */
  readonly onLife?: (run: LifeRun) => void;
}

/** Plays random lives. Returns the calls of the first that fails and what went wrong, or undefined if all hold. */
export async function playLives({ seed, count, shrinks, onLife }: LivesOptions): Promise<string | undefined> {
  let hasFailed = false;
  const property = fc.asyncProperty(lives(LEVELS), async (life) => {
    const run = new LifeRun();
    await run.play(life).catch((error) => {
      hasFailed = true;
      throw error;
    });
    if (!hasFailed) onLife?.(run);
  });
  const outcome = await fc.check(property, { seed, numRuns: count, unbiased: true, endOnFailure: !shrinks });
  if (!outcome.failed) return undefined;
  const { errorInstance: error } = outcome;
  return error instanceof Error ? error.message : String(error);
}
