import t from "tap";
import { RULE_MUTANTS } from "../sequence/model/mutants.js";
import { type Family, playLives } from "../sequence/model/run.js";
import { withMutatedModule } from "../simulation/mutants/mirror.js";

type ModelModule = typeof import("../sequence/model/run.js");

/**
 * How many lives (random histories) to try for each mutant. The rarest bugs show in about one life in 500. For a bug
 * that is even rarer, add a specialized generator to rare-lives.ts.
 */
const LIVES_MAX = 5000;
/** To save time, each search starts at a life that once showed the fault. --verbose prints the one that does now. */
const FROM: Readonly<Record<string, number>> = {
  "settings-no-room": 4,
  "resets-forgotten": 33,
  "resets-hide-carried": 33,
  "redated-key": 414,
  "joined-fills": 458,
  "two-systems": 12,
  "void-import": 46,
  "unlisted-hole": 278,
  "changed-start": 297,
  "deleted-replay": 82,
  "void-confirmed": 37,
  "void-pooled": 60,
  "shared-reuse": 270,
  "no-floor": 86,
  "unguarded-fill": 118,
  "stale-lane": 22,
  "lost-on-restart": 12,
  "closed-reuse": 55,
  "wrong-code": 114,
  "wrong-next": 48,
  "promised-number": 19,
  "promised-rest": 7,
  "void-by-counter": 14,
  "import-by-counter": 54,
  "old-maximum": 1,
  "current-formats": 1,
  "restored-pool": 25,
  "restored-release": 26,
  "restored-import": 22,
  "no-new-series": 27,
  "late-arrival": 3,
  "stale-copy": 1,
  "close-revives": 16,
  "unadded-tenant": 57,
  "no-tenant": 31,
  "suspension-leaks": 23,
  "suspension-lost": 20,
  "foreign-suggestion": 60,
  "unnoted-end": 2,
  "blocked-rerun": 132,
  "early-retry": 4,
  "lost-explanation": 68,
  "silent-restart": 106,
  "uuid-case": 13,
  "hidden-uuid": 13,
  "stale-date": 16,
  "forgotten-voids": 12,
  "redone-too-low": 47,
  "redone-twice": 151,
  "pause-archive": 39,
  "pause-import": 22,
  "pause-new": 18,
  "pause-change": 159,
  "pause-ranges": 46,
  "disaster-unnamed": 3,
  "disaster-retry": 94,
  "disaster-expiry": 38,
  "disaster-first-range": 57,
  "range-typo": 3,
  "range-distance": 142,
  "range-late": 1,
  "range-not-yet": 168,
};

/** The mutants that are searched for with the generator in focused-lives.ts. */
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

/** The mutants that are searched for with the generator in rare-lives.ts. */
const RARE = [
  "restored-pool",
  "close-revives",
  "unguarded-fill",
  "void-import",
  "void-confirmed",
  "suspension-leaks",
  "stale-copy",
];

function familyOf(bug: string): Family {
  if (bug.startsWith("range-")) return "ranges";
  if (bug.startsWith("disaster-")) return "restores";
  if (bug.startsWith("pause-")) return "pauses";
  if (bug.startsWith("settings-")) return "settings";
  if (bug.startsWith("letters-")) return "letters";
  if (bug.startsWith("resets-")) return "resets";
  if (bug.startsWith("redone-")) return "redone";
  if (bug.startsWith("order-")) return "order";
  if (bug.startsWith("billing-")) return "billing";
  if (bug.startsWith("sites-")) return "sites";
  if (RARE.includes(bug)) return "rare";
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
