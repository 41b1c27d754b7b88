import t from "tap";
import { ClockOffsets } from "../../../../src/raft/replica/membership/clock-offsets.js";
import { type Answer, readyCluster, type VirtualCluster, type VirtualNode } from "../harness/virtual-cluster.js";

const HOUR_MS = 3_600_000;

/** Draws at every node once every 5 ms, for this long. */
function load(cluster: VirtualCluster, ms: number): Answer[] {
  const answers: Answer[] = [];
  for (let passed = 0; passed < ms; passed += 5) {
    for (const node of cluster.nodes) answers.push(node.propose(`draw ${answers.length}`));
    cluster.time.advance(5);
  }
  return answers;
}

function newestTime(cluster: VirtualCluster): number {
  return Math.max(...cluster.nodes.map((node) => node.replica?.appliedTime ?? 0));
}

/** The correct time: the node's wall clock without the error that the test gave it. */
function trueTime(node: VirtualNode): number {
  return node.time.wall() - node.time.wallOffsetMs;
}

/** How far the newest entry's time is behind the correct time. */
function secondsEarly(cluster: VirtualCluster): number {
  return Math.round((trueTime(cluster.leader) - newestTime(cluster)) / 1000);
}

t.test("a new leader whose clock is ahead doesn't use that clock to timestamp entries", async (t) => {
  const cluster = await readyCluster(3);
  const [ahead] = cluster.followers;
  if (ahead === undefined) throw new Error("there is no follower");
  ahead.time.wallOffsetMs = HOUR_MS;
  cluster.time.advance(5000);
  t.equal(cluster.leader.replica?.transferLeadership(ahead.id), true);
  const answers = load(cluster, 1500);
  t.ok(ahead.transitions.some((transition) => transition.kind === "roleChanged" && transition.role === "leader"));
  t.not(cluster.leader, ahead, "the node gave up leadership again");
  t.ok(newestTime(cluster) <= trueTime(ahead), "no entry has a future timestamp");
  cluster.time.until(() => answers.every(({ result, failure }) => result !== undefined || failure !== undefined));
  t.notOk(answers.some(({ failure }) => failure === "OUTCOME_UNKNOWN"));
});

t.test("a leader whose clock jumps ahead immediately stops using that clock to timestamp entries", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  load(cluster, 3000);
  leader.time.wallOffsetMs = HOUR_MS;
  load(cluster, 1500);
  t.not(cluster.leader, leader, "the leader gave up leadership");
  t.ok(newestTime(cluster) <= trueTime(leader), "no entry has a future timestamp");
});

t.test("a peer's clock is estimated from the sample with the lowest latency", async (t) => {
  const watch = new ClockOffsets({ windowMs: 1600 });
  // The peer is 100 ms ahead; frames take from 1 to 400 ms.
  for (const [now, delay] of [
    [1000, 400],
    [1200, 1],
    [1400, 250],
  ] as const) {
    // The arguments are the peer's id, the monotonic time, and the peer's wall clock when it sent the message. The
    // local wall clock is `now + 50_000`.
    watch.sample(2, now, 50_000 + now - delay + 100);
  }
  t.equal(watch.offsetOf(2, { now: 1500, wall: 51_500 }), 99);
  t.equal(
    watch.offsetOf(2, { now: 1500, wall: 52_500 }),
    -901,
    "the offset reflects a one-second jump of the local clock",
  );
  t.equal(watch.offsetOf(2, { now: 9000, wall: 59_000 }), undefined, "there is no estimate without a recent sample");
});

t.test(
  "the median clock requires samples from a majority, and favours the leader's clock when ambiguous",
  async (t) => {
    const watch = new ClockOffsets({ windowMs: 1600 });
    const at = { now: 1000, wall: 51_000 };
    t.equal(watch.medianOffset(1, [1, 2, 3], at), 0);
    watch.sample(2, 1000, 51_000 + 9000);
    t.equal(watch.medianOffset(1, [1, 2, 3], at), 0, "the leader's clock wins a tie with one peer");
    watch.sample(3, 1000, 51_000 + 8000);
    t.equal(watch.medianOffset(1, [1, 2, 3], at), 8000, "two peers outvote the leader's clock");
  },
);

