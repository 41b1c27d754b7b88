import fc from "fast-check";
import t from "tap";
import { type Book, BOOK as prefix, writeBook } from "../../../../bench/endurance/book-builder.js";
import { sealText } from "../../../../src/sequence/checkpoint-text.js";
import { validateSeries } from "../../../../src/sequence/public/queries.js";
import { readFormats } from "../../../../src/tools/api-calls/format-history.js";
import { collect, items } from "../../../../src/tools/api-calls/pages.js";
import { readUnsettled, SHOWN } from "../../../../src/tools/api-calls/unconfirmed.js";
import { readListFiles } from "../../../../src/tools/lists/read-files.js";
import { compareList } from "../../../../src/tools/lists/reconciling/compare.js";
import { issuedNumbers } from "../../../../src/tools/lists/reconciling/issued-numbers.js";
import { prepareList } from "../../../../src/tools/lists/reconciling/prepare-list.js";
import { reconcile } from "../../../../src/tools/lists/reconciling/reconcile.js";
import { openTrail } from "../../../../src/tools/lists/reconciling/trail.js";
import { RestDriver } from "../../../sequence/model/rest.js";
import { batch, confirm, DAY_MS, draw, NOWHERE, NumberingWorld, release, voided } from "../../../sequence/world.js";

// A question about a period must cost the same however long the history is. These tests count the rows that are read.

const rest = new RestDriver();
const LAST_DAY = Date.UTC(2020, 10, 30) / DAY_MS;
const NIGHTLY = { prefix, drawn_since: "2020-11-20T00:00:00Z", drawn_before: "2020-12-01T00:00:00Z" };

function worldWith(book: Pick<Book, "days" | "tills">): NumberingWorld {
  const world = new NumberingWorld();
  const numbers = writeBook({ ...book, lastDay: LAST_DAY, numbersPerDay: 5 }, (command, time) => {
    world.time = time;
    return world.apply(command);
  });
  Array.from(numbers);
  return world;
}

/** The keys of the rows that a read gets, alone or in scans. */
async function rowsRead({ state }: NumberingWorld, read: () => Promise<unknown>): Promise<string[]> {
  const keys: string[] = [];
  const { get, scan } = state;
  state.get = (key) => {
    keys.push(key);
    return get.call(state, key);
  };
  state.scan = (range, done) =>
    scan.call(state, range, (failure, rows) => {
      keys.push(...rows.map(({ key }) => key));
      done(failure, rows);
    });
  await read();
  Object.assign(state, { get, scan });
  return keys;
}

const QUESTIONS: Record<string, (world: NumberingWorld) => Promise<readonly unknown[]>> = {
  "a month's summary and export": (world) => rest.period(world, prefix, "2020-10"),
  "a month's reconciliation with --period-only": async (world) => {
    const api = rest.reader(world);
    const sequence = await readFormats(api, prefix);
    // The book's first number, with a wrong date.
    const [oldest] = (await api.call("listRecords", { prefix, kind: "drawn", limit: 1 })).records;
    const bytes = Buffer.from(`number,date\n${oldest?.first_full_number},2020-10-05`);
    const list = await readListFiles([{ name: "list.csv", bytes }], sequence, {});
    const exportMonth = (month: string) => rest.exportMonth(world, prefix, month);
    return (await compareList(api, sequence, list, { period: "2020-10", exportMonth })).findings;
  },
  "recent unconfirmed numbers": async (world) => (await rest.reader(world).call("listUnconfirmed", NIGHTLY)).numbers,
  "the changes of settings": async (world) =>
    (await collect(items(rest.reader(world), "listRecords", { prefix, kind: "configured" }))).entries,
};

for (const [shape, book] of Object.entries({ "one counter": {}, tills: { tills: 2 } })) {
  t.test(`with ${shape} and ten times the history, a question about a period reads about as many rows`, async (t) => {
    const [young, old] = [worldWith({ ...book, days: 60 }), worldWith({ ...book, days: 600 })];
    await old.flush();
    // A node searches all series for unfinished imports once, and remembers that there are none.
    for (const world of [young, old]) {
      for (const name of ["listUnfinishedImports", "getStatus"] as const)
        await rest.reader(world).call(name, { prefix });
    }
    for (const [name, ask] of Object.entries(QUESTIONS)) {
      const cost = async (world: NumberingWorld) =>
        (await rowsRead(world, async () => t.not((await ask(world)).length, 0))).length;
      const [few, many] = [await cost(young), await cost(old)];
      t.ok(many <= 1.5 * few, `${name}: ${few} and ${many} rows`);
    }
  });
}

