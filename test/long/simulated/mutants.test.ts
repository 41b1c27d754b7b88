import t from "tap";
import type { Plan } from "../../simulation/engine/plan/plan.js";
import { planRun } from "../../simulation/engine/plan/plan-run.js";
import { MUTANTS } from "../../simulation/mutants/catalogue.js";
import { hunt } from "../../simulation/mutants/hunt.js";
import { withMutant } from "../../simulation/mutants/mirror.js";
import type { Mutant } from "../../simulation/mutants/mutant.js";
import { QUICK } from "../../simulation/mutants/quick.js";

/** Only few seeds show it: the hunt begins where one did. Others will when the runs have changed. */
const FROM: Readonly<Record<string, number>> = { "8": 143, "19a": 166, "deposed leader": 21 };
/** Who was made for it. */
const CHECKERS: Readonly<Record<string, string>> = {
  "8": "matchIndex is true",
  "13a": "durable majority",
  "19a": "forwarded once",
};

function mutantOf(bug: string): Mutant {
  const mutant = MUTANTS.find((candidate) => candidate.bug === bug);
  if (mutant === undefined) throw new Error(`there is no mutant ${bug}`);
  return mutant;
}

/** Plants the bug, and runs up to 20 seeds with only these faults. */
function firstViolation(bug: string, { nodeCount, faults }: Pick<Plan, "nodeCount" | "faults">) {
  return withMutant(mutantOf(bug), async ({ runPlan }) => {
    const from = FROM[bug] ?? 1;
    for (let seed = from; seed < from + 20; seed++) {
      const { violation } = await runPlan({ ...planRun({ seed, nodeCount }), faults }, { isTraced: false });
      if (violation !== undefined) return { ...violation, seed };
    }
    return undefined;
  });
}

t.test("bugs injected into a copy of the source are detected", async (t) => {
  for (const bug of QUICK) {
    const mutant = mutantOf(bug);
    const { caught } = await hunt(mutant, { from: FROM[bug] ?? 1, seedsMax: 20 });
    t.ok(caught !== undefined, `${bug}: ${mutant.name}`);
    if (bug in CHECKERS) t.equal(caught?.checker, CHECKERS[bug], bug);
    t.comment(`by ${caught?.checker}, seed ${caught?.seed}: ${caught?.message}`);
  }
});

for (const [bug, kind] of [
  ["ignored flag", "droppedCommit"],
  ["deposed leader", "droppedVote"],
] as const) {
  for (const nodeCount of bug === "ignored flag" ? [3, 5] : [3]) {
    t.test(`the tests detect a lost entry after a log's end is dropped: ${bug}, ${nodeCount} nodes`, async (t) => {
      const settings = { target: "leader", writes: 1, end: "damaged", entries: 1, awayMs: 3000 };
      const faults = [{ atMs: 5000, kind, settings }];
      const violation = await firstViolation(bug, { nodeCount, faults });
      t.match(violation?.checker, /leader completeness|state machine safety/);
      t.comment(`seed ${violation?.seed}: ${violation?.message}`);
    });
  }
}

for (const [bug, kind] of [
  ["unconfirmed failure", "throwingApply"],
  ["still serving", "lostRow"],
] as const) {
  t.test(`the tests detect a diverged node that keeps serving requests: ${bug}`, async (t) => {
    const faults = [{ atMs: 5000, kind, settings: { target: 2, isHot: true, downMs: 100 } }];
    const violation = await firstViolation(bug, { nodeCount: 3, faults });
    t.equal(violation?.checker, "a wrong node is silent");
    t.comment(`seed ${violation?.seed}: ${violation?.message}`);
  });
}
