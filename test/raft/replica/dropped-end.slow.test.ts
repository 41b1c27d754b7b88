import t from "tap";
import type { DroppedEnd } from "../../../src/raft/storage/log-store.js";
import type { PeerMessage } from "../../../src/raft/transport/transport.js";
import {
  crash,
  draw,
  dropMessages,
  ENDS,
  hasLeader,
  loseLastDraw,
  MINUTE_MS,
  reasonOf,
  start,
  untilUnflagged,
  warningOf,
} from "./harness/dropped-end.js";
import { readyCluster, type VirtualNode } from "./harness/virtual-cluster.js";

for (const end of ENDS) {
  for (const size of [3, 5]) {
    for (const isLeaderHit of [false, true]) {
      const who = `${isLeaderHit ? "leader" : "follower"} of ${size} nodes`;
      t.test(
        `a ${who} whose last log record was ${end} elects no lagging node while the others are down`,
        async (t) => {
          const { cluster, flagged, lagging, holders } = await loseLastDraw(end, { size, isLeaderHit });
          await start(flagged, ...lagging);
          cluster.time.advance(MINUTE_MS - 1000);
          t.notOk(hasLeader(cluster));
          t.match(flagged.notices.join("\n"), /dropped .* from the end of its log/);
          for (const { id } of holders) t.match(reasonOf(flagged), new RegExp(`doesn't vote without .*node ${id}`));
          await start(...holders);
          cluster.untilReady();
          untilUnflagged(cluster);
          t.equal(draw(cluster, "next"), 3);
          t.same(cluster.settledLines(), ["first", "last", "next"]);
          t.equal(warningOf(flagged), "");
        },
      );
    }
  }
}

t.test("after a torn write, a node goes on without a missing voter after a minute, and keeps warning", async (t) => {
  const { cluster, flagged, lagging, holder } = await loseLastDraw("torn");
  await start(flagged);
  cluster.time.advance(3 * MINUTE_MS);
  t.equal(warningOf(flagged), "", "the minute doesn't run while the node is alone");
  await start(...lagging);
  const startedAt = cluster.time.nowMs;
  cluster.time.advance(1000);
  t.match(reasonOf(flagged), new RegExp(`without node ${holder.id}.*Start node ${holder.id}.*majority for 60 s`));
  cluster.time.until(() => hasLeader(cluster), MINUTE_MS);
  t.ok(cluster.time.nowMs - startedAt >= MINUTE_MS);
  cluster.untilReady();
  untilUnflagged(cluster);
  t.match(warningOf(flagged), new RegExp(`went on without node ${holder.id}.*can repeat`));
  await flagged.restart();
  cluster.untilReady();
  t.equal(warningOf(flagged), "", "a restart clears the warning, as it says");
});

t.test("after damage, a node keeps waiting across restarts, and names the survivor with the newest log", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  const [flagged, other] = cluster.followers as [VirtualNode, VirtualNode];
  await crash(other);
  for (const line of ["first", "second"]) draw(cluster, line);
  await crash(leader, flagged);
  flagged.logDisk.dropEnd(1, "damaged");
  await start(flagged, other);
  cluster.time.advance(1000);
  await flagged.restart();
  cluster.time.advance(5 * MINUTE_MS);
  t.notOk(hasLeader(cluster));
  const advice = `without node ${leader.id}.*folio recover --new-cluster --safety-distance COUNT. on node ${flagged.id},`;
  t.match(reasonOf(flagged), new RegExp(advice));
});

t.test(
  "after the wait for missing voters, a running voter with a newer log is still the only one that can win",
  async (t) => {
    const { cluster, flagged, lagging, holder } = await loseLastDraw("torn", { size: 5 });
    dropMessages(cluster, ({ type }, from) => from === holder.id && type === "voteRequest");
    await start(flagged, holder);
    // The minute of waiting for missing voters only starts once a majority is running.
    cluster.time.advance(2.1 * MINUTE_MS);
    await start(...lagging);
    cluster.time.advance(1.1 * MINUTE_MS);
    t.notOk(hasLeader(cluster));
    dropMessages(cluster, () => false);
    cluster.untilReady();
    t.same(cluster.settledLines(), ["first", "last"]);
  },
);

