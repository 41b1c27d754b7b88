import t from "tap";
import { LIMITS } from "../../../src/raft/replica/options.js";
import type { DroppedEnd } from "../../../src/raft/storage/log-store.js";
import type { PeerMessage } from "../../../src/raft/transport/transport.js";
import { readyCluster, type VirtualCluster, type VirtualNode } from "./harness/virtual-cluster.js";

const MINUTE_MS = LIMITS.missingVoterMs;
const ENDS: readonly DroppedEnd[] = ["torn", "damaged"];

function draw(cluster: VirtualCluster, line: string, node = cluster.leader): number | undefined {
  const answer = node.propose(line);
  cluster.time.until(() => answer.result !== undefined || answer.failure !== undefined, 20_000);
  return answer.result;
}

const hasLeader = ({ nodes }: VirtualCluster) => nodes.some(({ replica }) => replica?.isLeader === true);
const reasonOf = ({ replica }: VirtualNode) => replica?.view().reason;
const warningOf = ({ replica }: VirtualNode) => replica?.view().warning;

async function crash(...nodes: readonly VirtualNode[]): Promise<void> {
  for (const node of nodes) await node.crash();
}

async function start(...nodes: readonly VirtualNode[]): Promise<void> {
  for (const node of nodes) await node.start();
}

function untilUnmarked({ time, nodes }: VirtualCluster): void {
  time.until(() => nodes.every(({ replica, logDisk }) => replica === undefined || logDisk.droppedEnd === undefined));
}

/** A bare majority acknowledges the line "last". Then all nodes are down, and one of that majority has lost the line. */
async function loseLastDraw(end: DroppedEnd, { size = 3, isLeaderHit = false } = {}) {
  const cluster = await readyCluster(size);
  const { leader, followers } = cluster;
  draw(cluster, "first");
  cluster.settledLines();
  const lagging = followers.slice(0, (size - 1) / 2);
  const majority = [leader, ...followers.slice(lagging.length)];
  await crash(...lagging);
  draw(cluster, "last");
  await crash(...majority);
  const [marked, ...holders] = (isLeaderHit ? majority : majority.toReversed()) as [VirtualNode, ...VirtualNode[]];
  marked.logDisk.dropEnd(1, end);
  return { cluster, marked, lagging, holders, holder: holders[0] as VirtualNode };
}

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
  t.match(reasonOf(marked), new RegExp(`without node ${holder.id}.*waits 60 s`));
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
  for (const isLeaderHit of [false, true]) {
    const { cluster, marked, lagging, holder } = await loseLastDraw("torn", { size: 5, isLeaderHit });
    // Its slow disk lets the lagging nodes campaign first.
    holder.syncMs = 100;
    await start(marked, holder, ...lagging);
    cluster.time.until(() => hasLeader(cluster), 2 * MINUTE_MS);
    cluster.untilReady();
    t.same(cluster.settledLines(), ["first", "last"]);
  }
});

t.test("a voter that can't win delays the nodes with a torn end for two minutes at most", async (t) => {
  const cluster = await readyCluster(3);
  const { leader, followers } = cluster;
  for (const { id } of followers) cluster.network.cut(leader.id, id);
  leader.propose("never committed");
  cluster.time.advance(20);
  await crash(...cluster.nodes);
  for (const node of followers) node.logDisk.dropEnd(0, "torn");
  for (const { id } of followers) cluster.network.heal(leader.id, id);
  cluster.network.filter = (from, _to, messages) =>
    messages.filter(({ type }) => from !== leader.id || type !== "voteRequest");
  await start(...cluster.nodes);
  cluster.time.advance(2 * MINUTE_MS + 2000);
  t.equal(draw(cluster, "next"), 1);
});

