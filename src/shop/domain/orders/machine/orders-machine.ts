import {
  Command,
  Order,
  Outcome,
  StoredCounts,
  StoredCurrency,
  StoredPlace,
  User,
} from "../../../../generated/folio/orders/v1/orders.js";
import { invariant } from "../../../../lib/assert.js";
import type { Catalog } from "../../../../lib/messages.js";
import type { SenderCheck } from "../../../../lib/sender.js";
import {
  type Applied,
  type CommandContext,
  type Machine,
  type PrepareResult,
  type StateStore,
  Table,
} from "../../../../raft/machine.js";
import { rulesAt } from "../../levels.js";
import { applyCommand, decideCommand, type OrdersCommand } from "../command.js";
import { MESSAGES } from "../messages.js";
import { type Decision, readable, refuses } from "../outcome.js";
import type { HighestIds, OrdersState } from "../state.js";
import { COUNTS_KEY, CURRENCY_KEY, emailKey, holdKey, orderKey, referenceKey, userKey } from "./keys.js";

/** Tags commands for users and orders in the log. It must never change. */
export const ORDERS_MACHINE_ID = 3;

/** The state machine for users and orders. keys.ts lists its rows. */
export class OrdersMachine implements Machine {
  readonly id = ORDERS_MACHINE_ID;
  readonly name = "orders";
  /** The rows that may differ between nodes. This machine has none. */
  readonly localRanges = [];
  /** The newest applied state, for queries. */
  readonly tables: OrdersTables;

  readonly #senderRefusal: SenderCheck;
  readonly #catalog: Catalog;

  /**
   * @param senderRefusal checks a command's sender; by default everyone is allowed
   * @param otherMessages the wording of `senderRefusal`'s rejections
   */
  constructor(state: StateStore, senderRefusal: SenderCheck = () => undefined, otherMessages: Catalog = {}) {
    this.#catalog = { ...otherMessages, ...MESSAGES };
    this.#senderRefusal = senderRefusal;
    this.tables = new OrdersTables(state);
  }

