import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { findNumber, listGaps, readStatus, validateSeries } from "../../../src/sequence/public/queries.js";
import { FILLS_MAX } from "../../../src/sequence/slots/fills.js";
import { batch, configure, importing, NOBODY, NOWHERE, NumberingWorld, release, reset, voided } from "../world.js";

// An import's result has the kind "takenOver". Its `count` is how many numbers were new, and `repeated` means that none
// were. Tests that set `world.level` check that today's rules cope with the rows that older levels left.

const PLAIN = { template: "{PREFIX}-{SEQ}" } as const;
const CONFLICT = { code: "CONFLICT" } as const;

async function gapsOf(world: NumberingWorld): Promise<readonly string[]> {
  const states = ["skipped", "void"] as const;
  const { gaps } = await world.found(listGaps, { prefix: "A", after: undefined, limit: 100, states });
  return gaps.map(({ first, last, state }) => `${first}-${last} ${state}`);
}

/**
 * Simulates a restore from a backup that has 1 to 3. As in a real restore, a reset with `mayBeIssued` skips 4 to 13,
 * because lost draws may have issued them.
 */
function restored(): NumberingWorld {
  const world = new NumberingWorld();
  world.configured("A", PLAIN);
  for (const documentRef of ["b1", "b2", "b3"]) world.number("A", { documentRef });
  world.reset("A", 13, { mayBeIssued: true });
  return world;
}

t.test("importing older numbers fills the gaps left by an earlier import", async (t) => {
  const world = new NumberingWorld();
  world.level = 5;
  world.configured("A", PLAIN);
  world.apply(importing("A", 103, { count: 2 }));
  const older = importing("A", 101, { count: 2 });
  world.level = NEWEST_LEVEL;
  t.match(world.apply(older), { kind: "takenOver", repeated: false });
  await world.restart();
  t.match(world.apply(older), { repeated: true });
  t.match(world.apply(importing("A", 100, { count: 7 })), { count: 3 }, "only 100, 105 and 106 are new");
  world.apply(voided("A", 102));
  t.same(await gapsOf(world), ["1-99 skipped", "102-102 void"]);
  t.equal(world.number("A"), "A-107");
});

t.test("a number that is imported after a restore stays a gap when it is released", async (t) => {
  const world = restored();
  const expectedVersion = world.configured("A", { gapPolicy: "reuse" }).definition.version;
  t.match(world.apply(importing("A", 4, { expectedVersion })), { count: 1 });
  t.match(world.apply(release({ prefix: "A", counter: 4, date: "2026-11-20" })), { kind: "released" });
  t.equal(world.number("A"), "A-14", "number 4 isn't reused, because the lost data may have issued it");
});

t.test(
  "after a restore from backup, importing the full list of issued numbers reassigns lost numbers to their documents",
  async (t) => {
    const world = restored();
    const list = [1, 2, 3, 4, 5].map((counter) => importing("A", counter, { documentRef: `b${counter}` }));
    t.equal(world.number("A"), "A-14");
    t.match(
      world.entry(list).results,
      [true, true, true, false, false].map((repeated) => ({ repeated })),
    );
    t.equal(world.number("A", { documentRef: "b4" }), "A-4");
    t.same(await gapsOf(world), ["6-13 skipped"]);
    t.match(world.refused(importing("A", 4, { documentRef: "b6" })), { field: "documentRef" });
    t.match(world.refused(importing("A", 14, { documentRef: "b6" })), { ...CONFLICT, field: "first" });
    t.match(world.refused(importing("A", 6, { documentRef: "b4" })), { detail: /b4 already has the number A-4/ });
  },
);

t.test("after a restore, an import can't claim a number that Folio has drawn since", async (t) => {
  const world = restored();
  t.equal(world.number("A"), "A-14");
  t.equal(world.number("A", { documentRef: "new" }), "A-15");
  await world.restart();
  for (const list of [importing("A", 14), importing("A", 1, { count: 15 })]) {
    t.match(world.refused(list), { ...CONFLICT, detail: /^A-14 was already drawn from Folio, so two systems/ });
  }
  t.match(world.apply(importing("A", 15, { documentRef: "new" })), { repeated: true });
  t.match(
    world.apply(importing("A", 1, { count: 13 })),
    { count: 10 },
    "numbers from before the restore can be imported without a document",
  );

  // Simulate a second restore. It skips nothing, because the counter is already at 15.
  world.reset("A", 15, { mayBeIssued: true });
  t.equal(world.number("A"), "A-16");
  t.match(
    world.apply(importing("A", 14, { count: 2 })),
    { repeated: true },
    "numbers drawn before the second restore count as already imported",
  );
  t.match(
    world.refused(importing("A", 14, { count: 3 })),
    { detail: /^A-16 was already drawn from Folio/ },
    "a number drawn after a restore that skipped nothing is still rejected",
  );
});

