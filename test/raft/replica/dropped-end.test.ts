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
  untilUnmarked,
  warningOf,
} from "./harness/dropped-end.js";
import { readyCluster, type VirtualCluster, type VirtualNode } from "./harness/virtual-cluster.js";

/** Makes the nodes' status messages look like those of 0.11.0. */
function omitLastTerm({ network }: VirtualCluster): void {
  network.filter = (_from, _to, messages) =>
    messages.map((message): PeerMessage => {
      if (message.type !== "status") return message;
      const { lastTerm: _, ...older } = message;
      return older;
    });
}

for (const end of ENDS) {
  for (const size of [3, 5]) {
    for (const isLeaderHit of [false, true]) {
      const who = `${isLeaderHit ? "leader" : "follower"} of ${size} nodes`;
      t.test(`a ${who} with a ${end} end elects no lagging node while the others are away`, async (t) => {
        const { cluster, marked, lagging, holders } = await loseLastDraw(end, { size, isLeaderHit });
        await start(marked, ...lagging);
        cluster.time.advance(MINUTE_MS - 1000);
        t.notOk(hasLeader(cluster));
        t.match(marked.notices.join("\n"), /dropped .* from the end of its log/);
        for (const { id } of holders) t.match(reasonOf(marked), new RegExp(`doesn't vote without .*node ${id}`));
        await start(...holders);
        cluster.untilReady();
        untilUnmarked(cluster);
        t.equal(draw(cluster, "next"), 3);
        t.same(cluster.settledLines(), ["first", "last", "next"]);
        t.equal(warningOf(marked), "");
      });
    }
  }
}

t.test("after a torn write, a node goes on without a missing voter after a minute, and keeps warning", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("torn");
  await start(marked);
  cluster.time.advance(3 * MINUTE_MS);
  t.equal(warningOf(marked), "", "the minute doesn't run while the node is alone");
  await start(...lagging);
  const startedAt = cluster.time.nowMs;
  cluster.time.advance(1000);
  t.match(reasonOf(marked), new RegExp(`without node ${holder.id}.*Start node ${holder.id}.*majority for 60 s`));
  cluster.time.until(() => hasLeader(cluster), MINUTE_MS);
  t.ok(cluster.time.nowMs - startedAt >= MINUTE_MS);
  cluster.untilReady();
  untilUnmarked(cluster);
  t.match(warningOf(marked), new RegExp(`went on without node ${holder.id}.*can repeat`));
  await marked.restart();
  cluster.untilReady();
  t.equal(warningOf(marked), "", "a restart clears the warning, as it says");
});

t.test("after damage, a node keeps waiting across restarts, and names the survivor with the newest log", async (t) => {
  const cluster = await readyCluster(3);
  const { leader } = cluster;
  const [marked, other] = cluster.followers as [VirtualNode, VirtualNode];
  await crash(other);
  for (const line of ["first", "second"]) draw(cluster, line);
  await crash(leader, marked);
  marked.logDisk.dropEnd(1, "damaged");
  await start(marked, other);
  cluster.time.advance(1000);
  await marked.restart();
  cluster.time.advance(5 * MINUTE_MS);
  t.notOk(hasLeader(cluster));
  const advice = `without node ${leader.id}.*folio recover --new-cluster --safety-distance COUNT. on node ${marked.id},`;
  t.match(reasonOf(marked), new RegExp(advice));
});

t.test("once the minute is over, a voter that is present still gets its newer log elected", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("torn", { size: 5 });
  dropMessages(cluster, ({ type }, from) => from === holder.id && type === "voteRequest");
  await start(marked, holder);
  // The minute only begins with a majority.
  cluster.time.advance(2.1 * MINUTE_MS);
  await start(...lagging);
  cluster.time.advance(1.1 * MINUTE_MS);
  t.notOk(hasLeader(cluster));
  dropMessages(cluster, () => false);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["first", "last"]);
});