t.test("a search for attempts doesn't read the numbers of a sequence that never had one", async (t) => {
  const world = new NumberingWorld();
  for (let id = 0; id < 100; id++) world.number(prefix, { documentRef: `invoice-${id}` });
  const request = { prefix, drawn_before: "2999-01-01T00:00:00Z", only_attempts: true };
  const list = async () => (await rest.reader(world).call("listUnconfirmed", request)).numbers;
  const keys = await rowsRead(world, async () => t.same(await list(), []));
  t.ok(keys.length < 10, `${keys.length} rows`);
  world.number(prefix, { documentRef: "attempt:0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10" });
  t.match(await list(), [{ first_counter: 101 }]);
});

t.test("a reconciliation reads the trail once, and once more for the texts of reserved numbers", async (t) => {
  const world = worldWith({ days: 120 });
  const api = rest.reader(world);
  const sequence = await readFormats(api, prefix);
  const days = { first: LAST_DAY + 1, last: LAST_DAY + 1 };
  const list = prepareList(sequence.formats, { hasCounters: false, each: () => undefined }, { days });
  const keys = await rowsRead(world, async () => {
    const { omissions } = await reconcile(list, issuedNumbers(api, sequence));
    t.match(omissions, [{ reason: "earlier", count: 6 * 94 }]);
  });
  const entries = keys.filter((key) => key.startsWith("j/")).length;
  t.ok(entries < 2.5 * world.index, `${entries} reads of ${world.index} entries`);
  const small = await openTrail(api, prefix, undefined, 50);
  for (const kind of ["drawn", "reserved", "dateCorrected"] as const) {
    const expected = await collect(items(api, "listRecords", { prefix, kind }));
    t.equal(JSON.stringify(await collect(small.records(kind))), JSON.stringify(expected), "with little memory too");
  }
});

t.test("a counter is found in a named series, however old that is", async (t) => {
  const api = rest.reader(worldWith({ days: 60, tills: 2 }));
  const request = { prefix, counter: 1, period: "2020-10-02", scope_key: "site=T1", with_draw: true };
  t.match(await api.call("findNumbers", request), {
    numbers: [{ full_number: "BOOK-T1-20201002-0001", draw: { kind: "drawn", site: "T1" } }],
  });
  await t.rejects(api.call("findNumbers", { ...request, scope_key: "site=T9" }), { code: "NOT_FOUND" });
  await t.rejects(api.call("findNumbers", { ...request, prefix: "OTHER" }), { code: "NOT_FOUND" });
  await t.rejects(api.call("findNumbers", { ...request, prefix: "*" }), { code: "VALIDATION_ERROR", field: "prefix" });
  await t.rejects(api.call("findNumbers", { ...request, counter: undefined }), {
    code: "VALIDATION_ERROR",
    field: "counter",
  });
  await t.rejects(api.call("findNumbers", { prefix, document_ref: "order-1", with_draw: true }), {
    code: "VALIDATION_ERROR",
    field: "with_draw",
  });
});

t.test("the console's list of unsettled numbers has the oldest ones, from several months", async (t) => {
  const world = new NumberingWorld();
  for (let month = 0; month < 4; month++) {
    world.time = Date.UTC(2019, month, 10);
    world.entry(Array.from({ length: 30 }, () => draw(prefix)));
    world.apply(confirm({ prefix, counter: month * 30 + 1, date: new Date(world.time).toISOString().slice(0, 10) }));
  }
  const api = rest.reader(world);
  const { entries, isComplete } = await readUnsettled(api, prefix, (period) =>
    api.call("reportPeriod", { prefix, period }),
  );
  t.same([entries.length, isComplete, entries[0]?.first_counter, entries.at(-1)?.first_counter], [SHOWN, false, 2, 52]);
});

