import { join } from "node:path";
import t from "tap";
import { realCluster } from "../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../cluster/harness/wait.js";

const SLOW_CLOCK = `
  const now = Date.now;
  if (process.env.NODE_ID === "2") Date.now = () => now() - 3_600_000;
`;

t.test("each node's metrics say how far its clock is from the other voter's", async (t) => {
  const preload = join(t.testdir({ "slow-clock.cjs": SLOW_CLOCK }), "slow-clock.cjs");
  const cluster = await realCluster(t, { nodes: 2, env: { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` } });
  const minutesAhead = async (id: number) => {
    const metrics = await (await fetch(`${cluster.rest(id)}/metrics`)).text();
    return Math.round(Number(/^clock_skew_seconds (\S+)$/m.exec(metrics)?.[1]) / 60);
  };
  // The metric is 0 until a node has a recent sample of the other's clock.
  await t.resolves(until(async () => (await minutesAhead(1)) === 60 && (await minutesAhead(2)) === -60));
});