for (const end of ENDS) {
  t.test(`nodes with a ${end} end name a voter whose log is newer, but which can't win`, async (t) => {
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

t.test("a voter that has shown a newer log and then fails gets its own minute to return", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("torn");
  await start(marked, holder);
  cluster.time.advance(MINUTE_MS - 2000);
  await crash(holder);
  await start(...lagging);
  cluster.time.advance(MINUTE_MS - 2000);
  t.notOk(hasLeader(cluster));
  await start(holder);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["first", "last"]);
});

t.test("a marked node that can't reach the leader advises no recovery while the others serve", async (t) => {
  const cluster = await readyCluster(5);
  const [marked] = cluster.followers as [VirtualNode];
  await crash(marked);
  draw(cluster, "first");
  marked.logDisk.dropEnd(0, "damaged");
  cluster.network.cut(marked.id, cluster.leader.id);
  await start(marked);
  cluster.time.advance(5000);
  t.equal(reasonOf(marked), "No leader is known.");
});

t.test("a node doesn't go on without a voter that has shown it a committed entry that the rest lack", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("torn");
  await start(holder, ...lagging);
  cluster.time.until(() => holder.isReady);
  // Only the holder's status reaches the marked node. Then the lagging node is rolled back behind it.
  const [behind] = lagging as [VirtualNode];
  dropMessages(cluster, ({ type }, _from, to) => to === marked.id && type !== "hello" && type !== "status");
  await crash(behind);
  await start(marked);
  cluster.time.advance(100);
  // After a restart, it reports a lower commit index.
  await holder.restart();
  cluster.time.advance(100);
  await crash(holder);
  dropMessages(cluster, () => false);
  behind.logDisk.dropEnd(1, "torn");
  await start(behind);
  cluster.time.advance(3 * MINUTE_MS);
  t.notOk(hasLeader(cluster));
  t.match(reasonOf(marked), new RegExp(`without node ${holder.id}.*folio recover`));
});

t.test("a marked node follows a leader that has a majority without it, even if a voter is missing", async (t) => {
  const cluster = await readyCluster(5);
  const [marked, missing] = cluster.followers as [VirtualNode, VirtualNode];
  await crash(marked, missing);
  marked.logDisk.dropEnd(0, "damaged");
  const { term } = cluster.leader.replica?.view() ?? {};
  draw(cluster, "first");
  await start(marked);
  cluster.time.until(() => marked.isReady, 1000);
  untilUnmarked(cluster);
  t.equal(draw(cluster, "second", marked), 2);
  t.match(marked.replica?.view(), { term, warning: "" });
  await crash(cluster.leader);
  cluster.time.until(() => hasLeader(cluster), 2000);
  t.equal(draw(cluster, "third"), 3, "without the mark, its vote counts as usual");
});

/** The marked node follows the holder, but gets none of its entries. */
async function followWithoutEntries(end: DroppedEnd) {
  const nodes = await loseLastDraw(end);
  const { cluster, marked, lagging, holder } = nodes;
  await start(holder, ...lagging);
  cluster.untilReady();
  dropMessages(cluster, (message, _from, to) => to === marked.id && "entries" in message && message.entries.length > 0);
  await start(marked);
  return nodes;
}

t.test("the mark stays until the committed entries are on the node's disk", async (t) => {
  const { cluster, marked } = await followWithoutEntries("damaged");
  cluster.time.advance(5000);
  t.equal(marked.replica?.view().leader, cluster.leader.id);
  t.equal(marked.logDisk.droppedEnd, "damaged");
  dropMessages(cluster, () => false);
  untilUnmarked(cluster);
  t.equal(marked.replica?.core?.durableIndex, cluster.leader.replica?.core?.commitIndex);
  t.same(cluster.settledLines(), ["first", "last"]);
});

t.test("the minute doesn't run while a marked node follows a leader", async (t) => {
  const { cluster, marked, holder } = await followWithoutEntries("torn");
  cluster.time.advance(1.1 * MINUTE_MS);
  // The leader's last entry reaches no other node, but its status does.
  dropMessages(cluster, (message) => "entries" in message && message.entries.length > 0);
  holder.propose("never committed");
  cluster.time.advance(1000);
  await crash(holder);
  dropMessages(cluster, () => false);
  cluster.time.advance(5000);
  t.notOk(hasLeader(cluster));
  t.equal(warningOf(marked), "");
  cluster.time.until(() => hasLeader(cluster), MINUTE_MS);
  t.match(warningOf(marked), `went on without node ${holder.id}`);
});

