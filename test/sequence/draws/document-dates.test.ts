import fc from "fast-check";
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { civilFromDays, daysFromCivil, formatCivilDate } from "../../../src/sequence/definition/civil-date.js";
import { holds } from "../holds.js";
import { configure, DAY_MS, draw, NumberingWorld, reserve, voided } from "../world.js";

// In these tests, today is Friday, 2026-11-20.

t.test("counters can restart weekly, quarterly, or at a fiscal year that begins on 6 April", (t) => {
  const world = new NumberingWorld();
  world.configured("W", { template: "{IYYY}-W{WW}-{SEQ}", resetRule: "weekly" });
  t.equal(world.number("W", { documentDate: "2026-12-31" }), "2026-W53-1");
  t.equal(world.number("W", { documentDate: "2027-01-03" }), "2026-W53-2");
  t.equal(world.number("W", { documentDate: "2027-01-04" }), "2027-W01-1");
  world.configured("Q", { template: "{YYYY}Q{Q}-{SEQ}", resetRule: "quarterly" });
  t.equal(world.number("Q"), "2026Q4-1");
  t.equal(world.number("Q", { documentDate: "2026-09-30" }), "2026Q3-1");
  t.equal(world.number("Q", { documentDate: "2026-10-01" }), "2026Q4-2");
  world.configured("UK", {
    template: "{FY:YY-YY}/{SEQ:3}",
    resetRule: "yearly",
    fiscalYearStart: 4,
    fiscalYearStartDay: 6,
  });
  t.equal(world.number("UK", { documentDate: "2026-04-05" }), "25-26/001");
  t.equal(world.number("UK", { documentDate: "2026-04-06" }), "26-27/001");
  t.equal(world.number("UK"), "26-27/002");
  t.end();
});

t.test("a definition can limit how far in the past or future a document may be dated", (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { daysAhead: 0, daysBack: 30 });
  const dated = (documentDate: string) => draw("INV", { documentDate });
  t.match(world.refused(dated("2026-11-21")), { field: "documentDate", detail: /2026-11-21 is later than today/ });
  t.match(world.refused(dated("2026-10-20")), { field: "documentDate", detail: /more than 30 days in the past/ });
  t.equal(world.number("INV", { documentDate: "2026-10-21" }), "INV000001");
  t.equal(world.number("INV", { documentDate: "2026-11-20" }), "INV000002");
  world.configured("INV", { daysAhead: 1 });
  t.equal(world.number("INV", { documentDate: "2026-11-21" }), "INV000003");
  t.end();
});

t.test(
  "a chronological sequence rejects a document dated before the previous one, without consuming a number",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("INV", { chronological: true, resetRule: "yearly", template: "{YYYY}-{SEQ}" });
    t.equal(world.number("INV", { documentDate: "2026-11-10", documentRef: "A" }), "2026-1");
    t.match(world.refused(draw("INV", { documentDate: "2026-11-09" })), {
      code: "CONFLICT",
      field: "documentDate",
      detail: /2026-11-09 is earlier than 2026-11-10/,
    });
    t.equal(world.number("INV", { documentDate: "2026-11-10" }), "2026-2");
    await world.restart();
    t.match(world.refused(draw("INV", { documentDate: "2026-11-09" })), { code: "CONFLICT" });
    t.equal(world.number("INV", { documentDate: "2025-12-31" }), "2025-1", "each series has its own date order");
    t.equal(world.number("INV"), "2026-3");
    t.equal(
      world.number("INV", { documentDate: "2026-11-10", documentRef: "A" }),
      "2026-1",
      "a retry with an earlier date is replayed",
    );
    t.match(world.refused(draw("INV", { documentDate: "2026-11-19" })), { code: "CONFLICT" });
    world.configured("INV", { chronological: false });
    t.equal(world.number("INV", { documentDate: "2026-11-19" }), "2026-4");
    world.configured("INV", { chronological: true });
    t.equal(
      world.number("INV", { documentDate: "2026-11-19" }),
      "2026-5",
      "the order is checked against the most recent draw's date",
    );
  },
);

t.test(
  "for numbers drawn before feature level 3, the chronological check uses the draw date instead of the document date",
  (t) => {
    const world = new NumberingWorld();
    world.level = 2;
    world.number("INV", { documentDate: "2026-11-01" });
    world.level = NEWEST_LEVEL;
    world.apply(configure("INV", { chronological: true }));
    t.match(world.refused(draw("INV", { documentDate: "2026-11-19" })), { detail: /earlier than 2026-11-20/ });
    t.equal(world.number("INV"), "INV000002");
    t.end();
  },
);

t.test("document dates in a chronological series never decrease, whatever dates are requested", (t) => {
  const today = daysFromCivil({ year: 2026, month: 11, day: 20 });
  holds(
    t,
    fc.property(
      fc.array(fc.record({ day: fc.integer({ min: -40, max: 40 }), wait: fc.constantFrom(0, 0, 1) }), {
        maxLength: 30,
      }),
      (draws) => {
        const world = new NumberingWorld();
        world.configured("INV", { chronological: true, template: "{YYYY}{MM}-{SEQ}", resetRule: "monthly" });
        const last = new Map<string, string>();
        for (const { day, wait } of draws) {
          world.time += wait * DAY_MS;
          const documentDate = formatCivilDate(civilFromDays(today + day));
          const month = documentDate.slice(0, 7);
          const isInOrder = documentDate >= (last.get(month) ?? "");
          const { kind } = world.apply(draw("INV", { documentDate }));
          if ((kind === "drawn") !== isInOrder) throw new Error(`${documentDate} after ${last.get(month)}: ${kind}`);
          if (isInOrder) last.set(month, documentDate);
        }
      },
    ),
    { numRuns: 200 },
  );
  t.end();
});

t.test("voiding a number that was dated ahead lets a chronological sequence continue", (t) => {
  const ahead = { documentDate: "2027-11-20" };
  // In a chronological sequence, a document that is dated a year ahead blocks every draw with today's date. Voiding
  // its number unblocks them.
  const voidIt = voided("INV", 1, { date: ahead.documentDate });
  const chronological = (level: number) => {
    const world = new NumberingWorld();
    world.level = level;
    world.configured("INV", { chronological: true });
    return world;
  };

  const current = chronological(NEWEST_LEVEL);
  current.number("INV", ahead);
  t.match(current.apply(voidIt), { kind: "voided" });
  t.match(current.apply(draw("INV")), { kind: "drawn" }, "the number no longer blocks draws");

  const upgraded = chronological(8);
  upgraded.number("INV", ahead);
  upgraded.level = NEWEST_LEVEL;
  t.match(upgraded.apply(voidIt), { kind: "voided" });
  t.match(upgraded.apply(draw("INV")), { kind: "drawn" }, "a number drawn before the upgrade no longer blocks draws");

  const expired = chronological(NEWEST_LEVEL);
  expired.apply(reserve("INV", 1000, ahead));
  expired.time += 2000;
  t.match(expired.apply(voidIt), { kind: "voided" });
  t.match(
    expired.apply(draw("INV")),
    { kind: "drawn" },
    "a number voided after its reservation expired no longer blocks draws",
  );
  t.end();
});
