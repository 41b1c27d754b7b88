import { createRequire } from "node:module";
import t from "tap";
import type { Machine, StateStore } from "../../../src/raft/machine.js";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import {
  AS_IN_RESTORE,
  findDifference,
  readRecording,
  replay,
  THIS_VERSION,
  upgradedEarly,
  type Version,
} from "./replay.js";

// The frozen rules replay most of the recorded logs, so those logs alone would check little of the source. But the
// frozen machines have level 17 too, and can say what the same commands must do there.

const frozen: { mount(state: StateStore): Machine[] } = createRequire(import.meta.url)("#frozen-rules");
const { withFrozenRules: _handover, ...storage } = THIS_VERSION;
const RELEASE: Version = {
  ...storage,
  mountMachines: (state) => Object.fromEntries(frozen.mount(state).map((machine) => [machine.name, machine])),
};

t.test("after an early upgrade, the source applies every recorded log as release 0.24.0 does", async (t) => {
  const differences: string[] = [];
  let changed = 0;
  for (const { level } of RELEASED_LEVELS) {
    for (const log of readRecording(level).logs) {
      const entries = upgradedEarly(log.entries);
      const expected = await replay(RELEASE, entries);
      const name = `${log.name} of level ${level}`;
      differences.push(findDifference({ name, entries, ...expected }, await replay(AS_IN_RESTORE, entries)) ?? "");
      if (log.records.at(-1)?.join() !== expected.records.at(-1)?.join()) changed++;
    }
  }
  t.same(differences.filter(Boolean).slice(0, 3), []);
  t.ok(changed > 10, "the upgrade changes the last result of many logs");
});
