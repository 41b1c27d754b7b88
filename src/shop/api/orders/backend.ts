import type { CartRequest } from "../../domain/orders/cart.js";
import type { OrdersCommand } from "../../domain/orders/command.js";
import type { OrderStatus } from "../../domain/orders/orders.js";
import type { Outcome } from "../../domain/orders/outcome.js";
import type { AuditEntry, AuditFilter, OrderFilter, Page, UserFilter, Window } from "../../domain/orders/pages.js";
import type { CreditedLine, CreditNote, Order, User } from "../../domain/orders/state.js";

export interface Author {
  readonly principal: string;
  readonly requestId: string;
  /** The id of the caller's API key, if it was created with `folio keys`. */
  readonly keyId?: string | undefined;
  /** Administrators can draw in a soft-closed period. */
  readonly isAdministrator?: boolean;
}

/** What the number service knows about the number of an invoice or a credit note. */
export interface NumberStatus {
  /** The document's date, in its sequence's time zone. */
  readonly date: string | undefined;
  /** The number was voided or released, and another document may have it by now. */
  readonly isVoid: boolean;
}

type Customer = NonNullable<Order["customer"]>;

interface Ordering {
  readonly userId: number;
  /** The idempotency key: the same reference is the same order. */
  readonly reference: string;
  /** Users are stored in an external service. */
  readonly foreignUser: boolean;
  /** True if the external user service was unreachable, so the user must be checked later. */
  readonly uncheckedUser: boolean;
  /** The external user's name and address, for the invoice; undefined if the user service was unreachable. */
  readonly customer?: Customer | undefined;
}

/** An order of one product, whose price is not checked. */
export interface NewOrder extends Ordering {
  readonly productId: string;
  readonly quantity: number;
  readonly totalPrice: number;
}

export interface NewCart extends Ordering {
  readonly cart: CartRequest;
  /** How long the stock is held while the order waits to be confirmed; undefined to invoice at once. */
  readonly holdMs: number | undefined;
}

export interface Credit {
  /** undefined credits everything that is left. */
  readonly lines: readonly CreditedLine[] | undefined;
  readonly reason: string;
  /** The idempotency key: the same reference is the same credit note. */
  readonly reference: string;
  /** Whether the pieces return to stock. */
  readonly restocks: boolean;
}

export interface StatusChange {
  readonly status: OrderStatus;
  /** The reason for a cancellation. */
  readonly reason?: string | undefined;
  /** The revision that the order must still have; undefined for any. */
  readonly revision?: number | undefined;
}

/** The commands that change only users or orders, without drawing a number or moving stock. */
type PlainCommand = Exclude<
  OrdersCommand["body"],
  { readonly $case: "createOrder" | "changeOrder" | "creditOrder" | "voidCreditNote" }
>;

/** The API's interface to users and orders. Every method rejects with OperatingFailure only (src/lib/errors.ts). */
export interface OrdersPort {
  /** The sequence that numbers invoices and credit notes. */
  readonly invoicePrefix: string;
  change(command: PlainCommand, author: Author): Promise<Outcome>;
  /** Creates an order, draws its invoice number and takes its pieces: all or nothing. */
  place(order: NewOrder | NewCart, author: Author): Promise<Outcome>;
  /** Changes an order's status. Cancelling also voids its invoice number and restocks its items, atomically. */
  setStatus(id: number, change: StatusChange, author: Author): Promise<Outcome>;
  /** Issues a credit note with its own number, for part or all of an invoice. The returned order lists the note. */
  credit(id: number, credit: Credit, author: Author): Promise<Outcome>;
  /** Voids a credit note and its number, and takes back what it restocked. @param note its position, from 1 */
  voidCreditNote(id: number, note: number, reason: string, author: Author): Promise<Outcome>;
  /** Looks up the number of an order's invoice, or of one of its credit notes. */
  numberStatus(order: Order, note?: CreditNote): Promise<NumberStatus>;
  /** Cancels orders whose hold has expired. */
  releaseHeld(author: Author): Promise<void>;
  /** Orders whose user has not been checked with the user service yet. */
  ordersToCheck(): Promise<readonly Order[]>;
  /** Records the user service's response. An order without a valid user is cancelled. */
  userChecked(order: Order, user: Customer | undefined, author: Author): Promise<Outcome>;
  user(id: number): Promise<User | undefined>;
  /**
   * Reads a user from this node's state, without asking the leader. That is enough right after reading or placing one
   * of their orders.
   */
  knownUser(id: number): User | undefined;
  order(id: number): Promise<Order | undefined>;
  /** Returns an order even if it was deleted. */
  placedOrder(id: number): Promise<Order | undefined>;
  users(filter: UserFilter, window: Window): Promise<Page<User>>;
  orders(filter: OrderFilter & { readonly productId?: string | undefined }, window: Window): Promise<Page<Order>>;
  /** The changes of users and orders, newest first. */
  auditEntries(filter: AuditFilter, window: Window): Promise<Page<AuditEntry>>;
  auditEntry(id: number): Promise<AuditEntry | undefined>;
}
