import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { describeExit, NodeProcess } from "../../src/cli/launcher/node-process.js";
import { commandOfVersion, hasCommit } from "../cluster/harness/earlier-version.js";
import { exitOf, fetch, serves, until, WAIT_MS } from "../cluster/harness/wait.js";
import type { Choice } from "../released/choice.js";
import { root } from "./container-files.js";
import { byName, render } from "./kubernetes/render.js";
import { ADMIN_KEY, CLIENT_KEY } from "./terminal.js";

// Checks that earlier releases still start with today's Compose file and Helm chart. That happens when an old container
// restarts during an upgrade, and after a rollback. Each release runs as plain processes, with the environment
// variables that Compose and Helm render from today's files.

/** `replicas` lists the voter counts to try with the Helm chart. The first release had no chart. */
const RELEASES = [
  { commit: "a36ec03", replicas: [] },
  { commit: "8f3d1c4", replicas: [5] },
  { commit: "be911222", replicas: [5] },
  { commit: "65fb1376", replicas: [3, 5] },
  { commit: "bbc889a5", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "682ae825", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "50aa01eb", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "825b8bbd", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "9f6c8af1", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "5ee0bec9", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "2bdd0ff4", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "f2b3fb2b", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "6d796750", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "a4c1f07f", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "ce746d44", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "b99b6ff6", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "cf310378", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "153d27b8", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
  { commit: "25897f9c", replicas: [5], env: { FOLIO_CONTAINER: "true" } },
];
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
  const found = byName(render({ replicas, learners: 1, backups: { to: "s3://bucket/folio" } }));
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
async function start(t: Test, release: (typeof RELEASES)[number], nodes: ReadonlyMap<number, Variables>) {
  const command = commandOfVersion(release.commit);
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
      ...release.env,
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
async function check(
  t: Test,
  release: (typeof RELEASES)[number],
  nodes: ReadonlyMap<number, Variables>,
  serving: readonly number[],
): Promise<void> {
  const { origin, untilAll } = await start(t, release, nodes);
  await untilAll([...nodes.keys()], isAlive);
  await untilAll(serving, serves);
  const status = async (path: string, key?: string) =>
    (await fetch(`${origin(1)}/api/v1/${path}`, { headers: key === undefined ? {} : { "x-api-key": key } })).status;
  t.equal(await status("next/SG", CLIENT_KEY), 200, "a client key can draw");
  t.equal(await status("next/SG"), 401, "draws need a key");
  t.equal(await status("next/SG", ADMIN_KEY), 200, "an administrator's key can draw");
}

function skipWithout(commit: string, ...program: readonly [string, ...string[]]): string | false {
  if (!hasCommit(commit)) return `this checkout has no history: git fetch --unshallow brings ${commit}`;
  const isThere = spawnSync(program[0], [...program.slice(1), "version"], { timeout: WAIT_MS }).status === 0;
  return isThere || process.env["FOLIO_TEST_ALL"] === "1" ? false : `left out: there is no ${program.join(" ")} here`;
}

/** Adds the tests of each chosen release. */
export function testImages(t: Test, choose: Choice): void {
  for (const release of choose(RELEASES)) {
    const { commit } = release;
    t.test(`${commit} starts with the current Compose file`, { skip: skipWithout(commit, "docker", "compose") }, (t) =>
      check(t, release, composeVariables(t), [1, 2, 3, LEARNER]),
    );
  }
  for (const release of choose(RELEASES.filter(({ replicas }) => replicas.length > 0))) {
    const { commit } = release;
    for (const replicas of release.replicas) {
      t.test(
        `${commit} starts with the current Helm chart and ${replicas} voters`,
        { skip: skipWithout(commit, "helm") },
        (t) => {
          const nodes = chartVariables(replicas);
          return check(t, release, nodes, [...nodes.keys()]);
        },
      );
    }
  }
}
