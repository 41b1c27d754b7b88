import { deepStrictEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { civilFromDays, daysFromCivil, formatCivilDate } from "../../../src/sequence/definition/civil-date.js";
import { CLOSINGS_MAX, type ClosingMode, dayText, withDays } from "../../../src/sequence/definition/closed-periods.js";
import { holds } from "../holds.js";
import { closePeriod, confirm, DAY_MS, draw, NOBODY, NumberingWorld, reserve, reset } from "../world.js";

const ADMINISTRATOR = { ...NOBODY, isAdministrator: true };

t.test(
  "only administrators can draw numbers in a soft-closed period, and no one can in a hard-closed one",
  async (t) => {
    const world = new NumberingWorld();
    world.number("INV");
    const october = { documentDate: "2026-10-31" };
    t.match(world.apply(closePeriod("INV", "2026-10", "soft")), {
      kind: "periodClosed",
      firstDay: "2026-10-01",
      lastDay: "2026-10-31",
      changed: true,
    });
    const closed = {
      code: "CONFLICT",
      field: "documentDate",
      detail: /2026-10-31 is in a closed period.*only administrators/,
    };
    t.match(world.refused(draw("INV", october)), closed);
    t.equal(world.number("INV", { ...october, provenance: ADMINISTRATOR }), "INV000002");
    t.equal(world.number("INV", { documentDate: "2026-11-01" }), "INV000003");
    await world.restart();
    t.match(world.refused(draw("INV", october)), closed);

    t.match(world.apply(closePeriod("INV", "2026-10", "open")), { changed: true });
    t.equal(world.number("INV", october), "INV000004");
    world.apply(closePeriod("INV", "2026-Q3", "hard"));
    const september = draw("INV", { documentDate: "2026-09-30", provenance: ADMINISTRATOR });
    t.match(world.refused(september), { detail: /permanently closed from 2026-07-01 to 2026-09-30/ });
    t.match(world.refused(closePeriod("INV", "2026-09-01", "open")), { code: "CONFLICT", field: "period" });
    t.match(
      world.apply(closePeriod("INV", "2026-09", "soft")),
      { changed: false },
      "a soft close doesn't downgrade a hard close",
    );
    t.match(world.refused(september), { detail: /permanently closed/ });
  },
);

t.test(
  "a closed period rejects new draws and reservations, but retries of earlier draws still return their numbers",
  (t) => {
    const world = new NumberingWorld();
    t.equal(world.number("INV", { documentRef: "A" }), "INV000001");
    // A late reservation only draws its number when it is confirmed, so closing the period blocks the confirmation.
    const ticket = world.apply(reserve("INV", DAY_MS, { late: true }));
    const reservation = ticket.kind === "reserved" ? ticket.messageId : "";
    world.apply(closePeriod("INV", "2026-11-20", "soft"));
    t.equal(world.number("INV", { documentRef: "A" }), "INV000001");
    t.match(world.refused(reserve("INV", DAY_MS)), { code: "CONFLICT", field: "documentDate" });
    t.match(world.refused(confirm({ prefix: "INV", reservation })), { code: "CONFLICT", field: "documentDate" });
    t.match(world.apply(confirm({ prefix: "INV", reservation, provenance: ADMINISTRATOR })), { kind: "confirmed" });
    t.end();
  },
);

t.test("the counter of a hard-closed period can't be reset", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { template: "{YYYY}-{SEQ}", resetRule: "yearly" });
  world.apply(closePeriod("INV", "2025-11", "hard"));
  t.match(
    world.apply(reset("INV", 9, { period: "2025" })),
    { kind: "reset" },
    "a year can be reset while some of its months are open",
  );
  world.apply(closePeriod("INV", "2025", "hard"));
  t.match(world.refused(reset("INV", 10, { period: "2025" })), { code: "CONFLICT", field: "period" });
  t.match(world.apply(reset("INV", 10)), { kind: "reset", period: "2026" });
  t.end();
});

t.test("closing a year closes the sequence's fiscal year, regardless of its reset rule", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { fiscalYearStart: 4, fiscalYearStartDay: 6 });
  t.match(world.apply(closePeriod("INV", "2026", "soft")), { firstDay: "2025-04-06", lastDay: "2026-04-05" });
  t.match(world.apply(closePeriod("INV", "2026-W53", "soft")), { firstDay: "2026-12-28", lastDay: "2027-01-03" });
  for (const period of ["", "2026-13", "2026-02-30", "2025-W53", "November"]) {
    t.match(world.refused(closePeriod("INV", period, "soft")), { code: "VALIDATION_ERROR", field: "period" }, period);
  }
  t.match(world.refused(closePeriod("INV", "2026", "shut")), { code: "VALIDATION_ERROR", field: "mode" });
  t.match(world.refused(closePeriod("NONE", "2026", "soft")), { code: "NOT_FOUND", field: "prefix" });
  t.end();
});

t.test("the number of closed date ranges per sequence is limited, and deleting the sequence removes them", (t) => {
  const world = new NumberingWorld();
  world.number("INV");
  const day = daysFromCivil({ year: 2020, month: 1, day: 1 });
  // Close every second day, so that no two ranges merge.
  for (let one = 0; one < CLOSINGS_MAX; one++) world.apply(closePeriod("INV", dayText(day + 2 * one), "soft"));
  t.match(world.refused(closePeriod("INV", "2000", "soft")), {
    code: "CONFLICT",
    detail: /500 separate closed ranges/,
  });
  t.match(
    world.apply(closePeriod("INV", dayText(day + 1), "soft")),
    { changed: true },
    "a range that merges with its neighbours is accepted at the limit",
  );
  const force = { kind: "delete", provenance: NOBODY, prefix: "INV", reason: "slip", force: true } as const;
  world.apply(force);
  t.equal(world.number("INV", { documentDate: dayText(day) }), "INV000001");
  t.end();
});

t.test("closed date ranges match a naive model that tracks each day separately", (t) => {
  const DAYS = 60;
  const change = fc.record({
    first: fc.nat(DAYS - 1),
    length: fc.integer({ min: 1, max: 20 }),
    // `undefined` reopens the days.
    mode: fc.constantFrom<ClosingMode | undefined>("soft", "soft", "hard", undefined, undefined),
  });
  holds(
    t,
    fc.property(fc.array(change, { maxLength: 12 }), (changes) => {
      const notes = new Map<number, ClosingMode>();
      let closings: ReturnType<typeof withDays> = [];
      for (const { first, length, mode } of changes) {
        const last = first + length - 1;
        closings = withDays(closings, { first, last }, mode);
        for (let day = first; day <= last; day++) {
          if (notes.get(day) === "hard") continue;
          if (mode === undefined) notes.delete(day);
          else notes.set(day, mode);
        }
      }
      for (let day = -1; day < DAYS + 21; day++) {
        const found = closings.filter(({ first, last }) => first <= day && day <= last).map(({ mode }) => mode);
        deepStrictEqual(found, notes.has(day) ? [notes.get(day)] : [], formatCivilDate(civilFromDays(day)));
      }
      const touching = closings.filter(({ first, mode }, index) => {
        const before = closings[index - 1];
        return before !== undefined && (before.last >= first || (before.last + 1 === first && before.mode === mode));
      });
      t.same(touching, [], "the ranges are sorted and fully merged");
    }),
    { numRuns: 300 },
  );
  t.end();
});
