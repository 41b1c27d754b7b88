import type { Command } from "../../../generated/folio/orders/v1/orders.js";
import { levelFor } from "../levels.js";
import { planCreditOrder, planVoidCreditNote } from "./credits.js";
import { planChangeOrder, planCreateOrder, planDeleteOrder } from "./orders.js";
import { acts, type Decision, type Outcome } from "./outcome.js";
import type { OrdersContext, OrdersState } from "./state.js";
import { planChangeUser, planCreateUser, planDeleteUser, planRestoreUser } from "./users.js";

export type OrdersCommand = Omit<Command, "body"> & { readonly body: NonNullable<Command["body"]> };

/** The lowest level that supports this command. */
export function levelOf({ body }: OrdersCommand): number {
  return levelFor(
    body.$case === "createOrder" && body.value.choosesCurrency !== undefined ? ["choosesCurrencyOnce"] : [],
  );
}

/** The part of the context that comes from the log entry. */
type EntryContext = Omit<OrdersContext, "by">;

/** Plans a command without applying it. */
export function decideCommand(state: OrdersState, { author, body }: OrdersCommand, entry: EntryContext): Decision {
  const context = { ...entry, by: author?.principal ?? "" };
  switch (body.$case) {
    case "createUser":
      return planCreateUser(state, body.value, context);
    case "changeUser":
      return planChangeUser(state, body.value, context);
    case "deleteUser":
      return planDeleteUser(state, body.value, context);
    case "createOrder":
      return planCreateOrder(state, body.value, context);
    case "changeOrder":
      return planChangeOrder(state, body.value, context);
    case "deleteOrder":
      return planDeleteOrder(state, body.value, context);
    case "skipIds":
      return acts({});
    case "restoreUser":
      return planRestoreUser(state, body.value, context);
    case "voidCreditNote":
      return planVoidCreditNote(state, body.value, context);
    case "creditOrder":
      return planCreditOrder(state, body.value, context);
  }
}

/** Applies a command. Nothing else changes users or orders. */
export function applyCommand(state: OrdersState, command: OrdersCommand, entry: EntryContext): Outcome {
  const { verdict, outcome } = decideCommand(state, command, entry);
  if (verdict !== "acts") return outcome;
  if (command.body.$case === "skipIds") state.skipIds(command.body.value);
  if (outcome.user !== undefined) state.putUser(outcome.user);
  if (outcome.order !== undefined) state.putOrder(outcome.order);
  const cart = command.body.$case === "createOrder" ? outcome.order?.cart : undefined;
  if (entry.rules.choosesCurrencyOnce && cart !== undefined && state.currency() === undefined)
    state.putCurrency(cart.currency);
  return outcome;
}
