import t from "tap";
import { Dispatcher, SessionKeeper } from "../../../../src/raft/replica/requests/dispatcher.js";
import { Gate } from "../../../../src/raft/replica/requests/gate.js";
import { Proposals } from "../../../../src/raft/replica/requests/proposals.js";
import type { Forward, ForwardRejected, PeerMessage } from "../../../../src/raft/transport/transport.js";
import { EventQueue } from "../../../simulation/engine/event-queue.js";
import { NodeTime } from "../../../simulation/engine/node-time.js";
import { type Answer, readyCluster, VirtualCluster } from "../harness/virtual-cluster.js";

// Tests of how commands reach the log, especially when the leader can't accept them.

function settledOnce(answers: readonly Answer[]): boolean {
  return answers.every(({ result, failure }) => result !== undefined || failure !== undefined);
}

t.test("commands pending during a leadership transfer move to the next leader and execute once", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  const [target, other] = followers;
  if (target === undefined || other === undefined) throw new Error("expected two followers");
  // The successor hears nothing for a while, so the old leader takes no proposals and its inbox fills.
  cluster.network.filter = (_from, to, messages) => (to === target.id ? [] : messages);
  leader.replica?.transferLeadership(target.id);
  const answers = Array.from({ length: 50 }, (_, place) => other.propose(`line ${place}`));
  answers.push(leader.propose("the leader's own"));
  cluster.time.advance(50);
  t.equal(answers.filter(({ result }) => result !== undefined).length, 0, "no command completes during the transfer");
  cluster.network.filter = (_from, _to, messages) => messages;
  cluster.time.until(() => settledOnce(answers));
  t.notOk(answers.some(({ failure }) => failure !== undefined));
  t.equal(new Set(cluster.settledLines()).size, 51);
});

t.test("a draining leader keeps leading and responding if its successor doesn't take over", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  const answer = followers[0]?.propose("on its way");
  cluster.network.filter = (_from, _to, messages) => messages.filter(({ type }) => type !== "timeoutNow");
  leader.replica?.drain();
  t.equal(leader.replica?.transferLeadership(), true);
  t.equal(leader.replica?.isHandingOver, true);
  cluster.time.until(() => leader.replica?.isHandingOver === false, 1000);
  t.equal(leader.replica?.isLeader, true);
  cluster.time.until(() => answer?.result !== undefined);
  t.equal(leader.propose("too late").failure, "NOT_EXECUTED");
});

t.test("commands accepted before a session exists wait for one, or fail as not executed", async (t) => {
  const cluster = new VirtualCluster(3);
  await cluster.node(1).start();
  const early = cluster.node(1).propose("early");
  const tooEarly = cluster.node(1).propose("too early", 200);
  cluster.time.until(() => tooEarly.failure !== undefined);
  t.equal(tooEarly.failure, "NOT_EXECUTED");
  await cluster.node(2).start();
  await cluster.node(3).start();
  cluster.time.until(() => early.result !== undefined);
  t.same(cluster.settledLines(), ["early"]);
});

t.test("commands near the entry size limit are sent one at a time, from any node", async (t) => {
  const cluster = await readyCluster(3);
  const sizes = [900_000, 1_048_000, 10, 700_000, 1_100_000];
  const answers = cluster.nodes.flatMap((node) => sizes.map((size) => node.propose(`${node.id}${"x".repeat(size)}`)));
  cluster.time.until(() => settledOnce(answers));
  t.notOk(answers.some(({ failure }) => failure !== undefined));
  t.equal(cluster.settledLines().length, 15);
});

t.test("pending commands run exactly once even if a stale session registration closes their session", async (t) => {
  const cluster = await readyCluster(3);
  const [node] = cluster.followers;
  if (node === undefined) throw new Error("there is no follower");
  const { leader } = cluster;
  // Record the session registration from the node's first restart, and deliver it again after its second.
  let keptBack: readonly PeerMessage[] = [];
  cluster.network.filter = (from, _to, messages) => {
    const forwards = messages.filter(({ type }) => type === "forward");
    if (from === node.id && keptBack.length === 0 && forwards.length > 0) keptBack = forwards;
    return messages;
  };
  await node.restart();
  cluster.untilReady();
  await node.restart();
  cluster.untilReady();
  t.equal(keptBack.length, 1);
  let isPlayed = false;
  cluster.network.filter = (from, to, messages) => {
    if (isPlayed || from !== node.id || to !== leader.id) return messages;
    isPlayed = true;
    return [...keptBack, ...messages];
  };
  const answers: Answer[] = [];
  for (let round = 0; round < 40; round++) {
    answers.push(node.propose(`line ${round}`));
    cluster.time.advance(0.4);
  }
  cluster.time.until(() => settledOnce(answers));
  t.notOk(answers.some(({ failure }) => failure !== undefined));
  t.same(cluster.settledLines().toSorted(), answers.map((_, round) => `line ${round}`).toSorted());
  t.equal(isPlayed, true);
});

