import t from "tap";
import type { Body } from "../../../../src/tools/api-calls/responses.js";
import { ADMIN_KEY, agreedLeader, realCluster, WITH_SAMPLES } from "../../../cluster/harness/real-cluster.js";
import { fetch } from "../../../cluster/harness/wait.js";

t.test(
  "the failover demo kills the leader while numbers are drawn, whichever node runs it, beside other callers",
  async (t) => {
    const killed: number[] = [];
    const cluster = await realCluster(t, {
      env: { ...WITH_SAMPLES, DEMO_ENABLED: "true" },
      onUnexpectedExit: ({ id }) => killed.push(id),
    });
    const leader = await agreedLeader(cluster);
    const run = async (demo: string) => {
      const request = { method: "POST", headers: { "x-api-key": ADMIN_KEY } };
      return (await (
        await fetch(`${cluster.rest(leader)}/api/v1/demo/${demo}`, request)
      ).json()) as Body<"demoFailover">;
    };
    await run("basic");
    let isOver = false;
    const failover = run("failover").finally(() => {
      isOver = true;
    });
    // This demo draws, releases and reuses numbers of the same sequence.
    while (!isOver) await run("gaps");
    const report = await failover;
    const steps = report.steps.join("\n");
    t.match(report, { success: true, summary: /no duplicates, no (unexplained )?gaps/ }, steps);
    t.match(steps, /Other callers drew \d+ numbers meanwhile/);
    t.equal(killed.length, 1);
    t.not(killed[0], leader, "the node that ran the demo handed over leadership first");
    t.ok(report.sequences.length > 100);
    const { timeline } = report;
    t.equal(timeline?.handed_over_by, leader);
    t.equal(timeline?.old_leader_id, killed[0]);
    t.not(timeline?.new_leader_id, killed[0]);
    t.equal(
      timeline?.drawn.reduce((sum, numbers) => sum + numbers),
      report.sequences.length,
      "the timeline has every draw",
    );
  },
);
