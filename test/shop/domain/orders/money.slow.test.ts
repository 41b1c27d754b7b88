import { deepStrictEqual as deepEqual, ok } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import type { Cart, CreditedLine, CreditNote } from "../../../../src/generated/folio/orders/v1/orders.js";
import {
  AMOUNT_MAX,
  amountOf,
  creditedPieces,
  decimalOf,
  lineAmount,
  type Totals,
  totalsOf,
} from "../../../../src/shop/domain/orders/money.js";
import { priceNotes, priceRefund, type Refund } from "../../../../src/shop/domain/orders/refunds.js";
import { holds } from "../../../sequence/holds.js";

/** Currencies with 2, 0, 3 and 4 decimal places. Amounts are integers in the currency's smallest unit. */
const currency = fc.constantFrom("EUR", "JPY", "KWD", "CLF");
/** A random order line. `offered` is the discount as a fraction, and a tax rate of 19 000 is 19 %. */
const line = fc
  .record({
    quantity: fc.integer({ min: 1, max: 1000 }),
    unitPrice: fc.oneof(fc.integer({ min: 0, max: 100 }), fc.integer({ min: 0, max: 1_000_000_000 })),
    offered: fc.double({ min: 0, max: 1, noNaN: true }),
    taxRate: fc.constantFrom(0, 7000, 8875, 19_000, 100_000),
  })
  .map(({ quantity, unitPrice, offered, taxRate }) => {
    const discount = Math.floor(quantity * unitPrice * offered);
    return { productId: "P", name: "P", quantity, unitPrice, discount, taxRate, takesStock: false };
  });
const cart: fc.Arbitrary<Cart> = fc.record({
  lines: fc.array(line, { minLength: 1, maxLength: 8 }),
  currency,
  taxesIncluded: fc.boolean(),
  billingAddress: fc.constant(""),
  request: fc.constant(""),
});
type Note = Pick<CreditNote, "lines" | "voided">;
const chargedTaxes = (ordered: Cart) => totalsOf(ordered).taxes.filter(({ net, tax }) => net + tax > 0);
const RUNS = { seed: 33, numRuns: 1000 };

t.test("invoice totals are exact in minor currency units, and each tax amount is off by at most half a unit", (t) => {
  const run = (ordered: Cart) => {
    const { net, tax, total, taxes } = totalsOf(ordered);
    const sum = ordered.lines.reduce((all, one) => all + lineAmount(one), 0);
    ok([net, tax, total].every((amount) => Number.isSafeInteger(amount) && amount >= 0));
    deepEqual([net + tax, ordered.taxesIncluded ? total : net], [total, sum]);
    for (const { taxRate, net: base, tax: owed } of taxes) {
      // Check in integers that tax = net × rate, to within half a unit. If prices include tax, the net is the price
      // minus the rounded tax and is off too, so the tolerance is (1 + rate) / 2 units.
      const off = BigInt(owed) * 100_000n - BigInt(base) * BigInt(taxRate);
      const half = ordered.taxesIncluded ? BigInt(100_000 + taxRate) : 100_000n;
      ok(2n * (off < 0n ? -off : off) <= half, `${owed} is not ${taxRate / 1000} % of ${base}`);
    }
  };
  holds(t, fc.property(cart, run), RUNS);
  t.end();
});

t.test("partial credit notes, issued in any order, add up to the invoice total and never exceed it", (t) => {
  const credits = fc.array(fc.record({ line: fc.nat(7), quantity: fc.integer({ min: 1, max: 700 }) }), {
    maxLength: 12,
  });
  const run = (ordered: Cart, wanted: readonly CreditedLine[]) => {
    const before: CreditedLine[] = [];
    const notes: Totals[] = [];
    const issued: Note[] = [];
    const credit = (credited: readonly CreditedLine[]) => {
      notes.push(priceRefund(ordered, priceNotes(ordered, issued).credited, credited));
      issued.push({ lines: [...credited] });
      before.push(...credited);
      // Released versions computed a note from what all credited pieces cost, and issued notes must keep their amounts.
      const pieces = creditedPieces(ordered, before);
      const lines = ordered.lines.map((one, place) => {
        return { ...one, quantity: 1, unitPrice: lineAmount(one, pieces[place]), discount: 0 };
      });
      deepEqual(priceNotes(ordered, issued).credited.taxes, chargedTaxes({ ...ordered, lines }));
    };
    const leftOf = (place: number) =>
      (ordered.lines[place]?.quantity ?? 0) - (creditedPieces(ordered, before)[place] ?? 0);
    for (const { line: place, quantity } of wanted) {
      const pieces = Math.min(quantity, leftOf(place));
      if (pieces > 0) credit([{ line: place + 1, quantity: pieces }]);
    }
    credit(ordered.lines.map((_, place) => ({ line: place + 1, quantity: leftOf(place) })));
    const sum = (part: "net" | "tax" | "total") => notes.reduce((all, note) => all + note[part], 0);
    const { net, tax, total } = totalsOf(ordered);
    ok(notes.every((note) => note.net >= 0 && note.tax >= 0));
    deepEqual([sum("net"), sum("tax"), sum("total")], [net, tax, total]);
  };
  holds(t, fc.property(cart, credits, run), RUNS);
  t.end();
});

