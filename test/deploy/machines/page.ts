import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { blocksOf, commandBlocksOf } from "../../docs/page.js";
import { parseMembers } from "../terminal.js";
import { startApplications } from "./applications.js";
import { canBoot, type Machine, Network } from "./machine.js";

// Follows the production page with its own commands and files, on a workstation and machines that run real systemd.
// test/README.md lists the stand-ins.

const PAGE = "docs/operations/production.md";
const IDS = [1, 2, 3];
const SLOWLY = { pollMs: 1000 };
const blocks = commandBlocksOf(PAGE).map((commands) => commands.map(({ line }) => line).join("\n"));
const unused = new Set(blocks);
const [nodeEnv = "", dropIn = ""] = blocksOf(PAGE, "ini");

/** The page's one block of commands that matches. */
function block(pattern: RegExp): string {
  const [found, ...others] = blocks.filter((text) => pattern.test(text));
  if (found === undefined || others.length > 0) throw new Error(`${PAGE} must have one block like ${pattern}`);
  unused.delete(found);
  return found;
}

class Site {
  readonly workstation: Machine;
  readonly #network: Network;
  readonly #machines = new Map<number, Machine>();

  constructor(network: Network, workstation: Machine) {
    this.#network = network;
    this.workstation = workstation;
  }

  machine(id: number): Machine {
    const machine = this.#machines.get(id);
    if (machine === undefined) throw new Error(`there is no machine ${id}`);
    return machine;
  }

  /** Steps 1 and 4, on a new machine. */
  async setUp(id: number): Promise<void> {
    const machine = await this.#network.boot(id);
    this.#machines.set(id, machine);
    machine.profile = block(/^id=1 /).replace(/\b1\b/g, String(id));
    await machine.run(block(/npm install/));
    await this.workstation.run(`${machine.profile}\n${block(/^scp -r folio-config/)}`);
    await machine.run(block(/useradd/));
  }

  /** Waits until systemd has heard that this node is ready, and then for the others. */
  async membersWith(id: number) {
    await this.machine(id).run("sudo systemctl start folio");
    return parseMembers(await this.workstation.run("folio members --wait -o json 2>/dev/null"));
  }

  /** Waits until the archive has every draw. */
  archived(): Promise<void> {
    const lag = async () => JSON.parse(await this.workstation.run("folio members -o json")).archive.lag_seconds;
    return until(async () => (await lag()) === 0, SLOWLY);
  }
}

async function createCluster(t: Test, site: Site): Promise<void> {
  const { workstation } = site;
  for (const step of [/npm install/, /--hosts/, /genpkey/]) await workstation.run(block(step));
  writeFileSync(join(workstation.home, "folio-config/sequences.yaml"), blocksOf(PAGE, "yaml").join(""));
  writeFileSync(join(workstation.home, "folio-config/node.env"), nodeEnv);
  await Promise.all(IDS.map((id) => site.setUp(id)));
  workstation.profile = block(/^export/);
  t.match(
    await workstation.run(block(/folio doctor/)),
    /^TEST-0001$/m,
    "the first draw works, and doctor exits with 0",
  );

  const machine = site.machine(1);
  const pid = await machine.run("sudo systemctl show --value --property=MainPID folio");
  t.match(await machine.run(`cat /proc/${pid}/status`), /^Uid:\t870\t.*^Seccomp:\t2$/ms, "the unit's user and filter");
  t.equal(await machine.run(`sudo /proc/${pid}/exe --version`), process.version);
  await t.rejects(machine.run("cat /etc/folio/admin-keys"), /Permission denied/);
  for (const path of ["api/v1/next/TEST", "metrics"]) {
    await t.rejects(workstation.run(`curl -fsS --cacert certs/ca.crt https://10.0.0.1:8080/${path}`), /error: 401/);
  }
}

async function rehearse(t: Test, site: Site): Promise<void> {
  const machine = site.machine(2);
  await site.archived();
  const histories = await machine.run("sudo ls /mnt/backups/folio");
  await machine.run(block(/--drill/));
  const [, found] = await Promise.all([
    machine.run(`echo $$ >drill.pid; exec setsid ${block(/folio node$/)}`),
    machine.run(block(/folio find/)).finally(() => machine.run("sudo kill -INT $(cat drill.pid)")),
  ]);
  t.match(found, "TEST-0001");
  await machine.run(block(/^sudo rm/));
  t.equal(await machine.run("sudo ls /mnt/backups/folio"), histories, "the drill adds nothing to the archive");
}

async function renew(t: Test, site: Site): Promise<void> {
  const { workstation } = site;
  const served = (id: number) =>
    workstation.run(`openssl s_client -connect 10.0.0.${id}:8080 </dev/null 2>/dev/null | openssl x509`);
  t.notMatch(await workstation.run(block(/^folio certs certs$/)), "Warning");
  const issued = (id: number) => workstation.run(`cat certs/node-${id}/tls.crt`);
  for (const id of IDS) {
    t.not(await served(id), await issued(id));
    await workstation.run(`${site.machine(id).profile}\n${block(/^scp -r certs/)}`);
    await site.machine(id).run(block(/^sudo install -g/));
  }
  for (const id of IDS) await until(async () => (await served(id)) === (await issued(id)), SLOWLY);
  for (const host of ["folio.example", ...IDS.map((id) => site.machine(id).address)]) {
    t.match(await workstation.run(`folio find TEST-0001 --server https://${host}:8080`), "first-draw", host);
  }
}

