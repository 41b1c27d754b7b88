import t from "tap";
import { NEWEST_RULES } from "../../../src/sequence/levels.js";
import { auditHeadKey, cacheOf, seriesKey, seriesRange } from "../../../src/sequence/machine/codec/row-keys.js";
import { seriesOfRow } from "../../../src/sequence/machine/codec/rows.js";
import { type Pause, Reading } from "../../../src/sequence/machine/reading.js";
import {
  findNumber,
  listCheckpoints,
  listGaps,
  previewNumbers,
  readEvents,
  readStatus,
  tryImport,
  validateSeries,
} from "../../../src/sequence/public/queries.js";
import { playLives } from "../model/run.js";
import { type Question, question } from "../questions.js";
import { batch, configure, confirm, draw, importing, NOWHERE, NumberingWorld, voided } from "../world.js";

const prefix = "INV";
const scopeOf = (site: number) => ({ ...NOWHERE, site: `S${String(site).padStart(3, "0")}` });

/** A sequence with one number for each site. None of its series has been written back. */
function worldWith(sites: number) {
  const world = new NumberingWorld();
  world.configured(prefix, { scope: "site", template: "{PREFIX}-{SITE}-{SEQ:4}" });
  const drawEverywhere = async () => {
    world.entry(Array.from({ length: sites }, (_, site) => draw(prefix, { scope: scopeOf(site) })));
  };
  void drawEverywhere();
  return { world, drawEverywhere };
}

function readingOf(world: NumberingWorld, pause: Pause): Reading {
  const node = { pause, appliedIndex: () => world.index, setBackMs: () => 0 };
  return new Reading({ state: world.state, machine: world.machine, node }, world.time, NEWEST_RULES, pause);
}

const neverPause: Pause = () => Promise.reject(new Error("the query paused"));

t.test("every way to read rows sees changes that were only in memory", async (t) => {
  const key = seriesKey({ prefix, period: "", scopeKey: "site=S000" });
  const range = { ...seriesRange(prefix), limit: 10 };
  const fresh = () => readingOf(worldWith(1).world, neverPause);
  t.equal(worldWith(1).world.state.get(key), undefined, "the store lacks the row");
  t.ok(fresh().get(key));
  t.ok(fresh().get(auditHeadKey(prefix)));
  t.ok(fresh().withRows((rows) => rows.get(key)));
  t.match(await fresh().page(range), [{ key }]);
  t.match((await fresh().rows(range).next()).value, { key });
  t.match((await fresh().lastPages(range, 10).next()).value, [{ key }]);
});

t.test("a page shows the moment of its call, whatever is drawn before it arrives", async (t) => {
  const { world, drawEverywhere } = worldWith(3);
  const page = readingOf(world, neverPause).page({ ...seriesRange(prefix), limit: 10 });
  await drawEverywhere();
  world.machine.writeBack();
  t.same(
    (await page).map((row) => seriesOfRow(row).current),
    [1, 1, 1],
  );
});

t.test("a scan lets draws run between its pages, and still visits each series once", async (t) => {
  const { world, drawEverywhere } = worldWith(250);
  const answer = await world
    .queries(drawEverywhere)
    .run(validateSeries, { prefix, after: undefined, limit: 1000, onlyRepeated: true }, world.time);
  t.match(answer, { series: [] });
  t.match(await world.query(readStatus, { prefix, scope: scopeOf(0) }), { currentCounter: 4 }, "three pauses");

  const small = worldWith(5);
  const reading = readingOf(small.world, () => small.drawEverywhere().then(() => small.world.flush()));
  const range = { ...seriesRange(prefix), limit: 2 };
  const counters: number[] = [];
  for await (const row of reading.rows(range)) counters.push(seriesOfRow(row).current);
  t.same(counters.splice(0), [1, 1, 2, 2, 3]);
  for await (const rows of reading.lastPages(range, 10)) counters.push(...rows.map((row) => seriesOfRow(row).current));
  t.same(counters, [4, 4, 5, 5, 6]);
});