t.test(
  "after a restore, importing numbers beyond the range that the restore skipped advances the counter",
  async (t) => {
    const world = restored();
    t.match(world.apply(importing("A", 1, { count: 15 })), { count: 12 });
    // `behind` is the counter that precedes this one in the import's list.
    t.match(world.apply(importing("A", 18, { behind: 15 })), { count: 1 });
    t.same(await gapsOf(world), ["16-17 skipped"]);
    t.equal(world.number("A"), "A-19");
  },
);

t.test("importing a released number is rejected, because it may be drawn again", async (t) => {
  const world = restored();
  world.apply(release({ prefix: "A", counter: 2 }));
  t.match(world.refused(importing("A", 1, { count: 5 })).detail, /^A-2 is in the import list, but was released/);
});

t.test("an import is rejected if another series or epoch may have issued its numbers", async (t) => {
  const floored = new NumberingWorld();
  floored.configured("A", { template: "{PREFIX}{YYYY}-{SEQ}" });
  floored.apply(batch("A", 5));
  floored.configured("A", { resetRule: "yearly" });
  t.equal(floored.number("A"), "A2026-6");
  t.match(floored.refused(importing("A", 3, { expectedVersion: 2 })).detail, /may have been issued/);

  const forced = new NumberingWorld();
  forced.configured("A", PLAIN);
  forced.apply(batch("A", 9));
  forced.reset("A", 5, { force: true });
  t.equal(forced.number("A"), "A-6");
  t.match(forced.refused(importing("A", 3)).detail, /may have been issued/);
});

t.test(
  "an import can fill gaps in a sequence that was deleted and re-created, and validation reports duplicates",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("A", PLAIN);
    world.number("A");
    world.apply({ kind: "delete", prefix: "A", provenance: NOBODY, force: true, reason: "tests" });
    world.configured("A", PLAIN);
    world.apply(importing("A", 5, { expectedVersion: 2 }));
    t.match(world.apply(importing("A", 1, { count: 4, expectedVersion: 2 })), { count: 4 });
    t.match(await world.found(validateSeries, { prefix: "A", after: undefined, limit: 1 }), {
      series: [{ states: { issued: 5, skipped: 0 }, repeated: [{ fullNumber: "A-1" }] }],
    });
  },
);

t.test("importing a number that isn't aligned with the step of an existing range is rejected", async (t) => {
  const world = new NumberingWorld();
  world.configured("A", { ...PLAIN, start: 10, step: 10 });
  world.apply(importing("A", 50, { count: 2 }));
  t.match(world.refused(importing("A", 45, { count: 2 })).detail, /^A-55 is not aligned/);
  world.apply(importing("A", 20, { count: 2 }));
  t.same(await gapsOf(world), ["10-10 skipped", "40-40 skipped"]);
});

t.test(
  "once the limit on backfilled ranges is reached, an import is rejected only if it would add another range",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("A", PLAIN);
    world.reset("A", 100_000);
    world.entry(Array.from({ length: FILLS_MAX }, (_, index) => importing("A", 2 * index + 1)));
    await world.restart();
    t.match(world.refused(importing("A", 90_000)), { code: "CONFLICT", detail: /at most 20000 separate ranges/ });
    t.match(world.apply(importing("A", 2 * FILLS_MAX - 1)), { repeated: true });
    t.match(
      world.apply(importing("A", 1, { count: 4 })),
      { count: 2 },
      "2 and 4 are accepted because they extend existing ranges",
    );
    t.equal(world.number("A"), "A-100001");
  },
);

