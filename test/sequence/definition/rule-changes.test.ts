import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import type { DefinitionChange } from "../../../src/sequence/definition/definition.js";
import { findNumber, listGaps, validateSeries } from "../../../src/sequence/public/queries.js";
import { batch, configure, draw, NumberingWorld, release, voided } from "../world.js";

/** The sequence's gaps, each as "period: first to last, reason". */
async function gaps(world: NumberingWorld, prefix = "P"): Promise<readonly string[]> {
  const response = await world.found(listGaps, {
    prefix,
    after: undefined,
    limit: 1000,
    states: ["released", "void", "skipped"],
  });
  return response.gaps.map(({ period, first, last, changes }) => {
    const reason = String(changes.at(-1)?.reason ?? "without a reason");
    return `${period}: ${first} to ${last}, ${reason}`;
  });
}

/** Checks that validation finds no problem in sequence P, and returns how many skipped numbers it counted. */
async function skipped(world: NumberingWorld): Promise<number> {
  const response = await world.found(validateSeries, { prefix: "P", after: undefined, limit: 1000 });
  t.same(
    response.series.flatMap(({ problems }) => problems),
    [],
  );
  return response.series.reduce((count, { states }) => count + states.skipped, 0);
}

t.test("after the reset rule changes, numbers drawn under the old rule aren't reported as gaps", async (t) => {
  const template = "{YYYY}{MM}{DD}-{IYYY}{WW}-{SITE}-{SEQ:4}";
  const rules: readonly DefinitionChange[] = [
    { resetRule: "yearly" },
    { resetRule: "quarterly" },
    { resetRule: "monthly" },
    { resetRule: "weekly" },
    { resetRule: "daily" },
    { scope: "site" },
    { resetRule: "yearly", fiscalYearStart: 4 },
  ];
  for (const rule of rules) {
    const world = new NumberingWorld();
    const scope = { site: "A", partition: "", documentType: "" };
    const numberOf = () => world.number("P", { scope }).slice(-4);
    world.configured("P", { template });
    t.equal(numberOf(), "0001");
    world.configured("P", rule);
    t.equal(numberOf(), "0002", JSON.stringify(rule));
    t.same(await gaps(world), []);
    world.configured("P", { resetRule: "never", scope: "global", fiscalYearStart: 1 });
    t.equal(numberOf(), "0003");
    t.same(await gaps(world), [], "restoring the old rule doesn't turn the new rule's numbers into gaps");
    t.equal(await skipped(world), 0);
  }
});

t.test("changing a sequence's start or step doesn't cause false gaps to be reported", async (t) => {
  const world = new NumberingWorld();
  world.configured("P", { start: 100 });
  world.drawn(batch("P", 2));
  world.configured("P", { start: 1, step: 10 });
  t.same(await gaps(world), []);
  world.drawn(draw("P"));
  t.same(await gaps(world), []);
  t.equal(await skipped(world), 0);
});

t.test("numbers skipped by a reset remain a gap, before and after a rule change", async (t) => {
  const world = new NumberingWorld();
  world.configured("P", { template: "{YYYY}-{SEQ:4}" });
  world.drawn(draw("P"));
  world.reset("P", 4, { reason: "a lost pad" });
  world.configured("P", { resetRule: "yearly" });
  t.equal(world.number("P"), "2026-0002");
  world.reset("P", 6, { reason: "a burnt pad" });
  t.equal(world.number("P"), "2026-0007");
  // The first gap has no period, because it is in the series from before the yearly rule.
  t.same(await gaps(world), [": 2 to 4, a lost pad", "2026: 3 to 6, a burnt pad"]);
  world.apply(voided("P", 7, { period: "2026" }));
  world.reset("P", 0, { force: true });
  world.reset("P", 3, { reason: "in the second round" });
  t.equal(world.number("P"), "2026-0004");
  t.same(await gaps(world), [": 2 to 4, a lost pad", "2026: 1 to 3, in the second round"]);
});

