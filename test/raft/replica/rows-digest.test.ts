import t from "tap";
import { isScheduled } from "../../../src/raft/replica/health/rows-digest.js";

/** Nodes compare a hash of all their rows at multiples of this log index. `isScheduled` says at which. */
const INTERVAL = 131_072;
const MULTIPLES = Array.from({ length: 5000 }, (_, place) => (place + 1) * INTERVAL);

t.test("all rows are hashed only when the log index has grown eightfold", async (t) => {
  const scheduled = MULTIPLES.filter((index) => isScheduled(index));
  t.notOk(MULTIPLES.some((index) => isScheduled(index + 1) || isScheduled(index - 64)));
  t.same(
    scheduled.map((index) => index / INTERVAL),
    [1, 8, 64, 512, 4096],
  );
});
