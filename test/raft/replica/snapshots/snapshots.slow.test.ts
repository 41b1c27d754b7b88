import t from "tap";
import { LIMITS } from "../../../../src/raft/replica/options.js";
import { aFollower, fetched, isFetching, LARGE_LINES, SLOW, SMALL, setApart } from "../harness/lagging-node.js";
import { Load } from "../harness/load.js";
import { readyCluster, type VirtualNode } from "../harness/virtual-cluster.js";

// Tests nodes that need a snapshot, because the leader has compacted the entries that they lack. The options `SMALL`
// compact the log after a few dozen entries. `SLOW` also throttles snapshots, so that one with a few hundred
// `LARGE_LINES` (commands of 2 kB) takes about a second.

t.test(
  "a node that was offline while the log was compacted fetches a snapshot and catches up under load",
  async (t) => {
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = await readyCluster(3, SMALL, seed);
      const away = aFollower(cluster);
      const others = cluster.nodes.filter((node) => node !== away);
      const load = new Load(cluster);
      await away.crash();
      load.run(others, 300);
      await away.start();
      load.runUntil(
        () => others,
        () => away.isReady,
      );
      load.run(cluster.nodes, 30);
      load.untilAnswered();
      // `fetched` counts the snapshots that a node has received completely. `violation` reports a lost or repeated
      // command.
      t.equal(fetched(away), 1);
      t.same(load.failed, []);
      t.equal(load.violation(), undefined);
      await away.restart();
      cluster.untilReady();
      t.equal(load.violation(), undefined, "the installed snapshot survives a restart");
    }
  },
);

t.test("if the leader dies while sending a snapshot, the next leader sends its own", async (t) => {
  const cluster = await readyCluster(5, SLOW);
  const away = aFollower(cluster);
  const load = new Load(cluster, LARGE_LINES);
  await away.crash();
  const others = () => cluster.nodes.filter((node) => node !== away && node.replica !== undefined);
  load.run(others(), 300);
  await away.start();
  cluster.time.until(() => isFetching(away));
  const { leader } = cluster;
  load.run(others(), 20);
  load.untilAnswered();
  t.ok(isFetching(away), "the snapshot transfer is in progress");
  await leader.crash();
  load.runUntil(others, () => away.isReady);
  load.untilAnswered();
  t.same(load.failed, []);
  t.ok(away.snapshots.some(({ peer, failure }) => peer === leader.id && failure !== undefined));
  t.equal(fetched(away), 1);
  await leader.start();
  cluster.untilReady();
  t.equal(load.violation(), undefined);
});

t.test(
  "a new leader sends its own snapshot without waiting for the previous leader's stalled transfer (seed 100198)",
  async (t) => {
    const cluster = await readyCluster(3, SLOW);
    const away = aFollower(cluster);
    const load = new Load(cluster, LARGE_LINES);
    await away.crash();
    load.run(
      cluster.nodes.filter((node) => node !== away),
      300,
    );
    load.untilAnswered();
    await away.start();
    cluster.time.until(() => isFetching(away));
    const { leader } = cluster;
    load.run([leader], 20);
    load.untilAnswered();
    t.ok(isFetching(away), "the snapshot transfer is in progress");
    leader.time.pause();
    // With the leader paused, the third node needs the lagging one for a majority, so its snapshot mustn't be delayed.
    cluster.time.until(() => fetched(away) === 1, LIMITS.snapshotStallMs / 2);
    t.ok(away.snapshots.some(({ peer, failure }) => peer === leader.id && failure !== undefined));
    leader.time.resume();
    cluster.untilReady();
    t.equal(load.violation(), undefined);
  },
);

t.test("a joining node recovers from a crash and a membership change during its snapshot transfer", async (t) => {
  const cluster = await readyCluster(3, SLOW);
  const load = new Load(cluster, LARGE_LINES);
  const founders = [...cluster.nodes];
  load.run(founders, 300);
  const joiner = cluster.joiner(4);
  await joiner.start();
  cluster.changed({ kind: "add", nodeId: 4, storeId: joiner.storeId, address: joiner.address });
  cluster.time.until(() => isFetching(joiner));
  const other = cluster.joiner(5);
  await other.start();
  const added = cluster.leader.change({ kind: "add", nodeId: 5, storeId: other.storeId, address: other.address });
  load.run(founders, 30);
  t.equal(added.reply?.outcome, "done");
  const removed = cluster.followers.find((node) => node.id < 4);
  if (removed === undefined) throw new Error("there is no follower to remove");
  const gone = cluster.leader.change({ kind: "remove", nodeId: removed.id });
  const staying = founders.filter((node) => node !== removed);
  load.run(staying, 30);
  t.equal(gone.reply?.outcome, "done");
  await joiner.crash();
  load.run(staying, 50);
  await joiner.start();
  load.runUntil(
    () => staying,
    () => joiner.isReady && other.isReady,
  );
  cluster.changed({ kind: "promote", nodeId: 4 });
  load.run([...staying, joiner, other], 30);
  load.untilAnswered();
  t.same(load.failed, []);
  await removed.crash();
  t.equal(load.violation(), undefined);
});

