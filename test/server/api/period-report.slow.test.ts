import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { isJournalKey } from "../../../src/raft/state-machine/journal.js";
import type { Days } from "../../../src/sequence/definition/closed-periods.js";
import { buildPeriodReport, type FoundPeriod, findPeriod } from "../../../src/sequence/public/queries.js";
import { LISTED_MAX } from "../../../src/sequence/report/period-records.js";
import type { Backend } from "../../../src/server/api/backend.js";
import type { PeriodReport } from "../../../src/server/api/periods/report-schema.js";
import type { Found } from "../../sequence/questions.js";
import {
  batch,
  closePeriod,
  DAY_MS,
  draw,
  importing,
  NOBODY,
  NOWHERE,
  NumberingWorld,
  release,
  reserve,
  voided,
} from "../../sequence/world.js";
import { domainBackend } from "./harness/domain-backend.js";
import { call, startTestServer } from "./harness/rest.js";

t.test("a period report is complete and consistent", async (t) => {
  const world = new NumberingWorld();
  const domain = await domainBackend(t, world);
  // A hook that runs just before the report's records are read, so that a test can draw at that moment.
  let beforeExport = (): unknown => undefined;
  const query: Backend["query"] = (asked, fields, consistency) => {
    if (Object.is(asked, buildPeriodReport)) beforeExport();
    return domain.query(asked, fields, consistency);
  };
  const { app } = await startTestServer(t, { backend: { ...domain, query } });
  const ask = (prefix: string, period: string) =>
    call(app, { url: `/api/v1/periods/${prefix}/report?period=${period}` });
  const report = async (prefix: string, period = "2020-11") => (await ask(prefix, period)).body as PeriodReport;
  const descriptionsOf = (changes: PeriodReport["changes"]) => changes.map(({ description }) => description);
  const november = { documentDate: "2020-11-30" };
  world.time = Date.UTC(2020, 9, 20);
  world.configured("I", { template: "I-{SEQ}" });
  world.apply(batch("I", 2));
  world.time = Date.UTC(2020, 10, 20);

  await t.test("a period report accounts for every number between the period's first and last numbers", async (t) => {
    world.entry([draw("I"), draw("I", { documentRef: "order-4" }), draw("I"), reserve("I", 1000)]);
    world.reset("I", 20, { reason: "printed by hand" });
    world.reset("I", 8, { reason: "too far" });
    world.entry([voided("I", 4), release({ prefix: "I", counter: 5 })]);
    world.time = Date.UTC(2020, 11, 2);
    world.entry([draw("I"), draw("I", november), draw("I")]);
    const found = await report("I");
    t.has(found, { total: 5, in_use: 2, void: 1, released: 2, skipped: 2, mode: "open", closed: null, is_over: true });
    t.has(found.series, [
      { previous_full_number: "I-2", first_full_number: "I-3", last_full_number: "I-10", next_full_number: "I-11" },
    ]);
    t.same(
      found.gaps.map((gap) => [gap.first_full_number, gap.count, gap.state, gap.reason, gap.document_ref]),
      [
        ["I-4", 1, "void", "spoilt", "order-4"],
        ["I-5", 1, "released", "not needed", ""],
        ["I-6", 1, "released", "the reservation expired", ""],
        ["I-7", 2, "skipped", "printed by hand", ""],
      ],
    );
    t.has(found.other_periods, [{ first_full_number: "I-9", count: 1, dated: "later" }]);
    t.same(descriptionsOf(found.changes), ["counter moved from 6 to 20", "counter moved from 20 to 8"]);
    t.has(await report("I", "2020-10"), { total: 2, skipped: 0 });
    t.same((await report("I", "2019")).series, []);
    t.same([(await ask("I", "2020-13")).status, (await ask("NONE", "2020")).status], [400, 404]);
  });

  await t.test(
    "a report lists changes made to its period after closing, and omits changes to other periods",
    async (t) => {
      world.apply(closePeriod("I", "2020-11-30", "soft"));
      t.has(await report("I"), { mode: "open", closed: null });
      world.entry([
        closePeriod("I", "2020-11", "soft"),
        closePeriod("I", "2020-10", "soft"),
        voided("I", 9),
        draw("I"),
      ]);
      t.same((await report("I")).after_close, []);
      world.apply(draw("I", { ...november, documentRef: "late", provenance: { ...NOBODY, isAdministrator: true } }));
      world.entry([voided("I", 3), closePeriod("I", "2020-11", "open")]);
      world.reset("I", 0, { force: true });
      world.apply(closePeriod("I", "2020-11", "hard"));
      const found = await report("I");
      t.has(found, { mode: "hard", closed: { description: "2020-11 closed", reason: "audited" } });
      t.same(descriptionsOf(found.after_close), [
        "I-13 drawn for late",
        "I-3 voided",
        "2020-11 reopened",
        "counter moved from 13 to 0 by force: numbers can be issued twice",
        "2020-11 closed permanently",
      ]);
    },
  );

  await t.test("a report has one line per counter and excludes draws made after its checkpoint", async (t) => {
    world.configured("S", { template: "{SITE}-{SEQ}", scope: "site", step: 10, start: 10 });
    const at = (site: string) => batch("S", 2, { ...november, scope: { ...NOWHERE, site } });
    world.entry([at("a"), at("b")]);
    beforeExport = () => world.apply(at("c"));
    const series = [{ last_full_number: "a-20" }, { last_full_number: "b-20" }];
    t.has(await report("S"), { total: 4, record: 3, checkpoints: [{ record: 3 }], series });
    beforeExport = () => undefined;
  });

  await t.test(
    "a report counts skipped numbers correctly when a gap contains an imported number that isn't aligned to the step",
    async (t) => {
      world.configured("T", { template: "T-{SEQ}", step: 10 });
      world.apply(importing("T", 31, november));
      world.apply(closePeriod("T", "2020-11", "soft"));
      world.apply(importing("T", 6, { documentDate: "2020-10-01" }));
      const found = await report("T");
      t.has(found, { skipped: 3, gaps: [{ last_counter: 1 }, { first_counter: 11, last_counter: 21 }] });
      t.same(descriptionsOf(found.after_close), ["T-6 imported"]);
    },
  );

  await t.test("a truncated report says how many gaps were omitted", async (t) => {
    const count = LISTED_MAX + 10;
    world.apply(batch("MANY", count, november));
    for (let done = 0; done < count; done += 10) {
      world.entry(Array.from({ length: 10 }, (_, place) => voided("MANY", done + place + 1)));
    }
    const found = await report("MANY");
    t.same([found.void, found.gaps.length, found.omitted], [count, LISTED_MAX, 10]);
  });

  await t.test("a report shows reservations that can still be confirmed", async (t) => {
    world.time = Date.now();
    const day = new Date(world.time + 2 * DAY_MS).toISOString().slice(0, 10);
    world.apply(reserve("R", DAY_MS, { count: 2, documentDate: day }));
    const open = [{ last_full_number: "R000002", expires_at: new Date(world.time + DAY_MS).toISOString() }];
    t.has(await report("R", day), { is_over: false, reserved: 2, in_use: 0, open });
  });
});

