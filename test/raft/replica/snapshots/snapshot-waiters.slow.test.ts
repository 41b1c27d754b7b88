import t from "tap";
import { aFollower, fetched, isFetching, SMALL, setApart } from "../harness/lagging-node.js";
import { Load } from "../harness/load.js";
import { readyCluster } from "../harness/virtual-cluster.js";

// Tests commands and reads that are pending when their node installs a snapshot. The options `SMALL` compact the log
// after a few dozen entries. `setApart` disconnects or reconnects a node, and `fetched` counts the snapshots it
// received.

t.test(
  "commands that were pending while a node was offline run exactly once after it installs a snapshot",
  async (t) => {
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = await readyCluster(3, SMALL, seed);
      const away = aFollower(cluster);
      const others = cluster.nodes.filter((node) => node !== away);
      const acted = away.propose("acted while away");
      // The forwarded command reaches the leader, but the node receives nothing from now on.
      cluster.network.filter = (_from, to, messages) => (to === away.id ? [] : messages);
      cluster.time.advance(1);
      // This one is sent, and lost.
      cluster.network.filter = () => [];
      const lost = away.propose("lost on its way");
      cluster.time.advance(1);
      cluster.network.filter = (_from, _to, messages) => messages;
      setApart(cluster, away, true);
      const late = away.propose("never sent");
      let isRead = false;
      away.replica?.read(10_000, { ready: () => (isRead = true), fail: (message) => t.fail(message) });
      const load = new Load(cluster);
      load.run(others, 300);
      t.equal(acted.result, undefined);
      setApart(cluster, away, false);
      cluster.time.until(() => [acted, lost, late].every(({ result }) => result !== undefined));
      t.equal(fetched(away), 1, "the node caught up from a snapshot");
      const lines = cluster.settledLines();
      t.equal(
        lines[(acted.result ?? 0) - 1],
        "acted while away",
        "the caller gets the result of the original execution",
      );
      for (const line of ["acted while away", "lost on its way", "never sent"]) {
        t.equal(lines.filter((other) => other === line).length, 1, line);
      }
      t.ok(isRead);
      t.same(load.failed, []);
    }
  },
);

t.test(
  "if a node's session closes while it is offline, its pending commands fail with OUTCOME_UNKNOWN and never run twice",
  async (t) => {
    const cluster = await readyCluster(3, SMALL);
    const away = aFollower(cluster);
    const others = cluster.nodes.filter((node) => node !== away);
    const acted = away.propose("acted while away");
    cluster.network.filter = (_from, to, messages) => (to === away.id ? [] : messages);
    cluster.time.advance(1);
    cluster.network.filter = (_from, _to, messages) => messages;
    setApart(cluster, away, true);
    const sentTooLate = away.propose("sent under a session that was closed");
    const load = new Load(cluster);
    load.run(others, 50);
    cluster.changed({ kind: "remove", nodeId: away.id });
    load.run(others, 200);
    const { id: nodeId, storeId, address } = away;
    cluster.changed({ kind: "add", nodeId, storeId, address });
    setApart(cluster, away, false);
    cluster.time.until(() => [acted, sentTooLate].every(({ failure }) => failure === "OUTCOME_UNKNOWN"));
    cluster.time.until(() => away.isReady);
    const after = away.propose("under the next session");
    cluster.time.until(() => after.result !== undefined);
    const lines = cluster.settledLines();
    t.equal(lines.filter((line) => line === "acted while away").length, 1);
    t.notOk(lines.includes("sent under a session that was closed"));
    t.equal(fetched(away), 1);
  },
);

t.test("a crash during a snapshot install leaves either the old state or the new one", async (t) => {
  let diedInstalled = 0;
  let diedBefore = 0;
  for (let moment = 0; moment < 40; moment++) {
    const cluster = await readyCluster(3, SMALL);
    const away = aFollower(cluster);
    const others = cluster.nodes.filter((node) => node !== away);
    const load = new Load(cluster);
    await away.crash();
    load.run(others, 200);
    load.untilAnswered();
    await away.start();
    const appliedBefore = away.replica?.appliedIndex ?? 0;
    cluster.time.until(() => isFetching(away));
    // Crash 0.22 ms later in each round, to hit every step of the install. Pending writes survive in every other round.
    cluster.time.advance(moment * 0.22);
    await away.crash(moment % 2 === 0 ? "durable" : "lost");
    await away.start();
    const appliedAfter = away.replica?.appliedIndex ?? 0;
    if (appliedAfter > appliedBefore) diedInstalled++;
    else {
      diedBefore++;
      t.equal(appliedAfter, appliedBefore, "the old state is unchanged");
    }
    cluster.untilReady();
    load.run(cluster.nodes, 10);
    load.untilAnswered();
    t.equal(load.violation(), undefined);
    t.equal(away.stateDisks.generations.length, 1, "only one state generation is left on disk");
  }
  t.ok(diedInstalled > 5 && diedBefore > 5, `${diedBefore} died before the switch, ${diedInstalled} after`);
});

t.test("a node stopped during a snapshot install shuts down with the new state", async (t) => {
  const cluster = await readyCluster(3, SMALL);
  const load = new Load(cluster);
  const away = aFollower(cluster);
  const others = cluster.nodes.filter((node) => node !== away);
  await away.crash();
  load.run(others, 300);
  load.untilAnswered();
  await away.start();
  const core = () => away.replica?.core;
  cluster.time.until(() => (core()?.baseIndex ?? 0) > (core()?.durableIndex ?? 0), 5000);
  let hasStopped = false;
  void away.replica?.stop().then(() => {
    hasStopped = true;
  });
  cluster.time.advance(50);
  await new Promise(setImmediate);
  t.ok(hasStopped);
  await away.restart();
  t.ok((away.replica?.appliedIndex ?? 0) >= 200);
  cluster.untilReady();
  t.equal(load.violation(), undefined);
});
