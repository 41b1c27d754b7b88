import { spawn, spawnSync } from "node:child_process";
import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import type { Finding } from "../../src/tools/doctor/diagnose.js";
import { deployment } from "../cluster/harness/deployment.js";
import { commandOfVersion, hasCommit, LAST_RELEASE } from "../cluster/harness/earlier-version.js";
import { cliEntry } from "../cluster/harness/folio-cluster.js";
import {
  ADMIN_KEY,
  agreedLeader,
  HOST,
  realCluster,
  untilArchived,
  WITH_SAMPLES,
} from "../cluster/harness/real-cluster.js";
import { fetch, once, until } from "../cluster/harness/wait.js";
import { NO_CHOSEN_ZONE } from "../support/node-config.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { commandEnvironment } from "../tools/cli/harness/in-process.js";
import { type Phase, pages, pagesNobody, type Scrape, scrape, scrapeSettled } from "./monitoring/paging.js";
import { noPrometheus } from "./monitoring/prometheus.js";

// Each test causes a real outage, scrapes the nodes' metrics, and replays them through the alert rules. `pages` asserts
// that a critical alert fires, and `pagesNobody` that none does. Both take phases of [scrape, seconds for which it
// lasts].

const ALL = [1, 2, 3];
/** Turns off automatic rejoining. The short deadline makes draws fail quickly while there is no leader. */
const PLAIN = { AUTO_REJOIN: "false", JOIN: "", REQUEST_DEADLINE_MS: "2000" };
const skip = noPrometheus;

async function draws(origin: string): Promise<boolean> {
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: '{"prefix":"INV"}' };
  return fetch(`${origin}/api/v1/next`, request).then(
    ({ ok }) => ok,
    () => false,
  );
}

function ask(command: string, origins: readonly string[], output = "table") {
  return folio([command, "--server", origins.join(), "--api-key", ADMIN_KEY, "-o", output]);
}

/**
 * Checks that no node issues a number, and that the alert, `doctor` and `members` all say so. `before` is a scrape from
 * before the outage. `doctor` must report `causes` and exit with `code`.
 */
async function checkOutage(t: Test, origins: readonly string[], before: Scrape, causes: readonly RegExp[], code = 1) {
  t.same(
    await Promise.all(origins.map(draws)),
    origins.map(() => false),
    "no node issues a number",
  );
  await pages(
    t,
    [
      [before, 60],
      [await scrape(origins), 120],
    ],
    "a critical alert fires within two minutes",
  );
  const doctor = await ask("doctor", origins);
  t.match(doctor, { code, stdout: /^Draws have stopped/ });
  t.notMatch(doctor.stdout, /safe\? Yes|members remove|folio backup/);
  const findings: Finding[] = JSON.parse((await ask("doctor", origins, "json")).stdout).findings;
  t.match(
    findings.map(({ problem }) => problem),
    causes,
    "doctor names each cause once",
  );
  for (const origin of origins) t.notMatch((await ask("members", [origin])).stdout, ": healthy");
}

async function archivedCluster(t: Test) {
  const nodes = await deployment(t, ALL, { ...PLAIN, BACKUP_TO: temporaryFolder(t) });
  const origins = ALL.map(nodes.origin);
  await nodes.up(...ALL);
  t.equal(await nodes.draw(1), 1);
  const startAll = async (reason: RegExp) => {
    for (const id of ALL) await nodes.start(id);
    for (const id of ALL) await nodes.until(id, (view) => reason.test(view.reason));
  };
  return { nodes, origins, startAll, before: await scrapeSettled(origins) };
}

t.test(
  "a critical alert fires for a lost majority or a stopped cluster, even beside a healthy one",
  { skip },
  async (t) => {
    const { nodes, origins, before } = await archivedCluster(t);
    const [healthy, labelled] = [await scrapeSettled(origins, "test"), await scrapeSettled(origins, "production")];
    await nodes.stop(2, 3);
    await nodes.until(1, ({ ready }) => !ready);
    await checkOutage(t, origins, before, [/^a majority of nodes is unreachable/]);
    await nodes.stop(1);
    await checkOutage(t, origins, before, [/^status request failed: connect ECONNREFUSED$/], 6);

    const beside = (other: Scrape) => new Map([...healthy, ...other]);
    const down = await scrape(origins, "production");
    await pages(
      t,
      [
        [beside(labelled), 60],
        [beside(down), 120],
      ],
      "a healthy cluster hides nothing",
      "production",
    );
    await pages(
      t,
      [
        [beside(labelled), 60],
        [healthy, 120],
      ],
      "targets that disappear count as down",
      "production",
    );
    const unlabelled = [before, 60] as const;
    await pagesNobody(t, [unlabelled, [labelled, 300]], "labelling a healthy cluster doesn't page");
    await pages(t, [unlabelled, [down, 120]], "a cluster that is down pages under its new label", "production");
    await pages(t, [unlabelled, [beside(await scrape(origins)), 120]], "an unlabelled one pages beside a labelled one");
    await pages(t, [[new Map(), 120]], "a Prometheus without any target pages");
  },
);

t.test(
  "a critical alert fires for rolled-back disks, and for empty nodes whose archive has data",
  { skip },
  async (t) => {
    const { nodes, origins, startAll, before } = await archivedCluster(t);
    const image = temporaryFolder(t);
    await nodes.stop(...ALL);
    for (const id of ALL) await cp(nodes.folder(id), join(image, `${id}`), { recursive: true });
    await nodes.up(...ALL);
    for (let count = 0; count < 20; count++) await nodes.draw(1);
    await untilArchived(origins, "INV");
    await nodes.stop(...ALL);
    for (const id of ALL) {
      await nodes.wipe(id);
      await cp(join(image, `${id}`), nodes.folder(id), { recursive: true });
    }
    await startAll(/rolled back/);
    await agreedOnLeader(nodes);
    await checkOutage(t, origins, before, [/the disks were rolled back.*folio restore/]);

    await nodes.stop(...ALL);
    for (const id of ALL) await nodes.wipe(id);
    await startAll(/would issue them again\. To see/);
    await checkOutage(t, origins, before, [/a new cluster would issue them again/]);
  },
);

