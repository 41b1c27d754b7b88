import {
  FolioRestClient,
  type FolioRestClientOptions,
  type QueryValue,
  type RestCall,
} from "../../client/rest/client.js";

// In the calls below, `repeatability` says when a retry is safe: always ("read", "idempotent"), thanks to an
// idempotency key ("keyed"), or only if the call certainly wasn't executed ("once").

export type OrderStatus = "pending" | "confirmed" | "shipped" | "delivered" | "cancelled";

export interface User {
  readonly id: number;
  readonly email: string;
  readonly name: string;
  readonly age: number;
  /** Only active users can order. */
  readonly active: boolean;
}

export interface Product {
  readonly productId: string;
  readonly name: string;
  /** Pieces in stock. */
  readonly available: number;
  readonly price: number;
}

export interface Order {
  readonly id: number;
  readonly userId: number;
  readonly productId: string;
  readonly quantity: number;
  readonly totalPrice: number;
  readonly status: OrderStatus;
  /** Void once the order is cancelled. */
  readonly invoiceNumber: string;
  /** RFC 3339. */
  readonly createdAt: string;
  /** Present in an order with lines. `productId` and `quantity` are then those of the first line. */
  readonly lines?: readonly OrderLine[];
  readonly currency?: string;
  /** When the hold expires, in RFC 3339. A held order gets its number when it is confirmed. */
  readonly heldUntil?: string;
  readonly creditNotes?: readonly { readonly id: number; readonly number: string }[];
  /** The ids of the credit notes that `voidCreditNote` has voided. */
  readonly voidedCreditNotes?: readonly number[];
  readonly fullyCredited?: boolean;
  /** numberGone: the invoice number could not be voided, because it was reused, or its sequence reset or deleted. */
  readonly cancellation?: { readonly reason: string; readonly numberGone: boolean };
  /** From `place`: the fields that had no effect because the order has no lines, such as `currency`. */
  readonly ignoredFields?: readonly string[];
  /** Changes with every update. Pass it to `setStatus` to detect concurrent changes. Absent in lists. */
  readonly version?: number;
}

export interface NewOrder {
  readonly userId: number;
  readonly productId: string;
  readonly quantity: number;
  readonly totalPrice: number;
  /** The idempotency key: sending it again creates no second order. Generated if omitted. */
  readonly key?: string;
}

export interface NewLine {
  readonly productId: string;
  readonly quantity: number;
  /** Default: the price in stock. */
  readonly unitPrice?: number;
  /** An amount off the whole line. */
  readonly discount?: number;
  /** A percentage. */
  readonly taxRate?: number;
}

export interface OrderLine extends Required<NewLine> {
  /** The line's number, from 1. */
  readonly line: number;
  readonly name: string;
  readonly amount: number;
}

/** Several products under one invoice. */
export interface NewCart {
  readonly userId: number;
  readonly lines: readonly NewLine[];
  /** ISO 4217. */
  readonly currency: string;
  /** Whether the prices include tax. By default it is added. */
  readonly taxesIncluded?: boolean;
  /** The total that you expect. The order is rejected if it differs. */
  readonly totalPrice?: number;
  readonly billingAddress?: string;
  /** Holds the pieces for this long. The number is drawn when the order is confirmed. */
  readonly holdSeconds?: number;
  readonly key?: string;
}

/** An invoice or a credit note. It never changes. */
export interface OrderDocument {
  readonly number: string;
  /** RFC 3339. */
  readonly issuedAt: string;
  /** YYYY-MM-DD, in the time zone of its sequence. */
  readonly date?: string;
  readonly orderId: number;
  readonly seller: string;
  readonly customer: Pick<User, "name" | "email"> | null;
  readonly billingAddress: string;
  readonly currency: string;
  readonly taxesIncluded: boolean;
  readonly lines: readonly OrderLine[];
  readonly taxes: readonly { readonly taxRate: number; readonly net: number; readonly tax: number }[];
  readonly totalPrice: number;
  /** Whether it was cancelled or voided, or its number voided or released. */
  readonly void?: boolean;
  readonly creditNotes?: readonly { readonly id: number; readonly number: string; readonly totalPrice: number }[];
  /** The sum of an invoice's credit notes, except those that `voidCreditNote` has voided. */
  readonly credited?: Pick<OrderDocument, "lines" | "taxes" | "totalPrice">;
  /** The invoice that a credit note refers to. */
  readonly invoiceNumber?: string;
  readonly reason?: string;
}

