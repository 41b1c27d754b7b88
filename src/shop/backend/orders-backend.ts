import { createHash } from "node:crypto";
import type { CreateOrder } from "../../generated/folio/orders/v1/orders.js";
import type { Replica, TransactionResults } from "../../raft/host.js";
import { SEQUENCE_MACHINE_ID } from "../../sequence/public/host.js";
import type { CommandResult } from "../../sequence/public/requests.js";
import { type AdmitDraw, caughtUpAndLive } from "../../server/node/replica-calls.js";
import type {
  Author,
  Credit,
  NewCart,
  NewOrder,
  NumberStatus,
  OrdersPort,
  StatusChange,
} from "../api/orders/backend.js";
import { INVENTORY_MACHINE_ID } from "../domain/inventory/machine/inventory-machine.js";
import type { Outcome as StockOutcome } from "../domain/inventory/outcome.js";
import { rulesAt } from "../domain/levels.js";
import { pricedCart } from "../domain/orders/cart.js";
import { noCreditNote, uncreditedLines } from "../domain/orders/credits.js";
import type { AuditTrail } from "../domain/orders/machine/audit-trail.js";
import { ORDERS_MACHINE_ID } from "../domain/orders/machine/orders-machine.js";
import type { OrdersQueries } from "../domain/orders/machine/queries.js";
import { decimalOf, totalsOf } from "../domain/orders/money.js";
import {
  CANCELLED,
  hasShipped,
  liveNotes,
  noOrder,
  type OrderStatus,
  outdated,
  takesNumber,
} from "../domain/orders/orders.js";
import { acts, type Outcome, readable, refuses } from "../domain/orders/outcome.js";
import type { AuditEntry, AuditFilter, Page, Window } from "../domain/orders/pages.js";
import type { CreditedLine, CreditNote, Order, User } from "../domain/orders/state.js";
import { creditReference, type NumberPart, OrderParts, type OrderPartsOptions } from "./order-parts.js";
import { type OnProposed, orderPart, type Part, proposeParts } from "./parts.js";
import { placeholderKeyProblem } from "./placeholder-keys.js";

interface OrdersBackendOptions extends OrderPartsOptions {
  readonly replica: Pick<Replica, "propose" | "read" | "level">;
  readonly queries: OrdersQueries;
  readonly trail: AuditTrail;
  readonly requestDeadlineMs: number;
  readonly onProposed?: OnProposed;
  readonly admitDraw: AdmitDraw;
  /** The seller printed on invoices. */
  readonly seller?: string | undefined;
  /** The currency of the prices in stock; "" for that of the first order with lines. */
  readonly currency: string;
  /** The cluster's steady time in ms. The default is this machine's clock. */
  readonly steadyNow?: (() => number) | undefined;
}

/** After losing this many races to concurrent changes, the caller is asked to retry. */
const ATTEMPTS_MAX = 20;

interface OrderChange {
  /** Chooses the new status from the current order; undefined keeps it. */
  readonly status: (order: Order) => OrderStatus | undefined;
  /** The reason for a cancellation. */
  readonly reason: string;
  readonly userChecked: boolean;
  readonly customer?: Order["customer"];
  /** The revision that the caller saw; undefined for any. */
  readonly seen?: number | undefined;
}

/** The number and stock parts of a status change, and the order's fields that change with them. */
interface StatusChangeParts {
  readonly number?: NumberPart | undefined;
  readonly stock?: Part | undefined;
  readonly productId?: string;
  readonly cart?: Order["cart"];
  readonly cancellation?: Order["cancellation"];
  readonly invoiceVoid?: true | undefined;
}

/** A transaction's results by machine; undefined for a part that did nothing. */
interface OrderResults {
  readonly order: Outcome | undefined;
  readonly stock: StockOutcome | undefined;
  readonly number: CommandResult | undefined;
  /** Set if nothing was drawn because the document already has a number. */
  readonly taken?: TakenNumber | undefined;
}

interface TakenNumber {
  readonly documentRef: string;
  readonly fullNumber: string;
}

/** Reads and changes users and orders for the API. An order, its number and its stock change in one entry. */
export class OrdersBackend implements OrdersPort {
  readonly #options: OrdersBackendOptions;
  readonly #parts: OrderParts;

  constructor(options: OrdersBackendOptions) {
    this.#options = options;
    this.#parts = new OrderParts(options);
  }

  get invoicePrefix(): string {
    return this.#options.invoicePrefix;
  }

