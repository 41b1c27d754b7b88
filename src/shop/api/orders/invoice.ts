import { instantText } from "../../../lib/time.js";
import {
  creditedPieces,
  creditTotals,
  decimalOf,
  lineAmount,
  TAX_RATE_UNIT,
  type Totals,
  totalsOf,
} from "../../domain/orders/money.js";
import type { Cart, CreditedLine, CreditNote, Order } from "../../domain/orders/state.js";
import type { DocumentResponse, LineResponse } from "./responses.js";

type CreditedLines = readonly CreditedLine[];

/**
 * Formats the lines of an invoice or a credit note.
 * @param pieces the lines and quantities to show; default: all
 * @param before what earlier credit notes covered. Amounts are rounded cumulatively, so that all credits for a line add
 * up to exactly its invoiced amount
 */
export function lineResponses(
  cart: Cart,
  pieces: CreditedLines = allOf(cart),
  before: CreditedLines = [],
): LineResponse[] {
  const { lines, currency } = cart;
  const counted = creditedPieces(cart, before);
  return pieces.flatMap(({ line: number, quantity }) => {
    const line = lines[number - 1];
    if (line === undefined) return [];
    const from = counted[number - 1] ?? 0;
    counted[number - 1] = from + quantity;
    const amount = lineAmount(line, from + quantity) - lineAmount(line, from);
    return {
      line: number,
      product_id: line.productId,
      name: line.name,
      quantity,
      unit_price: decimalOf(line.unitPrice, currency),
      tax_rate: line.taxRate / TAX_RATE_UNIT,
      discount: decimalOf(quantity * line.unitPrice - amount, currency),
      amount: decimalOf(amount, currency),
    };
  });
}

function allOf({ lines }: Cart): CreditedLines {
  return lines.map(({ quantity }, index) => ({ line: index + 1, quantity }));
}

/**
 * Builds an order's invoice.
 * @param customer the fallback for an order that stores no customer, such as one placed by an old version of Folio
 * @param voidNotes the credit notes whose numbers were voided or released
 */
export function invoiceDocument(
  order: Order,
  customer: DocumentResponse["customer"],
  voidNotes: readonly CreditNote[],
) {
  const { cart, invoiceNumber, invoicedAt = order.createdAt } = order;
  // An order without line items (`cart`) has one product, a total price, and no taxes.
  const whole = { taxes: [], total_price: order.totalPrice, lines: [onlyLine(order)] };
  return {
    number: invoiceNumber,
    issued_at: instantText(invoicedAt),
    ...partiesOf(order, customer),
    ...(cart === undefined ? whole : { lines: lineResponses(cart), ...totalsJson(totalsOf(cart), cart) }),
    credit_notes: order.creditNotes.map((note, index) => {
      return {
        id: index + 1,
        number: note.number,
        total_price: totalOfNote(order, note).total_price,
        void: voidNotes.includes(note),
      };
    }),
  };
}

export function creditDocument(order: Order, note: CreditNote, customer: DocumentResponse["customer"]) {
  const { cart } = order;
  return {
    number: note.number,
    issued_at: instantText(note.createdAt),
    ...partiesOf(order, customer),
    lines: cart === undefined ? [onlyLine(order)] : lineResponses(cart, note.lines, creditedBefore(order, note)),
    ...totalOfNote(order, note),
    invoice_number: order.invoiceNumber,
    reason: note.reason,
  };
}

/** The line of an order that was placed without lines. */
function onlyLine({ productId, quantity, totalPrice }: Order): LineResponse {
  return { line: 1, product_id: productId, name: productId, quantity, amount: totalPrice };
}

/** The fields that an invoice and its credit notes share: seller, customer, address and currency. */
function partiesOf({ id, seller = "", cart, customer: stored }: Order, customer: DocumentResponse["customer"]) {
  const { billingAddress = "", currency = "", taxesIncluded = false } = cart ?? {};
  const known = stored ?? customer;
  return {
    order_id: id,
    seller,
    customer: known === null ? null : { name: known.name, email: known.email },
    billing_address: billingAddress,
    currency,
    taxes_included: taxesIncluded,
  };
}

function creditedBefore({ creditNotes }: Order, note: CreditNote): CreditedLines {
  return creditNotes.slice(0, creditNotes.indexOf(note)).flatMap(({ lines }) => lines);
}

function totalOfNote(order: Order, note: CreditNote) {
  const { cart } = order;
  if (cart === undefined) return { taxes: [], total_price: order.totalPrice };
  return totalsJson(creditTotals(cart, { before: creditedBefore(order, note), credited: note.lines }), cart);
}

function totalsJson({ taxes, total }: Totals, { currency }: Cart) {
  const shown = taxes.map(({ taxRate, net, tax }) => {
    return { tax_rate: taxRate / TAX_RATE_UNIT, net: decimalOf(net, currency), tax: decimalOf(tax, currency) };
  });
  return { taxes: shown, total_price: decimalOf(total, currency) };
}
