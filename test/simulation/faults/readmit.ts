import type { FaultKind } from "./fault-kind.js";

/**
 * A removed node that is still running is added again with its data, unless it knows that it was replaced
 * (src/raft/host/administration.ts refuses that).
 */
export const READMIT: FaultKind = {
  name: "readmit",
  weight: 3,
  plan: () => ({}),
  strike: (world) => {
    const { configuration } = world.committed;
    const node = world.nodes.find(
      (candidate) =>
        candidate.status === "running" &&
        candidate.integrity === "sound" &&
        candidate.storeId !== "" &&
        candidate.core !== undefined &&
        !world.isNamed(candidate, configuration),
    );
    if (node !== undefined) world.operators.readmit(node);
  },
};
