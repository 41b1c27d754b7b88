import t from "tap";
import { defaultDefinition } from "../../../src/sequence/definition/definition.js";
import {
  exportRecords,
  findCounter,
  findNumber,
  findSharedNumbers,
  isAbsent,
  listGaps,
  listRecords,
  previewNumbers,
  type Query,
  readStatus,
} from "../../../src/sequence/public/queries.js";
import { type Question, question } from "../questions.js";
import { configure, DAY_MS, draw, importing, NumberingWorld, release, reserve, voided } from "../world.js";

// Checks how much work queries do, by counting the rows that they read. Keys that start with "j/" are the journal's
// entries.

/** Runs a query, and returns its answer and the keys of its single-row reads. Range scans aren't counted. */
async function readsFor<Fields, Answer>(world: NumberingWorld, query: Query<Fields, Answer>, fields: NoInfer<Fields>) {
  const { state } = world;
  const keys: string[] = [];
  const get = state.get.bind(state);
  state.get = (key) => {
    keys.push(key);
    return get(key);
  };
  const answer = await world.found(query, fields);
  state.get = get;
  return { keys, answer };
}

/** This many sequences (C0-, C1-, ...) with one draw from C7-, restarted so that nothing is cached. */
async function worldOf(sequences: number): Promise<NumberingWorld> {
  const world = new NumberingWorld();
  world.entry(
    Array.from({ length: sequences }, (_, index) => configure(`C${index}-`, { template: "{PREFIX}{SEQ:4}" })),
  );
  world.number("C7-");
  await world.restart();
  return world;
}

t.test("a number lookup reads only the sequences that could have issued it, no matter how many exist", async (t) => {
  const lookUp = (world: NumberingWorld) => readsFor(world, findNumber, { fullNumber: "C7-0001", prefix: undefined });
  const [few, many] = [await lookUp(await worldOf(10)), await lookUp(await worldOf(500))];
  t.match(few.answer, { numbers: [{ fullNumber: "C7-0001" }] });
  t.match(many.answer, { numbers: [{ fullNumber: "C7-0001" }] });
  t.equal(many.keys.length, few.keys.length);
});

t.test(
  "after startup, the first overlap check for a new definition doesn't read every stored definition individually",
  async (t) => {
    const definitions = [{ ...defaultDefinition("C7-0", 0), template: "{PREFIX}{SEQ:3}" }];
    const { keys, answer } = await readsFor(await worldOf(500), findSharedNumbers, { definitions });
    t.match(answer, { shared: [{ prefix: "C7-" }] });
    // The only row that is read on its own is the count of format changes.
    t.same(keys, ["m1/formats"], "the definitions are read in pages");
  },
);

t.test("listing a page of gaps reads each journal entry only once", async (t) => {
  const world = new NumberingWorld();
  world.configured("P", {});
  const old = Array.from({ length: 300 }, (_, index) => importing("P", 2 * index + 2));
  world.entry(old.slice(0, 150));
  world.entry(old.slice(150));
  world.entry(Array.from({ length: 100 }, () => draw("P")));
  world.entry(Array.from({ length: 50 }, (_, index) => voided("P", 601 + 2 * index)));
  const states = ["skipped", "void"] as const;
  const { keys, answer } = await readsFor(world, listGaps, { prefix: "P", after: undefined, limit: 1000, states });
  const { gaps } = answer;
  t.equal(gaps.length, 350);
  t.ok(gaps.every(({ changes }) => changes.length === 1));
  const entries = keys.filter((key) => key.startsWith("j/"));
  t.same(entries, [...new Set(entries)]);
  const released = { prefix: "P", after: undefined, limit: 1000, states: ["released"] } as const;
  t.same(
    (await readsFor(world, listGaps, released)).keys.filter((key) => key.startsWith("j/")),
    [],
    "listing only released gaps reads no journal entries",
  );
});

