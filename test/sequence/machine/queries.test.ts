import t from "tap";
import {
  buildPeriodReport,
  countMonths,
  exportRecords,
  findNumber,
  findPeriodEntries,
  listDefinitions,
  listGaps,
  listOverlaps,
  listPendingSkips,
  listRecords,
  listScopeSpellings,
  previewNumbers,
  readDefinition,
  readEvents,
  readStatus,
  validateSeries,
} from "../../../src/sequence/public/queries.js";
import { batch, configure, DAY_MS, draw, NOBODY, NOWHERE, NumberingWorld, reset } from "../world.js";

// A message id such as "1-2" names a command: log entry 1, position 2. Audit queries also use it as their cursor.

const CLERK = {
  ...NOBODY,
  principal: "erp",
  clientId: "c1",
  generatedBy: "clerk",
  correlationId: "x1",
  requestId: "r1",
};

function status(world: NumberingWorld, prefix: string, scope = NOWHERE) {
  return world.found(readStatus, { prefix, scope });
}

function audit(world: NumberingWorld, prefix: string, more: { after?: string; limit?: number; filter?: object } = {}) {
  return world.found(listRecords, { prefix, after: "", limit: 100, filter: {}, ...more });
}

t.test("every query returns 'absent' for an unknown prefix", async (t) => {
  const world = new NumberingWorld();
  t.same(await world.query(readStatus, { prefix: "SG", scope: NOWHERE }), { kind: "absent" });
  t.same(await world.query(readDefinition, { prefix: "SG" }), { kind: "absent" });
  t.same(await world.query(previewNumbers, { prefix: "SG", scope: NOWHERE, count: 1 }), { kind: "absent" });
  t.same(await world.query(listRecords, { prefix: "SG", after: "", limit: 1, filter: {} }), { kind: "absent" });
});

t.test("scans of many rows are marked as long reads, which a node queues, and quick lookups are not", async (t) => {
  const isLong = (query: object) => Object(query).isLong?.({ prefix: "INV" }) === true;
  const long = [
    buildPeriodReport,
    countMonths,
    exportRecords,
    findPeriodEntries,
    listGaps,
    listOverlaps,
    listRecords,
    listScopeSpellings,
    validateSeries,
  ];
  for (const query of long) t.ok(isLong(query), query.name);
  const short = [findNumber, listPendingSkips, readDefinition, readEvents, readStatus];
  for (const query of short) t.notOk(isLong(query), `${query.name} doesn't wait for other reads`);
});

t.test("a status query returns the current series' counter and the total issued across all series", async (t) => {
  const world = new NumberingWorld();
  world.configured("INV", { template: "%s%d-%04d", resetRule: "yearly", step: 2 });
  t.match(await status(world, "INV"), {
    period: "2026",
    currentCounter: -1,
    nextCounter: 1,
    nextFullNumber: "INV2026-0001",
    totalGenerated: 0,
    lastGenerated: undefined,
  });
  world.drawn(batch("INV", 10));
  t.match(await status(world, "INV"), {
    currentCounter: 19,
    nextCounter: 21,
    nextFullNumber: "INV2026-0021",
    totalGenerated: 10,
    lastGenerated: world.time,
    epoch: 0,
    released: 0,
    reserved: 0,
  });
  world.reset("INV", 3, { force: true });
  t.match(await status(world, "INV"), { currentCounter: 3, nextCounter: 5, epoch: 1, totalGenerated: 10 });
  const before = world.time;
  world.time = Date.UTC(2027, 0, 1);
  t.match(await status(world, "INV"), {
    period: "2027",
    currentCounter: -1,
    nextFullNumber: "INV2027-0001",
    totalGenerated: 10,
    lastGenerated: before,
  });
});

