import t from "tap";
import type { Command } from "../../../src/sequence/command.js";
import { daysOfPeriod } from "../../../src/sequence/definition/closed-periods.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { type GrantedRanges, RANGES_MAX } from "../../../src/sequence/definition/ranges.js";
import {
  buildPeriodReport,
  findPeriod,
  listGaps,
  listUpcomingLimits,
  previewNumbers,
  readStatus,
} from "../../../src/sequence/public/queries.js";
import {
  batch,
  closePeriod,
  configure,
  counters,
  DAY_MS,
  draw,
  importing,
  NOBODY,
  NOWHERE,
  NumberingWorld,
  release,
  reserve,
} from "../world.js";

const range = (start: number, maximum: number, validUntil = "", validFrom = "") => ({
  start,
  maximum,
  validFrom,
  validUntil,
});
const [FIRST, SECOND] = [range(101, 200), range(501, 600)];
/** The two reasons that Folio records for a gap in a granted range. */
const EXPIRED = "the range expired before these numbers were used";
const ADDED = "the range was added after the counter had passed it";

function withRanges(ranges: GrantedRanges, more: DefinitionChange = {}): NumberingWorld {
  const world = new NumberingWorld();
  world.configured("FE", { template: "FE{SEQ}", ranges, ...more });
  return world;
}

/** The skipped numbers of FE, each gap as "first-last reason". */
async function gaps(world: NumberingWorld): Promise<string[]> {
  const page = await world.found(listGaps, { prefix: "FE", after: undefined, limit: 100, states: ["skipped"] });
  return page.gaps.map(({ first, last, changes }) => `${first}-${last} ${changes.at(-1)?.reason}`);
}

/**
 * The total, gaps and jumps in FE's report for a period. It covers the first 1000 audit records, which is all of them.
 */
async function report(world: NumberingWorld, period = "2026-11") {
  const { calendars, definition } = await world.found(findPeriod, { prefix: "FE", period });
  const days = daysOfPeriod(definition, period) ?? { first: 0, last: 0 };
  const { lists } = await world.found(buildPeriodReport, {
    prefix: "FE",
    days,
    calendars,
    record: 1000,
    time: world.time,
  });
  const listed = lists.gaps.map((gap) => `${gap.first_counter}-${gap.last_counter} ${gap.reason}`);
  return { total: lists.total, gaps: listed, jumps: lists.jumps };
}

t.test("the next range can be added in advance, and draws move on to it when the current one is used up", async (t) => {
  const world = new NumberingWorld();
  world.configured("FE", {
    template: "FE{SEQ}",
    profile: "granted",
    start: 101,
    maximum: 200,
    validUntil: "2027-01-31",
  });
  world.drawn(batch("FE", 92));
  const { definition } = world.configured("FE", {
    ranges: [range(101, 200, "2027-01-31"), range(501, 600, "2027-06-30")],
  });
  t.match(definition, { start: 101, maximum: 600, validFrom: "", validUntil: "2027-06-30" });
  const drawn = Array.from({ length: 11 }, () => world.drawn(draw("FE")));
  t.same(drawn.flatMap(counters), [193, 194, 195, 196, 197, 198, 199, 200, 501, 502, 503]);
  t.equal(drawn.at(-1)?.definition.version, definition.version, "a draw doesn't change the definition");
  t.same(await gaps(world), []);
  t.same(await report(world), { total: 103, gaps: [], jumps: [] });
});

t.test("a draw only skips a range that has expired both today and on the document's date", async (t) => {
  const world = withRanges([range(101, 200, "2026-11-20"), SECOND]);
  world.number("FE");
  t.match(world.refused(draw("FE", { documentDate: "2026-12-20" })), {
    field: "documentDate",
    detail: "the range 101 to 200 of FE is not valid on 2026-12-20: it is only valid until 2026-11-20",
  });
  world.time += DAY_MS;
  t.equal(world.number("FE", { documentDate: "2026-11-20" }), "FE102");
  t.equal(world.number("FE"), "FE501");
  t.equal(world.number("FE", { documentDate: "2026-11-20" }), "FE502", "the counter never goes back");
  t.same(await gaps(world), [`103-200 ${EXPIRED}`]);
  t.same(await report(world), { total: 4, gaps: [`103-200 ${EXPIRED}`], jumps: [] });
  world.configured("FE", { ranges: [SECOND] });
  t.same(await gaps(world), [`103-200 ${EXPIRED}`], "a gap keeps its reason when its range is dropped");
});

