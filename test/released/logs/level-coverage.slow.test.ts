import t from "tap";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { instrument } from "../../released/logs/coverage.js";
import { findDifference, readRecording, replay } from "../../released/logs/replay.js";

t.test("the recorded logs execute every branch that depends on a released feature level", async (t) => {
  // `version` is a build that notes which way each check of the feature level goes. `findMissed` lists the outcomes
  // that no replay has reached so far.
  const { version, findMissed } = await instrument();
  t.ok(findMissed().length > 200, "the branches are instrumented");
  const differences: string[] = [];
  for (const { level } of RELEASED_LEVELS) {
    for (const log of readRecording(level).logs) {
      differences.push(findDifference(log, await replay(version, log.entries)) ?? "");
    }
    // Check that misses are noticed: the rule `gapsIgnoreStart` begins at level 8, so no log up to level 6 has it on.
    if (level === 6)
      t.match(
        findMissed().join("\n"),
        /gapsIgnoreStart is true/,
        "a branch that no recording has reached yet is reported",
      );
  }
  t.same(differences.filter(Boolean).slice(0, 3), [], "the instrumentation doesn't change the replay");
  t.same(findMissed(), []);
});
