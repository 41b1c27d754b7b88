import type { SenderCheck } from "../lib/sender.js";
import type { StateStore } from "../raft/machine.js";
import { MESSAGES as NUMBERING_MESSAGES } from "../sequence/messages.js";
import { InventoryMachine } from "./domain/inventory/machine/inventory-machine.js";
import { OrdersMachine } from "./domain/orders/machine/orders-machine.js";
import { MESSAGES as ORDER_MESSAGES } from "./domain/orders/messages.js";

export function shopMachines(state: StateStore, senderRefusal: SenderCheck) {
  return {
    inventory: new InventoryMachine(state, senderRefusal, { ...NUMBERING_MESSAGES, ...ORDER_MESSAGES }),
    orders: new OrdersMachine(state, senderRefusal, NUMBERING_MESSAGES),
  };
}
