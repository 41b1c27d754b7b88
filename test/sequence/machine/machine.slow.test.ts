import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { Table } from "../../../src/raft/state-machine/table.js";
import { slotKey } from "../../../src/sequence/machine/codec/row-keys.js";
import { newSeries } from "../../../src/sequence/state/series.js";
import { arbitraryEntry } from "../arbitrary-entries.js";
import { holds } from "../holds.js";
import { batch, DAY_MS, draw, NOWHERE, NumberingWorld, seed } from "../world.js";

// Rows are keyed m1/<table>/...: a is the audit index, c the lower-case prefixes, d definitions, g completed runs, h
// audit chain heads, k idempotency keys, s series, t ledgers and w an index by month. A write-back stores the cached
// rows, and a sweep deletes the rows of expired idempotency keys.

const entry = fc.tuple(arbitraryEntry, fc.constantFrom("nothing", "nothing", "writeBack", "restart", "sweep"));

/** Each node sweeps idempotency keys at its own pace, so those rows may differ between nodes. */
const rowsWithoutKeys = async (world: NumberingWorld) =>
  (await world.rows()).filter(({ key: name }) => !name.startsWith("m1/k/"));

t.test(
  "two state machines that apply the same entries agree, regardless of when they write back, restart or sweep",
  async (t) => {
    let restarts = 0;
    const property = fc.asyncProperty(fc.array(entry, { maxLength: 25, size: "max" }), async (entries) => {
      const steady = new NumberingWorld();
      const disturbed = new NumberingWorld();
      for (const [{ commands, waitMs }, after] of entries) {
        steady.time += waitMs;
        disturbed.time += waitMs;
        const one = steady.entry(commands);
        const other = disturbed.entry(commands);
        deepEqual(other, one);
        if (after === "writeBack") disturbed.machine.writeBack();
        if (after === "sweep") await disturbed.machine.sweep(2);
        if (after !== "restart") continue;
        restarts++;
        await disturbed.restart();
      }
      deepEqual(await rowsWithoutKeys(disturbed), await rowsWithoutKeys(steady));
    });
    await fc.assert(property, { numRuns: 100 });
    t.ok(restarts > 50, "the runs included enough restarts");
  },
);

t.test(
  "repeated draws from one series write its record only once per write-back, and only one index row per log entry",
  async (t) => {
    const world = new NumberingWorld();
    const draws = Array.from({ length: 50 }, () => draw("SG"));
    world.entry(draws);
    world.entry(draws);
    const keys = (await world.rows()).map(({ key: name }) => name);
    const series = newSeries("SG", "", "");
    t.same(keys, [
      "m1/a/SG/0000000000000001",
      "m1/a/SG/0000000000000002",
      "m1/c/sg",
      "m1/d/SG",
      "m1/h/SG",
      slotKey(series, 1),
      slotKey(series, 51),
      "m1/s/SG//",
      "m1/t/SG",
      "m1/w/SG/2026-11/0000000000000001",
    ]);
  },
);

t.test("storage keys are printable ASCII and limited in length, regardless of caller input", async (t) => {
  const world = new NumberingWorld();
  world.configured("S", { template: "{SITE}-{SEQ}", scope: "site" });
  const wild = ["ü/😀", "x".repeat(200), "a b", "%", "#"];
  for (const site of wild) {
    world.drawn(draw("S", { scope: { ...NOWHERE, site }, idempotencyKey: site, documentRef: site }));
  }
  const rows = await world.rows();
  t.ok(rows.every(({ key: name }) => /^m1\/[!-~]*$/.test(name) && name.length < 400));
  t.equal(rows.filter(({ key: name }) => name.startsWith("m1/s/")).length, wild.length);
});

t.test("each completed range of a series is stored in its own row", async (t) => {
  const world = new NumberingWorld();
  world.drawn(batch("P", 5));
  world.reset("P", 10);
  world.drawn(batch("P", 5));
  world.reset("P", 2, { force: true });
  world.drawn(draw("P"));
  const keys = (await world.rows()).map(({ key: name }) => name).filter((name) => name.startsWith("m1/g/"));
  t.same(keys, ["m1/g/P///0000000000000000/0000000000000000", "m1/g/P///0000000000000000/0000000000000001"]);
});