t.test(
  "a monthly report reads only that month's journal records, skipping the middle of long runs of draws",
  async (t) => {
    const world = new NumberingWorld();
    t.teardown(() => world.state.close());
    const drawMany = (count: number, documentDate: string) => {
      for (let drawn = 0; drawn < count; drawn++) world.apply(draw("I", { documentDate }));
    };
    let blocks = 0;
    const get = world.state.get.bind(world.state);
    world.state.get = (key) => {
      if (isJournalKey(key)) blocks++;
      return get(key);
    };
    // `isCheap` says that the report read fewer than 20 of the journal's several hundred blocks.
    const report = async (period: string) => {
      const { days, calendars } = (await world.query(findPeriod, { prefix: "I", period })) as FoundPeriod & {
        days: Days;
      };
      blocks = 0;
      const query = {
        prefix: "I",
        days,
        calendars,
        record: world.index - 1,
        time: world.time,
      } as const;
      const {
        total,
        void: voids,
        after_close: afterClose,
      } = ((await queries.run(buildPeriodReport, query, world.time)) as Found<ReturnType<typeof buildPeriodReport>>)
        .lists;
      return { total, voids, listed: afterClose.length, isCheap: blocks < 20 };
    };
    const queries = world.queries(() => Promise.resolve());
    // Level 7 indexes records by month. The draws at level 6 aren't in that index, so the first report has to scan
    // them.
    world.level = 6;
    drawMany(100, "2026-08-31");
    drawMany(3, "2026-09-30");
    world.level = NEWEST_LEVEL;
    drawMany(100, "2026-10-30");
    world.apply(voided("I", 101, { date: "2026-09-30" }));
    drawMany(100, "2026-10-31");
    await world.flush();
    drawMany(100, "2026-11-01");
    t.has(
      await report("2026-09"),
      { total: 3, voids: 1, isCheap: false },
      "the first report has to scan the older entries",
    );
    t.has(await report("2026-09"), { total: 3, voids: 1, isCheap: true });
    t.has(await report("2026-10"), { total: 200, voids: 0, isCheap: true });
    t.has(
      await report("2026-11"),
      { total: 99, isCheap: true },
      "the report for the month after the checkpoint is also cheap",
    );
    world.apply(closePeriod("I", "2026-10", "soft"));
    const late = draw("I", { documentDate: "2026-10-31", provenance: { ...NOBODY, isAdministrator: true } });
    for (let drawn = 0; drawn < 5; drawn++) world.apply(late);
    t.has(await report("2026-10"), { total: 204, listed: 4 });
  },
);
