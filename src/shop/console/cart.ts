import { decimalOf, decimalsOf, TAX_RATE_UNIT, totalsOf } from "../domain/orders/money.js";
import { isInvalid, oneMore, type Quantity } from "./parts/quantity.js";
import type { Product, Tax } from "./shop.js";

export interface Line extends Quantity {
  readonly product: Product;
  /** The price when the product was put into the cart. */
  readonly firstPrice: number;
  /** As typed; "" for the cart's rate. */
  readonly taxRate: string;
}

/** What applies to the whole cart, as typed. */
export interface Terms {
  readonly taxRate: string;
  readonly taxesIncluded: boolean;
  readonly currency: string;
}

export function rateOf(line: Line, terms: Terms): number {
  // The form rejects other rates, but totals are also computed while the user is typing.
  return Math.min(100, Math.max(0, Number(line.taxRate || terms.taxRate)));
}

/** Computes the total and the taxes as the invoice will. */
export function cartTotals(
  lines: readonly Line[],
  terms: Terms,
): { readonly total: number; readonly taxes: readonly Tax[] } {
  const { currency, taxesIncluded } = terms;
  const priced = lines
    .filter((line) => !isInvalid(line))
    .map((line) => ({
      productId: line.product.product_id,
      name: line.product.name,
      quantity: line.quantity,
      unitPrice: Math.round(line.product.price * 10 ** decimalsOf(currency)),
      discount: 0,
      taxRate: Math.round(rateOf(line, terms) * TAX_RATE_UNIT),
      takesStock: true,
    }));
  const { total, taxes } = totalsOf({ lines: priced, currency, taxesIncluded, billingAddress: "", request: "" });
  return {
    total: decimalOf(total, currency),
    taxes: taxes.map(({ taxRate, net, tax }) => ({
      tax_rate: taxRate / TAX_RATE_UNIT,
      net: decimalOf(net, currency),
      tax: decimalOf(tax, currency),
    })),
  };
}

/** Adds one piece of a product. */
export function withPiece(lines: readonly Line[], product: Product): readonly Line[] {
  const known = lines.find((line) => line.product.product_id === product.product_id);
  if (known === undefined) return [...lines, { product, firstPrice: product.price, quantity: 1, taxRate: "" }];
  return lines.map((line) => (line === known ? { ...line, product, ...oneMore(line) } : line));
}

export function withCurrentProducts(lines: readonly Line[], products: readonly Product[]): readonly Line[] {
  const byId = new Map(products.map((product) => [product.product_id, product]));
  return lines.map((line) => ({ ...line, product: byId.get(line.product.product_id) ?? line.product }));
}