/** A sequence with a step of 10 whose numbers aren't aligned: document "a" drew was imported. */
function offStep(level: number): NumberingWorld {
  const world = new NumberingWorld();
  world.level = level;
  world.configured("A", { ...PLAIN, start: 10, step: 10 });
  world.reset("A", 15);
  world.number("A", { documentRef: "a" });
  world.reset("A", 100);
  world.apply(importing("A", 20));
  return world;
}

t.test("an import can't insert a number between two consecutive numbers when the step is greater than 1", async (t) => {
  const world = offStep(NEWEST_LEVEL);
  for (const command of [importing("A", 30), importing("A", 15), importing("A", 22, { count: 2 })]) {
    t.match(world.refused(command), { code: "CONFLICT", detail: /would fall between two/ });
  }
  t.match(world.apply(importing("A", 40)), { count: 1 });
  t.equal(world.number("A", { documentRef: "a" }), "A-25");
});

t.test(
  "with step 10, importing 3 between 0 and 10 is rejected even if an older version already imported 6",
  async (t) => {
    for (const step of [1, 10]) {
      const world = new NumberingWorld();
      world.level = 6;
      world.configured("A", { ...PLAIN, start: 20, step });
      world.apply(importing("A", 6));
      const expectedVersion = world.configured("A", { step: 10 }).definition.version;
      t.match(world.apply(importing("A", 0, { count: 2, expectedVersion })), { count: 2 });
      world.level = NEWEST_LEVEL;
      const result = world.apply(importing("A", 3, { expectedVersion }));
      t.match(result, { code: "CONFLICT", detail: /A-3 would fall between two/ });
    }
  },
);

t.test(
  "after a forced reset, looking up a number that an older version imported off the step shows whether it is void",
  async (t) => {
    const states = async (...voids: number[]) => {
      const world = offStep(6);
      world.apply(importing("A", 30));
      world.level = NEWEST_LEVEL;
      for (const counter of voids) world.apply(voided("A", counter));
      world.reset("A", 0, { force: true });
      const found: string[] = [];
      for (const fullNumber of ["A-20", "A-25", "A-30"]) {
        const response = await world.query(findNumber, { fullNumber, prefix: "A" });
        found.push(response.numbers.map(({ state }) => state).join());
      }
      return found;
    };
    t.strictSame(await states(25, 30), ["issued", "void", "void"]);
    t.strictSame(await states(20, 30), ["void", "issued", "void"]);
  },
);

t.test(
  "a number that lookups missed after an import at feature level 6 is found with its document after the upgrade",
  async (t) => {
    const world = offStep(6);
    t.match(world.apply(importing("A", 30)), { repeated: false });
    world.level = NEWEST_LEVEL;
    world.apply(voided("A", 30));
    t.equal(world.number("A", { documentRef: "a" }), "A-25");
    t.match(world.apply(voided("A", 25)), { kind: "voided" });
    t.equal(world.number("A", { documentRef: "a" }), "A-110");
    const validation = await world.found(validateSeries, { prefix: "A", after: undefined, limit: 1 });
    t.same(validation.series[0]?.problems, []);
  },
);

t.test(
  "releasing a number that isn't aligned with the step keeps the adjacent numbers in the reuse pool",
  async (t) => {
    const world = new NumberingWorld();
    world.level = 6;
    world.configured("A", { ...PLAIN, start: 10, step: 10, gapPolicy: "reuse" });
    for (const first of [10, 15, 20, 30]) world.apply(importing("A", first));
    world.level = NEWEST_LEVEL;
    for (const counter of [10, 20, 30, 15]) world.apply(release({ prefix: "A", counter }));
    t.same(
      [1, 2, 3, 4, 5].map(() => world.number("A")),
      ["A-10", "A-15", "A-20", "A-30", "A-40"],
    );
  },
);

t.test(
  "importing a number that Folio issued after a reset is rejected unless it is for the same document",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("A", PLAIN);
    world.reset("A", 100);
    for (const documentRef of ["d1", "d2"]) world.number("A", { documentRef });
    const list = importing("A", 99, { count: 4, documentDate: "2026-10-01" });
    t.match(world.refused(list), { code: "CONFLICT", detail: /^A-101 was already drawn from Folio/ });
    t.match(world.apply(importing("A", 101, { documentRef: "d1" })), { repeated: true });
    world.apply(voided("A", 101));
    t.match(world.apply(importing("A", 101, { documentRef: "d1" })), { repeated: true });
    for (const documentRef of ["old", "d2", ""]) t.match(world.refused(importing("A", 101, { documentRef })), CONFLICT);
  },
);

