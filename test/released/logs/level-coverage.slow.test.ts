import t from "tap";
import { isLiveLevel } from "../../../src/raft/machine.js";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { instrument } from "../../released/logs/coverage.js";
import { findDifference, readRecording, replay, upgradedEarly } from "../../released/logs/replay.js";

t.test("the recorded logs execute every branch that depends on a released level, or on its rows", async (t) => {
  // `version` is a build that notes which way each such condition goes. `findMissed` lists the outcomes that no replay
  // has reached so far.
  const { version, findMissed } = await instrument();
  t.match(findMissed().join("\n"), /compat\/keys\.ts olderKeyRecords/, "a branch that hasn't run yet is reported");
  const differences: string[] = [];
  for (const { level } of RELEASED_LEVELS) {
    for (const log of readRecording(level).logs) {
      if (isLiveLevel(level)) differences.push(findDifference(log, await replay(version, log.entries)) ?? "");
      else await replay(version, upgradedEarly(log.entries));
    }
  }
  t.same(differences.filter(Boolean).slice(0, 3), [], "the instrumentation doesn't change the replay");
  t.same(findMissed(), []);
});
