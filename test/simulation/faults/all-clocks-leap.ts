import { type FaultKind, numberOf } from "./fault-kind.js";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/**
 * Sets all wall clocks at once, as a time server would: past the end of an hour, month or year, or back. Half of the
 * jumps of several days are corrected, and the cluster's clock is then set back.
 */
export const ALL_CLOCKS_LEAP: FaultKind = {
  name: "allClocksLeap",
  weight: 1,
  plan: (random) => ({
    byMs: random.chance(0.1)
      ? -random.integer(1, 2) * HOUR_MS
      : random.pick([2000, HOUR_MS, 25 * HOUR_MS, 31 * 24 * HOUR_MS, 366 * 24 * HOUR_MS]),
  }),
  strike: (world, settings) => {
    const byMs = numberOf(settings, "byMs");
    const leap = (ms: number) => {
      world.calendar.originMs += ms;
      world.trace?.note("world", `all wall clocks jump by ${ms} ms`);
    };
    leap(byMs);
    if (byMs < DAY_MS || world.faultRandom.chance(0.5)) return;
    world.later(world.faultRandom.between(100, 3000), () => {
      if (!world.isChaos) return;
      leap(-byMs);
      world.clients.setClockBack();
    });
  },
};