for (const end of ENDS) {
  t.test(`nodes whose last log record was ${end} report a voter that has a newer log but can't win`, async (t) => {
    const cluster = await readyCluster(3);
    const { leader, followers } = cluster;
    for (const { id } of followers) cluster.network.cut(leader.id, id);
    leader.propose("never committed");
    cluster.time.advance(20);
    await crash(...cluster.nodes);
    for (const node of followers) node.logDisk.dropEnd(0, end);
    for (const { id } of followers) cluster.network.heal(leader.id, id);
    dropMessages(cluster, ({ type }, from) => from === leader.id && type === "voteRequest");
    await start(...cluster.nodes);
    cluster.time.advance(1000);
    for (const node of followers) t.equal(reasonOf(node), "No leader is known.", "an election may still be under way");
    cluster.time.advance(3000);
    const otherwise = end === "torn" ? "majority for 120 s" : `folio recover.* on node ${leader.id},`;
    for (const node of followers) t.match(reasonOf(node), new RegExp(`check node ${leader.id}.*${otherwise}`));
    cluster.time.advance(2 * MINUTE_MS);
    t.equal(hasLeader(cluster), end === "torn");
  });
}

t.test("if a voter reports a newer log and then fails, the one-minute wait starts again", async (t) => {
  const { cluster, flagged, lagging, holder } = await loseLastDraw("torn");
  await start(flagged, holder);
  cluster.time.advance(MINUTE_MS - 2000);
  await crash(holder);
  await start(...lagging);
  cluster.time.advance(MINUTE_MS - 2000);
  t.notOk(hasLeader(cluster));
  await start(holder);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["first", "last"]);
});

t.test("a flagged node that can't reach the leader advises no recovery while the others serve", async (t) => {
  const cluster = await readyCluster(5);
  const [flagged] = cluster.followers as [VirtualNode];
  await crash(flagged);
  draw(cluster, "first");
  flagged.logDisk.dropEnd(0, "damaged");
  cluster.network.cut(flagged.id, cluster.leader.id);
  await start(flagged);
  cluster.time.advance(5000);
  t.equal(reasonOf(flagged), "No leader is known.");
});

t.test("a node doesn't go on without a voter that has shown it a committed entry that the rest lack", async (t) => {
  const { cluster, flagged, lagging, holder } = await loseLastDraw("torn");
  await start(holder, ...lagging);
  cluster.time.until(() => holder.isReady);
  // The flagged node gets only status messages, so it learns the holder's commit index but not its entries. Later, the
  // lagging node loses the committed entry again.
  const [behind] = lagging as [VirtualNode];
  dropMessages(cluster, ({ type }, _from, to) => to === flagged.id && type !== "hello" && type !== "status");
  await crash(behind);
  await start(flagged);
  cluster.time.advance(100);
  // After its restart, the holder reports a lower commit index. The flagged node must remember the higher one.
  await holder.restart();
  cluster.time.advance(100);
  await crash(holder);
  dropMessages(cluster, () => false);
  behind.logDisk.dropEnd(1, "torn");
  await start(behind);
  cluster.time.advance(3 * MINUTE_MS);
  t.notOk(hasLeader(cluster));
  t.match(reasonOf(flagged), new RegExp(`without node ${holder.id}.*folio recover`));
});

t.test("a flagged node follows a leader that has a majority without it, even if a voter is missing", async (t) => {
  const cluster = await readyCluster(5);
  const [flagged, missing] = cluster.followers as [VirtualNode, VirtualNode];
  await crash(flagged, missing);
  flagged.logDisk.dropEnd(0, "damaged");
  const { term } = cluster.leader.replica?.view() ?? {};
  draw(cluster, "first");
  await start(flagged);
  cluster.time.until(() => flagged.isReady, 1000);
  untilUnflagged(cluster);
  t.equal(draw(cluster, "second", flagged), 2);
  t.match(flagged.replica?.view(), { term, warning: "" });
  await crash(cluster.leader);
  cluster.time.until(() => hasLeader(cluster), 2000);
  t.equal(draw(cluster, "third"), 3, "without the flag, its vote counts as usual");
});

/**
 * Like `loseLastDraw`, but the holder is then elected. The flagged node follows it, yet receives none of its entries.
 */
