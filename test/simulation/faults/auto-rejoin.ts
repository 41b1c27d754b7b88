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
