import { invariant } from "../../../../lib/assert.js";
import { searchText } from "../../../../lib/search-text.js";
import { uncreditedLines } from "../credits.js";
import { CANCELLED, hasShipped, ORDER_STATUSES } from "../orders.js";
import { type IdPage, type OrderFilter, PageCollector, type UserFilter, type Window } from "../pages.js";
import type { Order, User } from "../state.js";

const ALL_STATUSES: readonly string[] = ORDER_STATUSES;
/** The status code of an order that isn't in the index yet. */
const UNKNOWN = 0;
/** Added to the status code of a deleted order. */
const DELETED = 128;

/**
 * An in-memory index for listing orders. A million take about 41 MB, and any combination of filters scans them in a few
 * milliseconds.
 */
export class OrderList {
  /** The columns are indexed by these positions, and the maps and sets by id. */
  readonly #positions = new IdPositions();
  /** Each order's position in ORDER_STATUSES, from 1. */
  readonly #statuses = new GrowingColumn((length) => new Uint8Array(length));
  readonly #users = new GrowingColumn((length) => new Float64Array(length));
  readonly #products = new GrowingColumn((length) => new Uint32Array(length));
  readonly #productCodes = new Map<string, number>();
  /** The products of each order's second and later lines. */
  readonly #moreProducts = new Map<number, readonly number[]>();
  readonly #times = new GrowingColumn((length) => new Float64Array(length));
  readonly #totals = new GrowingColumn((length) => new Float64Array(length));
  readonly #invoices = new GrowingColumn((length) => new Uint32Array(length));
  /** The hashes of each order's credit note numbers. */
  readonly #creditNotes = new Map<number, readonly number[]>();
  /**
   * Units that were deducted from stock but haven't shipped, so they are still on the shelf; by product and order id.
   */
  readonly #unshipped = new Map<string, Map<number, number>>();
  /** Orders that hold their pieces until they are paid. */
  readonly #held = new Set<number>();
  /** How many orders with lines are shipped or delivered. */
  #shipped = 0;
  /** Orders whose user has not been checked with the user service yet. */
  readonly #unchecked = new Set<number>();

