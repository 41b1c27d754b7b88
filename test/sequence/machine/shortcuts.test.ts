import t from "tap";
import { ALL_DAYS } from "../../../src/sequence/definition/closed-periods.js";
import { rulesAt } from "../../../src/sequence/levels.js";
import { dryRun } from "../../../src/sequence/machine/dry-run.js";
import {
  countMonths,
  type ExportPage,
  exportRecords,
  findPeriod,
  searchCounter,
  tryDefinitions,
  validateSeries,
} from "../../../src/sequence/public/queries.js";
import { countByMonth, numbersByMonth } from "../../../src/sequence/report/month-counts.js";
import { selects, sortKey } from "../../../src/sequence/tenants.js";
import { batch, configure, draw, NOWHERE, NumberingWorld, release, reset, voided } from "../world.js";

// Each query here saves work in some way, and must give what the long way gives.

t.test("a scan of many sequences finds each one's series, wherever a page of rows ends", async (t) => {
  const world = new NumberingWorld();
  // Sequences are listed in another order than their series' rows have: A-B's precede A's, and tenants come last.
  const siteCounts = { A: 3, "A-B": 99, A0: 100, B: 0, C: 101, D: 1, a: 2, "Acme:A": 250, "Acme:D": 1, "b:A": 1 };
  const expected: (readonly [string, string])[] = [];
  for (const [prefix, count] of Object.entries(siteCounts).sort(([a], [b]) => (sortKey(a) < sortKey(b) ? -1 : 1))) {
    world.configured(prefix, { scope: "site", template: "{PREFIX}-{SITE}-{SEQ:4}" });
    const sites = Array.from({ length: count }, (_, index) => `S${1000 + index}`);
    for (const site of sites) world.drawn(draw(prefix, { scope: { ...NOWHERE, site } }));
    expected.push(...sites.map((site) => [prefix, `site=${site}`] as const));
  }
  for (const pattern of [undefined, "*", "*:A", "Acme:*", ...Object.keys(siteCounts)]) {
    const { series } = await world.found(validateSeries, { prefix: pattern, after: undefined, limit: 1000 });
    t.same(
      series.map(({ prefix, scopeKey }) => [prefix, scopeKey]),
      expected.filter(([prefix]) => pattern === undefined || selects(pattern, prefix)),
      pattern ?? "all sequences",
    );
  }
});

t.test("a search by counter takes the 50 series that drew last, and those of one entry by name", async (t) => {
  const world = new NumberingWorld();
  const nameOf = (index: number) => `S${100 + index}X`;
  // The names are neither in the order of their draws nor in its reverse.
  const entries = Array.from({ length: 30 }, (_, entry) => [0, 30].map((half) => nameOf(half + ((entry * 7) % 30))));
  for (const prefixes of entries) world.entry(prefixes.map((prefix) => draw(prefix)));
  const { numbers } = await world.found(searchCounter, { prefix: undefined, counter: 1 });
  t.same(
    numbers.map(({ draw }) => draw.prefix),
    entries.toReversed().flat().slice(0, 50),
  );
});

t.test("counts by month that skip runs of draws equal those of every exported record", async (t) => {
  const world = new NumberingWorld();
  const prefix = "INV";
  const drawRun = (documentDate: string, site: string) => {
    const more = { documentDate, scope: { ...NOWHERE, site } };
    for (let entry = 0; entry < 5; entry++) world.entry([draw(prefix, more), batch(prefix, 2, more)]);
  };
  const scope = { ...NOWHERE, site: "BER" };
  world.configured(prefix, { scope: "site", template: "{PREFIX}-{SITE}-{SEQ:4}", gapPolicy: "reuse" });
  drawRun("2026-10-30", "BER");
  drawRun("2026-10-30", "HAM");
  drawRun("2026-11-02", "BER");
  t.match(world.apply(voided(prefix, 7, { scopeKey: "site=BER" })), { kind: "voided" });
  t.match(world.apply(release({ prefix, scopeKey: "site=BER", counter: 20 })), { kind: "released" });
  drawRun("2026-11-02", "BER");
  t.match(world.apply(reset(prefix, 500, { scope })), { kind: "reset" });
  drawRun("2026-11-02", "BER");
  world.configured(prefix, { step: 10 });
  drawRun("2026-11-02", "BER");

  const { calendars } = await world.found(findPeriod, { prefix, period: "" });
  const numbers = numbersByMonth(calendars, ALL_DAYS);
  for (let after: number | undefined = 0; after !== undefined; ) {
    const page: ExportPage = await world.found(exportRecords, { prefix, after, until: 0 });
    for (const line of page.lines) numbers.read(JSON.parse(line));
    after = page.next;
  }
  const expected = [...numbers.series.values()].flatMap((series) =>
    Array.from(countByMonth(series, world.time), (count) => ({ series: series.name, count })),
  );
  const counts = await world.found(countMonths, { prefix, days: ALL_DAYS, calendars, time: world.time });
  t.equal(counts.length, 3);
  t.strictSame(counts, expected);
});

t.test("a plan that pauses gives each change the outcome that it has in one dry run", async (t) => {
  const world = new NumberingWorld();
  world.configured("OLD", { template: "{PREFIX}-{SEQ:4}" });
  const others = (first: number) => Array.from({ length: 60 }, (_, index) => configure(`S${first + index}X`, {}));
  const commands = [
    configure("SALE", { perTenant: true, template: "{PREFIX}/{SEQ:3}" }),
    ...others(100),
    // This copies a definition that only an earlier slice has created.
    configure("acme:SALE", { description: "Acme's sales" }),
    configure("OLD", { start: 5 }),
    ...others(200),
    configure("OLD", { step: 2 }),
    ...others(300),
  ];
  const { level, time } = world;
  let pauses = 0;
  const queries = world.queries(async () => void pauses++);
  const outcomes = await queries.run(tryDefinitions, commands, time, level);
  const results = (all: typeof outcomes) => all.map(({ prefix, before, result }) => ({ prefix, before, result }));
  t.strictSame(results(outcomes), results(dryRun(world.state, commands, { time, rules: rulesAt(level) })));
  t.same(outcomes.find(({ prefix }) => prefix === "acme:SALE")?.nextNumbers[0], "SALE/001");
  t.ok(pauses >= 4, `it pauses ${pauses} times`);
});

t.test("a plan doesn't pause between two changes of one sequence", async (t) => {
  const world = new NumberingWorld();
  world.number("OLD");
  const others = Array.from({ length: 60 }, (_, index) => configure(`S${index}X`, {}));
  const commands = [configure("OLD", { description: "first" }), ...others, configure("OLD", { description: "last" })];
  const queries = world.queries(() => Promise.reject(new Error("the query paused")));
  const outcomes = await queries.run(tryDefinitions, commands, world.time);
  t.equal(outcomes.at(-1)?.before?.description, "first");
});
