import { MemoryDisk } from "../../../src/raft/storage/memory/disk.js";
import { allRows } from "../engine/disk-damage.js";
import { type FaultKind, numberOf, planTarget, targetOf } from "./fault-kind.js";

/**
 * Crashes a node and damages its disk permanently: a write is torn, a bit flips, the log reverts to an older copy, or
 * everything is wiped. The node must then either stay out of the cluster or behave correctly. The fault only strikes if
 * the other nodes still form a healthy majority.
 */
export const DAMAGED_DISK: FaultKind = {
  name: "damagedDisk",
  weight: 3,
  plan: (random, context) => ({
    target: planTarget(random, context),
    damage: random.pick(["torn", "flipLog", "flipState", "rollBack", "wipe"]),
    downMs: random.between(1, 2000),
  }),
  strike: (world, settings) => {
    const node = targetOf(world, settings);
    // A node that never joined has nothing to lose.
    if (node?.status !== "running" || node.integrity !== "sound" || node.durable.lastIndex < 2) return;
    if (!world.isSafeWithout(node)) return;
    const end = () => world.later(numberOf(settings, "downMs"), () => world.start(node));
    switch (settings["damage"]) {
      case "rollBack": {
        const rows = allRows(node.logDisk);
        const { durable } = node;
        const { lastIndex, stateGeneration } = durable;
        const rollBack = (): void => {
          if (!world.isChaos || node.status !== "running" || node.integrity !== "sound") return;
          if (node.durable !== durable) return;
          // A node only notices the loss of entries that its flushed state covers.
          if (node.flushedIndex <= lastIndex) {
            world.later(100, rollBack);
            return;
          }
          if (durable.stateGeneration !== stateGeneration || !world.isSafeWithout(node)) return;
          node.crash({ log: "lost", state: "lost" });
          node.logDisk = new MemoryDisk("log");
          node.logDisk.apply(rows.map(([key, value]) => ({ type: "put", key, value })));
          node.integrity = "logRolledBack";
          world.trace?.note(node.name, `log goes back to entry ${lastIndex}`);
          end();
        };
        return rollBack();
      }
      case "torn":
        node.crash({ log: "torn", state: "lost" });
        return end();
      case "wipe":
        // Don't wipe a cluster's only initial member: it would create a new cluster unless another member contacted it
        // in time. test/raft/replica/membership/bootstrap.slow.test.ts covers that case.
        if (world.founders.length === 1 && node.id === 1) return;
        node.crash({ log: "lost", state: "lost" });
        node.wipe();
        return end();
      default:
        node.crash({ log: "lost", state: "lost" });
        node.damage(settings["damage"] === "flipLog" ? "log" : "state");
        return end();
    }
  },
};
