import type { Command } from "../../../generated/folio/orders/v1/orders.js";
import { orderCredited } from "./credits.js";
import { orderChanged, orderCreated, orderDeleted } from "./orders.js";
import type { Decision, Outcome } from "./outcome.js";
import type { OrdersContext, OrdersState } from "./state.js";
import { userChanged, userCreated, userDeleted, userRestored } from "./users.js";

export type OrdersCommand = Omit<Command, "body"> & { readonly body: NonNullable<Command["body"]> };

/** The part of the context that comes from the log entry. */
type Place = Omit<OrdersContext, "by">;

/** The level that introduced users and orders. */
export const ORDERS_LEVEL = 3;

/** Plans a command without applying it. */
export function decideCommand(state: OrdersState, { author, body }: OrdersCommand, place: Place): Decision {
  const context = { ...place, by: author?.principal ?? "" };
  switch (body.$case) {
    case "createUser":
      return userCreated(state, body.value, context);
    case "changeUser":
      return userChanged(state, body.value, context);
    case "deleteUser":
      return userDeleted(state, body.value, context);
    case "createOrder":
      return orderCreated(state, body.value, context);
    case "changeOrder":
      return orderChanged(state, body.value, context);
    case "deleteOrder":
      return orderDeleted(state, body.value, context);
    case "restoreUser":
      return userRestored(state, body.value, context);
    case "creditOrder":
      return orderCredited(state, body.value, context);
  }
}

/** Applies a command. Nothing else changes users or orders. */
export function applyCommand(state: OrdersState, command: OrdersCommand, place: Place): Outcome {
  const { verdict, outcome } = decideCommand(state, command, place);
  if (verdict !== "acts") return outcome;
  if (outcome.user !== undefined) state.putUser(outcome.user);
  if (outcome.order !== undefined) state.putOrder(outcome.order);
  return outcome;
}