async function followWithoutEntries(end: DroppedEnd) {
  const nodes = await loseLastDraw(end);
  const { cluster, flagged, lagging, holder } = nodes;
  await start(holder, ...lagging);
  cluster.untilReady();
  dropMessages(
    cluster,
    (message, _from, to) => to === flagged.id && "entries" in message && message.entries.length > 0,
  );
  await start(flagged);
  return nodes;
}

t.test("the flag stays until the committed entries are on the node's disk", async (t) => {
  const { cluster, flagged } = await followWithoutEntries("damaged");
  cluster.time.advance(5000);
  t.equal(flagged.replica?.view().leader, cluster.leader.id);
  t.equal(flagged.logDisk.droppedEnd, "damaged");
  dropMessages(cluster, () => false);
  untilUnflagged(cluster);
  t.equal(flagged.replica?.core?.durableIndex, cluster.leader.replica?.core?.commitIndex);
  t.same(cluster.settledLines(), ["first", "last"]);
});

t.test("the wait for missing voters doesn't count down while a flagged node follows a leader", async (t) => {
  const { cluster, flagged, holder } = await followWithoutEntries("torn");
  cluster.time.advance(1.1 * MINUTE_MS);
  // The leader's last entry reaches no other node, but its status does.
  dropMessages(cluster, (message) => "entries" in message && message.entries.length > 0);
  holder.propose("never committed");
  cluster.time.advance(1000);
  await crash(holder);
  dropMessages(cluster, () => false);
  cluster.time.advance(5000);
  t.notOk(hasLeader(cluster));
  t.equal(warningOf(flagged), "");
  cluster.time.until(() => hasLeader(cluster), MINUTE_MS);
  t.match(warningOf(flagged), `went on without node ${holder.id}`);
});

/**
 * Pauses the leader. One follower wins the other's vote and writes its first entry. Then both followers crash, and the
 * voter loses the write that recorded its vote.
 */
async function forgetVote() {
  const cluster = await readyCluster(3);
  const { leader: deposed, followers, time } = cluster;
  deposed.time.pause();
  dropMessages(cluster, ({ type }, from, to) => to === deposed.id || (from !== deposed.id && type === "appendRequest"));
  time.until(() => followers.some(({ replica }) => replica?.isLeader === true));
  time.advance(10);
  const winner = followers.find(({ replica }) => replica?.isLeader === true) as VirtualNode;
  const flagged = followers.find((node) => node !== winner) as VirtualNode;
  await crash(winner, flagged);
  dropMessages(cluster, () => false);
  flagged.logDisk.dropEnd(1, "damaged");
  return { cluster, deposed, winner, flagged };
}

t.test("a node that forgot its vote doesn't help the leader that it deposed to commit", async (t) => {
  const { cluster, deposed, winner, flagged } = await forgetVote();
  await start(flagged);
  deposed.time.resume();
  t.equal(draw(cluster, "doomed", deposed), undefined);
  await start(winner);
  cluster.untilReady();
  t.equal(cluster.leader, winner);
  t.same(cluster.settledLines(), []);
});

t.test("a node that forgot its vote doesn't vote again in that term", async (t) => {
  const cluster = await readyCluster(3);
  const [flagged, first] = cluster.followers as [VirtualNode, VirtualNode];
  const second = cluster.leader;
  const term = (second.replica?.view().term ?? 0) + 1;
  await crash(...cluster.nodes);
  // The first candidate gets the vote, and dies before it hears of it.
  dropMessages(cluster, (message, from) => from === flagged.id && (message.type === "voteRequest" || isVote(message)));
  await start(flagged, first);
  cluster.time.until(() => flagged.replica?.core?.state.votedFor === first.id && flagged.replica.view().term === term);
  cluster.time.advance(10);
  await crash(flagged, first);
  flagged.logDisk.dropEnd(1, "damaged");
  cluster.network.cut(first.id, second.id);
  // The filter turns the second candidate's PreVotes into real vote requests for the same term.
  cluster.network.filter = (from, _to, messages) =>
    messages.flatMap((message): PeerMessage[] => {
      if (message.type !== "voteRequest") return [message];
      return from === second.id ? [{ ...message, preVote: false, term }] : [];
    });
  await start(...cluster.nodes);
  cluster.time.advance(2000);
  t.equal(flagged.replica?.core?.term, term);
  t.not(flagged.replica?.core?.state.votedFor, second.id);
  dropMessages(cluster, ({ type }, from) => from !== second.id && type === "voteRequest");
  cluster.time.until(() => hasLeader(cluster));
  t.equal(cluster.leader, second);
  t.ok((second.replica?.view().term ?? 0) > term);
});

