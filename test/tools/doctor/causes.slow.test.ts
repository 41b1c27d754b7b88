import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { explain, NO_REASON, setWording, type Wording } from "../../../src/raft/causes.js";
import { OLDEST_LIVE_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { NodeBackend } from "../../../src/server/node/backend.js";
import { installRaftWording, RAFT_WORDING } from "../../../src/server/recovery/raft-wording.js";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { diagnose } from "../../../src/tools/doctor/diagnose.js";
import { outageVerdict } from "../../../src/tools/doctor/outage.js";
import { VirtualCluster, type VirtualNode } from "../../raft/replica/harness/virtual-cluster.js";
import { domainBackend } from "../../server/api/harness/domain-backend.js";
import { startTestServer } from "../../server/api/harness/rest.js";
import type { ArchivedCluster } from "../../server/recovery/archive/archived-cluster.js";
import { healthy, rolledBack, started } from "../../server/recovery/archive/rolled-back.js";

/** Like real sentences, these differ by kind and by values. */
const NONSENSE = Object.fromEntries(
  Object.keys(RAFT_WORDING).map((kind, place) => [
    kind,
    (values: unknown) => `Blah ${place} ${JSON.stringify(values)}.`,
  ]),
) as unknown as Wording;

/** What the running nodes respond to GET /cluster. */
async function statusesOf(t: Test, cluster: Pick<ArchivedCluster, "running" | "archivers">): Promise<Cluster[]> {
  const views = cluster.running.map(({ id, replica }) => ({
    ...new NodeBackend({ nodeId: id, replica, clusterFacts: { timeZone: "" }, drawPause: {} } as never).cluster(),
    archive: cluster.archivers.get(id)?.status(),
  }));
  const backend = await domainBackend(t);
  let shown = backend.cluster();
  const { app } = await startTestServer(t, { backend: { ...backend, cluster: () => shown } });
  const statuses: Cluster[] = [];
  for (shown of views) statuses.push((await app.inject("/api/v1/cluster")).json());
  return statuses;
}

function diagnosisOf(statuses: readonly Cluster[]) {
  const blank = { health: {}, metrics: "", failure: "", isDiscovered: false };
  const reports = statuses.map((cluster) => ({ ...blank, address: `n${cluster.node_id}`, cluster }));
  return { verdict: outageVerdict(reports), findings: diagnose(reports, Date.now()) };
}

/** The diagnosis, with each sentence that doctor quotes from a node replaced by that node's id. */
function withoutQuotes(statuses: readonly Cluster[]) {
  const { verdict, findings } = diagnosisOf(statuses);
  const source = (problem: string) => statuses.find(({ refusal }) => refusal && problem.endsWith(refusal))?.node_id;
  return { verdict, findings: findings.map((one) => ({ ...one, problem: source(one.problem) ?? one.problem })) };
}

const withoutArchive = (size: number) => started(Array(size).fill(undefined));

/** Each outage, the causes that its nodes report, and the single finding that doctor makes of them. */
const OUTAGES: readonly { name: string; causes: string[]; finding: object; stage(): Promise<ArchivedCluster> }[] = [
  {
    name: "a lost majority",
    causes: ["noLeader"],
    finding: { about: "the cluster", remedy: /a restore saves/ },
    async stage() {
      const { cluster } = await healthy();
      cluster.lostMajorityAdvice = (lost, id) => cluster.archivers.get(id)?.lostMajorityAdvice(lost) ?? NO_REASON;
      const [survivor] = cluster.followers as [VirtualNode];
      await survivor.crash();
      await cluster.work(300);
      await cluster.pass(1000);
      for (const node of cluster.running) await node.crash();
      await survivor.start();
      await cluster.until(() => survivor.replica?.view().remedy !== "");
      await cluster.until(() => cluster.archivers.get(survivor.id)?.status().problem !== "");
      return cluster;
    },
  },
  {
    name: "rolled-back disks",
    causes: ["archiveAhead", "rollbackAlarm"],
    finding: { about: /^node.*, node.*, node/, problem: /folio restore/ },
    async stage() {
      const { cluster, leader, mountAt, stop } = await rolledBack();
      mountAt(leader);
      await stop();
      await cluster.pass(10_000);
      return cluster;
    },
  },
  {
    name: "a leader that stops its followers",
    causes: ["leaderStopped"],
    finding: { about: /^node.*, node.*, node/ },
    async stage() {
      const cluster = await withoutArchive(3);
      const reason = "This node has only applied entry 1.";
      cluster.leader.replica?.setGate("archiveAhead", { scope: "writes", reason, stopsPeers: true });
      await cluster.until(() => cluster.running.every(({ replica }) => replica?.view().refusal !== ""));
      return cluster;
    },
  },
  {
    name: "a peer in another cluster",
    causes: ["otherCluster"],
    finding: { problem: /different cluster/ },
    async stage() {
      const cluster = await withoutArchive(1);
      cluster.leader.replica?.noteCluster("10.0.0.9:7070", "12ab");
      return cluster;
    },
  },
  {
    name: "an older cluster at the same addresses",
    causes: ["olderCluster"],
    finding: { about: /^node.*, node.*, node/, remedy: /^decide which data to keep/ },
    async stage() {
      const cluster = await withoutArchive(3);
      for (const { id, replica } of cluster.nodes) {
        const reason = explain("olderCluster", { clusterId: "12ab", address: `10.0.0.${id}:7070` });
        replica?.setGate("test", { scope: "writes", kind: "olderCluster", reason });
      }
      await cluster.until(() => cluster.running.every(({ replica }) => replica?.view().executesCommands === false));
      return cluster;
    },
  },
];

for (const { name, causes, finding, stage } of OUTAGES) {
  t.test(`doctor diagnoses ${name} whatever the wording`, async (t) => {
    const statuses = await statusesOf(t, await stage());
    const reported = statuses.flatMap((status) => status.causes ?? []);
    t.same(
      causes.filter((cause) => !reported.includes(cause)),
      [],
      `the nodes report ${reported}`,
    );
    t.match(diagnosisOf(statuses), { verdict: /^Draws have stopped/, findings: [finding] });

    t.teardown(installRaftWording);
    setWording(NONSENSE);
    const garbled = await statusesOf(t, await stage());
    t.match(JSON.stringify(garbled), "Blah");
    t.strictSame(withoutQuotes(garbled), withoutQuotes(statuses));
  });
}

t.test("doctor repeats the advice of nodes that wait for an upgrade, and doesn't call any node down", async (t) => {
  const cluster = new VirtualCluster(3);
  for (const node of cluster.nodes) node.newestLevel = OLDEST_LIVE_LEVEL - 1;
  (await cluster.start()).untilReady();
  const upgrade = async (running: VirtualNode[]) => {
    for (const node of running)
      await Object.assign(node, { newestLevel: OLDEST_LIVE_LEVEL, holdsLevel: true }).restart();
    cluster.time.advance(5000);
    return diagnosisOf(await statusesOf(t, { running, archivers: new Map() }));
  };
  const alone = await upgrade([cluster.node(1)]);
  t.match(alone.findings[0], { problem: /Stop all nodes, and start them with this version/ });
  t.notMatch(JSON.stringify(alone), /disasters|members (remove|resize)|that are down/);
  t.match(await upgrade(cluster.nodes), {
    verdict: /^Draws have stopped/,
    findings: [{ problem: /unset HOLD_LEVEL/ }],
  });
});

t.test("no message in the Raft library names Folio's commands, variables or manual", async (t) => {
  const advice =
    /folio (members|repair|restore|recover|clock|reconcile)\b|kubectl|docs\/|process\.env|["`].* (--[a-z]|(PEERS|JOIN|NODE_ID|\w+_DIR|BACKUP_TO)\b)/;
  const lines = readdirSync("src/raft", { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts"))
    .flatMap((path) => readFileSync(join("src/raft", path), "utf8").split("\n"));
  t.ok(lines.length > 1000);
  t.same(
    lines.filter((line) => advice.test(line) && !/^\s*(\/\/|\/?\*)/.test(line)),
    [],
  );
});