t.test("a list of gaps beside draws has every gap once", async (t) => {
  const { world, drawEverywhere } = worldWith(20);
  const scopeKeys = Array.from({ length: 20 }, (_, site) => `site=${scopeOf(site).site}`);
  world.entry(scopeKeys.map((scopeKey) => voided(prefix, 1, { scopeKey })));
  const before = world.index;
  const query = { prefix, after: undefined, limit: 100, states: ["void"] } as const;
  t.match(await world.queries(drawEverywhere).run(listGaps, query, world.time), {
    gaps: scopeKeys.map((scopeKey) => ({ scopeKey, first: 1, last: 1 })),
  });
  t.ok(world.index > before, "draws ran meanwhile");
});

t.test("queries of one moment never pause, and miss a draw that follows their call", async (t) => {
  const scope = scopeOf(0);
  const queries: Question[] = [
    question(readStatus, { prefix, scope }),
    question(previewNumbers, { prefix, scope, count: 3 }),
    question(findNumber, { prefix, fullNumber: "INV-S000-0001" }),
    question(listCheckpoints, { prefix: undefined, after: "A", limit: 10 }),
    question(tryImport, { prefix, commands: [importing(prefix, 2, { scope })] }),
  ];
  for (const [query, fields] of queries) {
    const { world, drawEverywhere } = worldWith(3);
    const answer = world.queries(neverPause).run(query, fields, world.time);
    await drawEverywhere();
    t.same(await answer, await worldWith(3).world.query(query, fields), query.name);
  }
});

t.test("a confirm's lookup, a repeated status and the event feed write nothing back", async (t) => {
  const world = new NumberingWorld();
  world.entry([configure(prefix, {}), batch(prefix, 5)]);
  // After a restart, a lookup has to scan the index of slots.
  await world.restart();
  const status = { prefix, scope: NOWHERE, importSeriesMax: 100 } as const;
  await world.found(readStatus, status);
  world.entry([draw(prefix), confirm({ prefix, counter: 3 })]);
  const before = world.state.overlayBytes;
  for (const fullNumber of ["INV000003", "INV000006"]) {
    t.match(await world.found(findNumber, { prefix, fullNumber }), { numbers: [{ fullNumber }] });
  }
  await world.found(readStatus, status);
  await world.found(readEvents, { prefix, after: "", limit: 10, filter: {}, withDraw: true });
  t.equal(world.state.overlayBytes, before);
});

t.test("a write-back only writes to tables that queries know to be cached", async (t) => {
  const unknown = new Set<string>();
  let written = 0;
  const check = ({ state, machine }: NumberingWorld) => {
    const { put } = state;
    for (const cache of ["tables", "chain"] as const) {
      state.put = (key, value) => {
        written++;
        if (cacheOf(key) !== cache) unknown.add(key);
        put.call(state, key, value);
      };
      machine[cache].writeBack();
    }
    state.put = put;
  };
  const failure = await playLives({
    seed: 1,
    count: 2,
    family: "general",
    shrinks: false,
    watch: ({ world }) => {
      const apply = world.entry.bind(world);
      world.entry = (commands) => {
        const applied = apply(commands);
        check(world);
        return applied;
      };
      return async () => undefined;
    },
  });
  t.equal(failure, undefined);
  t.same([...unknown], []);
  t.ok(written > 0);
});

t.test("a list of gaps scans once for each log entry that drew them, and names each gap's own draw", async (t) => {
  const drawing = new NumberingWorld();
  const counters = Array.from({ length: 30 }, (_, index) => 10 * index + 1);
  for (let first = 1; first < 300; first += 100) {
    drawing.entry(Array.from({ length: 100 }, (_, index) => draw(prefix, { documentRef: `order-${first + index}` })));
  }
  drawing.entry(counters.map((counter) => voided(prefix, counter)));
  // A node that installed a snapshot doesn't remember which entries drew the latest numbers.
  const world = new NumberingWorld();
  await world.install(drawing);
  const scans = t.capture(world.state, "scan", world.state.scan);
  const { gaps } = await world.found(listGaps, { prefix, after: undefined, limit: 100, states: ["void"] });
  t.same(
    gaps.map((gap) => gap.draw?.documentRef),
    counters.map((counter) => `order-${counter}`),
  );
  const count = scans().length;
  t.ok(count > 0 && count < 10, `${count} scans for 30 gaps in 3 entries`);
});
