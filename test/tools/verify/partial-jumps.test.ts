import t from "tap";
import { CompletenessCheck } from "../../../src/tools/verify/completeness.js";

/** The numbers that are reported as missing if a record of one kind issues 1, and the next record issues 5. */
function missingBetween(earlierKind: string, laterKind: string, { isPart }: { readonly isPart: boolean }) {
  const check = new CompletenessCheck(isPart);
  check.read({ kind: earlierKind, ranges: [{ first_counter: 1, last_counter: 1 }] });
  check.read({ kind: laterKind, ranges: [{ first_counter: 5, last_counter: 5 }] });
  return check.report().flatMap(({ missing }) => missing);
}

t.test("a partial export may only skip numbers between an import and the first draw", async (t) => {
  const hole = [{ first: 2, last: 4 }];
  t.same(missingBetween("takenOver", "drawn", { isPart: true }), []);
  t.same(missingBetween("takenOver", "drawn", { isPart: false }), hole, "a whole export must explain that jump");
  t.same(missingBetween("takenOver", "takenOver", { isPart: true }), hole, "a jump between imports is reported");
  t.same(missingBetween("drawn", "drawn", { isPart: true }), hole, "a jump between draws is reported");
});
