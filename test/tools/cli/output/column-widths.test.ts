import t from "tap";
import { fitColumns } from "../../../../src/tools/cli/output/tables.js";

/**
 * Fits columns of these natural widths into `available` characters. `empty` has the indices of columns without values.
 * Returns the widths by column index, and the indices of the columns that are listed as left out.
 */
function fitted(natural: readonly number[], available: number, empty: readonly number[] = []) {
  const { widths, leftOut } = fitColumns(
    natural,
    natural.map((_, place) => !empty.includes(place)),
    available,
  );
  return { widths: Object.fromEntries(widths), leftOut };
}

t.test("a table that fits is left as it is", (t) => {
  t.same(fitted([10, 0, 20], 40, [1]), { widths: { 0: 10, 1: 0, 2: 20 }, leftOut: [] });
  t.end();
});

t.test("a wide table drops empty columns first, then truncates long values and keeps short ones", (t) => {
  t.same(fitted([10, 6, 20], 37, [1]), { widths: { 0: 10, 2: 20 }, leftOut: [] });
  t.same(fitted([10, 200, 24, 80], 100), { widths: { 0: 10, 1: 26, 2: 24, 3: 26 }, leftOut: [] });
  t.end();
});

t.test("a table that is too wide drops its last columns and lists their names rather than truncating numbers", (t) => {
  t.same(fitted([24, 10, 24, 24], 80), { widths: { 0: 24, 1: 10, 2: 24 }, leftOut: [3] });
  t.same(fitted([50, 10], 20), { widths: { 0: 16 }, leftOut: [1] });
  t.end();
});

t.test("no table is wider than the terminal", (t) => {
  for (let available = 5; available < 200; available++) {
    const widths = Object.values(fitted([24, 7, 9, 12, 12, 5, 60, 36], available).widths);
    // Each column adds two spaces and a border, and the table has one more border.
    t.ok(widths.reduce((sum, width) => sum + width + 3, 1) <= available, `${available}`);
  }
  t.end();
});