/** Pauses the leader. One follower wins the other's vote, and writes its first entry. The voter then forgets its vote. */
async function forgetVote() {
  const cluster = await readyCluster(3);
  const { leader: deposed, followers, time } = cluster;
  deposed.time.pause();
  dropMessages(cluster, ({ type }, from, to) => to === deposed.id || (from !== deposed.id && type === "appendRequest"));
  time.until(() => followers.some(({ replica }) => replica?.isLeader === true));
  time.advance(10);
  const winner = followers.find(({ replica }) => replica?.isLeader === true) as VirtualNode;
  const marked = followers.find((node) => node !== winner) as VirtualNode;
  await crash(winner, marked);
  dropMessages(cluster, () => false);
  marked.logDisk.dropEnd(1, "damaged");
  return { cluster, deposed, winner, marked };
}

t.test("a node that forgot its vote doesn't help the leader that it deposed to commit", async (t) => {
  const { cluster, deposed, winner, marked } = await forgetVote();
  await start(marked);
  deposed.time.resume();
  t.equal(draw(cluster, "doomed", deposed), undefined);
  await start(winner);
  cluster.untilReady();
  t.equal(cluster.leader, winner);
  t.same(cluster.settledLines(), []);
});

t.test("a node that forgot its vote doesn't vote again in that term", async (t) => {
  const cluster = await readyCluster(3);
  const [marked, first] = cluster.followers as [VirtualNode, VirtualNode];
  const second = cluster.leader;
  const term = (second.replica?.view().term ?? 0) + 1;
  await crash(...cluster.nodes);
  // The first candidate gets the vote, and dies before it hears of it.
  dropMessages(cluster, (message, from) => from === marked.id && (message.type === "voteRequest" || isVote(message)));
  await start(marked, first);
  cluster.time.until(() => marked.replica?.core?.state.votedFor === first.id && marked.replica.view().term === term);
  cluster.time.advance(10);
  await crash(marked, first);
  marked.logDisk.dropEnd(1, "damaged");
  cluster.network.cut(first.id, second.id);
  // The second candidate asks for a vote in that term too, as if it had won a PreVote elsewhere.
  cluster.network.filter = (from, _to, messages) =>
    messages.flatMap((message): PeerMessage[] => {
      if (message.type !== "voteRequest") return [message];
      return from === second.id ? [{ ...message, preVote: false, term }] : [];
    });
  await start(...cluster.nodes);
  cluster.time.advance(2000);
  t.equal(marked.replica?.core?.term, term);
  t.not(marked.replica?.core?.state.votedFor, second.id);
  dropMessages(cluster, ({ type }, from) => from !== second.id && type === "voteRequest");
  cluster.time.until(() => hasLeader(cluster));
  t.equal(cluster.leader, second);
  t.ok((second.replica?.view().term ?? 0) > term);
});

function isVote(message: PeerMessage): boolean {
  return message.type === "voteReply" && !message.preVote;
}

t.test("a request that a marked node held back isn't answered on a new stream", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("damaged");
  await start(marked, holder);
  cluster.time.advance(1000);
  let replies = 0;
  dropMessages(cluster, ({ type }, from) => {
    if (type === "voteReply" && from === marked.id) replies++;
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
    untilUnmarked(cluster);
    t.match(warningOf(node), /has no other voter to compare logs with.*can repeat/);
  });
}

t.test("a marked node compares logs with older versions, which don't report their last entry's term", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("damaged");
  omitLastTerm(cluster);
  // Only the marked node's vote can elect the holder, and the lagging node's term is above its last entry's.
  const [behind] = lagging as [VirtualNode];
  cluster.network.cut(holder.id, behind.id);
  await start(behind);
  behind.replica?.core?.learnTerm(9, behind.time.monotonic());
  await start(marked);
  cluster.time.advance(5000);
  t.notOk(hasLeader(cluster));
  await start(holder);
  cluster.time.until(() => hasLeader(cluster), 5000);
  t.equal(cluster.leader, holder);
});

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

t.test("with all nodes present, marks cost a restart at most one more round trip", async (t) => {
  const limitMs = (await medianRestartMs(undefined)) + 2 * LATENCY_MS;
  for (const lastStartsAfterMs of [0, 150, 1000]) {
    const tookMs = await medianRestartMs("damaged", lastStartsAfterMs);
    t.ok(tookMs <= limitMs, `${tookMs} of ${limitMs} simulated ms, if one node starts ${lastStartsAfterMs} ms later`);
  }
});

t.test("an election that had to wait for a late status goes ahead as soon as that arrives", async (t) => {
  // In the first case, all three nodes miss their turn. In the second, one asks, and the others hold its request.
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