t.test("at most two snapshots are sent at once, and further requests wait", async (t) => {
  const cluster = await readyCluster(1, SLOW);
  const load = new Load(cluster, LARGE_LINES);
  const [first] = cluster.nodes;
  if (first === undefined) throw new Error("expected a node");
  load.run([first], 300);
  const joiners: VirtualNode[] = [];
  for (const id of [2, 3, 4, 5]) {
    const joiner = cluster.joiner(id);
    await joiner.start();
    cluster.changed({ kind: "add", nodeId: id, storeId: joiner.storeId, address: joiner.address });
    joiners.push(joiner);
  }
  load.runUntil(
    () => [first],
    () => joiners.every((joiner) => joiner.isReady),
    20,
  );
  load.untilAnswered();
  t.same(load.failed, []);
  t.ok(
    joiners.some(({ snapshots }) =>
      snapshots.some(({ failure }) =>
        /already sending \d+ snapshots|snapshots are already being sent/.test(failure ?? ""),
      ),
    ),
  );
  t.equal(load.violation(), undefined);
});

t.test("an abandoned snapshot transfer ends automatically and frees its slot", async (t) => {
  const cluster = await readyCluster(3, SLOW);
  const load = new Load(cluster, LARGE_LINES);
  load.run(cluster.nodes, 300);
  const { leader } = cluster;
  const sources: { close(): void }[] = [];
  const refusals: string[] = [];
  const open = () =>
    leader.replica?.openSnapshot((answer) => {
      if ("source" in answer) sources.push(answer.source);
      else refusals.push(answer.refusal);
    });
  open();
  open();
  cluster.time.until(() => sources.length === 2);
  open();
  t.match(refusals, ["this node is already sending 2 backups"]);
  cluster.time.advance(LIMITS.snapshotStallMs + 200);
  open();
  cluster.time.until(() => sources.length === 3);
  t.match(leader.snapshots[0], { direction: "sent", peer: undefined, failure: /did not request the next chunk/ });
  for (const source of sources) source.close();
  t.equal(leader.snapshots.length, 3);
});

t.test("stopping either side cancels a snapshot transfer and cleans up", async (t) => {
  for (const side of ["sender", "receiver"] as const) {
    const cluster = await readyCluster(3, SLOW);
    const load = new Load(cluster, LARGE_LINES);
    const away = aFollower(cluster);
    const others = cluster.nodes.filter((node) => node !== away);
    await away.crash();
    load.run(others, 300);
    load.untilAnswered();
    await away.start();
    cluster.time.until(() => isFetching(away));
    cluster.time.advance(200);
    const stopped = side === "sender" ? cluster.leader : away;
    let hasStopped = false;
    void stopped.replica?.stop().then(() => {
      hasStopped = true;
    });
    cluster.time.advance(100);
    await new Promise(setImmediate);
    t.ok(hasStopped);
    t.ok(cluster.nodes.some((node) => node.snapshots.some(({ failure }) => /shutting down/.test(failure ?? ""))));
    await stopped.restart();
    cluster.untilReady();
    t.equal(load.violation(), undefined);
    cluster.time.until(() => cluster.nodes.every(({ stateDisks }) => stateDisks.generations.length === 1), 1000);
  }
});

t.test("lost snapshot chunks only delay the transfer", async (t) => {
  const cluster = await readyCluster(3, SLOW);
  const load = new Load(cluster, LARGE_LINES);
  const away = aFollower(cluster);
  const others = cluster.nodes.filter((node) => node !== away);
  await away.crash();
  load.run(others, 300);
  let parts = 0;
  cluster.network.loses = () => ++parts % 7 === 0;
  await away.start();
  cluster.time.advance(10_000);
  t.ok(
    away.snapshots.length >= 3 && away.snapshots.length < 12,
    `${away.snapshots.length} attempts were made, with backoff`,
  );
  t.equal(fetched(away), 0);
  t.same(away.stateDisks.generations.length <= 2, true);
  cluster.network.loses = () => false;
  load.runUntil(
    () => others,
    () => away.isReady,
    20,
  );
  load.untilAnswered();
  t.equal(load.violation(), undefined);
});

