import type { Sale } from "./sale.js";

const FORMAT = new Intl.NumberFormat(undefined, { minimumFractionDigits: 2, maximumFractionDigits: 2 });

export function money(amount: number): string {
  return FORMAT.format(amount);
}

/** The formatted price of these lines together. */
export function totalOf(sales: readonly Sale[]): string {
  return money(sales.reduce((sum, { line }) => sum + line.product.price * line.quantity, 0));
}