t.test("a voided number can be re-imported only for its original document", async (t) => {
  const world = restored();
  world.apply(importing("A", 4, { documentRef: "b4" }));
  for (const counter of [3, 4]) {
    const own = importing("A", counter, { documentRef: `b${counter}` });
    world.apply(voided("A", counter));
    t.match(world.refused(importing("A", counter, { documentRef: "old" })), CONFLICT);
    t.match(world.apply(own), { repeated: true });
    world.number("A", { documentRef: own.documentRef });
    t.match(world.apply(own), { repeated: true }, "the import is still accepted after the document draws a new number");
  }
});

t.test("an import below the series' first number reports the gaps that it leaves", async (t) => {
  const world = new NumberingWorld();
  world.configured("A", { ...PLAIN, start: 4711 });
  world.number("A");
  for (const first of [4705, 4706, 4709, 4710]) world.apply(importing("A", first));
  t.same(await gapsOf(world), ["4707-4708 skipped"]);
  t.match(await world.query(listGaps, { prefix: "A", after: undefined, limit: 9, states: ["skipped"] }), {
    gaps: [{ changes: [{ reason: "from the old system" }] }],
  });
  world.apply(importing("A", 4700, { count: 2 }));
  t.same(await gapsOf(world), ["4702-4704 skipped", "4707-4708 skipped"]);
  t.equal(world.number("A"), "A-4712");
});

/** A pool damaged by a level 6 bug: A-15 was released while the pool held as one range. */
function cutPool(more: { readonly date?: string }): NumberingWorld {
  const world = new NumberingWorld();
  world.level = 6;
  world.configured("A", { ...PLAIN, start: 10, step: 10, gapPolicy: "reuse" });
  for (const first of [10, 15, 20, 30]) world.apply(importing("A", first));
  for (const counter of [10, 20, 30]) world.apply(release({ prefix: "A", counter }));
  world.apply(release({ prefix: "A", counter: 15, ...more }));
  world.level = NEWEST_LEVEL;
  return world;
}

t.test(
  "draws still work, but leave gaps, if feature level 6 split the released numbers at a value not aligned with the step",
  async (t) => {
    const world = cutPool({ date: "2026-11-01" });
    t.same([world.number("A"), world.number("A")], ["A-15", "A-40"]);
    world.apply(voided("A", 20));
    await world.restart();
    t.match(await world.query(readStatus, { prefix: "A", scope: NOWHERE }), { released: 2 });
  },
);

t.test("a released number that was dropped from the reuse pool at feature level 6 can still be voided", async (t) => {
  const world = cutPool({});
  t.match(world.apply(voided("A", 15)), { kind: "voided" });
  await world.restart();
  t.equal(world.number("A"), "A-10");
});

t.test("a gap keeps its recorded reason when `start` is changed and a lower number is then imported", async (t) => {
  const skippedAgain = async (before: number) => {
    const world = new NumberingWorld();
    world.level = before;
    world.configured("A", PLAIN);
    world.apply(importing("A", 4));
    world.level = NEWEST_LEVEL;
    world.configured("A", { start: 10 });
    const result = world.apply(importing("A", 1, { expectedVersion: 2 }));
    t.same(await gapsOf(world), ["2-3 skipped"]);
    return result.kind === "takenOver" ? result.skipped : result;
  };
  t.equal(await skippedAgain(NEWEST_LEVEL), undefined);
  t.equal(await skippedAgain(6), undefined);
});

t.test("after `start` is raised, skipped numbers below the new `start` are still listed as gaps", async (t) => {
  const world = new NumberingWorld();
  world.configured("A", PLAIN);
  world.reset("A", 7);
  world.configured("A", { start: 20 });
  world.reset("A", 9);
  t.equal(world.number("A"), "A-10");
  t.same(await gapsOf(world), ["1-7 skipped", "8-9 skipped"]);
});