t.test("a node that the majority needs retries its snapshot soon, however often it has failed", async (t) => {
  const cluster = await readyCluster(3, SMALL);
  const away = aFollower(cluster);
  const others = cluster.nodes.filter((node) => node !== away);
  const load = new Load(cluster);
  await away.crash();
  load.run(others, 300);
  load.untilAnswered();
  cluster.network.loses = () => true;
  await away.start();
  cluster.time.until(() => away.snapshots.length === 8, 60_000);
  t.equal(fetched(away), 0);

  cluster.network.loses = () => false;
  const { leader } = cluster;
  await others.find((node) => node !== leader)?.crash();
  const answer = leader.propose("a draw that needs this node");
  cluster.time.advance(3000);
  t.equal(fetched(away), 1);
  t.not(answer.result, undefined, "the cluster commits again");
});

t.test(
  "the leader retains a bounded number of log entries for a node that is catching up slowly after a snapshot",
  async (t) => {
    const entriesMax = 1200;
    const cluster = await readyCluster(3, {
      logEntriesMax: entriesMax,
      logTailEntries: 100,
      snapshotBytesPerSecond: 2_800_000,
    });
    const away = aFollower(cluster);
    let drawn = 0;
    const draw = (bytes: number) => {
      cluster.leader.propose(`${drawn++}${".".repeat(bytes)}`);
      cluster.time.advance(1);
    };
    await away.crash();
    for (let line = 0; line < 200; line++) draw(10_000);
    for (let line = 0; line < entriesMax + 300; line++) draw(5);
    await away.start();
    const lag = () => (cluster.leader.replica?.appliedIndex ?? 0) - (away.replica?.appliedIndex ?? 0);
    let most = 0;
    // After the snapshot, its disk is so slow that the leader flushes and compacts during one write.
    cluster.network.filter = (_from, _to, messages) => {
      if (fetched(away) > 0) away.syncMs = 300;
      return messages;
    };
    for (let line = 0; line < 5 * entriesMax; line++) {
      draw(5);
      most = Math.max(most, cluster.leader.replica?.core?.entryCount ?? 0);
    }
    t.ok(lag() < entriesMax, "the node keeps up with the leader");
    t.equal(fetched(away), 1);
    t.ok(most <= 2 * entriesMax + 600, `the log stayed within its hard limit: ${most}`);
  },
);

t.test("a node that can't fetch its snapshot doesn't flood the log with session registrations", async (t) => {
  const cluster = await readyCluster(3, { logEntriesMax: 10, logTailEntries: 0 });
  const away = aFollower(cluster);
  await away.crash();
  for (let line = 0; line < 40; line++) {
    cluster.leader.propose(`${line}`);
    cluster.time.advance(50);
  }
  cluster.time.advance(2000);
  cluster.network.loses = () => true;
  await away.start();
  const before = cluster.leader.replica?.appliedIndex ?? 0;
  cluster.time.advance(600_000);
  t.ok((cluster.leader.replica?.appliedIndex ?? 0) - before < 5, "fewer than five entries are appended in ten minutes");
  cluster.network.loses = () => false;
  cluster.untilReady();
});

t.test("a node whose id is reassigned during a log write finishes the write and can still be stopped", async (t) => {
  const cluster = await readyCluster(3, {});
  const node = aFollower(cluster);
  const core = node.replica?.core;
  if (core === undefined) throw new Error("expected the node to be a member");
  node.syncMs = 100;
  cluster.leader.propose("slow");
  cluster.time.until(() => core.state.inFlight !== undefined);
  const { term, lastIndex, commitIndex: leaderCommit, configuration } = core;
  const members = configuration.members.map((one) => (one.id === node.id ? { ...one, storeId: "another" } : one));
  const body = { kind: "configuration", configuration: { ...configuration, members } } as const;
  const append = { type: "appendRequest", from: cluster.leader.id, to: node.id, term, round: 0, leaderCommit } as const;
  const entries = [{ index: lastIndex + 1, term, body }];
  core.receive({ ...append, prevLogIndex: lastIndex, prevLogTerm: term, entries }, node.time.monotonic());
  // The entry above gives this node's id to another store. A read makes the replica take a turn and notice that.
  node.replica?.read(1, { ready: () => {}, fail: () => {} });
  cluster.time.until(() => node.replica?.core === undefined);
  t.ok(core.state.inFlight, "the earlier write was still in flight");

  const stopped = node.replica?.stop();
  cluster.time.advance(2000);
  await stopped;
  await node.restart();
  t.equal(node.replica?.core, undefined, "the node stays out after a restart, because its id was reassigned");
});

