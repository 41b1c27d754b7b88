import t from "tap";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { findDifference, readRecording } from "./replay.js";
import { testRecordedLogs } from "./replay-test.js";

// logs.slow.test.ts replays the older levels.
RELEASED_LEVELS.slice(-1).forEach(testRecordedLogs);

t.test("comparing a replay with its recorded log detects a changed result or row", async (t) => {
  // Any recording will do. This is the one of level 1.
  const [log] = readRecording(1).logs;
  if (log === undefined) throw new Error("level 1 has no log");
  const records = log.records.with(4, ["changed"]);
  t.match(findDifference(log, { records, rows: log.rows }), /command 5-0 has a different result/);
  t.match(findDifference(log, { records: log.records, rows: { ...log.rows, new: "1" } }), /rows under new\/ differ/);
});
