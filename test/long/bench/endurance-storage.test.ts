import t from "tap";
import { backup } from "../../../bench/endurance/backup.js";
import { bounded } from "../../../bench/endurance/bounded.js";
import { sequences } from "../../../bench/endurance/sequences.js";
import { endures } from "../../cluster/harness/endurance.js";
import { InProcessNode } from "../../cluster/harness/in-process-node.js";

t.test("log size and memory usage stay bounded while numbers are drawn", (t) =>
  endures(t, bounded, { seconds: 1, count: 100 }),
);

t.test("a backup taken under load is restored elsewhere without issuing duplicate numbers", (t) =>
  endures(t, backup, { clients: 3, draws: 30 }, { run: InProcessNode.start }),
);

t.test("each of many sequences counts without a gap while their cost is measured", (t) =>
  endures(t, sequences, { count: 50, draws: 200, rounds: 1 }, { run: InProcessNode.start }),
);