/** A cluster of three with one follower down. `failures` draws at both running nodes, and returns any error codes. */
async function twoOfThree() {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  const [follower, stopped] = cluster.followers as [VirtualNode, VirtualNode];
  await stopped.crash();
  cluster.time.advance(8000);
  const failures = () => {
    const answers = [leader, follower].map((node) => node.propose("draw"));
    cluster.time.until(() => answers.every(({ result, failure }) => result !== undefined || failure !== undefined));
    return answers.flatMap(({ failure }) => failure ?? []);
  };
  return { cluster, leader, follower, failures };
}

t.test(
  "with one follower down, a leader whose clock jumps ahead stays, and stamps the other clock's time",
  async (t) => {
    const { cluster, leader, failures } = await twoOfThree();
    leader.time.wallOffsetMs = 40 * 24 * HOUR_MS;
    t.same(failures(), []);
    cluster.time.advance(3000);
    t.same(failures(), []);
    t.equal(cluster.leader, leader);
    t.equal(secondsEarly(cluster), 0);
  },
);

for (const [what, logAheadMs, jumpMs] of [
  ["by a few seconds", 0, 10_000],
  ["while the log is ahead of both clocks", HOUR_MS, 40 * 24 * HOUR_MS],
] as const) {
  t.test(`with one follower down, a leader whose clock jumps ahead ${what} hands over`, async (t) => {
    const { cluster, leader, follower, failures } = await twoOfThree();
    for (const offsetMs of [logAheadMs, 0]) {
      for (const node of cluster.nodes) node.time.wallOffsetMs = offsetMs;
      cluster.time.advance(5000);
      failures();
    }
    const fast = cluster.leader;
    fast.time.wallOffsetMs = jumpMs;
    failures();
    cluster.time.advance(3000);
    t.equal(cluster.leader, fast === leader ? follower : leader);
    t.same(failures(), []);
    t.ok(newestTime(cluster) <= trueTime(fast) + logAheadMs, "the jump is in no timestamp");
  });
}

t.test("with one follower down, a leader's clock that drifts ahead takes the log no further than 30 s", async (t) => {
  const { cluster, leader, failures } = await twoOfThree();
  // After a restart, the node doesn't know that its clock once agreed with the other.
  leader.time.wallOffsetMs = 10_000;
  await leader.restart();
  cluster.untilReady();
  cluster.changed({ kind: "transfer", nodeId: leader.id });
  const failed: string[] = [];
  for (let step = 0; step < 300; step++) {
    leader.time.wallOffsetMs += 400;
    failed.push(...failures());
    cluster.time.advance(100);
  }
  t.same(failed, []);
  t.equal(cluster.leader, leader);
  t.ok(secondsEarly(cluster) >= -30, `the log is ${-secondsEarly(cluster)} s ahead`);
});

t.test("with one follower down, a leader whose clock hasn't moved ignores the other's slow clock", async (t) => {
  const { cluster, leader, follower, failures } = await twoOfThree();
  follower.time.wallOffsetMs = -180_000;
  cluster.time.advance(205_000);
  t.same(failures(), []);
  t.equal(secondsEarly(cluster), 0, "although the slow clock has passed the idle log");
  t.equal(cluster.leader, leader);
});

t.test("a leader that restarted beside a slow clock dates an entry early, unless that is behind the log", async (t) => {
  const { cluster, leader, follower, failures } = await twoOfThree();
  follower.time.wallOffsetMs = -180_000;
  await leader.restart();
  cluster.untilReady();
  cluster.changed({ kind: "transfer", nodeId: leader.id });
  cluster.time.advance(5000);
  t.same(failures(), []);
  t.equal(secondsEarly(cluster), 0, "the log shows which clock is wrong");
  cluster.time.advance(200_000);
  t.same(failures(), []);
  t.equal(secondsEarly(cluster), 180, "the slow clock has passed the idle log");
  t.equal(cluster.leader, leader);
});

