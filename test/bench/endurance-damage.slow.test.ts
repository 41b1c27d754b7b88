import t from "tap";
import { flips } from "../../bench/endurance/flips.js";
import { endures } from "../cluster/harness/endurance.js";

// `endures` runs a short version of an endurance benchmark, and checks its findings. `flips` corrupts a node's files.

t.test("a node with damaged files either fails with a clear error or starts with all its data", (t) =>
  endures(t, flips, { count: 5, seed: 7 }),
);
