import { ok } from "node:assert/strict";

/**
 * A naive model of the shop's stock and money, written from docs/shop. It shares no code with src, and has nothing to
 * do with a sequence's ledger. Amounts are in cents.
 */

export interface LedgerLine {
  readonly product: string;
  readonly quantity: number;
  readonly unitPrice: number;
  readonly discount: number;
  readonly taxPercent: number;
  credited: number;
}

export interface LedgerNote {
  readonly total: number;
  /** What it credits and has restocked of each line. Empty once the note is voided. */
  pieces: readonly { readonly line: LedgerLine; readonly count: number; readonly restocked: number }[];
  /** Its number is void or released, whether or not the note itself was voided. */
  isVoid: boolean;
}

export interface LedgerOrder {
  readonly lines: readonly LedgerLine[];
  /** undefined: an order of the older services, without lines. */
  readonly cart: { readonly taxesIncluded: boolean } | undefined;
  status: string;
  isHeld: boolean;
  isDeleted: boolean;
  /** Its invoice's number was voided or released in the number service. */
  isVoid?: boolean;
  /** Its credit notes, oldest first, by their idempotency keys. */
  readonly notes: Map<number, LedgerNote>;
}

export class ShopLedger {
  /** Units by product and place. A place is a store's id, or "" for the central stock. */
  readonly pieces = new Map<string, Map<string, number>>();
  readonly prices = new Map<string, number>();
  readonly orders = new Map<number, LedgerOrder>();
  /** The gap policy of the invoices' sequence is `reuse`. */
  reuses = false;

  at(product: string, place = ""): number {
    return this.pieces.get(product)?.get(place) ?? 0;
  }

  /** Adds or removes units. Those that are returned for a deleted product are dropped. */
  add(product: string, count: number, place = ""): void {
    const left = this.at(product, place) + count;
    ok(left >= 0, `${product} at "${place}" fell to ${left}`);
    this.pieces.get(product)?.set(place, left);
  }

  move(product: string, count: number, from: string, to: string): void {
    this.add(product, -count, from);
    this.add(product, count, to);
  }

  sell(id: number, order: LedgerOrder): void {
    this.orders.set(id, order);
    for (const { product, quantity } of order.lines) this.add(product, -quantity);
  }

  setStatus(order: LedgerOrder, status: string): void {
    const sign = Number(status === "cancelled") - Number(order.status === "cancelled");
    for (const { product, quantity, credited } of order.lines) this.add(product, sign * (quantity - credited));
    // A reopened order gets a new invoice.
    if (sign < 0) order.isVoid = false;
    order.status = status;
    order.isHeld &&= status === "pending";
  }

  credit(order: LedgerOrder, part: { line: number; quantity: number } | undefined, restocks: boolean) {
    ok(order.isVoid !== true, "a void invoice is not credited");
    return order.lines.map((line, place) => {
      const count =
        part === undefined ? line.quantity - line.credited : part.quantity * Number(part.line === place + 1);
      line.credited += count;
      ok(line.credited <= line.quantity, "no more is credited than was invoiced");
      if (restocks) this.add(line.product, count);
      return { line, count, restocked: restocks && this.pieces.has(line.product) ? count : 0 };
    });
  }

  /** Whether the stock still has what a note put back. */
  canTakeBack({ pieces }: LedgerNote): boolean {
    const needed = (product: string) =>
      pieces.reduce((sum, one) => sum + (one.line.product === product ? one.restocked : 0), 0);
    return [...this.pieces.keys()].every((product) => needed(product) <= this.at(product));
  }

  voidNote(order: LedgerOrder, note: LedgerNote): void {
    for (const { line, count, restocked } of note.pieces) {
      line.credited -= count;
      if (order.status !== "cancelled" && this.pieces.has(line.product)) this.add(line.product, -restocked);
    }
    note.pieces = [];
    note.isVoid = true;
  }

  count(product: string, counted: number, subtractsUnshipped: boolean | undefined): void {
    const carts = [...this.orders.values()].filter(({ cart }) => cart !== undefined);
    const hasShipped = ({ status }: LedgerOrder) => status === "shipped" || status === "delivered";
    const withSold = subtractsUnshipped ?? carts.some(hasShipped);
    const held = carts
      .filter((order) => !order.isDeleted && order.status !== "cancelled" && !hasShipped(order))
      .flatMap((order) => (withSold || order.isHeld ? order.lines : []))
      .reduce((sum, line) => sum + (line.product === product ? line.quantity - line.credited : 0), 0);
    this.add(product, counted - held - this.at(product));
  }
}

/** Tax is computed once for each rate, and half a cent rounds up. */
export function invoiceTotal({ lines, cart }: LedgerOrder): number {
  let total = 0;
  for (const percent of new Set(lines.map(({ taxPercent }) => taxPercent))) {
    const ofRate = lines.filter(({ taxPercent }) => taxPercent === percent);
    const sum = ofRate.reduce((all, line) => all + line.quantity * line.unitPrice - line.discount, 0);
    total += cart?.taxesIncluded === true ? sum : sum + Math.floor((sum * percent + 50) / 100);
  }
  return total;
}