t.test("a leader that has heard no clock for a while still doesn't stamp its own, if that is ahead", async (t) => {
  const clocks = new ClockOffsets({ windowMs: 1600 });
  const kinds = ["voter", "voter", "voter", "learner"] as const;
  const members = kinds.map((kind, place) => ({ id: place + 1, kind, address: "", storeId: "" }));
  t.equal(clocks.latestWall(members, 1000), undefined);
  clocks.sample(2, 1000, 90_000);
  clocks.sample(3, 1000, 51_000);
  clocks.sample(4, 1000, 99_000);
  t.equal(clocks.latestWall(members, 1000), 90_000, "a learner's clock doesn't count");
  clocks.sample(3, 5000, 55_000);
  t.equal(clocks.latestWall(members, 5000), 55_000, "nor does a voter that went silent before the others");
  t.equal(clocks.latestWall(members, 65_000), 115_000, "the last clock that was heard runs on");
});

t.test("frames that waited while the leader was paused don't make the other clock look slow", async (t) => {
  const clocks = new ClockOffsets({ windowMs: 1600 });
  const members = [1, 2].map((id) => ({ id, kind: "voter" as const, address: "", storeId: "" }));
  clocks.sample(2, 1000, 51_000);
  clocks.sample(2, 1000 + HOUR_MS, 51_050);
  t.equal(clocks.latestWall(members, 1000 + HOUR_MS), 51_000 + HOUR_MS);
});

for (const offsetMs of [HOUR_MS, -HOUR_MS, 5000]) {
  t.test(`a voter whose clock is off by ${offsetMs} ms is the last choice for a successor`, async (t) => {
    for (const place of [0, 1]) {
      const cluster = await readyCluster(3);
      const { leader, followers } = cluster;
      const [wrong, right] = [followers[place], followers[1 - place]] as [VirtualNode, VirtualNode];
      wrong.time.wallOffsetMs = offsetMs;
      cluster.time.advance(5000);
      const handOver = () => {
        leader.replica?.transferLeadership();
        cluster.time.advance(3000);
        return leader.transitions.findLast((one) => one.kind === "transferEnded");
      };
      t.match(handOver(), { target: right.id, outcome: "handedOver" });
      cluster.changed({ kind: "transfer", nodeId: leader.id });
      await right.crash();
      cluster.time.advance(5000);
      t.match(handOver(), { target: wrong.id, outcome: "handedOver" }, "it is still better than none");
    }
  });
}

t.test("only the node whose clock is wrong reports a skew, or both if there are just two clocks", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  const [wrong, third] = cluster.followers as [VirtualNode, VirtualNode];
  const hoursWith = (offsetMs: number) => {
    wrong.time.wallOffsetMs = offsetMs;
    cluster.time.advance(5000);
    return [leader, wrong].map(({ replica }) => Math.round((replica?.view().clockSkewMs ?? Number.NaN) / HOUR_MS) + 0);
  };
  t.same(hoursWith(0), [0, 0]);
  t.same(hoursWith(HOUR_MS), [0, 1]);
  t.same(hoursWith(-HOUR_MS), [0, -1]);
  await third.crash();
  t.same(hoursWith(HOUR_MS), [-1, 1]);
});

for (const [whose, jumpMs] of [
  ["leader", -HOUR_MS],
  ["follower", -HOUR_MS],
  ["follower", HOUR_MS],
] as const) {
  t.test(`with one follower down, a jump of the ${whose}'s clock by ${jumpMs} ms stops no draw`, async (t) => {
    const nodes = await twoOfThree();
    nodes[whose].time.wallOffsetMs = jumpMs;
    for (let second = 0; second < 6; second++) {
      t.same(nodes.failures(), []);
      nodes.cluster.time.advance(1000);
    }
    t.equal(nodes.cluster.leader, nodes.leader);
  });
}

t.test("the leader names a member whose clock is wrong, until it is corrected", async (t) => {
  const cluster = await readyCluster(3);
  const wrong = cluster.followers[0] as VirtualNode;
  const warningWith = (offsetMs: number) => {
    wrong.time.wallOffsetMs = offsetMs;
    cluster.time.advance(5000);
    return cluster.leader.replica?.view().warning;
  };
  t.match(warningWith(40 * 24 * HOUR_MS), `Node ${wrong.id}'s clock is 40 days ahead of the leader's.`);
  t.match(warningWith(-180_000), `Node ${wrong.id}'s clock is 180 s behind the leader's.`);
  t.equal(warningWith(0), "");
});