t.test(
  "the cleanup of expired idempotency keys runs in batches, and wraps around at the end of the table",
  async (t) => {
    const world = new NumberingWorld();
    world.apply(seed({ retentionMs: 1000 }));
    for (const name of ["a", "b", "c", "d", "e"]) world.number("P", { idempotencyKey: name });
    world.time += 1000;
    for (const name of ["c", "f"]) world.number("P", { idempotencyKey: name });
    t.same(await world.machine.sweep(4), { examined: 4, deleted: 3, wrapped: false });
    t.same(await world.machine.sweep(4), { examined: 2, deleted: 1, wrapped: true });
    t.same(await world.machine.sweep(4), { examined: 2, deleted: 0, wrapped: true });
    t.equal((await world.scan("m1/k/", "m1/k0")).length, 2);
  },
);

t.test("the cleanup of expired idempotency keys doesn't delete a row that is replaced while it runs", async (t) => {
  const world = new NumberingWorld();
  world.apply(seed({ retentionMs: 1000 }));
  world.number("P", { idempotencyKey: "a" });
  world.time += 1000;
  world.number("P");
  const sweep = world.machine.sweep(10);
  const replaced = world.drawn(draw("P", { idempotencyKey: "a" }));
  t.same(await sweep, { examined: 1, deleted: 0, wrapped: true });
  t.match(world.drawn(draw("P", { idempotencyKey: "a" })), { replayed: true, messageId: replaced.messageId });
});

t.test("a log entry timestamp that goes backwards raises an invariant violation", (t) => {
  const world = new NumberingWorld();
  world.number("P");
  world.time -= 1;
  t.throws(() => world.number("P"), /must not go backwards/);
  t.end();
});

interface Row {
  value: number;
}

t.test("a table's cache never evicts dirty rows", (t) => {
  holds(
    t,
    fc.property(
      fc.integer({ min: 1, max: 6 }),
      fc.array(fc.tuple(fc.constantFrom("get", "put", "writeBack"), fc.nat(9)), { maxLength: 100, size: "max" }),
      (capacity, operations) => {
        const stored = new Map<string, number>();
        const model = new Map<string, number>();
        const table = new Table<Row>({
          capacity,
          load: (name) => (stored.has(name) ? { value: stored.get(name) ?? 0 } : undefined),
          store: (name, row) => stored.set(name, row.value),
        });
        for (const [operation, at] of operations) {
          const name = String(at);
          const row = table.get(name);
          if (row?.value !== model.get(name)) throw new Error(`row ${name} is ${row?.value}, not ${model.get(name)}`);
          if (operation === "writeBack") table.writeBack();
          if (operation !== "put") continue;
          const changed = row ?? { value: 0 };
          changed.value++;
          table.put(name, changed);
          model.set(name, changed.value);
        }
        table.writeBack();
        return JSON.stringify([...stored].sort()) === JSON.stringify([...model].sort());
      },
    ),
    { numRuns: 500 },
  );
  t.end();
});

t.test(
  "a draw that is rejected at the idempotency key limit leaves the same rows with and without a restart",
  async (t) => {
    const steady = new NumberingWorld();
    const disturbed = new NumberingWorld();
    for (const world of [steady, disturbed]) {
      world.apply(seed({ keysMax: 1, retentionMs: DAY_MS }));
      world.number("P", { idempotencyKey: "a" });
      world.time += DAY_MS / 2;
      world.refused(draw("P", { idempotencyKey: "b" }));
    }
    await disturbed.restart();
    t.same(await disturbed.rows(), await steady.rows());
  },
);

t.test("draws are rejected when the cluster clock is centuries off", (t) => {
  const world = new NumberingWorld();
  world.time = Date.UTC(9999, 0, 1);
  t.match(world.refused(draw("P")), { code: "NOT_EXECUTED", detail: /year 9999/ });
  t.end();
});
