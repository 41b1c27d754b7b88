import type { Mutant } from "./mutant.js";

const WATCHDOGS = "src/raft/replica/health/watchdogs.js";

/** These only show if one clock is far off. test/raft/replica/wrong-clock.slow.test.ts plants them. */
export const CLOCK_MUTANTS: readonly (Mutant & { readonly failure: RegExp })[] = [
  {
    name: "a candidate's check of the clocks counts for its leadership",
    bug: "unchecked leader",
    patches: [{ file: WATCHDOGS, find: 'core.roleName === "leader" ? core.term : 0', replace: "core.term" }],
    failure: /in the past, with [345] clocks/,
  },
  {
    name: "a leader that knows only two clocks trusts its own",
    bug: "own clock",
    patches: [{ file: WATCHDOGS, find: "isBehindLog ? wall : others", replace: "wall" }],
    failure: /in the future/,
  },
  {
    name: "a leader whose clock hasn't moved follows a slow clock",
    bug: "unmoved clock",
    patches: [{ file: WATCHDOGS, find: "Math.abs(wall - now - this.#agreedWallMs)", replace: "Infinity" }],
    failure: /suspend \d.* before its unmoved clock/,
  },
  {
    name: "a leader that knows only two clocks rejects commands and hands over",
    bug: "two clocks stop",
    patches: [
      {
        file: "src/raft/replica/membership/clock-offsets.js",
        find: "Math.abs(low) < Math.abs(high) ? low : high",
        replace: "low",
      },
    ],
    failure: /no draw succeeded/,
  },
];
