import type { Cart, CreditedLine, CreditNote, Line, Order, User } from "../../../generated/folio/orders/v1/orders.js";

export type { Cart, CreditedLine, CreditNote, Line, Order, User };

/** All that apply reads and changes; synchronous. What it returns is never changed in place. */
export interface OrdersState {
  /** Deleted ones, too. */
  user(id: number): User | undefined;
  /** The user who has or had the address, whatever its case. */
  userWithEmail(email: string): number | undefined;
  /** @returns the next id */
  nextUserId(): number;
  putUser(user: User): void;
  /** Deleted ones, too. */
  order(id: number): Order | undefined;
  orderWithReference(reference: string): number | undefined;
  /** @returns the next id */
  nextOrderId(): number;
  putOrder(order: Order): void;
}

/** The only clock there is is the entry's. */
export interface OrdersContext {
  /** What the cluster goes by (src/raft/state-machine/feature-levels.ts). */
  readonly level: number;
  /** ms since the epoch. */
  readonly time: number;
  /** As `time`, but it never goes back: what is held for a while is held by it. */
  readonly steadyTime: number;
  /** Who asked for the command; "": an anonymous caller. */
  readonly by: string;
  /** The outputs of the command's earlier parts: the invoice's number comes first. */
  readonly earlierOutputs?: readonly string[];
}
