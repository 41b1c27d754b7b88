import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { withoutSeaweed } from "../../support/seaweedfs.js";
import { startApplications } from "./applications.js";
import { startBilling } from "./billing.js";
import { startBucket } from "./bucket.js";
import { upgradeUnderLoad, useLastRelease } from "./last-release.js";
import { canBoot, type Machine } from "./machine.js";
import { startMonitoring } from "./monitoring.js";
import { startNumberRows } from "./number-rows.js";
import { rehearse } from "./rehearsal.js";
import { recover, restore } from "./restore.js";
import { breakShare, serveWithBrokenShare } from "./share.js";
import { block, file, IDS, openSite, type Site, SLOWLY, step, unused } from "./site.js";

// Follows the production page and the runbook with their own commands and files, on a workstation and machines that run
// real systemd. test/README.md lists the stand-ins. `--grep=share`, `--grep=S3` or `--grep=release` runs one variant,
// and FOLIO_PAGE_TASKS=PATTERN runs only those of the first variant's TASKS whose names match.

async function createCluster(t: Test, site: Site, settings = file("ini", /^NODE_ID=/m)): Promise<void> {
  const { workstation } = site;
  for (const step of [/npm install/, /--hosts/, /genpkey/]) await workstation.run(block(step));
  writeFileSync(join(workstation.home, "folio-config/sequences.yaml"), file("yaml", /^sequences:/));
  writeFileSync(join(workstation.home, "folio-config/node.env"), settings);
  await Promise.all(IDS.map((id) => site.setUp(id)));
  workstation.profile = block(/^export /);
  t.match(
    await workstation.run(block(/folio doctor/)),
    /^TEST-0001$/m,
    "the first draw works, and doctor exits with 0",
  );

  const machine = site.machine(1);
  const pid = await site.pidOf(1);
  t.match(await machine.run(`cat /proc/${pid}/status`), /^Uid:\t870\t.*^Seccomp:\t2$/ms, "the unit's user and filter");
  t.equal(await machine.run(`sudo /proc/${pid}/exe --version`), process.version);
  await t.rejects(machine.run("cat /etc/folio/admin-keys"), /Permission denied/);
  for (const path of ["api/v1/next/TEST", "metrics"]) {
    await t.rejects(workstation.run(`curl -fsS --cacert certs/ca.crt https://10.0.0.1:8080/${path}`), /error: 401/);
  }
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
    await site.machine(id).run(block(/^sudo install -g folio/));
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
  await machine.run("sudo install -d -o folio /srv/mounts/archive");
  await t.rejects(machine.run(`${asService} touch /srv/mounts/archive/file`), /Read-only file system/);
  // `systemctl edit` takes these steps, but needs a terminal.
  writeFileSync(join(machine.home, "override.conf"), file("ini", /^\[Service]/));
  await machine.run("sudo install -D -m 644 -t /etc/systemd/system/folio.service.d override.conf");
  await machine.run("sudo systemctl daemon-reload");
  await machine.run(block(/^sudo systemctl restart folio$/));
  await t.resolves(machine.run(`${asService} touch /srv/mounts/archive/file`));
  await t.rejects(machine.run(`${asService} touch /mnt/backups/folio/file`), /Read-only file system/);
  // This node still has to write to the share.
  await machine.run("sudo rm -r /etc/systemd/system/folio.service.d; sudo systemctl daemon-reload");
  await machine.run("sudo systemctl restart folio");
  t.same((await site.membersWith(3)).voters, IDS);
}

async function upgrade(t: Test, site: Site): Promise<void> {
  const machine = site.machine(1);
  const description = () => machine.run("sudo systemctl show --value --property=Description folio");
  await machine.run("sudo sed -i 's/^Description=.*/Description=older/' /etc/systemd/system/folio.service");
  await machine.run("sudo systemctl daemon-reload");
  t.equal(await description(), "older");
  const pid = await site.pidOf(1);
  await machine.run(block(/npm install/));
  await machine.run(block(/daemon-reload/));
  t.equal(await description(), "Folio node");
  t.not(await site.pidOf(1), pid);
  t.same((await site.membersWith(1)).voters, IDS);
}

