import { KEEP_STORE_SALES } from "../lib/advice.js";
import type { SenderCheck } from "../lib/sender.js";
import { type StateStore, scanRows } from "../raft/machine.js";
import { MESSAGES as NUMBERING_MESSAGES } from "../sequence/public/requests.js";
import { InventoryMachine } from "./domain/inventory/machine/inventory-machine.js";
import { ALL_ORDERS, ALL_USERS } from "./domain/orders/machine/keys.js";
import { encodeCommand, ORDERS_MACHINE_ID, OrdersMachine } from "./domain/orders/machine/orders-machine.js";
import { MESSAGES as ORDER_MESSAGES } from "./domain/orders/messages.js";
import type { HighestIds } from "./domain/orders/state.js";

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

/** What a restore or recovery needs to know about the shop in one copy of the data. */
export interface ShopUsage extends HighestIds {
  /** Whether it has any users, orders or stock. Skipped ids don't count. */
  readonly isUsed: boolean;
}

/** @param state flushed */
export async function readShopUsage(state: StateStore): Promise<ShopUsage> {
  const rows = await Promise.all([ALL_USERS, ALL_ORDERS].map((range) => scanRows(state, { ...range, limit: 1 })));
  const isUsed = rows.flat().length > 0 || new InventoryMachine(state).tables.eventCount > 0;
  return { ...new OrdersMachine(state).tables.highestIds, isUsed };
}

/**
 * Plans the skipping of user and order ids. A shop that looks unused skips them too, because its first customers may
 * be in the lost data.
 * @param others the usage in the archives and in the replaced data
 * @returns the commands to apply, and what the operator must know if the shop is used
 */
export function planShopRestore(restored: ShopUsage, others: readonly ShopUsage[], distance: number) {
  const all = [restored, ...others];
  const highest = (kind: keyof HighestIds) => Math.max(...all.map((usage) => usage[kind])) + distance;
  const value = { users: highest("users"), orders: highest("orders") };
  const payload = encodeCommand({ author: undefined, body: { $case: "skipIds", value } });
  const skipsAny = value.users > restored.users || value.orders > restored.orders;
  return {
    commands: skipsAny ? [{ machine: ORDERS_MACHINE_ID, payload }] : [],
    warning: all.some(({ isUsed }) => isUsed) ? restoreWarning(value, distance) : undefined,
  };
}

function restoreWarning({ users, orders }: HighestIds, distance: number): string {
  const next = `order ${orders + 1} and user ${users + 1}`;
  const ids =
    distance === 0
      ? `Their ids are given out again, from ${next}, so a late call for a lost order can change another customer's order. `
      : `New ids skip ${distance} past the highest known ones, and start at ${next}. Check that your callers know no id that high. `;
  return (
    `The shop has lost any orders, users, credit notes and stock changes that came after this data. ${ids}` +
    "An order whose payment was lost is held again, and confirming it can issue a second invoice, even after its hold has expired. " +
    `Keep the shop's callers and payment webhooks stopped until you have ${distance === 0 ? "used up the lost ids, " : ""}settled the lost invoices and counted the stock. ` +
    `${KEEP_STORE_SALES} ` +
    'The steps are in the manual, under "The shop" on the page "Disasters".'
  );
}
