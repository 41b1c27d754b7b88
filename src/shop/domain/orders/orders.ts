import type { ChangeOrder, CreateOrder, DeleteOrder } from "../../../generated/folio/orders/v1/orders.js";
import { acts, type Decision, refuses, say } from "./outcome.js";
import type { CreditNote, Order, OrdersContext, OrdersState } from "./state.js";
import { liveUser, noUser } from "./users.js";

export const ORDER_STATUSES = ["pending", "confirmed", "shipped", "delivered", "cancelled"] as const;
export type OrderStatus = (typeof ORDER_STATUSES)[number];
export const CANCELLED: OrderStatus = "cancelled";

/** Whether the order is shipped or delivered. */
export function hasShipped({ status }: { readonly status: string }): boolean {
  return status === "shipped" || status === "delivered";
}

/** An order's credit notes, except those that it has voided. */
export function liveNotes({ creditNotes }: Order): readonly CreditNote[] {
  return creditNotes.filter(({ voided }) => voided === undefined);
}

/** Returns an order unless it was deleted. */
export function liveOrder(state: OrdersState, id: number): Order | undefined {
  const order = state.order(id);
  return order === undefined || order.deleted ? undefined : order;
}

/**
 * Plans a new order. Its `reference` is the idempotency key, and `cart` its line items, if it has any. With `holdMs`,
 * the order only reserves its stock for that long, and gets its invoice number when it is confirmed.
 */
export function planCreateOrder(state: OrdersState, created: CreateOrder, context: OrdersContext): Decision {
  const { userId, productId, askedProductId, quantity, totalPrice, reference, takesStock, cart, holdMs } = created;
  const known = state.order(state.orderWithReference(reference) ?? 0);
  if (known !== undefined) {
    if (!isRepeated(known, created)) return refuses("conflict", say("orderKeyTaken", { id: known.id }));
    return { verdict: "repeats", outcome: { refusal: "", detail: "", user: undefined, order: known } };
  }
  const chosen = context.rules.choosesCurrencyOnce && created.choosesCurrency ? state.currency() : undefined;
  if (chosen !== undefined && cart !== undefined && chosen !== cart.currency) {
    return refuses("invalid", say("orderOtherCurrency", { currency: cart.currency, chosen }));
  }
  let { customer } = created;
  // A "foreign" user is stored in an external user service, which apply can't ask.
  if (!created.foreignUser) {
    const user = liveUser(state, userId);
    if (user === undefined) return noUser(userId);
    if (!user.active) return refuses("bad_request", say("userInactive", { id: userId }));
    customer = { name: user.name, email: user.email };
  }
  const { time, steadyTime, by } = context;
  const order = {
    id: state.nextOrderId(),
    userId,
    productId,
    quantity,
    totalPrice,
    status: "pending",
    reference,
    takesStock,
    createdAt: time,
    updatedAt: time,
    deleted: false,
    revision: 1,
    invoiceNumber: "",
    creditNotes: [],
    uncheckedUser: created.uncheckedUser,
    createdBy: by,
    updatedBy: by,
    askedProductId,
    cart,
    customer,
  };
  if (holdMs === undefined) return acts({ order: { ...order, ...invoiced(created, context) } });
  return acts({ order: { ...order, hold: { until: time + holdMs, freeAt: steadyTime + holdMs } } });
}

/** The fields that an order gets with its invoice: number, seller and time. */
function invoiced({ seller }: Pick<CreateOrder, "seller">, { time, earlierOutputs }: OrdersContext) {
  // The number is the output of the draw that precedes this command in its transaction.
  const invoiceNumber = earlierOutputs?.[0] ?? "";
  return { invoiceNumber, seller, invoicedAt: time };
}

/** Whether a request with a known reference is a retry of that order. `cart.request` is a hash of the request. */
function isRepeated(known: Order, created: CreateOrder): boolean {
  if (known.userId !== created.userId || known.cart?.request !== created.cart?.request) return false;
  if (known.cart !== undefined) return true;
  const { quantity, totalPrice } = created;
  return (
    requestedProductId(known) === requestedProductId(created) &&
    known.quantity === quantity &&
    known.totalPrice === totalPrice
  );
}

