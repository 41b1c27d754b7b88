import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import type { AuditRecord } from "../../../src/sequence/audit-trail.js";
import {
  isAbsent,
  listDefinitions,
  listRecords,
  previewNumbers,
  readStatus,
} from "../../../src/sequence/public/queries.js";
import { arbitraryEntry } from "../arbitrary-entries.js";
import { batch, DAY_MS, draw, NOWHERE, NumberingWorld, seed } from "../world.js";

t.test("installing a snapshot discards all in-memory state", async (t) => {
  const world = new NumberingWorld();
  const other = new NumberingWorld();
  for (const each of [world, other]) each.configured("SG", { padding: 4 });
  world.number("SG");
  // `other` moves ahead, with different counters, definition, cluster settings, idempotency keys and documents.
  other.apply(seed({ retentionMs: DAY_MS, autoCreate: false }));
  const first = other.drawn(batch("SG", 50, { idempotencyKey: "k", documentRef: "d" }));
  other.configured("SG", { padding: 8 });
  other.time += 1000;
  other.reset("SG", 100);
  await world.install(other);
  t.ok(world.machine.isSeeded);
  t.match(world.refused(draw("NEW")), { code: "NOT_FOUND" }, "the snapshot's settings apply");
  t.equal(world.number("SG"), "SG00000101");
  t.same(world.drawn(batch("SG", 50, { idempotencyKey: "k", documentRef: "d" })), {
    ...first,
    replayed: true,
    created: false,
  });
});

t.test("a state machine that installs a snapshot behaves identically to the one that created it", async (t) => {
  const entries = fc.array(arbitraryEntry, { maxLength: 12, size: "max" });
  const property = fc.asyncProperty(entries, entries, entries, async (behind, ahead, later) => {
    const one = new NumberingWorld();
    const other = new NumberingWorld();
    const run = (world: NumberingWorld, list: typeof behind) =>
      list.map(({ commands, waitMs }) => {
        world.time += waitMs;
        return world.entry(commands);
      });
    run(one, behind);
    run(other, [...behind, ...ahead]);
    // `one` has cached rows from its shorter history, which the install must discard.
    await one.install(other);
    deepEqual(run(one, later), run(other, later));
    // Leave out the idempotency keys' rows, which each node deletes at its own pace.
    const rowsOf = async (world: NumberingWorld) => (await world.rows()).filter(({ key }) => !key.startsWith("m1/k/"));
    deepEqual(await rowsOf(one), await rowsOf(other));
  });
  await fc.assert(property, { numRuns: 60 });
  t.pass("the property holds for 60 random histories");
});

t.test("an audit trail read returns correct results when a snapshot is installed partway through", async (t) => {
  const world = new NumberingWorld();
  const other = new NumberingWorld();
  for (let block = 0; block < 60; block++) {
    const commands = Array.from({ length: 20 }, () => draw("SG"));
    if (block < 40) world.entry(commands);
    other.entry(commands);
    if (block === 50) other.configured("SG", { template: "N-{SEQ}" });
  }
  let pauses = 0;
  const queries = world.queries(async () => {
    pauses++;
    if (pauses === 3) await world.install(other);
  });
  const ask = (after: string) => queries.run(listRecords, { prefix: "SG", after, limit: 1000, filter: {} }, 0);
  const records: AuditRecord[] = [];
  for (let after: string | undefined = ""; after !== undefined; ) {
    const response = await ask(after);
    if (isAbsent(response)) throw new Error(response.kind);
    records.push(...response.records);
    after = response.next;
  }
  const drawn = records.filter(({ kind }) => kind === "drawn");
  t.same(
    drawn.map(({ ranges }) => ranges?.[0]?.first),
    Array.from({ length: 1200 }, (_, index) => index + 1),
  );
  t.equal(drawn[0]?.firstFullNumber, "SG000001");
  t.equal(drawn.at(-1)?.firstFullNumber, "N-1200");
});

t.test("status, preview and definition queries reflect an installed snapshot immediately", async (t) => {
  const world = new NumberingWorld();
  const other = new NumberingWorld();
  for (const each of [world, other]) each.drawn(batch("SG", 5));
  other.configured("PO", { padding: 2 });
  other.drawn(batch("SG", 5));
  const status = { prefix: "SG", scope: NOWHERE } as const;
  const queries = world.queries(() => Promise.resolve());
  t.match(await queries.run(readStatus, status, world.time), { currentCounter: 5 });
  await world.install(other);
  t.match(await queries.run(readStatus, status, world.time), { currentCounter: 10, totalGenerated: 10 });
  t.match(await queries.run(previewNumbers, { prefix: "PO", scope: NOWHERE, count: 1 }, world.time), {
    fullNumbers: ["PO01"],
  });
  t.match(await queries.run(listDefinitions, { after: "", limit: 9 }, world.time), {
    definitions: [{ prefix: "PO" }, { prefix: "SG" }],
  });
});

t.test(
  "an idempotency key cleanup that overlaps a snapshot install doesn't delete keys that are still valid in the snapshot",
  async (t) => {
    const world = new NumberingWorld();
    const other = new NumberingWorld();
    for (const each of [world, other]) {
      each.apply(seed({ retentionMs: 1000 }));
      each.number("P", { idempotencyKey: "a" });
      each.time += 1000;
      each.number("P");
    }
    // In the snapshot, the expired key has been used again and is valid.
    const again = other.drawn(draw("P", { idempotencyKey: "a" }));
    const sweep = world.machine.sweep(10);
    const installed = world.install(other);
    await sweep;
    await installed;
    await world.machine.sweep(10);
    t.match(world.drawn(draw("P", { idempotencyKey: "a" })), { replayed: true, messageId: again.messageId });
  },
);
