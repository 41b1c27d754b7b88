import type { SenderCheck } from "../lib/sender.js";
import type { StateStore } from "../raft/machine.js";
import { MESSAGES as NUMBERING_MESSAGES } from "../sequence/messages.js";
import { InventoryMachine } from "./domain/inventory/machine/inventory-machine.js";
import { OrdersMachine } from "./domain/orders/machine/orders-machine.js";
import { MESSAGES as ORDER_MESSAGES } from "./domain/orders/messages.js";

/**
 * Creates the shop's state machines. Each gets the messages of the machines whose rejections it may pass on.
 * @param senderRefusal checks a command's API key during apply, and returns why it is rejected, if it is
 */
export function shopMachines(state: StateStore, senderRefusal: SenderCheck) {
  return {
    inventory: new InventoryMachine(state, senderRefusal, { ...NUMBERING_MESSAGES, ...ORDER_MESSAGES }),
    orders: new OrdersMachine(state, senderRefusal, NUMBERING_MESSAGES),
  };
}

/** What an operator must know about the shop after a restore or recovery; undefined if the state has no shop data. */
export function restoreWarning({ inventory, orders }: ReturnType<typeof shopMachines>): string | undefined {
  const [orderId, userId] = [orders.tables.nextOrderId(), orders.tables.nextUserId()];
  if (orderId === 1 && userId === 1 && inventory.tables.eventCount === 0) return undefined;
  return (
    "The shop has lost any orders, users, credit notes and stock changes that came after this data. " +
    `Their ids are given out again, from order ${orderId} and user ${userId}, so a late call for a lost order can change another customer's order. ` +
    "An order whose payment was lost is held again, and confirming it can issue a second invoice, even after its hold has expired. " +
    "Keep the shop's callers and payment webhooks stopped until you have used up the lost ids, settled the lost invoices and counted the stock. " +
    'The steps are in the manual, under "The shop" on the page "Disasters".'
  );
}
