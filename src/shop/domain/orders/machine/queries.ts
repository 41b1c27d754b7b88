import { Order, StoredPlace, User } from "../../../../generated/folio/orders/v1/orders.js";
import { eachRow, type RowRange, type StateStore, scanRows } from "../../../../raft/machine.js";
import { liveOrder } from "../orders.js";
import type { OrderFilter, Page, UserFilter, Window } from "../pages.js";
import { liveUser } from "../users.js";
import { ALL_ORDERS, ALL_USERS, expiredHoldRange, orderKey, userKey } from "./keys.js";
import { OrderList, UserList } from "./lists.js";
import type { OrdersMachine, OrdersObserver } from "./orders-machine.js";

/** The users or orders that are decoded without a pause: a few milliseconds, even before the code is optimized. */
const ROWS_PER_SCAN = 250;
const EXPIRED_HOLDS_MAX = 5000;
/** A search by invoice number ignores paging: it matches one order, or a few if a forced reset repeated the number. */
const INVOICE_WINDOW: Window = { offset: 0, limit: 100 };

interface Lists {
  readonly users: UserList;
  readonly orders: OrderList;
}

/** Reads users and orders from the newest applied state. */
export class OrdersQueries {
  readonly #state: StateStore;
  readonly #machine: OrdersMachine;
  readonly #pause: () => Promise<void>;
  /** The in-memory indexes. They are built by the first query that needs them, and kept up to date from then on. */
  #lists: Promise<Lists> | undefined;
  /** The search for the first order with lines. Its result is kept once there is one, since orders are never removed. */
  #firstCurrency: Promise<string | undefined> | undefined;

  /** @param pause yields to the event loop */
  constructor(state: StateStore, machine: OrdersMachine, pause: () => Promise<void>) {
    this.#state = state;
    this.#machine = machine;
    this.#pause = pause;
  }

  user(id: number): User | undefined {
    return liveUser(this.#machine.tables, id);
  }

  order(id: number): Order | undefined {
    return liveOrder(this.#machine.tables, id);
  }

  /** Returns an order even if it was deleted. */
  placedOrder(id: number): Order | undefined {
    return this.#machine.tables.order(id);
  }

  orderWithReference(reference: string): Order | undefined {
    const { tables } = this.#machine;
    return tables.order(tables.orderWithReference(reference) ?? 0);
  }

  /** @throws StorageFailure */
  async users(filter: UserFilter, window: Window): Promise<Page<User>> {
    const { users } = await this.#readLists();
    const { ids, ...counts } = await users.page(filter, window, this.#pause);
    return { items: ids.flatMap((id) => this.#machine.tables.user(id) ?? []), ...counts };
  }

  /** @throws StorageFailure */
  async orders(filter: OrderFilter, window: Window): Promise<Page<Order>> {
    const { orders } = await this.#readLists();
    const { invoiceNumber } = filter;
    const { ids, ...counts } = orders.page(filter, invoiceNumber === undefined ? window : INVOICE_WINDOW);
    const items = ids.flatMap((id) => this.#machine.tables.order(id) ?? []);
    if (invoiceNumber === undefined) return { items, ...counts };
    const exact = items.filter(
      (order) =>
        order.invoiceNumber === invoiceNumber || order.creditNotes.some(({ number }) => number === invoiceNumber),
    );
    return { items: exact, newer: 0, total: exact.length };
  }

  /** The currency of the first order with lines, even a deleted one; undefined if there is none. @throws StorageFailure */
  async firstCurrency(): Promise<string | undefined> {
    this.#firstCurrency ??= this.#findFirstCurrency();
    let currency: string | undefined;
    try {
      currency = await this.#firstCurrency;
      return currency;
    } finally {
      if (currency === undefined) this.#firstCurrency = undefined;
    }
  }

  /** Doesn't use the lists, because an order would then wait for all earlier ones to be read after each restart. */
  async #findFirstCurrency(): Promise<string | undefined> {
    this.#machine.tables.writeBack();
    for await (const { value } of this.#rows(ALL_ORDERS)) {
      const { cart } = Order.decode(value);
      if (cart !== undefined) return cart.currency;
    }
    return undefined;
  }

  /** How many pieces are held for carts, or sold and not shipped. @throws StorageFailure */
  async unshipped(productId: string, withSold?: boolean): Promise<number> {
    return (await this.#readLists()).orders.unshipped(productId, withSold);
  }

  /** Orders whose user has not been checked with the user service yet. @throws StorageFailure */
  async ordersToCheck(): Promise<readonly Order[]> {
    const { orders } = await this.#readLists();
    return orders.unchecked.flatMap((id) => this.order(id) ?? []);
  }

  /** Orders whose hold has expired, oldest first. @param now the steady time */
  async expiredHolds(now: number): Promise<readonly Order[]> {
    const rows = await scanRows(this.#state, { ...expiredHoldRange(now), limit: EXPIRED_HOLDS_MAX });
    return rows.flatMap(({ value }) => this.order(StoredPlace.decode(value).id) ?? []);
  }

  #readLists(): Promise<Lists> {
    if (this.#lists !== undefined) return this.#lists;
    const reading = this.#read();
    this.#lists = reading;
    // Don't cache a failure, so that the next query tries again.
    reading.catch(() => {
      if (this.#lists === reading) this.#lists = undefined;
    });
    return reading;
  }

  async #read(): Promise<Lists> {
    const { tables } = this.#machine;
    const lists = { users: new UserList(), orders: new OrderList() };
    // The lists take new ids in ascending order, so changes that are applied during the scan wait until it has ended.
    const changed = { users: new Map<number, User>(), orders: new Map<number, Order>() };
    const reloaded = () => {
      tables.observer = undefined;
      this.#lists = undefined;
    };
    const collecting: OrdersObserver = {
      user: (user) => changed.users.set(user.id, user),
      order: (order) => changed.orders.set(order.id, order),
      reloaded,
    };
    tables.observer = collecting;
    try {
      await this.#scanInto(lists);
    } catch (error) {
      if (tables.observer === collecting) tables.observer = undefined;
      throw error;
    }
    // The store's content was replaced during the scan.
    if (tables.observer !== collecting) return this.#readLists();
    for (const user of changed.users.values()) lists.users.put(user);
    for (const order of changed.orders.values()) lists.orders.put(order);
    tables.observer = { user: (user) => lists.users.put(user), order: (order) => lists.orders.put(order), reloaded };
    return lists;
  }

  /** Adds the users and orders that exist when it is called. */
  async #scanInto(lists: Lists): Promise<void> {
    const { tables } = this.#machine;
    // Scans read the store, not the cache, so write cached changes to the store first.
    tables.writeBack();
    const users = { ...ALL_USERS, lt: userKey(tables.nextUserId()) };
    const orders = { ...ALL_ORDERS, lt: orderKey(tables.nextOrderId()) };
    for await (const { value } of this.#rows(users)) lists.users.put(User.decode(value));
    for await (const { value } of this.#rows(orders)) lists.orders.put(Order.decode(value));
  }

  #rows(range: RowRange) {
    return eachRow(this.#state, { ...range, limit: ROWS_PER_SCAN }, this.#pause);
  }
}
