import t from "tap";
import { RULE_MUTANTS } from "../sequence/model/mutants.js";
import { withMutatedModule } from "../simulation/mutants/mirror.js";

type ModelModule = typeof import("../sequence/model/run.js");

/** Most faults show within a few hundred lives. */
const LIVES_MAX = 3000;

for (const mutant of RULE_MUTANTS) {
  t.test(`the model notices when ${mutant.name}`, async (t) => {
    let lives = 0;
    const failure = await withMutatedModule(mutant, "test/sequence/model/run.js", ({ playLives }: ModelModule) =>
      playLives({ seed: 1, count: LIVES_MAX, shrinks: false, onLife: () => lives++ }),
    );
    t.ok(failure !== undefined, `after ${lives} lives: ${failure?.split("\n").at(-1)}`);
  });
}