t.test("after a void, a document's trail has both of its draws, however they were spelt", async (t) => {
  const uuid = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
  const spellings = [
    [uuid.toUpperCase(), uuid],
    ["Cafe\u0301\u00a07", "Caf\u00e9 7"],
    ["\u212a-1", "K-1"],
    ["注文", "注文"],
  ];
  const world = new NumberingWorld();
  for (const [index, [documentRef = ""]] of spellings.entries()) {
    world.number(prefix, { documentRef });
    world.apply(voided(prefix, index + 1));
  }
  for (let other = 0; other < 600; other++) world.number(prefix);
  for (const [earlier, documentRef = ""] of spellings) {
    world.number(prefix, { documentRef });
    const { entries } = await collect(items(rest.reader(world), "listRecords", { prefix, document_ref: documentRef }));
    t.same(
      entries.map((record) => record.document_ref),
      [earlier, documentRef],
    );
  }
});

t.test("an old number that was reused recently is listed as unconfirmed", async (t) => {
  const world = new NumberingWorld();
  world.time = Date.UTC(2019, 0, 1);
  world.configured(prefix, { gapPolicy: "reuse" });
  for (let round = 0; round < 5; round++) world.drawn(batch(prefix, 1000));
  world.apply(release({ prefix, counter: 7 }));
  world.time = LAST_DAY * DAY_MS;
  world.drawn(batch(prefix, 3, { contiguous: false }));
  world.configured(prefix, { gapPolicy: "keep" });
  for (const selected of [prefix, "*"]) {
    const { numbers } = await rest.reader(world).call("listUnconfirmed", { ...NIGHTLY, prefix: selected });
    t.match(numbers, [
      { first_counter: 7, count: 1 },
      { first_counter: 5001, count: 2 },
    ]);
  }
});

t.test("pages end after a limited number of series, but a validation's only if the caller allows it", async (t) => {
  const world = new NumberingWorld();
  world.configured(prefix, { template: "{PREFIX}-{SITE}-{SEQ}", scope: "site" });
  world.entry(Array.from({ length: 5100 }, (_, index) => draw(prefix, { scope: { ...NOWHERE, site: `T${index}` } })));
  const scope = { ...NOWHERE, site: "Z" };
  world.number(prefix, { scope });
  world.reset(prefix, 0, { scope, force: true });
  world.drawn(batch(prefix, 2, { scope }));
  world.apply(voided(prefix, 2, { scopeKey: "site=Z" }));
  await world.flush();
  const api = rest.reader(world);
  const found = [{ scope_key: "site=Z" }];
  const gaps = await api.call("listGaps", { prefix });
  t.same(gaps.gaps, []);
  t.match(await api.call("listGaps", { prefix, after: gaps.next ?? "" }), { gaps: found, next: null });
  const request = { issued_twice: true, short_pages: true };
  const short = await api.call("validateNumbers", request);
  t.same(short.series, []);
  t.match(await api.call("validateNumbers", { ...request, after: short.next ?? "" }), { series: found, next: null });
  t.match(await api.call("validateNumbers", { issued_twice: true }), { valid: false, series: found, next: null });
  const elsewhere = await api.call("validateNumbers", { prefix: "acme:*", after: short.next ?? "" });
  t.same(elsewhere.series, [], "a cursor doesn't lead out of the requested sequences");
});

t.test("a validation lets the node work after each row of confirmed numbers", async (t) => {
  const world = new NumberingWorld();
  for (let round = 0; round < 5; round++) world.drawn(batch(prefix, 1000));
  world.entry(Array.from({ length: 5000 }, (_, index) => confirm({ prefix, counter: index + 1 })));
  let pauses = 0;
  const queries = world.queries(async () => void pauses++);
  const answer = await queries.run(validateSeries, { prefix, after: undefined, limit: 1 }, world.time);
  t.match(answer, { series: [{ states: { confirmed: 5000 } }] });
  t.ok(pauses >= 7, `${pauses} pauses`);
});

t.test("a report's sealed text is its JSON with sorted names, although it is written in parts", async (t) => {
  const sorted = (_name: string, value: unknown) =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)))
      : value;
  const list = fc.array(fc.record({ b: fc.nat(), a: fc.boolean() }), { maxLength: 250, size: "max" });
  const reports = fc.dictionary(fc.string(), fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constant(undefined), list));
  const isSame = (report: object) => sealText(report) === `period report\n${JSON.stringify(report, sorted)}`;
  t.same(
    fc.sample(reports, { seed: 1, numRuns: 40 }).filter((report) => !isSame(report)),
    [],
  );
});