async function replaceLeader(t: Test, site: Site): Promise<void> {
  const { leader_id: id } = await site.membersWith(1);
  await site.machine(id).destroy();
  await site.setUp(id);
  t.same((await site.membersWith(id)).voters, IDS);
}

async function repair(t: Test, site: Site): Promise<void> {
  t.match(await site.machine(2).run(block(/folio repair/)), "/var/lib/folio/set-aside");
  t.same((await site.membersWith(2)).voters, IDS);
}

async function allowAnotherFolder(t: Test, site: Site): Promise<void> {
  const machine = site.machine(3);
  const asService =
    "sudo nsenter --mount --setuid 870 --target $(sudo systemctl show --value --property=MainPID folio)";
  await machine.run("sudo install -d -o folio /srv/archive");
  await t.rejects(machine.run(`${asService} touch /srv/archive/file`), /Read-only file system/);
  // `systemctl edit` takes these steps, but needs a terminal.
  writeFileSync(join(machine.home, "override.conf"), dropIn);
  await machine.run("sudo install -D -m 644 -t /etc/systemd/system/folio.service.d override.conf");
  await machine.run("sudo systemctl daemon-reload");
  await machine.run(block(/systemctl restart/));
  await t.resolves(machine.run(`${asService} touch /srv/archive/file`));
  t.same((await site.membersWith(3)).voters, IDS);
}

async function addNode(t: Test, site: Site): Promise<void> {
  t.notMatch(await site.workstation.run(block(/4=10.0.0.4/)), "Warning");
  await site.setUp(4);
  t.same((await site.membersWith(4)).voters, [...IDS, 4]);
  await site.machine(4).run("sudo systemctl stop folio");
  await site.workstation.run("folio members remove 4 --final");
  t.same((await site.membersWith(1)).voters, IDS);
}

async function restoreOnNewMachines(t: Test, site: Site): Promise<void> {
  await site.archived();
  await Promise.all(IDS.map((id) => site.machine(id).destroy()));
  await Promise.all(IDS.map((id) => site.setUp(id)));
  for (const id of IDS) {
    const status = () => site.machine(id).run("sudo systemctl show --property=StatusText folio");
    await until(async () => (await status()).includes("a new cluster would issue them again"), SLOWLY);
  }
  for (const id of IDS) await site.machine(id).run(block(/^sudo systemctl stop folio$/));
  await site.machine(1).run(block(/--replace/));
  for (const id of [2, 3]) await site.machine(id).run(block(/^sudo mv/));
  t.same((await site.membersWith(3)).voters, IDS);
}

const UNDER_LOAD = {
  "nodes load renewed certificates, which keep their names": renew,
  "a new machine replaces the leader's": replaceLeader,
  "a repaired node rejoins": repair,
  "the service writes to another folder only with the page's setting": allowAnotherFolder,
  "a fourth node joins with the same settings": addNode,
};

const counterOf = (fullNumber: string) => Number(fullNumber.replace("TEST-", ""));
const skip = !canBoot() && "needs root, with permission to create namespaces and cgroups";

t.test("the production page leads to a secure cluster, and keeps it running", { skip }, async (t) => {
  const network = new Network(t);
  await network.pack();
  const site = new Site(network, await network.boot(100));
  await t.test("three machines form a cluster", (t) => createCluster(t, site));
  if (!t.passing()) return;
  await t.test("a rehearsed restore has the first number", (t) => rehearse(t, site));

  const applications = await startApplications(site.workstation, blocksOf(PAGE, "ts").join(""));
  t.same(await applications.failures(), [], "every client draws");
  for (const [name, task] of Object.entries(UNDER_LOAD)) {
    await t.test(name, (t) => task(t, site));
    t.same(await applications.failures(), [], "no draw has failed");
    if (!t.passing()) return;
  }
  const stopped = await applications.stop();
  for (const { name, exitCode, errors } of stopped) t.equal(exitCode, 0, name, { errors });
  const counters = [1, ...stopped.flatMap(({ numbers }) => numbers.map(counterOf))].sort((a, b) => a - b);
  const misplaced = counters.filter((counter, index) => counter !== index + 1);
  t.same(misplaced, [], `the ${counters.length} numbers have no gap or repeat`);

  await t.test("three new machines restore the archive", (t) => restoreOnNewMachines(t, site));
  const draw = (document: string) =>
    site.workstation.run(`folio next TEST --document-ref ${document} --plain 2>/dev/null`);
  for (const { name, numbers } of stopped) {
    t.equal(await draw(`${name}-${numbers.length - 1}`), numbers.at(-1), `${name}'s last document keeps its number`);
  }
  t.ok(counterOf(await draw("after-the-restore")) > counters.length + 100, "a new one skips the safety distance");
  t.same([...unused], [], "every command on the page was run");
});
