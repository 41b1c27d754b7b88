import t from "tap";
import { runSeed } from "./run.js";

/** How many seeds this file runs. test/simulation/seeds.slow.test.ts, .ci/run and `npm run simulate` run more. */
const SEEDS = 2;

t.test("simulated clusters with random faults violate no invariant", async (t) => {
  let commands = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { violation, figures, plan } = await runSeed(seed, { isTraced: false });
    commands += figures.effects;
    if (violation === undefined) continue;
    t.fail(`seed ${seed} (${plan.nodeCount} nodes): ${violation.checker}: ${violation.message}`);
    t.comment(`again: npm run simulate -- --seed ${seed} --trace`);
    return;
  }
  t.comment(`${commands} commands`);
  t.ok(commands > SEEDS * 20, "the runs executed enough commands");
});
