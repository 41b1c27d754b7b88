import type { CommandKind } from "./operation-kind.js";
import { FORMS } from "./prefixes.js";

const DAY_MS = 86_400_000;
/** LONG exceeds what a leader packs into one entry, and LONGEST is the largest list that a call may carry. */
const LONG = 100_000;
const LONGEST = 1_000_000;

/**
 * Closes and reopens the days of a run, and hard-closes an earlier month. Long reasons only serve to make commands
 * large.
 */
export const CLOSE_PERIOD: CommandKind = {
  name: "closePeriod",
  weight: 2,
  prefix: (random) => random.pick(FORMS),
  isKeyed: false,
  plan: (random, { epochMs }) => {
    const day = new Date(epochMs + random.integer(-1, 1) * DAY_MS).toISOString().slice(0, 10);
    const earlier = new Date(epochMs - 400 * DAY_MS).toISOString().slice(0, 7);
    return random.pick([
      { period: day, mode: "soft" },
      { period: day.slice(0, 7), mode: "soft", reasonLength: LONG },
      { period: day, mode: "open" },
      { period: day.slice(0, 7), mode: "open" },
      { period: day.slice(0, 7), mode: "open", reasonLength: LONGEST },
      { period: earlier, mode: "hard" },
    ]);
  },
  command: ({ prefix, settings }, provenance) => ({
    kind: "closePeriod",
    provenance,
    prefix,
    period: String(settings["period"]),
    mode: String(settings["mode"]),
    reason: "simulated".padEnd(Number(settings["reasonLength"] ?? 0), "."),
  }),
};
