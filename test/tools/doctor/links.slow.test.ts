import t, { type Test } from "tap";
import type { ClusterView } from "../../../src/server/api/backend.js";
import { NodeBackend } from "../../../src/server/node/backend.js";
import { lostMajorityAdvice } from "../../../src/server/recovery/lost-majority.js";
import { readyCluster } from "../../raft/replica/harness/virtual-cluster.js";
import { domainBackend } from "../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../server/api/harness/rest.js";
import { folio } from "../cli/harness/command-line.js";

/** Replicas in simulated time, led by node 1, each with a real REST server for its status. */
async function start(t: Test, size = 3) {
  const cluster = await readyCluster(size, { restAddress: "" });
  cluster.lostMajorityAdvice = (lost) => lostMajorityAdvice(lost, lost.survivor, undefined);
  const clusterFacts = { timeZone: "", lastBackup: { time: Date.now(), index: 1, bytes: 1 } };
  const numbers = await domainBackend(t);
  // A test can replace `edit` to change what the nodes report.
  const shown = { edit: (view: ClusterView) => view };
  /** The nodes that have sent their status. */
  const answered = new Set<number>();
  const servers: string[] = [];
  for (const node of cluster.nodes) {
    const view = () =>
      shown.edit(
        new NodeBackend({ nodeId: node.id, replica: node.replica, clusterFacts, drawPause: {} } as never).cluster(),
      );
    const { app } = await startTestServer(t, { backend: { ...numbers, cluster: view } });
    app.server.prependListener("request", ({ url }, response) => {
      if (url === "/api/v1/cluster") response.on("finish", () => answered.add(node.id));
    });
    servers.push(`127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`);
  }
  const run = (command: string, ids = [1, 2, 3]) =>
    folio(`${command} -o table --server ${ids.map((id) => servers[id - 1]).join()}`);
  // Heals the network, and makes node 1 the leader again.
  const reset = () => {
    for (const [a, b] of [
      [1, 2],
      [1, 3],
      [2, 3],
    ] as const)
      cluster.network.heal(a, b);
    cluster.network.filter = (_from, _to, messages) => messages;
    cluster.time.advance(3000);
    cluster.changed({ kind: "transfer", nodeId: 1 });
    cluster.time.advance(1000);
  };
  return { cluster, run, shown, answered, reset };
}

const WRONG_ADVICE = /start (the )?node|recover|is unreachable/i;
/** The broken links that doctor reports, such as "2-3" for the one between nodes 2 and 3. */
const pairsIn = (stdout: string) =>
  [...stdout.matchAll(/^nodes (\d) and (\d): both are running/gm)].map(([, a, b]) => `${a}-${b}`);

