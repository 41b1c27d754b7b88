import type { Cart, CreditedLine, Line } from "./state.js";

/**
 * Amounts are whole numbers of the currency's smallest unit. Invoices are computed here each time they are shown, so
 * changing the rounding would change invoices that were sent long ago.
 */

/** A JSON number represents every decimal of up to 15 digits exactly. */
export const AMOUNT_MAX = 999_999_999_999_999;
/** Tax rates are stored in thousandths of a percent. */
export const TAX_RATE_UNIT = 1000;
const HUNDRED_PERCENT = 100 * TAX_RATE_UNIT;

/** The currencies of ISO 4217 that don't have two decimals. */
const DECIMALS: readonly (readonly [number, string])[] = [
  [0, "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF"],
  [3, "BHD IQD JOD KWD LYD OMR TND"],
  [4, "CLF UYW"],
];

export function decimalsOf(currency: string): number {
  return DECIMALS.find(([, currencies]) => currencies.split(" ").includes(currency))?.[0] ?? 2;
}

/** Converts a decimal to the currency's smallest unit; undefined if it has too many decimals or digits. */
export function amountOf(value: number, currency: string): number | undefined {
  const unit = 10 ** decimalsOf(currency);
  const amount = Math.round(value * unit);
  // Comparing floats is safe here: the division yields the same double as parsing the decimal does, so the two only
  // differ if `value` has too many decimals.
  return amount / unit === value && amount <= AMOUNT_MAX ? amount : undefined;
}

/** Converts an amount in the smallest unit to a decimal. */
export function decimalOf(amount: number, currency: string): number {
  return amount / 10 ** decimalsOf(currency);
}

export type LinePrice = Pick<Line, "quantity" | "unitPrice" | "discount" | "taxRate">;

/** The net amount and the tax at one rate. */
export interface TaxTotal {
  readonly taxRate: number;
  readonly net: number;
  readonly tax: number;
}

export interface Totals {
  readonly net: number;
  readonly tax: number;
  readonly total: number;
  /** By rate, ascending. */
  readonly taxes: readonly TaxTotal[];
}

/**
 * The cost of a line, or of its first `pieces` units. Partial credits are differences between these values, so rounding
 * errors don't add up: 3 units for 100 cents give 33, 67 and 100, and are credited as 33, 34 and 33.
 */
export function lineAmount({ quantity, unitPrice, discount }: LinePrice, pieces = quantity): number {
  const whole = BigInt(quantity) * BigInt(unitPrice) - BigInt(discount);
  return Number(divideRounded(whole * BigInt(pieces), BigInt(quantity)));
}

/** Computes a cart's totals. Tax is rounded once per rate, on the sum of the lines with that rate. */
export function totalsOf({ lines, taxesIncluded }: Cart): Totals {
  const sums = new Map<number, number>();
  for (const line of lines) sums.set(line.taxRate, (sums.get(line.taxRate) ?? 0) + lineAmount(line));
  const taxes = [...sums]
    .sort(([a], [b]) => a - b)
    .map(([taxRate, sum]) => {
      const tax = taxOn(sum, taxRate, taxesIncluded);
      return { taxRate, net: taxesIncluded ? sum - tax : sum, tax };
    });
  return sumTaxes(taxes);
}

/** The tax that is added to a sum of prices, or included in it. */
export function taxOn(sum: number, taxRate: number, isIncluded: boolean): number {
  const divisor = isIncluded ? HUNDRED_PERCENT + taxRate : HUNDRED_PERCENT;
  return Number(divideRounded(BigInt(sum) * BigInt(taxRate), BigInt(divisor)));
}

/** The credited pieces of each line. */
export function creditedPieces({ lines }: Cart, credited: readonly CreditedLine[]): number[] {
  const pieces = lines.map(() => 0);
  for (const { line, quantity } of credited) pieces[line - 1] = (pieces[line - 1] ?? 0) + quantity;
  return pieces;
}

export function sumTaxes(taxes: readonly TaxTotal[]): Totals {
  const net = taxes.reduce((sum, one) => sum + one.net, 0);
  const tax = taxes.reduce((sum, one) => sum + one.tax, 0);
  return { net, tax, total: net + tax, taxes };
}

/** Divides and rounds half up, as tax offices require. */
function divideRounded(dividend: bigint, divisor: bigint): bigint {
  return (2n * dividend + divisor) / (2n * divisor);
}
