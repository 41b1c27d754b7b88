import { type FaultKind, numberOf, targetOf } from "./fault-kind.js";

/**
 * Leadership is transferred to a node that can receive but not send. It campaigns alone in a higher term, and must
 * rejoin once it is heard again.
 */
export const MUTE_SUCCESSOR: FaultKind = {
  name: "muteSuccessor",
  weight: 3,
  plan: (random, { nodeCount }) => ({
    target: "leader",
    to: random.integer(1, nodeCount),
    muteAfterMs: random.between(0, 8),
    forMs: random.between(50, 900),
  }),
  strike: (world, settings) => {
    const leader = targetOf(world, settings);
    const successor = world.nodeAt(numberOf(settings, "to"));
    if (leader === undefined || leader === successor) return;
    world.queue.schedule(0, "input", leader.time, () => leader.replica?.transferLeadership(successor.id));
    const others = world.nodes.filter((node) => node !== successor);
    world.later(numberOf(settings, "muteAfterMs"), () => {
      if (!world.isChaos) return;
      world.trace?.note(successor.name, `receives leadership from ${leader.name} and stops sending`);
      for (const { id } of others) world.network.weather(successor.id, id).blocked = true;
    });
    world.later(numberOf(settings, "muteAfterMs") + numberOf(settings, "forMs"), () => {
      if (!world.isChaos) return;
      world.trace?.note(successor.name, "is reachable again");
      for (const { id } of others) world.network.calmDown(successor.id, id);
    });
  },
};