t.test("a batch or a reservation never spans two ranges", async (t) => {
  const world = withRanges([FIRST, range(201, 300)]);
  world.drawn(batch("FE", 97));
  for (const command of [batch("FE", 4), reserve("FE", 1000, { count: 4 })]) {
    t.match(world.refused(command), {
      code: "EXHAUSTED",
      field: "count",
      detail: /only 3 left in its range 101 to 200/,
    });
  }
  t.same(counters(world.drawn(batch("FE", 3))), [198, 199, 200]);
  world.drawn(batch("FE", 100));
  t.match(world.refused(draw("FE")), { code: "EXHAUSTED", detail: /add-range/ });
});

t.test("released numbers are only reused while the counter is in their range", async (t) => {
  const world = withRanges([range(1, 3), SECOND], { gapPolicy: "reuse" });
  const giveBack = (counter: number) => world.apply(release({ prefix: "FE", counter }));
  world.drawn(batch("FE", 3));
  giveBack(2);
  t.match(world.refused(batch("FE", 2, { contiguous: false })), { detail: /only 1 left/ });
  t.same([world.number("FE"), world.number("FE")], ["FE2", "FE501"]);
  giveBack(1);
  t.equal(world.number("FE"), "FE502");
});

t.test(
  "numbers of an earlier range can be imported once that range is added, and its unused numbers are gaps",
  async (t) => {
    const world = withRanges([SECOND]);
    const imported = (first: number, documentDate = "2026-11-02") =>
      importing("FE", first, {
        count: 2,
        documentDate,
        expectedVersion: world.configured("FE", {}).definition.version,
      });
    t.match(world.apply(imported(501)), { kind: "takenOver" });
    t.match(world.refused(imported(101)), { detail: /the counter 101 is in none of the ranges of FE/ });
    world.configured("FE", { ranges: [range(101, 200, "2026-11-10"), SECOND] });
    t.same(await gaps(world), [`101-200 ${ADDED}`]);
    t.match(world.refused(imported(101, "2026-11-11")), { field: "documentDate" });
    t.match(world.refused(imported(200)), { detail: /the counter 201/ });
    t.match(world.apply(imported(101)), { kind: "takenOver" });
    t.equal(world.number("FE"), "FE503");
    t.same(await report(world), { total: 5, gaps: [`103-200 ${ADDED}`], jumps: [] });

    const number = { provenance: NOBODY, prefix: "FE", period: "", scopeKey: "", fullNumber: "", messageId: "" };
    const corrected = (counter: number): Command => {
      return {
        kind: "correctDate",
        ...number,
        counter,
        date: "2026-11-02",
        documentDate: "2026-11-11",
        reason: "a typo",
      };
    };
    t.match(world.refused(corrected(101)), { detail: /the range 101 to 200 of FE is not valid on 2026-11-11/ });
    t.match(world.apply(corrected(501)), { kind: "dateCorrected" });
  },
);

t.test("a range that is added between two others changes no closed month", async (t) => {
  const world = withRanges([range(1, 1), SECOND]);
  t.same([world.number("FE"), world.number("FE")], ["FE1", "FE501"]);
  world.time += 20 * DAY_MS;
  t.match(world.apply(closePeriod("FE", "2026-11", "hard")), { kind: "periodClosed" });
  world.configured("FE", { ranges: [range(1, 1), FIRST, SECOND] });
  await world.restart();
  t.same(await gaps(world), [`101-200 ${ADDED}`]);
  t.same((await report(world)).gaps, []);
  t.same((await report(world, "2026-12")).gaps, [`101-200 ${ADDED}`]);
});

t.test("a restore's safety distance counts the granted numbers that haven't expired", async (t) => {
  const world = withRanges([range(1, 10), range(21, 30, "2026-11-01"), SECOND]);
  world.drawn(batch("FE", 6));
  // Skipping 9 granted numbers after number 6 passes 7 to 10 and 501 to 505. The expired 21 to 30 don't count.
  const skip = { since: world.index + 1, distance: 9, lost: [] };
  world.apply({ kind: "noteRestore", provenance: NOBODY, predecessors: [], skip, reason: "restored" });
  t.equal(world.number("FE"), "FE506");
  t.match(await gaps(world), [/^7-10 safety distance/, /^21-30 safety distance/, /^501-505 safety distance/]);
});

t.test("a status counts the next range after the used-up one has been dropped", async (t) => {
  const next = range(501, 600, "2027-06-30");
  const world = withRanges([range(101, 200, "2027-06-30"), next], { profile: "granted" });
  world.drawn(batch("FE", 100));
  world.configured("FE", { ranges: [next] });
  t.same((await world.found(listUpcomingLimits, {})).near, []);
  t.not((await world.found(readStatus, { prefix: "FE", scope: NOWHERE })).remaining, 0);
  t.equal(world.number("FE"), "FE501");
});