  async change(body: Parameters<OrdersPort["change"]>[0], author: Author): Promise<Outcome> {
    return (await this.#propose([orderPart(body, author)])) as Outcome;
  }

  async place(created: NewOrder | NewCart, author: Author): Promise<Outcome> {
    const { reference } = created;
    for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      // Catch up first. A node that lags may not know the product yet, and would sell it without reducing its stock.
      await this.#caughtUp();
      const value = await this.#creation(created);
      if ("refusal" in value) return value;
      const order = orderPart({ $case: "createOrder", value }, author);
      const draw = value.holdMs === undefined ? this.#parts.draw(reference, author) : undefined;
      const stock = this.#parts.taken(stockedItems(value), author);
      const joint = await this.#withNumber(draw, order, stock);
      if (joint.order !== undefined) return joint.order;
      if (isOutdated(joint)) continue;
      const isKnown = this.#options.queries.orderWithReference(reference) !== undefined;
      if (joint.taken !== undefined && !isKnown) return this.#numberTaken(joint.taken, "use another idempotency key");
      const refusal = refusalOf(joint);
      if (refusal !== undefined) return refusal;
      // The reference had a number, which has been voided since.
      if (!isKnown) continue;
      // The reference already has a number and an order, so this may be a retry. Propose only the order's part, which
      // returns the existing order if the request is the same, and rejects it otherwise.
      return (await this.#propose([order])) as Outcome;
    }
    return refuses(
      "changed_meanwhile",
      "the ordered products kept changing while the order was being placed: try again",
    ).outcome;
  }

  /** Builds the command for an order, or returns why it is rejected. */
  async #creation(created: NewOrder | NewCart): Promise<CreateOrder | Outcome> {
    const isNew = this.#options.queries.orderWithReference(created.reference) === undefined;
    const badKey = isNew ? this.#placeholderRefusal(created.reference) : undefined;
    return badKey ?? ("cart" in created ? await this.#withCart(created) : await this.#withProduct(created));
  }

  #placeholderRefusal(key: string): Outcome | undefined {
    const problem = placeholderKeyProblem(key, this.#options.invoicePrefix);
    return problem === undefined ? undefined : refuses("invalid", problem).outcome;
  }

  /** Builds the command for an order of one product, or returns why it is rejected. */
  async #withProduct(created: NewOrder): Promise<CreateOrder | Outcome> {
    const { productId: asked, reference } = created;
    const { seller, queries } = this.#options;
    const value = { ...created, askedProductId: "", takesStock: false, seller };
    // A retry gets the existing order, whatever has happened to the product since.
    if (queries.orderWithReference(reference) !== undefined) return value;
    const found = await this.#parts.findProduct(asked);
    if ("refusal" in found) return found;
    const { productId, product } = found;
    const askedProductId = productId === asked ? "" : asked;
    return { ...value, productId, askedProductId, takesStock: product !== undefined };
  }

