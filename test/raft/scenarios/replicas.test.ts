import t from "tap";
import { Group } from "../../../src/generated/folio/log/v1/log.js";
import type { PeerMessage } from "../../../src/raft/transport/transport.js";
import { type Answer, readyCluster, VirtualCluster } from "../replica/harness/virtual-cluster.js";

// Stories about whole replicas: commands with tags, sessions, forwarding. The cluster is
// test/raft/replica/harness/virtual-cluster.ts; time is virtual.

t.test(
  "when two leaders both try to bootstrap the cluster, the one whose bootstrap entry is overwritten rejoins",
  async (t) => {
    const cluster = new VirtualCluster(3);
    // The first leader is heard by nobody: its founding entry stays its own.
    let first = 0;
    cluster.network.filter = (from, to, messages) => {
      const leader = cluster.nodes.find((node) => node.replica?.isLeader === true);
      if (first === 0 && leader !== undefined) first = leader.id;
      return first !== 0 && (from === first || to === first) ? [] : messages;
    };
    await cluster.start();
    cluster.time.until(() => first !== 0);
    const lonely = cluster.node(first);
    cluster.time.until(() => (lonely.replica?.core?.durableIndex ?? 0) >= 1);
    const others = cluster.nodes.filter((node) => node !== lonely);
    // The others elect a leader of their own, who names the cluster.
    cluster.time.until(() => others.every((node) => node.isReady));
    const clusterId = others[0]?.replica?.view().clusterId;
    t.not(lonely.replica?.view().clusterId, clusterId);
    // The network mends; the streams are new, so both sides say who they are.
    for (const other of others) cluster.network.cut(first, other.id);
    cluster.time.advance(10);
    cluster.network.filter = (_from, _to, messages) => messages;
    for (const other of others) cluster.network.heal(first, other.id);
    cluster.time.until(() => lonely.isReady, 20_000);
    t.equal(lonely.replica?.view().clusterId, clusterId);
    const answer = lonely.propose("heard again");
    cluster.time.until(() => answer.result !== undefined);
  },
);

t.test("a deposed leader's entry may still commit, so its outcome is unknown, not rejected", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  // Its entry reaches the followers, but no answer comes back.
  cluster.network.filter = (_from, to, messages) => (to === leader.id ? [] : messages);
  const answer = leader.propose("committed by another", 250);
  cluster.time.until(() => followers.some((node) => node.replica?.isLeader === true));
  cluster.time.until(() => answer.result !== undefined || answer.failure !== undefined);
  t.equal(answer.failure, "OUTCOME_UNKNOWN");
  cluster.network.filter = (_from, _to, messages) => messages;
  cluster.untilReady();
  const next = cluster.leader.propose("the next one");
  cluster.time.until(() => next.result !== undefined);
  t.equal(
    cluster.settledLines().filter((line) => line === "committed by another").length,
    1,
    "the entry was committed exactly once",
  );
});

t.test("given enough time, the deposed leader's client gets the result of the committed entry", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  cluster.network.filter = (_from, to, messages) => (to === leader.id ? [] : messages);
  const answer = leader.propose("committed by another");
  cluster.time.until(() => followers.some((node) => node.replica?.isLeader === true));
  cluster.network.filter = (_from, _to, messages) => messages;
  cluster.time.until(() => answer.result !== undefined);
  t.equal(cluster.settledLines().filter((line) => line === "committed by another").length, 1);
});

/** A command on its way to whom its node takes for the leader, and a refusal on its way back. */
interface Passage {
  readonly from: number;
  readonly to: number;
  readonly forwardId: number;
  /** session/request of each command; empty for a refusal. */
  readonly tags: readonly string[];
}

function passageOf(message: PeerMessage, from: number, to: number): Passage | undefined {
  if (message.type === "forwardRejected") return { from, to, forwardId: message.forwardId, tags: [] };
  if (message.type !== "forward") return undefined;
  const { session, commands } = Group.decode(message.group);
  // A registration has no tag.
  if (session === 0) return undefined;
  return { from, to, forwardId: message.forwardId, tags: commands.map(({ request }) => `${session}/${request}`) };
}

