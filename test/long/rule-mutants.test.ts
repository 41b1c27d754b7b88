import t from "tap";
import { RULE_MUTANTS } from "../sequence/model/mutants.js";
import { playLives } from "../sequence/model/run.js";
import { withMutatedModule } from "../simulation/mutants/mirror.js";

type ModelModule = typeof import("../sequence/model/run.js");

/** Most faults show within a few hundred lives. */
const LIVES_MAX = 3000;
/** Where the search for a rarer fault starts: at a life that shows it. After a change to the generator, it goes on from there. */
const FROM: Readonly<Record<string, number>> = {
  "redated-key": 96,
  "joined-fills": 133,
  "void-import": 238,
  "unlisted-hole": 122,
  "changed-start": 307,
  "void-confirmed": 5129,
  "shared-reuse": 75,
  "unguarded-fill": 5673,
  "closed-reuse": 34,
  "wrong-code": 48,
  "wrong-next": 38,
  "import-by-counter": 101,
};

for (const mutant of RULE_MUTANTS) {
  t.test(`the model-based test fails when ${mutant.name}`, async (t) => {
    let life = FROM[mutant.bug] ?? 0;
    const failure = await withMutatedModule(mutant, "test/sequence/model/run.js", (mutated: ModelModule) =>
      mutated.playLives({ seed: 1, from: life, count: LIVES_MAX, shrinks: false, onLife: () => life++ }),
    );
    t.ok(failure !== undefined, `in life ${life}: ${failure?.split("\n").at(-1)}`);
    t.equal(
      await playLives({ seed: 1, from: life, count: 1, shrinks: false }),
      undefined,
      "it holds without the fault",
    );
  });
}
