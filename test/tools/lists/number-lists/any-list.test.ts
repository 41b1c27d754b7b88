import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { DateColumn } from "../../../../src/tools/lists/number-lists/date-column.js";
import { INV, placed } from "./placed.js";

const SEEDED = { numRuns: 60, seed: 43 };

t.test("concatenated lists keep every number and document, even if their headers have different columns", async (t) => {
  const header = fc
    .shuffledSubarray(["Date", "Order", "Customer", "Total"])
    .chain((names) => fc.nat(names.length).map((place) => names.toSpliced(place, 0, "Number")));
  const sections = fc.array(fc.tuple(header, fc.integer({ min: 1, max: 3 })), { minLength: 1, maxLength: 4 });
  const property = fc.asyncProperty(sections, async (all) => {
    const expected: string[][] = [];
    const rows = all.flatMap(([names, length]) => [
      names,
      ...Array.from({ length }, () => {
        const [number, order] = [`INV2025-${1000 + expected.length}`, `o${expected.length}`];
        const cells: Record<string, string> = { Number: number, Order: order, Date: "2025-01-02", Total: "5" };
        expected.push([number, names.includes("Order") ? order : ""]);
        return names.map((name) => cells[name] ?? "Wren");
      }),
    ]);
    const { numbers } = await placed(INV, rows.join("\n"));
    deepEqual(
      numbers.map(({ fullNumber, documentRef }) => [fullNumber, documentRef]),
      expected,
    );
  });
  await t.resolves(fc.assert(property, SEEDED));
});

t.test("a number split across two columns is reassembled, with or without leading zeros", async (t) => {
  const counters = fc.array(fc.oneof(fc.nat(20), fc.nat(99_999)), { minLength: 1, maxLength: 5 });
  const property = fc.asyncProperty(
    // The text between year and counter, the counter's width in the format, and its width in the list.
    fc.constantFrom("", "-", "/", "."),
    fc.integer({ min: 1, max: 6 }),
    fc.nat(6),
    counters,
    async (joiner, width, listedWidth, all) => {
      const list = `Year,No\n${all.map((counter) => `2025,${String(counter).padStart(listedWidth, "0")}`).join("\n")}`;
      const definition = { ...INV, template: `{YYYY}${joiner}{SEQ:${width}}` };
      const { numbers } = await placed(definition, list, { named: { number: "Year" }, numberParts: ["No"] });
      deepEqual(
        numbers.map(({ place, counter }) => [place.period, counter]),
        all.map((counter) => ["2025", counter]),
      );
    },
  );
  await t.resolves(fc.assert(property, SEEDED));
});

t.test("a timestamp with any offset is converted to a date in the sequence's time zone", async (t) => {
  const offset = fc.constantFrom("Z", "+00:00", "+05:45", "-03:30", "+14:00", "-11:00");
  const property = fc.property(fc.nat(730), fc.integer({ min: 1, max: 1439 }), offset, (day, minute, zone) => {
    const text = new Date(Date.UTC(2025, 0, day, 0, minute)).toISOString().replace("Z", zone);
    const column = new DateColumn();
    column.add(text, 1);
    deepEqual(
      column.days(undefined, "Asia/Singapore").get(text),
      new Date(Date.parse(text) + 8 * 3_600_000).toISOString().slice(0, 10),
    );
  });
  t.doesNotThrow(() => fc.assert(property, SEEDED));
});
