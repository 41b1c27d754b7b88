import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { describeExit, NodeProcess } from "../../src/tools/cli/launcher/node-process.js";
import { commandOfVersion, hasCommit, LAST_RELEASE } from "../cluster/harness/earlier-version.js";
import { exitOf, fetch, serves, until, WAIT_MS } from "../cluster/harness/wait.js";
import { read, root } from "./container-files.js";
import { byName, render } from "./kubernetes/render.js";
import { ADMIN_KEY, CLIENT_KEY } from "./terminal.js";

// Checks that the last release still starts with today's Compose file and Helm chart. That happens when an old container
// restarts during an upgrade, and after a rollback. The release runs as plain processes, with the environment
// variables that Compose and Helm render from today's files.

const { commit, version } = LAST_RELEASE;
const HOST = "127.0.0.1";
/** The learner's index for ports and folders. The voters have 1 to 5. */
const LEARNER = 6;

type Variables = Readonly<Record<string, string | null | undefined>>;

function composeVariables(t: Test): Map<number, Variables> {
  const folder = t.testdir();
  for (const name of ["docker-compose.yml", "cluster"])
    cpSync(join(root, name), join(folder, name), { recursive: true });
  writeFileSync(join(folder, ".env"), `FOLIO_API_KEYS=${CLIENT_KEY}\nFOLIO_ADMIN_API_KEYS=${ADMIN_KEY}\n`);
  const config = ["compose", "--profile", "five", "config", "--format", "json"];
  const { services } = JSON.parse(execFileSync("docker", config, { cwd: folder, encoding: "utf8", timeout: WAIT_MS }));
  const voters = [1, 2, 3, 4, 5].map((id) => [id, services[`folio-${id}`].environment] as const);
  return new Map([...voters, [LEARNER, services.learner.environment]]);
}

function chartVariables(replicas: number): Map<number, Variables> {
  const sequences = read("cluster/sequences.yaml");
  const found = byName(render({ replicas, sequences, learners: 1, backups: { to: "s3://bucket/folio" } }));
  const variables = (workload: string): Variables => {
    const own = found[workload]?.spec?.template?.spec.containers[0]?.env ?? [];
    return {
      ...found["ConfigMap folio"]?.data,
      ...Object.fromEntries(own.map(({ name, value }) => [name, value])),
      API_KEYS: CLIENT_KEY,
      ADMIN_API_KEYS: ADMIN_KEY,
    };
  };
  const ids = Array.from({ length: replicas }, (_, index) => index + 1);
  const voters = ids.map((id) => [id, { ...variables("StatefulSet folio"), NODE_ID: String(id) }] as const);
  return new Map([...voters, [LEARNER, variables("Deployment folio-learner")]]);
}

/** Starts the nodes on loopback, and returns their REST origins. Only addresses and paths are changed. */
async function start(t: Test, nodes: ReadonlyMap<number, Variables>) {
  const command = commandOfVersion(commit);
  const folder = mkdtempSync(join(tmpdir(), "folio-earlier-"));
  const ports = await freePorts(LEARNER, HOST);
  const running: NodeProcess[] = [];
  t.teardown(async () => {
    for (const node of running) node.signal("SIGKILL");
    await Promise.all(running.map(({ exited }) => exited));
    rmSync(folder, { recursive: true, force: true });
  });
  const onLoopback = (value: string) =>
    value
      .replaceAll(/folio-(\d)(\.folio-peers)?:7070/g, (_, id) => `${HOST}:${ports(Number(id)).peer}`)
      .replace("/etc/folio", join(root, "cluster"));
  const archive = join(folder, "archive");
  mkdirSync(archive);
  for (const [id, variables] of nodes) {
    const set = Object.entries(variables).flatMap(([name, value]) =>
      value ? [[name, name === "BACKUP_TO" ? archive : onLoopback(value)]] : [],
    );
    const dataDir = join(folder, String(id));
    mkdirSync(dataDir);
    const env = {
      FOLIO_CONTAINER: "true",
      ...Object.fromEntries(set),
      HOST,
      ADVERTISE_ADDRESS: HOST,
      ...portVariables(ports(id)),
      DATA_DIR: dataDir,
      // Long, because tests share the machine.
      ELECTION_TIMEOUT_MS: "1000",
    };
    running.push(await NodeProcess.start({ id, command, env, logPath: `${dataDir}.log` }));
  }
  const origin = (id: number) => `http://${HOST}:${ports(id).rest}`;
  const untilAll = (ids: readonly number[], holds: (origin: string) => Promise<boolean>) =>
    until(async () => {
      const ended = running.find((node) => !node.running);
      if (ended !== undefined) throw new Error(describeExit(await exitOf(ended)));
      return (await Promise.all(ids.map((id) => holds(origin(id))))).every(Boolean);
    });
  return { origin, untilAll };
}

const isAlive = (origin: string) =>
  fetch(`${origin}/livez`).then(
    ({ ok }) => ok,
    () => false,
  );

/** @param serving the nodes that form a cluster; the others only have to start */
async function check(t: Test, nodes: ReadonlyMap<number, Variables>, serving: readonly number[]): Promise<void> {
  const { origin, untilAll } = await start(t, nodes);
  await untilAll([...nodes.keys()], isAlive);
  await untilAll(serving, serves);
  const status = async (path: string, key?: string) =>
    (await fetch(`${origin(1)}/api/v1/${path}`, { headers: key === undefined ? {} : { "x-api-key": key } })).status;
  t.equal(await status("next/SG", CLIENT_KEY), 200, "a client key can draw");
  t.equal(await status("next/SG"), 401, "draws need a key");
  t.equal(await status("next/SG", ADMIN_KEY), 200, "an administrator's key can draw");
}

function skipWithout(...program: readonly [string, ...string[]]): string | false {
  if (!hasCommit(commit)) return `this checkout has no history: git fetch --unshallow brings ${commit}`;
  const isThere = spawnSync(program[0], [...program.slice(1), "version"], { timeout: WAIT_MS }).status === 0;
  return isThere || process.env["FOLIO_TEST_ALL"] === "1" ? false : `left out: there is no ${program.join(" ")} here`;
}

t.test(`${version} starts with the current Compose file`, { skip: skipWithout("docker", "compose") }, (t) =>
  check(t, composeVariables(t), [1, 2, 3, LEARNER]),
);

t.test(`${version} starts with the current Helm chart and 5 voters`, { skip: skipWithout("helm") }, (t) => {
  const nodes = chartVariables(5);
  return check(t, nodes, [...nodes.keys()]);
});