t.test("concurrent lookups of numbers in the same log entry share a single read", async (t) => {
  const world = new NumberingWorld();
  world.entry(Array.from({ length: 100 }, () => draw("P")));
  await world.restart();
  const { state } = world;
  const [get, scan] = [state.get.bind(state), state.scan.bind(state)];
  let [blocks, scans, pauses] = [0, 0, 0];
  state.get = (key) => {
    if (key.startsWith("j/")) blocks++;
    return get(key);
  };
  state.scan = (...asked) => {
    scans++;
    scan(...asked);
  };
  const queries = world.queries(async () => {
    pauses++;
  });
  const scope = { site: "", partition: "", documentType: "" };
  const found = await Promise.all(
    Array.from({ length: 100 }, (_, index) => {
      const fullNumber = `P${String(index + 1).padStart(6, "0")}`;
      return index % 2 === 0
        ? queries.run(findNumber, { fullNumber, prefix: "P" }, world.time)
        : queries.run(findCounter, { prefix: "P", counter: index + 1, period: "", scope }, world.time);
    }),
  );
  t.ok(found.every((response) => !isAbsent(response) && response.numbers.length === 1));
  t.equal(blocks, 1);
  t.equal(scans, 99, "each lookup needs one scan to find its entry, except that of the entry's first number");
  t.ok(pauses <= 200, "no lookup waits for the ones before it");
});

t.test("the current holder of a reissued number is found without reading all of its earlier holders", async (t) => {
  const world = new NumberingWorld();
  world.configured("P", { gapPolicy: "reuse" });
  for (let holder = 0; holder < 50; holder++) {
    world.number("P", { documentRef: `d-${holder}` });
    world.apply(release({ prefix: "P", counter: 1 }));
  }
  world.number("P", { documentRef: "last" });
  const search = { fullNumber: "P000001", prefix: "P" } as const;
  const all = await readsFor(world, findNumber, search);
  const newest = await readsFor(world, findNumber, { ...search, maxDraws: 2 });
  t.equal(all.answer.numbers.length, 51);
  t.same(newest.answer.numbers, all.answer.numbers.slice(-2));
  t.ok(newest.keys.filter((key) => key.startsWith("j/")).length <= 4);
  world.configured("P", { template: "{PREFIX}{SEQ:7}" });
  t.match((await world.found(findNumber, { ...search, maxDraws: 2 })).numbers, [{}, { draw: { documentRef: "last" } }]);
});

t.test("draws that reuse released numbers don't rescan the reserved numbers each time", async (t) => {
  const world = new NumberingWorld();
  world.configured("P", { gapPolicy: "reuse" });
  world.entry(Array.from({ length: 1000 }, (_, index) => reserve("P", DAY_MS + index)));
  world.entry(Array.from({ length: 20 }, () => draw("P")));
  const releaseOf = (counter: number) => release({ prefix: "P", counter });
  world.entry(Array.from({ length: 10 }, (_, index) => releaseOf(1001 + 2 * index)));
  const { tables } = world.machine;
  const series = tables.series("P", "", "");
  if (series === undefined) throw new Error("expected the series to exist");
  const pool = tables.pool(series);
  // Count how many of the pool's ranges a preview reads. There are 1009: 1000 reservations and 9 released numbers.
  let looks = 0;
  const watched = new Proxy(pool.ranges, {
    get: (ranges, name) => {
      if (/^\d+$/.test(String(name))) looks++;
      return Reflect.get(ranges, name) as unknown;
    },
  });
  const preview = async () => {
    looks = 0;
    tables.putPool(series, { ...pool, ranges: watched });
    const scope = { site: "", partition: "", documentType: "" };
    const response = await world.found(previewNumbers, { prefix: "P", scope, count: 1 });
    tables.putPool(series, pool);
    return response.fullNumbers[0];
  };
  t.equal(world.number("P"), "P001001");
  t.equal(await preview(), "P001003");
  t.ok(looks < 50, `${looks} of 1009`);
  world.apply(releaseOf(500));
  t.equal(await preview(), "P000500", "a lower number that is released later is reused first");
  t.equal(world.number("P"), "P000500");
  t.equal(await preview(), "P001003");
  world.time += DAY_MS + 9;
  t.equal(await preview(), "P000001", "an expired reservation's number is reused first too");
  t.equal(world.number("P"), "P000001");
});