t.test("a status query omits the next number if the series is exhausted or a required site is missing", async (t) => {
  const world = new NumberingWorld();
  world.configured("P", { maximum: 1 });
  world.number("P");
  t.match(await status(world, "P"), { currentCounter: 1, nextCounter: undefined, nextFullNumber: undefined });
  world.configured("S", { template: "{SITE}-{SEQ}", scope: "site" });
  t.match(await status(world, "S"), { nextCounter: 1, nextFullNumber: undefined });
  world.number("S", { scope: { ...NOWHERE, site: "HQ" } });
  t.match(await status(world, "S", { ...NOWHERE, site: "HQ" }), { currentCounter: 1, nextFullNumber: "HQ-2" });
  t.match(await status(world, "S", { ...NOWHERE, site: "BR" }), { currentCounter: 0, nextFullNumber: "BR-1" });
});

t.test("a preview returns the upcoming numbers without consuming them", async (t) => {
  const world = new NumberingWorld();
  world.configured("P", { step: 5, maximum: 18 });
  world.number("P");
  const preview = await world.found(previewNumbers, { prefix: "P", scope: NOWHERE, count: 5 });
  t.same(preview, { fullNumbers: ["P000006", "P000011", "P000016"], period: "", refusal: undefined, isPaused: false });
  t.equal(world.number("P"), "P000006");
});

t.test("definitions are paginated in prefix order, and each is listed at its latest version", async (t) => {
  const world = new NumberingWorld();
  for (const prefix of ["B", "A-1", "A", "A.1", "a", "A0"]) world.configured(prefix, {});
  await world.restart();
  world.configured("A0", { step: 2 });
  const seen: string[] = [];
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: { definitions: readonly { prefix: string; step: number }[]; next: string | undefined } =
      await world.found(listDefinitions, { after, limit: 2 });
    seen.push(...page.definitions.map(({ prefix, step }) => `${prefix}:${step}`));
    after = page.next;
  }
  t.same(seen, ["A:1", "A-1:1", "A.1:1", "A0:2", "B:1", "a:1"]);
  t.match(await world.found(readDefinition, { prefix: "A0" }), { definition: { version: 2, explicit: true } });
});

t.test("the audit trail lists who did what, in order, and omits commands that had no effect", async (t) => {
  const world = new NumberingWorld();
  world.entry([
    configure("INV", {
      template: "{SITE}/{YYYY}-{SEQ:3}",
      scope: "site",
      resetRule: "yearly",
      timeZone: "UTC",
      zoneTransitions: [],
    }),
    draw("OTHER"),
    batch("INV", 3, {
      scope: { ...NOWHERE, site: "HQ" },
      provenance: CLERK,
      idempotencyKey: "k",
      documentRef: "d",
      documentDate: "2026-01-02",
    }),
    draw("INV"),
  ]);
  world.time += 5;
  world.entry([
    batch("INV", 3, {
      scope: { ...NOWHERE, site: "HQ" },
      provenance: CLERK,
      idempotencyKey: "k",
      documentRef: "d",
      documentDate: "2026-01-02",
    }),
    configure("INV", {}),
    reset("INV", 9, { scope: { ...NOWHERE, site: "HQ" }, reason: "audit", provenance: CLERK }),
  ]);
  const { records, next } = await audit(world, "INV");
  t.equal(next, undefined);
  t.same(records, [
    {
      messageId: "1-0",
      time: world.time - 5,
      prefix: "INV",
      ...NOBODY,
      kind: "configured",
      version: 1,
      change: { template: "{SITE}/{YYYY}-{SEQ:3}", scope: "site", resetRule: "yearly", timeZone: "UTC" },
    },
    {
      messageId: "1-2",
      time: world.time - 5,
      prefix: "INV",
      ...CLERK,
      kind: "drawn",
      period: "2026",
      epoch: 0,
      scopeKey: "site=HQ",
      site: "HQ",
      ranges: [{ first: 1, last: 3 }],
      firstFullNumber: "HQ/2026-001",
      lastFullNumber: "HQ/2026-003",
      count: 3,
      documentRef: "d",
      documentDate: "2026-01-02",
      idempotencyKey: "k",
    },
    {
      messageId: "2-2",
      time: world.time,
      prefix: "INV",
      ...CLERK,
      kind: "reset",
      period: "2026",
      epoch: 0,
      scopeKey: "site=HQ",
      oldValue: 3,
      newValue: 9,
      reason: "audit",
      force: false,
      skipped: { first: 4, last: 9 },
    },
  ]);
});

