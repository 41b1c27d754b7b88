import t from "tap";
import { drawSteadily, shapedCluster, shapeLinks } from "../../raft/replica/harness/thin-links.js";

// All times are simulated. Without flow control, a draw at the leader takes one round trip.

for (const [roundTripMs, perSecond] of [
  [110, 800],
  [180, 800],
  [110, 4000],
] as const) {
  t.test(
    `at ${perSecond} draws a second, latency stays low when a ${roundTripMs} ms round trip briefly drops to 10 ms`,
    async (t) => {
      // Other traffic delays each direction by `delayMs`, except for `emptyMs` in every `everyMs`, when the link is
      // fast.
      const crossTraffic = { delayMs: (roundTripMs - 10) / 2, everyMs: 2500, emptyMs: 100 };
      const cluster = await shapedCluster({ roundTripMs: 10, crossTraffic });
      // The load begins while the link is fast, so that the leader measures the short round trip first.
      cluster.time.advance(crossTraffic.everyMs - (cluster.time.nowMs % crossTraffic.everyMs));
      const { failed, medianMs, p99Ms } = drawSteadily(cluster, { perSecond, forMs: 7500 });
      t.equal(failed, 0);
      t.ok(medianMs < 1.2 * roundTripMs && p99Ms < 3 * roundTripMs, `median ${medianMs} ms, p99 ${p99Ms} ms`);
    },
  );
}

t.test("draws take one round trip again soon after the route got longer", async (t) => {
  const cluster = await shapedCluster({ roundTripMs: 2 });
  drawSteadily(cluster, { perSecond: 1600, forMs: 1000 });
  shapeLinks(cluster, { roundTripMs: 150 });
  const { failed, medianMs, p99Ms } = drawSteadily(cluster, { perSecond: 1600, forMs: 4000 });
  t.equal(failed, 0);
  t.ok(medianMs < 1.2 * 150 && p99Ms < 4 * 150, `median ${medianMs} ms, p99 ${p99Ms} ms`);
});
