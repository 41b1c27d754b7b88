import t from "tap";
import { survey } from "../../../src/raft/offline/survey.js";
import { openMemoryStateStore } from "../../../src/raft/storage/memory/state-store.js";
import { possibleLoss } from "../../../src/server/recovery/recover.js";
import { allMachines } from "../../../src/server/recovery/state-machines.js";
import { dropMessages } from "../../raft/replica/harness/dropped-end.js";
import { aFollower, fetched, SMALL, setApart } from "../../raft/replica/harness/lagging-node.js";
import { Load } from "../../raft/replica/harness/load.js";
import {
  type Answer,
  readyCluster,
  type VirtualCluster,
  type VirtualNode,
} from "../../raft/replica/harness/virtual-cluster.js";
import { openMemoryLogStore } from "../../simulation/engine/memory-log-store.js";

// Tests divergence detection: a node whose state may be wrong stops responding, and the healthy nodes keep serving.

const DAY_MS = 86_400_000;
/** Why a node isn't ready: it was outvoted and is out of service (`OUT`), or no majority has decided yet (`TIE`). */
const OUT = /differs from the majority's/;
const TIE = /no majority has decided/;
/** Options that compare a digest of all rows every 64 entries. */
const ROWS = { rowsDigestIntervalEntries: 64 };

function reasonOf(node: VirtualNode): string {
  return node.replica?.view().reason ?? "";
}

function call(cluster: VirtualCluster, node: VirtualNode, line: string): Answer {
  const answer = node.propose(line);
  cluster.time.until(() => answer.result !== undefined || answer.failure !== undefined);
  return answer;
}

/**
 * Makes apply throw on these nodes for the command "doomed". Successful commands return a running count: 1 for the
 * first, 2 for the second, and so on.
 */
function throwOnDoomed(nodes: readonly VirtualNode[]): void {
  for (const { machine } of nodes) Object.assign(machine ?? {}, { brokenBy: "doomed", describe: () => "tally" });
}

/** Makes one entry's result differ on this node. */
function miscount(cluster: VirtualCluster, wrong: VirtualNode): void {
  const { machine } = wrong;
  if (machine === undefined) throw new Error("the node is down");
  const count = machine.lines.length;
  machine.miscounts = true;
  cluster.leader.propose("miscounted");
  cluster.time.until(() => machine.lines.length > count);
  machine.miscounts = false;
}

/** Three voters, of which one is down and another differs from the leader. */
async function tie(options: VirtualCluster["options"] = {}) {
  const cluster = await readyCluster(3, options);
  const { leader } = cluster;
  const [wrong, third] = cluster.followers as [VirtualNode, VirtualNode];
  cluster.time.advance(1000);
  await third.crash();
  new Load(cluster).run([leader], 100);
  cluster.time.advance(1000);
  miscount(cluster, wrong);
  cluster.time.until(() => TIE.test(reasonOf(leader)) && TIE.test(reasonOf(wrong)));
  return { cluster, leader, wrong, third };
}

/** Does what `folio members trust` does: declares this node's state the correct one. Returns the reply. */
function trust(cluster: VirtualCluster, node: VirtualNode) {
  const asked = node.change({ kind: "trust", nodeId: node.id });
  cluster.time.until(() => asked.reply !== undefined);
  return asked.reply;
}

for (const size of [1, 2, 3]) {
  t.test(`a command that throws on all ${size} nodes fails without affecting other callers`, async (t) => {
    const cluster = await readyCluster(size, {});
    throwOnDoomed(cluster.nodes);
    const load = new Load(cluster);
    const doomed = cluster.nodes.map((node) => node.propose("doomed"));
    load.run(cluster.nodes, 60, 1);
    load.untilAnswered();
    t.same(new Set(doomed.map(({ failure }) => failure)), new Set(["INTERNAL_ERROR"]));
    t.same([load.failed, load.violation(), cluster.nodes.flatMap((node) => node.divergences)], [[], undefined, []]);
  });
}