export interface Credit {
  /** Default: all that is left. */
  readonly lines?: readonly { readonly line: number; readonly quantity: number }[];
  readonly reason?: string;
  /** Whether the pieces return to stock. */
  readonly restock?: boolean;
  readonly key?: string;
}

export interface ListOptions {
  /** The page number, from 1. New orders and users shift the pages, so prefer `nextCursor`. */
  readonly page?: number;
  /** At most 100; default 10. */
  readonly pageSize?: number;
}

export interface GrowingListOptions extends ListOptions {
  /** The previous page's `nextCursor`, instead of `page`. */
  readonly cursor?: string | undefined;
}

export interface OrderSearch extends GrowingListOptions {
  readonly userId?: number;
  readonly productId?: string;
  readonly status?: OrderStatus;
  readonly invoiceNumber?: string;
  /** When the order was placed, in RFC 3339. `from` is inclusive and `to` exclusive. */
  readonly from?: string;
  readonly to?: string;
  readonly minTotal?: number;
  readonly maxTotal?: number;
}

export interface Listed<Item> {
  /** Users and orders are sorted newest first, products by id. */
  readonly items: readonly Item[];
  /** The number of items on all pages. */
  readonly total: number;
  /** The cursor for the next page of users or orders; undefined on the last page. */
  readonly nextCursor?: string | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * A client for users, orders and their stock, on nodes with ORDERS_ENABLED. It fails over to another node, retries only
 * what is safe to retry, and rejects with FolioError only.
 */
export class FolioOrders {
  readonly #client: FolioRestClient;

  constructor(options: FolioRestClientOptions) {
    this.#client = new FolioRestClient(options);
  }

  /** Needs an operator's key. */
  addProduct({ productId, ...product }: Product): Promise<Product> {
    return this.#one({ ...creating("/products"), body: snakeCased({ productId, ...product }) as Fields });
  }

  products(options: GrowingListOptions = {}): Promise<Listed<Product>> {
    return this.#list("/products", {}, options);
  }

  addUser({ email, name, age }: Pick<User, "email" | "name" | "age">): Promise<User> {
    return this.#one({ ...creating("/users"), body: { email, name, age } });
  }

  /** @param filter `search` matches part of the name or the email address */
  users(
    filter: { readonly search?: string; readonly active?: boolean } & GrowingListOptions = {},
  ): Promise<Listed<User>> {
    return this.#list("/users", { search: filter.search, active: filter.active }, filter);
  }

  /** Restores a deleted user. */
  restoreUser(id: number): Promise<User> {
    // Restoring a user twice changes nothing, so it is safe to retry.
    return this.#one({ method: "POST", path: `/users/${id}/restore`, repeatability: "idempotent" });
  }

  /** Creates an order, draws its invoice number and takes its pieces from stock: all or nothing. */
  async place({ key, ...order }: NewOrder | NewCart): Promise<Order> {
    const { body, ignoredFields } = requestOf(order);
    const call = { method: "POST", path: "/orders", body } as const;
    const placed: Order = await this.#one({ ...call, repeatability: "keyed", idempotencyKey: key });
    return ignoredFields.length === 0 ? placed : { ...placed, ignoredFields };
  }

  invoice(id: number): Promise<OrderDocument> {
    return this.#one({ method: "GET", path: `/orders/${id}/invoice`, repeatability: "read" });
  }

  /** Credits part of an invoice, under a new number. */
  credit(id: number, { key, ...credit }: Credit = {}): Promise<OrderDocument> {
    const call = { method: "POST", path: `/orders/${id}/credit-notes`, body: credit } as const;
    return this.#one({ ...call, repeatability: "keyed", idempotencyKey: key });
  }

