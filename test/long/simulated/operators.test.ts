import t from "tap";
import { OPERATOR_MUTANTS } from "../../node/recovery/operators/mutants.js";
import { playHistory, type Script } from "../../node/recovery/operators/run.js";
import { withMutatedModule } from "../../simulation/mutants/mirror.js";

type OperatorsModule = typeof import("../../node/recovery/operators/run.js");

const HISTORIES_MAX = 300;
/** Where the search for each fault starts: at a seed that shows it. After a change to the steps, it goes on from there. */
const FROM: Readonly<Record<string, number>> = {
  "drill-wins": 11,
  "wrong-place": 3,
  "drill-prunes": 22,
  hiccup: 12,
  hole: 1,
  "copy-stops": 17,
  "both-given-up": 7,
  "until-jump": 32,
  "lone-stop": 3,
};

for (const [nodes, count] of [
  [1, 100],
  [3, 20],
] as const) {
  t.test(
    `the documented guarantees hold in ${count} random histories of operators with ${nodes} node(s)`,
    async (t) => {
      const failures: string[] = [];
      for (let seed = 1; seed <= count; seed++) {
        const { failure } = await playHistory({ seed, nodes });
        if (failure !== undefined) failures.push(`seed ${seed}: ${failure}`);
      }
      t.same(failures, []);
    },
  );
}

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
  t.test(title, async (t) => t.equal((await playHistory({ seed, nodes: 1, isPlain: true })).failure, undefined));
}

t.test("a restore skips the numbers of a branch that ended before the last two full backups", async (t) => {
  t.equal((await playHistory({ seed: 70105, nodes: 3 })).failure, undefined);
});

for (const mutant of OPERATOR_MUTANTS) {
  t.test(`the operator histories detect the bug when ${mutant.name}`, async (t) => {
    const from = FROM[mutant.bug] ?? 1;
    const found = await withMutatedModule(mutant, "test/node/recovery/operators/run.js", (mutated: OperatorsModule) =>
      findFailure(mutated, { seed: from, nodes: mutant.bug === "lone-stop" ? 3 : 1 }),
    );
    t.ok(found !== undefined, found ?? "no history fails");
  });
}

/** Finds a history that only fails with the fault. */
async function findFailure(mutated: OperatorsModule, first: Script): Promise<string | undefined> {
  for (let { seed } = first; seed < first.seed + HISTORIES_MAX; seed++) {
    const script = { ...first, seed };
    const { failure } = await mutated.playHistory(script);
    if (failure !== undefined && (await playHistory(script)).failure === undefined) return `seed ${seed}: ${failure}`;
  }
  return undefined;
}
