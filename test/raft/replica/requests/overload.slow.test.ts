import t from "tap";
import { aFollower } from "../harness/lagging-node.js";
import { drawAtOnce, shapedCluster, untilAnswered } from "../harness/thin-links.js";
import type { Answer } from "../harness/virtual-cluster.js";

/** 32 of these fill an entry. */
const LARGE_DRAW = "".padEnd(2000);

for (const at of ["the leader", "a follower"]) {
  t.test(`if ${at} is offered twice what the disks can write, it keeps its rate and rejects the rest`, async (t) => {
    const cluster = await shapedCluster({ roundTripMs: 1 });
    const node = at === "the leader" ? cluster.leader : aFollower(cluster);
    // At 100 ms per write and 32 draws per entry, the disks can commit 320 draws a second. The loop offers 640.
    for (const each of cluster.nodes) each.syncMs = 100;
    const answers: Answer[] = [];
    for (let step = 0; step < 200; step++) {
      answers.push(...drawAtOnce([node], 32, LARGE_DRAW, 2000));
      cluster.time.advance(50);
    }
    untilAnswered(cluster, answers);
    const lastHalf = answers.slice(answers.length / 2);
    const completed = lastHalf.filter(({ result }) => result !== undefined).length;
    // At least 70% of what the disks can commit in those 5 s.
    t.ok(completed >= 0.7 * 5 * 320, `${completed} draws of the last 5 s completed`);
    const inDoubt = answers.filter(({ failure }) => failure === "OUTCOME_UNKNOWN").length;
    t.ok(inDoubt <= 0.05 * completed, `${inDoubt} timed out after they were sent`);
    t.match(
      lastHalf.find(({ failure }) => failure === "NOT_EXECUTED"),
      { reason: /overloaded/ },
    );
    cluster.time.advance(2000);
    t.equal(cluster.settledLines().length, answers.filter(({ failure }) => failure !== "NOT_EXECUTED").length);
  });

  t.test(`right after a stall, ${at} proposes a command with a short deadline`, async (t) => {
    const cluster = await shapedCluster({ roundTripMs: 1 });
    const node = at === "the leader" ? cluster.leader : aFollower(cluster);
    const { syncMs } = node;
    for (const each of cluster.nodes) each.syncMs = 3000;
    const stalled = node.propose("stalled");
    cluster.time.advance(100);
    for (const each of cluster.nodes) each.syncMs = syncMs;
    cluster.time.until(() => stalled.result !== undefined);
    t.match(untilAnswered(cluster, drawAtOnce([node], 5, "next", 200)), { failed: 0 });
  });

  t.test(`${at} waits for a sent command's result until its grace period ends`, async (t) => {
    const cluster = await shapedCluster({ roundTripMs: 1 });
    const node = at === "the leader" ? cluster.leader : aFollower(cluster);
    for (const each of cluster.nodes) each.syncMs = 900;
    const answers = [100, 1000].map((graceMs) => node.propose("slow", 500, undefined, graceMs));
    untilAnswered(cluster, answers);
    t.match(answers, [{ failure: "OUTCOME_UNKNOWN" }, { result: Number }]);
  });

  t.test(`if ${at} is cut off, it gives no grace period, so that the caller can try another node`, async (t) => {
    const cluster = await shapedCluster({ roundTripMs: 1 });
    const node = at === "the leader" ? cluster.leader : aFollower(cluster);
    const answer = node.propose("cut off", 1000, undefined, 5000);
    for (const { id } of cluster.nodes) if (id !== node.id) cluster.network.cut(id, node.id);
    cluster.time.advance(1200);
    t.equal(answer.failure, "OUTCOME_UNKNOWN");
  });
}

t.test("10 000 draws at once complete with the default deadline, 200 ms from the leader", async (t) => {
  const cluster = await shapedCluster({ roundTripMs: 200 });
  t.match(untilAnswered(cluster, drawAtOnce([aFollower(cluster)], 10_000)), { failed: 0 });
});

t.test("a busy node with no queue serves a caller whose deadline is just above the usual latency", async (t) => {
  const cluster = await shapedCluster({ roundTripMs: 80 });
  const answers: Answer[] = [];
  for (let step = 0; step < 100; step++) {
    answers.push(cluster.leader.propose("hurried", 110), cluster.leader.propose("patient"));
    cluster.time.advance(20);
  }
  t.match(untilAnswered(cluster, answers), { failed: 0 });
});