t.test("voiding changes no issued note, and the valid ones still add up to the invoice at each tax rate", (t) => {
  // With prices of a few cents, almost every note is rounded.
  const cheap = cart.map((ordered) => {
    const lines = ordered.lines.slice(0, 2).map((one) => {
      const [quantity, unitPrice] = [1 + (one.quantity % 12), one.unitPrice % 4];
      return { ...one, quantity, unitPrice, discount: one.discount % (quantity * unitPrice + 1) };
    });
    return { ...ordered, lines };
  });
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(20)), { minLength: 20, maxLength: 40 });
  const run = (ordered: Cart, list: readonly (readonly [boolean, number])[]) => {
    const notes: Note[] = [];
    const issued: Refund[] = [];
    const left = ordered.lines.map(({ quantity }, place) => ({ line: place + 1, quantity }));
    const credit = (lines: CreditedLine[]) => {
      issued.push(priceRefund(ordered, priceNotes(ordered, notes).credited, lines));
      notes.push({ lines });
    };
    for (const [voids, choice] of list) {
      const note = notes[choice % notes.length];
      const open = left[voids ? (note?.lines[0]?.line ?? 0) - 1 : choice % left.length];
      if (open === undefined || (voids ? note?.voided : open.quantity === 0)) continue;
      if (voids && note !== undefined) note.voided = { noteCount: notes.length, invoiceNumber: "" };
      else credit([{ line: open.line, quantity: 1 }]);
      open.quantity += voids ? 1 : -1;
    }
    credit(left.filter(({ quantity }) => quantity > 0));
    deepEqual(priceNotes(ordered, notes).refunds, issued);
    for (const { lines, taxes, net, total } of issued) {
      ok(taxes.every((one) => one.net >= 0 && one.tax >= 0));
      ok(
        lines.every(
          (one) => one.amount >= 0 && one.amount <= one.quantity * Number(ordered.lines[one.line - 1]?.unitPrice),
        ),
      );
      deepEqual(
        lines.reduce((sum, { amount }) => sum + amount, 0),
        ordered.taxesIncluded ? total : net,
      );
    }
    const valid = issued.flatMap(({ taxes }, place) => (notes[place]?.voided ? [] : taxes));
    for (const { taxRate, net, tax } of totalsOf(ordered).taxes) {
      const sum = (part: "net" | "tax") =>
        valid.reduce((all, one) => all + (one.taxRate === taxRate ? one[part] : 0), 0);
      deepEqual([sum("net"), sum("tax")], [net, tax]);
    }
  };
  holds(t, fc.property(fc.oneof(cheap, cart), steps, run), RUNS);
  t.end();
});

t.test(
  "an amount of up to 15 digits round-trips through JSON, and amounts with too many decimal places are rejected",
  (t) => {
    const run = (amount: number, of: string) => {
      const sent = JSON.stringify(decimalOf(amount, of));
      deepEqual(amountOf(JSON.parse(sent), of), amount);
    };
    holds(t, fc.property(fc.integer({ min: 0, max: AMOUNT_MAX }), currency, run), RUNS);
    ok(
      [0.005, 1e-7, 1e16].every((value) => amountOf(value, "EUR") === undefined) && amountOf(0.5, "JPY") === undefined,
    );
    deepEqual([amountOf(0.005, "KWD"), amountOf(79.8, "EUR"), amountOf(1.1, "CLF")], [5, 7980, 11_000]);
    t.end();
  },
);