  apply(payload: Uint8Array, context: CommandContext): Applied {
    const command = decodeCommand(payload);
    const rules = rulesAt(context.level);
    const outcome =
      this.#checkSender(command, context)?.outcome ?? applyCommand(this.tables, command, { ...context, rules });
    // The caller gets the outcome in words, and the journal only stores the key of that text in the catalog.
    return { result: readable(outcome, this.#catalog), record: Outcome.encode(outcome).finish() };
  }

  /** Says what this part of a transaction would do, without doing it. All parts are prepared before any is applied. */
  prepare(payload: Uint8Array, context: CommandContext): PrepareResult {
    const command = decodeCommand(payload);
    const rules = rulesAt(context.level);
    const { verdict, outcome } =
      this.#checkSender(command, context) ?? decideCommand(this.tables, command, { ...context, rules });
    const { order, detail } = outcome;
    // Pass the order's name to the stock part of the transaction, which records it in the stock history.
    const namesOrder = verdict === "acts" && order !== undefined;
    return { verdict, output: namesOrder ? `order ${order.id}` : detail };
  }

  #checkSender({ author }: OrdersCommand, { steadyTime }: CommandContext): Decision | undefined {
    const problem = author && this.#senderRefusal(author, steadyTime);
    return problem === undefined ? undefined : refuses("unauthorized", problem);
  }

  describe(payload: Uint8Array): string | undefined {
    const { body } = Command.decode(payload);
    return body && `orders ${body.$case}`;
  }

  writeBack(): void {
    this.tables.writeBack();
  }

  reload(): void {
    this.tables.reload();
  }

  outcomeOf(_payload: Uint8Array, record: Uint8Array): Outcome {
    return readable(Outcome.decode(record), this.#catalog);
  }
}

export function encodeCommand(command: OrdersCommand): Uint8Array {
  return Command.encode(command).finish();
}

export function decodeCommand(payload: Uint8Array): OrdersCommand {
  const { author, body } = Command.decode(payload);
  invariant(body !== undefined, "unknown command type");
  return { author, body };
}

const ROW_CACHE_SIZE = 20_000;

/** Notified of every changed user and order during apply. No result depends on it. */
export interface OrdersObserver {
  user(user: User): void;
  order(order: Order): void;
  /** The store's content was replaced. */
  reloaded(): void;
}

/** The domain's state over a state store. Rows stay decoded in memory and are written in `writeBack`. */
class OrdersTables implements OrdersState {
  readonly #state: Pick<StateStore, "get" | "put" | "delete">;
  readonly #users: Table<User>;
  readonly #orders: Table<Order>;
  #counts: StoredCounts;
  /**
   * The counts row is only written after a change. Older Folio versions without this machine never write it, so writing
   * it unconditionally would make the nodes' rows differ during a rolling upgrade.
   */
  #countsAreDirty = false;
  observer: OrdersObserver | undefined;

  constructor(state: Pick<StateStore, "get" | "put" | "delete">) {
    this.#state = state;
    this.#users = new Table({
      capacity: ROW_CACHE_SIZE,
      load: (key) => decoded(state.get(key), User),
      store: (key, user) => state.put(key, User.encode(user).finish()),
    });
    this.#orders = new Table({
      capacity: ROW_CACHE_SIZE,
      load: (key) => decoded(state.get(key), Order),
      store: (key, order) => state.put(key, Order.encode(order).finish()),
    });
    this.#counts = this.#readCounts();
  }

  #readCounts(): StoredCounts {
    return decoded(this.#state.get(COUNTS_KEY), StoredCounts) ?? { users: 0, orders: 0 };
  }

  get highestIds(): HighestIds {
    return { ...this.#counts };
  }

  skipIds({ users, orders }: HighestIds): void {
    this.#counts = { users: Math.max(users, this.#counts.users), orders: Math.max(orders, this.#counts.orders) };
    this.#countsAreDirty = true;
  }

  user(id: number): User | undefined {
    return this.#users.get(userKey(id));
  }

  userWithEmail(email: string): number | undefined {
    return decoded(this.#state.get(emailKey(email)), StoredPlace)?.id;
  }

  nextUserId(): number {
    return this.#counts.users + 1;
  }

  putUser(user: User): void {
    if (user.id > this.#counts.users) {
      this.#counts.users = user.id;
      this.#countsAreDirty = true;
      this.#state.put(emailKey(user.email), StoredPlace.encode({ id: user.id }).finish());
    }
    this.#users.put(userKey(user.id), user);
    this.observer?.user(user);
  }

  order(id: number): Order | undefined {
    return this.#orders.get(orderKey(id));
  }

  orderWithReference(reference: string): number | undefined {
    return decoded(this.#state.get(referenceKey(reference)), StoredPlace)?.id;
  }

  nextOrderId(): number {
    return this.#counts.orders + 1;
  }

  putOrder(order: Order): void {
    if (order.id > this.#counts.orders) {
      this.#counts.orders = order.id;
      this.#countsAreDirty = true;
      this.#state.put(referenceKey(order.reference), StoredPlace.encode({ id: order.id }).finish());
    }
    this.#indexHold(order);
    this.#orders.put(orderKey(order.id), order);
    this.observer?.order(order);
  }

  currency(): string | undefined {
    return decoded(this.#state.get(CURRENCY_KEY), StoredCurrency)?.currency;
  }

  putCurrency(currency: string): void {
    this.#state.put(CURRENCY_KEY, StoredCurrency.encode({ currency }).finish());
  }

  /** Keeps the index of held orders by expiry time up to date. A held order reserves stock until it is confirmed. */
  #indexHold({ id, hold }: Order): void {
    const before = this.order(id)?.hold;
    if (before?.freeAt === hold?.freeAt) return;
    if (before !== undefined) this.#state.delete(holdKey(before.freeAt, id));
    if (hold !== undefined) this.#state.put(holdKey(hold.freeAt, id), StoredPlace.encode({ id }).finish());
  }

  writeBack(): void {
    this.#users.writeBack();
    this.#orders.writeBack();
    if (!this.#countsAreDirty) return;
    this.#countsAreDirty = false;
    this.#state.put(COUNTS_KEY, StoredCounts.encode(this.#counts).finish());
  }

  /** Drops all caches, after the store's content was replaced. */
  reload(): void {
    this.#users.clear();
    this.#orders.clear();
    this.#counts = this.#readCounts();
    this.#countsAreDirty = false;
    this.observer?.reloaded();
  }
}

function decoded<Row>(bytes: Uint8Array | undefined, message: { decode(bytes: Uint8Array): Row }): Row | undefined {
  return bytes && message.decode(bytes);
}