  /**
   * Voids a credit note and its number, takes back what it restocked, and lets its pieces be credited again.
   * @param note its `id` in the order's `creditNotes`
   */
  voidCreditNote(id: number, note: number, reason: string): Promise<OrderDocument> {
    const path = `/orders/${id}/credit-notes/${note}/void`;
    return this.#one({ method: "POST", path, body: { reason }, repeatability: "idempotent" });
  }

  order(id: number): Promise<Order> {
    return this.#one({ method: "GET", path: `/orders/${id}`, repeatability: "read" });
  }

  orders(
    filter:
      | ({
          readonly userId?: number;
          readonly productId?: string;
          readonly status?: OrderStatus;
        } & GrowingListOptions)
      | OrderSearch = {},
  ): Promise<Listed<Order>> {
    const { page, pageSize, cursor, ...wanted } = filter;
    return this.#list("/orders", snakeCased(wanted) as Readonly<Record<string, QueryValue>>, filter);
  }

  /**
   * Changes an order's status. Cancelling voids its number and returns its pieces.
   * @param reason why it is cancelled
   * @param version the version that you saw; PRECONDITION_FAILED if the order has changed since. Default: any version
   */
  setStatus(id: number, status: OrderStatus, reason?: string, version?: number): Promise<Order> {
    const body = { status, ...(reason === undefined ? {} : { reason }) };
    const call = { method: "PUT", path: `/orders/${id}`, body } as const;
    if (version === undefined) return this.#one({ ...call, repeatability: "idempotent" });
    return this.#one({ ...call, headers: { "if-match": `"${version}"` }, repeatability: "once" });
  }

  /** Makes a call that returns one record, and adds the record's version from the ETag. */
  async #one<Item>(call: RestCall): Promise<Item> {
    const { body, headers } = await this.#client.answer(call);
    const { data } = body as { readonly data: Fields };
    const version = /^"(\d+)"$/.exec(headers.get("etag") ?? "")?.[1];
    return { ...(camelCased(data) as Fields), ...(version === undefined ? {} : { version: Number(version) }) } as Item;
  }

  async #list<Item>(
    path: string,
    filter: Readonly<Record<string, QueryValue>>,
    { page, pageSize, cursor }: GrowingListOptions,
  ): Promise<Listed<Item>> {
    const query = { ...filter, page, page_size: pageSize, cursor };
    const answer = await this.#client.call({ method: "GET", path, query, repeatability: "read" });
    const { data, meta } = answer as {
      readonly data: readonly Fields[];
      readonly meta: { readonly total_count: number; readonly next_cursor?: string };
    };
    const { total_count: total, next_cursor: nextCursor } = meta;
    return { items: data.map((item) => camelCased(item) as Item), total, nextCursor };
  }
}

function creating(path: string): Pick<RestCall, "method" | "path" | "repeatability"> {
  return { method: "POST", path, repeatability: "once" };
}

/** An order's body, and the fields that it leaves out because the order has no lines. */
function requestOf(order: Omit<NewOrder, "key"> | Omit<NewCart, "key">): { body: Fields; ignoredFields: string[] } {
  if ("lines" in order) return { body: snakeCased(order) as Fields, ignoredFields: [] };
  const { userId, productId, quantity, totalPrice, ...others } = order;
  return {
    body: { user_id: userId, product_id: productId, quantity, total_price: totalPrice },
    ignoredFields: Object.entries(others).flatMap(([name, value]) => (value ? name : [])),
  };
}

function camelCased(value: unknown): unknown {
  return renamed(value, (name) => name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase()));
}

function snakeCased(value: unknown): unknown {
  return renamed(value, (name) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));
}

/** Renames all fields, at any depth. */
function renamed(value: unknown, nameOf: (name: string) => string): unknown {
  if (Array.isArray(value)) return value.map((one) => renamed(one, nameOf));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [nameOf(name), renamed(member, nameOf)]));
}
