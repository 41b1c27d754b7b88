import { instantText } from "../../../lib/time.js";
import { decimalOf, lineAmount, TAX_RATE_UNIT, type Totals, totalsOf } from "../../domain/orders/money.js";
import { liveNotes } from "../../domain/orders/orders.js";
import { type PricedLine, priceNotes, type Refund } from "../../domain/orders/refunds.js";
import type { Cart, CreditNote, Order } from "../../domain/orders/state.js";
import type { DocumentResponse, LineResponse } from "./responses.js";

/** Formats the lines of an invoice, or those of a credit note. */
export function lineResponses(cart: Cart, priced = allOf(cart)): LineResponse[] {
  const { lines, currency } = cart;
  return priced.flatMap(({ line: number, quantity, amount }) => {
    const line = lines[number - 1];
    if (line === undefined) return [];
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

function allOf({ lines }: Cart): readonly PricedLine[] {
  return lines.map((line, index) => ({ line: index + 1, quantity: line.quantity, amount: lineAmount(line) }));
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
  const { refunds, credited } = cart === undefined ? {} : priceNotes(cart, order.creditNotes);
  return {
    number: invoiceNumber,
    issued_at: instantText(invoicedAt),
    ...partiesOf(order, customer),
    ...amountsOf(order, cart && { lines: allOf(cart), ...totalsOf(cart) }),
    credit_notes: order.creditNotes.map((note, index) => ({
      id: index + 1,
      number: note.number,
      total_price: amountsOf(order, refunds?.[index]).total_price,
      void: voidNotes.includes(note),
      pieces: creditedPieces(order, note),
    })),
    ...(liveNotes(order).length > 0 && { credited: amountsOf(order, credited) }),
  };
}

/** What a credit note covers, and which of it went back into stock when the note was issued. */
function creditedPieces(order: Order, { lines, restocks, notRestocked }: CreditNote) {
  return lines.map(({ line, quantity }) => {
    const sold = (order.cart?.lines ?? [order])[line - 1];
    const restocked = restocks && sold?.takesStock === true && !notRestocked.includes(sold.productId);
    return { line, quantity, restocked };
  });
}

export function creditDocument(order: Order, note: CreditNote, customer: DocumentResponse["customer"]) {
  const { cart, creditNotes } = order;
  return {
    number: note.number,
    issued_at: instantText(note.createdAt),
    ...partiesOf(order, customer),
    ...amountsOf(order, cart && priceNotes(cart, creditNotes).refunds[creditNotes.indexOf(note)]),
    invoice_number: note.voided?.invoiceNumber ?? order.invoiceNumber,
    reason: note.reason,
  };
}

/** A document's lines and totals. An order without line items (`cart`) has one product, a total price, and no taxes. */
function amountsOf({ cart, productId, quantity, totalPrice }: Order, priced: Refund | undefined) {
  if (cart !== undefined && priced !== undefined) {
    return { lines: lineResponses(cart, priced.lines), ...totalsJson(priced, cart) };
  }
  const line = { line: 1, product_id: productId, name: productId, quantity, amount: totalPrice };
  return { lines: [line], taxes: [], total_price: totalPrice };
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

function totalsJson({ taxes, total }: Totals, { currency }: Cart) {
  const shown = taxes.map(({ taxRate, net, tax }) => {
    return { tax_rate: taxRate / TAX_RATE_UNIT, net: decimalOf(net, currency), tax: decimalOf(tax, currency) };
  });
  return { taxes: shown, total_price: decimalOf(total, currency) };
}
