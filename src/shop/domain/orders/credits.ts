import type { CreditOrder, Order, VoidCreditNote } from "../../../generated/folio/orders/v1/orders.js";
import { creditedPieces } from "./money.js";
import { changedMeanwhile, liveNotes, liveOrder, noOrder } from "./orders.js";
import { acts, type Decision, refuses, say } from "./outcome.js";
import type { OrdersContext, OrdersState } from "./state.js";

export const CREDIT_NOTES_MAX = 100;

/** Adds a credit note to an order. No more pieces can be credited than were invoiced. */
export function planCreditOrder(state: OrdersState, credit: CreditOrder, context: OrdersContext): Decision {
  const { id, revision, reason, reference, lines, restocks } = credit;
  const order = liveOrder(state, id);
  if (order === undefined) return noOrder(id);
  // The reference is the idempotency key: the same request again is a retry, and another one is rejected.
  const known = order.creditNotes.find((note) => note.reference === reference);
  if (known !== undefined) {
    const asked = [lines, reason, restocks];
    const isSame = JSON.stringify([known.lines, known.reason, known.restocks]) === JSON.stringify(asked);
    if (!isSame) return refuses("conflict", say("creditKeyTaken", { number: known.number }));
    return { verdict: "repeats", outcome: { refusal: "", detail: "", user: undefined, order } };
  }
  if (order.revision !== revision) return changedMeanwhile(id);
  const problem = creditRefusal(order, lines);
  if (problem !== undefined) return refuses("conflict", problem);
  const { time, by, earlierOutputs } = context;
  // The credit note's number is the output of the draw that precedes this command in its transaction.
  const note = {
    number: earlierOutputs?.[0] ?? "",
    createdAt: time,
    createdBy: by,
    reason,
    reference,
    lines,
    restocks,
    notRestocked: credit.notRestocked,
  };
  const creditNotes = [...order.creditNotes, note];
  return acts({ order: { ...order, creditNotes, updatedAt: time, updatedBy: by, revision: revision + 1 } });
}

/** Voids a credit note. It keeps its position and its key, and its pieces can be credited again. */
export function planVoidCreditNote(state: OrdersState, command: VoidCreditNote, { time, by }: OrdersContext): Decision {
  const { id, revision, note: position } = command;
  const order = liveOrder(state, id);
  if (order === undefined) return noOrder(id);
  const note = order.creditNotes[position - 1];
  if (note === undefined) return noCreditNote(id, position);
  if (order.revision !== revision || note.voided !== undefined) return changedMeanwhile(id);
  const voided = { noteCount: order.creditNotes.length, invoiceNumber: order.invoiceNumber };
  const creditNotes = order.creditNotes.with(position - 1, { ...note, voided });
  return acts({ order: { ...order, creditNotes, updatedAt: time, updatedBy: by, revision: revision + 1 } });
}

export function noCreditNote(id: number, note: number): Decision {
  return refuses("not_found", say("creditNotFound", { id, note }));
}

/** The pieces of each line that have not been credited yet. */
export function uncreditedLines(order: Order): CreditOrder["lines"] {
  const { cart, quantity: ordered } = order;
  const creditNotes = liveNotes(order);
  if (cart === undefined) return creditNotes.length === 0 ? [{ line: 1, quantity: ordered }] : [];
  const pieces = creditedPieces(
    cart,
    creditNotes.flatMap((note) => note.lines),
  );
  const left = cart.lines.map(({ quantity }, index) => ({
    line: index + 1,
    quantity: quantity - (pieces[index] ?? 0),
  }));
  return left.filter(({ quantity }) => quantity > 0);
}

/**
 * Why these lines can't be credited, as a message from messages.ts; undefined if they can. `cart` holds the line items.
 */
function creditRefusal(order: Order, lines: CreditOrder["lines"]) {
  const { id, cart, status, invoiceNumber, creditNotes } = order;
  if (status === "cancelled") return say("creditOfCancelled", { id });
  if (invoiceNumber === "") return say("creditNeedsInvoice", { id });
  if (creditNotes.length >= CREDIT_NOTES_MAX) return say("creditLimit", { id, max: CREDIT_NOTES_MAX });
  if (cart === undefined) return fullCreditRefusal(order, lines);
  // Line numbers are checked first, because they are used as indexes below.
  const unknown = lines.find(({ line }) => cart.lines[line - 1] === undefined);
  if (unknown !== undefined) return say("creditNoLine", { id, line: unknown.line });
  const before = liveNotes(order).flatMap((note) => note.lines);
  const pieces = creditedPieces(cart, [...before, ...lines]);
  const over = pieces.findIndex((quantity, index) => quantity > (cart.lines[index]?.quantity ?? 0));
  if (over !== -1) {
    const left = (cart.lines[over]?.quantity ?? 0) - (creditedPieces(cart, before)[over] ?? 0);
    return say("creditTooMany", { id, line: over + 1, left });
  }
  return lines.length === 0 ? say("creditNothingLeft", { id }) : undefined;
}

/** An order without line items can only be credited in full: it has no unit price to compute a partial amount from. */
function fullCreditRefusal(order: Order, lines: CreditOrder["lines"]) {
  const { id, quantity } = order;
  if (liveNotes(order).length > 0) return say("creditNothingLeft", { id });
  const isFull = lines.length === 1 && lines[0]?.line === 1 && lines[0].quantity === quantity;
  return isFull ? undefined : say("creditOnlyInFull", { id });
}