  /** Builds the command for an order with line items, priced from stock, or returns why it is rejected. */
  async #withCart({ cart: asked, ...created }: NewCart): Promise<CreateOrder | Outcome> {
    const { seller, queries } = this.#options;
    const request = createHash("sha256")
      .update(JSON.stringify([asked, created.holdMs]))
      .digest("base64url");
    const empty = { lines: [], currency: "", taxesIncluded: false, billingAddress: "", request };
    const nothing = { productId: "", askedProductId: "", quantity: 0, totalPrice: 0, takesStock: false };
    // This may be a retry. Apply only compares the request's hash with the existing order's, so no prices are needed.
    if (queries.orderWithReference(created.reference) !== undefined) {
      return { ...created, ...nothing, cart: empty };
    }
    const currency = await this.#checkCurrency(asked);
    if ("refusal" in currency) return currency;
    const wares = await this.#parts.findProducts(asked.lines);
    if ("refusal" in wares) return wares;
    const cart = pricedCart(asked, wares, request);
    if ("refusal" in cart) return cart;
    const { productId = "", quantity = 0 } = cart.lines[0] ?? {};
    const totalPrice = decimalOf(totalsOf(cart).total, cart.currency);
    const takesStock = cart.lines.some((line) => line.takesStock);
    return { ...created, ...nothing, ...currency, productId, quantity, totalPrice, takesStock, cart, seller };
  }

  /**
   * Rejects a cart that would take a price from stock in another currency than the stock's. If that isn't known yet,
   * apply decides, because another first order may be on its way.
   */
  async #checkCurrency({ lines, currency }: NewCart["cart"]): Promise<Outcome | Pick<CreateOrder, "choosesCurrency">> {
    const unpriced = lines.findIndex(({ unitPrice }) => unitPrice === undefined);
    if (unpriced === -1) return {};
    const { queries, replica, currency: configured } = this.#options;
    const ofStock = configured || (await queries.firstCurrency());
    if (ofStock === undefined) return rulesAt(replica.level).choosesCurrencyOnce ? { choosesCurrency: true } : {};
    if (ofStock === currency) return {};
    const source = configured ? "" : ", like the shop's first order with lines. If they aren't, set ORDERS_CURRENCY";
    const expected = `an amount in ${currency}, because inventory prices are in ${ofStock}${source}`;
    return refuses("invalid", `lines[${unpriced}].unit_price: expected ${expected}`).outcome;
  }

  setStatus(id: number, { status, reason = "", revision: seen }: StatusChange, author: Author): Promise<Outcome> {
    return this.#change(id, { status: () => status, reason, userChecked: false, seen }, author);
  }

  userChecked({ id, userId }: Order, user: Order["customer"], author: Author): Promise<Outcome> {
    const reason = `there is no user ${userId}`;
    // Cancel the order of an invalid user, unless it has shipped: cancelling would restock goods that are gone.
    const status = (order: Order) => (user !== undefined || hasShipped(order) ? undefined : CANCELLED);
    return this.#change(id, { status, reason, userChecked: true, customer: user }, author);
  }

  ordersToCheck(): Promise<readonly Order[]> {
    return this.#options.queries.ordersToCheck();
  }

  /** Optimistic concurrency: reads the order and calls `attempt`, and starts over if the order changed in between. */
  async #untilApplied(id: number, attempt: (seen: Order) => Promise<OrderResults | Outcome>): Promise<Outcome> {
    for (let attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
      const seen = await this.order(id);
      if (seen === undefined) return readable(noOrder(id).outcome);
      const joint = await attempt(seen);
      if ("refusal" in joint) return joint;
      if (joint.order !== undefined && joint.order.refusal !== "changed_meanwhile") return joint.order;
      const refusal = joint.taken === undefined ? refusalOf(joint) : this.#numberTaken(joint.taken, otherWayOut(seen));
      // The number or stock part was rejected. That is final only if the order hasn't changed since it was read.
      const isUnchanged = this.#options.queries.order(id)?.revision === seen.revision;
      if (refusal !== undefined && isUnchanged && !isOutdated(joint)) return refusal;
    }
    return refuses("changed_meanwhile", `order ${id} keeps changing: try again`).outcome;
  }

  /** Changes an order's status, together with the number and the stock that this affects. */
  #change(id: number, wanted: OrderChange, author: Author): Promise<Outcome> {
    const { reason, userChecked, customer } = wanted;
    return this.#untilApplied(id, async (seen) => {
      const { revision } = seen;
      if (wanted.seen !== undefined && wanted.seen !== revision) return readable(outdated({ id, revision }).outcome);
      const status = wanted.status(seen) ?? seen.status;
      if (wanted.seen === undefined && isLateRepeat(seen, status)) return acts({ order: seen }).outcome;
      const parts = await this.#partsWith(seen, status, { author, reason });
      if ("refusal" in parts) return parts;
      const { productId = seen.productId, cart, cancellation, invoiceVoid } = parts;
      const value = {
        id,
        status,
        revision,
        movesStock: parts.stock !== undefined,
        userChecked,
        customer,
        cart,
        cancellation,
        invoiceVoid,
        productId: productId === seen.productId ? "" : productId,
        seller: this.#options.seller,
      };
      const order = orderPart({ $case: "changeOrder", value }, author);
      const joint = await this.#withNumber(parts.number, order, parts.stock);
      return status === CANCELLED ? this.#withRepairHint(seen, joint) : joint;
    });
  }

  /** Builds the number and stock parts for an order that is cancelled, reopened, or confirmed after a hold. */
  async #partsWith(
    order: Order,
    status: string,
    { author, reason }: { readonly author: Author; readonly reason: string },
  ): Promise<StatusChangeParts | Outcome> {
    const parts = this.#parts;
    if (!takesNumber(order, status)) {
      if (status !== CANCELLED || order.status === CANCELLED) return {};
      const { number, numberGone } = await parts.voided(order, reason, author);
      const cancellation = reason === "" && !numberGone ? undefined : { reason, numberGone };
      // Only these orders need `invoiceVoid` to be cancelled, so the others save the lookup.
      const isFinal = order.cart !== undefined && (order.status === "delivered" || liveNotes(order).length > 0);
      const invoiceVoid = (isFinal && (await parts.numberStatus(order)).isVoid) || undefined;
      const stock = parts.returned(stockedPieces(order, uncreditedLines(order)), author, reason);
      return { number, stock, cancellation, invoiceVoid };
    }
    // A held order already has its pieces.
    if (order.status !== CANCELLED) return { number: parts.draw(order.reference, author, `order ${order.id}`) };
    const wares = await parts.findProducts(order.cart?.lines ?? [order]);
    if ("refusal" in wares) return wares;
    const number = parts.draw(`${order.reference} revision ${order.revision}`, author, `order ${order.id}`);
    const lines = order.cart?.lines.map((line, place) => {
      const { productId = line.productId, product } = wares[place] ?? {};
      return { ...line, productId, takesStock: product !== undefined };
    });
    const cart = order.cart && lines && { ...order.cart, lines };
    const { productId = order.productId, product } = wares[0] ?? {};
    const retaken = { ...order, productId, takesStock: product !== undefined, cart };
    return { number, stock: parts.taken(stockedItems(retaken), author), productId, cart };
  }

  credit(id: number, { lines, reason, reference, restocks }: Credit, author: Author): Promise<Outcome> {
    return this.#untilApplied(id, async (seen) => {
      const { revision, creditNotes } = seen;
      const known = creditNotes.find((note) => note.reference === reference);
      const isNew = known === undefined;
      const badKey = isNew ? this.#placeholderRefusal(reference) : undefined;
      if (badKey !== undefined) return badKey;
      const isInvoiced = seen.status !== CANCELLED && seen.invoiceNumber !== "";
      // An order without lines can't be cancelled once it is credited. Apply then says that nothing is left to credit.
      const isCancellable = seen.cart !== undefined || liveNotes(seen).length === 0;
      // A void that overtakes this check has the same result as one just after the credit note, which is allowed.
      if (isNew && isInvoiced && isCancellable && (await this.numberStatus(seen)).isVoid) return voidInvoice(seen);
      const credited = lines ?? known?.lines ?? uncreditedLines(seen);
      const returned = isNew && restocks ? stockedPieces(seen, credited) : [];
      const notRestocked = this.#parts.notReturned(returned);
      const value = { id, revision, reason, reference, lines: [...credited], restocks, notRestocked };
      const order = orderPart({ $case: "creditOrder", value }, author);
      const documentRef = creditReference(seen, creditNotes.length);
      const purpose = `order ${id}, credit note for ${seen.invoiceNumber}`;
      const number = isNew ? this.#parts.draw(documentRef, author, purpose) : undefined;
      const joint = await this.#withNumber(number, order, this.#parts.returned(returned, author, reason));
      return isNew && isInvoiced ? this.#withRepairHint(seen, joint) : joint;
    });
  }

  voidCreditNote(id: number, position: number, reason: string, author: Author): Promise<Outcome> {
    return this.#untilApplied(id, async (seen) => {
      const note = seen.creditNotes[position - 1];
      if (note === undefined) return readable(noCreditNote(id, position).outcome);
      if (note.voided !== undefined) return acts({ order: seen }).outcome;
      const { number } = await this.#parts.voided(seen, reason, author, note);
      const value = { id, revision: seen.revision, note: position, reason };
      const order = orderPart({ $case: "voidCreditNote", value }, author);
      // A cancelled order has sold nothing, so its pieces stay in stock.
      const returned = note.restocks && seen.status !== CANCELLED ? stockedPieces(seen, note.lines) : [];
      const restocked = returned.filter(({ productId }) => !note.notRestocked.includes(productId));
      const stock = this.#parts.takenBack(restocked, author, `credit note ${note.number} was voided: ${reason}`);
      return withVoidAdvice(note, await this.#withNumber(number, order, stock));
    });
  }

  /** Adds the way out to a rejection that may be due to a credit note of which only the number was voided. */
  async #withRepairHint(seen: Order, joint: OrderResults): Promise<OrderResults> {
    if (joint.order?.refusal !== "conflict") return joint;
    for (const note of liveNotes(seen)) {
      if (!(await this.numberStatus(seen, note)).isVoid) continue;
      const call = `POST /api/v1/orders/${seen.id}/credit-notes/${seen.creditNotes.indexOf(note) + 1}/void`;
      const hint = `The number ${note.number} is void, but its credit note counts until you void that too: ${call}`;
      return { ...joint, order: { ...joint.order, detail: `${joint.order.detail}. ${hint}` } };
    }
    return joint;
  }

  numberStatus(order: Order, note?: CreditNote): Promise<NumberStatus> {
    return this.#parts.numberStatus(order, note);
  }

  async releaseHeld(author: Author): Promise<void> {
    const cancellation = { reason: "its hold expired", numberGone: false };
    const { queries, steadyNow = Date.now } = this.#options;
    for (const held of await queries.expiredHolds(steadyNow())) {
      const { id, revision } = held;
      const change = { id, status: CANCELLED, revision, movesStock: true, userChecked: false, productId: "" };
      const order = orderPart({ $case: "changeOrder", value: { ...change, endsHold: true, cancellation } }, author);
      // A rejection is ignored: either another node released the hold first, or the next round tries again.
      await this.#jointly([order, this.#parts.returned(stockedItems(held), author, cancellation.reason)]);
    }
  }

  /** Proposes an order's transaction, and looks up the earlier number if one blocked its draw. */
  async #withNumber(number: NumberPart | undefined, order: Part, stock: Part | undefined): Promise<OrderResults> {
    const joint = await this.#jointly([number, order, stock]);
    if (number?.isOptional === true && isClosed(joint.number)) return this.#jointly([order, stock]);
    const documentRef = number?.documentRef;
    if (documentRef === undefined || !hasEarlierNumber(joint)) return joint;
    const fullNumber = await this.#parts.numberOf(documentRef);
    return fullNumber === undefined ? joint : { ...joint, taken: { documentRef, fullNumber } };
  }

  /** Apply can only give an order a number that it draws in the same transaction, so an earlier one blocks the order. */
  #numberTaken({ documentRef, fullNumber }: TakenNumber, otherwise: string): Outcome {
    return refuses(
      "conflict",
      `${documentRef} already has a number from ${this.#options.invoicePrefix}, ${fullNumber}, but the shop has no matching document. ` +
        `If a restore lost that document, void ${fullNumber} and repeat this call to issue a replacement, or keep the original outside the shop and don't repeat the call. ` +
        `If the number belongs to a different document, don't void it: ${otherwise}`,
    ).outcome;
  }

  /** Proposes the parts as one atomic transaction, and returns each machine's result. */
  async #jointly(parts: readonly (Part | undefined)[]): Promise<OrderResults> {
    const given = parts.filter((part) => part !== undefined);
    const result = await this.#propose(given);
    if (given.length === 1) return { order: result as Outcome, stock: undefined, number: undefined };
    const results = result as TransactionResults;
    const stock = results.get(INVENTORY_MACHINE_ID) as readonly StockOutcome[] | undefined;
    return {
      order: results.get(ORDERS_MACHINE_ID) as Outcome | undefined,
      stock: stock?.[0],
      number: results.get(SEQUENCE_MACHINE_ID) as CommandResult | undefined,
    };
  }

  #propose(parts: readonly Part[]): Promise<unknown> {
    return proposeParts(this.#options, parts, this.#options.requestDeadlineMs);
  }

  async user(id: number): Promise<User | undefined> {
    await this.#caughtUp();
    return this.#options.queries.user(id);
  }

  knownUser(id: number): User | undefined {
    return this.#options.queries.user(id);
  }

  async order(id: number): Promise<Order | undefined> {
    await this.#caughtUp();
    return this.#options.queries.order(id);
  }

  async placedOrder(id: number): Promise<Order | undefined> {
    await this.#caughtUp();
    return this.#options.queries.placedOrder(id);
  }

  async users(filter: Parameters<OrdersPort["users"]>[0], window: Window): Promise<Page<User>> {
    await this.#caughtUp();
    return this.#options.queries.users(filter, window);
  }

  async orders({ productId, ...filter }: Parameters<OrdersPort["orders"]>[0], window: Window): Promise<Page<Order>> {
    await this.#caughtUp();
    return this.#options.queries.orders({ ...filter, productIds: await this.#spellingsOf(productId) }, window);
  }

  /** The ids to search orders for: as the caller wrote it, and as stock spells it. */
  async #spellingsOf(productId: string | undefined): Promise<readonly string[] | undefined> {
    if (productId === undefined) return undefined;
    const meant = await this.#options.products.match(productId);
    return "productId" in meant ? [productId, meant.productId] : [productId];
  }

  async auditEntries(filter: AuditFilter, window: Window): Promise<Page<AuditEntry>> {
    await this.#caughtUp();
    return this.#options.trail.page(filter, window);
  }

  async auditEntry(id: number): Promise<AuditEntry | undefined> {
    await this.#caughtUp();
    return this.#options.trail.entry(id);
  }

  /** Resolves when this node has applied everything that was committed before the call. */
  #caughtUp(): Promise<void> {
    const { replica, requestDeadlineMs } = this.#options;
    return caughtUpAndLive(replica, requestDeadlineMs);
  }
}

