import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { type Definition, defaultDefinition } from "../../../src/sequence/definition/definition.js";
import { NumbersInUse, type SharedNumber } from "../../../src/sequence/definition/overlap-index.js";
import { findSharedNumbers, listDefinitions } from "../../../src/sequence/public/queries.js";
import { configure, NOBODY, NumberingWorld } from "../world.js";

// Two sequences overlap if they can produce the same full number. For example, "1{SEQ:8}" and "10{SEQ:7}" both produce
// 100000001. The overlap index (`NumbersInUse`) holds all definitions in memory to detect that.

/** The new definition that the tests check against the existing ones. */
const candidate: Definition = { ...defaultDefinition("NEW", 0), template: "1{SEQ:8}" };

/** An existing sequence that overlaps with `definition`, and a number that both can produce. */
async function sharedBy(world: NumberingWorld, definition: Definition = candidate): Promise<SharedNumber | undefined> {
  const response = await world.query(findSharedNumbers, { definitions: [definition] });
  return response.shared[0];
}

const noPause = async () => undefined;

const remove = (prefix: string) =>
  ({ kind: "delete", provenance: NOBODY, prefix, reason: "a slip", force: true }) as const;

t.test(
  "the overlap index reflects definitions created, changed, deleted or loaded from a snapshot after it was built",
  async (t) => {
    const world = new NumberingWorld();
    t.equal(await sharedBy(world), undefined);
    world.configured("C10", { template: "10{SEQ:7}" });
    t.match(await sharedBy(world), { prefix: "C10", fullNumber: /^10\d{7}$/ });
    world.configured("C10", { template: "C10-{SEQ:7}" });
    t.equal(await sharedBy(world), undefined);
    const other = new NumberingWorld();
    other.configured("C11", { template: "11{SEQ:7}" });
    await world.install(other);
    t.match(await sharedBy(world), { prefix: "C11" });
    await world.restart();
    t.match(await sharedBy(world), { prefix: "C11" });
    world.apply(remove("C11"));
    t.equal(await sharedBy(world), undefined);
  },
);

t.test("the index reflects changes made while definitions are being loaded", async (t) => {
  const world = new NumberingWorld();
  for (let index = 0; index < 150; index++) world.configured(`S${index}`, {});
  world.configured("ENDS", { template: "12{SEQ:7}" });
  world.configured("Z", { template: "13{SEQ:7}" });
  let pauses = 0;
  // The query pauses between pages of definitions. During its first pause, delete, change and create one.
  const queries = world.queries(async () => {
    pauses++;
    if (pauses > 1) return;
    world.apply(remove("ENDS"));
    world.configured("Z", { template: "Z{SEQ:7}" });
    world.configured("A", { template: "14{SEQ:7}" });
  });
  const response = await queries.run(findSharedNumbers, { definitions: [candidate] }, world.time);
  t.ok(pauses > 1, "the definitions were loaded in several steps");
  t.match(response, { shared: [{ prefix: "A" }] });
  world.apply(remove("A"));
  t.equal(await sharedBy(world), undefined);
});

t.test("definitions in a list are checked for overlaps as if they were created one after another", async (t) => {
  const world = new NumberingWorld();
  world.configured("OLD", { template: "15{SEQ:7}" });
  const definitions = [
    { ...defaultDefinition("OLD", 0), template: "OLD{SEQ:7}" },
    candidate,
    // The first TWICE overlaps with NEW. The second leaves that format unchanged, so it is not checked again.
    { ...candidate, prefix: "TWICE" },
    { ...candidate, prefix: "TWICE" },
  ];
  const response = await world.query(findSharedNumbers, { definitions });
  t.match(
    response,
    { shared: [undefined, undefined, { prefix: "NEW" }, undefined] },
    "only the third definition overlaps with an earlier one",
  );
});

t.test("checking a definition against thousands of others yields to the event loop", async (t) => {
  const numbers = new NumbersInUse();
  for (let index = 0; index < 2000; index++) numbers.add(defaultDefinition(`C${index}-`, 0));
  numbers.add({ ...defaultDefinition("LAST", 0), template: "C{SEQ:8}" });
  let pauses = 0;
  const pause = async () => {
    pauses++;
  };
  t.match(await numbers.sharedBy({ ...candidate, template: "C{SEQ}" }, pause), { prefix: "LAST" });
  t.ok(pauses > 1);
});

t.test("an incrementally updated index agrees with one rebuilt from all definitions", async (t) => {
  const prefix = fc.constantFrom("A", "B", "C", "A1", "B1");
  const template = fc.constantFrom("", "{SEQ:3}", "A{SEQ:3}", "A1{SEQ:2}", "{YY}-{SEQ:3}", "{SITE}-{SEQ:3}", "B{SEQ}");
  const change = fc.oneof(
    { weight: 4, arbitrary: fc.tuple(prefix, template).map(([name, text]) => configure(name, { template: text })) },
    { weight: 1, arbitrary: prefix.map(remove) },
  );
  const property = fc.asyncProperty(fc.array(change, { maxLength: 20 }), template, async (changes, text) => {
    const world = new NumberingWorld();
    await sharedBy(world);
    for (const command of changes) world.apply(command);
    const page = await world.query(listDefinitions, { after: "", limit: 100 });
    const freshIndex = new NumbersInUse();
    for (const definition of page.definitions) freshIndex.add(definition);
    const definition = { ...defaultDefinition("NEW", 0), template: text };
    const [incremental, rebuilt] = [await sharedBy(world, definition), await freshIndex.sharedBy(definition, noPause)];
    // If several sequences overlap, either index may name a different one, so only compare whether there is any.
    deepEqual(incremental === undefined, rebuilt === undefined);
  });
  await fc.assert(property, { numRuns: 200 });
  t.pass("the property holds for 200 random histories");
});