t.test("a non-leader returns a forwarded command to its sender instead of forwarding it again", async (t) => {
  const cluster = await readyCluster(3);
  const { leader: former, followers } = cluster;
  const [origin, next] = followers;
  if (origin === undefined || next === undefined) throw new Error("expected two followers");
  const forwards: Passage[] = [];
  const refusals: Passage[] = [];
  let isStale = true;
  cluster.network.filter = (from, to, messages) => {
    for (const message of messages) {
      const passage = passageOf(message, from, to);
      if (passage !== undefined) (message.type === "forward" ? forwards : refusals).push(passage);
    }
    // Node `origin` hears nothing of the leadership that goes over to `next`.
    return isStale && to === origin.id ? messages.filter(({ type }) => type === "forwardRejected") : messages;
  };
  former.replica?.transferLeadership(next.id);
  cluster.time.until(() => former.replica?.core?.leader === next.id && next.replica?.isLeader === true, 100);
  t.equal(origin.replica?.core?.leader, former.id, "the sender doesn't know of the new leader yet");
  const answer = origin.propose("to the wrong one first");
  cluster.time.advance(20);
  const [first] = forwards;
  t.match(first, { from: origin.id, to: former.id });
  t.same(refusals, [{ from: former.id, to: origin.id, forwardId: first?.forwardId, tags: [] }]);
  t.equal(answer.result, undefined);
  // It asks again and again, and hears of the other leader at last.
  cluster.time.advance(120);
  isStale = false;
  cluster.time.until(() => answer.result !== undefined);
  t.same(
    refusals.map(({ forwardId }) => forwardId),
    forwards.filter(({ to }) => to === former.id).map(({ forwardId }) => forwardId),
    "each command sent to the former leader was returned once",
  );
  t.same(
    forwards.filter(({ from }) => from !== origin.id),
    [],
    "no node forwarded another node's command",
  );
  t.ok(
    forwards.some(({ to }) => to === next.id),
    "the sender forwarded the command to the new leader",
  );
  t.equal(new Set(forwards.flatMap(({ tags }) => tags)).size, 1, "every attempt used the same tag");
  t.ok(forwards.length <= 10, `${forwards.length} forwards: no loop`);
  t.same(cluster.settledLines(), ["to the wrong one first"], "the command was executed once");
});

t.test("a command that is retried with the same tag across leader changes executes only once", async (t) => {
  const cluster = await readyCluster(3);
  const [origin] = cluster.followers;
  if (origin === undefined) throw new Error("there is no follower");
  // Every frame with a forward arrives twice, and leadership moves meanwhile.
  cluster.network.filter = (_from, _to, messages) => [
    ...messages,
    ...messages.filter(({ type }) => type === "forward"),
  ];
  const answers: Answer[] = [];
  for (let round = 0; round < 30; round++) {
    answers.push(origin.propose(`line ${round}`));
    if (round % 10 === 5) cluster.leader.replica?.transferLeadership();
    cluster.time.advance(3);
  }
  cluster.time.until(() => answers.every((answer) => answer.result !== undefined));
  t.same(cluster.settledLines().sort(), answers.map((_, round) => `line ${round}`).sort());
});

t.test("a paused node reads its buffered heartbeats before acting on its election timer", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  const [stopped] = followers;
  const askers: number[] = [];
  cluster.network.filter = (from, _to, messages) => {
    if (messages.some(({ type }) => type === "voteRequest")) askers.push(from);
    return messages;
  };
  // Its timer, long past, comes first when it goes on, and what the leader said meanwhile only after that.
  stopped?.time.pause();
  cluster.time.advance(5000);
  stopped?.time.resume();
  cluster.time.advance(5000);
  t.same(askers, [], "no node requested votes");
  t.equal(leader.replica?.isLeader, true);
});

t.test("a ReadIndex reply from before a restart doesn't complete a read after it", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  const [reader, other] = followers;
  if (reader === undefined || other === undefined) throw new Error("expected two followers");
  cluster.settledLines();
  // Node `reader` asks, and the leader waits for its round: nobody's answers arrive there any more.
  let isHeard = false;
  cluster.network.filter = (from, to, messages) =>
    messages.filter(({ type }) => !(to === leader.id && type === "appendReply" && !(isHeard && from === other.id)));
  reader.replica?.read(1000, {
    ready: () => t.fail("a read completed without the leader's confirmation"),
    fail: () => {},
  });
  cluster.time.advance(2);
  await reader.restart();
  cluster.time.until(() => reader.replica?.core?.leader === leader.id);
  // One more line commits by the other follower, and its answer ends the old read's round as well.
  const line = leader.propose("committed before the new read");
  const lossy = cluster.network.filter;
  cluster.network.filter = (from, to, messages) =>
    to === reader.id
      ? messages.filter((message) => message.type !== "appendRequest" || message.entries.length === 0)
      : lossy(from, to, messages);
  cluster.time.advance(2);
  isHeard = true;
  cluster.time.until(() => line.result !== undefined);
  // The client of that line now reads at the restarted node: it must see the line.
  let seen: string[] | undefined;
  reader.replica?.read(5000, {
    ready: () => {
      seen = reader.machine?.lines;
    },
    fail: (message) => t.fail(message),
  });
  cluster.time.advance(20);
  cluster.network.filter = (_from, _to, messages) => messages;
  cluster.time.until(() => seen !== undefined);
  t.same(seen, ["committed before the new read"]);
});
