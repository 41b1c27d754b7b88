import { type FaultKind, numberOf, planTarget, targetOf } from "./fault-kind.js";

/** A member loses its disks and restarts with AUTO_REJOIN: it replaces its old store, and asks for its vote. */
export const LOST_VOLUME: FaultKind = {
  name: "lostVolume",
  weight: 4,
  plan: (random, context) => ({ target: planTarget(random, context), downMs: random.between(1, 2000) }),
  strike: (world, settings) => {
    const node = targetOf(world, settings);
    if (node?.status !== "running" || node.durable.lastIndex < 2 || !world.isSafeWithout(node)) return;
    world.operators.loseVolume(node, numberOf(settings, "downMs"));
  },
};

/** An empty node claims the id of a member that still has its data. It gets the id only if that member goes silent. */
export const DUPLICATE_ID: FaultKind = {
  name: "duplicateId",
  weight: 3,
  plan: (random, context) => ({ target: planTarget(random, context) }),
  strike: (world, settings) => {
    const node = targetOf(world, settings);
    if (node !== undefined) world.operators.claimId(node);
  },
};

/** A learner joins and then crashes, usually for long enough to expire. When it restarts, it asks to rejoin. */
export const DEAD_LEARNER: FaultKind = {
  name: "deadLearner",
  weight: 4,
  plan: (random) => ({ upMs: random.between(100, 1500), downMs: random.between(1000, 5000) }),
  strike: (world, settings) => {
    world.operators.grow({ isVoter: false, reusesId: false, assignsId: false });
    const node = world.nodes.at(-1);
    world.later(numberOf(settings, "upMs"), () => {
      if (!world.isChaos || node?.status !== "running") return;
      node.crash({ log: "lost", state: "lost" });
      world.later(numberOf(settings, "downMs"), () => world.start(node));
      world.later(numberOf(settings, "downMs") + 500, () => {
        if (node.core !== undefined && node.integrity === "sound") world.operators.readmit(node);
      });
    });
  },
};