  get unchecked(): readonly number[] {
    return [...this.#unchecked];
  }

  /** Adds or updates an order. */
  put(order: Order): void {
    const { id, userId, productId, status, deleted, uncheckedUser } = order;
    if (uncheckedUser && !deleted) this.#unchecked.add(id);
    else this.#unchecked.delete(id);
    const [, ...others] = order.cart?.lines ?? [];
    if (others.length > 0)
      this.#moreProducts.set(
        id,
        others.map((line) => this.#productCode(line.productId)),
      );
    const position = this.#positions.findOrAdd(id);
    if (order.hold === undefined) this.#held.delete(id);
    else this.#held.add(id);
    const before = ALL_STATUSES[((this.#statuses.values[position] ?? UNKNOWN) % DELETED) - 1] ?? "";
    if (order.cart !== undefined) this.#shipped += Number(hasShipped(order)) - Number(hasShipped({ status: before }));
    this.#statuses.set(position, statusCode(status) + (deleted ? DELETED : 0));
    this.#users.set(position, userId);
    this.#products.set(position, this.#productCode(productId));
    this.#times.set(position, order.createdAt);
    this.#totals.set(position, order.totalPrice);
    this.#invoices.set(position, hashOf(order.invoiceNumber));
    const notes = order.creditNotes.map(({ number }) => hashOf(number));
    if (notes.length > 0) this.#creditNotes.set(id, notes);
    this.#putUnshipped(order);
  }

  /**
   * Tracks an order's unshipped units. Orders without line items are left out, because they come from clients of the
   * older services, which may never mark an order as shipped.
   */
  #putUnshipped(order: Order): void {
    const { id, cart, status, deleted } = order;
    for (const { productId } of cart?.lines ?? []) this.#unshipped.get(productId)?.delete(id);
    if (deleted || status === CANCELLED || hasShipped(order)) return;
    for (const { line, quantity } of uncreditedLines(order)) {
      const sold = cart?.lines[line - 1];
      if (sold?.takesStock !== true) continue;
      const byOrder = this.#unshipped.get(sold.productId) ?? new Map<number, number>();
      this.#unshipped.set(sold.productId, byOrder.set(id, (byOrder.get(id) ?? 0) + quantity));
    }
  }

  /**
   * Pieces on the shelf that belong to orders.
   * @param withSold whether to count sold pieces as well as those of unpaid carts. By default, only if the shop
   * marks orders as shipped; otherwise sold pieces are assumed to have left.
   */
  unshipped(productId: string, withSold = this.#shipped > 0): number {
    const orders = [...(this.#unshipped.get(productId) ?? [])];
    return orders.reduce((sum, [id, pieces]) => (withSold || this.#held.has(id) ? sum + pieces : sum), 0);
  }

  #productCode(productId: string): number {
    const code = this.#productCodes.get(productId) ?? this.#productCodes.size + 1;
    this.#productCodes.set(productId, code);
    return code;
  }

  /** The ids on one page. Invoice numbers are compared by hash, so the caller must check each match. */
  page(filter: OrderFilter, window: Window): IdPage {
    const { userId, productIds, status, deleted = false, invoiceNumber } = filter;
    const { from = 0, to = Number.POSITIVE_INFINITY, totalMin = 0, totalMax = Number.POSITIVE_INFINITY } = filter;
    const codes = productIds && new Set(productIds.map((productId) => this.#productCodes.get(productId)));
    const invoice = invoiceNumber === undefined ? undefined : hashOf(invoiceNumber);
    const isWanted = statusTest(status, deleted);
    const [statuses, users, products] = [this.#statuses.values, this.#users.values, this.#products.values];
    const [times, totals, invoices] = [this.#times.values, this.#totals.values, this.#invoices.values];
    const found = new PageCollector(window);
    for (let position = this.#positions.count - 1; position >= 0; position--) {
      if (!isWanted(statuses[position] ?? UNKNOWN)) continue;
      const id = this.#positions.idAt(position);
      if (userId !== undefined && users[position] !== userId) continue;
      if (invoice !== undefined && invoices[position] !== invoice && !this.#creditNotes.get(id)?.includes(invoice))
        continue;
      const [time = 0, total = 0] = [times[position], totals[position]];
      if (time < from || time >= to || total < totalMin || total > totalMax) continue;
      const isOrdered = codes?.has(products[position]) !== false;
      if (!isOrdered && !this.#moreProducts.get(id)?.some((code) => codes?.has(code))) continue;
      found.add(id);
    }
    return found.page;
  }
}

/** FNV-1a. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

/** Builds a test for stored status codes: with this status (any if undefined), and deleted or not as asked. */
function statusTest(status: string | undefined, deleted: boolean): (stored: number) => boolean {
  if (status === undefined) return (stored) => stored !== UNKNOWN && stored >= DELETED === deleted;
  const wanted = statusCode(status) + (deleted ? DELETED : 0);
  return (stored) => stored === wanted;
}

function statusCode(status: string): number {
  return ALL_STATUSES.indexOf(status) + 1;
}

interface Listed {
  readonly text: string;
  readonly active: boolean;
  readonly deleted: boolean;
}

/** A search yields to the event loop after this many users. */
const USERS_PER_TURN = 50_000;

/** An in-memory index for listing users. */
export class UserList {
  readonly #positions = new IdPositions();
  /** Indexed by position. */
  readonly #users: Listed[] = [];

  /** Adds or updates a user. */
  put({ id, name, email, active, deleted }: User): void {
    // The line break keeps a search from matching across name and address.
    this.#users[this.#positions.findOrAdd(id)] = { text: searchText(`${name}\n${email}`), active, deleted };
  }

  async page(
    { search = "", active, deleted = false }: UserFilter,
    window: Window,
    pause: () => Promise<void>,
  ): Promise<IdPage> {
    const wanted = searchText(search);
    const found = new PageCollector(window);
    for (let position = this.#users.length - 1; position >= 0; position--) {
      if ((position + 1) % USERS_PER_TURN === 0) await pause();
      const user = this.#users[position];
      if (user === undefined || user.deleted !== deleted || (active !== undefined && user.active !== active)) continue;
      if (!user.text.includes(wanted)) continue;
      found.add(this.#positions.idAt(position));
    }
    return found.page;
  }
}

/** Gives ids consecutive positions from 0, so that the ids that a restore skipped cost neither memory nor time. */
class IdPositions {
  readonly #ids = new GrowingColumn((length) => new Float64Array(length));
  #count = 0;

  get count(): number {
    return this.#count;
  }

  idAt(position: number): number {
    return this.#ids.values[position] ?? 0;
  }

  /** Returns an id's position. A new id must be higher than all others. */
  findOrAdd(id: number): number {
    if (this.#count === 0 || id > this.idAt(this.#count - 1)) {
      this.#ids.set(this.#count, id);
      return this.#count++;
    }
    let [low, high] = [0, this.#count - 1];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.idAt(middle) < id) low = middle + 1;
      else high = middle;
    }
    invariant(this.idAt(low) === id, "ids must be added to a list in ascending order");
    return low;
  }
}

const FIRST_CAPACITY = 1024;

type Values = Uint8Array | Uint32Array | Float64Array;

/** A typed array that grows as needed. Unset elements read as 0. */
export class GrowingColumn<Kind extends Values> {
  readonly #create: (length: number) => Kind;
  #values: Kind;

  constructor(create: (length: number) => Kind) {
    this.#create = create;
    this.#values = create(FIRST_CAPACITY);
  }

  /** The underlying array, for scans. It is valid until the next `set`, and may be longer than the highest index. */
  get values(): Kind {
    return this.#values;
  }

  set(index: number, value: number): void {
    if (index >= this.#values.length) {
      const grown = this.#create(Math.max(index + 1, this.#values.length * 2));
      grown.set(this.#values);
      this.#values = grown;
    }
    this.#values[index] = value;
  }
}
