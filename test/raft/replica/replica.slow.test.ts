import t from "tap";
import { type Answer, readyCluster } from "./harness/virtual-cluster.js";

// These tests run real replicas in simulated time. Their state machine is a list of text lines: `propose` appends one
// and its result is the line's number, and `settledLines` waits until all nodes have caught up and returns the list. A
// crash is "durable" or "lost" depending on whether the write in flight reaches the disk.

t.test("three empty nodes create one cluster, elect one leader and register their sessions", async (t) => {
  const cluster = await readyCluster(3);
  const views = cluster.nodes.map((node) => node.replica?.view());
  t.equal(new Set(views.map((view) => view?.clusterId)).size, 1);
  t.match(views[0]?.clusterId, /^[0-9a-f]{32}$/);
  t.equal(cluster.nodes.filter((node) => node.replica?.isLeader).length, 1);
});

t.test(
  "a command submitted to any node is applied once on every node, and the node that received it responds",
  async (t) => {
    const cluster = await readyCluster(3);
    const answers = cluster.nodes.map((node) => node.propose(`from ${node.id}`));
    cluster.time.until(() => answers.every((answer) => answer.result !== undefined));
    t.same(new Set(answers.map((answer) => answer.result)), new Set([1, 2, 3]));
    t.equal(cluster.settledLines().length, 3);
  },
);

t.test("commands that arrive during a log write are batched into the next entry", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  const first = leader.propose("first");
  cluster.time.advance(0.1);
  // `packed` lists the number of commands in each entry that the leader proposes.
  leader.packed.length = 0;
  const rest = Array.from({ length: 50 }, (_, place) => leader.propose(`line ${place}`));
  cluster.time.until(() => [first, ...rest].every((answer) => answer.result !== undefined));
  t.same(leader.packed, [50]);
});

t.test("when the leader dies under load, the remaining nodes respond to every request exactly once", async (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    const cluster = await readyCluster(3, {}, seed);
    const { leader, followers } = cluster;
    const answers: { readonly line: string; readonly answer: Answer }[] = [];
    for (let round = 0; round < 20; round++) {
      for (const node of followers)
        answers.push({ line: `${node.id}.${round}`, answer: node.propose(`${node.id}.${round}`) });
      cluster.time.advance(0.37);
      if (round === 10) await leader.crash(seed % 2 === 0 ? "durable" : "lost");
    }
    cluster.time.until(() =>
      answers.every(({ answer }) => answer.result !== undefined || answer.failure !== undefined),
    );
    t.same(
      answers.filter(({ answer }) => answer.failure !== undefined),
      [],
      `seed ${seed}: no client of a survivor sees an error`,
    );
    await leader.start();
    cluster.untilReady();
    const lines = cluster.settledLines();
    for (const { line, answer } of answers) t.equal(lines[(answer.result ?? 0) - 1], line);
    t.equal(lines.length, answers.length, `seed ${seed}: no command was executed twice`);
  }
});

t.test("every acknowledged command survives a crash of all nodes", async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = await readyCluster(3, {}, seed);
    const answers: { readonly line: string; readonly answer: Answer }[] = [];
    for (let round = 0; round < 30; round++) {
      for (const node of cluster.nodes)
        answers.push({ line: `${node.id}.${round}`, answer: node.propose(`${node.id}.${round}`) });
      cluster.time.advance(0.29 + 40 * (round % 3));
    }
    for (const node of cluster.nodes) await node.crash(cluster.random.chance(0.5) ? "durable" : "lost");
    for (const node of cluster.nodes) await node.start();
    cluster.untilReady();
    const lines = cluster.settledLines();
    for (const { line, answer } of answers) {
      if (answer.result !== undefined) t.equal(lines[answer.result - 1], line, `seed ${seed}: ${line} survived`);
    }
    t.equal(new Set(lines).size, lines.length, `seed ${seed}: no command was executed twice`);
  }
});

