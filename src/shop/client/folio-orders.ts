import {
  FolioRestClient,
  type FolioRestClientOptions,
  type QueryValue,
  type RestCall,
} from "../../client/rest/client.js";

export type OrderStatus = "pending" | "confirmed" | "shipped" | "delivered" | "cancelled";

export interface User {
  readonly id: number;
  readonly email: string;
  readonly name: string;
  readonly age: number;
  /** Others cannot order. */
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
  /** Of an order with lines; then `productId` and `quantity` are those of the first one. */
  readonly lines?: readonly OrderLine[];
  readonly currency?: string;
  /** RFC 3339: until then its pieces are held, and it has no number before it is confirmed. */
  readonly heldUntil?: string;
  readonly creditNotes?: readonly { readonly id: number; readonly number: string }[];
  readonly fullyCredited?: boolean;
  /** numberGone: the invoice number could not be voided, because its sequence was reset or deleted. */
  readonly cancellation?: { readonly reason: string; readonly numberGone: boolean };
  /** Another one after each change, for `setStatus`; orders in lists have none. */
  readonly version?: number;
}

export interface NewOrder {
  readonly userId: number;
  readonly productId: string;
  readonly quantity: number;
  readonly totalPrice: number;
  /** However often it is sent, it is one order. Made up for this call if absent. */
  readonly key?: string;
}

export interface NewLine {
  readonly productId: string;
  readonly quantity: number;
  /** Default: that of stock. */
  readonly unitPrice?: number;
  /** An amount off the whole line. */
  readonly discount?: number;
  /** A percentage. */
  readonly taxRate?: number;
}

export interface OrderLine extends Required<NewLine> {
  /** From 1 on. */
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
  /** Else taxes are added to the prices. */
  readonly taxesIncluded?: boolean;
  /** What you expect: the order is refused if the lines come to something else. */
  readonly totalPrice?: number;
  readonly billingAddress?: string;
  /** The pieces are held for so long, and the number is drawn when the order is confirmed. */
  readonly holdSeconds?: number;
  readonly key?: string;
}

/** An invoice or a credit note, which stays as it was. */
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
  /** Of an invoice: its order was cancelled. */
  readonly void?: boolean;
  readonly creditNotes?: readonly { readonly id: number; readonly number: string; readonly totalPrice: number }[];
  /** Of a credit note. */
  readonly invoiceNumber?: string;
  readonly reason?: string;
}

export interface Credit {
  /** Default: all that is left. */
  readonly lines?: readonly { readonly line: number; readonly quantity: number }[];
  readonly reason?: string;
  /** The pieces can be sold again. */
  readonly restock?: boolean;
  readonly key?: string;
}

export interface ListOptions {
  /** From 1 on. Orders and users that arrive meanwhile move the pages: read on by `nextCursor`. */
  readonly page?: number;
  /** At most 100; default 10. */
  readonly pageSize?: number;
}

export interface GrowingListOptions extends ListOptions {
  /** `nextCursor` of the answer before, in place of a page. */
  readonly cursor?: string | undefined;
}

export interface OrderSearch extends GrowingListOptions {
  readonly userId?: number;
  readonly productId?: string;
  readonly status?: OrderStatus;
  readonly invoiceNumber?: string;
  /** RFC 3339: placed from then on, and before the second. */
  readonly from?: string;
  readonly to?: string;
  readonly minTotal?: number;
  readonly maxTotal?: number;
}

export interface Listed<Item> {
  /** Newest first; products by their ids. */
  readonly items: readonly Item[];
  /** On all pages. */
  readonly total: number;
  /** For the next page of users or orders; undefined: there is none. */
  readonly nextCursor?: string | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Users, orders and the stock that orders take from, of nodes that serve them (ORDERS_ENABLED). Goes on to another node when one fails,
 * repeats only what is safe to repeat, and rejects with FolioError only.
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

  /** @param filter search: a part of the name or the address */
  users(
    filter: { readonly search?: string; readonly active?: boolean } & GrowingListOptions = {},
  ): Promise<Listed<User>> {
    return this.#list("/users", { search: filter.search, active: filter.active }, filter);
  }

  /** Takes a deleted user back. */
  restoreUser(id: number): Promise<User> {
    return this.#one({ method: "POST", path: `/users/${id}/restore`, repeatability: "read" });
  }

  /** The order, its invoice's number and its pieces from stock: all of it, or nothing. */
  place({ key, ...order }: NewOrder | NewCart): Promise<Order> {
    const call = { method: "POST", path: "/orders", body: bodyOf(order) } as const;
    return this.#one({ ...call, repeatability: "keyed", idempotencyKey: key });
  }

  invoice(id: number): Promise<OrderDocument> {
    return this.#one({ method: "GET", path: `/orders/${id}/invoice`, repeatability: "read" });
  }

  /** Some of what was invoiced, under a number of its own. */
  credit(id: number, { key, ...credit }: Credit = {}): Promise<OrderDocument> {
    const call = { method: "POST", path: `/orders/${id}/credit-notes`, body: credit } as const;
    return this.#one({ ...call, repeatability: "keyed", idempotencyKey: key });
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
   * @param reason why it is cancelled: its invoice's number is void with it, and its pieces are back in stock
   * @param version of the order as you saw it: PRECONDITION_FAILED if it has changed since. Default: whatever has happened to it
   */
  setStatus(id: number, status: OrderStatus, reason?: string, version?: number): Promise<Order> {
    const body = { status, ...(reason === undefined ? {} : { reason }) };
    const call = { method: "PUT", path: `/orders/${id}`, body } as const;
    // It says how the order shall stand, so that it may be said again.
    if (version === undefined) return this.#one({ ...call, repeatability: "read" });
    return this.#one({ ...call, headers: { "if-match": `"${version}"` }, repeatability: "once" });
  }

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

function bodyOf(order: Omit<NewOrder, "key"> | Omit<NewCart, "key">): Fields {
  if ("lines" in order) return snakeCased(order) as Fields;
  const { userId, productId, quantity, totalPrice } = order;
  return { user_id: userId, product_id: productId, quantity, total_price: totalPrice };
}

function camelCased(value: unknown): unknown {
  return renamed(value, (name) => name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase()));
}

function snakeCased(value: unknown): unknown {
  return renamed(value, (name) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));
}

/** All fields, at any depth. */
function renamed(value: unknown, nameOf: (name: string) => string): unknown {
  if (Array.isArray(value)) return value.map((one) => renamed(one, nameOf));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [nameOf(name), renamed(member, nameOf)]));
}
