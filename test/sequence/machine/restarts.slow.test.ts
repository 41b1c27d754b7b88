import { deepStrictEqual as deepEqual } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import type { Command } from "../../../src/sequence/command.js";
import { arbitraryEntry } from "../arbitrary-entries.js";
import { draw, NOBODY, NumberingWorld } from "../world.js";

const prefix = fc.constantFrom("A", "B", "C");
/** Commands that could leave stale cache entries: draws for other periods, and forced deletions. */
const command: fc.Arbitrary<Command> = fc.oneof(
  fc
    .tuple(prefix, fc.constantFrom("2025-12-31", "2026-11-01", "2026-11-20", "2027-01-01"))
    .map(([name, documentDate]) => draw(name, { documentDate })),
  prefix.map((name): Command => ({ kind: "delete", provenance: NOBODY, prefix: name, reason: "slip", force: true })),
);
const entry = fc.oneof(
  { weight: 2, arbitrary: arbitraryEntry },
  {
    weight: 1,
    arbitrary: fc.record({ commands: fc.array(command, { minLength: 1, maxLength: 4 }), waitMs: fc.constant(10) }),
  },
);

t.test("a node with warm caches produces the same results and rows as a freshly restarted node", async (t) => {
  const steps = fc.tuple(entry, fc.constantFrom("nothing", "nothing", "flush"));
  const property = fc.asyncProperty(fc.array(steps, { maxLength: 25, size: "max" }), async (history) => {
    const steady = new NumberingWorld();
    const restarted = new NumberingWorld();
    for (const [{ commands, waitMs }, then] of history) {
      for (const world of [steady, restarted]) world.time += waitMs;
      deepEqual(steady.entry(commands), restarted.entry(commands));
      if (then === "flush") await steady.flush();
      await restarted.restart();
    }
    deepEqual(await steady.rows(), await restarted.rows());
  });
  await fc.assert(property, { numRuns: 150 });
  t.pass("the property holds for 150 random histories");
});