/** The product id as the caller wrote it. Retries are recognised by this, whichever product it matched. */
function requestedProductId({ productId, askedProductId }: Pick<Order, "productId" | "askedProductId">): string {
  return askedProductId || productId;
}

/**
 * Changes an order's status. The proposer chose the command's other parts (number and stock) for the revision that it
 * saw, so the command is rejected if the order has changed since.
 */
export function planChangeOrder(state: OrdersState, change: ChangeOrder, context: OrdersContext): Decision {
  const order = liveOrder(state, change.id);
  if (order === undefined) return noOrder(change.id);
  if (order.revision !== change.revision) return changedMeanwhile(order.id);
  const problem = statusRefusal(order, change, context);
  if (problem !== undefined) return refuses("conflict", problem);
  const { time, by } = context;
  const isRevived = order.status === CANCELLED && change.status !== CANCELLED;
  const cancellation = isRevived ? undefined : (change.cancellation ?? order.cancellation);
  // When an order is reopened, its product may exist under another spelling, such as SKU-1 for sku1.
  const respelled =
    change.productId === "" ? {} : { productId: change.productId, askedProductId: requestedProductId(order) };
  return acts({
    order: {
      ...order,
      ...respelled,
      status: change.status,
      updatedAt: time,
      updatedBy: by,
      revision: order.revision + 1,
      // A reopened order gets a new number. Its old one stays void.
      ...(takesNumber(order, change.status) ? invoiced(change, context) : {}),
      hold: isHeld(change.status) ? order.hold : undefined,
      takesStock: isRevived ? change.movesStock : order.takesStock,
      cart: change.cart ?? order.cart,
      uncheckedUser: order.uncheckedUser && !change.userChecked,
      customer: order.customer ?? change.customer,
      cancellation,
    },
  });
}

/** Whether changing to this status draws an invoice number: the order was only held so far, or was cancelled. */
export function takesNumber({ status, hold }: Order, next: string): boolean {
  if (next === CANCELLED) return false;
  return status === CANCELLED || (hold !== undefined && !isHeld(next));
}

function isHeld(status: string): boolean {
  return status === "pending";
}

/** Explains why the status can't change. Orders without lines may change to any status, unless they were credited. */
function statusRefusal(order: Order, change: ChangeOrder, { steadyTime }: OrdersContext) {
  const { status, endsHold, invoiceVoid } = change;
  const { id, cart, hold } = order;
  const creditNotes = liveNotes(order);
  if (endsHold === true && (hold === undefined || hold.freeAt > steadyTime)) return say("orderHoldNotExpired", { id });
  if (cart === undefined)
    return status === CANCELLED && creditNotes.length > 0 ? say("orderFullyCredited", { id }) : undefined;
  if (status === order.status) return undefined;
  // Don't reopen an order whose invoice was cancelled: a payment provider may resend "paid" even after a refund.
  if (order.status === CANCELLED && order.invoiceNumber !== "") {
    return say("orderCancelled", { id, invoiceNumber: order.invoiceNumber });
  }
  // A void invoice can't be credited, so cancelling is the only way to end its order.
  if (status === CANCELLED && invoiceVoid === true) return undefined;
  if (order.status === "delivered") return say("orderDelivered", { id });
  return status === CANCELLED && creditNotes.length > 0 ? say("orderHasCredits", { id }) : undefined;
}

/** Hides an order. Its number stays used, and its pieces don't return unless it was cancelled first. */
export function planDeleteOrder(
  state: OrdersState,
  { id, revision }: DeleteOrder,
  { time, by }: OrdersContext,
): Decision {
  const order = liveOrder(state, id);
  if (order === undefined) return noOrder(id);
  if (revision !== undefined && revision !== order.revision) return outdated(order);
  if (order.hold !== undefined) return refuses("conflict", say("orderStillHeld", { id }));
  return acts({ order: { ...order, deleted: true, updatedAt: time, updatedBy: by, revision: order.revision + 1 } });
}

/** Rejects a change that names an old version. */
export function outdated({ id, revision }: Pick<Order, "id" | "revision">): Decision {
  return refuses("outdated", say("orderOutdated", { id, version: revision }));
}

export function changedMeanwhile(id: number): Decision {
  return refuses("changed_meanwhile", say("orderChanged", { id }));
}

export function noOrder(id: number): Decision {
  return refuses("not_found", say("orderNotFound", { id }));
}