t.test("a rejection addressed to a node before it restarted is ignored after the restart", async (t) => {
  const cluster = await readyCluster(3);
  const { leader: old, followers } = cluster;
  const [node, next] = followers;
  if (node === undefined || next === undefined) throw new Error("expected two followers");
  let refusals = 0;
  cluster.network.filter = (from, to, messages) => {
    if (to === node.id) refusals += messages.filter(({ type }) => type === "forwardRejected").length;
    // Drop the restarted node's vote requests, so that the other follower becomes the next leader.
    return messages.filter(({ type }) => from !== node.id || type !== "voteRequest");
  };
  // The leader's slow disk makes the forwarded command wait in its inbox. Then the leader is paused.
  old.syncMs = 2000;
  const busy = old.propose("keeps the disk busy");
  // The leader sends entries 10 ms later to the follower that it doesn't need for a majority.
  cluster.time.advance(11);
  node.propose("of the former life");
  cluster.time.advance(1);
  old.time.pause();
  await node.restart();
  cluster.time.until(() => node.isReady && cluster.time.nowMs > 4000);
  // The restarted node's next command reaches the new leader, but no reply gets back. Then the old leader resumes, and
  // rejects the command from before the restart. The node must not apply that rejection to the new command.
  const lastIndex = next.replica?.core?.lastIndex ?? 0;
  const answer = node.propose("of the present life", 300);
  cluster.time.until(() => (next.replica?.core?.lastIndex ?? 0) > lastIndex);
  cluster.network.cut(node.id, next.id);
  old.syncMs = 0.5;
  old.time.resume();
  cluster.time.until(() => answer.failure !== undefined);
  t.equal(refusals, 1, "the refusal arrived");
  t.equal(answer.failure, "OUTCOME_UNKNOWN");
  cluster.network.heal(node.id, next.id);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["keeps the disk busy", "of the present life"], "the command was executed");
  t.equal(busy.failure, undefined);
});

const HEARTBEAT_MS = 50;

/**
 * A follower's dispatcher with one command queued for a retry. Its first attempt got no reply, and may still execute.
 */
function withUncertainCommand(): { readonly dispatch: Dispatcher; readonly forwards: Forward[] } {
  const forwards: Forward[] = [];
  const proposals = new Proposals({ retryMs: 10_000, firstId: 1 });
  const sessions = new SessionKeeper({ nodeId: 2, storeId: "s", nonce: "n", repeatMs: 10_000 });
  sessions.ownOutcomes({ opened: () => {}, completed: () => {} }).registered(5);
  const dispatch = new Dispatcher({
    gate: new Gate(() => undefined),
    nodeId: 2,
    heartbeatMs: HEARTBEAT_MS,
    proposals,
    sessions,
    timeToStamp: () => 0,
    timers: new NodeTime(new EventQueue(), { originMs: 0 }),
    wake: () => {},
    observer: { entryPacked: () => {} },
    level: { raiseDue: () => undefined, proposed: () => {} },
    transport: {
      hasBacklog: () => false,
      send: (_to, messages) => {
        for (const message of messages) if (message.type === "forward") forwards.push(message);
      },
    },
  });
  proposals.submit({ machine: 7, payload: new Uint8Array(1) }, 60_000, { resolve: () => {}, fail: () => {} });
  dispatch.forward(1, 0);
  proposals.repeatAll();
  return { dispatch, forwards };
}

const REASONS: readonly ForwardRejected["reason"][] = ["notLeader", "clockSkew", "overloaded", "stopped"];
for (const reason of REASONS) {
  t.test(
    `when a forwarded command is rejected (${reason}), the node waits one heartbeat interval before retrying`,
    async (t) => {
      const { dispatch, forwards } = withUncertainCommand();
      let refused = forwards.length;
      for (let now = 1; now <= 1000; now++) {
        dispatch.forward(1, now);
        for (const { forwardId } of forwards.slice(refused)) {
          dispatch.receiveRejection({ type: "forwardRejected", forwardId, reason, leaderId: 1 }, now);
        }
        refused = forwards.length;
      }
      t.ok(forwards.length > 2, "the node keeps retrying");
      t.ok(forwards.length <= 2 + 1000 / HEARTBEAT_MS, `${forwards.length} times in a second`);
    },
  );
}
