import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import t, { type Test } from "tap";
import { freePorts, portVariables } from "../../../../cluster/free-ports.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { fetch, once, serves, until, WAIT_MS } from "../../../cluster/harness/wait.js";
import { NO_CHOSEN_ZONE } from "../../../support/node-config.js";
import { restNode } from "../harness/command-line.js";

const HOST = "127.0.0.1";

interface InTerminal {
  readonly terminal: ChildProcess;
  readonly origin: string;
  readonly signal: (signal: NodeJS.Signals) => void;
}

/**
 * Starts `folio node` in a pseudo-terminal. The `terminal` process exits when the node does, with the node's exit code.
 */
async function nodeInTerminal(t: Test, before = ""): Promise<InTerminal> {
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const folder = t.testdir();
  const command = `echo $$ >pid; exec ${before} "${process.execPath}" "${cliEntry}" node`;
  const terminal = spawn("script", ["--quiet", "--return", "--command", command, "/dev/null"], {
    env: {
      PATH: process.env["PATH"],
      SHELL: "/bin/sh",
      ...portVariables({ rest, grpc, peer }),
      PEERS: `1=${HOST}:${peer}`,
      DATA_DIR: join(folder, "node-1"),
      ...NO_CHOSEN_ZONE,
      FRONT_PROCESSES: "0",
    },
    cwd: folder,
    stdio: ["pipe", "ignore", "ignore"],
  });
  t.teardown(() => terminal.kill("SIGKILL"));
  return {
    terminal,
    origin: `http://${HOST}:${rest}`,
    signal: (signal) => process.kill(Number(readFileSync(join(folder, "pid"), "utf8")), signal),
  };
}

const skip =
  spawnSync("script", ["--version"], { timeout: WAIT_MS }).status === 0 ? false : "script(1) of util-linux is missing";

/** What `folio` prints on a terminal of this width. */
async function printed(columns: number, parameters: string): Promise<readonly string[]> {
  const command = `stty cols ${columns}; "${process.execPath}" "${cliEntry}" ${parameters}`;
  const { stdout } = await promisify(execFile)("script", ["--quiet", "--return", "--command", command, "/dev/null"], {
    env: { PATH: process.env["PATH"], SHELL: "/bin/sh", TERM: "xterm", NO_COLOR: "1" },
    timeout: WAIT_MS,
  });
  t.notOk(stdout.includes("\u001b"), "NO_COLOR turns colours off");
  return stdout.split("\r\n");
}

t.test(
  "lists are printed as a table that fits the terminal, or as plain lines if the terminal is too narrow",
  { skip },
  async (t) => {
    const { backend, url } = await restNode(t);
    const named = { template: "{PREFIX}/a rather long name of the whole department/{SEQ:6}" };
    backend.world.configured("SG", named);
    const table = await printed(90, `config list --server ${url}`);
    t.match(table[3], /^│ SG +│ \{PREFIX\}\/a rather.*… │/);
    t.match(table.at(-2), /^Not shown: .*VERSION/);
    t.ok(Math.max(...table.slice(0, -2).map((line) => line.length)) <= 90, table.join("\n"));

    const lines = await printed(60, `config list --server ${url}`);
    t.equal(lines[0], "SG");
    t.match(lines.join("\n"), /version \d/, "the plain lines omit no column");
    t.notMatch(lines.join("\n"), /[│…]/);
    const isShort = (line: string) => line.length <= 60 || line.includes(named.template);
    t.ok(lines.every(isShort), lines.join("\n"));
  },
);

t.test("a node keeps serving and can be stopped while Ctrl-S blocks its terminal", { skip }, async (t) => {
  const { terminal, origin, signal } = await nodeInTerminal(t);
  const exited = once(terminal, "exit");
  terminal.stdin?.write("\x13");
  await until(() => serves(origin));
  t.match(await (await fetch(`${origin}/metrics`)).text(), /^log_lines_waiting [1-9]/m);
  signal("SIGTERM");
  t.same(await exited, [0, null]);
});

t.test("a node shuts down cleanly when its terminal is closed", { skip }, async (t) => {
  const { terminal, origin, signal } = await nodeInTerminal(t);
  const exited = once(terminal, "exit");
  await until(() => serves(origin));
  signal("SIGHUP");
  t.same(await exited, [0, null]);
});

t.test("a node under nohup outlives its terminal", { skip }, async (t) => {
  const { terminal, origin, signal } = await nodeInTerminal(t, "nohup");
  const exited = once(terminal, "exit");
  await until(() => serves(origin));
  signal("SIGHUP");
  const log = () => readFileSync(join(t.testdirName, "nohup.out"), "utf8");
  await until(() => log().includes("ignoring SIGHUP"));
  t.ok(await serves(origin));
  signal("SIGTERM");
  t.same(await exited, [0, null]);
});
