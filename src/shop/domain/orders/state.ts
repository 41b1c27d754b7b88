import type { Cart, CreditedLine, CreditNote, Line, Order, User } from "../../../generated/folio/orders/v1/orders.js";
import type { Rules } from "../levels.js";

export type { Cart, CreditedLine, CreditNote, Line, Order, User };

/** The highest user id and order id that were used or skipped; 0 if there is none. */
export interface HighestIds {
  readonly users: number;
  readonly orders: number;
}

/** The state that apply reads and changes. It is synchronous, and its results are never changed in place. */
export interface OrdersState {
  /** Returns deleted users, too. */
  user(id: number): User | undefined;
  /** The user who has or had the address, whatever its case. */
  userWithEmail(email: string): number | undefined;
  nextUserId(): number;
  putUser(user: User): void;
  /** Returns deleted orders, too. */
  order(id: number): Order | undefined;
  orderWithReference(reference: string): number | undefined;
  nextOrderId(): number;
  putOrder(order: Order): void;
  /**
   * The currency of the first order with lines since level 18. An older shop's first order may have another, so only
   * compare it with an order that has `choosesCurrency`.
   */
  currency(): string | undefined;
  putCurrency(currency: string): void;
  /** Makes the next ids higher than these. It never lowers them. */
  skipIds(through: HighestIds): void;
}

/** Everything that apply knows beside the command and the state. Its only clock is the entry's. */
export interface OrdersContext {
  readonly rules: Rules;
  /** ms since the epoch. */
  readonly time: number;
  /** Like `time`, but it never goes back. Holds expire by it. */
  readonly steadyTime: number;
  /** The caller's name; "" if anonymous. */
  readonly by: string;
  /** The outputs of the command's earlier parts: the invoice's number comes first. */
  readonly earlierOutputs?: readonly string[];
}
