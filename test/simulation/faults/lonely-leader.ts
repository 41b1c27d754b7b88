import { type FaultKind, numberOf, targetOf } from "./fault-kind.js";

/**
 * A leader is cut off and keeps accepting calls, one entry each, and sometimes a removal. By the time it reconnects,
 * the others have often compacted past the point where the logs diverge.
 */
export const LONELY_LEADER: FaultKind = {
  name: "lonelyLeader",
  weight: 4,
  plan: (random) => ({
    target: "leader",
    calls: random.integer(5, 50),
    everyMs: random.between(2, 12),
    forMs: random.between(600, 2500),
    removes: random.chance(0.4) ? random.integer(1, 7) : 0,
  }),
  strike: (world, settings) => {
    const node = targetOf(world, settings);
    if (node === undefined) return;
    const others = world.nodes.filter((other) => other !== node);
    world.trace?.note(node.name, "leads alone");
    for (const { id } of others) {
      world.network.weather(node.id, id).blocked = true;
      world.network.weather(id, node.id).blocked = true;
    }
    const { removes = 0 } = settings;
    if (removes !== 0) world.operators.shrink(world.nodeAt(Number(removes)), { staysOn: true, at: node.id });
    const calls = numberOf(settings, "calls");
    for (let call = 0; call < calls; call++) {
      world.later(call * numberOf(settings, "everyMs"), () => {
        if (world.isChaos) world.clients.drawAt(node.id);
      });
    }
    world.later(numberOf(settings, "forMs"), () => {
      if (!world.isChaos) return;
      world.trace?.note(node.name, "is reachable again");
      for (const { id } of others) {
        world.network.calmDown(node.id, id);
        world.network.calmDown(id, node.id);
      }
    });
  },
};