t.test("a follower that stalls for five seconds causes no election and no failed request", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  const [paused, awake] = followers;
  paused?.time.pause();
  const answers: (Answer | undefined)[] = [];
  for (let round = 0; round < 500; round++) {
    answers.push(leader.propose(`l${round}`), awake?.propose(`f${round}`));
    cluster.time.advance(10);
  }
  const waiting = paused?.propose("while it stood still");
  paused?.time.resume();
  cluster.time.until(() => waiting?.result !== undefined);
  cluster.time.advance(2000);
  t.ok(answers.every((answer) => answer?.result !== undefined));
  t.equal(leader.replica?.isLeader, true);
  t.equal(
    leader.transitions.filter(({ kind }) => kind === "roleChanged").length,
    3,
    "the leader's role hasn't changed since its election",
  );
  t.equal(cluster.settledLines().length, 1001);
});

t.test("a wiped voter doesn't vote, because its storage id has changed", async (t) => {
  const cluster = await readyCluster(3);
  const [first, second] = cluster.followers;
  const { leader } = cluster;
  await first?.crash();
  first?.wipe();
  await first?.start();
  await second?.crash();
  cluster.time.advance(5000);
  t.equal(first?.isReady, false);
  t.match(first?.notices.join("\n"), /cannot join the cluster: node \d is registered with storage id/);
  t.equal(leader.replica?.view().healthy, false, "the wiped node doesn't count toward the quorum");
  const answer = leader.propose("nobody hears it", 1000);
  cluster.time.until(() => answer.failure !== undefined);
  await second?.start();
  cluster.time.until(() => second?.isReady === true);
});

t.test("a wiped node rejects draws and reads immediately, with a definite outcome and a reason", async (t) => {
  const cluster = await readyCluster(3);
  const [wiped] = cluster.followers;
  if (wiped === undefined) throw new Error("there is no follower");
  await wiped.crash();
  wiped.wipe();
  await wiped.start();
  const early = wiped.propose("before it has heard why it is out");
  cluster.time.until(() => early.failure !== undefined, 1000);
  t.match(wiped.replica?.view().reason, /cannot join the cluster/);
  const late = wiped.propose("afterwards");
  let refusal = "";
  wiped.replica?.read(10_000, {
    ready: () => t.fail("a wiped node served a read"),
    fail: (message) => (refusal = message),
  });
  cluster.time.until(() => late.failure !== undefined && refusal !== "", 100);
  t.same([early.failure, late.failure], ["NOT_EXECUTED", "NOT_EXECUTED"]);
  t.match([early.reason, late.reason, refusal], Array(3).fill(/node \d is registered with storage id/));
});

t.test("reads wait for everything that was committed before them", async (t) => {
  const cluster = await readyCluster(3);
  for (let round = 0; round < 50; round++) {
    const writer = cluster.node(1 + (round % 3));
    const reader = cluster.node(1 + ((round + 1) % 3));
    const answer = writer.propose(`line ${round}`);
    cluster.time.until(() => answer.result !== undefined);
    let seen: number | undefined;
    reader.replica?.read(1000, {
      ready: () => {
        seen = reader.machine?.lines.length;
      },
      fail: (message) => t.fail(message),
    });
    cluster.time.until(() => seen !== undefined);
    t.equal(seen, round + 1);
  }
});

t.test("no requests fail during a leadership transfer", async (t) => {
  const cluster = await readyCluster(3);
  const before = cluster.leader;
  const answers: Answer[] = [];
  for (let round = 0; round < 60; round++) {
    for (const node of cluster.nodes) answers.push(node.propose(`${node.id}.${round}`));
    if (round === 20) t.equal(before.replica?.transferLeadership(), true);
    cluster.time.advance(1);
  }
  cluster.time.until(() => answers.every((answer) => answer.result !== undefined));
  t.not(cluster.leader, before);
  t.equal(cluster.settledLines().length, 180);
});

t.test(
  'without a majority, an unsent draw fails as "not executed" and a sent draw fails as "outcome unknown"',
  async (t) => {
    const cluster = await readyCluster(3);
    const { leader, followers } = cluster;
    for (const follower of followers) await follower.crash();
    const sent = leader.propose("appended, never committed", 400);
    cluster.time.until(() => sent.failure !== undefined);
    t.equal(sent.failure, "OUTCOME_UNKNOWN");
    cluster.time.advance(2000);
    const never = leader.propose("nobody to send it to", 400);
    cluster.time.until(() => never.failure !== undefined);
    t.equal(never.failure, "NOT_EXECUTED");
  },
);