t.test(
  "a calendar year's counter starts from the beginning even if a fiscal year with the same name has issued numbers",
  async (t) => {
    const world = new NumberingWorld();
    world.time = Date.UTC(2026, 11, 20);
    world.configured("P", { template: "{YYYY}{MM}-{SEQ:4}", resetRule: "yearly", fiscalYearStart: 4 });
    const december = world.drawn(batch("P", 3));
    // A fiscal year is named after the year in which it ends. Calendar year 2027 will therefore need another name for
    // its series, "2027-FY01" (the year that starts in month 01).
    t.equal(december.period, "2027");
    world.configured("P", { fiscalYearStart: 1 });
    t.equal(world.number("P"), "202612-0004", "the current year continues above its issued numbers");
    world.time = Date.UTC(2027, 0, 2);
    t.match(world.reset("P", 0), { oldValue: 0 });
    t.match(
      world.reset("P", 0, { period: "2027" }),
      { period: "2027-FY01" },
      "the plain year name refers to the new series",
    );
    const january = world.drawn(draw("P"));
    t.match([january.period, january.epoch, january.ranges], ["2027-FY01", 0, [{ first: 1 }]]);
    world.apply(release({ prefix: "P", period: "2027", counter: 2, reason: "of December" }));
    t.same(await gaps(world), ["2027: 2 to 2, of December"]);
    world.time = Date.UTC(2028, 0, 2);
    t.equal(world.drawn(draw("P")).period, "2028", "a year that was never used as a fiscal year keeps its plain name");
    const found = await world.query(findNumber, { fullNumber: "202701-0001", prefix: "P" });
    t.match(found, { numbers: [{ period: "2027-FY01", counter: 1 }] });
  },
);

t.test("switching back to a fiscal year resumes its counter", (t) => {
  const world = new NumberingWorld();
  world.configured("P", { template: "{YYYY}{MM}-{SEQ:4}", resetRule: "yearly", fiscalYearStart: 4 });
  world.drawn(batch("P", 3));
  world.configured("P", { fiscalYearStart: 1 });
  world.configured("P", { fiscalYearStart: 4 });
  t.match(world.drawn(draw("P")), { period: "2027", ranges: [{ first: 4 }] });
  world.configured("P", { resetRule: "monthly" });
  world.configured("P", { resetRule: "yearly" });
  t.match(world.drawn(draw("P")), { period: "2027", ranges: [{ first: 5 }] });
  t.end();
});

t.test("a series that level 3 shared between a fiscal and a calendar year continues after the upgrade", (t) => {
  const world = new NumberingWorld();
  world.level = 3;
  world.time = Date.UTC(2026, 11, 20);
  world.configured("P", { template: "{YYYY}{MM}-{SEQ:4}", resetRule: "yearly", fiscalYearStart: 4 });
  world.drawn(batch("P", 3));
  world.configured("P", { fiscalYearStart: 1 });
  world.time = Date.UTC(2027, 0, 2);
  t.match(world.drawn(draw("P")), { period: "2027", ranges: [{ first: 4 }] });
  world.level = NEWEST_LEVEL;
  world.configured("P", { description: "of another level" });
  t.match(world.drawn(draw("P")), { period: "2027", ranges: [{ first: 5 }] });
  t.end();
});

t.test(
  "once the counter is reset in a new format, the maximum can be below the numbers of the old format",
  async (t) => {
    const world = new NumberingWorld();
    const refusalOf = (change: DefinitionChange) => world.refused(configure("P", change)).detail;
    world.configured("P", { template: "FE{SEQ}" });
    world.drawn(batch("P", 12));
    world.configured("P", { template: "FV{SEQ}" });
    t.match(refusalOf({ maximum: 10 }), "12", "not before the counter has started again");
    world.reset("P", 0);
    world.drawn(batch("P", 3));
    t.match(refusalOf({ maximum: 2 }), "3");
    world.configured("P", { maximum: 10 });
    world.drawn(batch("P", 7));
    t.equal(world.refused(draw("P")).code, "EXHAUSTED");
    t.match(refusalOf({ template: "FE{SEQ}" }), "12", "the old format needs its numbers back");
  },
);

t.test(
  "restarting one site's counter in a new format doesn't allow a maximum below another site's numbers",
  async (t) => {
    const world = new NumberingWorld();
    const at = (site: string) => ({ scope: { site, partition: "", documentType: "" } });
    world.configured("P", { template: "FE-{SITE}-{SEQ}", scope: "site" });
    for (const site of ["A", "B"]) world.drawn(batch("P", 12, at(site)));
    world.configured("P", { template: "FV-{SITE}-{SEQ}" });
    world.reset("P", 0, at("A"));
    t.equal(world.refused(configure("P", { maximum: 10 })).code, "CONFLICT");
  },
);
