import { type FaultKind, numberOf, planTarget, targetOf } from "./fault-kind.js";

/** One node's links, or all, have little bandwidth for a while. */
export const THIN_LINKS: FaultKind = {
  name: "thinLinks",
  weight: 1,
  plan: (random, context) => ({
    target: planTarget(random, context),
    isEverywhere: random.chance(0.5),
    // Also below the supported 1 Mbit/s, so that a run's few commands queue up.
    bitsPerSecond: random.pick([250_000, 1_000_000, 2_000_000, 8_000_000]),
    forMs: random.between(1000, 10_000),
  }),
  strike: (world, settings) => {
    const target = targetOf(world, settings);
    const limit = (bitsPerSecond: number | undefined) => {
      for (const from of world.nodes) {
        for (const to of world.nodes) {
          if (settings["isEverywhere"] !== true && from !== target && to !== target) continue;
          world.network.weather(from.id, to.id).bitsPerSecond = bitsPerSecond;
        }
      }
    };
    limit(numberOf(settings, "bitsPerSecond"));
    world.later(numberOf(settings, "forMs"), () => {
      if (!world.isChaos) return;
      limit(undefined);
      world.trace?.note("world", "links have their bandwidth back");
    });
  },
};
