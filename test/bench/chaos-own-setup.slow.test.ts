import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { certify } from "../../bench/endurance/certified.js";
import { childrenOf } from "../../bench/lib/processor-time.js";
import { freePorts } from "../../cluster/free-ports.js";
import { FolioClient } from "../../src/client/index.js";
import { ADMIN_KEY, HOST, TestCluster } from "../cluster/harness/real-cluster.js";
import { until } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { spawnChaos, startChaos } from "./chaos-process.js";

t.test(
  "the chaos benchmark checks a running cluster with a key and TLS, and only writes to the sequences it names",
  async (t) => {
    const folder = temporaryFolder(t);
    await certify(join(folder, "certs"));
    const caFile = join(folder, "certs/ca.crt");
    const ca = readFileSync(caFile, "utf8");
    const settings = { ADMIN_API_KEYS: ADMIN_KEY, API_KEYS: "test-drawer" };
    const env = (id: number) => ({ ...settings, TLS_DIR: join(folder, `certs/node-${id}`) });
    const cluster = new TestCluster({
      nodes: 3,
      dataDir: folder,
      ports: await freePorts(3, HOST),
      ca,
      env,
      readyMs: 60_000,
    });
    t.teardown(() => cluster.stop());
    await cluster.start();
    const addresses = cluster.ids.map((id) => cluster.grpc(id));
    const untrusting = ["--server", cluster.ids.map((id) => cluster.rest(id)).join(), "--grpc", addresses.join()];
    const options = [...untrusting, "--ca", caFile, "--seconds", "3"];

    t.match(await startChaos(t, untrusting).ended(), { code: 2, output: /pass --ca/ });
    t.match(await startChaos(t, options, { FOLIO_API_KEY: "wrong" }).ended(), { code: 2, output: /Set FOLIO_API_KEY/ });
    const withoutDefinitions = await startChaos(t, options, { FOLIO_API_KEY: "test-drawer" }).ended();
    t.match(withoutDefinitions, { code: 2, output: /fails before any fault.*NOT_FOUND/ });

    const run = startChaos(t, options, { FOLIO_API_KEY: ADMIN_KEY });
    await run.printed("inject your faults now");
    await cluster.kill(1);
    await cluster.restart(1);
    const { code, output, checks, report, page, calls } = await run.results();
    t.equal(code, 0, output);
    t.match(checks, { "old documents": "passed", "changes hold": "passed", events: "passed" });
    t.match(checks, { "power cut": "left out", "no exit": "left out" });
    t.match(output, "all nodes agree");
    t.same(report.systems[0]?.faults, []);
    t.equal(new Set(calls.flatMap(({ outcome, protocol }) => (outcome === "ok" ? protocol : []))).size, 2);
    t.notMatch(output + page, ADMIN_KEY);
    const client = new FolioClient({ addresses, apiKey: ADMIN_KEY, tls: { ca } });
    t.teardown(() => client.close());
    const { records } = await client.audit({ kind: "configured" });
    t.same(
      [...new Set([...records.map(({ prefix }) => prefix), ...calls.map(({ sequence }) => sequence)])],
      /new sequences (.+?)\./.exec(output)?.[1]?.split(", "),
    );
  },
);

t.test("with --server, the benchmark names the members that it didn't ask, and keeps to a rate limit", async (t) => {
  const env = () => ({
    ADMIN_API_KEYS: ADMIN_KEY,
    AUTO_CREATE: "true",
    RATE_LIMIT_ENABLED: "true",
    RATE_LIMIT_MAX: "50",
  });
  const ports = await freePorts(3, HOST);
  const cluster = new TestCluster({ nodes: 3, dataDir: temporaryFolder(t), ports, env, readyMs: 60_000 });
  t.teardown(() => cluster.stop());
  await cluster.start();
  const asked = [3, 2, 2];
  const addresses = [
    "--server",
    asked.map((id) => cluster.rest(id)).join(),
    "--grpc",
    asked.map((id) => cluster.grpc(id)).join(),
  ];
  const run = startChaos(t, [...addresses, "--rate", "10", "--seconds", "6"], { FOLIO_API_KEY: ADMIN_KEY });
  const { code, output, page, calls, checks } = await run.results();
  t.equal(code, 0, output);
  t.match(checks, { "old documents": "passed" });
  t.match(output, /weren't asked: node 1 .*the nodes that were asked agree/s);
  t.match(page, /asked: node 1 .*node 3 at http/s);
  t.same(new Set(calls.flatMap(({ node }) => node ?? [])), new Set([2, 3]));
});

/** A process that has ended, but hasn't been reaped, has no command line. */
function isRunning(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`).length > 0;
  } catch {
    return false;
  }
}

const skip = process.platform !== "linux" && "it finds the nodes in /proc";
t.test("a chaos run that loses its terminal gives the verdict so far, and leaves no process", { skip }, async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "page"), "the last report");
  const run = startChaos(t, ["--schedule", "pause:follower:600,kill", "--set", "HEARTBEAT_MS=70"], {}, folder);
  await run.printed("pause of node");
  t.equal(readFileSync(join(folder, "page"), "utf8"), "the last report");
  const nodes = childrenOf(run.child.pid as number).filter(isRunning);
  t.equal(nodes.length, 3);
  run.child.kill("SIGHUP");
  const { code, output, page, checks, report } = await run.results();
  t.equal(code, 130, output);
  t.match(page, /interrupted, and no check has failed so far.*didn't run: kill.*HEARTBEAT_MS=70/s);
  t.match(checks, { "no unexplained gap": "passed", "old documents": "undecided" });
  t.equal(report.systems[0]?.verdict, "interrupted");
  await until(() => !nodes.some(isRunning));
  t.match(await spawnChaos(t, folder, ["--check", "history"]).ended(), { code: 130, output: /interrupted/ });
});

t.test("--set reaches the nodes, which reject an invalid value", async (t) => {
  t.match(await startChaos(t, ["--set", "HEARTBEAT_MS=soon"]).ended(), { code: 2, output: /exited.*HEARTBEAT_MS/s });
});
