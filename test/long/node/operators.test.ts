import t from "tap";
import { OPERATOR_MUTANTS } from "../../node/archive/operators/mutants.js";
import { playHistory } from "../../node/archive/operators/run.js";
import { withMutatedModule } from "../../simulation/mutants/mirror.js";

type OperatorsModule = typeof import("../../node/archive/operators/run.js");

const HISTORIES_MAX = 300;
/** Where the search for each fault starts: at a seed that shows it. After a change to the steps, it goes on from there. */
const FROM: Readonly<Record<string, number>> = {
  "drill-wins": 15,
  "wrong-place": 9,
  "drill-prunes": 18,
  hiccup: 16,
  hole: 4,
  "copy-stops": 54,
  "both-given-up": 7,
};

t.test("the documented guarantees hold in 100 random histories of operator actions", async (t) => {
  const failures: string[] = [];
  for (let seed = 1; seed <= 100; seed++) {
    const { failure } = await playHistory(seed);
    if (failure !== undefined) failures.push(`seed ${seed}: ${failure}`);
  }
  t.same(failures, []);
});

const RARE_HISTORIES = {
  "a restore skips what the old nodes drew behind a copy's recorded end": 10118,
  "a node that has waited for days serves again after start-afresh --keep": 10715,
  "a drill that was restored from a copy doesn't replace production's shorter history": 10777,
  "a restored node waits for a history whose objects don't say whom it continues": 30703,
  "a restore without a distance inherits the pending skips of a competing history": 60552,
  "a node whose archive is suddenly empty serves again after the restart that its message offers": 71822,
  "a restore of a drill skips what the replaced data drew before the drill ended": 110636,
  "a node that has waited for days offers a restart once its archive is empty": 113165,
};

for (const [title, seed] of Object.entries(RARE_HISTORIES)) {
  t.test(title, async (t) => t.equal((await playHistory(seed)).failure, undefined));
}

for (const mutant of OPERATOR_MUTANTS) {
  t.test(`the operator histories detect the bug when ${mutant.name}`, async (t) => {
    const from = FROM[mutant.bug] ?? 1;
    const found = await withMutatedModule(mutant, "test/node/archive/operators/run.js", (mutated: OperatorsModule) =>
      findFailure(mutated, from),
    );
    t.ok(found !== undefined, found ?? "no history fails");
  });
}

/** Finds a history that only fails with the fault. */
async function findFailure(mutated: OperatorsModule, from: number): Promise<string | undefined> {
  for (let seed = from; seed < from + HISTORIES_MAX; seed++) {
    const { failure } = await mutated.playHistory(seed);
    if (failure !== undefined && (await playHistory(seed)).failure === undefined) return `seed ${seed}: ${failure}`;
  }
  return undefined;
}
