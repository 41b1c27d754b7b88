import { mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import type { Members } from "../../../../src/tools/cli/launcher/control.js";
import { LaunchError } from "../../../../src/tools/cli/launcher/errors.js";
import type { LocalClusterOptions } from "../../../../src/tools/cli/launcher/launcher.js";
import { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import type { NodeExit } from "../../../../src/tools/cli/launcher/node-process.js";
import { fetch } from "../../../cluster/harness/wait.js";

/**
 * A stand-in for `folio node`, controlled by environment variables. FAKE_NODE is "dies", "never ready" or "stubborn"
 * (it ignores SIGTERM). FAKE_MEMBERS lists the members that it reports.
 */
const fakeNode = fileURLToPath(new URL("../../../cluster/harness/fake-node.js", import.meta.url));
const host = "127.0.0.1";

async function fakeCluster(
  t: Test,
  { behaviour = "", ...options }: Partial<LocalClusterOptions> & { behaviour?: string } = {},
): Promise<LocalCluster> {
  const cluster = new LocalCluster({
    nodes: 3,
    dataDir: t.testdir(),
    ports: await freePorts(3, host),
    command: [fakeNode],
    env: { FAKE_NODE: behaviour },
    ...options,
  });
  t.teardown(() => cluster.killAll());
  return cluster;
}

/** Whether a process with this id exists. */
function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return false;
    throw error;
  }
}

t.test("start() resolves once every node is serving, and stop() shuts them all down cleanly", async (t) => {
  const cluster = await fakeCluster(t);
  await cluster.start();
  t.strictSame(cluster.ids, [1, 2, 3]);
  const pids = cluster.ids.map((id) => cluster.pid(id) ?? 0);
  for (const id of cluster.ids) t.equal((await fetch(`${cluster.rest(id)}/ready`)).status, 200);
  await cluster.stop();
  for (const pid of pids) t.notOk(exists(pid));
  for (const id of cluster.ids) {
    t.equal(cluster.pid(id), undefined);
    t.match(readFileSync(cluster.logPath(id), "utf8"), /stopping in order/);
  }
});

t.test("each node is started with its id, its data directory and the list of initial members", async (t) => {
  const ports = await freePorts(3, host);
  const cluster = await fakeCluster(t, { ports });
  await cluster.start();
  const peers = [1, 2, 3].map((id) => `${id}=${host}:${ports(id).peer}`).join(",");
  for (const id of cluster.ids) {
    const first = readFileSync(cluster.logPath(id), "utf8").split("\n")[0] ?? "";
    t.match(JSON.parse(first), { id: String(id), peers, folder: new RegExp(`node-${id}$`) });
    t.equal(cluster.grpc(id), `${host}:${ports(id).grpc}`);
  }
  await cluster.stop();
});