t.test("a joining node that has to wait for its turn says so, and isn't told to check its link", async (t) => {
  const cluster = await readyCluster(3, { ...SLOW, snapshotBytesPerSecond: 131_072 });
  new Load(cluster, LARGE_LINES).run([...cluster.nodes], 300);
  const joiners = [4, 5, 6].map((id) => cluster.joiner(id));
  for (const joiner of joiners) {
    await joiner.start();
    cluster.changed({ kind: "add", nodeId: joiner.id, storeId: joiner.storeId, address: joiner.address });
  }
  const reasons = new Set<string>();
  cluster.time.until(() => {
    for (const { replica } of joiners) reasons.add(replica?.view().reason ?? "");
    return joiners.every((joiner) => fetched(joiner) === 1);
  }, 60_000);
  t.ok(reasons.has("The node is too far behind and is waiting for a snapshot."));
  t.notMatch([...reasons, ...joiners.flatMap(({ notices }) => notices)].join("\n"), /MTU/);
});

t.test("a node whose disk can't hold the snapshot says so, and only tries again after a minute", async (t) => {
  const cluster = await readyCluster(3, SLOW);
  const away = aFollower(cluster);
  const load = new Load(cluster, LARGE_LINES);
  await away.crash();
  load.run([cluster.leader], 300);
  load.untilAnswered();
  await away.start();
  cluster.time.until(() => isFetching(away));
  away.stateDisks.failWrites(new Error("IO error: state-1/000007.ldb: No space left on device"));
  cluster.time.until(() => away.snapshots.length === 1);
  away.stateDisks.failWrites(undefined);
  cluster.time.advance(59_000);
  t.equal(away.snapshots.length, 1, "the leader was left alone");
  t.equal(away.stateDisks.generations.length, 1, "the partial copy was removed");
  const noRoom = { causes: ["needsSnapshot", "snapshotNoRoom"], reason: /room for a second copy.*Enlarge the volume/ };
  t.match(away.replica?.view(), noRoom);
  away.replica?.setGate("archive", { scope: "writes", reason: "The node has not caught up with the archive." });
  t.same(away.replica?.view().causes, ["archive", "snapshotNoRoom"], "a closed gate doesn't hide the cause");
  away.replica?.setGate("archive", undefined);
  cluster.time.until(() => isFetching(away), 2000);
  t.match(away.replica?.view(), noRoom, "the cause is still shown during the next attempt");
  cluster.untilReady();
  t.equal(load.violation(), undefined);
});

t.test("a node retries its snapshot soon after any other disk error", async (t) => {
  const cluster = await readyCluster(3, SLOW);
  const away = aFollower(cluster);
  await away.crash();
  new Load(cluster, LARGE_LINES).run([cluster.leader], 300);
  await away.start();
  cluster.time.until(() => isFetching(away));
  away.stateDisks.failWrites(new Error("IO error: state-1/000007.ldb: Too many open files"));
  cluster.time.until(() => away.snapshots.length === 1);
  away.stateDisks.failWrites(undefined);
  cluster.time.until(() => isFetching(away), LIMITS.snapshotRetryMs * 2);
  t.same(away.replica?.view().causes, ["needsSnapshot"]);
});

t.test("a node warns if the log is truncated during its snapshot, and names the settings", async (t) => {
  const cluster = await readyCluster(3, { ...SLOW, snapshotBytesPerSecond: 131_072 });
  const away = aFollower(cluster);
  const load = new Load(cluster, LARGE_LINES);
  const warnings = () => away.notices.filter((notice) => /raise LOG_ENTRIES_MAX and LOG_BYTES_MAX/.test(notice));
  await away.crash();
  load.run([cluster.leader], 300);
  load.untilAnswered();
  await away.start();
  cluster.time.until(() => isFetching(away));
  for (let line = 0; line < 4 * SLOW.logEntriesMax; line++) {
    cluster.leader.propose(`${line}`);
    cluster.time.advance(5);
  }
  t.same([fetched(away), warnings()], [0, []], "a first copy is no reason to warn");
  cluster.time.until(() => fetched(away) === 1 && isFetching(away), 60_000);
  t.same(away.replica?.view().causes, ["needsSnapshot", "snapshotOutdated"]);
  cluster.time.until(() => away.isReady, 60_000);
  t.equal(warnings().length, 1);
  t.match(away.notices.join("\n"), /^fetching a snapshot from node \d: \d+\.\d MiB so far$/m);

  cluster.time.advance(60_000);
  setApart(cluster, away, true);
  load.run([cluster.leader], 300);
  load.untilAnswered();
  cluster.time.advance(2000);
  setApart(cluster, away, false);
  cluster.time.until(() => isFetching(away));
  t.same(away.replica?.view().causes, ["needsSnapshot"], "a later, unrelated snapshot isn't blamed on the log");
});
