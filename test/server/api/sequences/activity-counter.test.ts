import t from "tap";
import { DrawTally } from "../../../../src/server/api/sequences/activity-counter.js";

const HOUR = 3_600_000;
const NOON = Date.UTC(2026, 11, 18, 12, 10);
const NEW_YORK = [{ from: 0, offsetSeconds: -5 * 3600 }];

t.test("drawn numbers are counted per hour, and the counts expire after a day", async (t) => {
  const tally = new DrawTally();
  tally.advance(NOON);
  tally.add("A", NOON, 3);
  tally.add("A", NOON - HOUR, 2);
  tally.add("A", NOON - 23 * HOUR, 1);
  tally.add("A", NOON - 26 * HOUR, 100);
  t.same(tally.byHour("A"), [1, ...Array.from({ length: 21 }, () => 0), 2, 3]);
  t.same(
    tally.byHour("B"),
    Array.from({ length: 24 }, () => 0),
  );
  tally.advance(NOON + 22 * HOUR);
  t.same(tally.byHour("A"), [2, 3, ...Array.from({ length: 22 }, () => 0)]);
  tally.advance(NOON + 48 * HOUR);
  t.same(tally.byHour("A").at(-1), 0);
  t.equal(tally.today("A", []), 0);
});

t.test("the daily count starts at midnight in the sequence's time zone", async (t) => {
  const tally = new DrawTally();
  tally.advance(NOON);
  tally.add("A", Date.UTC(2026, 11, 18, 4, 59), 1);
  tally.add("A", Date.UTC(2026, 11, 18, 5, 0), 10);
  tally.add("A", Date.UTC(2026, 11, 17, 23, 59), 100);
  t.equal(tally.today("A", []), 11);
  t.equal(tally.today("A", NEW_YORK), 10);
});
