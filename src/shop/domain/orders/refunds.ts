// Computes the amounts of credit notes. Like those of invoices, they aren't stored, so the rounding must never change.

import { type LinePrice, lineAmount, sumTaxes, type TaxTotal, type Totals, taxOn } from "./money.js";
import type { CreditedLine, CreditNote } from "./state.js";

interface Prices {
  readonly lines: readonly LinePrice[];
  readonly taxesIncluded: boolean;
}

export interface PricedLine extends CreditedLine {
  readonly amount: number;
}

/** The refund of one credit note, or the sum of several. */
export interface Refund extends Totals {
  readonly lines: readonly PricedLine[];
}

type RefundParts = Pick<Refund, "lines" | "taxes">;

/**
 * Prices a new credit note. For each line and tax rate, it refunds what all the credited pieces cost, less what the
 * valid notes have refunded. So those never exceed the invoice, and add up to it once every piece is credited.
 *
 * Voiding can leave only notes that were rounded the same way. The limits below keep the next note from making up for
 * that with a negative amount, discount or tax.
 * @param before the sum of the valid notes
 */
export function priceRefund(prices: Prices, before: RefundParts, pieces: readonly CreditedLine[]): Refund {
  const credited = new Map(before.lines.map((one) => [one.line, one]));
  const sums = new Map<number, number>();
  const lines = pieces.flatMap(({ line, quantity }) => {
    const sold = prices.lines[line - 1];
    if (sold === undefined) return [];
    const earlier = credited.get(line) ?? { quantity: 0, amount: 0 };
    const amount = clamp(lineAmount(sold, earlier.quantity + quantity) - earlier.amount, quantity * sold.unitPrice);
    credited.set(line, { line, quantity: earlier.quantity + quantity, amount: earlier.amount + amount });
    if (amount > 0) sums.set(sold.taxRate, (sums.get(sold.taxRate) ?? 0) + amount);
    return { line, quantity, amount };
  });
  const taxed = new Map(before.taxes.map((one) => [one.taxRate, one]));
  const taxes = [...sums].map(([taxRate, sum]) => {
    const earlier = taxed.get(taxRate) ?? { net: 0, tax: 0 };
    if (!prices.taxesIncluded) {
      return { taxRate, net: sum, tax: Math.max(0, taxOn(earlier.net + sum, taxRate, false) - earlier.tax) };
    }
    const tax = clamp(taxOn(earlier.net + earlier.tax + sum, taxRate, true) - earlier.tax, sum);
    return { taxRate, net: sum - tax, tax };
  });
  return { lines, ...sumTaxes(taxes.sort(byRate)) };
}

/**
 * Prices an order's credit notes by going through their history, so that each has the amounts it was issued with.
 * @returns each note's refund, and the sum of those that weren't voided
 */
export function priceNotes(prices: Prices, notes: readonly Pick<CreditNote, "lines" | "voided">[]) {
  const refunds: Refund[] = [];
  let credited: Refund = { lines: [], ...sumTaxes([]) };
  for (const { lines } of notes) {
    const issued = priceRefund(prices, credited, lines);
    refunds.push(issued);
    credited = addRefund(credited, issued, 1);
    for (const [index, refund] of refunds.entries()) {
      if (notes[index]?.voided?.noteCount === refunds.length) credited = addRefund(credited, refund, -1);
    }
  }
  return { refunds, credited };
}

function addRefund(sum: Refund, refund: Refund, sign: 1 | -1): Refund {
  const lines = new Map(sum.lines.map((one) => [one.line, one]));
  for (const { line, quantity, amount } of refund.lines) {
    const earlier = lines.get(line) ?? { quantity: 0, amount: 0 };
    lines.set(line, { line, quantity: earlier.quantity + sign * quantity, amount: earlier.amount + sign * amount });
  }
  const taxes = new Map(sum.taxes.map((one) => [one.taxRate, one]));
  for (const { taxRate, net, tax } of refund.taxes) {
    const earlier = taxes.get(taxRate) ?? { net: 0, tax: 0 };
    taxes.set(taxRate, { taxRate, net: earlier.net + sign * net, tax: earlier.tax + sign * tax });
  }
  return {
    lines: [...lines.values()].filter(({ quantity }) => quantity > 0).sort((a, b) => a.line - b.line),
    ...sumTaxes([...taxes.values()].filter(({ net, tax }) => net + tax > 0).sort(byRate)),
  };
}

function byRate(a: TaxTotal, b: TaxTotal): number {
  return a.taxRate - b.taxRate;
}

function clamp(amount: number, max: number): number {
  return Math.min(Math.max(0, amount), max);
}