async function installKeys(site: Site): Promise<void> {
  for (const id of IDS) {
    await site.workstation.run(`${site.machine(id).profile}\n${block(/^scp -r folio-config \$host/)}`);
    await site.machine(id).run(block(/new-keys/));
  }
}

/** The applications keep their key, which must go on working. */
async function addKey(t: Test, site: Site): Promise<void> {
  const pids = await Promise.all(IDS.map((id) => site.pidOf(id)));
  const check = () => site.workstation.run(block(/^for host/));
  await site.workstation.run(block(/>> folio-config\/client-keys/));
  await t.rejects(check(), /API key/, "the new key isn't accepted yet");
  await installKeys(site);
  await until(() => check().then(Boolean, () => false), { pollMs: 5000 });
  t.same(await Promise.all(IDS.map((id) => site.pidOf(id))), pids, "no node was restarted");
}

async function removeOldKey(t: Test, site: Site): Promise<void> {
  const { workstation } = site;
  await workstation.run("sed -n '1s/^billing:/X-API-Key:/p' folio-config/client-keys >old-header");
  const statusOf = (id: number) =>
    workstation.run(
      `curl -s -o /dev/null -w '%{http_code}' --cacert certs/ca.crt -H @old-header https://10.0.0.${id}:8080/api/v1/sequences`,
    );
  t.same(await Promise.all(IDS.map(statusOf)), ["200", "200", "200"]);
  await workstation.run("sed -i 1d folio-config/client-keys");
  await installKeys(site);
  for (const id of IDS) await until(async () => (await statusOf(id)) === "401", SLOWLY);
  t.match(await workstation.run(block(/^for host/)), "TEST-0001", "the new key still works");
}

async function addNode(t: Test, site: Site): Promise<void> {
  t.notMatch(await site.workstation.run(block(/4=10.0.0.4/)), "Warning");
  await site.setUp(4);
  t.same((await site.membersWith(4)).voters, [...IDS, 4]);
  await site.machine(4).run("sudo systemctl stop folio");
  await site.workstation.run("folio members remove 4 --final");
  t.same((await site.membersWith(1)).voters, IDS);
}

async function moveData(t: Test, site: Site): Promise<void> {
  const machine = site.machine(3);
  await machine.run("echo 'volume /var/lib/folio tmpfs size=200m,mode=755' | sudo tee -a /etc/fstab");
  await machine.run(block(/folio-old/));
  t.same((await site.membersWith(3)).voters, IDS);
  t.equal(await machine.run("findmnt --noheadings --output SOURCE /var/lib/folio"), "volume");
  t.notMatch(await machine.run("ls /var/lib"), "folio-old");

  const lastError = () => machine.run(block(/journalctl/));
  t.notMatch(await lastError(), /space/);
  await t.rejects(machine.run("sudo cp /dev/zero /var/lib/folio/filler"), /No space left/);
  await until(async () => /space/.test(await lastError()), SLOWLY);
  t.match(JSON.parse(await lastError()), { code: "WRITE_FAILED" }, "the page's command shows why the node stopped");
  await machine.run("sudo rm /var/lib/folio/filler");
  t.same((await site.membersWith(3)).voters, IDS);
}

/** Loses these machines, and installs new ones. */
async function replaceMachines(site: Site, ids = IDS): Promise<void> {
  await Promise.all(ids.map((id) => site.machine(id).destroy()));
  await Promise.all(ids.map((id) => site.install(id)));
}