t.test(
  "if applying an entry throws on only one node, that node returns no results for that entry or later ones",
  async (t) => {
    const cluster = await readyCluster(3, {});
    const wrong = aFollower(cluster);
    call(cluster, wrong, "before");
    cluster.time.advance(1000);
    throwOnDoomed([wrong]);
    const answers = ["doomed", "same entry"].map((line) => wrong.propose(line));
    cluster.time.until(() => wrong.replica?.isDistrusted === true);
    answers.push(wrong.propose("later"));
    cluster.time.until(() => answers.every(({ failure }) => failure !== undefined), 1000);
    t.same(
      answers.map(({ failure }) => failure),
      ["OUTCOME_UNKNOWN", "OUTCOME_UNKNOWN", "NOT_EXECUTED"],
    );
    t.match(reasonOf(wrong), OUT);
    t.match(call(cluster, cluster.leader, "next"), { result: 4 });
  },
);

t.test(
  "a command's failure stays unconfirmed across a restart until another voter applies the same command",
  async (t) => {
    const cluster = await readyCluster(3, {});
    const [node, away] = cluster.followers as [VirtualNode, VirtualNode];
    const { leader } = cluster;
    throwOnDoomed(cluster.nodes);
    setApart(cluster, away, true);
    // The leader's digests travel in its status messages.
    dropMessages(cluster, ({ type }, from, to) => type === "status" && from === leader.id && to === node.id);
    t.equal(call(cluster, node, "doomed").failure, "OUTCOME_UNKNOWN");
    await node.restart();
    cluster.time.advance(2000);
    t.match(call(cluster, node, "next"), { failure: "NOT_EXECUTED", reason: /no majority has confirmed the failure/ });
    setApart(cluster, away, false);
    cluster.time.until(() => node.isReady);
    t.match(call(cluster, node, "next"), { result: 1 });
  },
);

t.test("in an idle cluster, divergence is detected within a second and logged with its entry", async (t) => {
  const cluster = await readyCluster(3, {});
  const wrong = aFollower(cluster);
  cluster.time.advance(5000);
  miscount(cluster, wrong);
  const index = wrong.replica?.appliedIndex;
  cluster.time.until(() => OUT.test(reasonOf(wrong)), 1000);
  t.match(wrong.notices.join(), `Its responses for entries ${index} to ${index} may have been wrong.`);
  cluster.time.advance(2000);
  t.equal(wrong.divergences.length, 2);
  for (const node of cluster.nodes.filter((other) => other !== wrong)) {
    t.same([node.isReady, node.divergences], [true, [{ peer: wrong.id, index, what: "entries" }]]);
  }
});

t.test("under load, divergence is detected within a second", async (t) => {
  const cluster = await readyCluster(5, {});
  const wrong = aFollower(cluster);
  const load = new Load(cluster);
  load.run([cluster.leader], 300, 1);
  Object.assign(wrong.machine ?? {}, { miscounts: true });
  load.run([cluster.leader], 1000, 1);
  load.untilAnswered();
  t.match(reasonOf(wrong), OUT);
  t.same(load.failed, []);
});

