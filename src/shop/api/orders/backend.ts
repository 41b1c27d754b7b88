import type { AuditEntry, AuditFilter } from "../../domain/orders/audit.js";
import type { AskedCart } from "../../domain/orders/cart.js";
import type { OrdersCommand } from "../../domain/orders/command.js";
import type { OrderStatus } from "../../domain/orders/orders.js";
import type { Outcome } from "../../domain/orders/outcome.js";
import type { OrderFilter, Page, UserFilter, Window } from "../../domain/orders/pages.js";
import type { CreditedLine, Order, User } from "../../domain/orders/state.js";
import type { StockPort } from "../inventory/backend.js";
import type { UserDirectory } from "../users/directory.js";

export interface Author {
  readonly principal: string;
  readonly requestId: string;
  /** Which of the keys that the cluster holds the call came with. */
  readonly keyId?: string | undefined;
}

type Customer = NonNullable<Order["customer"]>;

interface Ordering {
  readonly userId: number;
  /** The same again is the same order. */
  readonly reference: string;
  /** Users live elsewhere. */
  readonly foreignUser: boolean;
  /** The user service could not be reached to check this one. */
  readonly uncheckedUser: boolean;
  /** Of a foreign user, for its invoice; undefined: the user service was unreachable. */
  readonly customer?: Customer | undefined;
}

/** One product at any price. */
export interface NewOrder extends Ordering {
  readonly productId: string;
  readonly quantity: number;
  readonly totalPrice: number;
}

export interface NewCart extends Ordering {
  readonly cart: AskedCart;
  /** How long its pieces are held until it is confirmed; undefined: it is invoiced at once. */
  readonly holdMs: number | undefined;
}

export interface Credit {
  /** undefined: all that is left. */
  readonly lines: readonly CreditedLine[] | undefined;
  readonly reason: string;
  /** The same again is the same credit note. */
  readonly reference: string;
  /** The pieces can be sold again. */
  readonly restocks: boolean;
}

export interface StatusChange {
  readonly status: OrderStatus;
  /** Why it is cancelled; undefined: no reason was given. */
  readonly reason?: string | undefined;
  /** Only if it is still this one; undefined: whichever there is. */
  readonly revision?: number | undefined;
}

type PlainCommand = Exclude<OrdersCommand["body"], { readonly $case: "createOrder" | "changeOrder" | "creditOrder" }>;

/** All that the edge of users and orders sees of the node. Every call rejects with OperatingFailure only (src/lib/errors.ts). */
export interface OrdersPort {
  change(command: PlainCommand, author: Author): Promise<Outcome>;
  /** The order, its invoice's number and what it takes from stock: all or none. */
  place(order: NewOrder | NewCart, author: Author): Promise<Outcome>;
  /** Cancelling an order voids its number and puts its pieces back, in the same step. */
  setStatus(id: number, change: StatusChange, author: Author): Promise<Outcome>;
  /** A credit note with a number of its own, over some of what was invoiced; the last one of the order that comes back. */
  credit(id: number, credit: Credit, author: Author): Promise<Outcome>;
  /** The day of an invoice or a credit note, as its sequence had it. */
  dateOf(order: Order, fullNumber: string): Promise<string | undefined>;
  /** Cancels orders whose pieces were held for a time that is over. */
  releaseHeld(author: Author): Promise<void>;
  /** Orders whose user could not be asked for yet. */
  ordersToCheck(): Promise<readonly Order[]>;
  /** The user service has answered: without its user an order is cancelled. */
  userChecked(order: Order, user: Customer | undefined, author: Author): Promise<Outcome>;
  user(id: number): Promise<User | undefined>;
  /** From this node's state, without asking the leader: enough right after reading or placing one of the user's orders. */
  knownUser(id: number): User | undefined;
  order(id: number): Promise<Order | undefined>;
  /** Deleted ones, too. */
  placedOrder(id: number): Promise<Order | undefined>;
  users(filter: UserFilter, window: Window): Promise<Page<User>>;
  orders(filter: OrderFilter & { readonly productId?: string | undefined }, window: Window): Promise<Page<Order>>;
  /** What became of users and orders, newest first. */
  auditEntries(filter: AuditFilter, window: Window): Promise<Page<AuditEntry>>;
  auditEntry(id: number): Promise<AuditEntry | undefined>;
}

/** What the node's own REST port needs to serve users and orders beside numbers. */
export interface OrdersAtRest {
  readonly orders: OrdersPort;
  readonly stock: StockPort;
  /** Undefined: users live here. */
  readonly directory?: UserDirectory | undefined;
}
