/** Tests flow control on links with little bandwidth ("thin" links) or long round trips, in simulated time. */
import t from "tap";
import { aFollower } from "../../raft/replica/harness/lagging-node.js";
import {
  burst,
  catchUp,
  drawAtOnce,
  followerRead,
  observe,
  shapedCluster,
  shapeLinks,
  untilAnswered,
} from "../../raft/replica/harness/thin-links.js";
import type { Answer } from "../../raft/replica/harness/virtual-cluster.js";
import { FLOW_MUTANTS } from "../../simulation/mutants/flow-mutants.js";
import { withMutatedModule } from "../../simulation/mutants/mirror.js";
import { withFurtherCases } from "../../support/further-cases.js";

const THIN = { bitsPerSecond: 1_000_000, roundTripMs: 30 };
/**
 * A command of 2 kB. In the outcomes below, `campaigns` counts attempts to get elected, which a busy link must not
 * cause.
 */
const LARGE_DRAW = "".padEnd(2000);

for (const shape of withFurtherCases(
  [THIN],
  [
    { ...THIN, bitsPerSecond: 2_000_000 },
    { ...THIN, roundTripMs: 200 },
  ],
)) {
  const link = `${shape.bitsPerSecond / 1e6} Mbit/s and ${shape.roundTripMs} ms`;
  const neededMs = (bytes: number) => (bytes * 8000) / shape.bitsPerSecond;

  t.test(`at ${link}, a burst completes without an election, and nothing is sent twice`, async (t) => {
    t.match(await burst(shape), { failed: 0, campaigns: 0, resent: 0 });
  });

  for (const afterMs of withFurtherCases([500, 1500], [1000, 2000])) {
    t.test(`at ${link}, a burst completes although the leader crashes after ${afterMs} ms`, async (t) => {
      const cluster = await shapedCluster(shape);
      const answers = drawAtOnce(cluster.followers, 100, LARGE_DRAW);
      cluster.time.advance(afterMs);
      await cluster.leader.crash();
      untilAnswered(cluster, answers);
      // The last few may be too close to their deadline to be sent, and their callers retry.
      const unsent = answers.filter(({ failure }) => failure === "NOT_EXECUTED").length;
      t.ok(unsent <= 10, `${unsent} were not sent`);
      t.equal(answers.filter(({ result }) => result === undefined).length, unsent);
      untilAnswered(cluster, drawAtOnce([cluster.leader], unsent, LARGE_DRAW));
      t.equal(cluster.settledLines().length, answers.length);
    });
  }

  t.test(`at ${link}, a voter catches up from the log and keeps hearing its leader`, async (t) => {
    const outcome = await catchUp(shape);
    t.match(outcome, { isReady: true, campaigns: 0, snapshots: [] });
    t.ok(outcome.bytes < 1_150_000 && outcome.tookMs < 1.5 * neededMs(1_000_000), JSON.stringify(outcome));
  });

  t.test(`at ${link}, a voter catches up from a snapshot and keeps hearing its leader`, async (t) => {
    const { snapshots, ...outcome } = await catchUp(shape, { logEntriesMax: 5, logTailEntries: 0 });
    t.match(outcome, { isReady: true, campaigns: 0 });
    t.equal(snapshots.length, 1);
    t.ok(outcome.tookMs < 1.5 * neededMs(snapshots[0]?.bytes ?? 0), JSON.stringify(outcome));
  });

  t.test(`at ${link}, a command that takes seconds is forwarded and replicated once`, async (t) => {
    const cluster = await shapedCluster(shape);
    const [leader, follower] = [cluster.leader, aFollower(cluster)];
    t.match(untilAnswered(cluster, [follower.propose("".padEnd(400_000))]), { failed: 0, campaigns: 0 });
    cluster.time.advance(2000);
    const bytes = [
      cluster.network.bytesSent(leader.id, follower.id),
      cluster.network.bytesSent(follower.id, leader.id),
    ];
    t.ok(Math.max(...bytes) < 500_000, `${bytes} bytes`);
  });

  t.test(
    `at ${link}, sustained overload still completes commands, and rejects the rest before sending them`,
    async (t) => {
      const cluster = await shapedCluster(shape);
      const answers: Answer[] = [];
      for (let step = 0; step < 300; step++) {
        answers.push(...drawAtOnce(cluster.nodes, 10, LARGE_DRAW));
        cluster.time.advance(100);
      }
      untilAnswered(cluster, answers);
      const completed = answers.slice(answers.length / 2).filter(({ result }) => result !== undefined).length;
      t.ok(neededMs(completed * LARGE_DRAW.length) > 10_000, `${completed} of the last 15 s completed`);
      cluster.time.advance(2000);
      t.equal(cluster.settledLines().length, answers.filter(({ failure }) => failure !== "NOT_EXECUTED").length);
    },
  );
}

