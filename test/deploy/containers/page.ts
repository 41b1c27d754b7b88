import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { appendFileSync, readdirSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import t, { type Test } from "tap";
import { localPorts } from "../../../src/tools/cli/launcher/ports.js";
import { LAST_RELEASE } from "../../cluster/harness/earlier-version.js";
import { fetch, once, serves, within } from "../../cluster/harness/wait.js";
import { replaysRecordedLogs } from "../../released/logs/installed-replay.js";
import { makesPrintedCalls } from "../../server/legacy/printed-calls.js";
import { runsFurtherCases } from "../../support/further-cases.js";
import { withoutPostgres } from "../../support/postgres.js";
import { read, storesCommand } from "../container-files.js";
import { ADMIN_KEY, CLIENT_KEY, eventually, PageCommands, parseMembers, Terminal } from "../terminal.js";
import { clonedFolder, imageOf, keepContainerLogs, noteVolumes, runningOf, showingLogs, skipReason } from "./engine.js";
import { goBackToLastRelease, pullToday } from "./last-release.js";
import { surviveDisasters } from "./production.js";

// Runs the Compose commands of docs/operations/containers.md against a real Docker engine.

const page = new PageCommands("Compose");
const THREE = [1, 2, 3];
/** The lines for .env that the README asks for. Timeouts are long, because tests share the machine. */
const TRIAL_SETTINGS = `ADMIN_API_KEYS=operations: ${ADMIN_KEY}
ELECTION_TIMEOUT_MS=2000
HEARTBEAT_MS=200
SHUTDOWN_DRAIN_MS=3000
`;
/** Adds lines with and without the optional FOLIO_ prefix. */
const SETTINGS = `${TRIAL_SETTINGS}FOLIO_API_KEYS=${CLIENT_KEY}
TIME_ZONE=Europe/Berlin
`;
const TLS_SETTINGS = "FOLIO_CERTS=./certs\nPEER_TLS_DIR=/tls\nTLS_DIR=/tls\nTLS_OPTIONAL=true\n";

const rest = (id: number) => `http://127.0.0.1:${localPorts(id).rest}`;

const containersOf = (ids: readonly number[]) => ids.flatMap((id) => runningOf(`folio-${id}`));

/** Draws once on a new connection, without retrying. @returns the counter, or what went wrong */
async function draw(id: number, prefix = "SG", key = CLIENT_KEY): Promise<number | string> {
  try {
    const request = get(`${rest(id)}/api/v1/next/${prefix}`, { agent: false, headers: { "x-api-key": key } });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const body = await within(`the response of node ${id}`, text(response));
    return response.statusCode === 200 ? JSON.parse(body).counter : `node ${id}: ${response.statusCode} ${body}`;
  } catch (error) {
    return `node ${id}: ${(error as Error).message}`;
  }
}

class ComposeCluster {
  readonly t: Test;
  readonly folder: string;
  readonly terminal: Terminal;
  readonly #key: string;
  #last = 0;

  /** @param key the one that draws send; "" for none */
  constructor(test: Test, settings = SETTINGS, key = CLIENT_KEY) {
    this.t = test;
    this.#key = key;
    this.folder = clonedFolder(test, settings);
    this.terminal = new Terminal(test, this.folder);
  }

  /** Runs the documented command that matches the pattern. */
  type(pattern: RegExp, input = ""): Promise<string> {
    return this.terminal.type(page.find(pattern), input);
  }

  async members() {
    return parseMembers(await this.terminal.read(`${page.find(/folio members$/)} 2>/dev/null`));
  }

  /** Asserts that exactly these nodes are voters, and that each issues a number above the last one drawn. */
  async hasVoters(ids: readonly number[]): Promise<void> {
    noteVolumes();
    // A node's view of the others can lag for a moment.
    await eventually(`the voters are ${ids}`, async () => (await this.members()).voters.join() === ids.join());
    const failures: string[] = [];
    for (const id of ids) failures.push(...(await this.#draw(id)));
    this.t.same(failures, [], `the voters are ${ids}, and each draws`);
  }

  /** Asserts that a restore has paused the draws, ends the pause, and asserts that three voters draw again. */
  async resumes(): Promise<void> {
    await eventually("the draws are paused", async () => /Draws are paused/.test(String(await draw(1))));
    await this.terminal.type("docker compose exec folio-1 folio end-skipping --reason rehearsal --yes");
    await this.hasVoters(THREE);
  }

  /**
   * Keeps drawing from these nodes while `work` runs, and asserts that no draw fails. With `isBalanced`, it skips nodes
   * that aren't ready, as a load balancer does.
   */
  async underLoad(ids: readonly number[], work: () => Promise<unknown>, isBalanced = false): Promise<void> {
    let isDone = false;
    const failures: string[] = [];
    const first = this.#last;
    const load = async () => {
      for (; !isDone; await pause(200)) {
        let drew = 0;
        for (const id of ids) {
          if (isBalanced && !(await serves(rest(id)))) continue;
          failures.push(...(await this.#draw(id)));
          drew += 1;
        }
        if (drew === 0) failures.push(...(await this.#draw(ids[0] ?? 1)));
      }
    };
    const finish = () => {
      isDone = true;
    };
    await Promise.all([load(), work().finally(finish)]);
    // Save the logs now, because later steps replace these containers.
    if (failures.length > 0) keepContainerLogs();
    this.t.same(failures, [], `none of ${this.#last - first} draws fails`);
  }

  async #draw(id: number): Promise<readonly string[]> {
    const counter = await draw(id, "SG", this.#key);
    if (typeof counter === "string") return [counter];
    if (counter <= this.#last) return [`node ${id} issued ${counter} after ${this.#last}`];
    this.#last = counter;
    return [];
  }
}

async function start(cluster: ComposeCluster): Promise<void> {
  const { t } = cluster;
  await cluster.type(/--build/);
  await cluster.hasVoters(THREE);
  t.equal(
    (await cluster.members()).time_zone,
    "Europe/Berlin",
    "a setting without the FOLIO_ prefix reaches the nodes",
  );
  t.match(await draw(1, "SG", ""), "node 1: 401", "a setting with the FOLIO_ prefix reaches the nodes");
  t.match(await draw(1, "TYPO"), "node 1: 404", "a draw creates no sequence");
  await makesPrintedCalls(t, { origin: rest(1), grpc: `127.0.0.1:${localPorts(1).grpc}`, key: ADMIN_KEY });
}

async function backUp(cluster: ComposeCluster): Promise<void> {
  await cluster.type(/--profile backups/);
  await cluster.type(/ cp backup/);
  cluster.t.match(readdirSync(join(cluster.folder, "backups")), [/^folio-.*\.backup$/]);
}

async function growAndShrink(cluster: ComposeCluster): Promise<void> {
  const before = containersOf(THREE);
  await cluster.type(/KEEP_BACKUPS/);
  await cluster.underLoad(THREE, () => cluster.type(/--profile five/));
  cluster.t.same(containersOf(THREE), before, "the first three were not restarted");
  await cluster.hasVoters([1, 2, 3, 4, 5]);
  await cluster.terminal.type("docker compose exec folio-1 folio members transfer 5");
  await cluster.underLoad(THREE, async () => {
    await cluster.type(/resize 3/);
    await cluster.type(/rm -sf/);
  });
  await cluster.hasVoters(THREE);
}

async function loseVolume(cluster: ComposeCluster): Promise<void> {
  await cluster.terminal.type("docker compose exec folio-1 folio members transfer 1");
  await cluster.underLoad([1, 2], async () => {
    await cluster.terminal.type("docker compose kill folio-3 && docker compose rm -fv folio-3");
    await cluster.terminal.type("docker volume rm folio_folio-3");
    await cluster.type(/--wait folio-3$/);
  });
  await cluster.hasVoters(THREE);
}

/** Upgrades to a new image under load and turns on TLS, which stays on for all later steps. */
async function upgrade(cluster: ComposeCluster): Promise<void> {
  const { t, folder } = cluster;
  await cluster.type(/--scale/);
  t.ok(await serves(`http://${await cluster.type(/ port /)}`), "a learner serves requests");
  const images = () => ["folio-1", "folio-2", "folio-3", "learner"].flatMap(runningOf).map(imageOf);
  const before = images();
  await cluster.type(/ certs$/);
  appendFileSync(join(folder, ".env"), TLS_SETTINGS);
  appendFileSync(join(folder, "LICENSE"), "\n");
  await cluster.underLoad(THREE, () => cluster.type(/upgrade/), true);
  t.equal(images().filter((image) => !before.includes(image)).length, 5, "all nodes run the new image");
  await cluster.hasVoters(THREE);
}

const RESTORE = /restore --safety-distance/;

async function previewRestore(cluster: ComposeCluster): Promise<void> {
  const { t, terminal } = cluster;
  const before = containersOf(THREE);
  t.match(await cluster.type(/--dry-run/), /\/archive\/.*proposed_safety_distance/s);
  t.notMatch(await terminal.type(`${page.find(RESTORE)} --dry-run --yes`), "is restored");
  const declined = await terminal.attempt(page.find(RESTORE), "no\n");
  t.match(declined, { code: 2, output: /taken_at.*Type "yes".*nothing was changed/s });
  t.same(containersOf(THREE), before, "no container was replaced");
  await cluster.hasVoters(THREE);
}

async function restore(cluster: ComposeCluster): Promise<void> {
  await cluster.type(RESTORE, "yes\n");
  await cluster.resumes();
  const others = runningOf("learner").length + runningOf("backup").length;
  cluster.t.equal(others, 3, "the learners and the daily backups run again");
  await cluster.terminal.type("docker compose rm -sfv learner");
}

/**
 * After a restore, the archive holds two histories: the old cluster's and the restored one's. Checks `--cluster`, which
 * chooses between them.
 */
async function chooseHistory(cluster: ComposeCluster): Promise<void> {
  const { t, terminal } = cluster;
  const list = page.find(/ archive$/);
  const histories = async (): Promise<readonly { cluster_id: string; state: string }[]> =>
    JSON.parse(await terminal.read(`${list} -o json 2>/dev/null`)).histories;
  await eventually("the restored cluster is archived", async () => (await histories()).length === 2);
  const [old, current] = (await histories()).map(({ cluster_id }) => cluster_id);
  const preview = (options = "") => terminal.type(`${page.find(/--dry-run/)} ${options}`);
  t.match(await preview(`--cluster ${old}`), `/archive/${old}/`);
  const afresh = await terminal.attempt(list.replace(/archive$/, `folio start-afresh --keep ${old} -o table`));
  t.match(afresh, { code: 2, output: `confirm with --yes to abandon cluster ${current}` });
  t.match(await terminal.attempt(`BACKUP_TO=/host/folder ${list}`), { output: "set FOLIO_ARCHIVE_DIR in .env" });
  await terminal.read(`docker compose exec folio-1 rm -r /archive/${old}`);
  t.match(await preview(), `/archive/${current}/`, "a deleted history doesn't make its backup files the default");
  await terminal.type(`${page.find(RESTORE)} --cluster ${current} --yes`);
  await cluster.resumes();
}

/**
 * Restores as on a new machine, where only a daily backup file and .env are left. That .env sets FOLIO_KEEP_BACKUPS, so
 * Compose expects a backup volume, which no longer exists.
 */
async function restoreOnNewMachine(cluster: ComposeCluster): Promise<void> {
  const { t, folder, terminal } = cluster;
  await cluster.type(/down --volumes/);
  t.equal(await terminal.read("docker volume ls --quiet --filter name=^folio_"), "folio_backups");
  t.match(await cluster.type(/--dry-run/), "/backups/folio-", "without an archive, the newest file is the default");
  await terminal.type("docker volume rm folio_backups");
  const [file] = readdirSync(join(folder, "backups"));
  const restore = `cluster/compose.sh restore backups/${file} --safety-distance 10000 --yes`;
  await terminal.type(restore);
  await cluster.resumes();
  // Unset BACKUP_TO. With the archive, a second restore would be allowed, because it could skip the numbers issued
  // since the first one.
  const again = await terminal.attempt(`BACKUP_TO= ${restore}`);
  t.match(
    again,
    { code: 4, output: "nothing was restored" },
    "without the archive, a second restore from the same backup is rejected",
  );
  await terminal.type("docker compose up -d --wait");
  await cluster.hasVoters(THREE);
}

async function startAfresh(cluster: ComposeCluster): Promise<void> {
  const { t, terminal } = cluster;
  await terminal.type("docker compose down --volumes --timeout 1");
  await terminal.type("docker compose up -d --wait");
  t.equal(await draw(1), 1);
  const copy =
    "-v folio_backups:/to -v $PWD/backups:/from --entrypoint sh folio:local -c 'install -o 1000 /from/* /to'";
  await terminal.read(`docker run --rm --user 0 ${copy}`);
  t.match(
    await cluster.type(/--dry-run/),
    /different clusters.*\/backups\/folio-/s,
    "the new archive doesn't hide the backup files",
  );
  const until = await terminal.type(`${page.find(/--dry-run/)} --until 2999-01-01T00:00:00Z`);
  t.match(until, "/archive/", "--until selects the archive");
}

const reason = await skipReason();
const skip = reason === undefined || process.env["FOLIO_TEST_ALL"] === "1" ? false : `left out: ${reason}`;

const skipProduction = skip || withoutPostgres();

t.test("the documented Compose steps work", { skip }, async (t) => {
  if (reason !== undefined) throw new Error(reason);
  const cluster = new ComposeCluster(t);
  const routine = [start, backUp, growAndShrink, loseVolume, upgrade, previewRestore];
  const restores = [restore, chooseHistory, restoreOnNewMachine, startAfresh];
  // The other steps repeat what test/cluster checks with processes.
  const steps = runsFurtherCases ? [...routine, ...restores] : [start, backUp, loseVolume];
  await showingLogs(t, cluster.terminal, async () => {
    for (const step of steps) await step(cluster);
  });
});

t.test("the image replays old levels", { skip }, async (t) => {
  const run = ["run", "--rm", "--interactive", "--network=none", "--workdir=/folio/dist/bin/folio"];
  // The test above has built this image.
  replaysRecordedLogs(t, { program: "docker", parameters: [...run, "--entrypoint=node", "folio:local"] });
});

t.test("the image's node starts from cached code, which its user can't change", { skip }, async (t) => {
  const docker = (...parameters: string[]) =>
    spawnSync("docker", ["run", "--rm", "--network=none", ...parameters], { encoding: "utf8" });
  t.match(docker("--env=NODE_DEBUG_NATIVE=COMPILE_CACHE", "folio:local", "node", "--help").stderr, "was accepted");
  t.has(docker("--entrypoint=find", "folio:local", "/folio/dist", "-writable"), { status: 0, stdout: "" });
});

if (runsFurtherCases) {
  // These are in this file, because only one test at a time can use the engine.
  t.test(
    "a production setup survives disasters by following the printed advice",
    { skip: skipProduction },
    async (t) => {
      if (reason !== undefined) throw new Error(reason);
      await surviveDisasters(t, page);
    },
  );

  t.test("a cluster of the last release, without client keys or TLS, upgrades under load", { skip }, async (t) => {
    if (reason !== undefined) throw new Error(reason);
    const cluster = new ComposeCluster(t, TRIAL_SETTINGS, "");
    const { folder, terminal } = cluster;
    const versions = () =>
      Promise.all(THREE.map((id) => terminal.read(`docker compose exec folio-${id} folio --version`)));
    await showingLogs(t, terminal, async () => {
      await goBackToLastRelease(folder, terminal);
      await terminal.type("docker compose up -d --wait");
      await cluster.hasVoters(THREE);
      t.match(await versions(), Array(3).fill(LAST_RELEASE.version));
      pullToday(folder);
      await cluster.underLoad(THREE, () => cluster.type(/upgrade/), true);
      t.match(await versions(), Array(3).fill(JSON.parse(read("package.json")).version));
      await cluster.hasVoters(THREE);
      const rebound = `curl -s -o /dev/null -w '%{http_code}' -H 'Host: rebound.example:8080' ${rest(1)}/api/v1/next/SG`;
      t.equal(await terminal.read(rebound), "401", "a web page can't draw through DNS rebinding");
    });
  });

  t.test("one container needs only keys and a time zone, and keeps its peer port to itself", { skip }, async (t) => {
    if (reason !== undefined) throw new Error(reason);
    const single = new PageCommands("One container");
    // The user may have a container or a volume with the page's name.
    const name = `folio-test-${randomUUID()}`;
    const terminal = new Terminal(t, clonedFolder(t));
    const run = single
      .find(/^docker run/)
      .replaceAll(/(?<=--name |-v )folio/g, name)
      .replace("=ZONE", "=Asia/Tokyo");
    await terminal.type(single.find(/^docker build/));
    try {
      await terminal.type(run);
      await eventually("the node is ready", () => serves(rest(1)));
      await terminal.type(`docker exec ${name} folio config set SG --template '{PREFIX}{SEQ:4}'`);
      const key = await terminal.type(single.find(/printenv/).replace(" folio ", ` ${name} `));
      t.equal(await draw(1, "SG", key), 1);
      t.match(await draw(1, "SG", ""), "node 1: 401");
      // The table is in hexadecimal: 127.0.0.1:7070.
      t.same((await terminal.read(`docker exec ${name} cat /proc/net/tcp`)).match(/\w+:1B9E(?= 0+:0000 0A)/g), [
        "0100007F:1B9E",
      ]);
    } finally {
      await terminal.attempt(`docker rm --force --volumes ${name}; docker volume rm ${name}`);
    }
    t.same(single.unused, []);
  });

  t.test("Compose starts the shop's stores in a fresh clone, which has no .env", { skip }, async (t) => {
    if (reason !== undefined) throw new Error(reason);
    const terminal = new Terminal(t, clonedFolder(t));
    const answers = (url: string, wanted: RegExp) =>
      eventually(`${url} answers with ${wanted}`, async () => {
        const body = await fetch(url, { headers: { "x-api-key": "demo" } })
          .then((response) => response.text())
          .catch(String);
        return wanted.test(body);
      });
    await showingLogs(t, terminal, async () => {
      // The other three stores only differ in their names and ports, and tests share the machine.
      await terminal.type(`${storesCommand()} -d stock store-s1`);
      noteVolumes();
      await answers("http://127.0.0.1:8180/api/v1/next/SG", /"full_number"/);
      await answers("http://127.0.0.1:8081/v1/inventory", /"total_count":0/);
      await answers("http://127.0.0.1:8083/health", /"status":"healthy"/);
      await answers("http://127.0.0.1:3010/", /store\.js/);
    });
  });

  t.test("every Compose command in containers.md was run", { skip: skipProduction }, async (t) =>
    t.same(page.unused, []),
  );
}