/**
 * Whether the request would move a shipped order back to confirmed or pending. That is most likely a payment provider
 * resending an old notification, so it is ignored. Orders without line items may change to any status.
 */
function isLateRepeat({ cart, status }: Order, next: string): boolean {
  return cart !== undefined && status === "shipped" && (next === "confirmed" || next === "pending");
}

/** An order's items whose stock is tracked. */
function stockedItems(order: Pick<Order, "productId" | "quantity" | "takesStock" | "cart">) {
  return (order.cart?.lines ?? [order]).filter(({ takesStock }) => takesStock);
}

/** The products and quantities of these lines, if their stock is tracked. */
function stockedPieces(order: Order, lines: readonly CreditedLine[]) {
  return lines.flatMap(({ line, quantity }) => {
    const sold = (order.cart?.lines ?? [order])[line - 1];
    return sold?.takesStock === true ? { productId: sold.productId, quantity } : [];
  });
}

/** Rejects a credit note for a void invoice, which would reverse the sale a second time. */
function voidInvoice(order: Order): Outcome {
  const detail = `invoice ${order.invoiceNumber} is void, so it can't be credited: cancel order ${order.id} instead`;
  return refuses("conflict", detail).outcome;
}

/** Says what to do if the stock or a closed period keeps a credit note from being voided. */
function withVoidAdvice(note: CreditNote, joint: OrderResults): OrderResults {
  const { number, stock } = joint;
  const problem = `credit note ${note.number} can't be voided, because`;
  if (isClosed(number)) {
    const detail = `${problem} its period is permanently closed. To charge for its pieces again, place a new order`;
    return { ...joint, number: { ...number, detail } };
  }
  if (stock?.refusal !== "insufficient_inventory") return joint;
  const detail =
    `${problem} the pieces that it restocked are no longer available (${stock.detail}). ` +
    "Cancel the order that took them, or add the missing pieces with a stock change, and then try again";
  return { ...joint, stock: { ...stock, detail } };
}