t.test("doctor and members on a troubled network", async (t) => {
  const { cluster, run, shown, answered, reset } = await start(t);
  const { network, time } = cluster;
  t.beforeEach(reset);

  await t.test("doctor reports a broken link via any node, and members --wait times out on it", async (t) => {
    t.match(await run("doctor"), { code: 0, stdout: /^everything is fine(?!.*To do)/s });
    t.match(await run("members --wait --deadline 1"), { code: 0 });
    network.cut(2, 3);
    time.advance(1000);
    for (const ids of [[1], [2], [3, 2, 1]]) {
      const { code, stdout } = await run("doctor", ids);
      t.same([code, pairsIn(stdout)], [1, ["2-3"]]);
      t.notMatch(stdout, WRONG_ADVICE);
    }
    t.match(await run("members --wait --deadline 1"), { code: 6, stderr: /no link between nodes 2 and 3/ });
    t.match(await run("members resize 3 --deadline 1"), { code: 0 });

    shown.edit = (view) => ({ ...view, nodes: view.nodes.map((node) => ({ ...node, links: undefined })) });
    t.match(await run("members --wait --deadline 1"), { code: 0 }, "unreported links count as up");
    shown.edit = (view) => view;
  });

  await t.test("doctor announces no outage if draws have resumed when it looks again", async (t) => {
    const shownNow = shown.edit;
    t.teardown(() => Object.assign(shown, { edit: shownNow }));
    // Each node's first status shows a stall.
    const stall = { healthy: false, leaderId: undefined, refusal: "No leader is known.", causes: ["noLeader"] };
    answered.clear();
    shown.edit = (view) => (answered.has(view.nodeId) ? view : { ...view, ...stall });
    t.match(await run("doctor"), { code: 0, stdout: /^everything is fine.*Note: draws paused for a moment/s });
  });

  await t.test("doctor reports a one-way partition", async (t) => {
    network.filter = (_from, to, messages) => (to === 3 ? [] : messages);
    time.advance(7000);
    const { stdout } = await run("doctor");
    t.same(pairsIn(stdout), ["1-3", "2-3"]);
    t.notMatch(stdout, WRONG_ADVICE);
  });

  await t.test("an isolated node's advice to recover isn't passed on while a majority runs", async (t) => {
    for (const id of [1, 2]) network.cut(id, 3);
    time.advance(7000);
    t.match((await run("doctor", [3])).stdout, /recover --new-cluster/, "alone, it can't know better");
    t.notMatch((await run("doctor")).stdout, WRONG_ADVICE);
    network.cut(1, 2);
    time.advance(7000);
    const { stdout } = await run("doctor");
    t.match(stdout, /^Draws have stopped/);
    t.same(pairsIn(stdout), ["1-2", "1-3", "2-3"]);
    t.notMatch(stdout, WRONG_ADVICE);
  });

  await t.test("a node that receives no log entries is reported, even if only the leader is asked", async (t) => {
    cluster.setLatency(15);
    network.filter = (_from, to, messages) =>
      messages.map((one) => (to === 3 && one.type === "appendRequest" ? { ...one, entries: [] } : one));
    cluster.leader.propose("never reaches node 3");
    time.advance(8000);
    t.match((await run("members", [1])).stdout, /: healthy, .*not ready: node 3\n/s);
    t.match(await run("doctor", [1]), { code: 1, stdout: /^node 3 .*is not serving requests/ });
    t.match((await run("doctor")).stdout.match(/^node 3 .*/gm), [/received no entries/]);
  });

  await t.test("a distant leader and a slow disk get a note, but don't fail doctor", async (t) => {
    cluster.setLatency(40);
    time.advance(9000);
    t.notMatch((await run("doctor")).stdout, /transfer/, "no voter is nearer");
    cluster.setLatency(1, (from, to) => from !== 1 && to !== 1);
    time.advance(3000);
    t.match(await run("doctor"), { code: 0, stdout: /Note: node 1: leads with a round trip of 80 ms.*transfer [23]/ });
    for (const id of [1, 2]) cluster.node(id).syncMs = 400;
    for (let draws = 0; draws < 5; draws++) {
      cluster.leader.propose("slow");
      time.advance(1000);
    }
    t.match(await run("doctor"), { code: 0, stdout: /Note: node 1: its disk takes 400 ms.*members transfer 3/ });
    for (const id of [1, 2]) cluster.node(id).syncMs = 1;
  });

  await t.test("frequent elections get a note, but don't fail doctor", async (t) => {
    t.notMatch((await run("doctor")).stdout, /elections/);
    for (let round = 0; round < 5; round++) {
      for (const id of [2, 3]) network.cut(1, id);
      time.advance(2000);
      reset();
    }
    t.match(await run("doctor"), {
      code: 0,
      stdout: /Note: the cluster: there were \d+ elections.*nodes 1 and \d have reconnected/,
    });
  });
});

t.test("if a scale-down stopped voters without removing them, doctor and members suggest a resize", async (t) => {
  const { cluster, run } = await start(t, 5);
  const crash = async (id: number) => {
    await cluster.node(id).crash();
    cluster.time.advance(7000);
  };
  await crash(5);
  for (const command of ["doctor", "members"]) t.notMatch((await run(command, [1])).stdout, "resize");
  await crash(4);
  const advice = /3 of 5 voters are reachable, so no further failure can be tolerated.*folio members resize 3/;
  t.match(await run("members", [1]), { code: 0, stdout: advice });
  t.match((await run("doctor")).stdout.split("\n")[0], advice);

  await cluster.node(5).start();
  cluster.time.advance(7000);
  await crash(3);
  t.notMatch((await run("members", [1])).stdout, "resize", "it would remove node 5, which is running");
});

t.test("doctor advises `folio recover` first once too few nodes have data to form a majority", async (t) => {
  const { cluster, run } = await start(t);
  const firstAdvice = async (ids: number[]) => {
    cluster.time.advance(60_000);
    return /To do: .*/.exec((await run("doctor", ids)).stdout)?.[0];
  };
  for (const id of [2, 3]) await cluster.node(id).crash();
  t.match(await firstAdvice([1]), /^To do: start node 2 and node 3 on the same data/);
  cluster.node(2).wipe();
  await cluster.node(2).start();
  for (const id of [1, 2]) t.match(await firstAdvice([id]), /^To do: start node 3 on the same data/);
  cluster.node(3).wipe();
  await cluster.node(3).start();
  for (const id of [1, 2, 3])
    t.match(await firstAdvice([id]), /^To do: stop all nodes, and run `folio recover .*node 2 and node 3 is gone/);
});