t.test("nodes get the launcher's options, but not Folio variables from the test's environment", async (t) => {
  const before = process.env["NODE_ID"];
  process.env["NODE_ID"] = "77";
  t.teardown(() => {
    if (before === undefined) delete process.env["NODE_ID"];
    else process.env["NODE_ID"] = before;
  });
  const cluster = await fakeCluster(t, { env: (id) => ({ PEERS: `only for ${id}` }) });
  await cluster.start();
  t.match(readFileSync(cluster.logPath(2), "utf8"), /^\{"id":"2","peers":"only for 2"/);
  await cluster.stop();
});

t.test("a killed node exits at once, and restarts with a new process id", async (t) => {
  const surprises: NodeExit[] = [];
  const cluster = await fakeCluster(t, { onUnexpectedExit: (exit) => surprises.push(exit) });
  await cluster.start();
  const pid = cluster.pid(2) ?? 0;
  await cluster.kill(2);
  t.notOk(exists(pid));
  t.equal(cluster.pid(2), undefined);
  await cluster.restart(2);
  t.not(cluster.pid(2), pid);
  t.equal((await fetch(`${cluster.rest(2)}/ready`)).status, 200);
  await t.rejects(cluster.restart(2), new LaunchError("node 2 is already running"));
  t.strictSame(surprises, [], "a requested exit isn't reported as unexpected");
  await cluster.stop();
});

t.test("a paused node's process stays alive, and stop() still terminates it", async (t) => {
  const cluster = await fakeCluster(t);
  await cluster.start();
  await cluster.kill(3, "SIGSTOP");
  const pid = cluster.pid(3) ?? 0;
  t.ok(exists(pid));
  await cluster.stop();
  t.notOk(exists(pid));
});

t.test("a node that doesn't stop within the grace period is killed", async (t) => {
  const cluster = await fakeCluster(t, { behaviour: "stubborn", graceMs: 50 });
  await cluster.start();
  const pids = cluster.ids.map((id) => cluster.pid(id) ?? 0);
  await cluster.stop();
  for (const pid of pids) t.notOk(exists(pid));
});

t.test("a node that exits on its own is reported with its last log lines", async (t) => {
  let report: (exit: NodeExit) => void = () => undefined;
  const reported = new Promise<NodeExit>((resolve) => {
    report = resolve;
  });
  const cluster = await fakeCluster(t, { onUnexpectedExit: (exit) => report(exit) });
  await cluster.start();
  process.kill(cluster.pid(1) ?? 0, "SIGKILL");
  t.match(await reported, { id: 1, code: null, signal: "SIGKILL", lastLines: [/"id":"1"/] });
  await cluster.stop();
});

t.test(
  "when a node dies during startup, start() fails with its last log lines and stops the other nodes",
  async (t) => {
    const cluster = await fakeCluster(t, { env: (id) => ({ FAKE_NODE: id === 2 ? "dies" : "" }) });
    await t.rejects(cluster.start(), {
      name: "LaunchError",
      message: /^node 2 exited with code 3: the disk is made of cheese; its log is .*node-2\.log$/,
    });
    for (const id of cluster.ids) t.equal(cluster.pid(id), undefined);
  },
);

t.test("when a node never becomes ready, start() fails and reports why", async (t) => {
  const cluster = await fakeCluster(t, { behaviour: "never ready", readyMs: 300 });
  await t.rejects(cluster.start(), { name: "LaunchError", message: /^node \d failed to serve: / });
});

t.test("an existing cluster starts with a majority if one node dies or is slow to start", async (t) => {
  const failing = async (behaviours: Readonly<Record<number, string>>, folders: readonly string[] = ["node-1"]) => {
    const cluster = await fakeCluster(t, { lateMs: 50, env: (id) => ({ FAKE_NODE: behaviours[id] ?? "" }) });
    // A node's folder tells the launcher that the cluster already exists. A new cluster needs all its nodes.
    for (const folder of folders) mkdirSync(join(t.testdirName, folder));
    return cluster;
  };
  const dead = await failing({ 2: "dies" });
  t.match(await dead.startMajority(), [{ id: 2, why: /^node 2 exited with code 3.*the disk is made/s }]);
  t.strictSame(
    [1, 2, 3].map((id) => dead.pid(id) !== undefined),
    [true, false, true],
  );
  await dead.stop();
  // The launcher gives up on node 3 `lateMs` after the others are ready, and should report its 503 response. On a busy
  // machine, node 3 might not be listening by then, so the others only become ready once its port is open.
  const ports = await freePorts(3, host);
  const late = await fakeCluster(t, {
    ports,
    lateMs: 1000,
    env: (id) => (id === 3 ? { FAKE_NODE: "never ready" } : { FAKE_WAITS_FOR: String(ports(3).rest) }),
  });
  mkdirSync(join(t.testdirName, "node-1"));
  t.match(await late.startMajority(), [
    { id: 3, why: /^node 3 failed to serve: 503 no leader yet; its log is .*node-3\.log$/ },
  ]);
  t.ok(late.pid(3), "the slow node is left running");
  await late.stop();
  const tooFew = await failing({ 1: "dies", 2: "dies" });
  await t.rejects(tooFew.startMajority(), {
    name: "LaunchError",
    message: /node 1 exited(.*\n)*node 2|node 2 exited(.*\n)*node 1/,
  });
  t.equal(tooFew.pid(3), undefined, "the remaining node is stopped if there is no majority");
  const founding = await failing({ 2: "dies" }, []);
  await t.rejects(founding.startMajority(), { name: "LaunchError", message: /^node 2 exited with code 3/ });
});

t.test("the launcher forgets an exited node once a running node reports that it is no longer a member", async (t) => {
  const leftOut: number[] = [];
  const remembered: Members[] = [];
  const cluster = await fakeCluster(t, {
    env: (id) => (id === 2 ? { FAKE_MEMBERS: "2" } : { FAKE_NODE: "dies" }),
    onLeftOut: (id) => leftOut.push(id),
    onMembers: (members) => remembered.push(members),
  });
  for (const folder of ["node-1", "node-2", "node-3"]) mkdirSync(join(t.testdirName, folder));
  t.strictSame(await cluster.startMajority(), []);
  t.strictSame(cluster.ids, [2]);
  t.strictSame(leftOut.sort(), [1, 3]);
  t.strictSame(remembered.at(-1), { ids: [2], joined: [] });
  t.strictSame(
    [1, 2, 3].map((id) => cluster.pid(id) !== undefined),
    [false, true, false],
  );
  await cluster.stop();
});

t.test("the launcher drops and stops a slow-starting node that is no longer a member", async (t) => {
  const leftOut: number[] = [];
  const cluster = await fakeCluster(t, {
    lateMs: 50,
    env: (id) => ({ FAKE_MEMBERS: "1,2", FAKE_NODE: id === 3 ? "never ready" : "" }),
    onLeftOut: (id) => leftOut.push(id),
  });
  mkdirSync(join(t.testdirName, "node-2"));
  t.strictSame(await cluster.startMajority(), []);
  t.strictSame(leftOut, [3]);
  t.strictSame(cluster.ids, [1, 2]);
  t.equal(cluster.pid(3), undefined);
  await cluster.stop();
});

t.test("startup fails immediately if so many nodes have exited that no quorum is possible", async (t) => {
  const leftOut: number[] = [];
  const cluster = await fakeCluster(t, {
    // Longer than this test may take.
    readyMs: 600_000,
    env: (id) => (id === 2 ? { FAKE_MEMBERS: "1,2,3", FAKE_NODE: "never ready" } : { FAKE_NODE: "dies" }),
    onLeftOut: (id) => leftOut.push(id),
  });
  mkdirSync(join(t.testdirName, "node-2"));
  await t.rejects(cluster.startMajority(), { name: "LaunchError", message: /node 1 exited|node 3 exited/ });
  t.strictSame(leftOut, []);
  t.strictSame(cluster.ids, [1, 2, 3]);
});

t.test("a port conflict is reported with the affected node before anything starts", async (t) => {
  const ports = await freePorts(3, host);
  const squatter = createServer();
  await new Promise<void>((resolve) => {
    squatter.listen(ports(2).grpc, host, resolve);
  });
  t.teardown(() => squatter.close());
  const cluster = await fakeCluster(t, { ports });
  await t.rejects(cluster.start(), new LaunchError(`port ${ports(2).grpc} (gRPC of node 2) is already in use`));
  t.equal(cluster.pid(1), undefined);
});

t.test("stopping while nodes are starting leaves no process behind", async (t) => {
  const cluster = await fakeCluster(t, { behaviour: "never ready" });
  const started = cluster.start();
  await Promise.all([t.rejects(started, { name: "LaunchError" }), cluster.stop().then(() => cluster.stop())]);
  for (const id of cluster.ids) t.equal(cluster.pid(id), undefined);
});