t.test("a used-up range may be dropped, but the one in use can't shrink below the counter", async (t) => {
  const world = withRanges([FIRST, SECOND]);
  world.drawn(batch("FE", 50));
  for (const ranges of [[SECOND], [range(101, 149), SECOND]]) {
    t.match(world.refused(configure("FE", { ranges })), { code: "CONFLICT", field: "ranges" });
  }
  world.configured("FE", { ranges: [range(101, 150), SECOND] });
  world.configured("FE", { ranges: [SECOND] });
  t.equal(world.number("FE"), "FE501");
  t.same(await gaps(world), []);
});

t.test("with ranges, start, maximum and the validity dates can be resent unchanged, but not changed", async (t) => {
  const world = withRanges([FIRST, SECOND]);
  const span = { start: 101, maximum: 600, validFrom: "", validUntil: "" };
  t.match(world.configured("FE", span), { changed: false });
  for (const change of [{ start: 1 }, { maximum: 700 }, { validFrom: "2026-01-01" }, { validUntil: "2027-01-01" }]) {
    t.match(world.refused(configure("FE", change)), { field: Object.keys(change)[0], detail: /change ranges instead/ });
  }
  const ranges = [FIRST, SECOND, range(701, 800)];
  t.match(world.configured("FE", { ...span, ranges }).definition, { maximum: 800, ranges });
  t.match(world.configured("FE", { ranges: [], maximum: 900 }).definition, { start: 101, maximum: 900, ranges: [] });
});

t.test("invalid lists of ranges, and settings that are incompatible with ranges, are rejected", async (t) => {
  const many = Array.from({ length: RANGES_MAX + 1 }, (_, index) => range(index, index));
  const changes: readonly DefinitionChange[] = [
    { ranges: many },
    { ranges: [range(2, 1)] },
    { ranges: [SECOND, FIRST] },
    { ranges: [FIRST, range(200, 300)] },
    { ranges: [range(1, 2, "2026-02-30")] },
    { ranges: [range(1, 2, "2026-01-01", "2026-01-02")] },
    { ranges: [FIRST], profile: "chained" },
    { ranges: [FIRST], step: 2 },
    { ranges: [FIRST], template: "{YYYY}-{SEQ}", resetRule: "yearly" },
    { ranges: [FIRST], template: "{SITE}-{SEQ}", scope: "site" },
  ];
  const fields = changes.map((change) => new NumberingWorld().refused(configure("FE", change)).field);
  t.same(fields, [...Array(7).fill("ranges"), "step", "resetRule", "scope"]);
  t.match(withRanges(many.slice(1)).drawn(draw("FE")), { ranges: [{ first: 1 }] });
});

t.test("each tenant's copy can have its own ranges", async (t) => {
  const world = withRanges([FIRST], { perTenant: true });
  world.configured("acme:FE", { ranges: [SECOND] });
  t.same([world.number("acme:FE"), world.number("globex:FE")], ["FE501", "FE101"]);
});

t.test("a status and a preview count and show every range that can still be used", async (t) => {
  const world = withRanges([range(1, 1000), range(1001, 1100), range(1201, 1300, "2026-11-01"), range(1501, 1505)]);
  world.drawn(batch("FE", 1000));
  world.drawn(batch("FE", 99));
  const asked = { prefix: "FE", scope: NOWHERE };
  t.match(await world.found(readStatus, { ...asked }), { nextCounter: 1100, remaining: 6 });
  t.same((await world.found(previewNumbers, { ...asked, count: 3 })).fullNumbers, ["FE1100", "FE1501", "FE1502"]);
});

t.test("warnings about exhaustion and expiry only consider the ranges that can still be used", async (t) => {
  const world = withRanges([range(1, 100, "2027-12-31")]);
  // The kinds of limit that FE is close to: "range" (its numbers are running out) or "validity" (its dates are).
  const near = async () => (await world.found(listUpcomingLimits, {})).near.map((limit) => limit.kind);
  const setNext = (...next: ReturnType<typeof range>[]) =>
    world.configured("FE", { ranges: [range(1, 100, "2027-12-31"), ...next] });
  world.drawn(batch("FE", 100));
  t.same(await near(), ["range"]);
  setNext(range(501, 510, "2026-11-25"));
  t.same(await near(), ["validity"], "a range that is used up doesn't count");
  setNext(range(501, 510, "2026-11-25"), range(601, 700, "", "2026-11-27"));
  t.same(await near(), ["validity"], "no range is valid on 26 November");
  setNext(range(501, 510, "2026-11-25"), range(601, 700, "", "2026-11-26"));
  t.same(await near(), []);
});