t.test("audit trail pagination neither skips nor repeats records, even across flushes", async (t) => {
  const world = new NumberingWorld();
  for (let entry = 0; entry < 70; entry++) {
    world.time += DAY_MS;
    world.entry(Array.from({ length: 1 + (entry % 4) }, (_, index) => draw(index === 2 ? "OTHER" : "P")));
    if (entry === 30) await world.restart();
  }
  const { records: all } = await audit(world, "P", { limit: 1000 });
  const counters = all.map(({ ranges }) => ranges?.[0]?.first);
  t.same(
    counters,
    Array.from({ length: counters.length }, (_, index) => index + 1),
  );
  for (const limit of [1, 3, 7, counters.length, 1000]) {
    const joined: string[] = [];
    let pages = 0;
    for (let after: string | undefined = ""; after !== undefined; pages++) {
      const page: { records: readonly { messageId: string }[]; next: string | undefined } = await audit(world, "P", {
        after,
        limit,
      });
      joined.push(...page.records.map(({ messageId }) => messageId));
      after = page.next;
    }
    t.same(
      joined,
      all.map(({ messageId }) => messageId),
    );
    t.equal(pages, Math.max(1, Math.ceil(counters.length / limit)), "no empty page follows the last one");
  }
});

t.test("audit filters return only matching records, and a search with no matches still terminates", async (t) => {
  const world = new NumberingWorld();
  const start = world.time;
  for (let entry = 0; entry < 600; entry++) {
    world.time = start + entry;
    world.entry([draw("P", { provenance: entry === 590 ? CLERK : NOBODY })]);
  }
  world.apply(reset("P", 1000));
  t.equal((await audit(world, "P", { filter: { kinds: ["reset"] }, after: "590-0" })).records.length, 1);
  const within = await audit(world, "P", { filter: { from: start + 10, to: start + 20 } });
  t.same(
    within.records.map(({ time }) => time - start),
    [10, 11, 12, 13, 14, 15, 16, 17, 18, 19],
  );
  t.equal(within.next, undefined);
  const first = await audit(world, "P", { filter: { clientId: "c1", generatedBy: "clerk", correlationId: "x1" } });
  t.same(first.records, []);
  t.type(first.next, "string", "a page ends at the scan limit and returns a cursor");
  const second = await audit(world, "P", { filter: { clientId: "c1" }, after: first.next ?? "" });
  t.same(
    second.records.map(({ messageId }) => messageId),
    ["591-0"],
  );
  t.equal(second.next, undefined);
  t.same((await audit(world, "P", { filter: { clientId: "c2" }, after: "598-0" })).records, []);
});

t.test("an audit cursor that isn't a valid message id returns an empty page", async (t) => {
  const world = new NumberingWorld();
  world.number("P");
  t.same(await audit(world, "P", { after: "soon" }), { records: [], next: undefined });
});

t.test("an audit search pauses between slices, so that the node can do other work", async (t) => {
  const world = new NumberingWorld();
  for (let block = 0; block < 40; block++) world.entry(Array.from({ length: 20 }, () => draw("SG")));
  let pauses = 0;
  const queries = world.queries(async () => {
    pauses++;
  });
  const search = { prefix: "SG", after: "", limit: 1000, filter: { clientId: "nobody" } } as const;
  t.match(await queries.run(listRecords, search, world.time), { records: [] });
  t.ok(pauses >= 8, `${pauses} pauses in a read of 800 commands`);
});
