import fc from "fast-check";
import t from "tap";
import { formatPositions, parsePositions, rejectedPositions } from "../../src/lib/rejected-positions.js";

t.test("positions are written as runs, and read back", async (t) => {
  t.equal(formatPositions([1, 5, 6, 7, 9, 10]), "1,5-7,9-10");
  const positions = fc.uniqueArray(fc.oneof(fc.nat(20), fc.nat(999))).map((list) => list.sort((a, b) => a - b));
  fc.assert(
    fc.property(positions, (list) => parsePositions(formatPositions(list)).join() === list.join()),
    { seed: 1 },
  );
});

t.test("other texts and errors name no position", async (t) => {
  for (const text of ["", "x", "9-1", "0-99999999", "-1"]) t.same(parsePositions(text), [], text);
  const errors = [{ field: "numbers/2/full_number" }, { field: "documents.3" }, null, { field: "documents/4" }];
  t.same(rejectedPositions(errors), [4]);
  t.same(rejectedPositions(undefined), []);
});
