import t, { type Test } from "tap";
import { planRun } from "../simulation/engine/plan/plan-run.js";
import { MUTANTS } from "../simulation/mutants/catalogue.js";
import { type HuntOptions, hunt } from "../simulation/mutants/hunt.js";
import { withMutant } from "../simulation/mutants/mirror.js";
import type { Mutant } from "../simulation/mutants/mutant.js";
import { QUICK } from "../simulation/mutants/quick.js";

// Each test plants a bug (a mutant) in a copy of the Raft code, and `hunt` runs seeded simulations until one of the
// simulator's checkers catches it. Strings such as "8" and "19a" are the `bug` ids in `MUTANTS`.

/** To save time, the search for a rare bug starts at a seed that once showed it. */
const FROM: Readonly<Record<string, number>> = { "8": 143, "19a": 174, "deposed leader": 21 };
/** The name of the checker that must catch each of these bugs. Any checker may catch the other bugs. */
const CHECKERS: Readonly<Record<string, RegExp>> = {
  "8": /^matchIndex is true$/,
  "13a": /^durable majority$/,
  "19a": /^forwarded once$/,
};

function mutantOf(bug: string): Mutant {
  const mutant = MUTANTS.find((candidate) => candidate.bug === bug);
  if (mutant === undefined) throw new Error(`there is no mutant ${bug}`);
  return mutant;
}

async function isCaught(t: Test, bug: string, options: HuntOptions): Promise<void> {
  const mutant = mutantOf(bug);
  const { caught, seeds } = await hunt(mutant, { from: FROM[bug], ...options });
  t.ok(caught !== undefined, `${bug}: ${mutant.name}`);
  t.comment(`by ${caught?.checker} after ${seeds} seeds, in seed ${caught?.seed}: ${caught?.message}`);
}

t.test("bugs injected into a copy of the source are detected", async (t) => {
  for (const bug of QUICK) await isCaught(t, bug, { checker: CHECKERS[bug] });
});

t.test("a confirm that is acknowledged and changes nothing fails at least half of the runs", async (t) => {
  const seeds = 12;
  let caught = 0;
  await withMutant(mutantOf("lost confirm"), async ({ runPlan }) => {
    for (let seed = 1; seed <= seeds; seed++) {
      const { violation } = await runPlan(planRun({ seed }), { isTraced: false });
      if (violation?.checker === "changes hold" || violation?.checker === "reference") caught++;
    }
  });
  t.ok(caught >= seeds / 2, `${caught} of ${seeds} runs failed`);
});

for (const [bug, kind, nodeCount] of [
  ["ignored flag", "droppedCommit", 3],
  ["ignored flag", "droppedCommit", 5],
  ["deposed leader", "droppedVote", 3],
] as const) {
  t.test(`the tests detect a lost entry after a log's end is dropped: ${bug}, ${nodeCount} nodes`, (t) => {
    const settings = { target: "leader", writes: 1, end: "damaged", entries: 1, awayMs: 3000 };
    return isCaught(t, bug, {
      checker: /leader completeness|state machine safety/,
      planOf: (seed) => ({ ...planRun({ seed, nodeCount }), faults: [{ atMs: 5000, kind, settings }] }),
    });
  });
}

for (const [bug, kind] of [
  ["unconfirmed failure", "throwingApply"],
  ["still serving", "lostRow"],
] as const) {
  t.test(`the tests detect a diverged node that keeps serving requests: ${bug}`, (t) => {
    const settings = { target: 2, isHot: true, downMs: 100 };
    return isCaught(t, bug, {
      checker: /^a wrong node is silent$/,
      planOf: (seed) => ({ ...planRun({ seed, nodeCount: 3 }), faults: [{ atMs: 5000, kind, settings }] }),
    });
  });
}