/** Whether a void was rejected for a closed period. Nothing else about a current number conflicts with voiding it. */
function isClosed(number: CommandResult | undefined): number is Extract<CommandResult, { kind: "refused" }> {
  return number?.kind === "refused" && number.code === "CONFLICT" && number.field === "counter";
}

/** Whether a product was deleted after this node looked it up. The next attempt looks it up again. */
function isOutdated({ stock }: OrderResults): boolean {
  return stock?.refusal === "product_not_found";
}

/** Whether the draw found numbers under its document reference, from the same kind of request or another. */
function hasEarlierNumber({ order, number }: OrderResults): boolean {
  if (order !== undefined) return false;
  return number?.kind === "refused" ? number.code === "IDEMPOTENCY_MISMATCH" : number?.kind === "drawn";
}

/** What to do with an order whose next document reference is taken by a number that must stay valid. */
function otherWayOut({ id, status, hold }: Order): string {
  if (hold !== undefined) return `cancel order ${id} and then confirm it, which draws a new number`;
  return status === CANCELLED ? "place a new order" : "issue this credit note outside the shop";
}

/** Converts the refusal of the stock or number part to that of the order. */
function refusalOf({ stock, number }: OrderResults): Outcome | undefined {
  if (stock !== undefined && stock.refusal !== "" && stock.refusal !== "document_refused") {
    return refuses("conflict", stock.detail).outcome;
  }
  if (number?.kind !== "refused") return undefined;
  const isDenied = number.code === "FORBIDDEN" || number.code === "UNAUTHENTICATED";
  return refuses(isDenied ? "forbidden" : "conflict", number.detail).outcome;
}
