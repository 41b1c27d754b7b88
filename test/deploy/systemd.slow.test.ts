import { spawn, spawnSync } from "node:child_process";
import { chmodSync, existsSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { delimiter, dirname, join, posix } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { loadConfig } from "../../src/server/config/config.js";
import { backupCommand } from "../../src/tools/cli/backup/backup.js";
import { numberRowsCommand } from "../../src/tools/cli/number-rows/command.js";
import { cliEntry, host } from "../cluster/harness/folio-cluster.js";
import { once, serves, until, WAIT_MS } from "../cluster/harness/wait.js";
import { blocksOf } from "../docs/page.js";
import { temporaryFolder } from "../support/temporary-folder.js";

const folder = fileURLToPath(new URL("../../../cluster/systemd/", import.meta.url));
const units = readdirSync(folder);
const { PATH = "", FOLIO_TEST_ALL: all } = process.env;
const hasSystemd = PATH.split(delimiter).some((place) => existsSync(join(place, "systemd-analyze")));
const skip = hasSystemd || all === "1" ? false : "left out: there is no systemd-analyze here";

function valuesOf(unit: string, name: string): readonly string[] {
  const lines = readFileSync(join(folder, unit), "utf8").split("\n");
  return lines.filter((line) => line.startsWith(`${name}=`)).map((line) => line.slice(name.length + 1));
}

t.test("systemd accepts the unit files", { skip }, (t) => {
  t.ok(units.length >= 2);
  for (const unit of units) {
    const { status, stderr } = spawnSync("systemd-analyze", ["verify", join(folder, unit)], {
      encoding: "utf8",
      timeout: WAIT_MS,
    });
    t.strictSame([status, stderr], [0, ""], unit);
  }
  t.end();
});

t.test("the node's unit may write below the share's parent, and names no path on the share", (t) => {
  const [settings = ""] = blocksOf("docs/operations/production.md", "ini");
  const mountPoint = posix.dirname(/^BACKUP_TO=(.*)/m.exec(settings)?.[1] ?? "");
  t.same(valuesOf("folio.service", "ReadWritePaths"), [`-${posix.dirname(mountPoint)}`]);
  t.same(valuesOf("folio.service", "ProtectSystem"), ["strict"]);
  t.end();
});

/** Debian's Python, which finds Debian's packages. */
const PYTHON = "/usr/bin/python3";
const hasSeccomp = spawnSync(PYTHON, ["-c", "import seccomp"], { timeout: WAIT_MS }).status === 0;
const noFilter = skip || (hasSeccomp || all === "1" ? false : "left out: there is no python3-seccomp here");

/** The system calls of a systemd group, including its nested groups. */
function systemCalls(group: string): readonly string[] {
  if (!group.startsWith("@")) return [group];
  const { status, stdout } = spawnSync("systemd-analyze", ["syscall-filter", group], {
    encoding: "utf8",
    timeout: WAIT_MS,
  });
  t.equal(status, 0, group);
  const [, ...lines] = stdout.split("\n").map((line) => line.replace(/#.*/, "").trim());
  return lines.filter((line) => line !== "").flatMap(systemCalls);
}

const script = (name: string) => fileURLToPath(new URL(`../../../test/deploy/${name}`, import.meta.url));

/** Runs folio.service as systemd would: its command, under its system call filter, with a notification socket. */
async function playedUnit(t: Test) {
  const allowed = valuesOf("folio.service", "SystemCallFilter").flatMap((groups) => groups.split(" "));
  const calls = allowed.flatMap(systemCalls);
  t.ok(calls.length > 100);
  const home = temporaryFolder(t);
  // npm makes the entry point executable, too.
  chmodSync(cliEntry, 0o755);
  symlinkSync(cliEntry, join(home, "folio"));
  const listener = spawn(PYTHON, [script("notified.py"), join(home, "notify")]);
  t.teardown(() => listener.kill());
  const messages: string[] = [];
  createInterface(listener.stdout).on("line", (line) => messages.push(line));
  await until(() => messages.includes("listening"));
  const command = valuesOf("folio.service", "ExecStart").join().replaceAll("$$", "$");
  const start = (settings: NodeJS.ProcessEnv) => {
    const path = [home, dirname(process.execPath), PATH].join(delimiter);
    const env = {
      ...settings,
      PATH: path,
      TIME_ZONE: "UTC",
      DATA_DIR: join(home, "data"),
      NOTIFY_SOCKET: join(home, "notify"),
    };
    const node = spawn(PYTHON, [script("filtered.py"), calls.join(), "sh", "-c", `exec ${command}`], { env });
    t.teardown(() => node.kill("SIGKILL"));
    const output = Promise.all([text(node.stdout), text(node.stderr)]).then((both) => both.join(""));
    return { node, output, exited: once(node, "exit") };
  };
  return { messages, start };
}

t.test(
  "under systemd, a node reports readiness, pings the watchdog and stops cleanly",
  { skip: noFilter },
  async (t) => {
    t.same(
      ["Type", "NotifyAccess", "WatchdogSec"].flatMap((name) => valuesOf("folio.service", name)),
      ["notify", "all", "60s"],
    );
    const { messages, start } = await playedUnit(t);
    const { rest, grpc, peer } = (await freePorts(1, host))(1);
    const ports = portVariables({ rest, grpc, peer });
    const { node, output, exited } = start({ ...ports, WATCHDOG_USEC: "900000", SHUTDOWN_DRAIN_MS: "1" });
    const unlessEnded = (holds: () => boolean) => until(() => (node.exitCode ?? node.signalCode) !== null || holds());
    await unlessEnded(() => messages.includes("READY=1"));
    t.ok(await serves(`http://${host}:${rest}`));
    await unlessEnded(() => messages.lastIndexOf("WATCHDOG=1") > messages.indexOf("READY=1"));
    node.kill("SIGTERM");
    t.same(await exited, [0, null], "the node exits cleanly", { output: await output });
    await until(() => messages.includes("EXTEND_TIMEOUT_USEC=30000000"));

    const final = Number(valuesOf("folio.service", "RestartPreventExitStatus"));
    t.same(
      await start({ PORT: "x" }).exited,
      [final, null],
      "invalid settings exit with the code that prevents a restart",
    );
    t.same(valuesOf("folio.service", "StartLimitIntervalSec"), ["0"], "any other failure is retried without limit");
  },
);

t.test("the systemd units run valid folio commands on folders that systemd creates", async (t) => {
  const [backup = ""] = valuesOf("folio-backup.service", "ExecStart");
  const [, , name, target, ...options] = backup.split(" ");
  const command = backupCommand().exitOverride();
  t.equal(name, command.name());
  command.action(() => undefined);
  await command.parseAsync([target ?? "", ...options], { from: "user" });
  t.match(command.opts(), { every: 24 * 3_600_000, keep: 7 });
  t.equal(target, `/var/lib/${valuesOf("folio-backup.service", "StateDirectory")[0]}`);

  const variables = valuesOf("folio.service", "Environment").flatMap((line) => line.split(" "));
  const { dataDir } = loadConfig(Object.fromEntries(variables.map((one) => one.split("=") as [string, string])));
  t.equal(dataDir, `/var/lib/${valuesOf("folio.service", "StateDirectory")[0]}`);
});

t.test("the unit of number-rows has valid default arguments, and serves metrics only on loopback", async (t) => {
  const unit = "folio-number-rows.service";
  t.same(valuesOf(unit, "ExecStart"), ["/usr/bin/env folio number-rows $ARGUMENTS"]);
  const [, words = ""] = /^"ARGUMENTS=(.*)"$/.exec(valuesOf(unit, "Environment").join()) ?? [];
  const command = numberRowsCommand()
    .exitOverride()
    .action(() => undefined);
  await command.parseAsync(words.split(" "), { from: "user" });
  t.same([command.args, command.opts().metricsPort, command.opts().metricsHost], [["invoices"], 9470, undefined]);
});
