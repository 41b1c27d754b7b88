import t from "tap";
import { RULE_MUTANTS } from "../../sequence/model/mutants.js";
import { type Family, playLives } from "../../sequence/model/run.js";
import { withMutatedModule } from "../../simulation/mutants/mirror.js";

type ModelModule = typeof import("../../sequence/model/run.js");

/** Most faults show within a few hundred lives. */
const LIVES_MAX = 3000;
/** Where the search for a rarer fault starts: at a life that shows it. After a change to the generator, it goes on from there. */
const FROM: Readonly<Record<string, number>> = {
  "redated-key": 414,
  "joined-fills": 458,
  "void-import": 1347,
  "changed-start": 297,
  "deleted-replay": 82,
  "void-confirmed": 1204,
  "no-floor": 61,
  "unguarded-fill": 1680,
  "wrong-code": 97,
  "wrong-next": 48,
  "import-by-counter": 54,
  "archive-ignored": 487,
  "clipped-distance": 150,
  "restored-pool": 6630,
  "stale-copy": 607,
  "close-revives": 2154,
  "blocked-rerun": 132,
  "unadded-tenant": 57,
  "foreign-suggestion": 60,
  "lost-explanation": 68,
  "silent-restart": 106,
  "unlisted-hole": 278,
  "shared-reuse": 85,
  "closed-reuse": 55,
  "void-pooled": 60,
  "no-tenant": 31,
  "suspension-leaks": 1126,
  "stale-lane": 22,
  "two-systems": 12,
  "lost-on-restart": 12,
  "void-by-counter": 14,
  "known-series": 14,
  "restored-release": 26,
  "restored-import": 22,
  "no-new-series": 27,
  "forgotten-voids": 12,
  "range-distance": 184,
  "disaster-first-range": 57,
  "disaster-expiry": 38,
  "disaster-advice": 38,
  "disaster-retry": 94,
  "range-not-yet": 168,
};

/** The faults that the focused lives are for. */
const FOCUSED = [
  "uuid-case",
  "hidden-uuid",
  "stale-date",
  "early-retry",
  "kept-end",
  "old-maximum",
  "promised-number",
  "promised-rest",
];

function familyOf(bug: string): Family {
  if (bug.startsWith("range-")) return "ranges";
  if (bug.startsWith("disaster-")) return "restores";
  if (bug.startsWith("settings-")) return "settings";
  return FOCUSED.includes(bug) ? "focused" : "general";
}

for (const mutant of RULE_MUTANTS) {
  const family = familyOf(mutant.bug);
  t.test(`the model-based test fails when ${mutant.name}`, async (t) => {
    let life = FROM[mutant.bug] ?? 0;
    const failure = await withMutatedModule(mutant, "test/sequence/model/run.js", (mutated: ModelModule) =>
      mutated.playLives({ seed: 1, from: life, count: LIVES_MAX, family, shrinks: false, onLife: () => life++ }),
    );
    t.ok(failure !== undefined, `in life ${life}: ${failure?.split("\n").at(-1)}`);
    t.equal(
      await playLives({ seed: 1, from: life, count: 1, family, shrinks: false }),
      undefined,
      "the same run passes without the mutation",
    );
  });
}