for (const bitsPerSecond of withFurtherCases([1_000_000], [2_000_000])) {
  for (const roundTripMs of withFurtherCases([200], [100])) {
    const link = `${bitsPerSecond / 1e6} Mbit/s and ${roundTripMs} ms`;

    t.test(`at ${link}, bursts at the only running follower cause no election`, async (t) => {
      const cluster = await shapedCluster({ bitsPerSecond, roundTripMs });
      const [absent, ...followers] = cluster.followers;
      await absent?.crash();
      const outcomes = Array.from({ length: 20 }, (_, round) => {
        cluster.time.advance(700 + 37 * round);
        return untilAnswered(cluster, drawAtOnce(followers, 100 - 20 * (round % 5), LARGE_DRAW));
      });
      t.same(
        outcomes.filter(({ failed, campaigns }) => failed + campaigns > 0),
        [],
      );
    });
  }
}

t.test("a snapshot transfer at 2 Mbit/s and 200 ms causes no election", async (t) => {
  const outcome = await catchUp(
    { bitsPerSecond: 2_000_000, roundTripMs: 200 },
    { logEntriesMax: 5, logTailEntries: 0 },
  );
  t.match(outcome, { isReady: true, campaigns: 0 });
});

t.test("under lasting overload with short deadlines, hardly any command times out after it was sent", async (t) => {
  const timedOut: number[] = [];
  for (let seed = 1; seed <= 8; seed++) {
    const cluster = await shapedCluster({ ...THIN, roundTripMs: 80 }, seed);
    const answers: Answer[] = [];
    for (let step = 0; step < 400; step++) {
      answers.push(...drawAtOnce(cluster.followers, 2, "".padEnd(4000), 3000));
      cluster.time.advance(75);
    }
    untilAnswered(cluster, answers);
    const known = answers.map(({ failure }) => failure).filter((failure) => failure !== "OUTCOME_UNKNOWN");
    t.same(new Set(known), new Set([undefined, "NOT_EXECUTED"]));
    timedOut.push(answers.length - known.length);
  }
  // A node only estimates how long a command will take. In about one run of five, it sends a few too late.
  t.ok(timedOut.filter((count) => count === 0).length >= 3, `runs without any timeout are common: ${timedOut}`);
  t.ok(Math.max(...timedOut) <= 16, "at most 1 % of a run's commands time out");
});

t.test("callers that give up at once leave no lasting backlog", async (t) => {
  const cluster = await shapedCluster(THIN);
  for (let step = 0; step < 150; step++) {
    drawAtOnce(cluster.nodes, 20, LARGE_DRAW, 100);
    cluster.time.advance(100);
  }
  t.match(untilAnswered(cluster, drawAtOnce(cluster.nodes, 1, "next", 4000)), { failed: 0, campaigns: 0 });
});

t.test("a follower 200 ms from its leader reads in two round trips", async (t) => {
  const { outcome, tookMs } = await followerRead({ roundTripMs: 200 });
  t.equal(outcome, "ready");
  t.ok(tookMs < 450, `${tookMs} ms`);
});

t.test("on a fast link, a burst of 32 kB commits in under two round trips, even after the latency rises", async (t) => {
  const cluster = await shapedCluster({ roundTripMs: 80 });
  const rounds = (count: number) =>
    Array.from({ length: count }, () => untilAnswered(cluster, drawAtOnce([cluster.leader], 16, LARGE_DRAW)).tookMs);
  t.ok(Math.max(...rounds(10).slice(2)) < 2 * 80);
  shapeLinks(cluster, { roundTripMs: 200 });
  t.ok(Math.max(...rounds(20).slice(15)) < 2 * 200);
});

