import type { Machine, StateStore } from "../../raft/machine.js";
import { SequenceMachine } from "../../sequence/public/host.js";
import { planShopRestore, readShopUsage, type ShopUsage, shopMachines } from "../../shop/state-machines.js";
import { withFrozenRules } from "./frozen-rules.js";

// The offline tools reach the shop only through this file.
export { planShopRestore, readShopUsage, type ShopUsage };

/** Mounts all state machines without a node: for the offline tools, the simulator and the in-memory Folio. */
export function mountMachines(state: StateStore) {
  const sequence = new SequenceMachine(state);
  // Only the sequence machine stores API keys, so the shop's machines use its check of a command's sender.
  return { sequence, ...shopMachines(state, sequence.senderRefusal) };
}

/** The machines that apply a stored log, which may have commands of any level. */
export function allMachines(state: StateStore): readonly Machine[] {
  return withFrozenRules(state, Object.values(mountMachines(state)), { areRead: false });
}