t.test("a leader with clock skew transfers leadership to a node with an accurate clock", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  leader.time.wallOffsetMs = 5000;
  cluster.time.until(() => !leader.replica?.isLeader && cluster.nodes.some((node) => node.replica?.isLeader === true));
  const answer = cluster.leader.propose("stamped by a steady clock");
  cluster.time.until(() => answer.result !== undefined);
  t.pass();
});

t.test("requests lost when the stream to the leader breaks are resent as soon as it reconnects", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  const [node] = followers;
  if (node === undefined) throw new Error("there is no follower");
  const answer = node.propose("on its way when the stream ends");
  let isRead = false;
  node.replica?.read(1000, { ready: () => (isRead = true), fail: (message) => t.fail(message) });
  cluster.time.advance(0.05);
  cluster.network.cut(leader.id, node.id);
  cluster.time.advance(5);
  cluster.network.heal(leader.id, node.id);
  cluster.time.advance(20);
  t.equal(answer.result, 1);
  t.equal(isRead, true);
});

// Found by the simulator (seed 4102450).
t.test(
  "a leader whose disk lags far behind transfers leadership, so that clients of other nodes aren't delayed",
  async (t) => {
    const cluster = await readyCluster(3);
    const { leader, followers } = cluster;
    const [asked] = followers;
    const before = asked?.propose("before");
    cluster.time.until(() => before?.result !== undefined);
    leader.syncMs = 60_000;
    // The first command's entry is being written to the slow disk. The second must wait for that write or a new leader.
    for (const line of ["in flight", "behind it"]) {
      const answer = asked?.propose(line);
      cluster.time.until(() => answer?.result !== undefined, 2000);
    }
    t.notOk(leader.replica?.isLeader, "the slow node is no longer the leader");
    t.match(leader.notices.join(), /Transferring leadership because this node's disk is slower/);
    const { term } = cluster.leader.replica?.core ?? {};
    cluster.time.advance(10_000);
    t.equal(cluster.leader.replica?.core?.term, term, "no further election follows");
  },
);

t.test("the leader doesn't transfer leadership when all disks are equally slow", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  for (const node of cluster.nodes) node.syncMs = 2000;
  for (let draw = 0; draw < 5; draw++) {
    const answer = leader.propose("slow");
    cluster.time.until(() => answer.result !== undefined, 10_000);
  }
  t.ok(leader.replica?.isLeader);
});

t.test("a lagging leader tries each successor in turn until one takes over", async (t) => {
  const cluster = await readyCluster(5);
  const { leader, followers } = cluster;
  leader.syncMs = 60_000;
  const deaf = new Set<number>();
  // The first target never gets the request.
  cluster.network.filter = (from, to, messages) => {
    const isAsked = from === leader.id && messages.some(({ type }) => type === "timeoutNow");
    if (isAsked && deaf.size === 0) deaf.add(to);
    return messages.filter(({ type }) => type !== "timeoutNow" || !deaf.has(to));
  };
  const answer = followers[0]?.propose("overtaken");
  cluster.time.until(() => answer?.result !== undefined, 2000);
  cluster.time.until(() => followers.some((node) => node.replica?.isLeader === true), 5000);
  t.equal(deaf.size, 1);
  t.notOk(deaf.has(cluster.leader.id));
});

t.test("a command for a machine that isn't mounted is rejected before it reaches the log", async (t) => {
  const cluster = await readyCluster(3);
  const stray = { machine: 99, payload: new Uint8Array(1) };
  const waiter = { resolve: () => t.fail("it was applied"), fail: () => t.fail("it was submitted") };
  for (const command of [stray, { ...stray, machine: 7, joined: [stray] }])
    t.throws(() => cluster.leader.replica?.propose(command, 1000, waiter), /state machine 99 must be registered/);
  const next = cluster.leader.propose("next");
  cluster.time.until(() => next.result !== undefined);
  t.equal(next.result, 1);
});
