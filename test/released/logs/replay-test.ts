import t from "tap";
import { AS_IN_RESTORE, findDifference, readRecording, replay, THIS_VERSION } from "./replay.js";

export function testRecordedLogs({ level, commit }: { readonly level: number; readonly commit: string }): void {
  t.test(
    `replaying logs up to feature level ${level} produces the same results and rows as release ${commit}`,
    async (t) => {
      const recording = readRecording(level);
      t.equal(recording.commit, commit);
      t.ok(recording.logs.length > 0);
      const differences: string[] = [];
      for (const [offset, log] of recording.logs.entries()) {
        // No outcome may depend on what is cached, so every other log is replayed with restarts.
        const restartEvery = offset % 2 ? 7 : Infinity;
        const version = offset % 4 < 2 ? THIS_VERSION : AS_IN_RESTORE;
        const difference = findDifference(log, await replay(version, log.entries, restartEvery));
        if (difference !== undefined) differences.push(difference);
      }
      t.same(differences.slice(0, 3), []);
    },
  );
}
