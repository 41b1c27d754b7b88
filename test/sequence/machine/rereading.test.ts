import t, { type Test } from "tap";
import { findNumber, listUpcomingLimits, readStatus } from "../../../src/sequence/public/queries.js";
import { batch, configure, DAY_MS, draw, importing, NOWHERE, NumberingWorld, reserve, seed } from "../world.js";

const STATUS = { prefix: "INV", scope: NOWHERE, importSeriesMax: 100 } as const;

/** Returns a function that counts the scans since its last call. */
function countScans(t: Test, { state }: NumberingWorld): () => number {
  const calls = t.capture(state, "scan", state.scan);
  return () => calls().length;
}

function limitReader(world: NumberingWorld) {
  const queries = world.queries(() => Promise.resolve());
  return async () => (await queries.run(listUpcomingLimits, {}, world.time)).nearestByName;
}

t.test("only a sequence's first status read scans, however many series it gets", async (t) => {
  const world = new NumberingWorld();
  const scans = countScans(t, world);
  world.configured("INV", { template: "{YYYY}{MM}{DD}-{SEQ}", resetRule: "daily" });
  await world.found(readStatus, STATUS);
  t.ok(scans() > 0);
  for (let day = 1; day <= 3; day++, world.time += DAY_MS) {
    world.number("INV");
    t.equal((await world.found(readStatus, STATUS)).totalGenerated, day);
  }
  t.equal(scans(), 0);
});

t.test("an import that begins while a status is being read shows in the next one", async (t) => {
  for (const scansBefore of [1, 2, 3]) {
    const world = new NumberingWorld();
    world.configured("INV", {});
    const scan = world.state.scan.bind(world.state);
    let scans = 0;
    world.state.scan = (range, done) =>
      scan(range, (...result) => {
        const ends = [{ counter: 9, scope: NOWHERE, documentDate: "" }];
        if (++scans === scansBefore) world.apply(importing("INV", 1, { ends }));
        done(...result);
      });
    await world.found(readStatus, STATUS);
    t.has((await world.found(readStatus, STATUS)).unfinishedImports, [{ counter: 9 }]);
  }
});

t.test("a recent number is found without a scan, also if it shared its log entry", async (t) => {
  const world = new NumberingWorld();
  const scans = countScans(t, world);
  for (let entry = 0; entry < 3; entry++) world.entry([draw("INV"), draw("CN"), draw("INV")]);
  const { numbers } = await world.found(findNumber, { prefix: "INV", fullNumber: "INV000004" });
  t.has(numbers, [{ draw: { messageId: "2-2" } }]);
  t.equal(scans(), 0);
});

t.test("the scan for limits only rereads all sequences if one that it listed has become less urgent", async (t) => {
  const world = new NumberingWorld();
  const [scans, read] = [countScans(t, world), limitReader(world)];
  world.entry([configure("INV", { perTenant: true, maximum: 10 }), batch("a:INV", 5), batch("b:INV", 4)]);
  t.has(await read(), [{ definition: { prefix: "a:INV" }, left: 5 }]);
  t.ok(scans() > 0);
  world.entry([draw("a:INV"), batch("b:INV", 3), draw("OTHER")]);
  t.has(await read(), [{ definition: { prefix: "b:INV" }, left: 3 }]);
  t.equal(scans(), 0);
  world.configured("b:INV", { maximum: 1000 });
  t.has(await read(), [{ definition: { prefix: "a:INV" }, left: 4 }]);
});

t.test("the scan for limits sees a reservation expire without a log entry", async (t) => {
  const world = new NumberingWorld();
  const read = limitReader(world);
  world.entry([configure("INV", { gapPolicy: "reuse", maximum: 10 }), reserve("INV", 60_000, { count: 9 })]);
  for (const left of [1, 1, 10]) {
    t.has(await read(), [{ left }]);
    world.time += 40_000;
  }
});

t.test("idempotency keys are only swept again when some have expired", async (t) => {
  const world = new NumberingWorld();
  const { machine } = world;
  const isDueAfter = (ms: number, idempotencyKey = "") => {
    world.time += ms;
    world.number("INV", { idempotencyKey });
    return machine.isSweepDue;
  };
  world.apply(seed({ retentionMs: DAY_MS }));
  await machine.sweep(10);
  t.notOk(isDueAfter(0, "first"));
  t.notOk(isDueAfter(DAY_MS / 2, "second"));
  t.ok(isDueAfter(DAY_MS / 2), "a key that the last round didn't see");
  t.has(await machine.sweep(2), { deleted: 1, wrapped: false });
  t.ok(machine.isSweepDue, "the round isn't over");
  await machine.sweep(2);
  t.notOk(isDueAfter(DAY_MS / 2 - 1));
  t.ok(isDueAfter(1), "a key that the last round kept");
  t.has(await machine.sweep(10), { deleted: 1 });
  await world.install(new NumberingWorld());
  t.ok(machine.isSweepDue, "a snapshot may have any keys");
});
