/**
 * Tests how counters skip the safety distance after a restore by 0.24.0, when their granted ranges change before skipping
 * ends. A "lost tenant" is one whose sequence was created after the backup, so the restored data doesn't have it.
 */
import t from "tap";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { batch, configure, DAY_MS, draw, importing, NOBODY, NumberingWorld } from "../world.js";

const range = (start: number, maximum: number, validUntil = "") => ({ start, maximum, validFrom: "", validUntil });
const LATER = range(501, 600);
const YESTERDAY = "2026-11-19";

/** A sequence with some draws, on 20 November 2026. */
function sequence(settings: DefinitionChange, drawn: number) {
  const world = new NumberingWorld();
  world.configured("FE", { template: "{SEQ}", ...settings });
  if (drawn > 0) world.drawn(batch("FE", drawn));
  return {
    world,
    /** Simulates a restore with a safety distance of 20 that moves the counter to `counter`. */
    restoreTo(counter: number) {
      const skip = { since: world.index + 1, distance: 20, lost: [] };
      world.reset("FE", counter, { mayBeIssued: true });
      world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
    },
    end: () => world.apply({ kind: "endSkipping", provenance: NOBODY, reason: "imported" }),
    next: (count: number) => Array.from({ length: count }, () => Number(world.number("FE"))),
  };
}

// Each case: what changes, the ranges before and after, and the next numbers. The backup ends at 3, and the restore
// skips 20 numbers, to 23. Lost draws may also have come from the start of a changed range, so 20 are skipped there
// too: 521 instead of 501.
for (const [change, before, after, expected] of [
  ["the range in use expires", [range(1, 23), LATER], [range(1, 23, YESTERDAY), LATER], [521, 522]],
  ["the range in use is removed", [range(1, 100), LATER], [LATER], [521]],
  ["the range in use is shortened", [range(1, 100), LATER], [range(1, 3), LATER], [521]],
  ["the range in use starts later", [range(1, 100)], [range(11, 100)], [44, 45]],
  ["a range is added", [range(1, 25)], [range(1, 25), LATER], [24, 25, 521]],
  ["short ranges are added", [range(1, 23)], [range(31, 40), range(51, 60), range(71, 80)], [71, 72]],
  ["the range in use grows", [range(1, 25), LATER], [range(1, 26), LATER], [24, 25, 26, 501]],
] as const) {
  t.test(`if ${change} after a restore, the next numbers are ${expected.join(", ")}`, async (t) => {
    const { world, restoreTo, next } = sequence({ ranges: before }, 3);
    restoreTo(23);
    world.configured("FE", { ranges: after });
    await world.restart();
    t.same(next(expected.length), expected);
  });
}

t.test("adding ranges to a sequence that expired before a restore skips the safety distance again", async (t) => {
  // The restore is on 21 November. If the first range has expired by then, the next number is 501 + 20. If not, it
  // is 131.
  const numbers = ["2026-11-20", "2026-11-21"].flatMap((validUntil) => {
    const { world, restoreTo, next } = sequence({ start: 101, maximum: 200, validUntil }, 10);
    world.time += DAY_MS;
    restoreTo(130);
    world.configured("FE", { ranges: [range(101, 200, validUntil), LATER] });
    return next(1);
  });
  t.same(numbers, [521, 131]);
});

t.test("a counter that only a restore has moved accepts any first range", async (t) => {
  const { world, restoreTo, next } = sequence({}, 0);
  restoreTo(20);
  world.configured("FE", { ranges: [range(1, 10)] });
  t.match(world.refused(draw("FE")), { code: "EXHAUSTED" }, "the counter doesn't move back");
  world.configured("FE", { ranges: [LATER] });
  t.same(next(1), [521]);
  t.match(world.refused(configure("FE", { ranges: [range(701, 800)] })), { field: "ranges" }, "now it is in use");
});

t.test(
  "a retry that draws right after a restore doesn't block importing lost numbers from a later range",
  async (t) => {
    const { world, restoreTo, end } = sequence({ maximum: 22, perTenant: true }, 0);
    restoreTo(20);
    t.equal(world.number("acme:FE", { documentRef: "order-1" }), "21");
    world.configured("acme:FE", { ranges: [range(1, 22), LATER] });
    const row = (first: number) =>
      importing("acme:FE", first, { expectedVersion: 2, documentRef: `order-${first - 500}` });
    // The result reports that the row's document, order-1, has also drawn 21.
    t.match(world.apply(row(501)), { kind: "takenOver", drawnNumber: "21" });
    for (const first of [502, 503]) t.match(world.apply(row(first)), { kind: "takenOver" });
    end();
    t.equal(world.number("acme:FE"), "504");
    t.match(world.refused(row(510)), { detail: /already drawn 504.*reset the counter/ }, "the guard is back");
    world.reset("acme:FE", 510);
    t.match(world.apply(row(510)), { kind: "takenOver" }, "and its remedy works");
  },
);

t.test("importing a number that Folio drew between two skips is rejected as a duplicate", async (t) => {
  const { world, restoreTo, next } = sequence({ ranges: [range(1, 24)] }, 3);
  restoreTo(23);
  world.configured("FE", { ranges: [range(1, 24), LATER] });
  t.same(next(2), [24, 521]);
  t.match(world.refused(importing("FE", 24, { expectedVersion: 2 })), { detail: /^24 was already drawn/ });
});

t.test("a changed range skips the distances of all restores, but none once the skipping has ended", async (t) => {
  // The range from 501 is added between two restores that skip 20 numbers each, so it starts at 541. If skipping ended
  // before the second restore, the range no longer counts as changed, and starts at 501.
  for (const [isEnded, expected] of [
    [false, 541],
    [true, 501],
  ] as const) {
    const { world, restoreTo, next, end } = sequence({ ranges: [range(1, 43)] }, 3);
    restoreTo(23);
    world.configured("FE", { ranges: [range(1, 43), LATER] });
    if (isEnded) end();
    restoreTo(43);
    t.same(next(1), [expected]);
  }
});

t.test("a lost tenant that gets a lower range also skips where it would have begun before", async (t) => {
  // Under the shared definition, the tenant's lost draws would have begun at 501. Its counter therefore skips 20
  // numbers twice: at the start of its new range (to 21), and again at 501 (to 521).
  for (const ranges of [[LATER], [range(1, 21, YESTERDAY), LATER]]) {
    const { world, restoreTo } = sequence({ ranges, perTenant: true }, 0);
    restoreTo(520);
    world.configured("acme:FE", { ranges: [range(1, 21), LATER] });
    t.same([world.number("acme:FE"), world.number("acme:FE")], ["21", "521"]);
  }
});

t.test("a lost tenant skips at its former start even if new lower ranges use up the distance", async (t) => {
  const { world, restoreTo } = sequence({ ranges: [range(1, 5, YESTERDAY), LATER], perTenant: true }, 0);
  restoreTo(520);
  world.configured("acme:FE", { ranges: [range(11, 30), LATER] });
  t.equal(world.number("acme:FE"), "521");
});