async function agreedOnLeader(nodes: Awaited<ReturnType<typeof deployment>>): Promise<void> {
  for (const id of ALL) await nodes.until(id, ({ leader_id: leader }) => leader !== null);
}

t.test("a critical alert fires when a new cluster meets a member of the one it replaced", { skip }, async (t) => {
  const nodes = await deployment(t, [1], PLAIN);
  await nodes.up(1);
  await nodes.start(4, { PEERS: undefined, JOIN: (await nodes.view(1)).nodes[0]?.address });
  await nodes.until(1, (view) => view.nodes.filter(({ kind }) => kind === "voter").length === 2);
  await nodes.until(4, (view) => view.nodes.filter(({ kind }) => kind === "voter").length === 2);
  const origins = [1, 4].map(nodes.origin);
  const before = await scrapeSettled(origins);
  const { address } = (await nodes.view(1)).nodes[0] ?? {};
  await nodes.stop(1, 4);
  await nodes.wipe(1);
  await nodes.up(1);
  await nodes.start(4, { PEERS: undefined, JOIN: address });
  await nodes.until(1, ({ reason }) => reason.includes("started empty"));
  await nodes.until(4, ({ reason }) => reason.includes("different cluster"));
  const causes = [
    /belong to 2 different clusters/,
    /This cluster started empty/,
    /A peer belongs to a different cluster/,
  ];
  await checkOutage(t, origins, before, causes);
});

const OWN_MOUNTS = ["--map-root-user", "--mount", "sh", "-c"];
const noMounts =
  spawnSync("unshare", [...OWN_MOUNTS, "true"]).status === 0 ? false : "left out: there are no namespaces here";

t.test("a full disk fires a critical alert, before and after the node exits", { skip: skip || noMounts }, async (t) => {
  const dataDir = temporaryFolder(t);
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const env = {
    PORT: `${rest}`,
    GRPC_PORT: `${grpc}`,
    PEER_PORT: `${peer}`,
    DATA_DIR: dataDir,
    ...NO_CHOSEN_ZONE,
    SEQUENCES_FILE: WITH_SAMPLES.SEQUENCES_FILE,
    ADMIN_API_KEYS: ADMIN_KEY,
  };
  // Only the node sees this disk, and it disappears with the node.
  const script = 'mount -t tmpfs -o size=24m tmpfs "$DATA_DIR" && exec "$@"';
  const node = spawn("unshare", [...OWN_MOUNTS, script, "sh", process.execPath, cliEntry, "node"], {
    env: commandEnvironment(env),
    stdio: "ignore",
  });
  t.teardown(async () => {
    if (node.kill("SIGKILL")) await once(node, "exit");
  });
  const origins = [`http://${HOST}:${rest}`];
  const [origin = ""] = origins;
  const fill = (name: string, megabytes: number) =>
    writeFile(`/proc/${node.pid}/root${dataDir}/${name}`, Buffer.alloc(megabytes * 1024 ** 2));
  await until(() => draws(origin));
  const before = await scrapeSettled(origins);

  await fill("first", 12);
  await until(async () => !(await fetch(`${origin}/ready`)).ok);
  await pages(
    t,
    [
      [before, 60],
      [await scrape(origins), 120],
    ],
    "load balancers find no node",
  );
  t.match((await ask("doctor", origins)).stdout, /^No node is ready.*directly still succeed\.\n.*disk is almost full/);
  t.ok(await draws(origin));

  await t.rejects(fill("second", 12), { code: "ENOSPC" });
  await until(async () => !(await draws(origin)) && node.exitCode !== null);
  await checkOutage(t, origins, before, [/ECONNREFUSED/], 6);
});

t.test(
  "no critical alert fires for a killed leader, one node that stays down, or a rolling upgrade from the last release",
  { skip: skip || (!hasCommit(LAST_RELEASE.commit) && "this checkout has no history") },
  async (t) => {
    let isUpgraded = false;
    // Each node needs its own process. In this one, scraping and `doctor` could hold up the leader's heartbeats.
    const cluster = await realCluster(t, {
      command: () => (isUpgraded ? undefined : commandOfVersion(LAST_RELEASE.commit)),
    });
    const origins = cluster.ids.map((id) => cluster.rest(id));
    const phases: Phase[] = [[await scrapeSettled(origins), 180]];
    const restart = async (id: number, signal: NodeJS.Signals) => {
      await cluster.kill(id, signal);
      // One scrape may fall into the election.
      phases.push([await scrape(origins), 15]);
      const others = cluster.ids.filter((other) => other !== id);
      await agreedLeader(cluster, others);
      for (const other of others) await until(() => draws(cluster.rest(other)));
      phases.push([await scrapeSettled(origins), 180]);
      t.notMatch((await ask("doctor", origins)).stdout, /Draws have stopped|No node is ready/);
      await cluster.restart(id);
      phases.push([await scrapeSettled(origins), 180]);
    };
    await restart(await agreedLeader(cluster), "SIGKILL");
    isUpgraded = true;
    for (const id of cluster.ids) await restart(id, "SIGTERM");
    await restart(await agreedLeader(cluster), "SIGTERM");
    await pagesNobody(t, phases, "no critical alert fires");
  },
);
