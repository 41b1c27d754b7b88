import t from "tap";
import { PROFILE_NAMES, SETTING_NAMES } from "../../../src/sequence/definition/definition.js";
import { TESTED_FAMILIES } from "./families.js";
import { PROFILES } from "./reference/formats.js";
import { playLives } from "./run.js";
import { CHANGES, FORMATS, PROFILED, RANGE_LISTS, SHARING } from "./values.js";

// Plays lives (seeded random histories of commands and queries) against the real state machine, and compares every
// result with the reference model. Each family of lives concentrates on other features.

for (const { family, title, first } of TESTED_FAMILIES) {
  t.test(title, async (t) => {
    t.equal(await playLives({ seed: 1, count: first, family, shrinks: true }), undefined);
  });
}

t.test("the generator covers every setting and country profile", async (t) => {
  const changes = [...FORMATS, ...CHANGES, ...PROFILED, ...SHARING, ...RANGE_LISTS];
  const known = new Set(changes.flatMap((change) => [...Object.keys(change), change.profile]));
  const missing = [...SETTING_NAMES, ...PROFILE_NAMES].filter((name) => !known.has(name));
  t.same(missing, [], "values.ts covers every setting and profile");
  t.same(Object.keys(PROFILES).sort(), [...PROFILE_NAMES].sort(), "the model has rules for every profile");
});