t.test("windows that grew on fast links shrink when the links become thin", async (t) => {
  const cluster = await shapedCluster({ roundTripMs: 1 });
  untilAnswered(cluster, drawAtOnce(cluster.nodes, 300, LARGE_DRAW));
  shapeLinks(cluster, THIN);
  untilAnswered(cluster, drawAtOnce(cluster.nodes, 100, LARGE_DRAW));
  cluster.time.advance(10_000);
  t.match(untilAnswered(cluster, drawAtOnce(cluster.nodes, 100, LARGE_DRAW)), { failed: 0, campaigns: 0 });
});

t.test("with slow disks, a burst is packed into full entries, and nearly every write commits one", async (t) => {
  const cluster = await shapedCluster({ roundTripMs: 1 });
  for (const node of cluster.nodes) node.syncMs = 400;
  // An entry holds about 32 of these commands, so they fill about 22 entries. The 10 s deadline leaves time for only 25
  // writes of 400 ms.
  t.match(untilAnswered(cluster, drawAtOnce([aFollower(cluster)], 22 * 32, LARGE_DRAW)), { failed: 0 });
});

t.test("a leader that steps down stops sending its backlog, so another is elected", async (t) => {
  const cluster = await shapedCluster(THIN);
  const { leader, followers } = cluster;
  leader.propose("".padEnd(1_000_000));
  cluster.network.filter = (_from, to, messages) =>
    messages.filter(({ type }) => to !== leader.id || type === "receipt");
  const { tookMs } = observe(cluster, () => followers.some(({ replica }) => replica?.isLeader));
  t.ok(tookMs < 3000, `${tookMs} ms`);
});

// The flow control's messages: a piece of a large message, the request for a receipt, and the receipt.
for (const lost of ["piece", "receiptRequest", "receipt"]) {
  t.test(`a large command executes once although each ${lost} is lost for a while`, async (t) => {
    const cluster = await shapedCluster(THIN);
    const answers = drawAtOnce([cluster.leader, aFollower(cluster)], 1, "".padEnd(100_000));
    cluster.time.advance(200);
    cluster.network.filter = (_from, _to, messages) => messages.filter(({ type }) => type !== lost);
    cluster.time.advance(400);
    cluster.network.filter = (_from, _to, messages) => messages;
    t.match(untilAnswered(cluster, answers), { failed: 0, campaigns: 0 });
    t.equal(cluster.settledLines().length, 2);
  });
}

t.test("an entry that takes 8 s arrives, also if the streams break and the leader has to probe", async (t) => {
  const cluster = await shapedCluster(THIN);
  const { leader, followers } = cluster;
  const answer = leader.propose("".padEnd(1_000_000));
  for (const { id } of followers) {
    cluster.time.advance(300);
    cluster.network.reset(leader.id, id);
  }
  t.match(untilAnswered(cluster, [answer]), { failed: 0 });
});

type Scenarios = typeof import("../../raft/replica/harness/thin-links.js");
const SCENARIOS = "test/raft/replica/harness/thin-links.js";

t.test("without flow control, the burst and both ways to catch up depose the leader", (t) =>
  withMutatedModule(FLOW_MUTANTS.unpaced, SCENARIOS, async (mutated: Scenarios) => {
    t.not((await mutated.burst(THIN)).campaigns, 0);
    t.not((await mutated.catchUp(THIN)).campaigns, 0);
    t.not((await mutated.catchUp(THIN, { logEntriesMax: 5, logTailEntries: 0 })).campaigns, 0);
  }),
);

t.test("if late replies are ignored, a far follower can't read", (t) =>
  withMutatedModule(FLOW_MUTANTS.lateReply, SCENARIOS, async (mutated: Scenarios) => {
    t.match((await mutated.followerRead({ roundTripMs: 200 })).outcome, /timed out/);
  }),
);
