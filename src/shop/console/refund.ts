import { amountOf, decimalOf, TAX_RATE_UNIT } from "../domain/orders/money.js";
import { priceRefund } from "../domain/orders/refunds.js";
import type { Invoice, InvoiceLine } from "./shop.js";

/** The lines that can still be credited, each with the pieces that are left. */
export function creditableLines({ lines, credited }: Invoice) {
  return lines.flatMap(({ line, name, quantity }) => {
    const left = quantity - (credited?.lines.find((one) => one.line === line)?.quantity ?? 0);
    return left > 0 ? { line, name, left } : [];
  });
}

/** Computes the total of a credit note for an order with lines, as the node will. */
export function refundTotal(invoice: Invoice, pieces: readonly Pick<InvoiceLine, "line" | "quantity">[]): number {
  const { currency, taxes_included: taxesIncluded, credited = { lines: [], taxes: [] } } = invoice;
  const units = (value = 0) => amountOf(value, currency) ?? 0;
  const rate = (percent = 0) => Math.round(percent * TAX_RATE_UNIT);
  const lines = invoice.lines.map((line) => ({
    quantity: line.quantity,
    unitPrice: units(line.unit_price),
    discount: units(line.discount),
    taxRate: rate(line.tax_rate),
  }));
  const before = {
    lines: credited.lines.map(({ line, quantity, amount }) => ({ line, quantity, amount: units(amount) })),
    taxes: credited.taxes.map((one) => ({ taxRate: rate(one.tax_rate), net: units(one.net), tax: units(one.tax) })),
  };
  return decimalOf(priceRefund({ lines, taxesIncluded }, before, pieces).total, currency);
}
