import t from "tap";
import { flips } from "../../../bench/endurance/flips.js";
import { endures } from "../../cluster/harness/endurance.js";

t.test("a node with damaged files fails with a clear error, or has all its data", (t) =>
  endures(t, flips, { count: 5, seed: 7 }),
);
