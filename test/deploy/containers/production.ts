import { appendFileSync, chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { trustedFetch } from "../../../src/client/rest/fetch.js";
import { localPorts } from "../../../src/tools/cli/launcher/ports.js";
import { Applications } from "../../cluster/disaster/applications.js";
import { fetch, WAIT_MS } from "../../cluster/harness/wait.js";
import { postgres } from "../../support/postgres.js";
import { productionSettings, read } from "../container-files.js";
import { eventually, type PageCommands, parseMembers, Terminal } from "../terminal.js";
import { clonedFolder, noteVolumes, PORTS, runningOf, showingLogs } from "./engine.js";
import { startNumberRows } from "./number-rows.js";
import { useStandIns } from "./stand-ins.js";

// Starts the production setup of docs/operations/containers.md, and takes it through a restore drill and two disasters
// while the applications keep running.

const SEQUENCES = 'sequences:\n  INV: { format_template: "INV{SEQ:6}", document_required: true }\n';
/** Long, because tests share the machine. */
const TIMEOUTS = "ELECTION_TIMEOUT_MS=2000\nHEARTBEAT_MS=200\n";
const [OLD_NUMBER, OLD_DATE] = ["INV000001", "2020-01-31"];
const BESIDE_NODES = ["proxy", "prometheus", "backup"];

interface Setup {
  readonly t: Test;
  readonly page: PageCommands;
  readonly folder: string;
  readonly terminal: Terminal;
  /** The authority of the nodes' certificates. */
  readonly ca: string;
  readonly apiKey: string;
  readonly applications: Applications;
}

export async function surviveDisasters(t: Test, page: PageCommands): Promise<void> {
  const folder = clonedFolder(t, TIMEOUTS);
  const terminal = new Terminal(t, folder);
  const archive = join(folder, "archive");
  for (const keys of [/"ADMIN_API_KEYS=/, /"API_KEYS=/, /"MONITORING_KEYS=/]) await terminal.type(page.find(keys));
  const apiKey = await terminal.read("sed -n 's/^API_KEYS=erp: //p' .env");
  appendFileSync(join(folder, ".env"), productionSettings().replace("/mnt/backups/folio", archive));
  writeFileSync(join(folder, "sequences.yaml"), SEQUENCES);
  mkdirSync(archive);
  chmodSync(archive, 0o777);
  useStandIns(folder);
  await showingLogs(t, terminal, async () => {
    await terminal.type(page.find(/ certs$/));
    await terminal.type(page.find(/--build/));
    writeFileSync(join(folder, "invoices.csv"), `Invoice no.,Date,Order\n${OLD_NUMBER},${OLD_DATE},old-1\n`);
    await terminal.type(page.find(/ cp invoices/));
    await terminal.type(page.find(/ import /));

    const ca = readFileSync(join(folder, "certs/ca.crt"), "utf8");
    const proxy = { rest: [`https://127.0.0.1:${PORTS.rest}`], grpc: [`localhost:${PORTS.grpc}`] };
    const database = await postgres(t);
    const applications = await Applications.start(t, { ...proxy, ca, apiKey, deadlineMs: 8000 }, database);
    const numberRows = await startNumberRows(t, folder, database, apiKey);
    for (const step of [serve, refuseBrokenProxy, drill, loseTwoVolumes, loseAllVolumes, growToFive]) {
      await step({ t, page, folder, terminal, ca, apiKey, applications });
      noteVolumes();
    }
    await numberRows.stop();
    await applications.stopAndCheck(OLD_NUMBER);
  });
}

/** @returns the body of a node's response, or the error as text */
function get({ ca, apiKey }: Setup, id: number, path: string): Promise<string> {
  const request = { headers: { "x-api-key": apiKey }, signal: AbortSignal.timeout(WAIT_MS) };
  return trustedFetch(ca)(new URL(`https://127.0.0.1:${localPorts(id).rest}${path}`), request)
    .then((response) => response.text())
    .catch(String);
}

async function members({ terminal }: Setup) {
  const json = await terminal.read("docker compose exec folio-1 folio members 2>/dev/null");
  return { ...parseMembers(json), clusterId: String(JSON.parse(json).cluster_id) };
}

/** Waits until `count` nodes vote, the applications get numbers, and Prometheus has scraped every node again. */
async function isWhole(setup: Setup, count: number): Promise<void> {
  const ids = Array.from({ length: count }, (_, index) => index + 1);
  const since = Date.now() / 1000;
  await setup.applications.allGoOn();
  await eventually(`the voters are ${ids}`, async () => (await members(setup)).voters.join() === ids.join());
  const query = new URLSearchParams({ query: `up{job="folio"} == 1 and timestamp(up) > ${since}` });
  await eventually(`Prometheus scrapes ${count} nodes`, async () => {
    const body = await fetch(`http://127.0.0.1:${PORTS.prometheus}/api/v1/query?${query}`).then(
      (response) => response.text(),
      String,
    );
    return ids.every((id) => body.includes(`"folio-${id}:8080"`));
  });
  const stopped = BESIDE_NODES.filter((service) => runningOf(service).length === 0);
  setup.t.same(stopped, [], `${count} nodes, the proxy, Prometheus and the daily backups run`);
}

async function serve(setup: Setup): Promise<void> {
  await isWhole(setup, 3);
  setup.t.match(await get(setup, 1, "/metrics"), "requires a monitoring key");
}

async function refuseBrokenProxy({ t, folder, terminal }: Setup): Promise<void> {
  const check = "docker compose run --rm -T --no-deps proxy haproxy -c -f /usr/local/etc/haproxy/haproxy.cfg";
  t.match(await terminal.type(`TRUSTED_PROXIES=10.0.0.5,172.16.0.0/12 ${check}`), "Remove it from TRUSTED_PROXIES");
  const path = "cluster/proxy/haproxy.cfg";
  appendFileSync(join(folder, path), "  mistyped\n");
  const upgrade = await terminal.attempt("cluster/compose.sh upgrade");
  t.match(upgrade, { code: 1, output: /mistyped.*the proxy wouldn't start/s });
  writeFileSync(join(folder, path), read(path));
}

async function drill(setup: Setup): Promise<void> {
  const { t, page, terminal, applications } = setup;
  await applications.callersGoOn();
  const everything =
    "docker ps --all --quiet && docker volume ls --quiet --filter dangling=true --filter 'name=^[0-9a-f]+$' && ls archive";
  const before = await terminal.read(everything);
  const output = await terminal.type(page.find(/drill/));
  const [, number = "", document = ""] =
    /The newest document:.*"first_full_number": "(\w+)".*"document_ref": "(.+?)"/s.exec(output) ?? [];
  t.equal((await applications.numbers()).get(document), number, "the drill shows a document with its number");
  t.equal(await terminal.read(everything), before, "it leaves no container, volume or history, and replaces no node");
}

async function lose({ terminal }: Setup, ids: readonly number[]): Promise<void> {
  const nodes = ids.map((id) => `folio-${id}`).join(" ");
  await terminal.type(`docker compose kill ${nodes} && docker compose rm -fv ${nodes}`);
  await terminal.type(
    `docker volume rm ${nodes.replaceAll("folio-", "folio_folio-")} && docker compose up -d --no-deps ${nodes}`,
  );
}

/** Extracts the first `cluster/compose.sh` or `docker compose` command from a message. */
function adviceIn(text: string): string {
  return /`((?:cluster\/compose\.sh|docker compose) [^`]*)`/.exec(text)?.[1] ?? "";
}

/**
 * Waits until /ready recommends the same Compose command on all nodes, and returns it. No node may recommend a bare
 * `folio restore` or `folio recover`, which a Compose user couldn't run as printed.
 */
async function agreedAdvice(setup: Setup, like: RegExp): Promise<string> {
  let reasons: string[] = [];
  await eventually(`all nodes advise ${like}`, async () => {
    reasons = await Promise.all([1, 2, 3].map((id) => get(setup, id, "/ready")));
    return new Set(reasons.map(adviceIn)).size === 1 && like.test(adviceIn(reasons.join()));
  });
  setup.t.notMatch(reasons.join(), /`folio re/);
  return adviceIn(reasons.join());
}

/**
 * Loses both followers' volumes. The leader has everything that is in the archive, so `recover` is normally advised.
 * Its log often ends with a draw whose caller got no response. The test draws such a number on purpose.
 */
async function loseTwoVolumes(setup: Setup): Promise<void> {
  const { t, page, folder, terminal, applications } = setup;
  const { number: unsaved } = await applications.callers[0].draw("never-saved");
  const { leader_id: leader } = await members(setup);
  const needless = await terminal.attempt(
    "cluster/compose.sh recover --safety-distance 1000 --yes 2>&1 | grep 'is ready, so'",
  );
  t.equal(needless.code, 0, "a healthy cluster isn't stopped for a recovery");
  await lose(
    setup,
    [1, 2, 3].filter((id) => id !== leader),
  );
  const advice = (await agreedAdvice(setup, /compose\.sh/)).replace("<count>", "1000");
  // On a busy machine, the leader may just have changed. The survivor can then be behind, and the advice is to restore.
  t.ok([page.find(/ recover /), page.find(/ restore --safety/)].includes(advice), `the page has ${advice}`);
  const checkPause = await applications.expectPause();
  t.match(await terminal.type(advice, "yes\n"), "containers.md#finish-a-restore-under-compose");
  await checkPause("after the recovery");
  await terminal.type(page.find(/folio backup/));
  await terminal.type(page.find(/ cp folio-1:/));
  t.ok(existsSync(join(folder, "after-restore.backup")));

  t.match(await finishRestore(setup), { code: 4, output: "end-skipping" }, "a number is in no list");
  await checkPause("until the operator overrides that");
  await terminal.type(
    "docker compose exec folio-1 folio end-skipping --yes --reason 'the other numbers were never saved'",
  );
  await isWhole(setup, 3);
  await terminal.type(`docker compose exec folio-1 folio void INV ${unsaved} --reason 'never saved'`);
}

/** Copies the lists in, and runs `folio finish-restore` on a terminal. */
async function finishRestore({ page, folder, terminal, applications }: Setup) {
  await applications.exportLists(folder);
  const old = `${OLD_NUMBER},${OLD_DATE},old-1,valid,INV,\n`;
  appendFileSync(join(folder, "callers.csv"), old);
  const copy = page.find(/ cp billing/);
  await terminal.type(`${copy} && ${copy.replace("billing", "callers")}`);
  return terminal.confirm(`${page.find(/finish-restore/)} /tmp/callers.csv`);
}

async function loseAllVolumes(setup: Setup): Promise<void> {
  const { t, terminal, applications } = setup;
  const { clusterId } = await members(setup);
  const archived = `docker compose exec folio-1 folio archive | grep -A 12 ${clusterId} | grep '"is_complete": true'`;
  await eventually("the new cluster is archived", async () => (await terminal.attempt(archived)).code === 0);
  // Make the archive read-only, so that the last draws are lost with the volumes.
  const chmod = (mode: string) =>
    terminal.read(
      `docker compose exec folio-1 find /archive -ignore_readdir_race -mindepth 1 -type d -exec chmod ${mode} {} +`,
    );
  await chmod("a-w");
  await applications.allGoOn();
  await lose(setup, [1, 2, 3]);
  await chmod("u+w");
  const checkPause = await applications.expectPause();

  const histories = await terminal.type(await agreedAdvice(setup, / archive$/));
  await terminal.type(adviceIn(histories).replace("<production-id>", clusterId), "yes\n");
  await checkPause("after the restore");
  t.match(await finishRestore(setup), { code: 0, output: "[y/N]" }, "finish-restore asks, and ends the pause");
  await applications.callersGoOn();
  await isWhole(setup, 3);
}

async function growToFive(setup: Setup): Promise<void> {
  const path = join(setup.folder, ".env");
  writeFileSync(path, readFileSync(path, "utf8").replace("COMPOSE_PROFILES=", "COMPOSE_PROFILES=five,"));
  await setup.terminal.type("docker compose up -d --wait");
  await isWhole(setup, 5);
}