t.test("a node doesn't go on without a voter that has shown it a committed entry that the rest lack", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("torn");
  await start(holder, ...lagging);
  cluster.time.until(() => holder.isReady);
  // Only the holder's status reaches the marked node. Then the lagging node is rolled back behind it.
  const [behind] = lagging as [VirtualNode];
  cluster.network.filter = (_from, to, messages) =>
    messages.filter(({ type }) => to !== marked.id || type === "hello" || type === "status");
  await crash(behind);
  await start(marked);
  cluster.time.advance(100);
  await crash(holder);
  cluster.network.filter = (_from, _to, messages) => messages;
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

t.test("the mark stays until the committed entries are on the node's disk", async (t) => {
  const { cluster, marked, lagging, holder } = await loseLastDraw("damaged");
  await start(holder, ...lagging);
  cluster.untilReady();
  cluster.network.filter = (_from, to, messages) =>
    messages.filter((message) => to !== marked.id || message.type !== "appendRequest" || message.entries.length === 0);
  await start(marked);
  cluster.time.advance(5000);
  t.equal(marked.replica?.view().leader, cluster.leader.id);
  t.equal(marked.logDisk.droppedEnd, "damaged");
  cluster.network.filter = (_from, _to, messages) => messages;
  untilUnmarked(cluster);
  t.same(cluster.settledLines(), ["first", "last"]);
});

/** Pauses the leader. One follower wins the other's vote, and writes its first entry. The voter then forgets its vote. */
async function forgetVote() {
  const cluster = await readyCluster(3);
  const { leader: deposed, followers, network, time } = cluster;
  deposed.time.pause();
  network.filter = (from, to, messages) =>
    messages.filter(({ type }) => to !== deposed.id && (from === deposed.id || type !== "appendRequest"));
  time.until(() => followers.some(({ replica }) => replica?.isLeader === true));
  time.advance(10);
  const winner = followers.find(({ replica }) => replica?.isLeader === true) as VirtualNode;
  const marked = followers.find((node) => node !== winner) as VirtualNode;
  await crash(winner, marked);
  network.filter = (_from, _to, messages) => messages;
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
  cluster.network.filter = (from, _to, messages) =>
    messages.filter((message) => from !== marked.id || (message.type !== "voteRequest" && !isVote(message)));
  await start(marked, first);
  cluster.time.until(() => marked.replica?.core?.state.votedFor === first.id && marked.replica.view().term === term);
  cluster.time.advance(10);
  await crash(marked, first);
  marked.logDisk.dropEnd(1, "damaged");
  cluster.network.cut(first.id, second.id);
  cluster.network.filter = (from, _to, messages) =>
    messages.filter(({ type }) => from === second.id || type !== "voteRequest");
  await start(...cluster.nodes);
  cluster.time.until(() => hasLeader(cluster));
  t.equal(cluster.leader, second);
  t.ok((second.replica?.view().term ?? 0) > term);
});

function isVote(message: PeerMessage): boolean {
  return message.type === "voteReply" && !message.preVote;
}

async function addLearner(cluster: VirtualCluster, id: number): Promise<VirtualNode> {
  const node = cluster.joiner(id);
  await node.start();
  cluster.changed({ kind: "add", nodeId: id, storeId: node.storeId, address: node.address });
  cluster.untilReady();
  return node;
}

t.test("a node that lost its own promotion votes with care too", async (t) => {
  const cluster = await readyCluster(2);
  const { leader } = cluster;
  const [lagging] = cluster.followers as [VirtualNode];
  const marked = await addLearner(cluster, 3);
  cluster.changed({ kind: "promote", nodeId: 3 });
  cluster.settledLines();
  await crash(lagging);
  draw(cluster, "last");
  await crash(leader, marked);
  marked.logDisk.dropEnd(2, "damaged");
  await start(marked, lagging);
  t.equal(marked.replica?.view().members.at(-1)?.kind, "learner");
  cluster.time.advance(2 * MINUTE_MS);
  t.notOk(hasLeader(cluster));
  t.match(reasonOf(marked), `doesn't vote without node ${leader.id},`);
  await start(leader);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["last"]);
});

t.test("a single voter that lost a learner's promotion doesn't lead alone", async (t) => {
  const cluster = await readyCluster(1);
  const marked = cluster.leader;
  const promoted = await addLearner(cluster, 2);
  cluster.changed({ kind: "promote", nodeId: 2 });
  draw(cluster, "last");
  await crash(marked, promoted);
  marked.logDisk.dropEnd(2, "damaged");
  await start(marked);
  t.equal(marked.replica?.view().members.at(-1)?.kind, "learner");
  cluster.time.advance(MINUTE_MS - 1000);
  t.notOk(hasLeader(cluster));
  await start(promoted);
  cluster.untilReady();
  t.same(cluster.settledLines(), ["last"]);
});

t.test("a dead learner delays a single voter for a minute, and three voters not at all", async (t) => {
  for (const [size, limitMs] of [
    [1, MINUTE_MS + 2000],
    [3, 1000],
  ] as const) {
    const cluster = await readyCluster(size);
    const voters = [...cluster.nodes];
    await addLearner(cluster, size + 1);
    await crash(...cluster.nodes);
    for (const node of voters) node.logDisk.dropEnd(0, "damaged");
    await start(...voters);
    cluster.time.advance(limitMs);
    t.equal(draw(cluster, "next"), 1);
  }
});

t.test("a marked node doesn't wait for a voter that was removed while it was down", async (t) => {
  const cluster = await readyCluster(4);
  const [marked, removed] = cluster.followers as [VirtualNode, VirtualNode];
  await crash(marked);
  cluster.changed({ kind: "remove", nodeId: removed.id });
  await crash(...cluster.nodes);
  const voters = cluster.nodes.filter((node) => node !== removed);
  for (const node of voters) node.logDisk.dropEnd(0, "damaged");
  await start(...voters);
  cluster.untilReady();
  untilUnmarked(cluster);
  t.same(voters.map(warningOf), ["", "", ""]);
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
