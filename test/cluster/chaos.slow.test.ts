import t from "tap";
import { startChaos } from "../bench/chaos-process.js";

// A chaos run that tests Folio. The tests of the benchmark itself are in test/bench.

t.test("every number's life is right through a snapshot, a restart during an election and a power cut", async (t) => {
  // One client for each profile in bench/chaos/callers.ts. Only the last sends lists over REST before the first fault.
  const run = startChaos(t, ["--clients", "14", "--schedule", "lag:follower,overlap:leader,power-cut"]);
  const { code, output, calls, report, checks } = await run.results();
  t.equal(code, 0, output);
  t.same(new Set(Object.values(checks)), new Set(["passed"]), output);
  t.match(output, /A lagging node installed a snapshot: node \d at [\d.]+ s, .* lag of node/);
  t.ok((report.systems[0]?.changed.expired ?? 0) > 0, "reservations expired");
  const successful = calls.filter(({ outcome }) => outcome === "ok");
  const singles = ["draw", "batch", "reserve", "confirm", "release", "void", "read"];
  const lists = ["draw", "confirm", "release", "void"].map((op) => `${op} list`);
  for (const protocol of ["rest", "grpc"]) {
    const made = successful.filter((call) => call.protocol === protocol);
    const kinds = made.map(({ op, list }) => (list === undefined ? op : `${op} list`));
    t.same(new Set(kinds), new Set([...singles, ...lists]), `every kind of call succeeded over ${protocol}`);
    t.same(
      made.filter(({ node }) => node === undefined),
      [],
      "each names the node that responded",
    );
  }
});