function isVote(message: PeerMessage): boolean {
  return message.type === "voteReply" && !message.preVote;
}

t.test("a flagged node doesn't answer a postponed vote request after the candidate has reconnected", async (t) => {
  const { cluster, flagged, lagging, holder } = await loseLastDraw("damaged");
  await start(flagged, holder);
  cluster.time.advance(1000);
  let replies = 0;
  dropMessages(cluster, ({ type }, from) => {
    if (type === "voteReply" && from === flagged.id) replies++;
    return type === "voteRequest";
  });
  await holder.restart();
  cluster.time.advance(100);
  await start(...lagging);
  cluster.time.advance(1000);
  t.equal(replies, 0);
});

for (const end of ENDS) {
  t.test(`a cluster's only member warns of a ${end} end, and continues`, async (t) => {
    const cluster = await readyCluster(1);
    const node = cluster.leader;
    await crash(node);
    node.logDisk.dropEnd(0, end);
    await start(node);
    cluster.time.until(() => node.isReady, 1000);
    untilUnflagged(cluster);
    t.match(warningOf(node), /has no other voter to compare logs with.*can repeat/);
  });
}

const LATENCY_MS = 20;

/** The median time from the last node's start until a node is ready. Single restarts vary with the election timeouts. */
async function medianRestartMs(end: DroppedEnd | undefined, lastStartsAfterMs = 0): Promise<number> {
  const times: number[] = [];
  for (let seed = 1; seed <= 9; seed++) {
    const cluster = await readyCluster(seed % 2 === 0 ? 3 : 5, {}, seed);
    cluster.settledLines();
    await crash(...cluster.nodes);
    cluster.setLatency(LATENCY_MS);
    if (end !== undefined) for (const node of cluster.nodes) node.logDisk.dropEnd(0, end);
    await start(...cluster.nodes.slice(1));
    cluster.time.advance(lastStartsAfterMs);
    const startedAt = cluster.time.nowMs;
    await start(cluster.node(1));
    cluster.time.until(() => cluster.nodes.some(({ isReady }) => isReady));
    times.push(cluster.time.nowMs - startedAt);
  }
  return times.sort((one, other) => one - other)[4] as number;
}

t.test("with all nodes present, flags cost a restart at most one more round trip", async (t) => {
  const limitMs = (await medianRestartMs(undefined)) + 2 * LATENCY_MS;
  for (const lastStartsAfterMs of [0, 150, 1000]) {
    const tookMs = await medianRestartMs("damaged", lastStartsAfterMs);
    t.ok(tookMs <= limitMs, `${tookMs} of ${limitMs} simulated ms, if one node starts ${lastStartsAfterMs} ms later`);
  }
});

t.test("an election that had to wait for a late status goes ahead as soon as that arrives", async (t) => {
  // With all statuses late, no node can campaign at its timeout. With only node 3's late, node 3 campaigns, and the
  // others hold its vote request until they have its status.
  for (const late of [[1, 2, 3], [3]]) {
    const cluster = await readyCluster(3);
    cluster.settledLines();
    await crash(...cluster.nodes);
    for (const node of cluster.nodes) node.logDisk.dropEnd(0, "damaged");
    dropMessages(cluster, ({ type }, from) => type === "status" && late.includes(from));
    await start(...cluster.nodes);
    cluster.time.advance(2000);
    const awaited = new Set(late);
    dropMessages(cluster, ({ type }, from) => {
      if (type === "status") awaited.delete(from);
      return false;
    });
    cluster.time.until(() => awaited.size === 0);
    cluster.time.advance(10);
    t.ok(hasLeader(cluster), `late: ${late}`);
  }
});

t.test("a flagged node reports the missing voter even while it rejects writes because of its archive", async (t) => {
  const { cluster, flagged, lagging, holder } = await loseLastDraw("torn");
  await start(flagged, ...lagging);
  flagged.replica?.setGate("archive", { scope: "writes", reason: "It has not caught up.", isStale: true });
  cluster.time.advance(1000);
  t.match(reasonOf(flagged), new RegExp(`Start node ${holder.id}.* It has not caught up`));
});
