import t from "tap";
import { CHAIN_MUTANTS, OPERATOR_MUTANTS } from "../server/recovery/operators/mutants.js";
import { RARE_HISTORIES } from "../server/recovery/operators/rare-histories.js";
import { playHistory, type Script } from "../server/recovery/operators/run.js";
import { playChain } from "../server/recovery/restore-chain.js";
import { withMutatedModule } from "../simulation/mutants/mirror.js";

// Plants bugs, to prove that the operator histories (../server/recovery/operators/many-histories.slow.test.ts) can detect them.

type OperatorsModule = typeof import("../server/recovery/operators/run.js");
const OPERATORS = "test/server/recovery/operators/run.js";

type ChainModule = typeof import("../server/recovery/restore-chain.js");
const CHAIN = "test/server/recovery/restore-chain.js";

const HISTORIES_MAX = 300;
/**
 * For each mutant, a seed that once exposed it. The search starts there, and tries later seeds if it no longer does.
 */
const FROM: Readonly<Record<string, number>> = {
  "drill-wins": 11,
  "wrong-place": 3,
  "drill-prunes": 22,
  hiccup: 12,
  hole: 1,
  "copy-stops": 54,
  "both-given-up": 7,
  "until-jump": 32,
  "lone-stop": 3,
  "complete-skips": 3,
  "always-complete": 4,
  "restart-forgets": 112,
  "unused-skip": 219,
  "archived-skip": 11,
  "one-distance": 154,
};

for (const { title, script, patches } of RARE_HISTORIES) {
  t.test(`with its old bug, this history fails: ${title}`, async (t) => {
    const { failure } = await withMutatedModule(
      { name: title, bug: title, patches },
      OPERATORS,
      (mutated: OperatorsModule) => mutated.playHistory(script),
    );
    t.ok(failure !== undefined, `seed ${script.seed} still shows the old bug: ${failure}`);
  });
}

for (const mutant of OPERATOR_MUTANTS) {
  t.test(`the operator histories detect the bug when ${mutant.name}`, async (t) => {
    const from = FROM[mutant.bug] ?? 1;
    const found = await withMutatedModule(mutant, OPERATORS, (mutated: OperatorsModule) =>
      findFailure(mutated, { seed: from, nodes: mutant.bug === "lone-stop" ? 3 : 1 }),
    );
    t.ok(found !== undefined, found ?? "no history fails");
  });
}

for (const mutant of CHAIN_MUTANTS) {
  t.test(`the chains of restores detect the bug when ${mutant.name}`, async (t) => {
    const from = FROM[mutant.bug] ?? 1;
    const found = await withMutatedModule(mutant, CHAIN, async (mutated: ChainModule) => {
      for (let seed = from; seed < from + HISTORIES_MAX; seed++) {
        if ((await mutated.playChain(seed)) !== undefined && (await playChain(seed)) === undefined) return seed;
      }
      return undefined;
    });
    t.ok(found !== undefined, found === undefined ? "no chain fails" : `seed ${found}`);
  });
}

/** Finds a history that fails with the mutant, but passes without it. */
async function findFailure(mutated: OperatorsModule, first: Script): Promise<string | undefined> {
  for (let { seed } = first; seed < first.seed + HISTORIES_MAX; seed++) {
    const script = { ...first, seed };
    const { failure } = await mutated.playHistory(script);
    if (failure !== undefined && (await playHistory(script)).failure === undefined) return `seed ${seed}: ${failure}`;
  }
  return undefined;
}