t.test("a read is cancelled when its caller disconnects, and queued reads proceed", async (t) => {
  const world = new NumberingWorld();
  world.entry(Array.from({ length: 200 }, () => draw("P")));
  world.entry(Array.from({ length: 200 }, (_, index) => voided("P", index + 1)));
  let pauses = 0;
  const queries = world.queries(async () => {
    pauses++;
  });
  // A query calls this when it pauses. Rejecting tells it that its caller has disconnected.
  const left = () => Promise.reject(new Error("gone"));
  const questions: readonly Question[] = [
    question(findNumber, { fullNumber: "P000001", prefix: undefined }),
    question(listGaps, { prefix: "P", after: undefined, limit: 1000, states: ["void"] }),
    question(listRecords, { after: "", limit: 1000, filter: {} }),
    question(exportRecords, { prefix: "P", after: 0, until: 0 }),
  ];
  for (const [query, fields] of questions) {
    const abandoned = queries.run(query, fields, world.time, world.level, left);
    const waiting = queries.run(query, fields, world.time, world.level);
    await t.rejects(abandoned, { message: "gone" }, query.name);
    t.same(await waiting, await world.found(query, fields), query.name);
  }
  t.ok(pauses > 4, "the reads yield to the event loop");
});

t.test(
  "if two number searches wait for the same load of all formats, the second survives the first caller's disconnect",
  async (t) => {
    const world = new NumberingWorld();
    world.entry(Array.from({ length: 1200 }, (_, index) => draw(`P${index}X`)));
    const queries = world.queries(async () => undefined);
    const search = { fullNumber: "P7X000001", prefix: undefined } as const;
    const abandoned = queries.run(findNumber, search, world.time, undefined, () => Promise.reject(new Error("gone")));
    const other = queries.run(findNumber, search, world.time);
    await t.rejects(abandoned, { message: "gone" });
    t.equal((await other).numbers.length, 1);
  },
);

t.test("an export page ends at the size limit, and the next page resumes where it stopped", async (t) => {
  const world = new NumberingWorld();
  const provenance = { principal: "a", clientId: "x".repeat(200), generatedBy: "", correlationId: "", requestId: "" };
  for (let entry = 0; entry < 20; entry++) world.entry(Array.from({ length: 100 }, () => draw("P", { provenance })));
  const lengths: number[] = [];
  let lines = 0;
  for (let [after, until] = [0, 0]; ; ) {
    const page = await world.found(exportRecords, { prefix: "P", after, until });
    lengths.push(page.lines.join("\n").length);
    lines += page.lines.length;
    if (page.next === undefined) break;
    [after, until] = [page.next, page.until];
  }
  t.equal(lines, 2000);
  t.ok(lengths.length > 2 && Math.max(...lengths) < 400_000, lengths.join(" "));
});

t.test(
  "a preview lists released numbers first, as a draw would, and is empty if the draw would be rejected",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("P", { gapPolicy: "reuse", maximum: 7 });
    for (let count = 0; count < 5; count++) world.number("P");
    for (const counter of [4, 2]) {
      world.apply({
        ...voided("P", counter),
        kind: "release",
        reservation: "",
        fullNumber: "",
        messageId: "",
        reason: "not needed",
      });
    }
    const scope = { site: "", partition: "", documentType: "" };
    const preview = async () => (await world.found(previewNumbers, { prefix: "P", scope, count: 9 })).fullNumbers;
    const promised = await preview();
    t.match(await world.query(readStatus, { prefix: "P", scope }), { nextCounter: 2, nextFullNumber: "P000002" });
    t.same(
      promised.map(() => world.number("P")),
      promised,
    );
    t.equal(promised.length, 4);
    t.same(await preview(), []);
    world.configured("P", { maximum: 9 });
    t.equal((await preview()).length, 2);
    world.configured("P", { isActive: false });
    t.same(await preview(), []);
  },
);