/** An operator starts the new machines' nodes, although the page says not to. */
async function startTooEarly(t: Test, site: Site): Promise<void> {
  const waitsBecause = async (id: number, reason: RegExp) => {
    const status = () => site.machine(id).run("sudo systemctl show --property=StatusText folio");
    await until(async () => reason.test(await status()), SLOWLY);
    t.equal(await site.machine(id).run("sudo systemctl is-active folio || true"), "activating");
  };
  for (const id of IDS) await site.machine(id).run(block(/enable --now --no-block/));
  for (const id of IDS) await waitsBecause(id, /holds the numbers .* a new cluster would issue them again/);

  for (const id of IDS) await site.machine(id).run("sudo systemctl stop folio");
  await breakShare(site.machine(1), "fails");
  await breakShare(site.machine(2), "hangs");
  await site.machine(3).run("sudo umount /mnt/backups");
  await site.machine(3).run(`${/^mountpoint .*/m.exec(block(/useradd/))?.[0]} || true`);
  for (const id of IDS) await site.machine(id).run("sudo systemctl start --no-block folio");
  // "no response" only appears after the time at which a node with data would have started without its archive.
  await waitsBecause(2, /can't be read \(no response\), and it may hold numbers/);
  await waitsBecause(1, /can't be read \(E.*, and it may hold numbers/);
  await waitsBecause(3, /can't be read \(the folder doesn't exist\), and it may hold numbers/);
  for (const id of [1, 2]) await site.machine(id).run(block(/umount/));
  await site.machine(3).run("sudo mount /mnt/backups");
  for (const id of IDS) await waitsBecause(id, /holds the numbers/);
}

async function failToMoveData(t: Test, machine: Machine): Promise<void> {
  // Moving a folder needs permission to write to it.
  await machine.run("sudo chown root /var/lib/folio/log");
  await t.rejects(machine.run(step(/before-restore/)), /Permission denied/);
  t.equal(await machine.run("sudo systemctl is-active folio || true"), "inactive", "a failed move starts no node");
  await machine.run("sudo chown folio /var/lib/folio/log");
}

const ROTATION = "nodes accept a second key without a restart";
/** These run while applications draw. */
const TASKS: Readonly<Record<string, (t: Test, site: Site) => Promise<void>>> = {
  "nodes load renewed certificates, which keep their names": renew,
  [ROTATION]: addKey,
  "an upgrade installs the new unit": upgrade,
  "a node starts with a share that fails, and archives after a remount": (t, site) =>
    serveWithBrokenShare(t, site, "fails"),
  "a node starts with a share that hangs, and archives after a remount": (t, site) =>
    serveWithBrokenShare(t, site, "hangs"),
  "a new machine replaces the leader's": replaceLeader,
  "a repaired node rejoins": repair,
  "the service writes to another folder only with the page's setting": allowAnotherFolder,
  "a node moves to another volume, and says why it stops when that is full": moveData,
  "a fourth node joins with the same settings": addNode,
};
const chosen = Object.entries(TASKS).filter(([name]) => new RegExp(process.env["FOLIO_PAGE_TASKS"] ?? "").test(name));

const counterOf = (fullNumber: string) => Number(fullNumber.replace("TEST-", ""));
const draw = (site: Site, document: string) =>
  site.workstation.run(`folio next TEST --document-ref ${document} --plain 2>/dev/null`);
const skip = !canBoot() && "needs root, with permission to create namespaces and cgroups";

t.test("the production page leads to a secure cluster with a share, and keeps it running", { skip }, async (t) => {
  const site = await openSite(t);
  await t.test("three machines form a cluster", (t) => createCluster(t, site));
  if (!t.passing()) return;
  const monitoring = await startMonitoring(t, site);

  const applications = await startApplications(site.workstation);
  t.same(await applications.failures(), [], "every client draws");
  for (const [name, task] of chosen) {
    await t.test(name, (t) => task(t, site));
    t.same(await applications.failures(), [], "no draw has failed");
    if (!t.passing()) return;
  }
  const stopped = await applications.stop();
  for (const { name, exitCode, errors } of stopped) t.equal(exitCode, 0, name, { errors });
  const counters = [1, ...stopped.flatMap(({ numbers }) => numbers.map(counterOf))].sort((a, b) => a - b);
  const misplaced = counters.filter((counter, index) => counter !== index + 1);
  t.same(misplaced, [], `the ${counters.length} numbers have no gap or repeat`);
  if (chosen.some(([name]) => name === ROTATION))
    await t.test("nodes reject a deleted key", (t) => removeOldKey(t, site));
  await t.test("Prometheus watches the nodes and the waiting invoices", (t) => monitoring.check(t));

  const numberRows = await startNumberRows(t, site, "the settings");
  const billing = await startBilling(t, site);
  const callers = { billing, numberRows };
  await t.test("a rehearsal checks the lists, and leaves production alone", (t) => rehearse(t, site, callers));
  await billing.drawUnarchived(() => Promise.all(IDS.map((id) => breakShare(site.machine(id), "fails"))));
  await numberRows.sell();
  await numberRows.numbered();
  await replaceMachines(site);
  await t.test("three new machines wait for the archive, even if their share is broken", (t) => startTooEarly(t, site));
  await t.test("three new machines restore the cluster from an archive that lags", (t) => restore(t, site, callers));
  if (!t.passing()) return;
  await replaceMachines(site, [1, 3]);
  await t.test("one survivor and two new machines recover the cluster", (t) => recover(t, site, callers, 2));
  await billing.stop();
  for (const { name, numbers } of stopped) {
    const last = `${name}-${numbers.length - 1}`;
    t.equal(await draw(site, last), numbers.at(-1), `${name}'s last document keeps its number`);
  }
  t.ok(counterOf(await draw(site, "after-the-restore")) > counters.length + 100, "a new one skips the safety distance");
});

t.test(
  "the production page's commands work with S3, and with data on its own volume",
  { skip: skip || withoutSeaweed() },
  async (t) => {
    const site = await openSite(t);
    const bucket = await startBucket(t, site.network.shared);
    site.prepare = async (machine) => {
      await bucket.connect(machine);
      await machine.run(`sudo umount /mnt/backups
      sudo mount --mkdir -t tmpfs -o mode=755 volume /var/lib/folio
      sudo mkdir -m 700 /var/lib/folio/lost+found`);
    };
    const settings = file("ini", /^NODE_ID=/m).replace(/^BACKUP_TO=.*/m, () => bucket.settings);
    await t.test("three machines form a cluster", (t) => createCluster(t, site, settings));
    if (!t.passing()) return;

    t.equal(await draw(site, "before-the-restore"), "TEST-0002");
    const numberRows = await startNumberRows(t, site, "folio keys create");
    const billing = await startBilling(t, site);
    const callers = { billing, numberRows };
    await t.test("a rehearsal checks the lists, and leaves production alone", (t) => rehearse(t, site, callers));
    await billing.drawUnarchived(async () => bucket.cut());
    await replaceMachines(site);
    await t.test("with --complete, the counters that lost draws have no gap", async (t) => {
      await restore(t, site, callers, { complete: ["INV", "CN"], whenStopped: bucket.mend });
      t.same(await billing.gaps(), []);
    });
    if (!t.passing()) return;

    await billing.drawUnarchived(async () => bucket.cut());
    await t.test("a restore on the same machines replaces the nodes' data", async (t) => {
      await restore(t, site, callers, {
        whenStopped: bucket.mend,
        beforeOthers: () => failToMoveData(t, site.machine(2)),
      });
      t.not((await billing.gaps()).length, 0, "without --complete, the distance is a gap");
    });
    await billing.stop();
    t.match(await site.machine(3).run("sudo ls -R /var/lib/folio"), /before-restore-\w+\/log:/, "the old data is kept");
    t.equal(await draw(site, "before-the-restore"), "TEST-0002");
    t.ok(counterOf(await draw(site, "after-the-restore")) > 100, "a new document skips the safety distance");
  },
);

// Only the cluster with S3 has a key to replace, so this needs both tests above.
const ranEverything = !skip && !withoutSeaweed() && chosen.length === Object.keys(TASKS).length;
t.test("every command on both pages was run", { skip: !ranEverything }, async (t) => {
  t.same([...unused], []);
});

t.test("a cluster of the last release that followed its production page upgrades under load", { skip }, async (t) => {
  const site = await openSite(t);
  await t.test("three machines form a cluster", (t) => createCluster(t, site, useLastRelease(site)));
  if (t.passing()) await t.test("no draw fails", (t) => upgradeUnderLoad(t, site));
});
