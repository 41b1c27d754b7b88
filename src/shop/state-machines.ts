import type { SenderCheck } from "../raft/state-machine/state-machine.js";
import type { StateStore } from "../raft/storage/state-store.js";
import { InventoryMachine } from "./domain/inventory/machine/inventory-machine.js";
import { OrdersMachine } from "./domain/orders/machine/orders-machine.js";

export function shopMachines(state: StateStore, senderProblem: SenderCheck) {
  return { inventory: new InventoryMachine(state, senderProblem), orders: new OrdersMachine(state, senderProblem) };
}