t.test("in a deleted and re-created sequence, resets don't record numbers below `start` as skipped", async (t) => {
  const gapsAt = async (level: number) => {
    const world = new NumberingWorld();
    world.level = level;
    world.configured("A", PLAIN);
    world.number("A");
    world.apply({ kind: "delete", provenance: NOBODY, prefix: "A", force: true, reason: "a trial" });
    world.configured("A", { ...PLAIN, start: 100 });
    world.reset("A", 104);
    return [world.reset("A", 108).skipped?.first, await gapsOf(world)];
  };
  t.same(await gapsAt(NEWEST_LEVEL), [100, ["100-104 skipped", "105-108 skipped"]]);
  t.same(await gapsAt(7), [0, ["100-108 skipped"]], "level 7 recorded too many, but they aren't listed");
});

t.test(
  "a lookup finds a number even if its batch includes numbers skipped by a reset that was later undone",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("A", { ...PLAIN, start: 10 });
    for (const value of [10, 8]) world.reset("A", value);
    const { messageId } = world.drawn(batch("A", 2));
    const lookUp = () => world.query(findNumber, { prefix: "A", fullNumber: "A-10" });
    t.match(await lookUp(), { numbers: [{ draw: { messageId } }] });
    world.reset("A", 5, { force: true });
    t.match(await lookUp(), { numbers: [{ draw: { messageId } }] }, "the number is still found after a forced reset");
  },
);

t.test(
  "after a reset that skipped no numbers, importing a lower number reports the whole gap up to the first draw",
  async (t) => {
    const world = new NumberingWorld();
    world.configured("A", { ...PLAIN, start: 20, step: 2 });
    world.reset("A", 19);
    t.equal(world.number("A"), "A-21");
    world.apply(importing("A", 11));
    t.same(await gapsOf(world), ["13-19 skipped"]);
  },
);

t.test(
  "a number that falls between the steps of a range imported at feature level 6 isn't reported as already imported",
  async (t) => {
    const world = new NumberingWorld();
    world.level = 6;
    world.configured("A", PLAIN);
    world.apply(batch("A", 2));
    world.configured("A", { step: 10 });
    world.reset("A", 47);
    // Import 0, 10 and 20. The import below lists 1 and 11, and 11 lies inside this range without being part of it.
    world.apply(importing("A", 0, { count: 3, expectedVersion: 2 }));
    world.level = NEWEST_LEVEL;
    world.reset("A", 147, { mayBeIssued: true });
    const result = world.apply(importing("A", 1, { count: 2, expectedVersion: 2 }));
    t.match(result, { code: "CONFLICT", detail: /^A-11 is not aligned with the sequence's step/ });
  },
);

t.test("a lookup finds an imported number in an epoch with no draws or skipped numbers", async (t) => {
  const world = new NumberingWorld();
  world.configured("A", PLAIN);
  world.reset("A", 7);
  world.apply({ kind: "delete", provenance: NOBODY, prefix: "A", force: false, reason: "a trial" });
  world.configured("A", PLAIN);
  world.reset("A", 0);
  t.match(world.apply(importing("A", 0, { count: 1, expectedVersion: 2 })), { kind: "takenOver", epoch: 1 });
  const lookUp = () => world.query(findNumber, { prefix: "A", fullNumber: "A-0" });
  t.match(await lookUp(), { numbers: [{ counter: 0, isCurrent: true }] });
  world.apply({ kind: "delete", provenance: NOBODY, prefix: "A", force: true, reason: "a trial" });
  t.match(
    await lookUp(),
    { numbers: [{ counter: 0, isCurrent: false }] },
    "the number is still found after the sequence is deleted",
  );
});

for (const { after, moves } of [
  { after: "a forced reset", moves: [reset("INV", 1, { force: true })] },
  { after: "a change of reset rule", moves: [configure("INV", { resetRule: "yearly" })] },
]) {
  t.test(`after ${after}, an import doesn't record a gap again that a reset at level 5 already recorded`, (t) => {
    const world = new NumberingWorld();
    world.level = 5;
    world.configured("INV", { template: "{YYYY}-{SEQ}" });
    world.entry([batch("INV", 3), ...moves]);
    t.match(world.apply(reset("INV", 9)), { skipped: { last: 9 } });
    world.level = NEWEST_LEVEL;
    const expectedVersion = moves[0]?.kind === "configure" ? 2 : 1;
    const result = world.apply(importing("INV", 5, { expectedVersion }));
    t.same(result.kind === "takenOver" ? result.skipped : result, undefined);
    t.end();
  });
}