t.test("a diverged leader transfers leadership, and stays out of service until its state is replaced", async (t) => {
  const cluster = await readyCluster(3, SMALL);
  const wrong = cluster.leader;
  miscount(cluster, wrong);
  cluster.time.until(() => cluster.nodes.some((node) => node !== wrong && node.replica?.isLeader === true), 1000);
  cluster.time.advance(1000);
  const transfer = cluster.leader.change({ kind: "transfer", nodeId: wrong.id });
  cluster.time.advance(10);
  t.match(transfer.reply, { outcome: "refused", reason: /can't become the leader/ });
  t.match(trust(cluster, wrong), {
    outcome: "refused",
    reason: /state differs from the majority's\. Replace its data/,
  });
  await wrong.restart();
  t.match(
    wrong.propose("at once"),
    { failure: "NOT_EXECUTED", reason: OUT },
    "the restarted node rejects commands before it hears from a peer",
  );
  const since = wrong.transitions.length;
  for (let round = 0; round < 8; round++) {
    cluster.time.advance(1000);
    const { leader } = cluster;
    await leader.crash();
    cluster.time.advance(2000);
    t.type(call(cluster, cluster.leader, `round ${round}`).result, "number", "the diverged node's vote still counts");
    await leader.start();
  }
  t.notMatch(JSON.stringify(wrong.transitions.slice(since)), /andidate/);
  await wrong.crash();
  new Load(cluster).run([cluster.leader], 300);
  await wrong.start();
  cluster.untilReady();
  t.equal(fetched(wrong), 1);
});

t.test("a diverged node with the only complete log passes it on, so that a healthy node can lead", async (t) => {
  const cluster = await readyCluster(3, {});
  const { leader } = cluster;
  const [wrong, behind] = cluster.followers as [VirtualNode, VirtualNode];
  miscount(cluster, wrong);
  cluster.time.until(() => OUT.test(reasonOf(wrong)));
  await behind.crash();
  call(cluster, leader, "only on two logs");
  await leader.crash();
  await behind.start();
  cluster.time.until(() => behind.isReady && behind.replica?.isLeader === true);
  t.match(call(cluster, behind, "next"), { result: 3 });
});

t.test(
  "two nodes whose states disagree both reject requests, even after a restart, until a third node breaks the tie",
  async (t) => {
    const { cluster, leader, wrong, third } = await tie();
    await wrong.restart();
    t.equal(wrong.replica?.isDistrusted, true, "the restarted node is distrusted before it hears from a peer");
    for (const node of [leader, wrong]) t.match(call(cluster, node, "tied"), { failure: "NOT_EXECUTED", reason: TIE });
    await third.start();
    cluster.time.until(() => leader.isReady && third.isReady && OUT.test(reasonOf(wrong)));
    t.match(call(cluster, leader, "next"), { result: 102 });
  },
);

t.test(
  "an operator can choose between two conflicting states when the third node is too far behind to break the tie",
  async (t) => {
    const { cluster, leader, wrong, third } = await tie(SMALL);
    await third.start();
    cluster.time.advance(10_000);
    t.same([fetched(third), leader.isReady], [0, false]);
    t.match(trust(cluster, leader), { outcome: "done" });
    cluster.time.until(() => leader.isReady && third.isReady && OUT.test(reasonOf(wrong)));
    t.match(trust(cluster, leader), { outcome: "refused", reason: /nothing to resolve/ });
  },
);

t.test("an incorrect state that was copied by snapshot doesn't outvote the correct state", async (t) => {
  const cluster = await readyCluster(3, SMALL);
  const wrong = cluster.leader;
  const [right, copy] = cluster.followers as [VirtualNode, VirtualNode];
  await copy.crash();
  new Load(cluster).run([wrong], 300);
  cluster.time.advance(1000);
  cluster.network.filter = (_from, _to, messages) => messages.filter(({ type }) => type !== "status");
  miscount(cluster, wrong);
  await copy.start();
  cluster.untilReady();
  cluster.network.filter = (_from, _to, messages) => messages;
  cluster.time.advance(5000);
  t.match([fetched(copy), ...cluster.nodes.map(reasonOf)], [1, TIE, TIE, TIE]);
  trust(cluster, right);
  cluster.time.until(() => right.isReady && [wrong, copy].every((node) => OUT.test(reasonOf(node))));
});

t.test("a voter that installed a snapshot of a confirmed state counts in divergence checks", async (t) => {
  const cluster = await readyCluster(3, SMALL);
  const [wrong, copy] = cluster.followers as [VirtualNode, VirtualNode];
  await copy.crash();
  new Load(cluster).run([cluster.leader], 300);
  await copy.start();
  cluster.untilReady();
  cluster.time.advance(1000);
  miscount(cluster, wrong);
  cluster.time.until(() => OUT.test(reasonOf(wrong)), 1000);
  t.equal(fetched(copy), 1);
});

t.test(
  "if an operator marks both conflicting states as trusted, the tie remains until the operator chooses again",
  async (t) => {
    const { cluster, leader, wrong } = await tie();
    cluster.network.filter = (_from, _to, messages) => messages.filter(({ type }) => type !== "status");
    for (const node of [leader, wrong]) t.match(trust(cluster, node), { outcome: "done" });
    cluster.network.filter = (_from, _to, messages) => messages;
    cluster.time.advance(5000);
    t.match([leader, wrong].map(reasonOf), [TIE, TIE]);
    trust(cluster, leader);
    cluster.time.until(() => leader.isReady && OUT.test(reasonOf(wrong)));
  },
);

t.test("`members trust` is rejected on a node that can't reach a majority", async (t) => {
  const cluster = await readyCluster(3, {});
  const { leader } = cluster;
  const wrong = aFollower(cluster);
  throwOnDoomed([wrong]);
  cluster.network.filter = (_from, _to, messages) => messages.filter(({ type }) => type !== "status");
  t.match(call(cluster, leader, "doomed"), { result: 1 });
  cluster.time.until(() => wrong.replica?.isDistrusted === true);
  setApart(cluster, wrong, true);
  cluster.network.filter = (_from, _to, messages) => messages;
  cluster.time.advance(5000);
  t.match(trust(cluster, wrong), { outcome: "refused", reason: /can only reach 1 of 3 voters/ });
  setApart(cluster, wrong, false);
  cluster.time.advance(5000);
  t.match(call(cluster, wrong, "next"), { result: undefined, reason: OUT });
  t.match(call(cluster, leader, "next"), { result: 2 });
});

t.test("`folio recover` warns if the surviving node's state has diverged or is unconfirmed", async (t) => {
  const lossOf = async (node: VirtualNode) => {
    await node.crash();
    const { id: nodeId, storeId, logDisk, stateDisks } = node;
    const log = openMemoryLogStore({ disk: logDisk, nodeId, randomId: () => "", defer: setImmediate });
    const generation = log.recovery.stateGeneration;
    const state = openMemoryStateStore({ disk: stateDisks, generation, nodeId, storeId, defer: setImmediate });
    return possibleLoss(survey({ log, state }, nodeId, allMachines)).join("\n");
  };
  const tied = await tie();
  t.match(await lossOf(tied.wrong), /state is in doubt/);
  const { cluster, leader, wrong } = await tie();
  trust(cluster, leader);
  cluster.time.advance(2000);
  t.match(await lossOf(wrong), /This node's state differs from the majority's, so/);
  t.notMatch(await lossOf(leader), /in doubt|differs from the majority/);
});

t.test("three different states result in a tie, and no node is marked as diverged", async (t) => {
  const cluster = await readyCluster(3, {});
  const [first, second] = cluster.followers as [VirtualNode, VirtualNode];
  cluster.network.filter = (_from, _to, messages) => messages.filter(({ type }) => type !== "status");
  miscount(cluster, first);
  cluster.time.advance(100);
  miscount(cluster, second);
  cluster.time.advance(100);
  cluster.network.filter = (_from, _to, messages) => messages;
  cluster.time.advance(5000);
  t.match(cluster.nodes.map(reasonOf), [TIE, TIE, TIE]);
});

t.test("a diverged learner goes out of service without stopping the only voter", async (t) => {
  const cluster = await readyCluster(1, {});
  const learner = cluster.joiner(2);
  await learner.start();
  cluster.changed({ kind: "add", nodeId: 2, storeId: learner.storeId, address: learner.address });
  cluster.untilReady();
  miscount(cluster, learner);
  cluster.time.until(() => OUT.test(reasonOf(learner)), 1000);
  t.match(call(cluster, cluster.leader, "next"), { result: 2 });
});

t.test("the row digest detects a corrupt row that no command ever reads", async (t) => {
  const cluster = await readyCluster(3, ROWS);
  const load = new Load(cluster);
  load.run(cluster.nodes, 200);
  cluster.time.advance(1000);
  t.same(
    cluster.nodes.flatMap(({ divergences }) => divergences),
    [],
  );
  const [wrong] = cluster.followers;
  // `spoil` changes a stored row behind apply's back, so that no command's result differs.
  wrong?.machine?.spoil(3);
  load.run(cluster.nodes, 200);
  cluster.time.until(() => cluster.nodes.every(({ divergences }) => divergences.length > 0));
  t.ok(cluster.nodes.every(({ divergences }) => divergences.every(({ what }) => what === "rows")));
  cluster.time.advance(2000);
  t.match(wrong?.replica?.view().reason, /\(rows\) differs from the majority's/);
  t.equal(cluster.nodes.filter(({ isReady }) => isReady).length, 2);
});

t.test("corrupt rows that were copied by a snapshot don't outvote intact rows in divergence checks", async (t) => {
  const cluster = await readyCluster(3, SMALL);
  const wrong = cluster.leader;
  const [right, copy] = cluster.followers as [VirtualNode, VirtualNode];
  await copy.crash();
  new Load(cluster).run([wrong], 300);
  wrong.machine?.spoil(3);
  call(cluster, wrong, "saves the damage");
  await copy.start();
  cluster.untilReady();
  cluster.time.advance(1000);
  for (const { time } of cluster.nodes) time.wallOffsetMs += DAY_MS;
  cluster.time.advance(5000);
  t.type(call(cluster, cluster.leader, "the next day").result, "number");
  cluster.time.advance(5000);
  t.match([fetched(copy), ...cluster.nodes.map(reasonOf)], [1, TIE, TIE, TIE]);
  trust(cluster, right);
  cluster.time.advance(2000);
  t.match([right, wrong, copy].map(reasonOf), [/^$/, OUT, OUT]);
});

t.test("rows installed from a snapshot count in divergence checks once all voters agree on them", async (t) => {
  const cluster = await readyCluster(3, { ...SMALL, ...ROWS });
  const [wrong, copy] = cluster.followers as [VirtualNode, VirtualNode];
  const load = new Load(cluster);
  await copy.crash();
  load.run([cluster.leader], 300);
  await copy.start();
  cluster.untilReady();
  load.run([cluster.leader], 70);
  cluster.time.advance(2000);
  wrong.machine?.spoil(3);
  load.run([cluster.leader], 64);
  cluster.time.advance(2000);
  t.match([fetched(copy), ...[wrong, copy, cluster.leader].map(reasonOf)], [1, OUT, /^$/, /^$/]);
});

t.test("on a low-traffic cluster, row digests are compared at the first log entry of each day", async (t) => {
  const cluster = await readyCluster(3);
  const load = new Load(cluster);
  load.run(cluster.nodes, 10);
  const [wrong] = cluster.followers;
  wrong?.machine?.spoil(3);
  load.run(cluster.nodes, 200);
  const divergences = () => cluster.nodes.flatMap((node) => node.divergences);
  t.same(divergences(), [], "rows aren't compared before the day ends");
  for (const { time } of cluster.nodes) time.wallOffsetMs += DAY_MS;
  load.run(cluster.nodes, 1);
  cluster.time.until(() => OUT.test(wrong?.replica?.view().reason ?? ""));
  cluster.time.advance(1000);
  const [found] = divergences();
  t.ok(
    divergences().every(({ what, index }) => what === "rows" && index === found?.index),
    "all nodes detect the divergence at the same entry",
  );
  t.equal(divergences().length, 4, "both sides report each of the two mismatches");
});

t.test("a node that was offline at midnight runs the daily row digest comparison when it catches up", async (t) => {
  const cluster = await readyCluster(3);
  const load = new Load(cluster);
  load.run(cluster.nodes, 10);
  const [away] = cluster.followers;
  away?.machine?.spoil(3);
  cluster.time.advance(1000);
  await away?.crash();
  for (const { time } of cluster.nodes) time.wallOffsetMs += DAY_MS;
  load.run(
    cluster.nodes.filter((node) => node !== away),
    100,
  );
  await away?.start();
  cluster.time.until(() => away?.divergences.length === 2);
  t.same(
    away?.divergences.map(({ what }) => what),
    ["rows", "rows"],
    "the node reports a mismatch with both peers",
  );
});

t.test("nodes that restart, fall behind and install snapshots reach the same digests", async (t) => {
  const cluster = await readyCluster(3, { rowsDigestIntervalEntries: 32, logEntriesMax: 50, logTailEntries: 5 });
  const load = new Load(cluster);
  for (let round = 0; round < 6; round++) {
    const [away] = cluster.followers;
    await away?.crash(round % 2 === 0 ? "durable" : "lost");
    load.run(
      cluster.nodes.filter((node) => node !== away),
      100,
      7,
    );
    await away?.start();
    cluster.untilReady();
    load.run(cluster.nodes, 50, 7);
  }
  load.untilAnswered();
  cluster.time.advance(2000);
  t.same(
    cluster.nodes.flatMap(({ divergences }) => divergences),
    [],
  );
  t.equal(load.violation(), undefined);
});

t.test("an unreadable row stops the node before any caller requests it", async (t) => {
  const cluster = await readyCluster(3, ROWS);
  const load = new Load(cluster);
  load.run(cluster.nodes, 150);
  cluster.time.advance(1000);
  const [damaged] = cluster.followers;
  if (damaged === undefined) throw new Error("there is no follower");
  const [row] = damaged.stateDisk.rows({ gte: "m7/line/", lt: "m7/line/~" });
  if (row === undefined) throw new Error("expected at least one row");
  const [key, value] = row;
  const flipped = Buffer.from(value);
  flipped[flipped.length - 1] = (flipped.at(-1) ?? 0) ^ 1;
  damaged.stateDisk.apply([{ type: "put", key, value: flipped }]);
  load.run(
    cluster.nodes.filter((node) => node !== damaged),
    150,
  );
  cluster.time.until(() => damaged.failure !== undefined);
  t.match(damaged.failure, { code: "DAMAGED", message: /has a checksum mismatch/ });
});

for (const [from, to] of [
  ["wrong", "right"],
  ["right", "wrong"],
] as const) {
  t.test(
    `a diverged leader resigns if a follower needs a snapshot, and the ${from} node can't reach the ${to} one`,
    async (t) => {
      const cluster = await readyCluster(3, SMALL);
      const wrong = cluster.leader;
      const [right, behind] = cluster.followers as [VirtualNode, VirtualNode];
      await behind.crash();
      new Load(cluster).run([wrong], 3000);
      cluster.time.advance(1000);
      miscount(cluster, wrong);
      cluster.time.until(() => TIE.test(reasonOf(wrong)) && TIE.test(reasonOf(right)));
      await behind.start();
      cluster.time.advance(1000);
      const ids = { wrong: wrong.id, right: right.id };
      cluster.network.filter = (sender, receiver, messages) =>
        sender === ids[from] && receiver === ids[to] ? [] : messages;
      t.match(trust(cluster, right), { outcome: "done" });
      cluster.time.until(() => right.isReady && behind.isReady, 20_000);
      t.equal(call(cluster, behind, "served again").failure, undefined);
      t.ok(wrong.notices.some((notice) => notice.startsWith("This leader resigns")));
    },
  );
}
