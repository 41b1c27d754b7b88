import t from "tap";
import { aFollower } from "./harness/lagging-node.js";
import { shapedCluster, untilAnswered } from "./harness/thin-links.js";

t.test("a command that occupies a link for longer than an election timeout causes no election", async (t) => {
  const cluster = await shapedCluster({ bitsPerSecond: 1_000_000, roundTripMs: 30 });
  t.match(untilAnswered(cluster, [aFollower(cluster).propose("".padEnd(100_000))]), { failed: 0, campaigns: 0 });
});
