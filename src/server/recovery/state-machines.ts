import type { Machine, StateStore } from "../../raft/machine.js";
import { SequenceMachine } from "../../sequence/public/host.js";
import { planShopRestore, readShopUsage, type ShopUsage, shopMachines } from "../../shop/state-machines.js";

// The offline tools reach the shop only through this file.
export { planShopRestore, readShopUsage, type ShopUsage };

/** Mounts all state machines without a node: for the offline tools, the simulator and the in-memory Folio. */
export function mountMachines(state: StateStore) {
  const sequence = new SequenceMachine(state);
  // Only the sequence machine stores API keys, so the shop's machines use its check of a command's sender.
  return { sequence, ...shopMachines(state, sequence.senderRefusal) };
}

export function allMachines(state: StateStore): readonly Machine[] {
  return Object.values(mountMachines(state));
}
